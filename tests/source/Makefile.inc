# SPDX-License-Identifier: GPL-2.0-or-later
# tests/source/Makefile.inc - they read sources and manuals, and run nothing that was compiled.

SOURCE_SH = \
	tests/source/test_one_door_agent.sh \
	tests/source/test_conformance.sh \
	tests/source/test_docs.sh \
	tests/source/test_hacking.sh \
	tests/source/test_layers.sh \
	tests/source/test_one_door.sh \
	tests/source/test_one_judge.sh \
	tests/source/test_one_of_each.sh \
	tests/source/test_purge.sh \
	tests/source/test_troubleshooting.sh \
	tests/source/test_version_build.sh
TESTS += $(SOURCE_SH)

EXTRA_DIST += $(SOURCE_SH) \
	tests/source/one_door.list \
	tests/source/one_door.py
