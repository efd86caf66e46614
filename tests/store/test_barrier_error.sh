#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A gate that cannot close an epoch costs the connection, not the guest (S10).
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

[ -w /dev/net/tun ] || { echo "no /dev/net/tun"; exit 77; }
"${CC:-gcc}" -shared -fPIC -o "$dir/broken.so" -x c - <<END || fail "cannot compile"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <unistd.h>
int recvmmsg(int fd, void *v, unsigned int n, int flags, void *t)
{
	int (*next)(int, void *, unsigned int, int, void *) = dlsym(RTLD_NEXT, "recvmmsg");

	if (access("$dir/broken", F_OK) != 0)
		return next(fd, v, n, flags, t);
	errno = ENOMEM;
	return -1;
}
END

begin "the only copy keeps running, and is protected once the gate works"
fresh "nic = tap0" "gate = relay"
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$dir/broken.so up a
idle a b
boots a
touch "$dir/broken"
run a protect
eventually "the barrier fails" grep -q "the gate cannot close an epoch" "$dir/a.log"
[ "$(value a state)" != failed ] || fail "the only copy was killed"
writes a 1
eventually "the write reaches the disk" has a 1
rm "$dir/broken"
until_matches a state '^protected$'
same

begin "so does a protected guest"
failures() { grep -c "the gate cannot close an epoch" "$dir/a.log"; }
has_failed_again() { [ "$(failures)" -gt "$before" ]; }
before=$(failures)
touch "$dir/broken"
eventually "the barrier fails" has_failed_again
rm "$dir/broken"
writes a 2
until_matches a state '^protected$'
same
