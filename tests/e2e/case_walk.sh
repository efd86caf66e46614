# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# remus-tutorial(7) without a cluster, each command as it stands there; systemctl is a fake.
export WITNESSED= # the tutorial has none
export VM=web
# shellcheck source=tests/lib/tutorial.sh
. "$TESTS_DIR/lib/tutorial.sh"

lab_start
tutorial_begin
tutorial_fake systemctl <<-'END'
	[ "$*" = "enable --now remus-node remusd@web" ]
	setsid -f remusctl serve >/run/remus-node.log 2>&1
	remusd web
END
export HOST_DIRS=/boot HOST_ROOT=$PRODUCT_ROOT
host_start alpha 192.0.2.1 -
host_start beta 192.0.2.2 -
HOST_DIRS="" host_start client - 198.51.100.100

tutorial_type host alpha beta
tutorial_vm
tutorial_type plain_key alpha
tutorial_type plain_copy alpha
tutorial_type plain_enable alpha beta
tutorial_type plain_start alpha
soon alpha .state protected
tutorial_type doctor alpha beta
tutorial_connect

host_kill alpha
soon beta '(.link_up | not)' true
tutorial_type plain_activate beta
tutorial_client_is_served
host_start alpha 192.0.2.1 -
host_exec alpha remusd web # as systemd does at a boot
tutorial_type plain_return beta
soon alpha .state protected
tutorial_client_is_served
tutorial_end cluster_
