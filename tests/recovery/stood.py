#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""stood.py QMP HOST PORT N [TURN]: one user meets a null pointer N times in a row.

Prints how long the guest stood still for each, by the emulator's own clock: from its event STOP to
the event RESUME.  With TURN (turn.py) each fault waits until recovery is asleep, and all stops
until its answer are added up.
"""
import json
import socket
import sys
import threading
import time

import turn


def times(path, out):
    s = socket.socket(socket.AF_UNIX)
    s.connect(path)
    s.sendall(b'{"execute": "qmp_capabilities"}')
    stopped = None
    for line in s.makefile('r'):
        o = json.loads(line)
        if 'event' not in o:
            continue
        at = o['timestamp']['seconds'] * 1000000 + o['timestamp']['microseconds']
        if o['event'] == 'STOP':
            stopped = at
        elif o['event'] == 'RESUME' and stopped is not None:
            out.append((stopped, at - stopped))


def main():
    qmp, host, port, n = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
    page = turn.Turn(sys.argv[5]) if sys.argv[5:] else None
    stops, spans = [], []
    threading.Thread(target=times, args=(qmp, stops), daemon=True).start()
    s = socket.create_connection((host, port), timeout=30)
    f = s.makefile('rw')
    right = 0
    for _ in range(n):
        while page and not page.asleep():
            time.sleep(0.05)
        began = time.time() * 1000000
        f.write('bug null-read\n')
        f.flush()
        right += f.readline() == 'null-read 1\n'
        spans.append((began, time.time() * 1000000))
    if page:
        us = sorted(sum(us for at, us in stops if a <= at <= b) for a, b in spans)
    else:
        us = sorted(us for _, us in stops)
    print('faults=%d answered=%d stood_us: median=%d p95=%d max=%d' %
          (n, right, us[len(us) // 2], us[len(us) * 95 // 100], us[-1]))
    return 0 if right == n else 1


if __name__ == '__main__':
    sys.exit(main())
