# SPDX-License-Identifier: GPL-2.0-or-later
"""The hosts of the random test, their files, and the guest's way to its disks."""
import fcntl
import os
import shutil
import socket
import struct
import subprocess
import time
from pathlib import Path

VM = "web"
HOSTS = ("alpha", "beta", "gamma")
PATIENCE_S = 60
FIBMAP, BLOCK = 1, 4096  # linux/fs.h; the file systems that `hosts` makes


class Violation(Exception):
    """Its kind, and what was seen."""


def wait_for(condition, kind, detail=lambda: ""):
    deadline, pause = time.monotonic() + PATIENCE_S, 0.002
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise Violation(kind, detail())
        time.sleep(pause)
        pause = min(pause * 1.5, 0.2)
    return result


def empty(directory, keep=()):
    for entry in directory.iterdir():
        if entry.is_dir():
            shutil.rmtree(entry)
        elif entry.name not in keep:
            entry.unlink()


class Host:
    def __init__(self, lab, name):
        self.lab, self.name = lab, name
        self.etc, self.log = lab.dir / name / "etc", lab.dir / f"{name}-{VM}.log"
        self.conf, self.next = self.etc / f"{VM}.conf", self.etc / f"{VM}.conf.next"
        self.pid = self.remusd = self.witness = None
        self.witness_conf = self.etc / "witness"
        self.log.touch()
        self.power_on()

    def power_on(self):
        self.pid = int(self.lab.ask(f"start {self.name}"))
        if self.witness_conf.exists():
            self.start_witness()

    def found_witness(self, address):
        self.witness_conf.write_text("\n".join([
            f"name = {self.name}", f"listen = {address}", "state_dir = /var/lib/remus/witness",
            f"key_file = {self.lab.witness_key}", "cluster = lab",
            *(f"node = {name} {i + 1}" for i, name in enumerate(HOSTS)), ""]))
        self.start_witness()

    def start_witness(self):
        log = self.etc.parent / "witness.log"
        with log.open("wb") as file:
            self.witness = self.spawn("remus-witness", "--foreground", "--config",
                                      self.witness_conf, stdout=file, stderr=file)
        wait_for(lambda: "notice: remus-witness" in log.read_text(), "a witness does not start",
                 log.read_text)

    def power_off(self):
        self.lab.ask(f"kill {self.name}")
        for process in filter(None, (self.remusd, self.witness)):
            process.wait()
        self.pid = self.remusd = self.witness = None

    def file(self, path):
        """One below /srv, as the machine sees it."""
        return self.lab.dir / self.name / "disk" / path.lstrip("/")

    def rot(self, path, at, data):
        """The drive changes them, below the file system.  A hole has no place there."""
        with self.file(path).open("rb") as file, (self.etc.parent / "drive").open("r+b") as drive:
            os.fsync(file)
            block, = struct.unpack("i", fcntl.ioctl(file, FIBMAP, struct.pack("i", at // BLOCK)))
            if block:
                os.pwrite(drive.fileno(), data, block * BLOCK + at % BLOCK)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def run_file(self, name):
        return Path(f"/proc/{self.pid}/root/run/remus") / name

    def spawn(self, *words, **how):
        return subprocess.Popen(["nsenter", "-t", str(self.pid), "-m", "-u", "-i", "-n", "-p",
                                 *map(str, words)], **how)

    def start_remusd(self, pair=None):
        """With `pair` as under Pacemaker, whose agent gives remusd a copy that names two nodes."""
        words = ["remusd", "-f", VM]
        if pair:
            copy = self.lab.dir / self.name / self.conf.name
            copy.write_text(f"{self.conf.read_text()}pair = {' '.join(h.name for h in pair)}\n")
            words += ["-c", copy]
        with self.log.open("ab") as log:
            begin = log.tell()
            self.remusd = self.spawn(*words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for(lambda: b"-> backup" in self.log.read_bytes()[begin:]
                 or self.remusd.poll() is not None, "remusd hangs", self.log.read_text)
        if self.remusd.poll() is not None:
            raise Violation("remusd does not start", self.log.read_text()[begin:])

    def stop_remusd(self):
        if self.remusd:
            said = self.spawn("remusctl", "stop", VM, "--end", stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True).communicate()[0]
            wait_for(lambda: self.remusd.poll() is not None, "remusd does not stop", lambda: said)
            self.remusd = None

    def forget_all(self):
        for directory in (self.file("/srv"), self.lab.dir / self.name / "lib", self.run_file("")):
            if directory.exists():
                empty(directory)
        empty(self.etc, keep=("key",))
        self.log.write_text("")


class Lab:
    def __init__(self):
        self.server = subprocess.Popen([Path(__file__).with_name("hosts")], text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.dir = Path(self.answer())
        self.share = self.dir / "share"
        self.share.mkdir()
        self.witness_key = self.dir / "witness.key"
        self.witness_key.touch(mode=0o600)
        self.witness_key.write_bytes(os.urandom(48))
        self.hosts = [Host(self, name) for name in HOSTS]

    def answer(self):
        line = self.server.stdout.readline()
        if not line:
            raise SystemExit(self.server.wait() or 1)
        return line.strip()

    def ask(self, line):
        print(line, file=self.server.stdin, flush=True)
        return self.answer()

    def clear(self, gently):
        for host in self.hosts:
            host.witness_conf.unlink(missing_ok=True)
            if host.pid and (host.witness or not gently):
                host.power_off()
            if not host.pid:
                host.power_on()
            host.stop_remusd()
        for host in self.hosts:
            host.forget_all()
        empty(self.share)

    def close(self, keep_logs):
        self.server.communicate("fail\n" if keep_logs else "")
        return self.server.returncode


class Guest:
    """It uses the store as QEMU does: the NBD protocol, with fixed newstyle negotiation."""

    READ, WRITE, DISCONNECT, FLUSH = range(4)
    EXPORT_NAME, ABORT, LIST = 1, 2, 3

    def __init__(self, host):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(PATIENCE_S)
        self.socket.connect(str(host.run_file(f"{VM}.nbd")))
        self.replies = self.socket.makefile("rb")
        self.replies.read(18)
        self.socket.sendall(struct.pack(">I", 3))

    def option(self, option, data=b""):
        self.socket.sendall(struct.pack(">8sII", b"IHAVEOPT", option, len(data)) + data)

    def open(self, path=None):
        """Opens the disk with that path, or else gives the number of each path."""
        numbers = {}
        self.option(self.LIST)
        while data := self.replies.read(struct.unpack(">QIII", self.replies.read(20))[3]):
            end = 4 + struct.unpack_from(">I", data)[0]
            numbers[data[end:].decode()] = int(data[4:end].removeprefix(b"disk"))
        if path is None:
            self.option(self.ABORT)
            self.replies.read(20)
            return numbers
        self.option(self.EXPORT_NAME, b"disk%d" % numbers[path])
        return struct.unpack(">QH", self.replies.read(10))[0]

    def request(self, kind, at=0, length=0, data=b""):
        self.socket.sendall(struct.pack(">IHHQQI", 0x25609513, 0, kind, 0, at, length) + data)
        if kind != self.DISCONNECT and struct.unpack(">IIQ", self.replies.read(16))[1] != 0:
            raise Violation("the guest has an I/O error", f"request {kind} at {at}")

    @classmethod
    def disks(cls, host):
        """The bytes of each, by its path."""
        found = {}
        for path in cls(host).open():
            guest = cls(host)
            length = guest.open(path)
            guest.request(cls.READ, 0, length)
            found[path] = guest.replies.read(length)
            guest.request(cls.DISCONNECT)
        return found

    @classmethod
    def write(cls, host, path, at, data):
        guest = cls(host)
        guest.open(path)
        guest.request(cls.WRITE, at, len(data), data)
        guest.request(cls.FLUSH)
        guest.request(cls.DISCONNECT)
