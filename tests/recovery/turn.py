#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The page that remusd and remus-recovery share (struct turn, src/guest/turn.h).

turn.py make FILE     one for a guest that runs without remusd
turn.py asleep FILE   has recovery only its watchpoints?
turn.py beat PID      this remus-recovery is stopped, and remusd is not to notice: its heartbeat
                      goes on until this ends
"""
import mmap
import os
import signal
import struct
import sys
import time

LAYOUT = struct.Struct('<IIIHHQ')  # of, wanted, runs, minds_sleep, asleep, beat
ASLEEP = 4
BEAT_AT = 16


class Turn:
    def __init__(self, path):
        self.page = mmap.mmap(os.open(path, os.O_RDWR), LAYOUT.size)

    def asleep(self):
        return LAYOUT.unpack(self.page)[ASLEEP] != 0

    def beat(self):
        n, = struct.unpack_from('<Q', self.page, BEAT_AT)
        struct.pack_into('<Q', self.page, BEAT_AT, n + 1)


def of_process(pid):
    return Turn('/proc/%d/fd/4' % pid)


def beat_for(pid):
    turn = of_process(pid)
    os.kill(pid, signal.SIGSTOP)
    print('stopped', flush=True)
    while True:
        turn.beat()
        time.sleep(0.02)


def main():
    what, word = sys.argv[1:]
    if what == 'make':
        with open(word, 'wb') as f:
            f.write(LAYOUT.pack(0, 0, 1, 1, 0, 0))
        return 0
    if what == 'asleep':
        return 0 if Turn(word).asleep() else 1
    return beat_for(int(word))


if __name__ == '__main__':
    sys.exit(main())
