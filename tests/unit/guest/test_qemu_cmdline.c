/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "machine_id.h"
#include "qemu_args.h"
#include "qemu_cmdline.h"
#include "qemu_nics.h"
#include "util.h"

static struct vm_config config(void)
{
	struct vm_config c = {
		.name = "web,1",
		.memory_bytes = (uint64_t)128 << 20,
		.cpus = 2,
		.gate = (char *)"relay",
		.nic = { { .tap = "tap,0", .mac = "52:54:00:01:02:03" } },
		.nics = 1,
	};

	return c;
}

/* All words in one line, "|" after each. */
static const char *joined(const struct qemu_start *s)
{
	static char line[4096];
	char **argv = qemu_cmdline_build(s);
	size_t n = 0;

	assert_non_null(argv);
	for (char **a = argv; *a != NULL; a++)
		n += (size_t)snprintf(line + n, sizeof(line) - n, "%s|", *a);
	free(argv);
	return line;
}

/* A monitor for each of the three commands that a pause takes. */
#define PAUSE "-chardev|socket,id=pause0,fd=15|-qmp|chardev:pause0|" \
	"-chardev|socket,id=pause1,fd=16|-qmp|chardev:pause1|" \

static void test_primary(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true };

	c.run_dir = (char *)"/run/remus";
	assert_string_equal(joined(&s),
		"qemu-system-x86_64|-name|debug-threads=on,guest=web,,1|"
		"-nodefaults|-no-user-config|-display|none|-vga|none|"
		"-machine|q35,memory-backend=ram0,suppress-vmdesc=on|"
		"-global|migration.send-configuration=off|"
		"-accel|tcg|-cpu|max|-smp|2|-m|128M|"
		"-object|memory-backend-file,id=ram0,size=128M,"
		"mem-path=/proc/self/fd/4,share=on|"
		"-chardev|socket,id=qmp,fd=3|-qmp|chardev:qmp|" PAUSE ""
		"-chardev|socket,id=stub,server=on,wait=off,path=/run/remus/web,,1.stub|"
		"-S|-global|virtio-net-pci-base.ioeventfd=off|-global|virtio-blk-pci-base.ioeventfd=off|"
		"-global|virtio-scsi-pci-base.ioeventfd=off|-global|virtio-rng-pci-base.ioeventfd=off|"
		"-netdev|dgram,id=net0,local.type=fd,local.str=6|"
		"-device|virtio-net-pci,id=nic0,netdev=net0,romfile=,"
		"mac=52:54:00:01:02:03|-serial|none|");
}

static void test_it_gives_up_root(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .sandbox = true };
	static char *own[] = { (char *)"--sandbox", (char *)"on", NULL };

	assert_non_null(strstr(joined(&s), "|-sandbox|on,obsolete=deny,spawn=deny,"
			       "elevateprivileges=deny|-nodefaults|"));
	s.leave = QEMU_RUN_WITH;
	assert_non_null(strstr(joined(&s), "|-sandbox|on,obsolete=deny,spawn=deny|"
			       "-run-with|user=1891288450:1891288450|"));
	s.leave = QEMU_RUNAS;
	assert_non_null(strstr(joined(&s), "|-runas|1891288450:1891288450|"));
	c.qemu_args = own;
	assert_non_null(strstr(joined(&s), "guest=web,,1|-runas|"));
	/* it would be ended for it */
	own[1] = (char *)"on,elevateprivileges=children";
	assert_null(strstr(joined(&s), "runas"));
}

static void test_standby_differs_by_incoming_only(__attribute__((unused))
						  void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true };
	char primary[4096], *at;

	snprintf(primary, sizeof(primary), "%s", joined(&s));
	s.incoming = true;
	at = strstr(primary, "-S|");
	assert_non_null(at);
	*at = '\0';
	assert_int_equal(strncmp(joined(&s), primary, strlen(primary)), 0);
	*at = '-';
	assert_int_equal(strncmp(joined(&s) + (at - primary),
				 "-incoming|defer|", 16), 0);
	assert_string_equal(joined(&s) + (at - primary) + 16, at);
}

static void test_trial_reaches_nobody(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true, .incoming = true,
				.trial = true, .machine = "pc-q35-7.2" };

	c.serial = true;
	c.run_dir = (char *)"/run/remus";
	c.console = (char *)"/var/log/console";
	assert_non_null(strstr(joined(&s), "|-machine|pc-q35-7.2,memory-"));
	assert_non_null(strstr(joined(&s), ",share=off|"));
	assert_non_null(strstr(joined(&s), "|-netdev|hubport,id=net0,hubid=0|"));
	assert_non_null(strstr(joined(&s), "|-chardev|null,id=console0|-serial|"));
	assert_null(strstr(joined(&s), "/var/log"));
	assert_null(strstr(joined(&s), "/run/remus"));
	s.have_net = false;
	c.gate = (char *)"plug";
	assert_null(strstr(joined(&s), "ifname"));
}

static void test_kvm_payload_console(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .kvm = true, .populate = true };
	static char *more[] = { (char *)"-uuid", (char *)"x y|z", NULL };
	const char *line;

	c.kernel = (char *)"/boot/vmlinuz, old";
	c.initrd = (char *)"/boot/initrd";
	c.append = (char *)"console=ttyS0 quiet,x=%s";
	c.serial = true;
	c.run_dir = (char *)"/run/a,b";
	c.console = (char *)"/var/log/a,b";
	c.qemu_binary = (char *)"/opt/qemu";
	c.qemu_args = more;
	line = joined(&s);
	assert_int_equal(strncmp(line, "/opt/qemu|", 10), 0);
	assert_non_null(strstr(line, "|-accel|kvm|-cpu|host|"));
	assert_non_null(strstr(line, ",share=on,prealloc=on|"));
	assert_non_null(strstr(line, "|-chardev|socket,id=console0,server=on,wait=off,"
			       "path=/run/a,,b/web,,1.console,logappend=on,"
			       "logfile=/var/log/a,,b|-serial|chardev:console0|"
			       "-kernel|/boot/vmlinuz, old|"
			       "-initrd|/boot/initrd|"
			       "-append|console=ttyS0 quiet,x=%s|"
			       "-uuid|x y|z|"));
	assert_null(strstr(line, "|-device|virtio-net")); /* relay, but no descriptor */
	assert_non_null(strstr(line, "|-global|virtio-blk-pci-base.ioeventfd=off|"));
}

static void test_onboard_devices(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c };
	uint64_t with_all = qemu_digest(&s, "");

	c.onboard_off = VM_ONBOARD_ALL;
	assert_non_null(strstr(joined(&s), "=on,sata=off,smbus=off,i8042=off,hpet=off,vmport=off|"));
	assert_int_not_equal(qemu_digest(&s, ""), with_all);
	c.machine = (char *)"pc";
	c.display = (char *)"127.0.0.1:1";
	assert_non_null(strstr(joined(&s), "vmdesc=on,hpet=off,vmport=off|"));
	c = config();
	c.onboard_off = VM_ONBOARD_SATA | VM_ONBOARD_PS2;
	c.disks = 1;
	c.disk[0].bus = VM_DISK_SATA;
	assert_int_equal(vm_config_onboard_off(&c), 0);
}

static void test_guest_agent(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c };
	uint64_t without = qemu_digest(&s, ""), anywhere;

	c.run_dir = (char *)"/run/remus";
	c.guest_agent = true;
	anywhere = qemu_digest(&s, "");
	assert_int_not_equal(anywhere, without);
	assert_non_null(strstr(joined(&s), "|socket,id=qga0,server=on,wait=off,"
			       "path=/run/remus/web,,1.qga|"));
	c.guest_agent_at = (struct vm_place){ true, 0, 9, 0 };
	assert_int_not_equal(qemu_digest(&s, ""), anywhere);
	assert_non_null(strstr(joined(&s), "ioeventfd=off,bus=pcie.0,addr=0x9.0x0|"));
	s.trial = true;
	assert_non_null(strstr(joined(&s), "|null,id=qga0|"));
}

/* A guest starts all the same where no socket's name has so many letters. */
static void test_console_of_a_long_place(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c };
	char dir[100];

	memset(dir, 'd', sizeof(dir) - 1);
	dir[sizeof(dir) - 1] = '\0';
	c.serial = true;
	c.run_dir = (char *)"/run/remus";
	assert_non_null(strstr(joined(&s), "|socket,id=console0,server=on,wait=off,"
			       "path=/run/remus/web,,1.console|"));
	c.run_dir = dir;
	assert_non_null(strstr(joined(&s), "|null,id=console0|"));
	c.console = (char *)"/var/log/web";
	assert_non_null(strstr(joined(&s), "|file,id=console0,append=on,path=/var/log/web|"));
}

static void test_plug_gate_takes_the_tap(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c };

	c.gate = (char *)"plug";
	assert_non_null(strstr(joined(&s), "|-netdev|tap,id=net0,script=no,"
			       "downscript=no,vhost=off,ifname=tap,,0|"
			       "-device|virtio-net-pci,"));
}

/* ---- cards and places ---- */

#define AT(b, s, f) { true, b, s, f }

static struct vm_config with_cards(void)
{
	struct vm_config c = config();

	c.nic[1] = (struct vm_nic){ .tap = "b0", .mac = "52:54:00:01:02:04",
				    .model = VM_NIC_E1000E, .at = AT(0, 3, 0) };
	c.nic[2] = (struct vm_nic){ .tap = "c0", .mac = "52:54:00:01:02:05",
				    .model = VM_NIC_RTL8139, .at = AT(0, 3, 1) };
	c.nic[3] = (struct vm_nic){ .tap = "d0", .mac = "52:54:00:01:02:06",
				    .model = VM_NIC_E1000, .at = AT(0x1a, 0, 0) };
	c.nics = 4;
	return c;
}

static void test_cards(__attribute__((unused)) void **state)
{
	struct vm_config c = with_cards();
	struct qemu_start s = { .cfg = &c, .have_net = true };

	assert_non_null(strstr(joined(&s),
		"|-netdev|dgram,id=net0,local.type=fd,local.str=6|"
		"-device|virtio-net-pci,id=nic0,netdev=net0,romfile=,"
		"mac=52:54:00:01:02:03|"
		"-netdev|dgram,id=net1,local.type=fd,local.str=8|"
		"-device|e1000e,id=nic1,netdev=net1,romfile=,mac=52:54:00:01:02:04,"
		"bus=pcie.0,addr=0x3.0x0,multifunction=on|"
		"-netdev|dgram,id=net2,local.type=fd,local.str=9|"
		"-device|rtl8139,id=nic2,netdev=net2,romfile=,mac=52:54:00:01:02:05,"
		"bus=pcie.0,addr=0x3.0x1|"
		"-netdev|dgram,id=net3,local.type=fd,local.str=10|"
		"-device|e1000,id=nic3,netdev=net3,romfile=,mac=52:54:00:01:02:06,"
		"bus=pci.26,addr=0x0.0x0|"));
	s.trial = true;
	assert_non_null(strstr(joined(&s), "|-netdev|hubport,id=net3,hubid=3|"));
	assert_null(strstr(joined(&s), "dgram"));
}

/* Each has a number of its own, and none is another descriptor's. */
static void test_descriptors_of_cards(__attribute__((unused)) void **state)
{
	const struct vm_nic nic = { .queues = VM_QUEUES_MAX / VM_NICS_MAX };
	int fd[QEMU_FD_END] = { 0 }, taken = 0;
	struct qemu_nic_fds given = { 0 };

	for (unsigned int i = 0; i < VM_NICS_MAX; i++)
		qemu_nic_pass(&given, &nic, 1, fd);
	for (int i = 0; i < QEMU_FD_END; i++)
		if (i == QEMU_FD_NET || (i >= QEMU_FD_NETS && i < QEMU_FD_PAUSE) || i > QEMU_FD_TPM)
			taken += fd[i];
	assert_int_equal(taken, VM_QUEUES_MAX);
}

static void test_no_card(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true };

	c.nics = 0;
	c.no_nic = true;
	assert_null(strstr(joined(&s), "netdev"));
}

/* A bus is described before what sits on it; but where nothing has a place, the order
 * is the places. */
static void test_buses_come_first_where_places_are_given(__attribute__((unused)) void **state)
{
	static char *more[] = {
		(char *)"-no-hpet", (char *)"-device", (char *)"virtio-rng-pci,bus=pci.1",
		(char *)"-device", (char *)"pcie-root-port,id=pci.1", (char *)"-uuid",
		(char *)"-device", (char *)"--device", (char *)"pcie-pci-bridge,id=pci.2", NULL,
	};
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true };

	c.qemu_args = more;
	assert_non_null(strstr(joined(&s), "|-serial|none|-no-hpet|-device|"
			       "virtio-rng-pci,bus=pci.1|-device|pcie-root-port,id=pci.1|-uuid|"
			       "-device|--device|pcie-pci-bridge,id=pci.2|"));
	c.disk[0] = (struct vm_disk){ .at = AT(1, 0, 0) };
	c.disks = 1;
	c.run_dir = (char *)"/run";
	assert_non_null(strstr(joined(&s), "=off|-device|pcie-root-port,id=pci.1|--device|"
			       "pcie-pci-bridge,id=pci.2|-netdev|"));
	assert_non_null(strstr(joined(&s), "|-no-hpet|-device|virtio-rng-pci,bus=pci.1|"
			       "-uuid|-device|"));
}

static void test_processors_and_machine(__attribute__((unused)) void **state)
{
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true };

	c.cpus = 4;
	c.sockets = 1;
	c.threads = 2;
	assert_non_null(strstr(joined(&s), "|-smp|4,sockets=1,threads=2|"));
	c.machine = (char *)"pc";
	c.nic[0].at = (struct vm_place)AT(0, 0x12, 0);
	assert_non_null(strstr(joined(&s), "|-machine|pc,memory-"));
	assert_non_null(strstr(joined(&s), ",bus=pci.0,addr=0x12.0x0|"));
	c.machine = (char *)"pc-i440fx-7.2"; /* as the driver says it */
	s.machine = c.machine;
	assert_non_null(strstr(joined(&s), "|-machine|pc-i440fx-7.2,memory-"));
	assert_non_null(strstr(joined(&s), ",bus=pci.0,addr=0x12.0x0|"));
}

/* Both nodes have it, but one of them an older QEMU. */
static void test_a_refusal_names_the_kind_of_machine(__attribute__((unused)) void **state)
{
	uint32_t old = MACHINE_VERSION(7, 2, 0), newer = MACHINE_VERSION(10, 0, 0);
	char err[300] = "";

	assert_int_equal(machine_id_judge(machine_id_make(newer, old | MACHINE_I440FX, 1), "a",
					  machine_id_make(old, 0, 1), "b", err, sizeof(err)), 0);
	assert_int_equal(machine_id_judge(machine_id_make(newer, newer | MACHINE_I440FX, 1), "a",
					  machine_id_make(old, 0, 1), "b", err, sizeof(err)),
			 -EXDEV);
	assert_non_null(strstr(err, "a has machine type pc-i440fx-10.0 under"));
	assert_non_null(strstr(err, "machine = pc-i440fx-7.2"));
}

/* ---- disks ---- */

static struct vm_config with_disks(void)
{
	struct vm_config c = config();

	c.run_dir = (char *)"/run/re,mus";
	c.self = 1;
	c.disk[0] = (struct vm_disk){ .serial = "root" };
	c.disk[1] = (struct vm_disk){
		.path = { NULL, (char *)"/iso/a, b.iso" }, .readonly = true,
		.bus = VM_DISK_SATA, .number = -1,
	};
	c.disk[2] = (struct vm_disk){
		.format = VM_DISK_QCOW2, .bus = VM_DISK_SCSI, .number = 1,
	};
	c.disks = 3;
	c.stored = 2;
	return c;
}

static void test_disks(__attribute__((unused)) void **state)
{
	struct vm_config c = with_disks();
	struct qemu_start s = { .cfg = &c };

	assert_non_null(strstr(joined(&s),
		"|-blockdev|driver=nbd,node-name=drive0,export=disk0,"
		"reconnect-delay=1000000,discard=unmap,server.type=unix,"
		"server.path=/run/re,,mus/web,,1.nbd|"
		"-device|virtio-blk-pci,id=disk0,drive=drive0,"
		"bootindex=1,serial=root,cyls=16383,heads=16,secs=63,"
		"werror=report,rerror=report|"
		"-drive|if=none,id=drive1,readonly=on,format=raw,"
		"file=/iso/a,, b.iso|"
		"-device|ide-cd,id=disk1,drive=drive1,bootindex=2,bus=ide.0,"
		"werror=report,rerror=report|"
		"-device|virtio-scsi-pci,id=scsi0|"
		"-blockdev|driver=nbd,node-name=image2,export=disk1,"
		"reconnect-delay=1000000,discard=unmap,server.type=unix,"
		"server.path=/run/re,,mus/web,,1.nbd|"
		"-blockdev|{\"driver\":\"qcow2\",\"node-name\":\"drive2\",\"file\":\"image2\","
		"\"discard\":\"unmap\",\"backing\":null}|"
		"-device|scsi-hd,id=disk2,drive=drive2,bootindex=3,bus=scsi0.0,"
		"scsi-id=0,cyls=16383,heads=16,secs=63,werror=report,"
		"rerror=report|"));
}

/* The same devices, and no way to a disk. */
static void test_trial_has_no_disks(__attribute__((unused)) void **state)
{
	struct vm_config c = with_disks();
	struct qemu_start s = { .cfg = &c, .incoming = true };
	char real[4096], *save = NULL;

	snprintf(real, sizeof(real), "%s", joined(&s));
	s.trial = true;
	assert_null(strstr(joined(&s), "nbd"));
	assert_null(strstr(joined(&s), "/iso"));
	for (char *w = strtok_r(real, "|", &save); w != NULL;
	     w = strtok_r(NULL, "|", &save))
		if (strstr(w, ",drive=drive") != NULL &&
		    strstr(joined(&s), w) == NULL)
			fail_msg("a trial has no %s", w);
}

/* ---- further words ---- */

#define ARGS(...) ((char *const []){ __VA_ARGS__, NULL })
#define W(s) ((char *)s)

static void test_harmless_words_pass(__attribute__((unused)) void **state)
{
	char err[256];

	assert_int_equal(qemu_args_check(NULL, err, sizeof(err)), 0);
	assert_int_equal(qemu_args_check((char *const []){ NULL }, err,
					 sizeof(err)), 0);
	assert_int_equal(qemu_args_check(ARGS(
		W("-cpu"), W("max,-avx"), W("-device"), W("virtio-rng-pci"),
		W("--device"), W("i6300esb,id=w"), W("-object"),
		W("rng-random,id=r"), W("-no-hpet"), W("-uuid"), W("-hda"),
		W("-smbios"), W("type=1,serial=x")), err, sizeof(err)), 0);
}

static void refused(char *const *args, const char *text)
{
	char err[256] = "";

	assert_true(qemu_args_check(args, err, sizeof(err)) < 0);
	if (strstr(err, text) == NULL)
		fail_msg("'%s' does not say '%s'", err, text);
}

static void test_dangerous_words_are_refused(__attribute__((unused))
					     void **state)
{
	static const char *const words[] = {
		"-drive", "-blockdev", "-hda", "-hdb", "-hdc", "-hdd", "-sd",
		"-cdrom", "-fda", "-mtdblock", "-pflash", "-netdev", "-nic",
		"-net", "-vnc", "-spice", "-chardev", "-monitor", "-qmp",
		"-mon", "-serial", "-incoming", "-snapshot", "-loadvm",
		"-daemonize", "-S", "-pidfile", "-gdb", "-s", "-machine", "-m",
		"-virtfs", "-readconfig", "-set", "-preconfig", "--drive",
		"-icount", "-numa", "-tpmdev", "-xen-attach", "-cpu=max", "-",
		"--", "", "disk.img", "-DRIVE",
	};

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		refused(ARGS(W(words[i]), W("x")), words[i]);
}

static void test_dangerous_values_are_refused(__attribute__((unused))
					      void **state)
{
	static const char *const devices[] = {
		"virtio-blk-pci,drive=d", "scsi-hd", "nvme", "ide-hd",
		"e1000", "virtio-net-pci", "vfio-pci,host=1", "pc-dimm",
		"virtio-balloon-pci,free-page-reporting=on", "ivshmem-plain", "virtio-mem-pci",
		"vhost-vsock-pci", "isa-serial", "", "i6300esbx",
		"id=a,driver=nvme", "i6300esb,driver=nvme",
		"{\"driver\":\"nvme\"}", "i6300", "virtio-rn",
	};

	for (size_t i = 0; i < ARRAY_LEN(devices); i++)
		refused(ARGS(W("-device"), W(devices[i])), "refused");
	refused(ARGS(W("-object"), W("memory-backend-ram,id=r")), "refused");
	refused(ARGS(W("-object"), W("filter-mirror,id=m")), "refused");
	refused(ARGS(W("-global"), W("migration.send-configuration=on")),
		"refused");
	refused(ARGS(W("-device")), "value");
	refused(ARGS(W("-no-hpet"), W("-cpu")), "value");
	refused(ARGS(W("-cpu"), W("max"), W("-hda"), W("d")), "-hda");
}

/* ---- fingerprint ---- */

static void test_fingerprint_follows_the_layout(__attribute__((unused))
						void **state)
{
	struct vm_config c = config(), d = config();
	struct qemu_start s = { .cfg = &c }, t = { .cfg = &d };
	static char *more[] = { (char *)"-no-hpet", NULL };
	uint8_t a[16], b[16];

#define DIFFERS(change) do { \
		d = config(); \
		t = (struct qemu_start){ .cfg = &d }; \
		change; \
		qemu_fingerprint(&t, "v1", "cpu1", b); \
		assert_memory_not_equal(a, b, 16); \
		assert_memory_not_equal(a, b, 8); \
		assert_memory_not_equal(a + 8, b + 8, 8); \
	} while (0)
	qemu_fingerprint(&s, "v1", "cpu1", a);
	qemu_fingerprint(&t, "v1", "cpu1", b);
	assert_memory_equal(a, b, 16);
	assert_memory_not_equal(a, a + 8, 8);
	DIFFERS(d.memory_bytes *= 2);
	DIFFERS(d.cpus = 1);
	DIFFERS(d.nic[0].mac[0] = '6');
	DIFFERS(d.serial = true);
	DIFFERS(d.kernel = (char *)"x");
	DIFFERS(d.qemu_args = more);
	DIFFERS(t.have_net = true);
	DIFFERS(t.kvm = true);
	/* paths may differ; the processor counts under KVM alone */
	d = config();
	t = (struct qemu_start){ .cfg = &d };
	d.ram_dir = (char *)"/elsewhere";
	qemu_fingerprint(&t, "v1", "cpu2", b);
	assert_memory_equal(a, b, 16);
	qemu_fingerprint(&t, "v2", "cpu1", b);
	assert_memory_not_equal(a, b, 16);
	s.kvm = t.kvm = true;
	qemu_fingerprint(&s, "v1", "cpu1", a);
	qemu_fingerprint(&t, "v1", "cpu2", b);
	assert_memory_not_equal(a, b, 16);
}

/* Nodes of all versions compare them. */
static void test_disks_count_where_there_are_some(__attribute__((unused))
						  void **state)
{
	struct vm_config c = config(), d = with_disks();
	struct qemu_start s = { .cfg = &c }, t = { .cfg = &d };
	uint64_t all = qemu_digest(&t, "");

	assert_int_equal(qemu_digest(&s, ""), UINT64_C(0xd7f4026d82e27f2c));
	assert_int_not_equal(all, qemu_digest(&s, ""));
	d.disk[1].path[1] = (char *)"/elsewhere";
	assert_int_equal(all, qemu_digest(&t, ""));
	d.disk[0].bus = VM_DISK_SATA;
	assert_int_not_equal(all, qemu_digest(&t, ""));
	d = with_disks();
	d.disks = 2;
	assert_int_not_equal(all, qemu_digest(&t, ""));
}

/* As the released version says it of this definition: its standby protects such a guest. */
static void test_one_virtio_card_is_as_it_was(__attribute__((unused)) void **state)
{
	static const uint8_t released[16] = {
		0x44, 0x1d, 0xa6, 0x21, 0x11, 0x12, 0x8d, 0x0d,
		0x0e, 0xcb, 0x8a, 0x8c, 0xab, 0xce, 0xcc, 0x2d,
	};
	struct vm_config c = config();
	struct qemu_start s = { .cfg = &c, .have_net = true };
	uint8_t got[16];

	c.machine = (char *)"q35";
	qemu_fingerprint(&s, "v1", "cpu1", got);
	assert_memory_equal(got, released, sizeof(got));
}

static void test_what_a_guest_sees_of_cards_counts(__attribute__((unused)) void **state)
{
	struct vm_config c = with_cards(), d;
	struct qemu_start s = { .cfg = &c, .have_net = true }, t = { .cfg = &d, .have_net = true };

#define COUNTS(change) do { \
		d = with_cards(); \
		change; \
		assert_int_not_equal(qemu_digest(&s, ""), qemu_digest(&t, "")); \
	} while (0)
	COUNTS(d.nics = 3);
	COUNTS(d.nics = 0);
	COUNTS(d.nic[0].model = VM_NIC_E1000);
	COUNTS(d.nic[1].model = VM_NIC_E1000);
	COUNTS(d.nic[1].mac[0] = '0');
	COUNTS(d.nic[2].at.function = 2);
	COUNTS(d.nic[0].at.given = true);
	COUNTS(d.sockets = 2);
	COUNTS(d.machine = (char *)"pc");
	/* names of this host's do not */
	d = with_cards();
	strcpy(d.nic[1].tap, "other");
	strcpy(d.nic[1].bridge, "br7");
	d.nic[1].vlan = 7;
	assert_int_equal(qemu_digest(&s, ""), qemu_digest(&t, ""));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_one_virtio_card_is_as_it_was),
		cmocka_unit_test(test_what_a_guest_sees_of_cards_counts),
		cmocka_unit_test(test_cards),
		cmocka_unit_test(test_descriptors_of_cards),
		cmocka_unit_test(test_no_card),
		cmocka_unit_test(test_buses_come_first_where_places_are_given),
		cmocka_unit_test(test_processors_and_machine),
		cmocka_unit_test(test_a_refusal_names_the_kind_of_machine),
		cmocka_unit_test(test_onboard_devices),
		cmocka_unit_test(test_primary),
		cmocka_unit_test(test_it_gives_up_root),
		cmocka_unit_test(test_standby_differs_by_incoming_only),
		cmocka_unit_test(test_trial_reaches_nobody),
		cmocka_unit_test(test_kvm_payload_console),
		cmocka_unit_test(test_guest_agent),
		cmocka_unit_test(test_console_of_a_long_place),
		cmocka_unit_test(test_plug_gate_takes_the_tap),
		cmocka_unit_test(test_harmless_words_pass),
		cmocka_unit_test(test_dangerous_words_are_refused),
		cmocka_unit_test(test_dangerous_values_are_refused),
		cmocka_unit_test(test_disks),
		cmocka_unit_test(test_trial_has_no_disks),
		cmocka_unit_test(test_fingerprint_follows_the_layout),
		cmocka_unit_test(test_disks_count_where_there_are_some),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
