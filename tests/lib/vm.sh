# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# vm.sh - one replicated VM in the lab: alpha and beta with the product, a
# client host, the VM's definition on both, and how to ask about it.
# Needs packages, common, guest, hosts and build.

VM=vm1
VM_IP=10.77.2.10
VM_TAP=${VM}t0
CLIENT_IP=10.77.2.100

# vm_lab [KEY=VALUE...]: the lines go into the definition.  VM_DISK=SIZE before
# gives the guest a disk, which redis uses.  beta's image is blank.
# VM_DISK_SHARED=yes: both have the same one.
# VM_DISK_FILL=MIB: so much on it is noise, which cannot be packed.
# VM_WORDS: more of the guest's command line.
# VM_INTERVAL: another than the default.  To spare the CPUs, pace the client instead.
vm_lab() {
	lab_start
	# shellcheck disable=SC2034 # for hosts.sh: of all that the script starts
	HOST_ROOT=$PRODUCT_ROOT
	vm_host alpha
	vm_host beta
	host_start client - "$CLIENT_IP"
	vm_define "$@"
}

# VM_ROOT[HOST]: what is installed there, when it is not $PRODUCT_ROOT.
declare -A VM_ROOT=()

# vm_accel: what `accel = auto` is to choose on this machine, kvm or tcg.
vm_accel() {
	if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then echo kvm; else echo tcg; fi
}

# vm_accel_on HOST: what its QEMU runs with.  The loader starts that of another Debian.
vm_accel_on() {
	host_exec "$1" pgrep -a '^qemu-system|^ld-linux' |
		sed -n '1s/.* -accel \([a-z]*\).*/\1/p'
}

vm_accel_text() { # kvm|tcg
	if [ "$1" = kvm ]; then
		echo "guests run under the KVM of Linux $(uname -r)"
	else
		echo "guests are emulated (TCG): this machine has no /dev/kvm with VMX or SVM"
	fi
}

vm_host() {
	local n
	n=$([ "$1" = alpha ] && echo 1 || echo 2)
	HOST_ROOT=${VM_ROOT[$1]:-$PRODUCT_ROOT} \
		host_start "$1" "10.77.1.$n" "$(vm_svc "$n")"
}

# The host's own address on the guests' network: only witnesses need it.
vm_svc() { [ -n "${WITNESSED:-}" ] && echo "10.77.2.$1" || echo -; }

vm_define() {
	local dir
	dir=$(host_dir alpha etc)
	(umask 077; head -c 32 /dev/urandom >"$dir/$VM.key")
	cat >"$dir/$VM.conf" <<-END
	# /etc/remus/$VM.conf, the same on alpha and beta
	name     = $VM
	memory   = ${VM_MEMORY:-128M}
	kernel   = $GUEST_KERNEL
	initrd   = $GUEST_INITRD
	append   = $(guest_append "$VM_IP/24" "$CLIENT_IP" "${VM_LOAD:-}" \
		${VM_DISK:+remus.disk=1} ${VM_WORDS:-})
	console  = /run/$VM.console
	tap      = $VM_TAP
	bridge   = br0
	node     = alpha 10.77.1.1:7070
	node     = beta  10.77.1.2:7070
	key_file = /etc/remus/$VM.key
	END
	[ -z "${VM_NIC:-}" ] || # options of the NIC
		sed -i "/^bridge/d; s/^tap .*/nic = $VM_TAP bridge=br0 $VM_NIC/" "$dir/$VM.conf"
	if [ -n "${VM_DISK:-}" ]; then
		echo "disk     = /var/lib/remus/$VM.img${VM_DISK_SHARED:+ shared}" \
			>>"$dir/$VM.conf"
		guest_disk "$(vm_image alpha)" "$VM_DISK" "${VM_DISK_FILL:-0}"
		rm -f "$(vm_image beta)"
		[ -n "${VM_DISK_SHARED:-}" ] ||
			(umask 077; truncate -r "$(vm_image alpha)" "$(vm_image beta)")
		[ -z "${VM_DISK_SHARED:-}" ] ||
			ln -f "$(vm_image alpha)" "$(vm_image beta)"
	fi
	[ $# -eq 0 ] || printf '%s\n' "$@" >>"$dir/$VM.conf"
	[[ ${VM_INTERVAL:-default} = default ]] || grep -q '^interval' "$dir/$VM.conf" ||
		echo "interval = $VM_INTERVAL" >>"$dir/$VM.conf"
	cp -p "$dir/$VM.key" "$dir/$VM.conf" "$(host_dir beta etc)/"
}

# A host's image of the disk, from outside; it outlives host_kill.
vm_image() { echo "$(host_dir "$1" lib)/$VM.img"; }

# vm_missing TAG ACKED: how many of the first ACKED writes of `ackclient --tag TAG`
# the guest does not have; nothing when it does not answer.
vm_missing() {
	host_exec client timeout 20 redis-cli -h "$VM_IP" eval "
		local sets, missing = math.floor(ARGV[2] / 2), 0
		for n = 0, sets - 1 do
			if redis.call('get', ARGV[1] .. ':key:' .. n) ~=
					tostring(n) then
				missing = missing + 1
			end
		end
		local counter = redis.call('get', ARGV[1] .. ':counter') or 0
		return missing + math.max(0, ARGV[2] - sets - counter)
		" 0 "$1" "$2" 2>/dev/null | sed -n '/^[0-9]*$/p'
}

# vm_get HOST PATH: one value of `remusctl status --json`, by jq; empty when
# nobody answers.  It is asked ten times a second and jq takes 20 ms to start, so
# a number or a text without escapes is read from its line of the top level.
vm_get() {
	local json line=$'\n  "'${2#.}$'": ("([^"\\]*)"|([0-9]+)),?\n'
	json=$(host_exec "$1" remusctl status "$VM" --json 2>/dev/null) || :
	if [[ $2 =~ ^\.[a-z_]+$ && $json =~ $line ]]; then
		echo "${BASH_REMATCH[2]}${BASH_REMATCH[3]}"
	elif [ -n "$json" ]; then
		jq -r "$2 // empty" <<<"$json" 2>/dev/null || :
	fi
}

vm_state_is() { [ "$(vm_get "$1" .state)" = "$2" ]; }

# remusd gets a standby ready when it begins, and refuses to start until then.
vm_start() {
	local out now end
	up_cs end
	until out=$(host_exec "$1" remusctl start "$VM" 2>&1); do
		up_cs now
		if [[ $out != *preparing* || $now -ge $((end + 2000)) ]]; then
			echo "$out" >&2
			return 1
		fi
		sleep 0.1
	done
}

vm_link_is_down() { [ "$(vm_get "$1" '.link_up | tostring')" = false ]; }

vm_answers() {
	[ "$(host_exec client timeout 2 redis-cli -h "$VM_IP" ping 2>&1)" = PONG ]
}

# What to read when something went wrong.
vm_logs() {
	local f
	for f in "$LAB_DIR"/*-remusd.log; do
		[ -e "$f" ] || continue
		echo "--- ${f##*/}, its end"
		tail -n 30 "$f"
	done
}

# Frames that came out of a host onto the service network, ever.
vm_frames_out() {
	ip netns exec "$LAB_SWITCH" cat "/sys/class/net/s-$1/statistics/rx_packets"
}
