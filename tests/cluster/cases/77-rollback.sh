# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2153 # set by those who source it
#
# A host returns to a snapshot that was taken while it ran.  The stage is that of 77-authority.sh.

disk_times() { find "$(host_dir "$1" lib)"/vm1.{img,disks} -printf '%p %T@\n'; } # NODE

# A volume's snapshot is of one moment.  An image that is newer or older than its store's record would
# rightly count as changed by another program.
copied_at_one_moment() { # NODE
	local before
	before=$(disk_times "$1")
	rm -rf "$LAB_DIR/snapshot"
	mkdir "$LAB_DIR/snapshot"
	cp -a --sparse=always "$(host_dir "$1" lib)" "$LAB_DIR/snapshot/lib" &&
		[ "$(disk_times "$1")" = "$before" ]
}

host_snapshot() { wait_for 60 "a snapshot of $1" copied_at_one_moment "$1"; } # NODE

# In place and with the former times, since a volume's snapshot keeps both inodes and mtimes.
host_roll_back() { # NODE
	say "$1 is rolled back"
	cp -a --sparse=always "$LAB_DIR/snapshot/lib/." "$(host_dir "$1" lib)"
}

rollbacks_seen() { quiet "$1" grep -c 'as after a rollback' /run/remus/vm1.store.log || :; } # NODE

# The nodes store what the other one has within half a second, and clear their bitmaps within three.
write_after_snapshot() { # NODE MARK
	wait_for 30 "an acknowledged write" mark_is_stored old
	host_snapshot "$1"
	wait_for 30 "an acknowledged write" mark_is_stored "$2"
	watch_start
	serves_for 5
	watch_end vm1 "$FIRST"
}

# the backup is rolled back, and returns after the spare has replaced it: a full resync (adopted)
case_a_rolled_back_spare() {
	local third=$SPARE before
	write_after_snapshot "$SECOND" "new$RANDOM"
	before=$(rollbacks_seen "$FIRST")
	node_shutdown "$SECOND"
	wait_for 120 "a replica on $SPARE" spare_has_replica
	host_roll_back "$SECOND"
	trio_reunite
	on "$FIRST" pcs node standby "$third"
	wait_for 150 "protection by $SECOND" protected_without "$third"
	[ "$(rollbacks_seen "$FIRST")" -gt "$before" ] || die "the rollback was not noticed"
	on "$FIRST" remusctl verify vm1 -t 300
	on "$FIRST" pcs node unstandby --all
	trio_settled
}

# all hosts lose power, and the primary is rolled back: its disks do not boot (adopted)
case_a_rolled_back_primary() {
	local mark=new$RANDOM n
	write_after_snapshot "$FIRST" "$mark"
	for n in "$SPARE" "$SECOND" "$FIRST"; do
		power_cut "$n"
	done
	host_roll_back "$FIRST"
	trio_reunite
	trio_settled
	mark_is "$mark"
}
