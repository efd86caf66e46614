# SPDX-License-Identifier: GPL-2.0-or-later
"""clock_ask.py CONSOLE FILE COMMAND [ARG...] - judge the clocks of clock_guest.S from outside.

  begin KEYS    send these bytes, and store the guest's clocks in FILE
  right MS      each clock has run as long as ours since then, within MS; store them again
  resumed MS    the same, a second after the guest has resumed from a stand
  slowly A B    after a stand from A to B, the HPET has run at most twice as fast as our clock
  now           print the time, for A and B
  told          print how often the guest was told that it had been stopped
  send KEYS     send these bytes
  watchdog      let the watchdog starve, and wait for the reset

The guest reads its clocks between our question and its answer.  A verdict uses both bounds, so a
slow machine makes it less sharp, but never wrong.
"""
import json
import socket
import struct
import sys
import time

REPLY = struct.Struct("<xI?" "8xQQIb3x" "I4xQq" "IQIIB")
HPET_HZ, ACPI_HZ = 100_000_000, 3_579_545
TURN = {"HPET": 2**32 / HPET_HZ, "ACPI's timer": 2**24 / ACPI_HZ}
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

    def tsc_hz(self):
        """Without kvmclock: by the HPET, from readings in which the host did not interrupt."""
        def pair():
            while (reading := self.ask())["hpet_blur"] > 100e-6:
                pass
            return reading["tsc"], reading["clocks"]["HPET"]

        first = pair()
        time.sleep(0.5)
        second = pair()
        return (second[0] - first[0]) / ((second[1] - first[1]) % TURN["HPET"])


def decode(data, before, wall):
    (told, stepped_back, stamp, base, mul, shift, hv_on, scale, offset,
     hpet, tsc, hpet_after, acpi, rtc) = REPLY.unpack(data)
    if stepped_back:
        sys.exit("the TSC or the HPET has stepped back")
    ns_per_tick = mul * 2.0**shift / 2**32
    clocks = {}
    if mul:
        clocks["kvmclock"] = (base + (tsc - stamp) * ns_per_tick) / 1e9
        clocks["TSC"] = tsc * ns_per_tick / 1e9
    if hv_on:
        clocks["Hyper-V"] = ((tsc * scale >> 64) + offset) / 1e7
    if hpet:
        clocks["HPET"] = hpet / HPET_HZ
        clocks["ACPI's timer"] = acpi / ACPI_HZ
    return {"before": before, "after": now(), "clocks": clocks, "told": told, "tsc": tsc,
            "hpet_blur": (hpet_after - hpet) % 2**32 / HPET_HZ,
            "rtc_ahead": ((rtc >> 4) * 10 + (rtc & 15) - wall + 30) % 60 - 30}


def runs(old, new):
    """For how long each clock has run.  One that wraps is taken to be less than half a turn off."""
    if old["clocks"] and not new["clocks"]:
        sys.exit("the guest was reset")
    ran = {name: new["clocks"][name] - then for name, then in old["clocks"].items()}
    for name in TURN.keys() & ran.keys():
        ran[name] += round((new["after"] - old["after"] - ran[name]) / TURN[name]) * TURN[name]
    if old.get("tsc_hz"):
        ran["TSC"] = (new["tsc"] - old["tsc"]) / old["tsc_hz"]
    return ran


def judge(old, new, limit):
    """Returns the names of the wrong clocks."""
    least, most = new["before"] - old["after"], new["after"] - old["before"]
    wrong = []
    for name, ran in runs(old, new).items():
        print(f"  {name}: {(ran - most) * 1e3:+.1f} to {(ran - least) * 1e3:+.1f} ms",
              f"in {most:.1f} s")
        if ran <= 0 or not least - limit <= ran <= most + limit:
            wrong.append(name)
    if not -3 <= new["rtc_ahead"] <= 2 + new["after"] - new["before"]:
        wrong.append(f"RTC ({new['rtc_ahead']:+.1f} s)")
    return wrong


def store(path, reading):
    with open(path, "w") as f:
        json.dump(reading, f)


def load(path):
    with open(path) as f:
        return json.load(f)


def right(guest, path, limit):
    """A QEMU that the host interrupts in a step is behind until its next one: three readings."""
    old = load(path)
    for _ in range(3):
        new = guest.sharpest()
        if not (wrong := judge(old, new, limit)):
            return store(path, {**old, **new})
    sys.exit("wrong: " + ", ".join(wrong))


def slowly(guest, path, stopped, resumed):
    old, new = load(path), guest.ask()
    most = stopped - old["before"] + 2 * (new["after"] - resumed) + 0.25
    ran = runs(old, new)["HPET"]
    print(f"  HPET: {ran:.2f} s, of at most {most:.2f}")
    if ran > most:
        sys.exit("the HPET has caught up too fast")


def main(console, path, command, arg="", *more):
    if command == "now":
        return print(now())
    guest = Guest(console)
    if command in ("begin", "send"):
        for key in arg:
            guest.ask(key.encode())
    if command == "begin":
        hz = guest.tsc_hz() if "k" not in arg else None
        reading = guest.sharpest()
        if len(reading["clocks"]) != 2 * ("k" in arg) + ("h" in arg) + 2 * ("p" in arg):
            sys.exit(f"the guest has only these clocks: {list(reading['clocks'])}")
        store(path, {**reading, "tsc_hz": hz})
    elif command == "right":
        right(guest, path, int(arg) / 1e3)
    elif command == "resumed":
        # On a slow machine the stand is longer than a second makes up.
        time.sleep(max(1, (now() - load(path)["before"]) / 4))
        right(guest, path, int(arg) / 1e3)
    elif command == "slowly":
        slowly(guest, path, float(arg), float(more[0]))
    elif command == "told":
        print(guest.ask()["told"])
    elif command == "watchdog":
        guest.socket.sendall(b"w")
        while guest.ask()["clocks"]:
            time.sleep(0.1)


main(*sys.argv[1:])
