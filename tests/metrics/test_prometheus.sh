#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The real Prometheus reads the figures, and evaluates the alert rules that are installed.
if ! command -v promtool || ! command -v prometheus; then
	echo "no prometheus (package prometheus)"
	exit 77
fi
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/pair/two_nodes.sh"
ip link set lo up
src=$(cd "${top_srcdir:-$(dirname "$0")/../..}" && pwd)
etc=$dir/a

cp "$src/src/metrics/prometheus-rules.yml" "$src/tests/metrics/rules_test.yml" "$dir"
promtool check rules "$dir/prometheus-rules.yml" >"$dir/said" || fail "$(cat "$dir/said")"
promtool test rules "$dir/rules_test.yml" >"$dir/said" 2>&1 || fail "$(cat "$dir/said")"
# Each panel's question, with something for Grafana's variables.
if command -v jq >/dev/null; then
	jq -r '.panels[].targets[].expr' "$src/src/metrics/grafana-dashboard.json" |
		sed -e "s/\\\$__rate_interval/5m/; s/\\\$\(vm\|node\)/.*/g" >"$dir/exprs"
	[ "$(wc -l <"$dir/exprs")" -gt 10 ] || fail "no questions in the dashboard"
	{
		printf 'groups:\n- name: panels\n  rules:\n'
		n=0
		while read -r expr; do
			n=$((n + 1))
			printf "  - record: panel_%d\n    expr: '%s'\n" "$n" "$expr"
		done <"$dir/exprs"
	} >"$dir/panels.yml"
	promtool check rules "$dir/panels.yml" >"$dir/said" 2>&1 || fail "$(cat "$dir/said")"
else
	echo "skipped the dashboard: no jq"
fi

up a
up b
until_is a role backup
until_is b role backup
ctl a start vm1 >/dev/null
ctl a protect vm1 --wait >/dev/null
for node in a b; do
	ctl "$node" metrics --config-dir "$dir/$node" --format prometheus |
		promtool check metrics >"$dir/said" 2>&1 || fail "$(cat "$dir/said")"
	[ ! -s "$dir/said" ] || fail "$(cat "$dir/said")"
done

# ---- a real scrape ----

"$build/src/remusctl" metrics --config-dir "$etc" --listen 2>"$dir/http.log" &
pid[http]=$!
cat >"$dir/prometheus.yml" <<END
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [prometheus-rules.yml, $([ ! -e "$dir/panels.yml" ] || echo panels.yml)]
scrape_configs:
  - job_name: remus
    static_configs: [{targets: ["127.0.0.1:10770"]}]
END
prometheus --config.file="$dir/prometheus.yml" --storage.tsdb.path="$dir/tsdb" \
	--web.listen-address=127.0.0.1:9090 >"$dir/prometheus.log" 2>&1 &
pid[prometheus]=$!

# ask EXPRESSION: its value, or nothing.
ask() {
	promtool query instant http://127.0.0.1:9090 "$1" 2>/dev/null |
		sed -n 's/.*=> \([^ ]*\) @.*/\1/p'
}
until_says() { # VALUE EXPRESSION
	local i
	for i in $(seq 300); do
		[ "$(ask "$2")" != "$1" ] || return 0
		sleep 0.1
	done
	fail "$2 is '$(ask "$2")', not '$1' ($i tries)"
}
until_says 1 'up{job="remus"}'
until_says 1 'remus_protected{vm="vm1",node="a"}'
until_says 1 'remus_state{vm="vm1",node="a",remus_state="protected"}'
until_says 1 'rate(remus_checkpoints_total{vm="vm1"}[10s]) > bool 0'
[ ! -e "$dir/panels.yml" ] || until_says 1 panel_1 # "Protected"
crash b
until_says 0 'remus_protected{vm="vm1",node="a"}'
until_says 1 'count(ALERTS{alertname="RemusNotProtected",alertstate="pending",vm="vm1"})'
exit 0
