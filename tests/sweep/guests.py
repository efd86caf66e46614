# SPDX-License-Identifier: GPL-2.0-or-later
"""The two guests of the sweep, and how their output reaches the judge."""
import contextlib
import os
import struct

from judge import Output, WORK_BYTES, Violation, disk_has


class FakeGuest:
    """src/guest/fake_work.h.  Its frames are captured at both nodes' TAPs."""

    def __init__(self, pair):
        self.pair = pair

    def lines(self):
        return ["driver = fake", "gate = relay", "nic = tap0", "memory = 2M", "interval = 200ms"]

    def frames(self):
        for node in self.pair.nodes:
            with contextlib.suppress(BlockingIOError):
                while True:
                    data, stamp, _, _ = node.capture.recvmsg(64, 64)
                    yield (struct.unpack("qq", stamp[0][2]),
                           Output(node.name, *struct.unpack_from("4Q", data)))

    def watch(self):
        frames = []
        while more := list(self.frames()):  # until nothing has come on one node behind our back
            frames += more
        for _, out in sorted(frames):
            self.pair.judge.see(out)

    def sample(self, primary):
        pass

    def disks_have(self, out):
        for path in self.pair.disks():
            with open(path, "rb") as f:
                data = f.read(len(self.pair.content))
            if data[WORK_BYTES:] != self.pair.content[WORK_BYTES:]:
                raise Violation("a disk has changed where the guest has not written")
            if not disk_has(data, out.written):
                return False
        return True


class TinyGuest(FakeGuest):
    """guest.S in the real QEMU.  It has no NIC: its memory is read while it is protected."""

    def lines(self):
        return ["memory = 16M", "interval = 500ms", "accel = tcg", "nic = none", "spare_ports = 2",
                "disk = none", f"qemu_arg = -bios {self.pair.top}/firmware"]

    def sample(self, primary):
        for pid, helper in primary.helpers():
            with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", "rb") as f:
                if helper == "qemu" and b"share=on" in f.read():
                    with open(f"/proc/{pid}/fd/4", "rb") as ram:
                        words = os.pread(ram.fileno(), 16, 0x1000)
                    count, boot, wrong, written = struct.unpack("4I", words)
                    return Output(primary.name, count, boot, written, wrong)
