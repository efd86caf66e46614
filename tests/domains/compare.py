# SPDX-License-Identifier: GPL-2.0-or-later
"""compare.py - the differences from libvirt, and whether adopt has announced them."""
import re
from typing import NamedTuple

# A fact's key, and the words by which a note names it.  A note is matched by its subject alone,
# which ends at its first colon.  No note excuses the firmware or a screen without its colours.
PCI = r"(device|bars|rom) \S+ class "
SUBJECTS = (
    (PCI + "03|screen picture", r"video card"),
    (PCI + "00ff", r"balloon"),
    (PCI + "0100", r"SCSI controller"),
    (PCI + "0106", r"SATA|on bus usb"),
    (PCI + "0c03", r"USB controller"),
    (PCI + "0604", r"PCI (ports|bridge)"),
    (r"rom \S+ class 0200", r"boot ROM"),
    (r"(device|bars) \S+ class 0200", r"NIC \d of model"),
    (r"nic(\d) features", r"offloads"),
    (r"nic(\d) frames .*isolated neighbour", r"isolation.*NIC {nic}|NIC {nic}.*isolation"),
    (r"nic(\d) frames", r"(VLAN|filter).*NIC {nic}|NIC {nic}.*(VLAN|filter)"),
    (r"nic(\d) rate", r"(rate|limit).*NIC {nic}|NIC {nic}.*(rate|limit)"),
    (r"cpu ", r"\bCPU\b"),
    (r"smbios ", r"SMBIOS|sysinfo"),
)
NOTE = re.compile(r"remusctl: (note|warning|from the next boot on): "
                  r"(?:(?:changed|not carried over|no longer in force): )?(.*?)(?:: .*)?")


class Difference(NamedTuple):
    key: str
    libvirt: str
    now: str
    note: str  # "": it was not announced


def subjects(said: str, has_booted: bool) -> list[str]:
    """Of adopt's notes that are in force.  has_booted: remusd has started the guest cold."""
    notes = filter(None, map(NOTE.fullmatch, said.splitlines()))
    return [n[2] for n in notes if has_booted or n[1] != "from the next boot on"]


def note_for(key: str, told: list[str]) -> str:
    for keys, words in SUBJECTS:
        if re.match(keys, key):
            nic = int(key[3]) + 1 if key.startswith("nic") else 0  # adopt counts from 1
            for subject in told:
                if re.search(words.format(nic=nic), subject):
                    return subject
    return ""


def differences(libvirt: dict[str, str], now: dict[str, str], told: list[str],
                changed: dict[str, str]) -> list[Difference]:
    """changed: the facts when the notes took effect.  A note excuses no later change."""
    return [Difference(key, libvirt.get(key, "absent"), now.get(key, "absent"),
                       note_for(key, told) if now.get(key) == changed.get(key) else "")
            for key in sorted(libvirt | now) if libvirt.get(key) != now.get(key)]


def exported(d: Difference, told: list[str]) -> Difference:
    """After export, one note excuses further VLANs that arrive, but none that is lost."""
    subject = "VLANs in the guest after a live export"
    arrives = re.match(r"nic\d frames in .* in VLAN", d.key) and d.libvirt == "dropped"
    if arrives and subject in told:
        return d._replace(note=subject)
    return d
