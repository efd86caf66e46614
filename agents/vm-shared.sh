# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-shared.sh - disks that both nodes have are whole as long as one node at a time writes to
# them: when the cluster says that a node was fenced, it cannot write any more.
# shellcheck disable=SC2034,SC2154 # $why is for who sources this, $entry from there

# Of those that the guest writes to.
has_shared_disks() {
	definition | {
		while next_entry disk; do
			case "$entry " in
			*[[:blank:]]readonly[[:blank:]]*) ;;
			*[[:blank:]]shared[[:blank:]]*) exit 0 ;;
			esac
		done
		exit 1
	}
}

# Lines "ID TYPE".
fence_devices() {
	cibadmin --query --no-children --xpath "//primitive[@class='stonith']" 2>/dev/null |
		grep -F '<primitive ' | while IFS= read -r line; do
		id=${line#* id=\"} type=${line#* type=\"}
		echo "${id%%\"*} ${type%%\"*}"
	done
}

# Lines "ID,ID": the devices of a level all have to succeed.
fence_levels() {
	cibadmin --query --no-children --xpath "//fencing-level" 2>/dev/null |
		sed -n 's/.*<fencing-level .*devices="\([^"]*\)".*/\1/p'
}

# 0: a node that was fenced writes to no disk.  1: $why that may be otherwise.
fencing_cuts_off() {
	can_fence || {
		why="fencing is off: set stonith-enabled"
		return 1
	}
	probes='' others=''
	while read -r id type; do
		case $type in
		fence_clientprobe) probes="$probes $id" ;;
		?*) others="$others $id" ;;
		esac
	done <<-END
	$(fence_devices)
	END
	[ -n "$others" ] || {
		why="no fence device switches a node off: make one"
		return 1
	}
	levels=$(fence_levels)
	for probe in $probes; do
		goes_with_another "$probe" || {
			why="$probe may fence a node by itself, which goes on to write: put it into one level with a device that switches the node off (pcs stonith level add)"
			return 1
		}
	done
}

# In each level that it is in, and it is in one.
goes_with_another() { # DEVICE
	found=1
	for level in $levels; do
		case ,$level, in
		*",$1,"*) ;;
		*) continue ;;
		esac
		found=1
		for other in $others; do
			case ,$level, in
			*",$other,"*) found=0 ;;
			esac
		done
		[ "$found" -eq 0 ] || return 1
	done
	return "$found"
}
