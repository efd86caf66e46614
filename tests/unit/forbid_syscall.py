#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""no_vm_writev.py PROGRAM [ARG...] - run it as a hardened host does: process_vm_writev(2) fails."""
import ctypes
import errno
import os
import struct
import sys

PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 22, 2
PROCESS_VM_WRITEV = 311  # x86-64
FILTER = [
    (0x20, 0, 0, 0),  # load the call's number
    (0x15, 0, 1, PROCESS_VM_WRITEV),  # if it is this one,
    (0x06, 0, 0, 0x50000 | errno.EPERM),  # fail,
    (0x06, 0, 0, 0x7fff0000),  # else allow
]

code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *i) for i in FILTER))
program = struct.pack('HP', len(FILTER), ctypes.addressof(code))
if ctypes.CDLL(None).prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), program) != 0:
    sys.exit('no_vm_writev.py: cannot load a seccomp filter')
os.execv(sys.argv[1], sys.argv[1:])
