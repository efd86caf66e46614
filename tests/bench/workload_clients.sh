# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# workload_clients.sh - the usual benchmark of each server, from the client's host.
#
#   workload_NAME SECONDS    prints how much is done in a second, and the median and the
#                            99th percentile of how long one takes, in ms.  Fails if one did.
#
# Each connection waits for its answer before it asks again.

workload_client() { host_exec client timeout 600 chroot "$WORKLOAD/root" "$@"; }

redis_sets() { # COUNT
	host_exec client timeout 600 redis-benchmark -h "$VM_IP" -t set -c 50 -d 200 -r 10000 \
		-n "$1" --csv | tr -d '"' | awk -F , '$1 == "SET" { print $2, $5, $7 }' | grep .
}

# It takes no time limit: a short run tells how many.
workload_redis() {
	local short
	short=$(redis_sets 300) && redis_sets $((${short%%.*} * $1))
}

workload_nginx() {
	cat >"$WORKLOAD/root/tmp/files.lua" <<-END
	function request()
	    return wrk.format(nil, string.format("/%03d", math.random($WORKLOAD_FILES) - 1))
	end
	function done(all, took)
	    for _, errors in pairs(all.errors) do assert(errors == 0) end
	    print("result", all.requests / all.duration * 1e6, took:percentile(50) / 1000,
	        took:percentile(99) / 1000)
	end
	END
	workload_client wrk -t 1 -c 50 -d "$1" --timeout 60 -s /tmp/files.lua "http://$VM_IP/" |
		awk '$1 == "result" { print $2, $3, $4 }' | grep .
}

workload_pgbench() {
	local rate
	rm -f "$WORKLOAD/root/tmp"/took.*
	rate=$(workload_client /pgbin/pgbench -h "$VM_IP" -U postgres -n -c 8 -T "$1" --log \
		--log-prefix=/tmp/took postgres | awk '$1 == "tps" { print $3 }' | grep .) || return
	cut -d ' ' -f 3 "$WORKLOAD/root/tmp"/took.* | sort -n | awk -v rate="$rate" '
		{ ms[NR] = $1 / 1000 }
		END { print rate, ms[int((NR + 1) / 2)], ms[int((NR * 99 + 99) / 100)] }'
}

# Files an hour, for as long as it takes.
workload_build() {
	local began said
	began=$(now_ms)
	said=$(host_exec client timeout 900 bash -c "cat </dev/tcp/$VM_IP/7000")
	[[ $said == "built "* ]] || { echo "$said" >&2; return 1; }
	calc "${said#built } * 3600000 / $(($(now_ms) - began))"
}
