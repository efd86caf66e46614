# SPDX-License-Identifier: GPL-2.0-or-later
# tests/agents/Makefile.inc - the agents without a cluster.

AGENT_SH = \
	tests/agents/test_vm_agent.sh \
	tests/agents/test_vm_agent_states.sh \
	tests/agents/test_vm_changes.sh \
	tests/agents/test_vm_decide.sh \
	tests/agents/test_vm_forced_off.sh \
	tests/agents/test_vm_full.sh \
	tests/agents/test_vm_last_copy.sh \
	tests/agents/test_vm_last_writes.sh \
	tests/agents/test_vm_pair.sh \
	tests/agents/test_vm_preserve.sh \
	tests/agents/test_vm_protect_off.sh \
	tests/agents/test_vm_takeover.sh \
	tests/agents/test_vm_unfenced.sh \
	tests/agents/test_vm_unfit.sh
TESTS += $(AGENT_SH)
EXTRA_DIST += $(AGENT_SH) tests/agents/cluster_stubs.sh tests/agents/stage.sh \
	tests/agents/record_stored.sh tests/agents/stand_in.py \
	tests/agents/with_systemd.sh
