# SPDX-License-Identifier: GPL-2.0-or-later
"""Two nodes with a protected VM, and an operator who repeats a command that has failed.

A pair lives in the first process of a PID namespace, so nothing outlives it.
"""
import contextlib
import os
import random
import select
import shutil
import time

import faults
import guests
from judge import Judge, Violation, WORK_BYTES
from node import Node, Request, is_busy, mount, namespaces
from operations import FAKE, QEMU

DISK_BYTES = 1 << 20
SETUPS = FAKE + QEMU
# A wait lets this much time pass quickly, for the product's pauses between its attempts.
HURRY_S = 150
SMALL_TCP_TABLE = "/proc/sys/net/ipv4/tcp_child_ehash_entries"  # of the worker's own namespace


class GuestKilled(Exception):
    """The fault itself has ended the running guest."""

    def __init__(self, node):
        super().__init__()
        self.node = node


class Pair:
    def __init__(self, build, setup, top, log, patience_s):
        self.build, self.setup, self.patience_s = build, setup, patience_s
        self.shared = setup.endswith("shared")
        self.spent = False  # the next point needs a new pair
        self.storage, self.top, self.host = top, f"{top}/memory", f"{top}/memory/host"
        self.log = log
        self.env = {**build.env, "REMUS_FAKE_WORK": "1", "PATH": f"{self.top}/bin:{build.path}"}
        self.judge, self.fault, self.statuses = Judge(), None, {}
        self.guest = (guests.TinyGuest if setup in QEMU else guests.FakeGuest)(self)
        self.content = bytes(WORK_BYTES) + random.Random(1).randbytes(DISK_BYTES // 4)
        os.mkdir(self.top)
        mount("tmpfs", self.top, "tmpfs")
        for sub in ("host", "bin"):
            os.mkdir(f"{self.top}/{sub}")
        shutil.copy(build.firmware, f"{self.top}/firmware")
        # Room for a journal of the usual size would cost most of the sweep's time.
        self.script("nbdkit", f'exec {shutil.which("nbdkit", path=build.path)} "$@" '
                    "memory=4M spill=4M")
        with contextlib.suppress(OSError), open(SMALL_TCP_TABLE, "w") as f:
            f.write("128")  # remusd reads all of it as it starts
        self.namespaces = namespaces()
        self.nodes = [Node(self, "a"), Node(self, "b")]
        self.primary, self.backup = self.nodes

    # ---- the lab ----

    def disks(self):
        """Shared disks need O_DIRECT, which tmpfs has only since Linux 6.6."""
        if self.shared:
            return [f"{self.storage}/disk"]
        return [f"{node.dir}/images/disk" for node in self.nodes]

    def write(self, name, data, mode=0o600):
        for node in self.nodes:
            with open(os.open(f"{node.dir}/{name}", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode),
                      "wb") as f:
                f.write(data if isinstance(data, bytes) else "\n".join([*data, ""]).encode())

    def script(self, name, text):
        with open(f"{self.top}/bin/{name}", "w") as f:
            f.write(f"#!/bin/sh\n{text}\n")
            os.fchmod(f.fileno(), 0o755)

    def run(self, node, *argv):
        process = node.spawn(*argv)
        assert process.ended(0) and process.code == 0, argv

    def lay_cable(self):
        a, b = self.nodes
        far = f"/proc/1/fd/{b.namespaces[0]}"
        for node, lines in ((a, [f"link add wire type veth peer name wire netns {far}"]), (b, [])):
            lines += [f"addr add 192.0.2.{1 + (node is b)}/24 dev wire", "link set wire up",
                      "link set lo up"]
            self.write("cable", lines)
            self.run(node, "ip", "-batch", f"{self.host}/cable")

    def start_witness(self):
        """Beside a's remusd, and not part of its crashes."""
        self.write("witness", ["name = w", "listen = 192.0.2.1:7071", "node = a", "node = b",
                               f"state_dir = {self.top}/witness", "vm = vm1 a b",
                               f"key_file = {self.host}/witness.key",
                               "probe = vm1 command:/bin/false"])
        self.write("witness.key", os.urandom(32))
        self.nodes[0].spawn(self.build.witness, "-f", "-c", f"{self.host}/witness")
        return ["arbiter = witness", "witness = w http://192.0.2.1:7071", "lease = 500ms",
                f"witness_key = {self.host}/witness.key"]

    def set_up(self):
        self.lay_cable()
        lines = ["name = vm1", "node = a 192.0.2.1:7070", "node = b 192.0.2.2:7070",
                 f"key_file = {self.host}/key", "link_timeout = 20s", "heartbeat = 1s",
                 "on_change = /bin/true",
                 *(f"{sub}_dir = {self.host}/{sub}" for sub in ("run", "state", "ram")),
                 f"disk = {self.disks()[0]} shared" if self.shared else
                 f"disk = {self.host}/images/disk", *self.guest.lines()]
        if self.setup.endswith("witness"):
            lines += self.start_witness()
        if self.setup == "tpm":
            lines += [f"disk = {self.host}/images/tpm bus=tpm"]
            self.write("images/tpm", bytes(DISK_BYTES))
        self.write("vm1.conf", lines, 0o644)
        self.write("key", os.urandom(32))
        self.write("allow", [f"path = {self.host}/images", f"path = {self.storage}"])
        for path in self.disks():
            with open(path, "wb") as f:
                f.write(self.content if path == self.disks()[0] else b"")
                f.truncate(DISK_BYTES)
        for node in self.nodes:
            self.start(node)
        self.boot(self.primary)
        self.protect()
        self.settle()

    def serve(self):
        for node in self.nodes:
            node.service = node.service or node.remusctl("serve")

    def note(self, text):
        os.write(self.log, f"{time.monotonic() % 1000:7.3f} sweep: {text}\n".encode())

    # ---- time ----

    def jump(self, seconds):
        for node in self.nodes:
            node.control[faults.AHEAD] += int(seconds * 1e9)

    def has_seen_the_time(self):
        return all(n.control[faults.SEEN] == n.control[faults.AHEAD]
                   for n in self.nodes if n.remusd)

    def tick(self):
        if self.fault:
            self.fault.tick()
        for node in self.nodes:
            node.runs()
        self.guest.watch()

    def faulty(self):
        return self.fault is not None and self.fault.active

    def wait(self, what, condition, wake=(), hurry=True):
        """Patience runs only while there is no fault, and slowly while the pair is at work."""
        waited, looked, pause, hurried = 0, time.monotonic(), 0.004, 0
        while True:
            self.tick()
            if result := condition():
                return result
            took, looked = min(time.monotonic() - looked, 0.5), time.monotonic()
            if self.faulty():
                waited, pause = 0, 0.008
            elif pause < 0.05 or is_busy():
                waited += took / 8
            else:
                waited += took
                if hurry and hurried < HURRY_S and self.has_seen_the_time():
                    step = min(0.2 + hurried / 8, 4)
                    hurried += step
                    self.jump(step)
            if waited > self.patience_s:
                raise Violation(f"never: {what}")
            select.select(wake, [], [], pause)
            pause = min(pause * 1.6, 0.2)

    def outlast(self):
        self.wait("the fault ends", lambda: not self.faulty())

    # ---- the operator ----

    def ask(self, node, cmd, **words):
        request = Request(node, {"cmd": cmd, **words})
        with request.socket:
            self.wait(f"a reply to {cmd}", request.answered, [request.socket], cmd != "status")
        if cmd != "status":
            self.note(f"{node.name}: {cmd}: {request.reply}")
        return request.reply

    def status(self, node):
        """Empty if there is none."""
        self.outlast()
        reply = self.ask(node, "status")
        status = self.statuses[node.name] = reply.get("status", reply) if reply["ok"] else {}
        node.starting = node.starting and not status
        if status.get("state") == "failed" and self.fault and self.fault.has_killed(node):
            raise GuestKilled(node)
        if status.get("memory_mismatches"):
            raise Violation("the backup's memory differs from the guest's")
        if status.get("sandbox", "on") != "on":
            raise Violation("remusd has given up its sandbox")
        return status

    def last_statuses(self):
        with contextlib.suppress(Violation):
            self.fault, self.patience_s = None, 3
            for node in self.nodes:
                self.status(node)
        return self.statuses

    def has(self, node, **values):
        status = self.status(node)
        return all(status.get(key) == value for key, value in values.items())

    def repeat(self, what, attempt, done=lambda: False):
        def succeeds():
            if result := attempt():
                return result
            for node in self.nodes:
                self.status(node)
            return done()
        return self.wait(what, succeeds)

    def command(self, node, cmd, done=lambda: False, **words):
        self.repeat(f"{cmd} succeeds", lambda: self.ask(node, cmd, **words)["ok"], done)

    def succeeds(self, process):
        self.wait("a program ends", process.ended)
        return process.code == 0

    def remusctl(self, node, cmd, *words, done=lambda: False):
        self.serve()
        self.note(f"{node.name}: remusctl {cmd} {' '.join(words)}")
        self.repeat(f"{cmd} succeeds",
                    lambda: self.succeeds(node.remusctl("-t", "600", cmd, "vm1", *words)), done)

    def start(self, node):
        def responds():
            self.outlast()
            if not node.runs():
                node.start()
                return False
            return self.status(node)
        self.wait("remusd starts", responds, hurry=False)

    def end(self, node, cmd):
        node.may_exit = True
        replies = []

        def accepted():
            replies.append(self.ask(node, cmd))
            return replies[-1]["ok"]
        self.repeat(f"{cmd} succeeds", accepted, lambda: not node.runs())
        self.wait(f"remusd exits after {cmd}", lambda: not node.runs())
        if replies[-1].get("failed") and self.fault and self.fault.has_killed(node):
            raise GuestKilled(node)

    def other(self, node):
        return self.nodes[node is self.nodes[0]]

    def runs_on(self, node):
        self.primary, self.backup = node, self.other(node)

    def boot(self, node):
        self.judge.may_boot = True
        self.command(node, "start", peer_is_dead=True)
        self.runs_on(node)

    def activate(self, node):
        self.command(node, "activate", peer_is_dead=True)
        self.runs_on(node)

    def move(self):
        """remusctl(8): after a failure the guest runs on one node, or waits for activate."""
        old, new = self.primary, self.backup

        def has_left():
            return self.has(old, role="backup")
        if not self.ask(old, "move")["ok"]:
            self.repeat("move succeeds", lambda: not has_left() and self.ask(old, "move")["ok"],
                        has_left)
            self.activate(new)
            self.protect()
        self.runs_on(new)

    def protect(self):
        self.command(self.primary, "protect", on=True)

    # ---- the verdict ----

    def is_protected(self):
        return (self.has(self.primary, state="protected") and
                self.has(self.backup, state="standby", link_up=True))

    def output(self):
        """The latest output that a client can have seen."""
        sample = self.guest.sample(self.primary)
        if self.ask(self.primary, "checkpoint")["ok"] and sample:
            self.judge.see(sample)
        self.guest.watch()
        return self.judge.last if self.is_protected() and not self.judge.may_boot else None

    def works(self, before):
        self.jump(0.2)
        out = self.output()
        return (out and out.node == self.primary.name and out.count > before.count and
                (out.written > before.written or not before.written) and out)

    def settle(self):
        """Gives no command but status and checkpoint."""
        self.wait("protected again", self.is_protected)
        before = self.wait("the guest's output", self.output)
        out = self.wait("the guest works", lambda: self.works(before))
        self.wait("the disks have the guest's writes", lambda: self.guest.disks_have(out))

    def recover(self, dead, is_excused):
        """As Pacemaker after the guest's death.  `is_excused()`: no other copy need exist."""
        self.note("the fault has killed the guest")
        other = self.other(dead)
        for node in self.nodes:
            self.start(node)
        self.command(dead, "demote")
        self.judge.repeats = 0  # it may have died before its first step after a move

        def takes_over():
            if not is_excused():
                return self.ask(other, "activate", peer_is_dead=True)["ok"] and other
            if self.fault:
                self.fault.end()
            if self.has(other, state="standby") and self.ask(other, "activate")["ok"]:
                return other
            return dead
        if self.repeat("activate succeeds", takes_over) is other:
            self.runs_on(other)
        else:
            self.boot(dead)
        self.protect()
