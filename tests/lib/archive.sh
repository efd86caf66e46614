# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# archive.sh - file systems and images that are made of Debian's packages, once,
# and kept in the cache.
#
#   archive_sources KIND       Debian's own archives among this machine's sources,
#                              as lines for sources.list; KIND is deb or deb-src
#   archive_apt                how this machine's apt reaches them (a proxy, a
#                              time-out), as options
#   archive_root TMP VARIANT PACKAGES    TMP/root, by mmdebstrap(1)
#   archive_source TMP PACKAGE PREFIX    TMP/src, of the newest source package whose
#                              version begins so
#   archive_cached VAR PREFIX DIGEST MAKE ARG...
#                              VAR is a directory of the cache, which `MAKE TMP
#                              ARG...` filled as TMP/out, now or some time before;
#                              the newest other one where that fails.  Of two
#                              runs at once, one waits for the other
#   archive_unpacked PACKAGE   prints a directory with the files of PACKAGE, which is not
#                              installed
#
# Needs packages and common.

archive_sources() {
	apt-get indextargets 'Created-By: Packages' 'Origin: Debian' \
		--format "$1 [trusted=yes] \$(REPO_URI) \$(RELEASE) \$(COMPONENT)" |
		sort -u
}

archive_apt() {
	apt-config dump --format '%F "%v";%n' Acquire |
		grep -E '^Acquire::(http|https|Check-|Retries)' || :
}

archive_root() {
	local tmp=$1 words
	archive_sources deb >"$tmp/sources.list"
	archive_apt >"$tmp/apt.conf"
	words=$(tr -s ' \t\n' ',' <<<"$3")
	# It mounts the machine's /dev and more in there: in a namespace of its
	# own, so that nothing of it is left when this is interrupted.
	unshare -m --propagation private \
		mmdebstrap --quiet --mode=root --variant="$2" --include="${words%,}" \
		--aptopt="$tmp/apt.conf" --aptopt='APT::Sandbox::User "root"' \
		--aptopt='APT::Install-Recommends "false"' \
		--dpkgopt=force-unsafe-io \
		"$(sed -n 's/.* \([a-z]*\) main$/\1/p' "$tmp/sources.list" |
			head -n 1)" "$tmp/root" "$tmp/sources.list"
}

# By an apt of our own, which knows source packages.  The newest of them may be missing
# where its binary is not.
archive_source() {
	local dir=$1/apt version apt
	mkdir -p "$dir"/{lists/partial,cache/archives/partial,parts}
	archive_sources deb-src >"$dir/sources.list"
	apt=(-q -o "Dir::Etc::sourcelist=$dir/sources.list" -o "Dir::Etc::sourceparts=$dir/parts"
		-o "Dir::Cache=$dir/cache" -o "Dir::State::lists=$dir/lists" -o APT::Sandbox::User=root)
	apt-get "${apt[@]}" update || return 1
	for version in $(apt-cache "${apt[@]}" showsrc --only-source "$2" |
		sed -n 's/^Version: //p' | sort -rV); do
		[[ $version == "$3"* ]] || continue
		(cd "$1" && apt-get "${apt[@]}" source --download-only "$2=$version") || continue
		(cd "$1" && dpkg-source --no-check -x "$2"_*.dsc src)
		return
	done
	echo "no source package of $2 $3 can be had" >&2
	return 1
}

archive_cached() {
	local cache lock
	cache=$(cache_dir)
	printf -v "$1" '%s' "$cache/$2-$3"
	[ ! -d "$cache/$2-$3" ] || return 0
	exec {lock}>"$cache/$2.lock"
	flock "$lock"
	[ -d "$cache/$2-$3" ] || archive_make "$@"
	exec {lock}>&-
}

archive_make() { # as archive_cached, under its lock
	local var=$1 prefix=$2 entry=$2-$3 cache tmp begin=$SECONDS
	shift 3
	cache=$(cache_dir)
	rm -rf --one-file-system "$cache/$prefix".tmp.* # of one that was interrupted
	tmp=$(mktemp -d "$cache/$prefix.tmp.XXXXXX")
	chmod 755 "$tmp"
	# Not as a condition: the first error in there ends it.
	(set -e; "$1" "$tmp" "${@:2}") </dev/null >"$cache/$prefix.log" 2>&1 &
	if ! wait $!; then
		rm -rf --one-file-system "$tmp"
		archive_older "$var" "$cache" "$prefix"
		return
	fi
	find "$cache" -maxdepth 1 -name "$prefix-*" -mtime +2 -exec rm -rf {} +
	mv -T "$tmp/out" "$cache/$entry"
	rm -rf --one-file-system "$tmp"
	warn "$prefix made: $((SECONDS - begin)) s"
}

archive_unpack() { (cd "$1" && packages_apt download "$2" && dpkg -x ./*.deb out); }

archive_unpacked() (
	dir=
	archive_cached dir "$1" unpacked archive_unpack "$1"
	echo "$dir"
)

archive_older() {
	local entry
	entry=$(find "$2" -maxdepth 1 -type d -name "$3-*" -printf '%T@ %p\n' |
		sort -n | tail -n 1)
	[ -n "$entry" ] || {
		tail -n 40 "$2/$3.log" >&2
		die "cannot make $3; all of it: $2/$3.log"
	}
	warn "cannot make $3 (see $2/$3.log); going on with an older one"
	printf -v "$1" '%s' "${entry#* }"
}
