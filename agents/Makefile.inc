# SPDX-License-Identifier: GPL-2.0-or-later
# agents/Makefile.inc - the resource agent, where Pacemaker looks for it.

EXTRA_DIST += agents/vm
agentdir = $(ocfdir)/resource.d/remus

# Pacemaker's alerts name it by its path.
dist_pkgdata_SCRIPTS = agents/remus-alert src/test-guest

# Pacemaker calls the agent while an upgrade is under way, so each file takes the place of the former
# one at once, and the program comes first.
install-exec-local: src/remus-agent$(EXEEXT)
	$(MKDIR_P) '$(DESTDIR)$(pkglibdir)' '$(DESTDIR)$(agentdir)'
	$(INSTALL_PROGRAM_ENV) $(INSTALL_PROGRAM) src/remus-agent$(EXEEXT) \
		'$(DESTDIR)$(pkglibdir)/.remus-agent.new'
	mv -f '$(DESTDIR)$(pkglibdir)/.remus-agent.new' '$(DESTDIR)$(pkglibdir)/remus-agent'
	$(SED) 's|[@]pkglibdir@|$(pkglibdir)|' '$(srcdir)/agents/vm' >'$(DESTDIR)$(agentdir)/.vm.new'
	chmod 755 '$(DESTDIR)$(agentdir)/.vm.new'
	mv -f '$(DESTDIR)$(agentdir)/.vm.new' '$(DESTDIR)$(agentdir)/vm'

uninstall-local:
	rm -f '$(DESTDIR)$(agentdir)/vm' '$(DESTDIR)$(pkglibdir)/remus-agent'
