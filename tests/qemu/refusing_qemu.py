#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""refusing_qemu.py COMMAND[,COMMAND...] QEMU [ARG...] - a QEMU that lacks these QMP commands.

This process becomes QEMU.  A child relays the monitor on descriptor 3, and misspells the commands.
"""
import os
import select
import socket
import sys

QMP = 3


def relay(qemu, commands):
    os.dup2(qemu, QMP + 1)
    qemu = QMP + 1
    os.closerange(qemu + 1, 1024)
    while True:
        for source in select.select([QMP, qemu], [], [])[0]:
            data = os.read(source, 65536)
            if not data:
                return
            for command in commands if source == QMP else []:
                data = data.replace(command, b'no-' + command)
            os.write(qemu if source == QMP else QMP, data)


def main():
    if '-S' in sys.argv or '-incoming' in sys.argv:  # not remusd's probes
        ours, theirs = socket.socketpair()
        if os.fork() == 0:
            theirs.close()
            os.set_blocking(QMP, True)
            relay(ours.fileno(), sys.argv[1].encode().split(b','))
            os._exit(0)
        os.dup2(theirs.fileno(), QMP)
    os.execv(sys.argv[2], sys.argv[2:])


if __name__ == '__main__':
    main()
