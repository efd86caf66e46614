# SPDX-License-Identifier: GPL-2.0-or-later
"""What a client would say of the guest's output, and what the disks must hold."""
import collections
import struct

WRONG_DISK, WRONG_MEMORY = 1, 2
SECTORS, SECTOR_BYTES = 8, 512  # src/guest/fake_work.h
WORK_BYTES = SECTORS * SECTOR_BYTES

Output = collections.namedtuple("Output", "node count boot written wrong")


class Violation(Exception):
    pass


class Judge:
    """Gets the output of both nodes, in the order in which it became visible."""

    def __init__(self):
        self.last = None
        self.repeats = 0
        self.boots = set()
        self.may_boot = True

    def see(self, out):
        last = self.last
        if out.wrong & WRONG_DISK:
            raise Violation("the guest has read wrong data from its disk")
        if out.wrong & WRONG_MEMORY:
            raise Violation("the guest's memory is wrong")
        if not out.boot:  # it has not read its disk yet
            return
        if last and out.boot == last.boot:
            # A resumed guest announces itself with its last count.
            self.repeats = self.repeats + (out.node != last.node) if out.count == last.count else 0
            if out.count < last.count or self.repeats > 1:
                raise Violation(f"the guest has gone back in time, or runs twice: {out}")
        elif out.boot in self.boots:
            raise Violation("two guests are visible")
        elif not self.may_boot:
            raise Violation("the guest was lost, and has booted again")
        else:
            self.boots.add(out.boot)
            self.may_boot = False
        if last and out.written < last.written:
            raise Violation("a write is lost that a client has heard of")
        self.last = out


def disk_has(data, written):
    """The start of a disk has write number `written`, or a later one in its place."""
    return struct.unpack_from("Q", data, written % SECTORS * SECTOR_BYTES)[0] >= written
