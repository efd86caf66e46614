#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""vnc_login.py PORT PASSWORD - prints "admitted", "refused" or "open", by RFC 6143."""
import socket
import subprocess
import sys

port, password = int(sys.argv[1]), sys.argv[2].encode()[:8].ljust(8, b"\0")
with socket.create_connection(("127.0.0.1", port), timeout=20) as s:
    reader = s.makefile("rb")
    s.sendall(reader.read(12))
    kinds = reader.read(reader.read(1)[0])
    if 1 in kinds:
        print("open")
        sys.exit()
    s.sendall(b"\2")
    # VNC mirrors each byte of the key.  Triple DES with three equal keys is DES.
    key = bytes(int(f"{b:08b}"[::-1], 2) for b in password).hex()
    s.sendall(subprocess.run(["openssl", "enc", "-des-ede3", "-nopad", "-K", key * 3],
                             input=reader.read(16), capture_output=True, check=True).stdout)
    print("admitted" if reader.read(4) == bytes(4) else "refused")
