# SPDX-License-Identifier: GPL-2.0-or-later
"""test_judge.py BUILD: the sweep sees each kind of violation, made on purpose on a real pair."""
import argparse
import glob
import os
import signal
import sys

import delays
import faults
import operations
from workers import lab, report, side_by_side

CASES = {}


def case(verdict, setup="replicated"):
    def add(function):
        CASES[function.__name__] = (function, verdict, setup)
    return add


def overwrite(path, offset, data):
    with open(path, "r+b") as f:
        f.seek(offset)
        f.write(data)


@case("remusd has crashed with SIGSEGV")
def crash(p):
    os.kill(p.backup.remusd.pid, signal.SIGSEGV)


@case("remusd has exited unasked")
def exit_(p):
    p.command(p.backup, "stop")


@case("never: protected again")
def unprotected(p):
    operations.unprotect(p)
    p.patience_s = 1


@case("has gone back in time, or runs twice")
def split_brain(p):
    p.run(p.primary, "ip", "link", "set", "wire", "down")
    p.command(p.primary, "alone", peer_is_dead=True)
    count = p.judge.last.count
    p.wait("it runs alone", lambda: p.judge.last.count > count + 9)
    p.activate(p.backup)


def reboot(p):
    operations.shut_down(p)
    p.command(p.primary, "start", peer_is_dead=True)
    p.protect()


case("the guest was lost, and has booted again")(reboot)
case("the guest was lost, and has booted again", "qemu")(lambda p: reboot(p))


@case("a write is lost", "shared")
def lost_write(p):
    operations.shut_down(p)
    overwrite(p.disks()[0], 0, p.content)
    p.boot(p.primary)


@case("the guest has read wrong data", "shared")
def wrong_data(p):
    p.wait("the guest notices", lambda: overwrite(p.disks()[0], 8, b"wrong"))


@case("a disk has changed where the guest has not written", "shared")
def stray_write(p):
    overwrite(p.disks()[0], 200000, b"wrong")


@case("the guest's memory is wrong")
def wrong_memory(p):
    p.end(p.primary, "keep")
    overwrite(*glob.glob(f"{p.primary.dir}/ram/*"), 3 * 4096 - 8, b"wrong")
    p.start(p.primary)


def delay(p):
    p.fault = delays.Delay(p, p.primary, ("none", 0, 0, 0), "checkpoint")
    p.primary.control[faults.REACHED] = 1
    p.tick()


@case("the loop stands still")
def stalled_loop(p):
    os.kill(p.primary.remusd.pid, signal.SIGSTOP)
    p.patience_s = 1
    try:
        delay(p)
        p.outlast()
    finally:
        os.kill(p.primary.remusd.pid, signal.SIGCONT)


@case("the link is lost")
def no_heartbeats(p):
    p.run(p.primary, "ip", "link", "set", "wire", "down")
    delay(p)


def attempt(pair, name):
    CASES[name][0](pair)
    pair.settle()


def main():
    options = argparse.Namespace(build=sys.argv[1], remusd=None, jobs=5, patience=60, logs=None,
                                 verbose=False)
    wrong = 0
    with lab(options) as (build, scratch):
        batches = [(setup, [name]) for name, (_, _, setup) in CASES.items()]
        for _, name, _, violation, log in side_by_side(build, options, scratch, attempt, batches):
            if CASES[name][1] not in (violation or ""):
                report(options, name, f"expected '{CASES[name][1]}', got '{violation}'", log or b"")
                wrong += 1
    print(f"{len(CASES) - wrong} of {len(CASES)} violations were seen")
    return wrong


if __name__ == "__main__":
    sys.exit(main())
