# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster in which crm_simulate schedules, and `remusctl decide leave` decides for the agent.

This module plays the nodes: it carries out each transition, and keeps track of every guest and
replica.  A sync completes only when the caller says so.
"""
import collections
import dataclasses
import json
import pathlib
import resource
import subprocess
import xml.etree.ElementTree as ET

# ocf_remus_vm(7), PROMOTION
ONLY_COPY, GUEST, REPLICA, BOOT, NEVER = 3000, 2000, 1000, 905, "-INFINITY"
# Pacemaker's digests of no parameters, and of a timeout of 20 s.
ONCE, RECURRING = "f2317cad3d54cec5d7d7aa7d0bf35cf8", "4811cef7f7f94e3a35a70be7916cb2fd"
PLAN = {"active": "active", "promoted": "promoted", "starts": "start", "stops": "stop",
        "promotes": "promote", "demotes": "demote"}


def pairs(tag, name, values):
    return (f'<{tag} id="{name}">' + "".join(
        f'<nvpair id="{name}-{i}" name="{k}" value="{v}"/>'
        for i, (k, v) in enumerate(values.items())) + f"</{tag}>")


def result(vm, operation, rc, interval=0, suffix="last_0"):
    expected = 0 if rc == 1 else rc
    key = f"1:1:{expected}:00000000-0000-0000-0000-000000000000"
    name = f"{vm}_monitor_{interval}" if interval else f"{vm}_{suffix}"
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
    standby: bool = False
    lost: bool = False
    fenced: bool = False
    probed: bool = True


@dataclasses.dataclass
class VM:
    name: str
    memory: int
    rack: int = 0
    options: dict = dataclasses.field(default_factory=dict)
    # As Pacemaker has it.
    instances: set = dataclasses.field(default_factory=set)
    promoted: str = ""
    blocked: tuple = ()  # (node, action)
    barred: set = dataclasses.field(default_factory=set)  # without an instance, scored -INFINITY
    # As it is.
    guest: str = ""
    replica: str = ""
    peer: str = ""  # of the replica: where its guest ran
    preserved: dict = dataclasses.field(default_factory=dict)  # node: "guest" or "replica"

    def lives(self):
        return bool(self.guest or self.replica or self.preserved)

    def is_disabled(self):
        return self.options.get("target-role") == "Stopped"

    def score(self, node):
        if node in self.preserved:
            return GUEST if self.preserved[node] == "guest" else REPLICA
        if node not in self.instances:
            return NEVER if node in self.barred else None
        if node == self.guest:
            return GUEST if self.replica else ONLY_COPY
        if node == self.replica:
            return REPLICA
        return NEVER if self.lives() else BOOT

    def history(self, node):
        if self.blocked[:1] == (node,):
            return "".join(result(self.name, self.blocked[1], 1, suffix=suffix)
                           for suffix in ("last_0", "last_failure_0"))
        if node not in self.instances:
            return result(self.name, "monitor", 7)
        if node == self.promoted:
            return result(self.name, "promote", 0) + result(self.name, "monitor", 8, 10000)
        return result(self.name, "start", 0) + result(self.name, "monitor", 0, 11000)

    def xml(self):
        name = self.name
        options = {"promotable": "true", "notify": "true", "interleave": "true", "clone-max": 2}
        block = (f'<op id="{name}-h" name="{self.blocked[1]}" interval="0s" on-fail="block"/>'
                 if self.blocked else "")
        return (f'<clone id="{name}-clone">' +
                pairs("meta_attributes", f"{name}-m", options | self.options) +
                f'<primitive id="{name}" class="ocf" provider="remus" type="vm"><operations>'
                f'<op id="{name}-p" name="monitor" interval="10s" role="Promoted"/>'
                f'<op id="{name}-b" name="monitor" interval="11s" role="Unpromoted"/>{block}'
                "</operations>" + pairs("utilization", f"{name}-u", {"memory": self.memory}) +
                "</primitive></clone>")


class Cluster:
    """`remusctl` None plays an agent that does whatever Pacemaker asks."""

    def __init__(self, scheduler, remusctl, directory):
        self.scheduler, self.remusctl, self.dir = scheduler, remusctl, pathlib.Path(directory)
        self.nodes, self.vms, self.constraints, self.properties = {}, {}, {}, {}
        self.counts = collections.Counter()
        self.seconds = []
        self.story = []

    def node_xml(self, node):
        attributes = {"rack": node.rack, "standby": str(node.standby).lower()}
        return (f'<node id="{node.name}" uname="{node.name}">' +
                pairs("instance_attributes", f"{node.name}-a", attributes) +
                pairs("utilization", f"{node.name}-u", {"memory": node.memory}) + "</node>")

    def state_xml(self, node):
        name = node.name
        here = [vm for vm in self.vms.values()
                if vm.rack == node.rack and node.probed and not node.fenced]
        scores = {f"master-{vm.name}": vm.score(name) for vm in here if vm.score(name)}
        for vm in (vm for vm in here if vm.blocked[:1] == (name,)):
            scores[f"fail-count-{vm.name}#{vm.blocked[1]}_0"] = 1
            scores[f"last-failure-{vm.name}#{vm.blocked[1]}_0"] = 1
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
        """{vm: [(operation, node, attributes)]} of the next transition."""
        cib, graph = self.dir / "cib.xml", self.dir / "graph.xml"
        cib.write_text(self.cib())
        begin = worked_s()
        subprocess.run([self.scheduler, "-QR", "-x", cib, "-G", graph], check=True,
                       stdout=subprocess.DEVNULL, timeout=1800)
        self.seconds.append(worked_s() - begin)
        actions = collections.defaultdict(list)
        for op in ET.parse(graph).iterfind("synapse/action_set/rsc_op"):
            vm = op.find("primitive").get("id").split(":")[0]
            if vm in self.vms:
                actions[vm].append((op.get("operation"), op.get("on_node"),
                                    op.find("attributes").attrib))
        return actions

    # ---- the agent ----

    def answer(self, vm, node, stop, attributes):
        """As agents/vm-leave.sh gathers the facts."""
        guest = node == vm.guest
        if not guest and node != vm.replica:
            return "end"
        if self.remusctl is None:
            return "hand-over" if vm.replica and not stop else "end"
        others = sorted(vm.instances - {node})
        peer = vm.peer if not guest else vm.replica or (others + ["nobody"])[0]
        facts = {"self": node, "peer": peer, "stop": stop, "guest": guest, "replica": not guest,
                 "protected": guest and bool(vm.replica), "alone": guest and not vm.replica,
                 "link_up": bool(vm.guest and others), "quorum": True, "leaving": "",
                 "order": "stop" if vm.is_disabled() else "",
                 "peer_replica": peer == vm.replica, "peer_guest": peer == vm.guest,
                 "peer_gone": peer in self.nodes and
                 (self.nodes[peer].lost or peer not in {*vm.instances, *vm.preserved})}
        facts |= {k: attributes[f"CRM_meta_notify_{v}_uname"] for k, v in PLAN.items()}
        words = [f"{k}={json.dumps(v) if isinstance(v, bool) else v}" for k, v in facts.items()]
        told = subprocess.run([self.remusctl, "--json", "decide", "leave", *words], check=True,
                              stdout=subprocess.PIPE)
        return json.loads(told.stdout)["answer"]

    def leave(self, vm, node, action, answer):
        """False: the action fails."""
        self.counts[answer] += 1
        self.story.append(f"{vm.name}: {action} on {node}: {answer}")
        if answer == "take-over":
            vm.guest, vm.replica = node, ""
        if answer in ("refuse", "take-over"):
            vm.blocked, vm.barred = (node, action), set(self.nodes) - vm.instances
            return False
        if answer == "shut-down":
            vm.replica = ""
        if answer == "preserve":
            vm.preserved[node] = "guest" if node == vm.guest else "replica"
        if answer != "stay" and node == vm.guest:
            vm.guest = ""
        if action == "stop":
            vm.instances.discard(node)
            vm.replica = "" if vm.replica == node else vm.replica
        vm.promoted = "" if vm.promoted == node else vm.promoted
        return True

    def start(self, vm, node):
        vm.instances.add(node)
        vm.barred.discard(node)
        kind = vm.preserved.pop(node, None)
        if kind:
            setattr(vm, kind, node)

    def promote(self, vm, node):
        self.story.append(f"{vm.name}: promote on {node}")
        if vm.guest not in ("", node) and (vm.promoted or vm.replica != node):
            self.counts["twice"] += 1
            self.story.append(f"{vm.name}: it runs on {vm.guest} too: {vm}")
        elif vm.lives() and node not in (vm.guest, vm.replica):
            self.counts["ended"] += 1  # a cold boot
        if vm.guest != node:
            vm.replica, vm.preserved = "", {}
        vm.guest = vm.promoted = node

    def carry_out(self, vm, actions):
        lived = vm.lives()
        for action in ("demote", "stop"):
            # The nodes act in parallel.
            answers = [(node, self.answer(vm, node, action == "stop", attributes))
                       for operation, node, attributes in actions if operation == action]
            if not all([self.leave(vm, node, action, answer) for node, answer in answers]):
                return
        if vm.is_disabled():
            vm.preserved = {}
        elif lived and not vm.lives():
            self.counts["ended"] += 1
        started = [node for operation, node, _ in actions if operation == "start"]
        for node in started:
            self.start(vm, node)
        for operation, node, _ in actions:
            # The score that a start sets ends the transition.
            if operation == "promote" and not (node in started and vm.score(node) == NEVER):
                self.promote(vm, node)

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
            if vm.blocked and vm.blocked[0] not in vm.instances:
                vm.blocked = ()
            self.carry_out(vm, actions[vm.name])
            for operation, node, _ in actions[vm.name]:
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

    def retry(self):
        """The agent cleans its refusals up, and the probe finds the guest."""
        held = [vm for vm in self.vms.values() if vm.blocked and vm.guest]
        for vm in held:
            vm.blocked, vm.promoted = (), vm.guest
        return bool(held)

    def sync(self):
        """All syncs complete.  False: none was under way."""
        syncing = [vm for vm in self.vms.values()
                   if vm.guest and not vm.replica and len(vm.instances) > 1]
        for vm in syncing:
            vm.replica, vm.peer = min(vm.instances - {vm.guest}), vm.guest
            vm.preserved = {}
        return bool(syncing)

    def heal(self):
        """As if the administrator waited."""
        done = self.settle()
        for turn in range(5):
            synced = self.sync()
            # Every refusal is tried again once, and then after each change.
            retried = (synced or turn == 0) and self.retry()
            if not synced and not retried:
                break
            for operation, nodes in self.settle().items():
                done[operation] += nodes
        return done

    def lose(self, name):
        self.nodes[name].lost = True
        for vm in self.vms.values():
            vm.guest = "" if vm.guest == name else vm.guest
            vm.replica = "" if vm.replica == name else vm.replica
            vm.preserved.pop(name, None)

    def bring_back(self, name):
        node = self.nodes[name]
        node.lost = node.fenced = node.probed = False
