#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""deaf_stub.py SOCKET STUB - QEMU's debugging stub, but its breakpoints never fire.

It serves one connection.  A request for a breakpoint is replaced by another one that QEMU also
answers with OK: is thread 1 alive?
"""
import os
import re
import select
import socket
import sys


def main():
    path, target = sys.argv[1:]
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path + '.new')
    listener.listen()
    os.rename(path + '.new', path)
    client = listener.accept()[0]
    stub = socket.socket(socket.AF_UNIX)
    stub.connect(target)
    while True:
        for source in select.select([client, stub], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            if source is client:
                stub.sendall(re.sub(rb'\$[Zz]1,[^#]*#..', b'$T1#85', data))
            else:
                client.sendall(data)


if __name__ == '__main__':
    main()
