#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Seeded sequences of an administrator's commands, typed on any node, against a model of the bytes.

A command that is done has done what the manual says, one that fails has changed nothing, and no
disk changes that a command does not name.  The programs are the installed ones: REMUS_PRODUCT may
name another version's.
"""
import argparse
import collections
import random
import sys

sys.dont_write_bytecode = True
import backups  # noqa: E402
import guests  # noqa: E402
from model import World  # noqa: E402
from nodes import Lab, Violation  # noqa: E402

# Each command's weight while the guest is off, while a fake one runs, and while QEMU does.
COMMANDS = {
    backups.snapshot: (3, 8, 8),
    backups.restore: (10, 2, 1),
    guests.attach: (0.3, 0.3, 5),
    guests.detach: (0, 0.3, 5),
    guests.resize: (0.2, 0.3, 2),
    guests.edit: (1.5, 3, 2),
    guests.source: (1, 1, 0.3),
    guests.move: (0.1, 1, 0.5),
    guests.stop: (0, 2.5, 3),
    guests.start: (2.5, 0.3, 0.3),
    guests.fail: (0, 1, 1),
    guests.blackout: (0, 1, 0.5),
    guests.rot: (0, 1.5, 1),
    guests.renew: (1.5, 0, 0),
}


def run_sequence(w, commands):
    """It begins and ends with a boot, which shows the data.  Only commands that are typed count."""
    guests.start(w)
    while commands > 0:
        if w.primary and w.rng.random() < 0.3:
            w.guest_writes()
        column = 1 + w.can_plug if w.primary else 0
        command, = w.rng.choices(list(COMMANDS), [c[column] for c in COMMANDS.values()])
        typed = w.typed.total()
        command(w)
        commands -= w.typed.total() > typed
        w.check(command.__name__)
    if not w.primary:
        guests.start(w)
        w.check("start")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sequences", type=int, nargs="?", default=8)
    parser.add_argument("first_seed", type=int, nargs="?", default=1)
    parser.add_argument("--commands", type=int, default=30)
    parser.add_argument("--keep-going", action="store_true", help="count each kind of violation")
    parser.add_argument("--refusals-are-right", action="store_true",
                        help="for a version that lacks some commands")
    parser.add_argument("--verbose", action="store_true", help="print each sequence")
    args = parser.parse_args()
    lab, violations, typed = Lab(), collections.Counter(), collections.Counter()
    for seed in range(args.first_seed, args.first_seed + args.sequences):
        w = World(lab, random.Random(seed), args.refusals_are_right)
        try:
            run_sequence(w, args.commands)
            if args.verbose:
                print(*w.trace, sep="\n", flush=True)
            lab.clear(gently=True)
        except Violation as v:
            violations[v.args[0]] += 1
            for host in w.hosts:
                print(*(f"{host.name}: {line}" for line in host.log.read_text().splitlines()[-20:]),
                      sep="\n")
            print(*w.trace, f"seed {seed}: {v.args[0]}: {v.args[1]}\n", sep="\n", flush=True)
            if not args.keep_going:
                break
            lab.clear(gently=False)
        typed += w.typed
        if seed % 50 == 0:
            print(f"up to seed {seed}: {violations.total()} violations", flush=True)
    for verb in sorted({verb for verb, _ in typed}):
        print(f"{verb:12} {typed[verb, True]:6} done {typed[verb, False]:6} refused")
    for kind, count in violations.most_common():
        print(f"{count} violations: {kind}")
    return lab.close(keep_logs=bool(violations))


if __name__ == "__main__":
    sys.exit(main())
