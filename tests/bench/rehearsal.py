# SPDX-License-Identifier: GPL-2.0-or-later
"""Watches the trials of a backup's remusd.

rehearsal.py next REMUSD               returns when the next one has begun
rehearsal.py cost REMUSD QEMU TRIALS   as JSON: the milliseconds that one takes, and the CPU time
                                       of the guest's vCPU, over that between trials
"""

import contextlib
import json
import statistics
import sys
import time
from pathlib import Path

POLL_S = 0.005


def in_trial(remusd):
    """A trial's QEMU maps the memory privately."""
    for child in Path(f"/proc/{remusd}/task/{remusd}/children").read_text().split():
        with contextlib.suppress(OSError):
            if b"share=off" in Path(f"/proc/{child}/cmdline").read_bytes():
                return True
    return False


def until(remusd, trial):
    while in_trial(remusd) != trial:
        time.sleep(POLL_S)


def cost(remusd, qemu, trials):
    threads = Path(f"/proc/{qemu}/task").iterdir()
    vcpu = next(t for t in threads if "CPU" in (t / "comm").read_text())

    def phase(ends_with_trial):
        """Nanoseconds that have passed, and those of them in which the vCPU ran."""
        began, ran = time.monotonic_ns(), int((vcpu / "schedstat").read_text().split()[0])
        until(remusd, ends_with_trial)
        return time.monotonic_ns() - began, int((vcpu / "schedstat").read_text().split()[0]) - ran

    def share(phases):
        return sum(ran for _, ran in phases) / sum(passed for passed, _ in phases)

    until(remusd, False)
    between, during = zip(*[(phase(True), phase(False)) for _ in range(trials)])
    return {
        "ms": statistics.median(passed for passed, _ in during) / 1e6,
        "during": share(during) / share(between),
        "overall": share(between + during) / share(between),
    }


if sys.argv[1] == "next":
    until(sys.argv[2], False)
    until(sys.argv[2], True)
else:
    print(json.dumps(cost(sys.argv[2], sys.argv[3], int(sys.argv[4]))))
