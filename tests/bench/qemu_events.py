# SPDX-License-Identifier: GPL-2.0-or-later
"""When a guest stood and ran, by the times in QEMU's own events.

qemu_events.py QMP_SOCKET pause SECONDS   the median from STOP to RESUME, in microseconds
qemu_events.py QMP_SOCKET share COUNT     microseconds that it stood in COUNT pauses, and that it
                                          ran after them; a pause counts for at most 500 ms
qemu_events.py QMP_SOCKET resume          the next RESUME, in milliseconds since 1970
"""

import itertools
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


def share(seen, count):
    changes = (event for event in seen if event[0] in ("STOP", "RESUME"))
    changes = itertools.dropwhile(lambda event: event[0] != "STOP", changes)
    times = [at for _, at in itertools.islice(changes, 2 * count + 1)]
    spans = [end - start for start, end in zip(times, times[1:])]
    return sum(min(span, 500000) for span in spans[0::2]), sum(spans[1::2])


def main(path, what, amount=60):
    if what == "share":
        print(*share(events(path, 60), int(amount)))
    elif what == "pause":
        print(statistics.median_low(pauses(events(path, float(amount)))))
    else:
        print(next(at for name, at in events(path, float(amount)) if name == "RESUME") // 1000)


if __name__ == "__main__":
    main(*sys.argv[1:])
