#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Plays QEMU's socket with a guest agent behind it: fake_guest_agent.py SOCKET DIRECTORY.

DIRECTORY/frozen exists while the guest is frozen, and DIRECTORY/log lists the commands.  A file
DIRECTORY/COMMAND changes the next such command: its bytes are sent instead of the reply, after
the command has taken effect.  While DIRECTORY/COMMAND.wait exists, the command hangs.  With
DIRECTORY/COMMAND.deaf, the connection passes nothing after that command's reply.
"""
import json
import socket
import sys
import time
from pathlib import Path
from typing import Any, Dict

INTERFACES = [{"name": "eth0", "ip-addresses": [{"ip-address": "192.0.2.50"}]}]


def run(request: Dict[str, Any], frozen: Path) -> bytes:
    command = request["execute"]
    value: Any = INTERFACES
    if command == "guest-sync-delimited":
        return b'\xff{"return": %d}\n' % request["arguments"]["id"]
    if command == "guest-shutdown":
        return b""
    if command == "guest-fsfreeze-status":
        value = "frozen" if frozen.exists() else "thawed"
    elif command == "guest-fsfreeze-freeze":
        frozen.touch()
        value = 1
    elif command == "guest-fsfreeze-thaw":
        value = int(frozen.exists())
        frozen.unlink(missing_ok=True)
    return json.dumps({"return": value}).encode() + b"\n"


def serve(channel: socket.socket, folder: Path) -> None:
    for line in channel.makefile("rb"):
        request = json.loads(line.lstrip(b"\xff"))
        other = folder / request["execute"]
        with open(folder / "log", "a", encoding="ascii") as log:
            print(request["execute"], file=log)
        while other.with_suffix(".wait").exists():
            time.sleep(0.02)
        reply = run(request, folder / "frozen")
        if other.exists():
            reply = other.read_bytes()
            other.unlink()
        if line.startswith(b"\xff"):
            channel.sendall(b'{"error": {"desc": "JSON parse error, stray byte"}}\n')
        channel.sendall(reply)
        if other.with_suffix(".deaf").exists():
            other.with_suffix(".deaf").unlink()
            channel.makefile("rb").read()


def main() -> None:
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(sys.argv[1])
    listener.listen()
    while True:
        with listener.accept()[0] as channel:
            try:
                serve(channel, Path(sys.argv[2]))
            except ConnectionError:
                continue  # the guest no longer runs on that node


main()
