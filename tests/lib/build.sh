# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# build.sh - build the product without touching the checkout.
#
#   build_copy DIR          the sources, with ./configure, in DIR
#   build_needs_compiler    dies unless gcc is GCC 16 or later, which Debian does not supply
#   build_cached DIR        from now on what was compiled before, here or below another
#                           such DIR, comes from the cache, where ccache is installed
#   product_build           sets PRODUCT_ROOT, a DESTDIR with the product as a
#                           host would have it in /usr, from the cache when the
#                           sources have not changed; REMUS_PRODUCT in the
#                           environment names one that is there already
#   release_build [COMMIT]  sets RELEASE_ROOT, the same of a version in git's
#                           history, $RELEASE; skips where that is not at hand.
#                           REMUS_CHECKOUT: the checkout, for a copy of it
#                           RELEASE_OPTIMIZATION: another than -O2
#                           RELEASE_EXTRAS=with: the witness also before 0.2.0

# The releases whose stored data this version must open.  Version 0.1.0:
RELEASE=6ef3218
# Early 0.1.0, whose guests had no disks:
FIRST_RELEASE=5c62cdf
# Version 0.2.0:
RELEASE_0_2=3fa9750c
# Version 0.3.0:
RELEASE_0_3=f7e1e8ad
# Version 0.4.0:
LAST_RELEASE=a791d072
# Version 0.5.0.  Its answers and files are not recorded, so it is not in RELEASES.
RELEASE_0_5=e61bde9b
# shellcheck disable=SC2034 # for those who source this
RELEASES=("$FIRST_RELEASE" "$RELEASE" "$RELEASE_0_2" "$RELEASE_0_3" "$LAST_RELEASE")
# These also have archives, alerts and a record of the agent.
# shellcheck disable=SC2034
RELEASES_WITH_ARCHIVES=("${RELEASES[@]:4}")

# What autogen.sh and configure leave in a checkout, and the by-products of make.  Git need not
# be there.
BUILD_EXCLUDE=(--exclude=./.git --exclude='./build*' --exclude='./config.*'
	--exclude=./configure --exclude='./configure~' --exclude=./aclocal.m4
	--exclude=./autom4te.cache --exclude=./Makefile --exclude=./Makefile.in
	--exclude=./stamp-h1 --exclude='*.o' --exclude='*.a' --exclude='.deps'
	--exclude='.dirstamp' --exclude='*.log' --exclude='*.trs' --exclude=__pycache__
	--exclude='./remus-ha-*' --exclude=./deb --exclude=./html --exclude=node_modules)

# The programs and generated files of a build in the checkout itself, as its Makefile names
# them.  In a copy, make would find them through VPATH, take them for up to date, and not
# build its own.  With -o, make changes nothing in the checkout.
build_outputs() {
	[ -e "$TOP_DIR/Makefile" ] || return 0
	# shellcheck disable=SC2016 # make's variables
	MAKEFLAGS='' make -s --no-print-directory -C "$TOP_DIR" -o Makefile -f Makefile -f - outputs \
		<<<'outputs: ; @printf "./%s\n" $(PROGRAMS) $(check_PROGRAMS) $(EXTRA_PROGRAMS) \
			$(CLEANFILES)'
}

build_tar() {
	local outputs
	outputs=$(build_outputs) ||
		die "cannot read $TOP_DIR/Makefile: run ./configure there again, or use a clean checkout"
	tar -C "$TOP_DIR" "${BUILD_EXCLUDE[@]}" --exclude-from=<(echo "$outputs") "$@" \
		--sort=name -cf - .
}

build_sources() {
	mkdir -p "$1" && build_tar | tar -C "$1" -xf - &&
		"$TOP_DIR/src/version-suffix" "$TOP_DIR" >"$1/.commit"
}

build_copy() { build_sources "$1" && (cd "$1" && ./autogen.sh); }

# What a build, a linter or Pacemaker's scheduler depends on outside the sources.  The labs install other
# packages, also in the middle of a run.
TOOLS_PACKAGES='-dev\b|gcc|^cpp|binutils|clang|llvm|^autoconf|^automake|libtool|^make\b|pkg-?conf|shellcheck|pacemaker'
tools_digest() {
	{
		dpkg-query -W | grep -E -- "$TOOLS_PACKAGES"
		find /usr/local/include -type f -printf '%p %s %T@\n' | LC_ALL=C sort
		env | grep -E '^(CC|CPP|(C|CPP|LD)FLAGS|LIBS|CPATH|C_INCLUDE_PATH|PKG_CONFIG[A-Z_]*)=' | sort
		gcc --version
	} 2>&1 | sha256sum || :
}

# configure would say so too, but in the log of each build.
build_needs_compiler() {
	local version
	version=$(gcc -dumpversion)
	[ "${version%%.*}" -ge 16 ] ||
		die "remus-ha needs GCC 16 or later, but $(command -v gcc) is $version: put a newer gcc first in root's PATH"
}

build_cached() {
	[ -d /usr/lib/ccache ] || return 0
	# The same sources are elsewhere each time (ccache(1), "Compiling in different
	# directories").
	export CCACHE_BASEDIR=$1 CCACHE_NOHASHDIR=1 CCACHE_MAXSIZE=2G
	# Without "The depend mode" a miss runs the preprocessor twice.
	export CCACHE_DEPEND=1
	CCACHE_DIR=$(cache_dir)/ccache
	export CCACHE_DIR
	[[ :$PATH: == *:/usr/lib/ccache:* ]] || PATH=/usr/lib/ccache:$PATH
}

# What `make install` depends on: tests other than their Makefile.inc do not
# count, so that a change of a test does not build the product anew.
product_digest() {
	{ build_tar --exclude='./tests/*/?*.*' --exclude=./tests/fuzz/corpus \
		--exclude=./tests/unit/golden --exclude=./tests/demo \
		--exclude=./tests/check --exclude=./tests/upgrade --mtime=@0 --owner=0 --group=0
		"$TOP_DIR/src/version-suffix" "$TOP_DIR"
		cat "$TOP_DIR"/tests/*/Makefile.inc; "${CC:-gcc}" --version; } |
		sha256sum | cut -c 1-16
}

# As the product is on a host.
PRODUCT_CONFIGURE=(--prefix=/usr --sysconfdir=/etc --localstatedir=/var
	--without-systemdsystemunitdir)

# Chained by hand: set -e does not work inside a condition.
product_make() ( # ROOT TMP [CONFIGURE-ARG...]
	root=$1
	tmp=$2
	shift 2
	build_cached "$tmp"
	mkdir "$tmp/build" && cd "$tmp/build" &&
		../src/configure "${PRODUCT_CONFIGURE[@]}" "$@" &&
		make -j"$(nproc)" && make install DESTDIR="$tmp/root" &&
		mv -T "$tmp/root" "$root"
)

product_build() {
	local cache tmp lock
	if [ -n "${REMUS_PRODUCT:-}" ]; then
		export PRODUCT_ROOT=$REMUS_PRODUCT
		return 0
	fi
	cache=$(cache_dir)
	exec {lock}>"$cache/product.lock"
	flock "$lock"
	PRODUCT_ROOT=$cache/product-$(product_digest)
	if [ ! -d "$PRODUCT_ROOT" ]; then
		find "$cache" -maxdepth 1 -name 'product-*' -mtime +2 \
			-exec rm -rf {} +
		rm -rf "$cache"/build.*
		tmp=$(mktemp -d "$cache/build.XXXXXX")
		if ! { build_copy "$tmp/src" &&
			product_make "$PRODUCT_ROOT" "$tmp"; } \
			</dev/null >"$cache/product.log" 2>&1; then
			tail -n 40 "$cache/product.log" >&2
			rm -rf "$tmp"
			die "the product does not build"
		fi
		rm -rf "$tmp"
	fi
	exec {lock}>&-
	export PRODUCT_ROOT
}

# For programs that run from ROOT, and not from where they were configured to be.
product_helpers_in() { # ROOT
	REMUS_TRACK_LIB=$(find "$1" -name libremus-track.so)
	REMUS_STORE_PLUGIN=$(find "$1" -name remus-store.so)
	REMUS_TPM_PROGRAM=$(find "$1" -name remus-tpm)
	export REMUS_TRACK_LIB REMUS_STORE_PLUGIN REMUS_TPM_PROGRAM
}

# Root may look into a checkout of somebody else's.
release_git() {
	git -c safe.directory='*' -C "${REMUS_CHECKOUT:-$TOP_DIR}" "$@"
}

# Without what no pair of remusd needs, and without debugging information: it is to be quick.
# It is built once, so ccache would only add its own time.
release_build() {
	local cache tmp lock commit extras=${RELEASE_EXTRAS:-without} level=${RELEASE_OPTIMIZATION:--O2}
	commit=${1:-$RELEASE}
	[[ $commit != @($RELEASE_0_2|$RELEASE_0_3|$LAST_RELEASE|$RELEASE_0_5) ]] || extras=with
	commit=$(release_git rev-parse -q --verify "$commit^{commit}" 2>/dev/null) ||
		skip "git's history here has no version ${1:-$RELEASE}"
	cache=$(cache_dir)
	exec {lock}>"$cache/release.lock"
	flock "$lock"
	RELEASE_ROOT=$cache/release-$commit-$extras-extras$level
	if [ ! -d "$RELEASE_ROOT" ]; then
		rm -rf "$cache"/release-build.*
		tmp=$(mktemp -d "$cache/release-build.XXXXXX")
		mkdir "$tmp/src"
		if ! { release_git archive "$commit" | tar -C "$tmp/src" -xf - &&
			(cd "$tmp/src" && ./autogen.sh) &&
			CCACHE_DISABLE=1 product_make "$RELEASE_ROOT" "$tmp" "CFLAGS=$level" --without-xen \
				"--$extras-witness" "--$extras-corosync" \
				--without-cmocka --disable-dependency-tracking; } \
			</dev/null >"$cache/release.log" 2>&1; then
			tail -n 40 "$cache/release.log" >&2
			rm -rf "$tmp"
			die "the released version does not build"
		fi
		rm -rf "$tmp"
	fi
	exec {lock}>&-
	export RELEASE_ROOT
}
