#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""client.py ADDRESS - count in a guest's redis, through any silence and any number of boots.

It judges nothing.  It prints one line for each event, after the time:

    hello BOOT-ID LAST-SHUTDOWN COUNTER   a new connection, and what the guest has stored
    ack COUNTER                           the reply to an INCR
    broke CAUSE                           the connection has failed
"""
import contextlib
import socket
import sys
import time

PAUSE_S = 0.5
TCP_RTO_MAX_MS = 44  # since Linux 6.15; before, a retransmission may wait for 120 s


def log(*fields):
    print(f"{time.time():.3f}", *fields, flush=True)


def connect(address):
    """Only the guest ends the connection.  Keepalives fetch the reset of a new boot."""
    sock = socket.create_connection((address, 6379), timeout=2)
    sock.settimeout(None)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 3)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 3)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 3600 * 1000)
    with contextlib.suppress(OSError):
        sock.setsockopt(socket.IPPROTO_TCP, TCP_RTO_MAX_MS, 3000)
    return sock


def read_line(stream):
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise ConnectionError("closed by the guest")
    return line[:-2].decode()


def read_reply(stream):
    line = read_line(stream)
    if line.startswith("-"):  # such as LOADING
        raise ConnectionError(line)
    if line.startswith("*"):
        return [read_reply(stream) for _ in range(int(line[1:]))]
    if line.startswith("$"):
        return None if line == "$-1" else read_line(stream)
    return line[1:]


def count(sock, stream):
    def request(command):
        sock.sendall(command.encode() + b"\r\n")
        return read_reply(stream)

    request("CONFIG SET hz 1")  # an idle redis is cheaper to emulate
    log("hello", request("CONFIG GET syslog-ident")[1], request("GET soak") or 0)
    try:
        while True:
            log("ack", request("INCR soak"))
            time.sleep(PAUSE_S)
    except OSError as error:
        log("broke", error)


def main():
    while True:
        # A guest that is off or still boots refuses, or does not reply.
        with contextlib.suppress(OSError):
            with connect(sys.argv[1]) as sock, sock.makefile("rb") as stream:
                count(sock, stream)
        time.sleep(PAUSE_S)


if __name__ == "__main__":
    main()
