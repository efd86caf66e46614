# SPDX-License-Identifier: GPL-2.0-or-later
"""What one pair does: record an operation, or try a point."""
import crashes
import delays
import faults
from operations import OPERATIONS
from pair import GuestKilled


def roles(pair):
    return {"primary": pair.primary, "backup": pair.backup}


def record(pair, operation):
    """Each role's sites, helpers and file sites.

    A site that only one of two runs has depends on timing.  A file site counts all the same.
    """
    runs, files = [], {role: set() for role in roles(pair)}
    for _ in range(2):
        steps = OPERATIONS[operation].steps(pair)
        next(steps)
        nodes, helpers = roles(pair), {}
        for role, node in nodes.items():
            helpers[role] = {helper for _, helper in node.helpers()}
            node.control.arm(faults.RECORD)
        if next(steps, "end") == "end":
            pair.wait("protected again", pair.is_protected)
        runs.append({role: (node.control.recorded(),
                            (helpers[role] | {helper for _, helper in node.helpers()}) - {None})
                     for role, node in nodes.items()})
        for role, node in nodes.items():
            files[role] |= node.control.recorded_files()
            node.control.arm(faults.OFF)
        next(steps, None)
        pair.settle()
    return {role: (sites & runs[1][role][0], helpers, files[role])
            for role, (sites, helpers) in runs[0].items()}


def attempt(pair, point):
    """Whether the fault has struck.  Raises Violation."""
    operation = OPERATIONS[point.operation]
    steps = operation.steps(pair)
    next(steps)
    resyncs, backup = pair.status(pair.primary).get("resyncs"), pair.backup
    node = roles(pair)[point.role]
    if point.kind == delays.KIND:
        fault = pair.fault = delays.Delay(pair, node, point.site, point.operation)
    else:
        make = crashes.Crash if point.kind in crashes.KINDS else faults.Fault
        fault = pair.fault = make(pair, node, point.site, point.kind)
    try:
        if next(steps, "end") == "end":
            pair.wait("protected again", pair.is_protected)
        pair.outlast()
        fault.end()
        next(steps, None)
        pair.settle()
    except crashes.Crashed:
        crashes.recover(pair, point.operation)
        return True
    except GuestKilled:
        fault.end()
        pair.recover(point.role in operation.sole)
        pair.settle()
    pair.fault = None
    # Only a guest that runs from the backup's copy can tell whether that is right.
    if fault.struck and (fault.helper or pair.backup is not backup or
                         pair.status(pair.primary).get("resyncs") != resyncs):
        pair.move()
        pair.settle()
    return fault.struck
