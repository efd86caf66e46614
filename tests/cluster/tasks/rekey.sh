# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

# As after `remusctl import`, web begins with the key file of all VMs.
rekey_share_key() { # NODE
	quiet "$1" sh -ec 'cd /etc/remus; mv web.key key; sed -i "s|/web.key$|/key|" web.conf
		sed "s/web/db/g" web.conf >db.conf; remusctl reload web'
}

rekey_resyncs_above() { [ "$(web_status alpha .resyncs)" -gt "$1" ]; }

task_rekey() {
	local alpha beta resyncs
	alpha=$(host_dir alpha etc) beta=$(host_dir beta etc)
	cp "$alpha/web.key" "$LAB_DIR/old.key"
	rekey_share_key beta
	rekey_share_key alpha
	types
	cmp "$alpha/web.key" "$beta/web.key"
	not cmp -s "$alpha/web.key" "$LAB_DIR/old.key"
	cmp "$alpha/key" "$LAB_DIR/old.key"
	[ -z "$(find "$alpha" "$beta" -name '*.other*')" ]
	rm {"$alpha","$beta"}/{key,db.conf}
	say "a new remusd on beta has only the new key"
	resyncs=$(web_status alpha .resyncs)
	on beta remusctl keep web
	wait_for 60 "a new connection" rekey_resyncs_above "$resyncs"
}
