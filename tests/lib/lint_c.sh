#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lint_c.sh - clang-format and clang-tidy on the C files that older_files does not list.
#
#   lint_c.sh format [FILE...]              format them, in place      (make format)
#   lint_c.sh check-format [FILE...]        fail unless they are formatted
#   lint_c.sh tidy [FILE...] -- FLAG...     clang-tidy, with a compiler's flags  (make tidy)
#
# A FILE is named from the top of the sources; without one, all are checked.  The flags are
# valid in the current directory.  A header is checked as a file of its own, so it has to
# include what it uses.  CLANG_FORMAT and CLANG_TIDY name the programs: both are version 22 by
# default, because other versions format differently and have other checks.  LINT_CACHE
# names a directory in which tidy notes what has passed, to skip it until an input changes.
set -euo pipefail
export LC_ALL=C

top=$(cd "$(dirname "$0")/../.." && pwd)
: "${CLANG_FORMAT:=clang-format-22}" "${CLANG_TIDY:=clang-tidy-22}"
# The steps after which the analyzer leaves a function.  Its own limit, 225000, takes three
# times as long: `make tidy TIDY_NODES=225000`.
: "${TIDY_NODES:=30000}"

# The calls of the C library whose failure matters, beyond those that clang-tidy knows.
LIBC_CHECKED="accept accept4 asprintf chdir chmod chown chroot dup dup2 dup3 epoll_create1
	epoll_ctl eventfd eventfd_read eventfd_write fallocate fchdir fchmod fchown fcntl fdatasync
	flock fork fstat fstatat fstatfs fstatvfs fsync ftruncate getline getrandom getsockname
	getsockopt inotify_add_watch ioctl link linkat listen lseek lstat madvise memfd_create mkdir
	mkdirat mkdtemp mkostemp mkstemp mlock mlockall mount mprotect msync open pipe pipe2 poll
	posix_fallocate posix_memalign ppoll prctl pread preadv pthread_create pwrite pwritev read
	readlinkat readv realpath recv recvfrom renameat renameat2 send sendmsg sendto setgid
	setgroups setns setresgid setresuid setrlimit setsockopt setuid sigaction socket socketpair
	stat statfs statvfs statx symlink sync_file_range syncfs timerfd_settime truncate unshare
	vasprintf write writev"
# Of cert-err33-c's list.  Their result is the length of a text, or an error that stays with the
# stream until fflush() or fclose(), which are checked.
UNCHECKED="fprintf fputc fputs putc snprintf vfprintf vsnprintf"
# It returns its argument.
UNCHECKED+=" set_err"

die() {
	echo "lint_c.sh: $*" >&2
	exit 2
}

all_files() { (cd "$top" && find src fence agents tests -name '*.[ch]' | sort); }
older_files() { grep -v '^#' "$top/tests/lib/older_files" | sort; }

# The project's functions that return an int or an ssize_t: 0, a count or a descriptor, or
# -errno.  A static one counts in its own file alone, so that its name stays free elsewhere.
functions_in() { # FILE...
	sed -nE 's/^(static )?(inline )?(int|ssize_t) ([a-z_0-9]+)\(.*/\4/p' "$@"
}

# What clang-tidy checks by default, and would forget when it is given a list.
default_functions() { # CHECK
	"$CLANG_TIDY" --config="{Checks: '-*,$1'}" --dump-config |
		sed -n "s/^ *$1.CheckedFunctions: '\(.*\)'/\1/p" | tr ';' '\n' |
		sed -n 's/^^::\([a-z_0-9]*\)\$$/\1/p'
}

checked_functions() {
	local headers
	mapfile -t headers < <(all_files | grep '\.h$')
	{
		default_functions bugprone-unused-return-value
		default_functions cert-err33-c
		xargs -n 1 <<<"$LIBC_CHECKED"
		(cd "$top" && functions_in "${headers[@]}")
	} | grep -vxFf <(xargs -n 1 <<<"$UNCHECKED") | sort -u
}

# The analyzer follows a call into an older header, and reports there.  Such a finding is left
# out, with its notes.  The compiler's errors are kept: they leave a file unchecked.
without_older() {
	local line path keep=1
	while IFS= read -r line; do
		if [[ $line =~ ^(.+):[0-9]+:[0-9]+:\ error:\  ]]; then
			path=$(realpath -m --relative-to="$top" "${BASH_REMATCH[1]}")
			keep=1
			[[ $line == *'[clang-diagnostic-error]' ]] ||
				! grep -qxF "$path" "$top/tests/lib/older_files" || keep=
		fi
		[[ -z $keep || $line == *' generated.' ]] || printf '%s\n' "$line"
	done
}

tidy_file() { # FLAG... FILE
	local file=$top/${*: -1} names said rc=0
	# The check takes regular expressions.  The analyzer does not know C23's form of va_start(), and
	# would take each va_list for uninitialized.
	names=$({ echo "$CHECKED"; functions_in "$file"; } | sed 's/.*/^&$/' | paste -sd ';')
	said=$("$CLANG_TIDY" --quiet --config="{InheritParentConfig: true, CheckOptions: {
		bugprone-unused-return-value.AllowCastToVoid: true,
		bugprone-unused-return-value.CheckedFunctions: '$names'}}" \
		"$file" -- -xc -Xclang -analyzer-config -Xclang "max-nodes=$TIDY_NODES" \
		-D__builtin_c23_va_start=__builtin_va_start \
		"${@:1:$#-1}" 2>&1) || rc=$?
	[ "$rc" -ne 0 ] || return 0
	if [ "$rc" -eq 1 ] && [[ $said == *': error: '* ]]; then # and not a crash
		said=$(without_older <<<"$said")
		[ -n "$said" ] || return 0
	fi
	# In one piece, as several files are checked in parallel.
	printf '%s\n' "${said:-$file: $CLANG_TIDY failed with status $rc}"
	return 1
}

tidy_one() { # FLAG... "KEY FILE"
	local job=${*: -1}
	tidy_file "${@:1:$#-1}" "${job#* }" || return
	[ -z "${LINT_CACHE:-}" ] || : >"$LINT_CACHE/${job%% *}"
}

# All that a verdict depends on, but for the file and the project's headers.
tidy_inputs() { # FLAG...
	local flags=${*//"$top"/TOP}
	echo "${flags//"$PWD"/BUILD} $TIDY_NODES ${LINT_TOOLS:?is the digest of the tools}"
	"$CLANG_TIDY" --version
	find . -name '*.h' -print0 | sort -z | xargs -0r sha256sum # config.h
	cd "$top"
	find . -path './build*' -prune -o -name .clang-tidy -print0 | sort -z | xargs -0r sha256sum
	cat tests/lib/{lint_c.sh,lint_keys.py,older_files}
}

# KEY FILE for each file that has to be checked.
tidy_jobs() { # FLAG...
	local key file
	if [ -z "${LINT_CACHE:-}" ]; then
		printf -- '- %s\n' "${files[@]}"
		return
	fi
	tidy_inputs "$@" | LINT_NAMES=$CHECKED python3 "$top/tests/lib/lint_keys.py" c "$top" "${files[@]}" |
		while read -r key file; do
			[ -e "$LINT_CACHE/$key" ] || echo "$key $file"
		done
}

action=${1:-}
shift || :
files=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
	[ -f "$top/$1" ] || die "no file $1 below $top"
	! grep -qxF "${1#./}" <(older_files) || die "$1 is in older_files, and keeps its form"
	files+=("$1")
	shift
done
shift || :
if [ ${#files[@]} -eq 0 ]; then
	# A later file of the same name would escape the checks.
	gone=$(comm -13 <(all_files) <(older_files) | xargs)
	[ -z "$gone" ] || die "rename or remove in tests/lib/older_files what is gone: $gone"
	mapfile -t files < <(comm -23 <(all_files) <(older_files))
fi

case $action in
format) cd "$top" && "$CLANG_FORMAT" -i "${files[@]}" ;;
check-format) cd "$top" && "$CLANG_FORMAT" --dry-run --Werror "${files[@]}" ;;
tidy)
	command -v "$CLANG_TIDY" >/dev/null || die "cannot find $CLANG_TIDY: install clang-tidy-22"
	CHECKED=$(checked_functions)
	export top CLANG_TIDY TIDY_NODES CHECKED
	export -f tidy_one tidy_file functions_in without_older
	tidy_jobs "$@" | xargs -r -d '\n' -n 1 -P "$(nproc)" bash -c 'tidy_one "$@"' tidy_one "$@"
	;;
*) die "usage: lint_c.sh format|check-format|tidy [FILE...] [-- FLAG...]" ;;
esac
