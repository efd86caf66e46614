#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""clients.py console|display DOMAIN: use them as virt-manager does."""
import signal
import socket
import sys

import libvirt


def console(domain: libvirt.virDomain) -> None:
    """guest.S answers in upper case."""
    stream = domain.connect().newStream()
    domain.openConsole(None, stream, libvirt.VIR_DOMAIN_CONSOLE_FORCE)
    stream.send(b"hello")
    got = b""
    while b"HELLO" not in got:
        got += stream.recv(1024)
    stream.abort()


def display(domain: libvirt.virDomain) -> None:
    """The handshake of RFC 6143 ends with the desktop's name."""
    with socket.socket(fileno=domain.openGraphicsFD(0)) as vnc:
        vnc.sendall(vnc.recv(12, socket.MSG_WAITALL) + b"\1\1")
        head = vnc.recv(2 + 4 + 24, socket.MSG_WAITALL)
        name = vnc.recv(head[-1], socket.MSG_WAITALL).decode()
    assert name == f"QEMU ({domain.name()})", name


signal.alarm(60)
CLIENT = {"console": console, "display": display}[sys.argv[1]]
CLIENT(libvirt.open("qemu:///system").lookupByName(sys.argv[2]))
