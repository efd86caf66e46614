# SPDX-License-Identifier: GPL-2.0-or-later
"""QEMU's own live migration over TLS with a pre-shared key, without a limit of bandwidth.

qemu_migrate.py SOURCE_QMP TARGET_QMP ADDRESS    prints how many milliseconds it took

Both QEMUs have credentials with the id tls; the target waits with -incoming defer.
"""

import json
import socket
import sys
import time


def monitor(path):
    link = socket.socket(socket.AF_UNIX)
    link.settimeout(60)
    link.connect(path)
    lines = link.makefile()

    def call(name, arguments=None):
        link.sendall(json.dumps({"execute": name, "arguments": arguments or {}}).encode())
        for reply in map(json.loads, lines):
            if "error" in reply:
                sys.exit(f"{name}: {reply['error']['desc']}")
            if "return" in reply:
                return reply["return"]
        sys.exit(f"{name}: QEMU has exited")

    call("qmp_capabilities")
    call("migrate-set-parameters", {"tls-creds": "tls", "max-bandwidth": 1 << 40})
    return call


def main(source_path, target_path, address):
    source, target = monitor(source_path), monitor(target_path)
    target("migrate-incoming", {"uri": f"tcp:{address}"})
    source("migrate", {"uri": f"tcp:{address}"})
    while (state := source("query-migrate"))["status"] != "completed":
        if state["status"] == "failed":
            sys.exit(state.get("error-desc", "the migration has failed"))
        time.sleep(0.2)
    print(state["total-time"])


if __name__ == "__main__":
    main(*sys.argv[1:])
