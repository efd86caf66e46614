# SPDX-License-Identifier: GPL-2.0-or-later
"""domain.py - a generated domain: its name, its addresses and its XML."""
import re

import pairs

IMAGES = "/var/lib/libvirt/images"
OVMF = "/usr/share/OVMF/OVMF"
MACS = ("own", "bond", "further", "unknown")


def name_of(seed: int, number: int) -> str:
    return f"s{seed}-{number:02}"


class Domain:
    """The name says which one it is.  NIC 0 is not among the features: it reaches the guest."""

    def __init__(self, name: str, values: pairs.Domain):
        self.name = name
        self.values = values
        self.number = int(name.split("-")[1])
        self.vnc_port = 5900 + self.number
        self.device = pairs.devices(values)
        self.whole = self.device[""]

    def title(self) -> str:
        return "; ".join(" ".join(d.values()) for d in self.device.values())

    def nic(self, i: int) -> dict[str, str]:
        return self.device[f"nic{i}"]

    def mac(self, nic: int, which: str = "own") -> bytes:
        return bytes([0x52, 0x54, 0, self.number, MACS.index(which), nic])

    def ip(self, nic: int) -> str:
        return f"10.78.{self.number}.{nic}"

    def is_on_ovs(self, i: int) -> bool:
        """A port group sets a VLAN, or beside a filter, which needs a Linux bridge, a rate."""
        nic = self.nic(i)
        return nic["network"] in ("ovs", "vlan", "portgroup") and nic["filter"] == "none"

    def disk_path(self, i: int) -> str:
        is_block = self.device[f"disk{i}"]["image"] == "block"
        return f"{'/dev/vg0' if is_block else IMAGES}/{self.name}-{i}"

    def _disk_xml(self, i: int) -> str:
        image, bus = self.device[f"disk{i}"].values()
        kind, source = ("block", "dev") if image == "block" else ("file", "file")
        target = {"virtio": "vd", "ide": "hd"}.get(bus, "sd") + "ab"[i - 1]
        return f"""<disk type='{kind}' device='disk'>
            <driver name='qemu' type='{"qcow2" if image in ("qcow2", "backing") else "raw"}'/>
            <source {source}='{self.disk_path(i)}'/>
            <target dev='{target}' bus='{bus}'/><boot order='{i}'/></disk>"""

    def _nic_xml(self, i: int) -> str:
        nic = self.nic(i) if i else {"model": "virtio", "network": "bridge", "filter": "none"}
        network = nic["network"]
        if network == "bridge":
            source = "<source bridge='br0'/>"
        elif network == "ovs":
            source = "<source bridge='ovsbr0'/><virtualport type='openvswitch'/>"
        elif network == "portgroup":
            name = "vlan-groups" if self.is_on_ovs(i) else "rate-groups"
            source = f"<source network='{name}' portgroup='chosen'/>"
        else:
            source = f"<source network='{network}'/>"
        guard = {
            "none": "",
            "learning": "<filterref filter='clean-traffic'/>",
            "fixed": "<filterref filter='clean-traffic'>"
                     f"<parameter name='IP' value='{self.ip(i)}'/></filterref>",
        }[nic["filter"]]
        return f"""<interface type='{"bridge" if network in ("bridge", "ovs") else "network"}'>
            <mac address='{self.mac(i).hex(":")}'/><model type='{nic["model"]}'/>
            {source}{guard}</interface>"""

    def _firmware_xml(self) -> str:
        """Debian's test keys are enrolled, and have signed the guest."""
        return {
            "bios": "",
            "uefi": f"<loader readonly='yes' type='pflash'>{OVMF}_CODE_4M.fd</loader>"
                    f"<nvram template='{OVMF}_VARS_4M.fd'/>",
            "secure": "<loader readonly='yes' secure='yes' type='pflash'>"
                      f"{OVMF}_CODE_4M.secboot.fd</loader>"
                      f"<nvram template='{OVMF}_VARS_4M.snakeoil.fd'/>",
        }[self.whole["firmware"]]

    def xml(self) -> str:
        """The rest is much as virt-install chooses it."""
        has_scsi = any(self.device[d]["bus"] == "scsi" for d in ("disk1", "disk2"))
        return f"""<domain type='qemu'><name>{self.name}</name>
        <memory unit='MiB'>{32 if self.whole["firmware"] == "bios" else 128}</memory>
        <sysinfo type='smbios'><system><entry name='manufacturer'>Lab, Inc.</entry>
            <entry name='serial'>{self.name}</entry></system></sysinfo>
        <os><type arch='x86_64' machine='{self.whole["machine"]}'>hvm</type>
            <smbios mode='sysinfo'/>{self._firmware_xml()}</os>
        <features><acpi/><apic/>{"<smm/>" * (self.whole["firmware"] == "secure")}</features>
        <cpu mode='custom' check='none'><model>Nehalem</model>
            <feature policy='require' name='aes'/><feature policy='disable' name='cx16'/></cpu>
        <devices>{self._disk_xml(1)}{self._disk_xml(2)}
            {"<controller type='scsi' model='virtio-scsi'/>" * has_scsi}
            <controller type='usb' model='qemu-xhci' ports='15'/><input type='tablet' bus='usb'/>
            {self._nic_xml(0)}{self._nic_xml(1)}{self._nic_xml(2)}
            <serial type='pty'/><memballoon model='virtio'/>
            <graphics type='vnc' port='{self.vnc_port}' listen='127.0.0.1'/>
            <video><model type='{self.whole["display"]}'/></video>
        </devices></domain>"""


def domains_of(seed: int) -> list[Domain]:
    return [Domain(name_of(seed, i), d) for i, d in enumerate(pairs.generate(seed), 1)]


def has_rate(live_xml: str, mac: bytes, direction: str) -> bool:
    """Whether libvirt says that it limits this NIC's "inbound" or "outbound" traffic."""
    return any(mac.hex(":") in nic and f"<{direction} " in nic
               for nic in re.findall(r"<interface .*?</interface>", live_xml, re.S))
