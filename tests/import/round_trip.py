# SPDX-License-Identifier: GPL-2.0-or-later
"""round_trip.py DIR... - with_libvirt runs this in a host that has libvirtd.

Each *.xml and *.conf is imported; a *.remus is a configuration already.  Its export must be valid,
must come out the same after another import, and must give QEMU the same devices and CPU under
libvirt as under remusd.  For the start it gets 128M, TCG, blank disks and the bridge br0, and its
NICs lose filters and rates, for which libvirt needs more of the host.
"""
import difflib
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

WORK = Path("/var/lib/libvirt/images/round-trip")
QEMU = "qemu-system-x86_64"
NODES = "node = alpha 10.77.1.1\nnode = beta 10.77.1.2\n"
LOSSES = "vlan,filter,isolation,network,limit,label,lock,hook,read-only,secure-boot,encryption,drbd"
QUERIES = [json.dumps(q) for q in (
    {"execute": "human-monitor-command", "arguments": {"command-line": "info qtree"}},
    {"execute": "qom-get",
     "arguments": {"path": "/machine/unattached/device[0]", "property": "feature-words"}},
    {"execute": "query-hotpluggable-cpus"},
    {"execute": "query-uuid"})]
# Names of back ends, and how the host serves a device.  The trial's NICs have no TAP's offloads.
HOSTS_OWN = re.compile(r"drive|netdev|chardev|rng|masterbus|[rw]error|ioeventfd|device_id|"
                       r"max_ports|(guest|host)_\w+")


def run(*argv, **more):
    done = subprocess.run(argv, text=True, errors="replace", capture_output=True, timeout=120,
                          **more)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, argv[:3]))}: {done.stdout}{done.stderr}")
    return done.stdout


def same(what, before, after):
    if before != after:
        raise RuntimeError("\n".join([what, *difflib.unified_diff(before, after, n=0)][:20]))


def imported(file):
    return run("remusctl", "import", file, "--name", "trip", "--lose", LOSSES)


def exported(config, accel):
    (WORK / "trip.conf").write_text(f"{config}{NODES}accel = {accel}\n")
    xml = run("remusctl", "--config-dir", WORK, "export", "trip", "--dry-run")
    (WORK / "trip.xml").write_text(xml)
    run("virt-xml-validate", WORK / "trip.xml", "domain")
    return sorted(xml.splitlines())


def startable(config):
    numbers = itertools.count()

    def disk(line):
        path = WORK / f"disk{next(numbers)}"
        if "bus=flash" in line[0]:
            shutil.copy("/usr/share/OVMF/OVMF_VARS_4M.fd", path)
        else:
            run("qemu-img", "create", "-f", line[2], path, "1M")
        if "revert=" in line[0]:
            run("qemu-img", "snapshot", "-c", "clean", path)
        return f"disk = {path} {line[1]}"

    for pattern, replacement in (
            (r"^(#.*|.*bus=tpm.*|(kernel|initrd|append) .*|.*-acpitable.*)\n", ""),
            (r"^disk += (?!none).* (format=(\w+).*)", disk),
            (r"^firmware = /.*", "firmware = /usr/share/OVMF/OVMF_CODE_4M.fd"),
            (r"^memory .*", "memory = 128M"),
            (r" (filter|in_rate|out_rate)=\S+", ""),
            (r" bridge=\S+( vlan=\d+)?", " bridge=br0")):
        config = re.sub(pattern, replacement, config, flags=re.M)
    return config


def devices(qtree):
    """A line for each property, with the types and addresses that lead to its device."""
    stack, found = [], []
    for line in qtree.splitlines():
        depth = len(line) - len(line.lstrip())
        stack = [d for d in stack if d["depth"] < depth]
        if m := re.match(r" *dev: ([^,]+)", line):
            stack.append({"depth": depth, "type": m[1]})
            found.append(list(stack))
        elif (m := re.match(r" *(\S+) = (.*)", line)) and not HOSTS_OWN.fullmatch(m[1]):
            stack[-1][m[1]] = m[2]
    for *_, device in found:
        if device["type"].startswith("usb-"):
            del device["port"]  # empty where QEMU has chosen it
        if not device.get("addr", "").endswith(".0"):
            device.pop("multifunction", None)  # a guest reads that of function 0
    return sorted("/".join(f"{d['type']}@{d.get('addr', '')}" for d in path) + f" {key}={value}"
                  for path in found for key, value in path[-1].items())


def hardware(output, has_uuid):
    replies = [json.loads(line).get("return") for line in output.splitlines() if line]
    qtree, features, cpus, uuid = [r for r in replies if r]
    return devices(qtree) + [json.dumps(x, sort_keys=True) for x in (
        *features, *(c["props"] for c in cpus), has_uuid and uuid)]


def under_remusd():
    """With the arguments of the trial start of `remusctl check`."""
    run("remusctl", "--config-dir", WORK, "check", "trip",
        env=dict(os.environ, PATH=f"{WORK}:{os.environ['PATH']}"))
    argv = (WORK / "argv").read_text().replace("socket,id=qmp,fd=0", "stdio,id=qmp")
    return run(QEMU, *argv.split("\0")[:-1], input="\n".join(
        ['{"execute":"qmp_capabilities"}', *QUERIES, '{"execute":"quit"}\n']))


def under_libvirt():
    run("virsh", "create", "--paused", WORK / "trip.xml")
    try:
        return run("virsh", ";".join(f"qemu-monitor-command trip '{q}'" for q in QUERIES))
    finally:
        run("virsh", "destroy", "trip")


def round_trip(file):
    try:
        config = file.read_text() if file.suffix == ".remus" else imported(file)
    except RuntimeError as refusal:
        if not re.search("<hostdev>|(PCI|USB) device|cannot open", str(refusal)):
            raise
        return "refused"
    first = exported(config, "kvm")
    if "<domain type='kvm'" in run("virsh", "capabilities"):
        run("virsh", "define", WORK / "trip.xml")
        run("virsh", "undefine", "--keep-nvram", "trip")
    if file.suffix != ".remus":
        same("the second export differs", first, exported(imported(WORK / "trip.xml"), "kvm"))
    config = startable(config)
    exported(config, "tcg")
    same("the hardware differs", hardware(under_remusd(), "uuid" in config),
         hardware(under_libvirt(), "uuid" in config))
    return "same"


def main():
    WORK.mkdir()
    (WORK / QEMU).write_text(f'#!/bin/bash\n[[ $* != *fd=0* ]] || printf "%s\\0" "$@" >{WORK}/argv'
                             f'\nexec {shutil.which(QEMU)} "$@"\n')
    (WORK / QEMU).chmod(0o755)
    results = []
    for file in sorted(f for d in sys.argv[1:] for f in Path(d).iterdir()
                       if f.suffix in (".xml", ".conf", ".remus")):
        try:
            results.append(round_trip(file))
            print(f"{results[-1]}: {file}", flush=True)
        except RuntimeError as error:
            results.append("failed")
            print(f"FAILED: {file}: {error}", flush=True)
    return "failed" in results or "same" not in results


sys.exit(main())
