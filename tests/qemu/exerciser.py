#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Judges the board of a running exerciser (src/qualify/exerciser/exerciser_board.h).

exerciser.py MEMORY BOOTS [KIND...]

It waits until each task has taken some steps, and each KIND has ended a round.  With VNC_PORT in
its environment it types and clicks on that display meanwhile.
"""
import os
import socket
import struct
import sys
import time

BOARD, TASKS, STEPS = 0x1000, 48, 4
HEAD, TASK, KIND = (struct.Struct(f) for f in ("<3I", "<32s32s4I", "<32sI"))


def rows(layout, data, count):
    return [[f.split(b"\0")[0].decode() if isinstance(f, bytes) else f for f in row]
            for row in layout.iter_unpack(data[:count * layout.size])]


def read(memory):
    data = os.pread(memory, 8192, BOARD)
    boots, tasks, kinds = HEAD.unpack_from(data)
    return (boots, rows(TASK, data[HEAD.size:], tasks),
            dict(rows(KIND, data[HEAD.size + TASKS * TASK.size:], kinds)))


def describe(task):
    name, function, line, command, _, failed = task
    verb = "has failed" if failed else "hangs"
    return f"{name} {verb} in {function}(), line {line}, command {command:#x}"


def user(port):
    """Each step presses or releases the key A and the left button (RFC 6143)."""
    while (display := socket.socket()).connect_ex(("127.0.0.1", port)) != 0:
        yield  # it listens a moment after the guest has resumed
    display.sendall(b"RFB 003.003\n\1")
    while True:
        for down in (1, 0):
            display.sendall(struct.pack(">BBxxIBBHH", 4, down, ord("a"), 5, down, 9, 9))
            yield


def judge(memory, wanted_boots, kinds):
    end = time.monotonic() + int(os.environ.get("PATIENCE_S", 120))
    while read(memory)[0] < wanted_boots and time.monotonic() < end:
        time.sleep(0.02)
    _, first_tasks, first_rounds = read(memory)
    steps = user(int(os.environ["VNC_PORT"])) if "VNC_PORT" in os.environ else iter(())
    while True:
        next(steps, None)
        boots, tasks, rounds = read(memory)
        if boots == 0:
            return ["the guest does not run"]
        if boots != wanted_boots:
            return [f"the guest has booted {boots} times, not {wanted_boots}"]
        failed = [describe(t) for t in tasks if t[5]]
        late = [describe(t) for t, first in zip(tasks, first_tasks) if t[4] < first[4] + STEPS]
        late += [f"{k} ends no round" for k in kinds if rounds.get(k) == first_rounds.get(k)]
        if failed or not late or time.monotonic() > end:
            return failed or late
        time.sleep(0.02)


if __name__ == "__main__":
    faults = judge(os.open(sys.argv[1], os.O_RDONLY), int(sys.argv[2]), sys.argv[3:])
    sys.exit("\n".join(faults) or None)
