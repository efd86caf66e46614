#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Random clusters and an impatient administrator: does any plan of Pacemaker's end a guest?

Each cluster ends with one order to a VM with at most some preferences, which must be obeyed.
The program prints KEY=VALUE words, and fails if a guest was ended or promoted twice, or an order
was not obeyed.
"""
import argparse
import collections
import random
import sys
import tempfile

from played_cluster import VM, Cluster, Node

SCORES = ("-INFINITY", "-INFINITY", "-100", "50", "1500", "5000", "INFINITY", "INFINITY")
FAULTS = ("ended", "twice", "disobeyed")


class Administrator:
    def __init__(self, cluster, rng):
        self.cluster, self.rng, self.ids = cluster, rng, 0

    def node(self):
        return self.rng.choice(list(self.cluster.nodes.values()))

    def vm(self):
        return self.rng.choice(list(self.cluster.vms.values()))

    def add(self, tag, attributes):
        self.ids += 1
        self.cluster.constraints[self.ids] = f'<{tag} id="c{self.ids}" {attributes}/>'
        self.cluster.story.append(self.cluster.constraints[self.ids])

    def locate(self, vm, node, score, role="Started"):
        self.add("rsc_location",
                 f'rsc="{vm.name}-clone" node="{node}" score="{score}" role="{role}"')

    # ---- events ----

    def location(self):
        self.locate(self.vm(), self.node().name, self.rng.choice(SCORES),
                    self.rng.choice(("Started", "Started", "Promoted")))

    def prefer_two(self):
        vm = self.vm()
        for node in self.rng.sample(sorted(self.cluster.nodes), 2):
            self.locate(vm, node, "INFINITY")

    def ban_both(self):
        vm = self.vm()
        for node in sorted(vm.instances):
            self.locate(vm, node, "-INFINITY")

    def colocation(self):
        one, other = sorted((self.vm().name, self.vm().name))  # sorted: no cycle
        role = self.rng.choice(("Started", "Promoted"))
        if one != other:
            self.add("rsc_colocation", f'rsc="{one}-clone" with-rsc="{other}-clone" '
                     f'rsc-role="{role}" with-rsc-role="{role}" score="{self.rng.choice(SCORES)}"')

    def order(self):
        first, then = sorted((self.vm().name, self.vm().name), reverse=True)
        if first != then:
            self.add("rsc_order", f'first="{first}-clone" then="{then}-clone"')

    def clear(self):
        if self.cluster.constraints:
            del self.cluster.constraints[self.rng.choice(sorted(self.cluster.constraints))]

    def standby(self):
        node = self.node()
        node.standby = not node.standby

    def capacity(self):
        self.node().memory = self.rng.choice((0, 4, 8, 12, 64))

    def strategy(self):
        self.cluster.properties["placement-strategy"] = self.rng.choice(
            ("default", "utilization", "balanced", "minimal"))

    def option(self):
        name, values = self.rng.choice((("resource-stickiness", (0, 1, 100, "INFINITY")),
                                        ("priority", (0, 1, 10)),
                                        ("failure-timeout", ("1min",)),
                                        ("migration-threshold", (1, 3)),
                                        ("clone-max", (1, 2, 2))))
        self.vm().options[name] = self.rng.choice(values)

    def disable(self):
        vm = self.vm()
        vm.options["target-role"] = "Started" if vm.is_disabled() else "Stopped"

    def power(self):
        node = self.node()
        if node.fenced:
            self.cluster.bring_back(node.name)
        elif sum(not n.lost for n in self.cluster.nodes.values()) > 1:
            self.cluster.lose(node.name)

    EVENTS = (location, location, prefer_two, ban_both, colocation, order, clear, clear, standby,
              standby, capacity, strategy, option, disable, power, power)

    def act(self):
        event = self.rng.choice(self.EVENTS)
        self.cluster.story.append(f"-- {event.__name__}")
        self.cluster.counts["events"] += 1
        event(self)

    # ---- a cluster's life ----

    def begin(self):
        for name in "abcdef"[:self.rng.randint(2, 6)]:
            self.cluster.nodes[name] = Node(name, self.rng.choice((8, 12, 16, 64)))
        for i in range(self.rng.randint(1, 5)):
            self.cluster.vms[f"vm{i}"] = VM(f"vm{i}", self.rng.choice((2, 4, 4, 8)))
        self.strategy()
        self.option()
        self.cluster.heal()

    def step(self):
        for _ in range(self.rng.choice((1, 1, 2, 3))):  # as by `pcs cluster cib-push`
            self.act()
        self.cluster.retry()
        self.cluster.settle()
        if self.rng.random() < 0.5:
            self.cluster.sync()

    def undo(self):
        cluster = self.cluster
        cluster.story.append("-- all is undone")
        cluster.constraints, cluster.properties = {}, {}
        for node in cluster.nodes.values():
            node.standby = False
            if node.lost:
                cluster.bring_back(node.name)
        for vm in cluster.vms.values():
            vm.options = {}
        cluster.retry()
        cluster.heal()
        return all(vm.guest and vm.replica and not vm.blocked for vm in cluster.vms.values())

    def is_obeyed(self):
        vm, nodes = self.vm(), self.cluster.nodes
        order = self.rng.choice(["move", "standby", "ban", "disable"] +
                                ["ban both"] * (len(nodes) > 2))
        for _ in range(0 if order == "move" else self.rng.randint(0, 3)):
            self.locate(vm, self.node().name, self.rng.choice(("50", "5000", "INFINITY")),
                        self.rng.choice(("Started", "Promoted")))
        self.cluster.heal()
        guest, replica = vm.guest, vm.replica
        if not guest or not replica or vm.blocked:
            return False
        self.cluster.story.append(f"-- {order} {vm.name}")
        banned = {"ban": [guest], "ban both": [guest, replica]}.get(order, [])
        for node in banned:
            self.locate(vm, node, "-INFINITY")
        if order == "move":
            self.locate(vm, replica, "INFINITY", "Promoted")
        nodes[guest].standby = order == "standby"
        if order == "disable":
            vm.options["target-role"] = "Stopped"
        self.cluster.heal()
        if order == "disable":
            return not vm.lives() and not vm.instances
        return (vm.guest not in ("", guest) and not vm.blocked and not vm.instances & set(banned)
                and (order != "standby" or guest not in vm.instances))


def play(args, seed, directory):
    cluster = Cluster(args.scheduler, None if args.obedient else args.remusctl, directory)
    administrator = Administrator(cluster, random.Random(seed))
    administrator.begin()
    for _ in range(args.steps):
        administrator.step()
    cluster.counts["disobeyed"] += not (administrator.undo() and administrator.is_obeyed())
    cluster.counts["plans"] += len(cluster.seconds)
    if not args.obedient and any(cluster.counts[k] for k in FAULTS):
        print(f"--seed {seed} --clusters 1:", *cluster.story, *cluster.vms.values(), sep="\n  ",
              file=sys.stderr)
    return cluster.counts


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clusters", type=int, default=100)
    parser.add_argument("--steps", type=int, default=12, help="changes of each cluster")
    parser.add_argument("--seed", type=int, default=1, help="of the first cluster")
    parser.add_argument("--scheduler", default="crm_simulate")
    parser.add_argument("--remusctl", default="remusctl")
    parser.add_argument("--obedient", action="store_true",
                        help="play an agent that never refuses, for comparison")
    args = parser.parse_args()
    counts = collections.Counter()
    with tempfile.TemporaryDirectory() as directory:
        for seed in range(args.seed, args.seed + args.clusters):
            counts.update(play(args, seed, directory))
    print(f"clusters={args.clusters} configurations={args.clusters * args.steps}",
          *(f"{k.replace('-', '_')}={counts[k]}" for k in
            ("events", "plans", "hand-over", "refuse", "take-over", "preserve", *FAULTS)))
    return any(counts[k] for k in FAULTS)


if __name__ == "__main__":
    sys.exit(main())
