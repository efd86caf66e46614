#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A host that has run out of inotify instances or of threads leaves no disk unwatched in silence.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
losetup -f >/dev/null 2>&1 || { echo "no loop device"; exit 77; }

begin "without inotify, the samples find a write to a volume"
forbidden=inotify_init1
pair_of_volumes
printf other | dd of="$dir/b/disk" bs=1 seek=$((3 << 20)) conv=notrunc,fsync status=none
until_matches b disks_condition changed
forbidden=

begin "without a thread for the paths the guest is not protected, until there is one"
"${CC:-gcc}" -shared -fPIC -o "$dir/no_threads.so" -x c - <<END || fail "cannot compile"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <unistd.h>
int pthread_create(void *a, void *b, void *c, void *d)
{
	int (*next)(void *, void *, void *, void *) = dlsym(RTLD_NEXT, "pthread_create");

	return access("$dir/no_threads", F_OK) == 0 ? EAGAIN : next(a, b, c, d);
}
END
fresh
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
touch "$dir/no_threads"
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$dir/no_threads.so up b
idle a b
boots a
run a protect
until_matches a unfit "^b: disks: cannot watch their paths"
[ "$(value a state)" != protected ] || fail "it is called protected"
rm "$dir/no_threads"
until_matches a state '^protected$'
