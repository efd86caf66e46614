#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""forbid_syscall.py CALL PROGRAM [ARG...] - run it with a system call that fails with EPERM."""
import ctypes
import errno
import os
import struct
import sys

PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 22, 2
NUMBERS = {'inotify_init1': 294, 'process_vm_writev': 311, 'seccomp': 317}  # x86-64
FILTER = [
    (0x20, 0, 0, 0),  # load the call's number
    (0x15, 0, 1, NUMBERS[sys.argv[1]]),  # if it is this one,
    (0x06, 0, 0, 0x50000 | errno.EPERM),  # fail,
    (0x06, 0, 0, 0x7fff0000),  # else allow
]

code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *i) for i in FILTER))
program = struct.pack('HP', len(FILTER), ctypes.addressof(code))
if ctypes.CDLL(None).prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), program) != 0:
    sys.exit('forbid_syscall.py: cannot load a seccomp filter')
os.execv(sys.argv[2], sys.argv[2:])
