# SPDX-License-Identifier: GPL-2.0-or-later
"""pairs.py - few domains that have all pairs of features between them.

A domain has two disks and two NICs.  Two features of a disk, or of a NIC, are a pair only on the
same device; any others are a pair in the same domain.
"""
import functools
import itertools
import random

FEATURES = {
    "firmware": ("bios", "uefi", "secure"),
    "machine": ("pc", "q35"),
    "display": ("vga", "virtio", "cirrus", "qxl", "bochs"),
    "state": ("running", "off"),
    "image": ("raw", "qcow2", "backing", "block"),
    "bus": ("virtio", "scsi", "sata", "ide", "usb"),
    "model": ("virtio", "e1000", "e1000e", "rtl8139"),
    "network": ("bridge", "ovs", "vlan", "portgroup", "isolated", "rate"),
    "filter": ("none", "fixed", "learning"),
    "use": ("plain", "vlan", "bond", "macs"),
}
DISK = ("image", "bus")
NIC = ("model", "network", "filter", "use")

Value = tuple[str, str]  # a feature, and what it is
Pair = frozenset[Value]
Domain = tuple[str, ...]  # a value for each of COLUMNS

# A feature, and its device.
COLUMNS = [(f, "") for f in FEATURES if f not in DISK + NIC]
COLUMNS += [(f, d) for d in ("disk1", "disk2") for f in DISK]
COLUMNS += [(f, d) for d in ("nic1", "nic2") for f in NIC]

IMPOSSIBLE = {
    frozenset({("firmware", "secure"), ("machine", "pc")}): "libvirt has Secure Boot only on q35",
    frozenset({("bus", "ide"), ("machine", "q35")}): "q35 has no IDE controller",
    frozenset({("bus", "ide"), ("firmware", "secure")}): "IDE needs pc, and Secure Boot q35",
}
for _filter in ("fixed", "learning"):
    IMPOSSIBLE[frozenset({("filter", _filter), ("network", "ovs")})] = \
        "libvirt has no filters on Open vSwitch"
    IMPOSSIBLE[frozenset({("filter", _filter), ("network", "vlan")})] = \
        "a VLAN needs Open vSwitch before libvirt 11, and libvirt has no filters there"

# A value has no effect beside one of these, so it forms a pair only with that one.  remus-import(7)
# lists the hardware that is adopted with a reboot; a filter, or a port in a VLAN, drops the frames.
_FILTERS = {("filter", "fixed"), ("filter", "learning")}
HIDDEN_BY = {
    ("state", "running"): {("display", "cirrus"), ("display", "qxl"), ("display", "bochs"),
                           ("bus", "usb")},
    ("use", "vlan"): _FILTERS | {("network", "vlan"), ("network", "portgroup")},
    ("use", "bond"): _FILTERS,
    ("use", "macs"): _FILTERS,
}

ALL = [frozenset({(f, a), (g, b)}) for f, g in itertools.combinations(FEATURES, 2)
       for a in FEATURES[f] for b in FEATURES[g]]
WANTED = [p for p in ALL if p not in IMPOSSIBLE]


def _meet(i: int, k: int) -> bool:
    """Whether the values of two columns are a pair."""
    device, other = COLUMNS[i][1], COLUMNS[k][1]
    return device == other or device[:-1] != other[:-1]


_BIT = {p: 1 << i for i, p in enumerate(WANTED)}
# For two columns that meet: the bit of each two values; an impossible pair has none.
_TABLE = [(i, k, {(a, b): _BIT.get(frozenset({(f, a), (g, b)}))
                  for a in FEATURES[f] for b in FEATURES[g]})
          for (i, (f, _)), (k, (g, _)) in itertools.combinations(enumerate(COLUMNS), 2)
          if _meet(i, k)]


@functools.cache
def _covered(domain: Domain) -> int:
    """A bit for each of its pairs; 0 if it cannot exist."""
    values = [(f, v) for (f, _), v in zip(COLUMNS, domain)]
    hiders = [[k for k, w in enumerate(values) if w in HIDDEN_BY[v] and _meet(i, k)]
              if v in HIDDEN_BY else None for i, v in enumerate(values)]
    bits = 0
    for i, k, table in _TABLE:
        bit = table[domain[i], domain[k]]
        if bit is None:
            return 0
        if (not hiders[i] or k in hiders[i]) and (not hiders[k] or i in hiders[k]):
            bits |= bit
    return bits


def _with(domain: Domain, pair: Pair, rng: random.Random) -> Domain:
    """The domain with that pair.  It prefers the devices that have half of it already."""
    (f, a), (g, b) = sorted(pair)
    places = [(i, k) for i, x in enumerate(COLUMNS) if x[0] == f
              for k, y in enumerate(COLUMNS) if y[0] == g and _meet(i, k)]
    i, k = max(places, key=lambda p: (domain[p[0]] == a) + (domain[p[1]] == b) + rng.random() * 1.5)
    return tuple(a if c == i else b if c == k else v for c, v in enumerate(domain))


def _any(rng: random.Random) -> Domain:
    while True:
        domain = tuple(rng.choice(FEATURES[f]) for f, _ in COLUMNS)
        if _covered(domain):
            return domain


def _union(domains: list[Domain]) -> int:
    return functools.reduce(int.__or__, map(_covered, domains), 0)


def _improve(domains: list[Domain], rng: random.Random, rounds: int) -> bool:
    """Gives a missing pair to the domain that loses least by it, until none is missing."""
    last = -1
    for _ in range(rounds):
        have = _union(domains)
        missing = [p for p, bit in _BIT.items() if not have & bit]
        if not missing:
            return True
        pair = rng.choice(missing)
        best = (have.bit_count() - 2, -1, domains[0])
        for i, domain in enumerate(domains):
            changed = _with(domain, pair, rng)
            if rng.random() < 0.3:  # may take away what hides the pair
                c = rng.randrange(len(COLUMNS))
                changed = changed[:c] + (rng.choice(FEATURES[COLUMNS[c][0]]),) + changed[c + 1:]
            if i != last and changed != domain and _covered(changed):
                count = (_union(domains[:i] + domains[i + 1:]) | _covered(changed)).bit_count()
                best = max(best, (count + rng.random(), i, changed))
        last = best[1]
        if last >= 0:
            domains[last] = best[2]
    return False


def generate(seed: int) -> list[Domain]:
    """All pairs.  The order is that of a sample: each domain adds as many as any could."""
    rng = random.Random(seed)
    least = len(FEATURES["display"]) * len(FEATURES["firmware"])
    domains = [_any(rng) for _ in range(least)]
    while not _improve(domains, rng, 500):
        domains.append(_any(rng))
    ordered: list[Domain] = []
    while domains:
        ordered.append(max(domains, key=lambda d: _union(ordered + [d]).bit_count()))
        domains.remove(ordered[-1])
    return ordered


def devices(domain: Domain) -> dict[str, dict[str, str]]:
    """The features of each device; those of the whole domain are under ''."""
    result: dict[str, dict[str, str]] = {}
    for (feature, device), value in zip(COLUMNS, domain):
        result.setdefault(device, {})[feature] = value
    return result
