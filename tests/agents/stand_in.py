#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""stand_in.py VM DIR - answers on remusd's socket (src/ipc/ipc_name.h) as DIR says.

DIR/status has lines KEY=VALUE.  DIR/calls gets each command.  DIR/late counts the requests that
get no reply.  With DIR/refuse there, a demotion is refused.
"""
import json
import pathlib
import socket
import struct
import sys

vm, directory = sys.argv[1], pathlib.Path(sys.argv[2])
REQUEST, RESPONSE = struct.Struct("i4xi4x"), struct.Struct("i4xi4xi4x")


def typed(value):
    return int(value) if value.isdigit() else {"true": True, "false": False}.get(value, value)


def answer(command):
    """None: the outcome stays unknown."""
    with open(directory / "calls", "a") as calls:
        print(command, file=calls)
    late, status = int((directory / "late").read_text()), (directory / "status").read_text()
    if late > 0:
        (directory / "late").write_text(str(late - 1))
        return None
    if command == "activate":
        (directory / "status").write_text(status.replace("role=backup", "role=primary"))
        return None
    if command == "demote" and (directory / "refuse").exists():
        return {"ok": False, "error": "not protected"}
    return {"ok": True} | {key: typed(value) for key, _, value in
                           (line.partition("=") for line in status.splitlines())}


def serve(client):
    client.send(RESPONSE.pack(0, RESPONSE.size, 0))
    request = client.recv(65536)
    reply = answer(json.loads(request[REQUEST.size:])["cmd"]) if request else None
    if reply is not None:
        text = json.dumps(reply).encode()
        client.send(RESPONSE.pack(REQUEST.unpack_from(request)[0], RESPONSE.size + len(text), 0) +
                    text)


server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
server.bind(f"\0remus-ha/{vm}")
server.listen()
(directory / "late").write_text("0")
while True:
    with server.accept()[0] as connection:
        serve(connection)
