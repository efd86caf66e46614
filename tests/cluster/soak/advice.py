#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""advice.py VM - read the nodes' statuses as an administrator would, and print "NODE COMMAND".

Each line of the input is one status in JSON.  A reason names a command in single quotes; one after
"see" only shows something.  The exit status is 1 unless exactly one command is named.
"""
import json
import re
import sys

COMMAND = re.compile(r"(?<!see )'((?:remusctl|pcs) [^']*)'(?: on ([\w-]+)| (there)\b)?")


def advice(statuses):
    """Where several nodes name the command, it is for the primary, or the newest ticket's node."""
    named = {}
    for status in sorted(statuses, key=lambda s: (s["role"] == "primary", s["generation"])):
        nodes = {status["peer"], *(s["node"] for s in statuses)}
        for command, node, there in COMMAND.findall(status.get("reason") or ""):
            named[command] = node if node in nodes else status["peer" if there else "node"]
    if len(named) != 1:
        reasons = "; ".join(f"{s['node']}: {s.get('reason')}" for s in statuses)
        raise ValueError(f"the status names {len(named)} commands ({reasons or 'no remusd runs'})")
    command, node = named.popitem()
    return f"{node} {command}"


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        print(advice([s for s in map(json.loads, sys.stdin) if s["vm"] == sys.argv[1]]))
    except ValueError as error:
        sys.exit(str(error))
