# SPDX-License-Identifier: GPL-2.0-or-later
"""What Pacemaker's scheduler does with many machines when nodes are lost and come back.

The nodes carry out every plan.  The agent's refusals are not played: tests/sim/agent has those.
The program prints KEY=VALUE words.
"""
import argparse
import collections
import dataclasses
import pathlib
import resource
import statistics
import subprocess
import tempfile
import xml.etree.ElementTree as ET

# ocf_remus_vm(7), PROMOTION
ONLY_COPY, GUEST, REPLICA, BOOT, NEVER = 3000, 2000, 1000, 905, "-INFINITY"
# Pacemaker's digests of no parameters, and of a timeout of 20 s.
ONCE, RECURRING = "f2317cad3d54cec5d7d7aa7d0bf35cf8", "4811cef7f7f94e3a35a70be7916cb2fd"
GUEST_GB = 4


def pairs(tag, name, values):
    return (f'<{tag} id="{name}">' + "".join(
        f'<nvpair id="{name}-{i}" name="{k}" value="{v}"/>'
        for i, (k, v) in enumerate(values.items())) + f"</{tag}>")


def result(vm, operation, rc, interval=0):
    key = f"1:1:{rc}:00000000-0000-0000-0000-000000000000"
    name = f"{vm}_monitor_{interval}" if interval else f"{vm}_last_0"
    return (f'<lrm_rsc_op id="{name}" operation_key="{vm}_{operation}_{interval}" '
            f'operation="{operation}" transition-key="{key}" transition-magic="0:{rc};{key}" '
            f'call-id="{2 if interval else 1}" rc-code="{rc}" op-status="0" last-rc-change="1" '
            f'interval="{interval}" op-digest="{RECURRING if interval else ONCE}"/>')


def worked_s():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


@dataclasses.dataclass
class Node:
    name: str
    memory: int
    rack: int = 0
    lost: bool = False
    fenced: bool = False
    probed: bool = True


@dataclasses.dataclass
class VM:
    name: str
    memory: int
    rack: int = 0
    # As Pacemaker has it.
    instances: set = dataclasses.field(default_factory=set)
    promoted: str = ""
    # As it is.
    guest: str = ""
    replica: str = ""

    def lives(self):
        return bool(self.guest or self.replica)

    def score(self, node):
        if node not in self.instances:
            return None
        if node == self.guest:
            return GUEST if self.replica else ONLY_COPY
        if node == self.replica:
            return REPLICA
        return NEVER if self.lives() else BOOT

    def history(self, node):
        if node not in self.instances:
            return result(self.name, "monitor", 7)
        if node == self.promoted:
            return result(self.name, "promote", 0) + result(self.name, "monitor", 8, 10000)
        return result(self.name, "start", 0) + result(self.name, "monitor", 0, 11000)

    def xml(self):
        name = self.name
        options = {"promotable": "true", "notify": "true", "interleave": "true", "clone-max": 2}
        return (f'<clone id="{name}-clone">' +
                pairs("meta_attributes", f"{name}-m", options) +
                f'<primitive id="{name}" class="ocf" provider="remus" type="vm"><operations>'
                f'<op id="{name}-p" name="monitor" interval="10s" role="Promoted"/>'
                f'<op id="{name}-b" name="monitor" interval="11s" role="Unpromoted"/>'
                "</operations>" + pairs("utilization", f"{name}-u", {"memory": self.memory}) +
                "</primitive></clone>")


class Cluster:
    def __init__(self, directory):
        self.dir = pathlib.Path(directory)
        self.nodes, self.vms, self.constraints, self.properties = {}, {}, {}, {}
        self.evicted = 0
        self.seconds = []

    def node_xml(self, node):
        attributes = {"rack": node.rack}
        return (f'<node id="{node.name}" uname="{node.name}">' +
                pairs("instance_attributes", f"{node.name}-a", attributes) +
                pairs("utilization", f"{node.name}-u", {"memory": node.memory}) + "</node>")

    def state_xml(self, node):
        name = node.name
        here = [vm for vm in self.vms.values()
                if vm.rack == node.rack and node.probed and not node.fenced]
        scores = {f"master-{vm.name}": vm.score(name) for vm in here if vm.score(name)}
        state = ('in_ccm="false" crmd="offline" join="down"' if node.lost else
                 'in_ccm="true" crmd="online" join="member"')
        return (f'<node_state id="{name}" uname="{name}" {state} '
                f'expected="{"down" if node.fenced else "member"}">'
                f'<transient_attributes id="{name}">' +
                pairs("instance_attributes", f"{name}-s", scores) +
                f'</transient_attributes><lrm id="{name}"><lrm_resources>' +
                "".join(f'<lrm_resource id="{vm.name}" class="ocf" provider="remus" type="vm">'
                        f"{vm.history(name)}</lrm_resource>" for vm in here) +
                "</lrm_resources></lrm></node_state>")

    def cib(self):
        return "".join([
            '<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.2" admin_epoch="0" '
            'epoch="1" num_updates="0" have-quorum="1"><configuration><crm_config>',
            pairs("cluster_property_set", "options", self.properties),
            "</crm_config><nodes>", *map(self.node_xml, self.nodes.values()), "</nodes><resources>",
            '<primitive id="power" class="stonith" type="fence_dummy"/>',
            *(vm.xml() for vm in self.vms.values()), "</resources><constraints>",
            *self.constraints.values(), "</constraints></configuration><status>",
            *map(self.state_xml, self.nodes.values()), "</status></cib>"])

    def schedule(self):
        """{vm: [(operation, node)]} of the next transition."""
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
                actions[vm].append((op.get("operation"), op.get("on_node")))
        return actions

    def carry_out(self, vm, actions):
        nodes = collections.defaultdict(set)
        for operation, node in actions:
            nodes[operation].add(node)
        lived = vm.lives()
        if vm.promoted in nodes["demote"]:
            vm.guest = vm.promoted = ""
        if vm.replica in nodes["stop"]:
            vm.replica = ""
        self.evicted += lived and not vm.lives()
        vm.instances = (vm.instances - nodes["stop"]) | nodes["start"]
        for node in nodes["promote"]:
            # The score that a start sets ends the transition.
            if node not in nodes["start"] or vm.score(node) != NEVER:
                vm.guest, vm.promoted, vm.replica = node, node, ""

    # ---- events ----

    def transition(self):
        """{operation: [node]}"""
        actions = self.schedule()
        for node in self.nodes.values():
            node.fenced, node.probed = node.lost, True
        done = collections.defaultdict(list)
        for vm in self.vms.values():
            vm.instances = {n for n in vm.instances if not self.nodes[n].lost}
            if vm.promoted not in vm.instances:
                vm.promoted = ""
            self.carry_out(vm, actions[vm.name])
            for operation, node in actions[vm.name]:
                done[operation].append(node)
        return done

    def settle(self):
        """Transitions until no instance changes, or Pacemaker goes in circles."""
        done = collections.defaultdict(list)
        for _ in range(12):
            step = self.transition()
            for operation, nodes in step.items():
                done[operation] += nodes
            if not any(step[k] for k in ("demote", "stop", "start", "promote")):
                break
        return done

    def sync(self):
        """All syncs complete.  False: none was under way."""
        syncing = [vm for vm in self.vms.values()
                   if vm.guest and not vm.replica and len(vm.instances) > 1]
        for vm in syncing:
            vm.replica = min(vm.instances - {vm.guest})
        return bool(syncing)

    def heal(self):
        """As if the administrator waited."""
        done = self.settle()
        for _ in range(5):
            if not self.sync():
                break
            for operation, nodes in self.settle().items():
                done[operation] += nodes
        return done

    def lose(self, name):
        self.nodes[name].lost = True
        for vm in self.vms.values():
            vm.guest = "" if vm.guest == name else vm.guest
            vm.replica = "" if vm.replica == name else vm.replica

    def bring_back(self, name):
        node = self.nodes[name]
        node.lost = node.fenced = node.probed = False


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
    words["back_gb"] = GUEST_GB * len(cluster.heal()["start"])
    words["evicted"] = cluster.evicted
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
        cluster = Cluster(directory)
        fill(cluster, args)
        words = measure(cluster, args)
    print(*(f"{k}={v:g}" for k, v in words.items()))


if __name__ == "__main__":
    main()
