# SPDX-License-Identifier: GPL-2.0-or-later
"""What the VM's disks must hold, and the checks after each command."""
import collections
import os
import re
import subprocess
import time
from dataclasses import dataclass, field

from nodes import PATIENCE_S, VM, Guest, Violation, wait_for

DISK_BYTES = 256 << 10
REPAIRED = 6  # the exit status of verify


@dataclass(frozen=True)
class Disk:
    data: bytes
    # The disks that these data come from: one, and those that the administrator has put onto it.
    origins: frozenset = field(default_factory=lambda: frozenset([object()]))

    def filled_from(self, saved):
        """A restore never makes a disk smaller."""
        return Disk(saved.data.ljust(len(self.data), b"\0"), self.origins | saved.origins)


def paths_in(text):
    return re.findall(r"^disk *= *(/\S+)", text, re.M)


def difference(got, wanted):
    if got.keys() != wanted.keys():
        return f"it has {sorted(got)}, not {sorted(wanted)}"
    return ", ".join(f"{path} differs" for path in got if got[path] != wanted[path])


class World:
    """Two nodes, or three of which the test chooses the pair, as Pacemaker would."""

    def __init__(self, lab, rng, may_refuse):
        self.lab, self.rng, self.trace, self.names = lab, rng, [], 0
        self.began = time.monotonic()
        self.may_refuse = may_refuse  # any snapshot or restore
        self.typed = collections.Counter()
        self.has_spare = rng.random() < 0.4
        self.can_plug = not self.has_spare and rng.random() < 0.2  # QEMU; else a fake guest
        self.hosts = lab.hosts[:3 if self.has_spare else 2]
        self.disks = {}  # by path; also those that the VM no longer has
        self.saved = []
        self.cib = None  # a file, in place of a cluster that answers
        self.printed = None  # by the last command, if that was asked for
        self.arbiter = self.found_witnesses() if rng.random() < 0.3 else []
        self.create()

    def found_witnesses(self):
        """One on each of the three hosts.  Returns their lines in the VM's configuration."""
        lines = ["arbiter = witness", f"witness_key = {self.lab.witness_key}"]
        for i, host in enumerate(self.lab.hosts):
            host.found_witness(f"10.77.1.{i + 1}:7071")
            lines.append(f"witness = {host.name} http://10.77.1.{i + 1}:7071")
        return lines

    def create(self):
        """A new VM, whatever has had its name before."""
        self.plugged = [self.new_disk([self.hosts[0]])
                        for _ in range(self.rng.choice((1, 1, 2, 3)))]
        self.planned = None  # the paths after the next boot; None: the same
        self.edited = None  # the node whose file is not applied
        self.primary = self.backup = None
        self.last = self.hosts[0]  # it has run the guest last
        self.is_protected = False
        self.since_stop = []  # what `disks` has been while the guest is off
        self.is_restored = False  # since the last boot, and no node was away then
        self.foreign = None  # the data of somebody else, at the first disk's path on the backup
        if not self.has_spare and self.rng.random() < 0.15:
            self.foreign = self.rng.randbytes(DISK_BYTES)
            self.hosts[1].file(self.plugged[0]).write_bytes(self.foreign)
        lines = [f"name = {VM}", "key_file = /etc/remus/key", "source = alpha", "nic = none",
                 "link_timeout = 60s", "shutdown_timeout = 0", "output_timeout = 0",
                 "interval = 1s", *self.arbiter]
        lines += [f"node = {h.name} 10.77.1.{i + 1}:7070" for i, h in enumerate(self.hosts)]
        lines += (["memory = 16M", "accel = tcg", "spare_ports = 4"] if self.can_plug else
                  ["driver = fake", "memory = 2M"])
        lines += [f"disk = {path}" for path in self.plugged]
        for host in self.hosts:
            host.conf.write_text("\n".join(lines) + "\n")

    def new_name(self):
        self.names += 1
        return f"n{self.names}"

    def new_disk(self, hosts, path=None, is_blank=False):
        path = path or f"/srv/{self.new_name()}.img"
        data = bytes(DISK_BYTES) if is_blank else self.rng.randbytes(DISK_BYTES)
        self.disks[path] = Disk(data)
        for host in self.hosts:
            host.file(path).unlink(missing_ok=True)
        for host in hosts:
            host.file(path).write_bytes(data)
        return path

    def any_host(self):
        return self.rng.choice([h for h in self.hosts if h.pid])

    def is_whole(self):
        """No node is away, and no change waits."""
        return (all(h.pid for h in self.hosts) and not self.edited and self.planned is None
                and (self.is_protected or not self.primary))

    def sizes_differ(self):
        """A restore has enlarged one node's disk.  The model has one size, so those must boot."""
        return not self.primary and any(len(d[p].data) != len(self.disks[p].data)
                                        for d in self.since_stop for p in d)

    def data_of(self, paths):
        return {path: self.disks[path].data for path in paths}

    def note(self, text):
        text = text.replace(f"{self.lab.dir}/", "")
        self.trace.append(f"{time.monotonic() - self.began:6.2f} {text}")

    # ---- commands ----

    def still_files(self):
        """All that no running guest writes to."""
        live = self.plugged if self.primary else ()
        files = [f for h in self.hosts for f in (*h.file("/srv").iterdir(), h.conf, h.next)
                 if f"/srv/{f.name}" not in live]
        found = {f: f.read_bytes() for f in files if f.exists()}
        return found | {f: f.lstat().st_mtime_ns for f in self.lab.share.iterdir()}

    def type(self, host, verb, *words, changes=(), must=False, meanwhile=None, may_install=False,
             **how):
        """True: it is done.  `changes` has the ends of the paths that it may change.

        A `start` installs the pending configuration before it may be refused.
        """
        before = self.still_files()
        how = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL} | how
        if self.cib:
            how["env"] = os.environ | {"CIB_file": str(self.cib)}
        command = host.spawn("remusctl", verb, VM, *words, stderr=subprocess.PIPE, text=True, **how)
        wait_for(lambda: not meanwhile or command.poll() is not None or meanwhile(),
                 f"{verb} hangs")
        try:
            self.printed, said = command.communicate(timeout=2 * PATIENCE_S)
        except subprocess.TimeoutExpired:
            raise Violation(f"{verb} hangs", "") from None
        is_done = command.returncode in (0, REPAIRED)
        self.typed[verb, is_done] += 1
        must = must and not (self.may_refuse and verb in ("snapshot", "restore"))
        self.note(f"{host.name}# {verb} {' '.join(map(str, words))} -> {command.returncode} "
                  + said.strip().replace("\n", " / "))
        if command.returncode not in (0, 1, 2, 3, REPAIRED) or (must and not is_done):
            raise Violation(f"{verb} fails without a cause", said)
        after = self.still_files()
        allowed = tuple(map(str, changes)) if is_done or may_install else ()
        if changed := [str(f) for f in before.keys() | after.keys()
                       if before.get(f) != after.get(f) and not str(f).endswith(allowed)]:
            raise Violation(f"{verb} changes what it does not name" if is_done else
                            f"{verb} fails, and changes something", " ".join(sorted(changed)))
        return is_done

    # ---- checks ----

    def check(self, after):
        if not self.primary:
            return
        wanted = self.data_of(self.plugged)
        if differs := difference(Guest.disks(self.primary), wanted):
            raise Violation(f"the guest has other data after {after}", differs)
        if self.is_protected:
            wait_for(lambda: all(self.backup.file(path).read_bytes() == data
                                 for path, data in wanted.items()),
                     f"the backup has other data after {after}")

    def guest_writes(self):
        path = self.rng.choice(self.plugged)
        disk = self.disks[path]
        at = self.rng.randrange(len(disk.data) // 4096) * 4096
        block = self.rng.choice((self.rng.randbytes(4096),) * 3 + (bytes(4096),))
        Guest.write(self.primary, path, at, block)
        self.disks[path] = Disk(disk.data[:at] + block + disk.data[at + 4096:], disk.origins)
        self.note(f"the guest writes to {path} at {at}")
        if self.is_protected:
            self.type(self.primary, "checkpoint", must=True)
