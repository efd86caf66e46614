#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Stands in for ssh and sshd between the lab's hosts, by Unix sockets in DIR.

fake_ssh.py DIR --serve NAME...            on a host, for each of its names and addresses
fake_ssh.py DIR [OPTION VALUE]... HOST COMMAND
"""
import os
import socket
import subprocess
import sys


def serve(directory, names):
    path = f"{directory}/{names[0]}"
    for name in names:
        if os.path.lexists(f"{directory}/{name}"):
            os.unlink(f"{directory}/{name}")
    server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    server.bind(path)
    server.listen()
    for name in names[1:]:
        os.symlink(path, f"{directory}/{name}")
    while True:
        with server.accept()[0] as caller:
            command, fds, _, _ = socket.recv_fds(caller, 65536, 3)
            done = subprocess.run(["sh", "-c", command], stdin=fds[0], stdout=fds[1], stderr=fds[2])
            for fd in fds:
                os.close(fd)
            caller.send(bytes([done.returncode & 255]))


def call(directory, host, command):
    server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    try:
        server.connect(f"{directory}/{host}")
    except OSError as error:
        print(f"ssh: connect to host {host}: {error.strerror}", file=sys.stderr)
        return 255
    socket.send_fds(server, [command.encode()], [0, 1, 2])
    return (server.recv(1) or b"\xff")[0]


if sys.argv[2] == "--serve":
    serve(sys.argv[1], sys.argv[3:])
sys.exit(call(sys.argv[1], *sys.argv[-2:]))
