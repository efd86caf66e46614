# SPDX-License-Identifier: GPL-2.0-or-later
"""When a guest stood and ran, by the times in QEMU's own events.

qemu_events.py QMP_SOCKET pause SECONDS   the median from STOP to RESUME, in microseconds
qemu_events.py QMP_SOCKET resume          the next RESUME, in milliseconds since 1970
"""

import json
import socket
import statistics
import sys
import time


def events(path, seconds):
    """Names and microseconds.  Fetched seldom, so that none wakes us in the middle of a pause."""
    rest = b""
    with socket.socket(socket.AF_UNIX) as monitor:
        monitor.connect(path)
        monitor.settimeout(60)
        monitor.sendall(b'{"execute": "qmp_capabilities"}')
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(0.5)
            *lines, rest = (rest + monitor.recv(1 << 20)).split(b"\n")
            for message in map(json.loads, lines):
                if "event" in message:
                    stamp = message["timestamp"]
                    yield message["event"], stamp["seconds"] * 10**6 + stamp["microseconds"]


def pauses(seen):
    stopped = None
    for name, at in seen:
        if name == "STOP":
            stopped = at
        elif name == "RESUME" and stopped is not None:
            yield at - stopped


def main(path, what, seconds=60):
    seen = events(path, float(seconds))
    if what == "pause":
        print(statistics.median_low(pauses(seen)))
    else:
        print(next(at for name, at in seen if name == "RESUME") // 1000)


if __name__ == "__main__":
    main(*sys.argv[1:])
