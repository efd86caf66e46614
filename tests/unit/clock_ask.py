# SPDX-License-Identifier: GPL-2.0-or-later
"""clock_ask.py CONSOLE FILE COMMAND [ARG...] - judge the clocks of clock_guest.S from outside.

  begin KEYS    send these bytes, and store the guest's clocks in FILE
  right MS      each clock has run as long as ours since then, within MS; store them again
  told          print how often the guest was told that it had been stopped
  watchdog      start the watchdog, and wait for the reset

The guest reads its clocks between our question and its answer.  A verdict uses both bounds, so a
slow machine makes it less sharp, but never wrong.
"""
import json
import socket
import struct
import sys
import time

REPLY = struct.Struct("<xI" "8xQQIb3x" "I4xQq" "QB")
DEADLINE = time.monotonic() + 60


def now():
    return time.clock_gettime(time.CLOCK_MONOTONIC_RAW)


class Guest:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(path)
        self.unread = b""
        self.turn = 0

    def line(self, until):
        while b"\n" not in self.unread:
            self.socket.settimeout(max(until - now(), 0.001))
            try:
                data = self.socket.recv(4096)
            except socket.timeout:
                return None
            if not data:
                sys.exit("QEMU has closed the console")
            self.unread += data
        line, self.unread = self.unread.split(b"\n", 1)
        return line

    def ask(self, key=None):
        """Asks again after a second of silence: a guest that boots drops its input."""
        while time.monotonic() < DEADLINE:
            self.turn += 1
            byte = key or bytes([128 + self.turn % 128])
            before, wall = now(), time.time()
            self.socket.sendall(byte)
            while (line := self.line(before + 1 + self.turn / 10)) is not None:
                if len(line) == 2 * REPLY.size and line.startswith(byte.hex().encode()):
                    return decode(bytes.fromhex(line.decode()), before, wall)
        sys.exit("the guest does not answer")

    def sharpest(self):
        return min((self.ask() for _ in range(5)), key=lambda r: r["after"] - r["before"])


def decode(data, before, wall):
    told, stamp, base, mul, shift, hv_on, scale, offset, tsc, rtc = REPLY.unpack(data)
    ns_per_tick = mul * 2.0**shift / 2**32
    clocks = {}
    if mul:
        clocks["kvmclock"] = (base + (tsc - stamp) * ns_per_tick) / 1e9
        clocks["TSC"] = tsc * ns_per_tick / 1e9
    if hv_on:
        clocks["Hyper-V"] = ((tsc * scale >> 64) + offset) / 1e7
    return {"before": before, "after": now(), "clocks": clocks, "told": told,
            "rtc_ahead": ((rtc >> 4) * 10 + (rtc & 15) - wall + 30) % 60 - 30}


def judge(old, new, limit):
    least, most = new["before"] - old["after"], new["after"] - old["before"]
    wrong = []
    for name, then in old["clocks"].items():
        ran = new["clocks"][name] - then
        print(f"  {name}: {(ran - most) * 1e3:+.1f} to {(ran - least) * 1e3:+.1f} ms",
              f"in {most:.1f} s")
        if ran <= 0 or not least - limit <= ran <= most + limit:
            wrong.append(name)
    if not -3 <= new["rtc_ahead"] <= 2 + new["after"] - new["before"]:
        wrong.append(f"RTC ({new['rtc_ahead']:+.1f} s)")
    if wrong:
        sys.exit("wrong: " + ", ".join(wrong))


def store(path, reading):
    with open(path, "w") as f:
        json.dump(reading, f)


def load(path):
    with open(path) as f:
        return json.load(f)


def main(console, path, command, arg=""):
    guest = Guest(console)
    if command == "begin":
        for key in arg:
            guest.ask(key.encode())
        reading = guest.sharpest()
        if len(reading["clocks"]) != 2 * ("k" in arg) + ("h" in arg):
            sys.exit(f"the guest has only these clocks: {list(reading['clocks'])}")
        store(path, reading)
    elif command == "right":
        reading = guest.sharpest()
        judge(load(path), reading, int(arg) / 1e3)
        store(path, reading)
    elif command == "told":
        print(guest.ask()["told"])
    elif command == "watchdog":
        guest.socket.sendall(b"w")
        while guest.ask()["clocks"]:
            time.sleep(0.1)


main(*sys.argv[1:])
