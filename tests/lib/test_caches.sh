#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# test_caches.sh - the kept build, images and the lint's cache save work, and hide no change of an input.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
. "$here/assert.sh"
. "$here/archive.sh"
. "$here/build.sh"
. "$here/build_tree.sh"
tmp=
make_tmp tmp
project=$TOP_DIR
TOP_DIR=$tmp/top BUILD_TREE=$tmp/tree
mkdir -p "$TOP_DIR"/{src/lib,fence,agents,tests/lib} "$tmp/passed" "$tmp/objects"
cp "$project/src/version-suffix" "$TOP_DIR/src/"
cp "$here"/lint_{c.sh,keys.py} "$TOP_DIR/tests/lib/"
cd "$TOP_DIR"
printf '#!/bin/sh\n' | install /dev/stdin autogen.sh
echo "# none" >tests/lib/older_files
echo "src/old.c" >>tests/lib/older_files
: >src/old.c
echo '#include "outer.h"' >src/user.c
echo '#include <lib/inner.h>' >src/outer.h
echo '/* nothing */' >src/lib/inner.h
printf '%s\n' 'void work(void);' 'void caller(void) { work(); }' >src/other.c
echo '. "$here/second.sh"' >first.sh
echo 'true && source ./third.sh' >second.sh
: >third.sh

log "a kept tree gets each change, with a new time"
copy=$BUILD_TREE/src
refreshed() {
	build_tree_refresh || fail "the tree is not refreshed"
	diff -r -x .commit -x build "$TOP_DIR" "$copy" || fail "the copy differs"
}
refreshed
mkdir "$copy/build"
touch -d '1 hour ago' "$copy/build" "$copy"/src/*.c
echo '/* edited */' >>src/other.c
touch -d 2001-01-01 src/other.c
: >added.txt
chmod +x third.sh
refreshed
[ "$copy/src/other.c" -nt "$copy/build" ] || fail "make would miss an edit with an old time"
[ ! "$copy/src/user.c" -nt "$copy/build" ] || fail "make would rebuild an unchanged file"
[ -x "$copy/third.sh" ] || fail "a new mode is not copied"
rm added.txt
refreshed
[ -d "$copy/build" ] || fail "the build is not kept"

log "a commit alone changes nothing in it"
BUILD_TREE_IS_KEPT=1 refreshed
touch -d '2 hours ago' "$copy/.commit"
echo +git20270102030405.1234567 >.commit
BUILD_TREE_IS_KEPT=1 refreshed
[ "$copy/.commit" -ot "$copy/build" ] || fail "make would relink for the version"

log "what make would miss removes the builds"
for change in ': >src/lib/outer.h' 'rm src/lib/outer.h' 'echo "X = 1" >>src/Makefile.inc' \
	'export CPPFLAGS=-DX' 'rm "$BUILD_TREE/shape"'; do
	mkdir -p "$copy/build" "$BUILD_TREE/sanitized-build"
	eval "$change"
	refreshed
	[[ ! -e $copy/build && ! -e $BUILD_TREE/sanitized-build ]] || fail "the builds survive $change"
done

log "two runs that want an image at once make it once"
images=$tmp/images
cache_dir() { echo "$images"; }
mkdir -p "$images/image.tmp.interrupted"
both_want_it() {
	[ "$(wc -l <"$images/made")" = 2 ] ||
		grep -q -- "-> FLOCK .*:$(stat -c %i "$images/image.lock") " /proc/locks
}
make_image() {
	echo >>"$images/made"
	wait_until 60 both_want_it
	install -D /dev/null "$1/out/disk"
}
gets_image() {
	local image
	archive_cached image image 1 make_image
	[ -e "$image/disk" ]
}
gets_image &
first=$!
gets_image &
wait $! && wait "$first" || fail "a run has no image"
[ "$(wc -l <"$images/made")" = 1 ] || fail "it is made twice"
[ ! -e "$images/image.tmp.interrupted" ] || fail "an interrupted run's files stay"

log "a script's key follows what it sources"
key() { python3 "$here/lint_keys.py" sh "$TOP_DIR" first.sh <<<"$1"; }
before=$(key v1)
[ "$(key v2)" != "$before" ] || fail "the key ignores the linter's version"
: >unrelated.sh
[ "$(key v1)" = "$before" ] || fail "the key depends on an unrelated file"
echo 'x=1' >third.sh
[ "$(key v1)" != "$before" ] || fail "the key ignores a file that is sourced indirectly"

log "clang-tidy sees a file again when an input has changed, and until it passes"
command -v clang-tidy-22 >/dev/null || { echo "skipped clang-tidy: no clang-tidy-22"; exit 0; }
install /dev/stdin "$tmp/tidy" <<END
#!/bin/sh
[ "\$1" != --quiet ] || echo "\${3##*/}" >>"$tmp/seen"
exec clang-tidy-22 "\$@"
END
echo "{Checks: '-*,bugprone-unused-return-value', WarningsAsErrors: '*'}" >.clang-tidy
tidy_sees() { # STATUS FILES [FLAG...]
	: >"$tmp/seen"
	cd "$tmp/objects"
	LINT_CACHE=$tmp/passed LINT_TOOLS=1 CLANG_TIDY=$tmp/tidy exits "$1" \
		"$TOP_DIR/tests/lib/lint_c.sh" tidy src/user.c src/other.c -- "-I$TOP_DIR/src" "${@:3}"
	cd "$TOP_DIR"
	[ "$(sort "$tmp/seen" | xargs)" = "$2" ] || fail "it saw '$(xargs <"$tmp/seen")', not '$2'"
}
tidy_sees 0 "other.c user.c"
tidy_sees 0 ""
echo 'no C' >src/lib/inner.h
tidy_sees 123 user.c
tidy_sees 123 user.c
echo 'int unrelated(void);' >src/lib/inner.h
tidy_sees 0 user.c
echo 'int work(void);' >src/lib/inner.h # its result must now be used, wherever it is called
tidy_sees 0 "other.c user.c"
tidy_sees 0 "other.c user.c" -DX
for input in "$tmp/objects/config.h" .clang-tidy; do
	echo >>"$input"
	tidy_sees 0 "other.c user.c"
done
