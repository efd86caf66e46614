# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-metadata.sh - the meta-data of ocf:remus:vm.

meta_data() {
	cat <<'END'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd" [
<!ATTLIST parameter reloadable (1|0) "0" unique-group CDATA #IMPLIED>
<!ATTLIST action name CDATA #REQUIRED>
]>
<resource-agent name="vm" version="1.0">
<version>1.1</version>
<longdesc lang="en">
A virtual machine that survives the loss of its host. remusd replicates its
memory, devices and disks to a second node, and holds its output until that
node has acknowledged the checkpoint. Promoted is the node where the
guest runs, Unpromoted the node that holds the last checkpoint. Create it
as a promotable clone with notify=true and interleave=true:

pcs resource create vm1 ocf:remus:vm config=/etc/remus/vm1.conf promotable notify=true interleave=true

Changing a parameter never stops the guest: interval, compression, cold_boot,
alone and reconnect_wait change at once. So do peers, port and authkey, with a
short pause. The others wait until the VM has been stopped. See ocf_remus_vm(7).
</longdesc>
<shortdesc lang="en">Replicated virtual machine (Remus)</shortdesc>
<parameters>

<parameter name="config" required="1" unique="1" unique-group="config" reloadable="1">
<longdesc lang="en">
Absolute path of the VM's configuration, remus.conf(5): NAME.conf, the same
file on all nodes. NAME is the VM's name. The names in its "node"
lines must be the cluster's node names.
</longdesc>
<shortdesc lang="en">VM configuration file</shortdesc>
<content type="string"/>
</parameter>

<parameter name="interval" reloadable="1">
<longdesc lang="en">
Time from one checkpoint to the next: a number of milliseconds, or with the unit
"ms" or "s", from 5ms to 10s, or auto. Overrides "interval" of the
configuration, whose default is 25ms.
</longdesc>
<shortdesc lang="en">Checkpoint interval</shortdesc>
<content type="string"/>
</parameter>

<parameter name="compression" reloadable="1">
<longdesc lang="en">
Page compression: "off", "fast", "tight", or "auto" ("on" means "auto").
Overrides "compression" of the configuration, whose default is "auto".
</longdesc>
<shortdesc lang="en">Compression of checkpoints</shortdesc>
<content type="string"/>
</parameter>

<parameter name="peers" reloadable="1">
<longdesc lang="en">
The replication address of each node, as a list of NODE=ADDRESS or
NODE=ADDRESS:PORT, such as "alpha=192.0.2.1 beta=192.0.2.2". Overrides the
"node" lines of the configuration.
</longdesc>
<shortdesc lang="en">Nodes and their replication addresses</shortdesc>
<content type="string"/>
</parameter>

<parameter name="port" reloadable="1">
<longdesc lang="en">
TCP port on which the VM's remusd listens on all nodes. Each VM needs
one of its own. Overrides the ports in "peers" and in the configuration; 7070 where
none is named.
</longdesc>
<shortdesc lang="en">Replication port</shortdesc>
<content type="integer"/>
</parameter>

<parameter name="authkey" reloadable="1">
<longdesc lang="en">
Absolute path of the key that authenticates the nodes. Overrides "key_file"
of the configuration.
</longdesc>
<shortdesc lang="en">Replication key file</shortdesc>
<content type="string"/>
</parameter>

<parameter name="gate" reloadable="1">
<longdesc lang="en">
The buffer that holds the guest's output until it is acknowledged: "relay" or "plug".
Overrides "gate" of the configuration, whose default is "relay".
</longdesc>
<shortdesc lang="en">Output gate</shortdesc>
<content type="string"/>
</parameter>

<parameter name="cold_boot" reloadable="1">
<longdesc lang="en">
When promote may boot the guest because there is no checkpoint to resume from:
"never"; "when-no-state": when it is known that no node runs the guest or holds
a checkpoint of it, and no other node had it more recently than this one; "always":
also on a node that is known not to have had it last. No value boots a
guest while another one may run. Default: when-no-state.
</longdesc>
<shortdesc lang="en">When to cold-boot the guest</shortdesc>
<content type="string" default="when-no-state"/>
</parameter>

<parameter name="alone" reloadable="1">
<longdesc lang="en">
What the guest does when its backup is lost. "run": as soon as the cluster has
stopped or fenced the backup, output is released without acknowledgements, and the
VM is not protected until the backup is back. "freeze": output waits until
a backup has caught up, however long that takes. Default: run.
</longdesc>
<shortdesc lang="en">Without a backup: run or freeze</shortdesc>
<content type="string" default="run"/>
</parameter>

<parameter name="witnesses" reloadable="1">
<longdesc lang="en">
The service's clients that decide which node may run the VM, each with a
remus-witness: NAME=URL, separated by spaces, such as
"w1=http://192.0.2.11:7071 w2=http://192.0.2.12:7071 w3=http://192.0.2.13:7071".
Overrides "arbiter" and the "witness" lines of the configuration. Default: as in the
configuration; without witnesses the cluster decides.
</longdesc>
<shortdesc lang="en">Witnesses and their URLs</shortdesc>
<content type="string"/>
</parameter>

<parameter name="witness_key" reloadable="1">
<longdesc lang="en">
Absolute path of the key that nodes and witnesses share. Overrides "witness_key"
of the configuration.
</longdesc>
<shortdesc lang="en">Witnesses' key file</shortdesc>
<content type="string"/>
</parameter>

<parameter name="reconnect_wait" reloadable="1">
<longdesc lang="en">
How many seconds output waits for a backup that cannot be reached although its
node is in the cluster, such as when only the replication link is down. Then the
cluster is asked to restart the backup's instance, which is the proof that lets
the guest continue without it. Only with alone=run. Default: 5.
</longdesc>
<shortdesc lang="en">Seconds to wait for an unreachable backup</shortdesc>
<content type="integer" default="5"/>
</parameter>

</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" timeout="20s" interval="10s" depth="0" role="Promoted"/>
<action name="monitor" timeout="20s" interval="11s" depth="0" role="Unpromoted"/>
<action name="promote" timeout="60s"/>
<action name="demote" timeout="60s"/>
<action name="notify" timeout="30s"/>
<action name="reload-agent" timeout="20s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
END
}
