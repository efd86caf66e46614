# SPDX-License-Identifier: GPL-2.0-or-later
# tests/sweep/Makefile.inc - the part "sweep" of tests/check runs it.

EXTRA_DIST += \
	tests/sweep/crashes.py \
	tests/sweep/delays.py \
	tests/sweep/doubles.py \
	tests/sweep/fault_preload.c \
	tests/sweep/faults.py \
	tests/sweep/guest.S \
	tests/sweep/guests.py \
	tests/sweep/judge.py \
	tests/sweep/node.py \
	tests/sweep/operations.py \
	tests/sweep/pair.py \
	tests/sweep/points.py \
	tests/sweep/run \
	tests/sweep/test_judge.py \
	tests/sweep/trial.py \
	tests/sweep/workers.py
