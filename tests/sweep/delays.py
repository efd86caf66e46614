# SPDX-License-Identifier: GPL-2.0-or-later
"""A call of remusd waits for its file system.  The loop must go on meanwhile."""
import time

import faults
import points
from judge import Violation
from node import Request

KIND = "delay"
# These operations keep the link, so the delay may exceed link_timeout: only heartbeats bridge it.
STEADY = ("status", "checkpoint", "idle", "set", "apply", "rekey", "witnesses", "verify")
LONG, SHORT = [1] * 3 + [3] * 8, [1] * 3


class Delay(faults.Fault):
    """Each step sets the clocks forward, and needs a status from the node."""

    def __init__(self, pair, node, site, operation):
        super().__init__(pair, node, site, KIND)
        self.steady = operation in STEADY
        self.jumps = list(LONG if self.steady else SHORT)
        self.request = None

    def judge(self, reply):
        if not self.steady:  # remusd may be starting, or exiting
            return
        if not reply["ok"]:
            raise Violation(f"no status while a file system is slow: {reply['error']}")
        if not reply.get("status", reply).get("link_up"):
            raise Violation("the link is lost while a file system is slow")

    def tick(self):
        if self.over or not self.node.control[faults.REACHED]:
            return
        if not self.struck:
            self.struck = True
            self.pair.note(f"the call waits on {self.node.name}")
        if self.request is None:
            self.request, self.jumped = Request(self.node, {"cmd": "status"}), time.monotonic()
        if not self.request.answered() or (self.steady and not self.pair.has_seen_the_time()):
            if time.monotonic() > self.jumped + self.pair.patience_s:
                self.end()
                raise Violation("the loop stands still while a file system is slow")
            return
        request, self.request = self.request, None
        request.socket.close()
        self.judge(request.reply)
        if self.jumps:
            self.pair.jump(self.jumps.pop(0))
        else:
            self.end()


def find(program, recordings):
    """The points, and {callers: name} of the sites at which the loop waits.

    A site counts once for each role and arbiter.  A sync counts again in each operation.
    """
    found, waits = {}, {}
    for p, on_loop, callers in points.file_sites(program, recordings):
        if on_loop:
            waits.setdefault(",".join(callers), p.name)
        if p.operation != "status":
            again = p.site[0] == "fdatasync" and p.operation
            found.setdefault((p.site, p.role, p.setup.endswith("witness"), again), p)
    return list(found.values()), waits
