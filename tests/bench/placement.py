#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What Pacemaker's scheduler does with many machines when nodes are lost and come back.

It prints KEY=VALUE words.
"""
import argparse
import collections
import resource
import statistics
import tempfile

from played_cluster import VM, Cluster, Node

GUEST_GB = 4


def fill(cluster, args):
    racks = args.nodes // args.group
    room = GUEST_GB * round(args.room * 2 * args.machines / args.nodes)
    cluster.properties["placement-strategy"] = args.strategy
    for i in range(args.nodes):
        cluster.nodes[f"n{i:03}"] = Node(f"n{i:03}", room, i % racks)
    for i in range(args.machines):
        vm = f"vm{i:04}"
        cluster.vms[vm] = VM(vm, GUEST_GB, i % racks)
        cluster.constraints[vm] = (
            f'<rsc_location id="{vm}-l" rsc="{vm}-clone" resource-discovery="never">'
            f'<rule id="{vm}-r" score="-INFINITY"><expression id="{vm}-e" attribute="rack" '
            f'operation="ne" value="{i % racks}"/></rule></rsc_location>')


def lose(cluster, node):
    hit = sum(node in vm.instances for vm in cluster.vms.values())
    cluster.lose(node)
    actions = cluster.heal()
    to = collections.Counter(actions["start"])
    return {"hit": hit, "moved_gb": GUEST_GB * len(actions["start"]),
            "most_gb": GUEST_GB * max(to.values(), default=0), "others": len(actions["stop"])}


def measure(cluster, args):
    cluster.heal()
    cluster.seconds.clear()
    lost = [n.name for n in cluster.nodes.values() if n.rack == 0][:args.losses]
    losses = [lose(cluster, node) for node in lost]
    words = {k: statistics.median(loss[k] for loss in losses) for k in losses[0]}
    words["others"] = sum(loss["others"] for loss in losses)
    words["seconds"] = statistics.median(cluster.seconds)
    words["bare"] = sum(not vm.replica for vm in cluster.vms.values())
    for node in lost:
        cluster.bring_back(node)
    cluster.retry()
    words["back_gb"] = GUEST_GB * len(cluster.heal()["start"])
    words["ended"] = cluster.counts["ended"]
    words["cib_mb"] = len(cluster.cib()) / 1e6
    words["scheduler_mb"] = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1e3
    return words


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("nodes", type=int)
    parser.add_argument("machines", type=int)
    parser.add_argument("group", type=int, help="so many nodes may have a machine")
    parser.add_argument("--losses", type=int, default=3, help="nodes of one group, in turn")
    parser.add_argument("--strategy", default="balanced", help="placement-strategy")
    parser.add_argument("--room", type=float, default=2.5,
                        help="a node's memory, as a multiple of its share of all instances")
    parser.add_argument("--remusctl", default="remusctl")
    args = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_AS, (8 << 30, 8 << 30))
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster("crm_simulate", args.remusctl, directory)
        fill(cluster, args)
        words = measure(cluster, args)
    print(*(f"{k}={v:g}" for k, v in words.items()))


if __name__ == "__main__":
    main()
