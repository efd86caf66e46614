# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# tutorial.sh - types remus-tutorial(7) on hosts of hosts.sh.
#
# A block of the page follows the comment `.\" block: NAME`.  Blocks named cluster_* are for
# `tests/cluster/run tutorial`, plain_* for `tests/e2e/run walk`, and the others for both.
# apt-get, scp and the files of the host's kernel are fakes.
#
#   tutorial_begin            after lab_start, before the hosts start with a /boot of their own
#   tutorial_fake NAME        one more fake command; its script comes from standard input
#   tutorial_type BLOCK HOST...   the commands must succeed; they read $TUTORIAL_INPUT, and
#                             their output is in $TYPED
#   tutorial_vm               the section THE VM
#   tutorial_connect          the client's one connection
#   tutorial_client_is_served
#   tutorial_key_command PATH prints the block `plain_key` for this path; needs no tutorial_begin
#   tutorial_end PREFIX       fails if a block was not typed, except those of this prefix

tutorial_fake() {
	{ echo '#!/bin/bash -eu'; cat; } >"$TUTORIAL/bin/$1"
	chmod 755 "$TUTORIAL/bin/$1"
}

# What modprobe -D prints.  Debian 13 has some built in, and the others compressed.
tutorial_modules() {
	local name file
	for name in $GUEST_MODULES; do
		file=${GUEST_KERNEL%/*}/$name.ko
		if [ ! -e "$file" ]; then
			echo "builtin $name"
		elif grep -q ^12 /etc/debian_version; then
			echo "insmod $file "
		else
			xz --check=crc32 <"$file" >"$TUTORIAL/$name.ko.xz"
			echo "insmod $TUTORIAL/$name.ko.xz "
		fi
	done
}

tutorial_begin() {
	local h
	TUTORIAL=$LAB_DIR/tutorial
	mkdir -p "$TUTORIAL"/{bin,blocks,used}
	awk -v dir="$TUTORIAL/blocks" '
		/^\.\\" block: / { file = dir "/" $3; getline; next }
		/^\.Ed/ { file = "" }
		file != "" { gsub(/\\e/, "\\"); print >file }' "$TOP_DIR/man/remus-tutorial.7"
	# shellcheck disable=SC2016 # expands in the fake
	tutorial_fake apt-get <<<'[ "$1" = install ]'
	tutorial_modules >"$TUTORIAL/modules"
	tutorial_fake modprobe <<-END
		[ "\$1" = -D ]
		cat $TUTORIAL/modules
	END
	tutorial_fake scp <<-END
		[ "\$1" = -p ]
		to=\${!#}
		case \$to in
		*:/etc/remus/) to=$LAB_DIR/\${to%:*}/etc ;;
		*:/var/lib/remus/) to=$LAB_DIR/\${to%:*}/lib ;;
		esac
		cp "\${@:1:\$#-1}" "\$to/"
	END
	for h in alpha beta gamma; do
		install -D "$GUEST_KERNEL" "$(host_dir "$h" disk)/boot/vmlinuz-$(uname -r)"
	done
}

tutorial_block() { tee "$TUTORIAL/used/$1" <"$TUTORIAL/blocks/$1"; }

tutorial_type() {
	local commands h
	commands=$(tutorial_block "$1") || die "remus-tutorial(7) has no block $1"
	for h in "${@:2}"; do
		echo "$h# ${commands%%$'\n'*} ..."
		# Without a terminal, passwords are read from standard input.
		TYPED=$(host_exec "$h" env PATH="$TUTORIAL/bin:$PATH" TMPDIR=/run no_proxy='*' \
			setsid -w timeout 300 bash -ec "$commands" <<<"${TUTORIAL_INPUT:-}" 2>&1) ||
			die "on $h, the block $1 failed: $TYPED"
		echo "$TYPED"
		[[ $TYPED != *Deprecation\ Warning* ]] || die "the block $1 uses what pcs has deprecated"
	done
}

tutorial_key_command() {
	sed -n '/^\.\\" block: plain_key$/,/^\.Ed/{/^\./!p}' "$TOP_DIR/man/remus-tutorial.7" |
		sed "s|/etc/remus/key|$1|g" | grep . || die "remus-tutorial(7) has no block plain_key"
}

tutorial_vm() {
	tutorial_type guest alpha
	tutorial_block config >"$(host_dir alpha etc)/web.conf"
}

tutorial_guest_is_up() { [[ $(host_exec client timeout 2 busybox "$@") == *[0-9]:[0-9]* ]]; }

tutorial_connect() {
	local nc
	read -r -a nc < <(tutorial_block connect)
	wait_until 120 tutorial_guest_is_up "${nc[@]}" || die "the guest does not send the time"
	host_spawn client clock busybox "${nc[@]}"
	tutorial_client_is_served
}

tutorial_lines() { wc -l <"$LAB_DIR/client-clock.log"; }
tutorial_lines_above() { [ "$(tutorial_lines)" -gt "$1" ]; }

tutorial_client_is_served() {
	wait_until 30 tutorial_lines_above $(($(tutorial_lines) + 2)) ||
		die "the guest is silent: $(cat "$LAB_DIR/client-clock.log")"
	host_alive client clock || die "the client's connection has ended"
}

tutorial_end() {
	local block
	for block in "$TUTORIAL"/blocks/*; do
		block=${block##*/}
		[[ $block == "$1"* || -e $TUTORIAL/used/$block ]] ||
			die "the block $block of remus-tutorial(7) was not typed"
	done
}
