# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands that start, stop, move and change the VM, and the failures of its hosts."""
import json
import os
import re
import shutil
from subprocess import DEVNULL

import backups
from model import Disk, paths_in
from nodes import VM, Violation, wait_for

FILES = (".conf", ".conf.next")
CIB = """<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config><cluster_property_set id="remus">
<nvpair id="t" name="remus-{vm}-ticket" value="{ticket}"/></cluster_property_set></crm_config>
<nodes>{nodes}</nodes><resources><clone id="{vm}-clone">
<primitive id="{vm}" class="ocf" provider="remus" type="vm"><instance_attributes id="i">
<nvpair id="c" name="config" value="/etc/remus/{vm}.conf"/></instance_attributes></primitive>
</clone></resources><constraints/></configuration><status/></cib>
"""


def spare_foreign_data(w):
    def is_intact():
        return w.backup.file(w.plugged[0]).read_bytes() == w.foreign

    begin = len(w.primary.log.read_text())
    w.type(w.primary, "protect")
    wait_for(lambda: not is_intact() or "nothing is copied" in w.primary.log.read_text()[begin:],
             "foreign data are not reported")
    if not is_intact():
        raise Violation("foreign data are overwritten", w.backup.name)
    w.foreign = None
    w.type(w.primary, "source", must=True)


def protect(w):
    if w.foreign:
        spare_foreign_data(w)
    w.type(w.primary, "protect", "--wait", "--timeout", "30", must=True)
    w.is_protected = True


def pair_of(w, *hosts):
    return hosts if w.has_spare else None


def bring_back(w):
    for host in w.hosts:
        if not host.pid:
            host.power_on()
            w.note(f"{host.name} is back")


def latest_text(host):
    return (host.next if host.next.exists() else host.conf).read_text()


def apply_edited(w):
    wanted = paths_in(w.edited.conf.read_text())
    if w.type(w.edited, "apply", changes=FILES, must=all(h.pid for h in w.hosts)):
        w.edited = None
        expect_plan(w, wanted)


def expect_plan(w, wanted):
    for host in w.hosts:
        if sorted(paths_in(latest_text(host))) != sorted(wanted):
            raise Violation("a configuration is not installed", latest_text(host))
    w.planned = wanted


def try_without_restored_node(w):
    """Pacemaker may give the instances to the two others."""
    pair = [h for h in w.hosts if h is not w.last]
    for host in pair:
        host.start_remusd(pair)
    for host in pair:
        if w.type(host, "start", "--unattended", "--peer-is-dead", "--generation-above", "1000"):
            raise Violation("the guest boots without the restored disks", host.name)
    for host in pair:
        host.stop_remusd()


def start(w):
    if w.primary:
        host = w.any_host()
        if w.type(host, "start") and host is not w.primary:
            raise Violation("a running guest is started again", "")
        return
    bring_back(w)
    if w.edited:
        apply_edited(w)
    if w.has_spare and w.last.next.exists():
        w.type(w.last, "apply", changes=FILES, must=True)
    pair = [w.last, w.rng.choice([h for h in w.hosts if h is not w.last])]
    if w.has_spare and w.is_restored and w.rng.random() < 0.3:
        try_without_restored_node(w)
    w.is_restored = False
    before, w.plugged, w.planned = w.plugged, w.planned or w.plugged, None
    w.primary = w.last  # from here on the disks may change
    for host in pair:
        if not host.remusd:
            host.start_remusd(pair_of(w, *pair))
    # Of two nodes, either may be tried first: the one with older disks has to refuse.
    if not w.has_spare:
        w.rng.shuffle(pair)
    boot = {"changes": FILES + tuple(before), "may_install": True}
    if not w.type(pair[0], "start", "--peer-is-dead", must=w.has_spare, **boot):
        pair.reverse()
        w.type(pair[0], "start", "--peer-is-dead", must=True, **boot)
    w.primary, w.backup = pair
    w.last = w.primary
    protect(w)


def stop(w):
    if not w.primary:
        return
    w.type(w.primary, "demote", "--end", must=True)
    for host in w.hosts:
        if w.has_spare or w.rng.random() < 0.7:
            host.stop_remusd()
            w.note(f"no remusd runs on {host.name}")
    w.primary = w.backup = None
    w.is_protected = False
    w.since_stop = [dict(w.disks)]


def move(w):
    host = w.any_host()
    if w.type(host, "move", "--wait",
              must=w.is_whole() and w.is_protected and host is w.primary):
        if not w.is_protected:
            raise Violation("a guest without a backup is moved", "")
        w.primary, w.backup = w.backup, w.primary
        w.last = w.primary


def lose_host(w, takes_over):
    if takes_over:
        w.primary, w.backup = w.backup, w.primary
    w.last, w.is_protected = w.primary, False
    w.backup.power_off()
    w.note(f"{w.backup.name} has failed")
    wait_for(lambda: w.type(w.primary, "activate" if takes_over else "alone", "--peer-is-dead"),
             "the guest does not go on")


def fail(w):
    """A host fails, or returns."""
    if w.primary and not w.is_protected:
        bring_back(w)
        if w.edited:
            apply_edited(w)
        w.backup.start_remusd(pair_of(w, w.primary, w.backup))
        protect(w)
    elif w.primary:
        lose_host(w, takes_over=w.rng.random() < 0.6)


def save_cib(w):
    """With the ticket of the protected guest.  Pacemaker's tools take it for the cluster's."""
    own = json.loads((w.primary.etc.parent / "lib" / f"{VM}.ticket").read_text())
    ticket = f"{own['generation']} protected({w.primary.name},{w.backup.name})"
    nodes = "".join(f'<node id="{i + 1}" uname="{h.name}"/>' for i, h in enumerate(w.hosts))
    file = w.lab.dir / "cib.xml"
    file.write_text(CIB.format(vm=VM, ticket=ticket, nodes=nodes))
    return file


def blackout(w):
    """The pair fails, one host after the other.  The first returns, with a CIB from before."""
    if not w.is_protected or not w.is_whole():
        return
    cib = save_cib(w) if shutil.which("cibadmin") else None
    lose_host(w, takes_over=w.rng.random() < 0.7)
    w.guest_writes()
    w.primary.power_off()
    w.backup.power_on()
    w.note(f"{w.primary.name} has failed, and {w.backup.name} is back")
    w.primary = w.backup = None
    w.since_stop, w.cib = [dict(w.disks)], cib
    for command in w.rng.choices((backups.snapshot, backups.restore, source), (1, 3, 1), k=3):
        command(w)
    w.cib = None
    start(w)


def rot(w):
    """A drive changes a byte that the guest has not written since a verification."""
    if not w.is_protected or not w.type(w.primary, "verify"):
        return
    host, path = w.rng.choice((w.primary, w.backup)), w.rng.choice(w.plugged)
    at = w.rng.randrange(len(w.disks[path].data))
    host.rot(path, at, bytes([w.disks[path].data[at] ^ 1]))
    w.note(f"byte {at} of {path} rots on {host.name}")
    w.type(w.primary, "verify", must=True)


def give_key(host, key):
    (host.etc / "key").touch(mode=0o600)
    (host.etc / "key").write_bytes(key)


def has_ended(host):
    if host.remusd:
        wait_for(lambda: host.remusd.poll() is not None, "remove leaves a remusd")
    host.remusd = None


def return_with_old_vm(w, host, old_text, key):
    """It has missed the removal, and meets the new VM before that has booted."""
    new_text, source = host.conf.read_text(), w.hosts[0]
    host.conf.write_text(old_text)
    bring_back(w)
    for h in (source, host):
        h.start_remusd(pair_of(w, source, host))
    if w.type(host, "start", "--unattended", "--peer-is-dead", changes=FILES + (".img",)):
        raise Violation("a removed VM boots in the place of a new one", host.name)
    w.type(host, "remove", must=True)
    has_ended(host)
    source.stop_remusd()
    host.conf.write_text(new_text)
    give_key(host, key)


def renew(w):
    """The VM is removed, and another one gets its name.  The old one's archives stay."""
    if w.primary or not w.is_whole():
        return
    key, old_text = (w.hosts[0].etc / "key").read_bytes(), w.hosts[0].conf.read_text()
    away = w.last if w.last is not w.hosts[0] and w.rng.random() < 0.7 else None
    if away:
        away.power_off()
        w.note(f"{away.name} has failed")
    if not w.type(w.any_host(), "remove", *(("--without", away.name) if away else ()),
                  changes=FILES):
        return
    for host in w.hosts:
        has_ended(host)
        give_key(host, key)
    w.create()
    if away:
        return_with_old_vm(w, away, old_text, key)
    start(w)


def source(w):
    def protections():
        return host.log.read_text().count(": protected by ")

    host = w.any_host()
    before = protections()
    if w.sizes_differ() or not w.type(host, "source"):
        return
    if w.primary and host is not w.primary:
        raise Violation("source is done beside a running guest", "")
    if w.is_protected:
        wait_for(lambda: protections() > before, "the backup is not overwritten after source")
    if not w.primary:
        for path in paths_in(host.conf.read_text()):
            w.disks[path] = Disk(host.file(path).read_bytes(), w.disks[path].origins)
        w.since_stop.append(dict(w.disks))


def resize(w):
    path = w.rng.choice(w.plugged)
    disk = w.disks[path]
    length = len(disk.data) + w.rng.choice((-65536, 65536, 65536))
    if w.type(w.any_host(), "resize", length, "--disk", path, changes=[path]):
        if length < len(disk.data):
            raise Violation("a disk is made smaller", "")
        w.disks[path] = Disk(disk.data.ljust(length, b"\0"), disk.origins)


def attach(w):
    """Also a former disk, or another disk at its path."""
    host = w.primary or w.any_host()
    former = [p for p in w.disks if p not in w.plugged + (w.planned or [])
              and all(p not in paths_in(h.conf.read_text()) for h in w.hosts)]
    path = w.rng.choice(former + [None])
    if not path or not host.file(path).exists() or w.rng.random() < 0.6:
        path = w.new_disk([host], path)
        w.note(f"{path} is a new disk")
    if not w.primary or w.has_spare:
        return
    if w.type(w.any_host(), "attach", f"disk={path}", f"source={host.name}", changes=(*FILES, path),
              must=w.can_plug and w.is_whole() and len(w.plugged) < 3):
        w.disks[path] = Disk(host.file(path).read_bytes(), w.disks[path].origins)
        w.plugged = w.plugged + [path]
        w.planned = w.planned and w.planned + [path]


def detach(w):
    """A BIOS releases a disk only at a reset."""
    def reset():
        w.primary.spawn("remusctl", "reset", VM, stdout=DEVNULL, stderr=DEVNULL).wait()

    path = w.rng.choice(w.plugged)
    if not w.primary or w.has_spare or len(w.plugged) == 1 or w.planned == [path]:
        return
    if w.type(w.any_host(), "detach", f"disk={path}", changes=FILES, meanwhile=reset):
        w.plugged = [p for p in w.plugged if p != path]
        w.planned = w.planned and [p for p in w.planned if p != path]


def has_number_twice(disks):
    """By the rule in remus.conf(5)."""
    numbers = []
    for line in disks:
        given = re.search(r"number=(\d+)", line)
        numbers.append(int(given[1]) if given else max(numbers, default=-1) + 1)
    return len(set(numbers)) < len(numbers)


def changed_text(w, text):
    lines = text.splitlines()
    disks = [line for line in lines if line.startswith("disk")]
    how = w.rng.choice(("add", "remove", "shuffle", "other"))
    if how == "add" and len(disks) < 4:
        disks.append(f"disk = {w.new_disk(w.hosts, is_blank=True)}")
    elif how == "remove" and len(disks) > 1:
        disks.remove(w.rng.choice(disks))
    elif how == "shuffle":
        w.rng.shuffle(disks)
    if has_number_twice(disks):
        return changed_text(w, text)
    others = [line for line in lines if not line.startswith(("disk", "interval"))]
    w.note(f"the new text has {disks}")
    return "\n".join([*others, f"interval = {w.rng.randrange(900, 1000)}ms", *disks]) + "\n"


def edit(w):
    host, how = w.any_host(), w.rng.choice(("edit", "apply", "the file alone"))
    if w.edited:
        if w.edited.pid:
            apply_edited(w)
        return
    text = changed_text(w, latest_text(host))
    file = w.lab.dir / "web.conf"
    file.write_text(text)
    if how == "the file alone":
        host.conf.write_text(text)
        w.edited = host
        w.note(f"it is written to the file on {host.name}")
    elif w.type(host, how, *([file] if how == "apply" else []), changes=FILES,
                env=os.environ | {"VISUAL": f"cp {file}", "TMPDIR": str(w.lab.dir)}):
        expect_plan(w, paths_in(text))
