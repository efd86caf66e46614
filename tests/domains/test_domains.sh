#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The generated domains have all possible pairs, and a note of adopt excuses only what it names.
command -v python3 >/dev/null || { echo "needs python3"; exit 77; }
cd "$(dirname "$0")" && exec python3 -B - <<'END'
import itertools

import compare
import pairs


def pairs_in(domain):
    """Not by the generator's tables: each disk with each NIC, and the rest of the domain."""
    d = pairs.devices(domain)
    for disk, nic in itertools.product(("disk1", "disk2"), ("nic1", "nic2")):
        values = (d[""] | d[disk] | d[nic]).items()
        around = set(values) | set(d["disk1"].items()) | set(d["disk2"].items())
        for a, b in itertools.combinations(values, 2):
            hiders = [pairs.HIDDEN_BY.get(v, set()) & around for v in (a, b)]
            is_hidden = hiders[0] and b not in hiders[0] or hiders[1] and a not in hiders[1]
            yield frozenset({a, b}), not is_hidden


sizes = [len(values) for values in pairs.FEATURES.values()]
for seed in (1, 2):
    domains = pairs.generate(seed)
    found = [p for domain in domains for p in pairs_in(domain)]
    assert not {p for p, _ in found} & set(pairs.IMPOSSIBLE), "a domain cannot exist"
    covered = {p for p, counts in found if counts}
    assert len(covered) + len(pairs.IMPOSSIBLE) == sum(
        a * b for a, b in itertools.combinations(sizes, 2)), set(pairs.WANTED) - covered
    assert len(domains) <= 18, len(domains)
    print(f"seed {seed}: {len(domains)} domains have {len(covered)} pairs")
assert domains == pairs.generate(2) != pairs.generate(1), "the seed does not decide"
for pair, reason in pairs.IMPOSSIBLE.items():
    print("impossible:", " with ".join("=".join(v) for v in sorted(pair)) + ":", reason)

SAID = """remusctl: note: not carried over: the VLANs of NIC 2: a filter of NIC 3 is no subject here
remusctl: from the next boot on: changed: video card qxl: it is QEMU's standard VGA now
"""


def is_excused(key, has_booted, now="b"):
    told = compare.subjects(SAID, has_booted)
    return compare.differences({key: "a"}, {key: now}, told, {key: "b"})[0].note != ""


assert is_excused("nic1 frames out to the uplink: IP", False)
assert not is_excused("nic2 frames out to the uplink: IP", True)
assert is_excused("device 00:02.0 class 0300", True)
assert not is_excused("device 00:02.0 class 0300", False)
assert not is_excused("device 00:03.0 class 0200", True)
assert not is_excused("device 00:02.0 class 0300", True, "changed again")
assert not is_excused("screen colours", True)
END
