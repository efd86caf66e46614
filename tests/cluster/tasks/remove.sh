# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for 90-tasks.sh

task_remove() {
	local node said left disk
	disk=$(quiet alpha grep -om 1 '/var/[^ ]*/web.img' /etc/remus/web.conf) # export moves it
	on alpha pcs constraint location web-clone prefers beta=1
	! said=$(quiet beta remusctl remove web 2>&1) && [[ $said == *'pcs resource disable web'* ]] ||
		die "remove has not refused a running guest: $said"
	on beta systemctl enable remusd@web
	client_ends
	types_rest
	WALK_OVER=1
	for node in alpha beta; do
		[[ $TYPED == *"Left on $node: $disk (disk)"* ]] || die "no disk is listed"
		quiet $node test -s "$disk" || die "the disk on $node is gone"
		left=$(quiet $node find /etc/remus /run/remus /dev/shm /var/lib/remus/web.{ticket,disks,history}* \
			\( -name '*web.*' -o -name key \) 2>/dev/null) || :
		[ -z "$left" ] || die "left on $node: $left"
	done
	! quiet beta systemctl --quiet is-enabled remusd@web || die "the unit is still enabled"
	wait_for 60 "a CIB without web" not cib_mentions_web
}

cib_mentions_web() { quiet alpha cibadmin --query | grep -E '["-]web["_-]'; }
