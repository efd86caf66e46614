#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What Pacemaker's scheduler does with many machines when nodes are lost and come back.

crm_simulate decides.  This program plays the nodes: it does what a transition says, and gives
each instance the promotion score that ocf:remus:vm would.  It prints KEY=VALUE words.
"""
import argparse
import collections
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ET

GUEST_GB = 4
GUEST, COPY = 2000, 1000  # ocf_remus_vm(7), WHO IS PROMOTED
# Pacemaker's digests of no parameters, and of a time-out of 20 s.
ONCE, RECURRING = "f2317cad3d54cec5d7d7aa7d0bf35cf8", "4811cef7f7f94e3a35a70be7916cb2fd"


def pairs(tag, name, values):
    return (f'<{tag} id="{name}">' + "".join(
        f'<nvpair id="{name}-{k}" name="{k}" value="{v}"/>' for k, v in values.items()) +
        f"</{tag}>")


def result(vm, operation, rc, interval=0):
    key = f"1:1:{rc}:00000000-0000-0000-0000-000000000000"
    name = f"{vm}_monitor_{interval}" if interval else f"{vm}_last_0"
    return (f'<lrm_rsc_op id="{name}" operation_key="{vm}_{operation}_{interval}" '
            f'operation="{operation}" transition-key="{key}" transition-magic="0:{rc};{key}" '
            f'call-id="{2 if interval else 1}" rc-code="{rc}" op-status="0" '
            f'interval="{interval}" op-digest="{RECURRING if interval else ONCE}"/>')


def worked_s():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class Cluster:
    def __init__(self, args, directory):
        self.args, self.dir = args, directory
        groups = args.nodes // args.group
        self.nodes = {f"n{i:03}": i % groups for i in range(args.nodes)}
        self.vms = {f"vm{i:04}": i % groups for i in range(args.machines)}
        self.instances = {vm: [] for vm in self.vms}  # nodes, the oldest first
        self.promoted, self.ended = {}, set()
        self.lost, self.fenced, self.unprobed = set(), set(), set()
        self.seconds = []

    def node_xml(self, node):
        room = GUEST_GB * round(self.args.room * 2 * len(self.vms) / len(self.nodes))
        return (f'<node id="{node}" uname="{node}">' +
                pairs("instance_attributes", f"{node}-a", {"rack": self.nodes[node]}) +
                pairs("utilization", f"{node}-u", {"memory": room}) + "</node>")

    def clone_xml(self, vm):
        options = {"promotable": "true", "notify": "true", "interleave": "true", "clone-max": 2}
        return (f'<clone id="{vm}-clone">' + pairs("meta_attributes", f"{vm}-m", options) +
                f'<primitive id="{vm}" class="ocf" provider="remus" type="vm"><operations>'
                f'<op id="{vm}-p" name="monitor" interval="10s" role="Promoted"/>'
                f'<op id="{vm}-b" name="monitor" interval="11s" role="Unpromoted"/></operations>' +
                pairs("utilization", f"{vm}-u", {"memory": GUEST_GB}) + "</primitive></clone>")

    def rule_xml(self, vm):
        return (f'<rsc_location id="{vm}-l" rsc="{vm}-clone" resource-discovery="never">'
                f'<rule id="{vm}-r" score="-INFINITY"><expression id="{vm}-e" attribute="rack" '
                f'operation="ne" value="{self.vms[vm]}"/></rule></rsc_location>')

    def history(self, vm, node):
        if self.promoted.get(vm) == node and node in self.instances[vm]:
            results = result(vm, "promote", 0) + result(vm, "monitor", 8, 10000)
        elif node in self.instances[vm]:
            results = result(vm, "start", 0) + result(vm, "monitor", 0, 11000)
        else:
            results = result(vm, "monitor", 7)
        return (f'<lrm_resource id="{vm}" class="ocf" provider="remus" type="vm">{results}'
                "</lrm_resource>")

    def state_xml(self, node):
        here = [vm for vm, rack in self.vms.items()
                if rack == self.nodes[node] and node not in self.fenced | self.unprobed]
        scores = {f"master-{vm}": GUEST if self.instances[vm][0] == node else COPY
                  for vm in here if node in self.instances[vm]}
        state = ('in_ccm="false" crmd="offline" join="down"' if node in self.lost else
                 'in_ccm="true" crmd="online" join="member"')
        return (f'<node_state id="{node}" uname="{node}" {state} '
                f'expected="{"down" if node in self.fenced else "member"}">'
                f'<transient_attributes id="{node}">' +
                pairs("instance_attributes", f"{node}-s", scores) +
                f'</transient_attributes><lrm id="{node}"><lrm_resources>' +
                "".join(self.history(vm, node) for vm in here) +
                "</lrm_resources></lrm></node_state>")

    def cib(self):
        return "".join([
            '<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.2" admin_epoch="0" '
            'epoch="1" num_updates="0" have-quorum="1"><configuration><crm_config>',
            pairs("cluster_property_set", "options", {"placement-strategy": self.args.strategy}),
            "</crm_config><nodes>", *map(self.node_xml, self.nodes), "</nodes><resources>",
            '<primitive id="power" class="stonith" type="fence_dummy"/>',
            *map(self.clone_xml, self.vms), "</resources><constraints>",
            *map(self.rule_xml, self.vms), "</constraints></configuration><status>",
            *map(self.state_xml, self.nodes), "</status></cib>"])

    def decide(self):
        """{operation: [(vm, node)]} of the next transition."""
        cib, graph = self.dir / "cib.xml", self.dir / "graph.xml"
        cib.write_text(self.cib())
        begin = worked_s()
        subprocess.run(["crm_simulate", "-QR", "-x", cib, "-G", graph], check=True,
                       stdout=subprocess.DEVNULL, timeout=1800)
        self.seconds.append(worked_s() - begin)
        actions = collections.defaultdict(list)
        for op in ET.parse(graph).iterfind("synapse/action_set/rsc_op"):
            vm = op.find("primitive").get("id").split(":")[0]
            if vm in self.vms:
                actions[op.get("operation")].append((vm, op.get("on_node")))
        return actions

    def transition(self):
        actions = self.decide()
        stops = set(actions["stop"])
        for vm, nodes in self.instances.items():
            nodes[:] = [n for n in nodes if n not in self.lost and (vm, n) not in stops]
            if vm in self.promoted and not nodes:
                self.ended.add(vm)
        for vm, node in actions["start"]:
            self.instances[vm].append(node)
        for vm, node in actions["promote"]:
            self.promoted[vm] = node
        self.fenced, self.unprobed = set(self.lost), set()
        return actions

    def heal(self):
        actions = self.transition()
        for vm, nodes in self.instances.items():
            if vm not in self.ended and self.promoted.get(vm) not in nodes[:1]:
                sys.exit(f"{vm}: on {nodes}, promoted on {self.promoted.get(vm)}")
        return actions

    def lose(self, node):
        hit = sum(node in nodes for nodes in self.instances.values())
        self.lost.add(node)
        actions = self.heal()
        to = collections.Counter(n for _, n in actions["start"])
        return {"hit": hit, "moved_gb": GUEST_GB * len(actions["start"]),
                "most_gb": GUEST_GB * max(to.values(), default=0),
                "others": len(actions["stop"]), "actions": sum(map(len, actions.values()))}

    def all_return(self):
        self.unprobed, self.lost, self.fenced = self.lost, set(), set()
        return GUEST_GB * len(self.heal()["start"])


def measure(cluster):
    cluster.transition()  # starts them; scores come with that
    cluster.heal()
    cluster.seconds.clear()
    rack = [n for n, r in cluster.nodes.items() if r == 0]
    losses = [cluster.lose(n) for n in rack[:cluster.args.losses]]
    words = {k: statistics.median(loss[k] for loss in losses) for k in losses[0]}
    words["others"] = sum(loss["others"] for loss in losses)
    words["seconds"] = statistics.median(cluster.seconds)
    words["bare"] = sum(len(nodes) == 1 for nodes in cluster.instances.values())
    words["back_gb"] = cluster.all_return()
    words["ended"] = len(cluster.ended)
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
    args = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_AS, (8 << 30, 8 << 30))
    with tempfile.TemporaryDirectory() as directory:
        words = measure(Cluster(args, pathlib.Path(directory)))
    print(*(f"{k}={v:g}" for k, v in words.items()))


if __name__ == "__main__":
    main()
