#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""users.py HOST PORT [--ready | --met BUG | --ask LINE | --stay | --storm BUG | BUG...]

Twenty users count in a server, while another one meets its bugs.  A bug is survived when the
server still has a connection that was there before it, and answers a new one.  Without BUG all are
tried that the server lists.  The last line is for other programs.

--ready: does the server answer?  --met: one user alone, who meets the bug when a signal comes.
--ask: prints the answer to one line.  --stay: the twenty users count until a signal comes.
--storm: four users at once meet the bug 100 times each; prints how often each answer came.
"""
import collections
import signal
import socket
import sys
import threading
import time

USERS = 20
ANSWER_S = 10


def say(line):
    """In one write: print() lets another thread's line in before the newline."""
    sys.stdout.write(line + '\n')
    sys.stdout.flush()


class Connection:
    def __init__(self, at):
        self.socket = socket.create_connection(at, timeout=ANSWER_S)
        self.file = self.socket.makefile('rw')
        self.closed = False

    def ask(self, line):
        """The answer; '' when the connection is lost."""
        try:
            self.file.write(line + '\n')
            self.file.flush()
            answer = self.file.readline()
            self.closed = answer == ''
            return answer.strip()
        except (OSError, ValueError):
            return ''


class Users:
    def __init__(self, at, pause_s=0.01):
        self.at = at
        self.pause_s = pause_s
        self.lock = threading.Lock()
        self.right = self.wrong = self.lost = 0
        self.end = False
        self.threads = [threading.Thread(target=self.count, args=(i, self.connect(i)))
                        for i in range(USERS)]
        for t in self.threads:
            t.start()

    def connect(self, i):
        """Waits for an answer: QEMU's hostfwd listens with a backlog of 1."""
        try:
            c = Connection(self.at)
        except OSError as e:
            say('user %d: no connection: %s' % (i, e))
            return None
        c.ask('get u%d' % i)
        return c

    def count(self, i, c):
        n = 0
        last = False
        while c is not None and not last:
            last = self.end
            n += 1
            answers = c.ask('set u%d %d' % (i, n)), c.ask('get u%d' % i)
            if '' in answers:
                say('user %d, number %d: %s' % (i, n, 'closed' if c.closed else 'no answer'))
                c = None
                break
            with self.lock:
                if answers == ('ok', str(n)):
                    self.right += 1
                else:
                    self.wrong += 1
                    say('user %d, number %d: wrong: %s' % (i, n, answers))
            time.sleep(self.pause_s)
        if c is None:
            with self.lock:
                self.lost += 1

    def stop(self):
        self.end = True
        for t in self.threads:
            t.join()


def meet(at, bug):
    """(survived, what the user who met it was told)"""
    try:
        before, victim = Connection(at), Connection(at)
    except OSError as e:
        return False, 'the server is gone: %s' % e
    if before.ask('set before 1') != 'ok':
        return False, 'the server did not answer before'
    # An endless loop takes dozens of faults, and each is slow on a busy host.
    victim.socket.settimeout(120)
    told = victim.ask('bug ' + bug) or ('connection closed' if victim.closed else 'no answer')
    if before.ask('get before') != '1':
        return False, told
    try:
        return Connection(at).ask('set after 1') == 'ok', told
    except OSError:
        return False, told


def answers(at):
    try:
        return Connection(at).ask('get nobody') != ''
    except OSError:
        return False


def wait_and_meet(at, bug):
    """One user, who meets the bug when SIGUSR1 comes."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    c = Connection(at)
    c.socket.settimeout(60)
    if c.ask('set me 1') != 'ok':
        return 1
    say('ready')
    signal.sigwait([signal.SIGUSR1])
    c.socket.sendall(('bug %s\n' % bug).encode())
    say('sent')
    say('answer: %s' % (c.file.readline().strip() or 'none'))
    return 0


def stay(at):
    """The users wait out takeovers.  After SIGUSR1 each must be answered once more."""
    global ANSWER_S
    ANSWER_S = 120
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    users = Users(at, pause_s=0.5)
    say('ready')
    signal.sigwait([signal.SIGUSR1])
    users.stop()
    say('users=%d right=%d wrong=%d lost=%d' % (USERS, users.right, users.wrong, users.lost))
    return 0 if users.wrong + users.lost == 0 else 1


def storm(at, bug):
    users = [Connection(at) for _ in range(4)]
    for c in users:
        c.socket.settimeout(120)
        c.socket.sendall(('bug %s\n' % bug).encode() * 100)
    answers = collections.Counter(c.file.readline().strip() for c in users for _ in range(100))
    for answer, times in answers.items():
        say('%d times %s' % (times, answer or 'no answer'))
    return 0


def main():
    at = (sys.argv[1], int(sys.argv[2]))
    if sys.argv[3:] == ['--ready']:
        return 0 if answers(at) else 1
    if sys.argv[3:4] == ['--met']:
        return wait_and_meet(at, sys.argv[4])
    if sys.argv[3:4] == ['--ask']:
        say(Connection(at).ask(sys.argv[4]))
        return 0
    if sys.argv[3:] == ['--stay']:
        return stay(at)
    if sys.argv[3:4] == ['--storm']:
        return storm(at, sys.argv[4])
    bugs = sys.argv[3:] or Connection(at).ask('bugs').replace(',', ' ').split()
    users = Users(at)
    survived = 0
    for bug in bugs:
        ok, told = meet(at, bug)
        survived += ok
        say('%-22s %-8s %s' % (bug, 'survived' if ok else 'FAILED', told))
    time.sleep(0.5)
    users.stop()
    say('recovery: bugs=%d survived=%d users=%d right=%d wrong=%d lost=%d' %
        (len(bugs), survived, USERS, users.right, users.wrong, users.lost))
    return 0 if survived == len(bugs) and users.wrong + users.lost == 0 else 1


if __name__ == '__main__':
    sys.exit(main())
