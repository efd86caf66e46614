# SPDX-License-Identifier: GPL-2.0-or-later
# agents/Makefile.inc - the resource agent, where Pacemaker looks for it.
#
# Its parts are installed as one file, which takes the place of the former one at once.
# Pacemaker calls the agent while an upgrade is under way; with parts of two versions, or
# without the file, monitor would fail, and the guest be ended.

AGENT_PARTS = \
	agents/vm-alarm.sh \
	agents/vm-alone.sh \
	agents/vm-clone.sh \
	agents/vm-cluster.sh \
	agents/vm-decide.sh \
	agents/vm-demote.sh \
	agents/vm-discard.sh \
	agents/vm-disks.sh \
	agents/vm-hold-leave.sh \
	agents/vm-hold.sh \
	agents/vm-leave.sh \
	agents/vm-metadata.sh \
	agents/vm-node.sh \
	agents/vm-on-fail.sh \
	agents/vm-pair.sh \
	agents/vm-parameters.sh \
	agents/vm-preserve.sh \
	agents/vm-previous.sh \
	agents/vm-protect.sh \
	agents/vm-renew.sh \
	agents/vm-shared.sh \
	agents/vm-shutdown.sh \
	agents/vm-stop.sh \
	agents/vm-takeover.sh \
	agents/vm-unit.sh
EXTRA_DIST += agents/vm $(AGENT_PARTS)

agentdir = $(ocfdir)/resource.d/remus
noinst_DATA = agents/whole
CLEANFILES += agents/whole

agents/whole: agents/vm $(AGENT_PARTS)
	$(AM_V_GEN)$(MKDIR_P) agents && $(AWK) -v parts='$(srcdir)/agents/' ' \
		/^\. "\$$REMUS_OCF_LIB\// { \
			part = $$2; gsub(/.*\/|"/, "", part); \
			while ((getline line < (parts part)) > 0) print line; \
			next \
		} \
		{ print }' '$(srcdir)/agents/vm' >$@.new && \
		chmod 755 $@.new && mv -f $@.new $@

# Pacemaker's alerts name it by its path.
dist_pkgdata_SCRIPTS = agents/remus-alert

install-exec-local: agents/whole
	$(MKDIR_P) '$(DESTDIR)$(agentdir)'
	$(INSTALL_SCRIPT) agents/whole '$(DESTDIR)$(agentdir)/.vm.new'
	mv -f '$(DESTDIR)$(agentdir)/.vm.new' '$(DESTDIR)$(agentdir)/vm'

uninstall-local:
	rm -f '$(DESTDIR)$(agentdir)/vm'
