# SPDX-License-Identifier: GPL-2.0-or-later
"""tool.py - the commands that tests/domains/run needs.

  list SEED            NAME <tab> TITLE of each domain
  write SEED DIR       a directory for each, with its features, domain.xml, and a list of disks
  look DIR STEP HOST BOOT
                       compares the guest on HOST with libvirt's, which is the step "libvirt".
                       BOOT is "same", "cold" if it has been started, or "reboot" to do that now.
                       Adds to DIR/faults and DIR/announced; fails if the guest is lost.
"""
import json
import os
import subprocess
import sys
import time
from pathlib import Path

import compare
import probe
from domain import Domain, domains_of, has_rate

BOOT_SECONDS = 180
SETTLE_SECONDS = 15


def write(seed: int, top: Path) -> None:
    for d in domains_of(seed):
        home = top / d.name
        home.mkdir(parents=True)
        (home / "features").write_text(" ".join(d.values))
        (home / "state").write_text(d.whole["state"])
        (home / "domain.xml").write_text(d.xml())
        (home / "disks").write_text("".join(
            f"{i} {d.device[f'disk{i}']['image']} {d.disk_path(i)}\n" for i in (1, 2)))


class Look:
    def __init__(self, home: Path, step: str, host: str):
        self.home, self.step = home, step
        self.domain = Domain(home.name, tuple(self.read("features").split()))
        self.netns = f"{os.environ['LAB_ID']}-{host}"
        self.guest = probe.Guest(self.domain, host)
        self.ports = [probe.Port(self.guest, i, host) for i in (1, 2)]

    def read(self, name: str) -> str:
        path = self.home / name
        return path.read_text() if path.exists() else ""

    def add(self, name: str, line: str) -> None:
        with open(self.home / name, "a", encoding="utf-8") as f:
            print(line, file=f)

    def meet(self, boot: str) -> None:
        if boot == "reboot":
            self.guest.ask("B", number=1, seconds=BOOT_SECONDS)
        else:
            self.guest.ask("-", seconds=BOOT_SECONDS if boot == "cold" else 60)
        if (self.guest.mark == 0) != (boot != "same"):
            self.add("faults", f"{self.step}: the guest has{' not' * self.guest.mark} booted again")
        if self.guest.mark == 0:
            self.guest.set_up()

    def rates(self) -> probe.Facts:
        """Of the NICs that libvirt limits.  Where it cannot (see run), its word is taken."""
        facts = {}
        for port in self.ports:
            for way in ("inbound", "outbound"):
                if not has_rate(self.read("libvirt.xml"), port.own, way):
                    continue
                live = self.read(f"{self.step}.xml")
                is_stated = os.environ["RATES_ARE_STATED"] and has_rate(live, port.own, way)
                facts[f"nic{port.nic} rate {way}"] = "limited" if is_stated else port.rate(way)
        return facts

    def facts(self) -> probe.Facts:
        return (self.guest.sees() | self.ports[0].frames() | self.ports[1].frames() | self.rates() |
                probe.screen(self.domain, self.netns, str(self.home / f"{self.step}.ppm")))

    def filters_have_learned(self) -> bool:
        rules = subprocess.check_output(["nsenter", f"--net=/run/netns/{self.netns}",
                                         "ebtables-save"], text=True).split()
        return all(p.ip in rules for p in self.ports if self.domain.nic(p.nic)["filter"] != "none")

    def oracle(self) -> None:
        """It is taken when it repeats itself.  A probe that sees nothing would find nothing."""
        before = None
        end = time.monotonic() + 90 * probe.SLOW
        while time.monotonic() < end:
            has_learned = self.filters_have_learned()
            facts = self.facts()
            if facts == before and not self.lacks(facts):
                (self.home / "libvirt.log").write_text(json.dumps(facts, indent=0))
                return
            before = facts if has_learned else None
        raise probe.Silent(f"no steady result: {self.lacks(facts) or 'it varies'}")

    def lacks(self, facts: probe.Facts) -> list[str]:
        firmware = {"bios": "BIOS", "uefi": "UEFI", "secure": "UEFI with Secure Boot"}
        has = {
            "its firmware": facts["firmware"] == firmware[self.domain.whole["firmware"]],
            "both disks": "disk1" in facts and "disk2" in facts,
            "SMBIOS": any(self.domain.name in value for value in facts.values()),
            "a picture": {"00f", "ff0"} <= set(facts["screen colours"].split()),
        }
        for start in (f"nic{i} frames {way}" for i in (1, 2) for way in ("in", "out")):
            has[start] = any(k.startswith(start) and v != "dropped" for k, v in facts.items())
        return [f"it lacks {what}" for what, is_there in has.items() if not is_there]

    def changed(self) -> probe.Facts:
        """Notes take effect at these steps.  Empty during one of them."""
        if self.step in ("adopt", "cold boot"):
            return {}
        return json.loads(self.read("cold boot.log") or self.read("adopt.log") or "{}")

    def judge(self) -> None:
        """A port or a display may take a moment, so a new difference must last."""
        libvirt = json.loads(self.read("libvirt.log"))
        told = compare.subjects(self.read("told"), (self.home / "booted").exists())
        end = time.monotonic() + SETTLE_SECONDS * probe.SLOW
        while True:
            is_last = time.monotonic() > end
            facts = self.facts()
            found = compare.differences(libvirt, facts, told, self.changed() or facts)
            if self.step == "export":
                found = [compare.exported(d, told) for d in found]
            lines = [f"{d.key}: {d.now}; under libvirt: {d.libvirt}" for d in found if not d.note]
            lines = [line for line in lines if line not in self.read("faults")]
            if is_last or not any(x.startswith(("screen", "nic1 ", "nic2 ")) for x in lines):
                break
            time.sleep(2)  # a flood has used up the NIC's burst
        (self.home / f"{self.step}.log").write_text(json.dumps(facts, indent=0))
        for line in lines:
            self.add("faults", f"{self.step}: {line}")
        for note in {d.note for d in found if d.note} - set(self.read("announced").splitlines()):
            self.add("announced", note)


def look(home: Path, step: str, host: str, boot: str) -> None:
    it = Look(home, step, host)
    try:
        it.meet(boot)
        if step == "libvirt":
            it.oracle()
        else:
            it.judge()
    except probe.Silent as e:
        it.add("faults", f"{step}: {e}")
        probe.screen(it.domain, it.netns, str(home / f"{step}.ppm"))
        sys.exit(1)


def main() -> None:
    match sys.argv[1:]:
        case ["list", seed]:
            for d in domains_of(int(seed)):
                print(f"{d.name}\t{d.title()}")
        case ["write", seed, top]:
            write(int(seed), Path(top))
        case ["look", home, step, host, boot]:
            look(Path(home), step, host, boot)
        case _:
            sys.exit(__doc__)


main()
