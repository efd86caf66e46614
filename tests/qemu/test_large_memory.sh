#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Freeing a large guest's memory takes many seconds.  remusd answers meanwhile, and reserves the next
# memory only afterwards.  A preloaded munmap() takes as long as the test wants.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

"${CC:-gcc}" -shared -fPIC -o "$dir/slow.so" -x c - <<END || fail "cannot compile"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>
extern char *program_invocation_short_name;
int munmap(void *at, size_t bytes)
{
	if (bytes >> 28 == 2 && strcmp(program_invocation_short_name, "remusd") == 0) {
		int fd = open("$dir/freeing", O_RDONLY);

		close(creat("$dir/begun", 0600));
		flock(fd, LOCK_SH);
		close(fd);
	}
	return syscall(SYS_munmap, at, bytes);
}
END
define tcg
sed -i 's/^memory.*/memory = 512M/' "$dir"/?/vm1.conf
: >"$dir/freeing"
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$dir/slow.so up a
eventually "a is ready" is_ready a
ctl a start vm1
counts a

exec {lock}>"$dir/freeing"
flock "$lock"
rm "$dir/begun"
: >"$dir/a.log"
ctl a demote vm1 --end {lock}>&- &
demote=$!
eventually "the memory is being freed" test -e "$dir/begun"
eventually "remusd goes on meanwhile" grep -q -- '-> preparing' "$dir/a.log"
has a role backup || fail "a does not answer"
! pgrep -P "${pid[a]}" -f share=on || fail "a second memory is reserved beside the first"
flock -u "$lock"
wait "$demote"
ctl a start vm1
counts a
