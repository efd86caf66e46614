# SPDX-License-Identifier: GPL-2.0-or-later
"""nbd_guest.py SOCKET EXPORT COMMAND...: a guest that sends these requests and no others.

QEMU's tools flush when they close a disk.  The commands are "write BYTE AT LENGTH",
"read BYTE AT LENGTH", "trim AT LENGTH" and "flush"; the first one that fails ends it.
"""
import socket
import struct
import sys

READ, WRITE, DISCONNECT, FLUSH, TRIM = range(5)
UNITS = {"k": 10, "M": 20, "G": 30}


def number(text):
    return int(text[:-1]) << UNITS[text[-1]] if text[-1] in UNITS else int(text)


def send(kind, at=0, length=0, data=b""):
    server.sendall(struct.pack(">IHHQQI", 0x25609513, 0, kind, 0, at, length) + data)


def request(*args):
    send(*args)
    return struct.unpack(">IIQ", replies.read(16))[1] == 0


def run(name, *args):
    if name == "write":
        return request(WRITE, args[1], args[2], bytes(args[:1]) * args[2])
    if name == "read":
        return request(READ, *args[1:]) and replies.read(args[2]) == bytes(args[:1]) * args[2]
    return request({"trim": TRIM, "flush": FLUSH}[name], *args)


server = socket.socket(socket.AF_UNIX)
server.connect(sys.argv[1])
replies = server.makefile("rb")
replies.read(18)
export = sys.argv[2].encode()
server.sendall(struct.pack(">I8sII", 3, b"IHAVEOPT", 1, len(export)) + export)
replies.read(10)
good = all(run(c.split()[0], *map(number, c.split()[1:])) for c in sys.argv[3:])
send(DISCONNECT)
sys.exit(not good)
