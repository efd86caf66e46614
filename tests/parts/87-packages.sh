# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# packages: built, looked at by lintian and rpmlint, and installed in a fresh Debian 12 and 13
# when: all

# shellcheck source=/dev/null
. "$SRC/tests/lib/trixie.sh"
packages_need xen deb rpm
export TRIXIE_SHARE=$CHECK_DIR DEBEMAIL=remus-ha@example.org

deb() { # DIR: built there, into DIR/deb
	make -s -C "$1" deb
}
# walk SUITE SOURCES DEBS: in a root that is gone afterwards
walk() {
	local tmp=$PART_DIR/$1
	mkdir -p "$tmp"
	"$2" >"$tmp/sources.list"
	trixie_apt >"$tmp/apt.conf"
	DEBS=$3 unshare -m --propagation private mmdebstrap --quiet --mode=root --variant=apt \
		--aptopt="$tmp/apt.conf" --dpkgopt=force-unsafe-io --format=null \
		--customize-hook="$SRC/tests/packages/walk" \
		"$1" "$tmp/root" "$tmp/sources.list"
}
here() { archive_sources deb; }

t_gcc_build || exit 1
t_run "make deb" deb "$GCC_BUILD" || exit 1
t_run "lintian" lintian --allow-root --fail-on error "$GCC_BUILD"/deb/*.deb || :
t_run "make rpm" env RPMBUILD_FLAGS=--nodeps make -s -C "$GCC_BUILD" rpm &&
	t_run rpmlint rpmlint -r "$SRC/src/rpm/rpmlintrc" "$GCC_BUILD"/rpm/*.rpm || :
t_run "a fresh Debian 12" walk bookworm here "$GCC_BUILD/deb" || :

in_trixie() {
	mkdir -p "$PART_DIR/build"
	trixie_exec "$PART_DIR/build" "$SRC/configure" --quiet &&
		trixie_exec "$PART_DIR/build" make -s deb
}
trixie_root
t_run "make deb by Debian 13" in_trixie || exit 1
t_run "a fresh Debian 13" walk trixie trixie_sources "$PART_DIR/build/deb" || :
