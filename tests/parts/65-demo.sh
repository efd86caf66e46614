# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tests/demo, with a cluster and without one
# when: all
# runs: beside

# The others are cases of the parts cluster and e2e.
ways=(--kill=host "--plain --kill=host")
[ -z "${CHECK_LONG:-}" ] || ways+=(--kill=link --kill=remusd "--plain --kill=link")
for words in "${ways[@]}"; do
	# shellcheck disable=SC2086 # words
	t_run "demo $words" "$SRC/tests/demo" --seconds 8 $words || continue
	t_last_line
done
