#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""turns.py NETWORK NETWORK SECONDS: redis in each of two network namespaces, by turns.

Prints the first one's speed as a share of the second one's: the median of all pairs of turns.  A
turn takes a few milliseconds, so that both of a pair have the same machine.
"""
import ctypes
import socket
import statistics
import sys
import time

REQUESTS = 200


def connect(network):
    with open('/run/netns/' + network) as f:
        if ctypes.CDLL(None).setns(f.fileno(), 0) != 0:
            sys.exit('cannot enter ' + network)
    return socket.create_connection(('127.0.0.1', 6379), timeout=30).makefile('rwb')


def turn(redis):
    began = time.perf_counter()
    redis.write(b'GET k\r\n' * REQUESTS)
    redis.flush()
    if redis.read(5 * REQUESTS) != b'$-1\r\n' * REQUESTS:
        sys.exit('a wrong answer')
    return time.perf_counter() - began


def main():
    first, second = map(connect, sys.argv[1:3])
    end = time.monotonic() + float(sys.argv[3])
    shares = []
    while time.monotonic() < end:
        shares.append(turn(second) / turn(first))
    print(statistics.median(shares))


if __name__ == '__main__':
    main()
