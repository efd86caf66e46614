#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""late.py PID HOST PORT BUG: a user meets the bug while this remus-recovery gets no processor.

Prints the answer.
"""
import os
import signal
import sys
import time

import turn
import users

LATE_BEATS = 15  # of 20 ms: a dozen checkpoints are due meanwhile


def main():
    pid = int(sys.argv[1])
    user = users.Connection((sys.argv[2], int(sys.argv[3])))
    page = turn.of_process(pid)
    if user.ask('set me 1') != 'ok' or not page.asleep():
        return 1
    os.kill(pid, signal.SIGSTOP)
    user.socket.sendall(('bug %s\n' % sys.argv[4]).encode())
    for _ in range(LATE_BEATS):
        page.beat()
        time.sleep(0.02)
    os.kill(pid, signal.SIGCONT)
    print(user.file.readline().strip())
    return 0


if __name__ == '__main__':
    sys.exit(main())
