# SPDX-License-Identifier: GPL-2.0-or-later
"""remusd is killed at a site, alone or with its peer.  The same guest must serve again."""
import contextlib
import os

import faults
import operations
from judge import Violation

KINDS = ("crash", "crash-both")
# An interrupted change of the configuration would be in the way of the pair's next point.
CHANGES = ("resize", "nic", "disk", "cd")


class Crashed(Exception):
    pass


class Crash(faults.Fault):
    def __init__(self, pair, node, site, kind):
        super().__init__(pair, node, site, "crash")
        self.victims = pair.nodes if kind == "crash-both" else [node]
        self.orphans = []

    def strike(self):
        for node in self.victims:
            if node.remusd:
                self.pair.note(f"{node.name}: remusd is killed")
                self.orphans += node.descendants()
                node.remusd.kill()
                node.remusd = None
        self.end()
        raise Crashed()


def is_reaped(pid):
    with contextlib.suppress(ChildProcessError):
        os.waitpid(pid, os.WNOHANG)
    return not os.path.exists(f"/proc/{pid}")


def has_restored(pair, node):
    if not node.runs():  # it was told to exit before the crash of its peer
        pair.start(node)
    return pair.status(node) and not any(os.path.lexists(f"{node.dir}/run/vm1.{ending}")
                                         for ending in ("kept", "resumed"))


def find_guest(pair, operation):
    """The operator repeats only the command that the crash has interrupted."""
    statuses = {node: pair.status(node) for node in pair.nodes}
    primaries = [node for node in pair.nodes if statuses[node].get("role") == "primary"]
    if len(primaries) == 1:
        pair.runs_on(primaries[0])
        return pair.ask(pair.primary, "protect", on=True)["ok"] and pair.is_protected()
    if not primaries and operation not in ("move", "takeover", "keep-last"):
        raise Violation("the guest has not resumed")
    for node in () if primaries else pair.nodes:
        if statuses[node].get("state") == "standby":
            pair.ask(node, "activate", peer_is_dead=True)
    return False


def recover(pair, operation):
    orphans, pair.fault = pair.fault.orphans, None
    pair.spent = operation in CHANGES
    for node in pair.nodes:
        pair.wait("the preserved state is restored", lambda: has_restored(pair, node))
    for pid in orphans:
        pair.wait("the crashed remusd's processes end", lambda: is_reaped(pid))
    if operation == "shutdown":
        operations.shut_down(pair)
    if operation == "shutdown" or (operation == "boot" and pair.has(pair.primary, role="backup")):
        pair.boot(pair.primary)
    pair.wait("one protected guest", lambda: find_guest(pair, operation))
    pair.settle()
    pair.move()
    pair.settle()
