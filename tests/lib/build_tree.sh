# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# build_tree.sh - the directory in which tests/check builds, $BUILD_TREE.  Needs build.sh.
#
#   build_tree_kept      makes it the checkout's own one in the cache, unless another run has that
#   build_tree_refresh   $BUILD_TREE/src becomes a copy of the checkout, with ./configure made
#
# Only a file whose content has changed is copied, with the present time, so make rebuilds what
# depends on it even if the checkout's times are older.  The builds are removed after any change
# that make would miss: of a flag, a tool, a library, or the file that an #include finds.

build_tree_kept() {
	local tree lock old
	tree=$(cache_dir)/tree-$(sha256sum <<<"$TOP_DIR" | cut -c 1-8)
	exec {lock}>"$tree.lock" # and it has the time of the last use
	if ! flock -n "$lock"; then
		warn "another run uses $tree: this one builds from nothing"
		return 0
	fi
	BUILD_TREE=$tree BUILD_TREE_IS_KEPT=1
	while IFS= read -r old; do
		flock -n "$old" rm -rf "${old%.lock}" "$old" || :
	done < <(find "$(cache_dir)" -maxdepth 1 -name 'tree-*.lock' -mtime +14)
}

# Of the current directory, as are the next.
build_tree_shape() {
	{
		find . -type d -o -name '*.[chS]' | LC_ALL=C sort
		find . -type f \( -name 'Makefile.*' -o -name '*.mk' -o -name '*.m4' -o -name configure.ac \
			-o -name autogen.sh -o -path './tests/lib/build*.sh' -o -path ./tests/lib/parts.sh \) \
			-exec sha256sum {} + | LC_ALL=C sort
		tools_digest
	} | sha256sum
}

# FILE <tab> a property of it
build_tree_listing() {
	{
		find . ! -type d -printf '%p\t%m %l\n'
		find . -type f -exec sha256sum -z {} + | tr '\0' '\n' | sed -E 's/^([^ ]*)  (.*)/\2\t\1/'
	} | LC_ALL=C sort
}

# Chained by hand: set -e does not work inside a condition.  The file `shape` says that the copy
# is complete, so an interrupted run leaves nothing that the next one trusts.
build_tree_refresh() (
	local new=$BUILD_TREE/new src=$BUILD_TREE/src shape before changed file
	rm -rf "$new" && build_sources "$new" && cd "$new" && shape=$(build_tree_shape) || return
	# Each commit would relink every program.
	[ -z "${BUILD_TREE_IS_KEPT:-}" ] || echo +check >.commit || return
	build_tree_listing >../listing.new || return
	before=$(cat ../shape 2>/dev/null)
	rm -f ../shape || return
	if [ "$shape" = "$before" ]; then
		changed=$(LC_ALL=C comm -3 ../listing ../listing.new | sed 's/^\t//' | cut -f 1 | uniq) || return
		while IFS= read -r file; do
			[ -n "$file" ] || continue
			rm -f "$src/$file" || return
			[[ ! -e $file && ! -L $file ]] || cp -P --preserve=mode "$file" "$src/$file" || return
		done <<<"$changed"
		rm -rf "$new"
	else
		rm -rf "$src" "$BUILD_TREE"/*-build && mv "$new" "$src" && (cd "$src" && ./autogen.sh) || return
	fi
	mv "$BUILD_TREE"/listing{.new,} && echo "$shape" >"$BUILD_TREE/shape"
)
