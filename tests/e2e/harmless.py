#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fires harmless commands and signals at a VM's processes, at random and in parallel.

    harmless.py VM primary|backup SEED SHOTS   in a host of the lab, by case_harmless.sh
    harmless.py --classes REMUSCTL             only checks that each command is classed

The seed fixes the shots and their order, but not how they overlap.  Each command, and each signal
for each process, comes once in addition to SHOTS.  The run stops at the first surprise.
"""
import collections
import concurrent.futures
import os
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile

PARALLEL = 6
TIMEOUT_S = 120

# They stop, move or reset the guest, or overwrite a copy of it, on purpose.
NOT_HARMLESS = {"start", "move", "shutdown", "reset", "stop", "keep", "activate", "demote",
                "alone", "restore", "resize", "source", "remove", "edit", "serve", "apply",
                "attach", "detach", "insert", "eject", "wake", "qualify", "adopt", "reconcile",
                "alert", "schedule", "restart", "site"}

# A weight, the arguments, and the refusal that is in order: anywhere, or only on the backup.
Form = collections.namedtuple("Form", "weight words refusal backup_refusal", defaults=(None, None))
NOT_PRIMARY = "is backup here|the guest runs on|the guest does not run on this node"
HARMLESS = {
    "list": [Form(10, ""), Form(5, "--json")],
    "status": [Form(20, "{vm}"), Form(20, "{vm} --json"), Form(20, "{vm} --shell")],
    "top": [Form(5, "--count 1"), Form(5, "{vm} --count 1")],
    "console": [Form(3, "{vm}", "has the console", NOT_PRIMARY)],
    "protect": [Form(20, "{vm}", None, NOT_PRIMARY)],
    "rekey": [Form(1, "{vm}", "cannot reach remus-node")],
    "witness": [Form(3, "{vm}")],
    "checkpoint": [Form(30, "{vm}", "another checkpoint is under way", NOT_PRIMARY)],
    "set": [Form(10, "{vm} interval=" + value) for value in ("25ms", "100ms", "auto")]
    + [Form(5, "{vm} compression=" + value) for value in ("off", "fast", "tight", "auto")]
    + [Form(30, "{vm} recover=" + value) for value in ("redis-server", "other", "")]
    + [Form(5, "{vm} interval=never", "interval must be a time")],
    "reload": [Form(10, "{vm}")],
    "recoveries": [Form(10, "{vm}")],
    "snapshot": [Form(1, "{vm} {tmp}/image")],
    "verify": [Form(1, "{vm}")],
    "check": [Form(1, "{vm}"), Form(5, "{vm} --print")],
    "doctor": [Form(1, "", r"\d+ fail")],
    "estimate": [Form(1, "{vm} --duration 1", "protected already", NOT_PRIMARY)],
    "export": [Form(3, "{vm} --dry-run")],
    "import": [Form(3, "/dev/null", "it is empty")],
    "metrics": [Form(10, "")],
    "report": [Form(5, "{vm}")],
    "version": [Form(2, "")],
    "help": [Form(2, "")],
}

# As SIGNALS in remusd(8) has them.
SIGNALS = [getattr(signal, "SIG" + name) for name in
           "HUP USR1 USR2 PIPE ALRM VTALRM PROF IO PWR XCPU XFSZ STKFLT CHLD CONT URG WINCH".split()
           if hasattr(signal, "SIG" + name)]
SIGNALS += [signal.SIGRTMIN, signal.SIGRTMIN + 5, signal.SIGRTMAX]  # 5: slow_preload.c

# By the beginning of their names.  Only remus-recovery may come and go: `set` restarts it.
LASTING = {
    "primary": ["remusd", "qemu-system", "nbdkit", "remusd-peer", "remusd-tls", "remusd-http"],
    "backup": ["remusd", "qemu-system", "nbdkit", "remusd-peer", "remusd-tls", "remusd-http",
               "remusd-pages"],
}
RECOVERY = "remus-recovery"


class Surprise(Exception):
    pass


def commands_of(remusctl):
    text = subprocess.run([remusctl, "help"], check=True, capture_output=True, text=True).stdout
    names = re.findall(r"^  ([a-z][a-z-]*) ", text, re.M)
    if "status" not in names:
        raise Surprise("cannot find the commands in `remusctl help`")
    for name in names:
        if (name in HARMLESS) == (name in NOT_HARMLESS):
            raise Surprise(f"remusctl {name}: add it to either HARMLESS or NOT_HARMLESS "
                           "in tests/e2e/harmless.py")
    return [name for name in names if name in HARMLESS]


def family(root):
    """{pid: name} of a process and its descendants, without those that have exited."""
    children, names = collections.defaultdict(list), {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8") as f:
                name, state, parent = re.match(r"\d+ \((.*)\) (.) (\d+)", f.read()).groups()
        except OSError:
            continue
        if state != "Z":
            names[int(pid)] = "qemu-system" if name.startswith("qemu-system") else name
            children[int(parent)].append(int(pid))
    found = [root] if root in names else []
    for pid in found:
        found += children[pid]
    return {pid: names[pid] for pid in found}


class Host:
    def __init__(self, vm, role):
        self.vm, self.role = vm, role
        with open(f"/run/remus/{vm}.lock", encoding="utf-8") as f:
            self.remusd = int(f.read())
        # A child that has just been forked is called remusd too.
        self.lasting = {pid: name for pid, name in family(self.remusd).items()
                        if name in LASTING[role] and (name != "remusd" or pid == self.remusd)}
        missing = set(LASTING[role]) - set(self.lasting.values())
        if missing:
            raise Surprise(f"no process to aim at: {sorted(missing)}")

    def check_processes(self):
        now = family(self.remusd)
        for pid, name in self.lasting.items():
            if pid not in now:
                raise Surprise(f"{name} has exited")

    def send(self, sig, target):
        """As pkill does: to each process of that name, so also to a child just forked."""
        for pid, name in family(self.remusd).items():
            if name == target:
                try:
                    os.kill(pid, sig)
                except ProcessLookupError:
                    pass
        self.check_processes()

    def run(self, name, form):
        with tempfile.TemporaryDirectory(dir="/var/lib/remus") as tmp:
            argv = ["remusctl", name] + shlex.split(form.words.format(vm=self.vm, tmp=tmp))
            try:
                r = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True,
                                   timeout=TIMEOUT_S, check=False)
            except subprocess.TimeoutExpired as e:
                raise Surprise(f"{' '.join(argv)} hangs") from e
        said = (r.stderr or r.stdout).decode(errors="replace").strip()
        refusals = [form.refusal, form.backup_refusal if self.role == "backup" else None]
        if r.returncode != 0 and not (r.returncode in (1, 2) and
                                      any(p and re.search(p, said) for p in refusals)):
            raise Surprise(f"{' '.join(argv)}: exit {r.returncode}: {said[-300:]}")
        return name if r.returncode == 0 else None


def plan(host, seed, count):
    """Half of the shots are commands."""
    rng = random.Random(seed)
    forms = [(name, form) for name in commands_of("remusctl") for form in HARMLESS[name]]
    commands = [(host.run, name, form) for name, form in forms]
    signals = [(host.send, sig, name) for sig in SIGNALS
               for name in LASTING[host.role] + [RECOVERY]]
    shots = commands + signals
    shots += rng.choices(commands, [form.weight for _, form in forms], k=count // 2)
    shots += rng.choices(signals, k=count - count // 2)
    rng.shuffle(shots)
    return shots


def fire(vm, role, seed, count):
    host = Host(vm, role)
    shots = plan(host, f"{seed} {role}", int(count))
    pool = concurrent.futures.ThreadPoolExecutor(PARALLEL)
    try:
        done = set(pool.map(lambda shot: shot[0](*shot[1:]), shots))
    finally:
        pool.shutdown(cancel_futures=True)
    host.check_processes()
    print(f"{len(shots)} shots; always refused:",
          " ".join(sorted(set(commands_of("remusctl")) - done)))


def main(args):
    try:
        if len(args) == 2 and args[0] == "--classes":
            commands_of(args[1])
        elif len(args) == 4 and args[1] in LASTING:
            fire(*args)
        else:
            sys.exit(__doc__)
    except Surprise as e:
        sys.exit(str(e))


if __name__ == "__main__":
    main(sys.argv[1:])
