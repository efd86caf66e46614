# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a sample of the sweep: remusd's calls fail or wait, its helpers are stopped or killed, and pairs of these
# when: all

packages_need lab
t_gcc_build || exit 1
t_run "the judge" python3 -B "$SRC/tests/sweep/test_judge.py" "$GCC_BUILD" || :
times=$((${CHECK_LONG:-0} ? 4 : 1))
t_run "fake guest" "$SRC/tests/sweep/run" --build "$GCC_BUILD" --seed "$CHECK_SEED" --sample $((80 * times)) \
	--pairs $((50 * times)) replicated shared || :
t_last_line
t_run QEMU "$SRC/tests/sweep/run" --build "$GCC_BUILD" --seed "$CHECK_SEED" --sample $((20 * times)) qemu/move || :
t_last_line
t_run "points that have found faults" "$SRC/tests/sweep/run" --build "$GCC_BUILD" \
	'shared/move/backup/*/store-kill' 'shared/keep-alone/primary/*/store-kill' \
	'shared/move/*/epoll_ctl@*/once' 'shared/status/*/sendmsg@*' \
	'qemu/resize/*/malloc@node_name,*/once' 'replicated/keep-alone/*/epoll_ctl@watch_tap*' \
	'qemu/disk/*/statx@*/once' 'qemu/disk/*/sendmsg@*offer*/once' 'qemu/move/backup/fsync@*/crash' \
	'qemu/disk/backup/pread@*new_disk_is_equal*/crash' \
	'qemu/keep-last/backup/malloc@*qemu_files_keep*/while' \
	'qemu/move/*/malloc@*qemu_activate*/once' 'qemu/move/*/malloc@on_cpus*/once' \
	'shared/checkpoint/backup/*receiver_commit/store-kill+primary/sendmsg@*primary_disks_got*/store-kill' || :
t_last_line
t_run "slow file systems" "$SRC/tests/sweep/run" --build "$GCC_BUILD" --sample 12 \
	'witness/takeover/*/fdatasync@*/delay' 'witness/move/*/fdatasync@*/delay' \
	'witness/checkpoint/*/stat@*/delay' 'witness/apply/primary/open@*/delay' \
	'witness/witnesses/*/open@*/delay' 'qemu/boot/*/stat@*/delay' 'qemu/keep/*/stat@*/delay' || :
t_last_line
