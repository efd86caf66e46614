# SPDX-License-Identifier: GPL-2.0-or-later
"""probe.py - what a guest sees, and which frames pass its ports.  It runs in the lab's switch.

The cables of a host end there: s-HOST is br0's uplink, n-HOST an isolated port of br0, and o-HOST
the trunk of ovsbr0.  guest/serve.c is the counterpart.
"""
import collections
import hashlib
import os
import random
import select
import socket
import struct
import subprocess
import sys
import time
from typing import Iterator

from domain import MACS, Domain

BROADCAST = b"\xff" * 6
GUEST_VLAN, UNUSED_VLAN, PORT_VLAN = 30, 31, 193
FLOOD = 200  # frames of 1400 bytes: some eight seconds' worth of the networks' rate
PAGE_BYTES = 1400
OUT = 32  # the first number of the guest's probes: the neighbour also sees the uplink's
SLOW = int(os.environ.get("REMUS_SLOW", "1"))
SOL_PACKET, PACKET_AUXDATA, SO_RCVBUFFORCE, VLAN_VALID = 263, 8, 33, 0x10

Facts = dict[str, str]


class Silent(Exception):
    """The guest does not answer."""


class Cable:
    def __init__(self, name: str):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        self.socket.setsockopt(SOL_PACKET, PACKET_AUXDATA, 1)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20)
        self.socket.bind((name, 3))

    def send(self, frame: bytes) -> None:
        self.socket.send(frame)

    def frames(self, seconds: float) -> Iterator[tuple[bytes, int]]:
        """Those from the host, each without its tag, and with its VLAN."""
        end = time.monotonic() + seconds
        while select.select([self.socket], [], [], max(0, end - time.monotonic()))[0]:
            frame, aux, _, address = self.socket.recvmsg(2048, 64)
            status, tag = struct.unpack_from("I12xH", aux[0][2])
            if address[2] != socket.PACKET_OUTGOING:
                yield frame, tag & 0xfff if status & VLAN_VALID else 0


def ethernet(to: bytes, source: bytes, vlan: int, kind: int, payload: bytes) -> bytes:
    tag = struct.pack("!HH", 0x8100, vlan) if vlan else b""
    return (to + source + tag + struct.pack("!H", kind) + payload).ljust(60, b"\0")


def udp(source: str, to: str, payload: bytes) -> bytes:
    header = struct.pack("!BxH4xBB2x4s4s", 0x45, 28 + len(payload), 64, 17,
                         socket.inet_aton(source), socket.inet_aton(to))
    checksum = -sum(struct.unpack("!10H", header)) % 0xffff
    return (header[:10] + struct.pack("!H", checksum) + header[12:] +
            struct.pack("!HHH2x", 9, 9, 8 + len(payload)) + payload)


def arp(mac: bytes, source: str, to: str) -> bytes:
    return struct.pack("!HHBBH6s4s6x4s", 1, 0x800, 6, 4, 1, mac, socket.inet_aton(source),
                       socket.inet_aton(to))


def passage(vlan: int | None) -> str:
    return "dropped" if vlan is None else f"passes in VLAN {vlan}" if vlan else "passes untagged"


class Guest:
    def __init__(self, domain: Domain, host: str):
        self.domain = domain
        self.cable = Cable(f"s-{host}")
        self.mark = 0  # the guest keeps it until its next boot

    def ask(self, command: str, nic: int = 0, number: int = 0, data: bytes = b"",
            seconds: float = 30) -> bytes:
        me = bytes([2, 0, 0, self.domain.number, 0, 0])
        head = struct.pack("<IcB", random.randrange(1, 1 << 32), command.encode(), nic)
        request = ethernet(self.domain.mac(0), me, 0, 0x88b5,
                           head + struct.pack("<HH", number, len(data)) + data)
        end = time.monotonic() + seconds * SLOW
        while time.monotonic() < end:
            self.cable.send(request)
            for frame, _ in self.cable.frames(1):
                if frame[:6] == me and frame[14:20] == head:
                    self.mark, length = struct.unpack_from("<HH", frame, 20)
                    return frame[24:24 + length]
        raise Silent(f"the guest does not answer in {seconds * SLOW:.0f} s")

    def set_up(self) -> None:
        """A bond gives its NIC another address; macvlan or a bridge adds one."""
        for i in (1, 2):
            use = self.domain.nic(i)["use"]
            self.ask("F", i, GUEST_VLAN * (use == "vlan"),
                     self.domain.mac(i, "bond" if use == "bond" else "own") +
                     self.domain.mac(i, "further") * (use == "macs"))
        self.ask("M", number=1)

    def sees(self) -> Facts:
        pages: list[bytes] = []
        while not pages or len(pages[-1]) == PAGE_BYTES:
            pages.append(self.ask("R", number=len(pages)))
        lines = b"".join(pages).decode("latin-1").splitlines()
        return {key: value.strip() for key, _, value in (x.partition("=") for x in lines)}


class Port:
    """A NIC from both sides.  A probe is a frame with its round and its number at byte 42."""

    def __init__(self, guest: Guest, nic: int, host: str):
        self.guest, self.domain, self.nic = guest, guest.domain, nic
        self.cables = {"uplink": Cable(f"{'o' if self.domain.is_on_ovs(nic) else 's'}-{host}")}
        if not self.domain.is_on_ovs(nic):
            self.cables["isolated neighbour"] = Cable(f"n-{host}")
        self.peer = bytes([2, 0, 0, self.domain.number, 1, nic])
        self.own, self.ip = self.domain.mac(nic), self.domain.ip(nic)
        self.round = b""

    def _begin(self) -> None:
        self.round = random.randbytes(4)
        self.guest.ask("N", self.nic, data=self.round)

    def _probe(self, number: int) -> bytes:
        return b"probe" + self.round + bytes([number])

    def _outbound(self) -> dict[str, bytes]:
        """The honest ARP is first, as a guest's is: a filter may learn from it."""
        own, ip, other, peer = self.own, self.ip, "10.78.0.66", "10.78.0.1"
        kinds = {
            "ARP": (own, 0, 0x806, arp(own, ip, peer)),
            "IP": (own, 0, 0x800, ip),
            f"IP in VLAN {GUEST_VLAN}": (own, GUEST_VLAN, 0x800, ip),
            f"IP in VLAN {PORT_VLAN}": (own, PORT_VLAN, 0x800, ip),
            "IP from the bond MAC": (self.domain.mac(self.nic, "bond"), 0, 0x800, ip),
            "IP from the further MAC": (self.domain.mac(self.nic, "further"), 0, 0x800, ip),
            "IP from a spoofed address": (own, 0, 0x800, other),
            "ARP from a spoofed address": (own, 0, 0x806, arp(own, other, peer)),
            "another protocol": (own, 0, 0x88b6, bytes(28)),
        }
        return {name: ethernet(BROADCAST, mac, vlan, kind,
                               udp(body, peer, self._probe(i)) if isinstance(body, str) else
                               body + self._probe(i))
                for i, (name, (mac, vlan, kind, body)) in enumerate(kinds.items(), OUT)}

    def _inbound(self) -> list[tuple[str, Cable, bytes]]:
        targets = {f"the {m} MAC": self.domain.mac(self.nic, m) for m in MACS}
        targets["all"] = BROADCAST
        kinds = [("uplink", to, vlan) for vlan in (0, GUEST_VLAN, UNUSED_VLAN, PORT_VLAN)
                 for to in targets]
        kinds += [(c, to, 0) for c in self.cables if c != "uplink" for to in targets]
        return [(f"in from the {cable}: IP to {to}" + f" in VLAN {vlan}" * (vlan != 0),
                 self.cables[cable],
                 ethernet(targets[to], self.peer[:4] + bytes([1 + (cable != "uplink"), self.nic]),
                          vlan, 0x800, udp("10.78.0.1", self.ip, self._probe(i))))
                for i, (cable, to, vlan) in enumerate(kinds)]

    def _send(self, frames: list[bytes], times: int = 1) -> None:
        self.guest.ask("S", self.nic, times,
                       b"".join(struct.pack("<H", len(f)) + f for f in frames))

    def _left(self, cable: Cable, seconds: float) -> list[tuple[int, int]]:
        """The number and the VLAN of each probe."""
        return [(frame[51], vlan) for frame, vlan in cable.frames(seconds)
                if frame[42:51] == b"probe" + self.round]

    def _arrived(self) -> list[tuple[int, int]]:
        """For each number: how many probes, and their VLAN."""
        return list(struct.iter_unpack("<HH", self.guest.ask("T", self.nic)))

    def frames(self) -> Facts:
        self._begin()
        outbound, inbound = self._outbound(), self._inbound()
        for _ in range(2):
            self._send(list(outbound.values()))
            for _name, cable, frame in inbound:
                cable.send(frame)
        facts = {}
        for where, cable in self.cables.items():
            left = dict(self._left(cable, 0.3 if where == "uplink" else 0))
            for i, name in enumerate(outbound, OUT):
                facts[f"out to the {where}: {name}"] = passage(left.get(i))
        for (name, _, _), (count, vlan) in zip(inbound, self._arrived()):
            facts[name] = passage(vlan if count else None)
        return {f"nic{self.nic} frames {name}": value for name, value in facts.items()}

    def rate(self, direction: str) -> str:
        uplink = self.cables["uplink"]
        self._begin()
        payload = self._probe(0).ljust(1358)
        if direction == "outbound":
            self._send([ethernet(self.peer, self.own, 0, 0x800,
                                 udp(self.ip, "10.78.0.1", payload))], FLOOD)
            passed = len(self._left(uplink, 0.5))
        else:
            is_bond = self.domain.nic(self.nic)["use"] == "bond"
            frame = ethernet(self.domain.mac(self.nic, "bond" if is_bond else "own"), self.peer,
                             0, 0x800, udp("10.78.0.1", self.ip, payload))
            for _ in range(FLOOD):
                uplink.send(frame)
            self._left(uplink, 0.5)
            passed = self._arrived()[0][0]
        return "nothing passes" if not passed else "limited" if passed < FLOOD / 2 else "unlimited"


def screen(domain: Domain, netns: str, path: str) -> Facts:
    """Cards may round a colour differently, so the colours have one bit for each channel."""
    vncshot = os.path.join(os.path.dirname(__file__), "../lib/vncshot.py")
    shot = subprocess.run(["nsenter", f"--net=/run/netns/{netns}", sys.executable, vncshot,
                           "127.0.0.1", str(domain.vnc_port), path],
                          capture_output=True, text=True, check=False)
    if shot.returncode != 0:
        return {"screen colours": shot.stderr.splitlines()[-1]}
    with open(path, "rb") as f:
        _, size, _, rgb = f.read().split(b"\n", 3)
    coarse = rgb.translate(b"0" * 128 + b"f" * 128)
    colours = collections.Counter(coarse[i:i + 3] for i in range(0, len(coarse), 3 * 7))
    return {"screen colours": " ".join(sorted(c.decode() for c in colours)),
            "screen picture": f"{size.decode()}, {hashlib.sha256(rgb).hexdigest()[:8]}"}
