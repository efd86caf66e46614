# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# colo - the same guest under QEMU's COLO, which runs a twin and compares its replies.
#
# Under TCG, COLO hangs in QEMU 7.2 and 10.0, so all rows use the QEMU of trixie-backports.

# shellcheck source=tests/lib/trixie.sh
. "$TESTS_DIR/lib/trixie.sh"

colo_qmp() { # HOST COMMAND [ARGUMENTS]
	python3 - "$LAB_DIR/$1.qmp" "$2" "${3:-"{}"}" <<-'END'
	import json, socket, sys
	with socket.socket(socket.AF_UNIX) as s:
	    s.settimeout(20)
	    s.connect(sys.argv[1])
	    replies = (r for r in map(json.loads, s.makefile()) if "return" in r or "error" in r)
	    for command, arguments in ("qmp_capabilities", "{}"), sys.argv[2:]:
	        s.sendall(f'{{"execute": "{command}", "arguments": {arguments}}}'.encode())
	        reply = next(replies)
	if reply.get("return"):
	    print(reply["return"])
	sys.exit(reply.get("error"))
	END
}

colo_qemu() { # HOST WORD...
	host_spawn "$1" qemu "$TRIXIE_QEMU" -nodefaults -display none -machine pc -accel "$(vm_accel)" -m 256 \
		-kernel "$GUEST_KERNEL" -initrd "$GUEST_INITRD" -serial null \
		-append "$(guest_append "$VM_IP/24" "$CLIENT_IP")" -qmp "unix:$LAB_DIR/$1.qmp,server=on,wait=off" \
		-netdev tap,id=net,ifname=plain0,script=no,downscript=no,vhost=off,vnet_hdr=off \
		-device virtio-net-pci,netdev=net,romfile= "${@:2}"
	wait_until 20 colo_qmp "$1" query-status || give_up "$(cat "$LAB_DIR/$1-qemu.log")"
}

colo_up_unprotected() { # [WORD...]
	colo_qemu alpha "$@"
	ip -n "$(host_ns alpha)" link set plain0 master br0 up
	wait_until 90 vm_answers || give_up "no answer from the guest"
}

colo_filter() { colo_qmp alpha object-add "$(jq -n "{\"qom-type\": \"filter-$1\", netdev: \"net\", $2}")"; }
colo_runs() { colo_qmp alpha query-migrate | has "'colo'"; }
colo_quickack() { ip -n "$(host_ns "$1")" route replace 10.77.1.0/24 dev repl0 quickack "$2"; }

# As QEMU's documentation has it, but without Nagle's algorithm and delayed ACKs, which slow it down.
colo_up_COLO() {
	local h to=socket,nodelay=on,host=10.77.1.1 at=socket,nodelay=on,host=10.77.1.1,server=on,wait=off
	for h in alpha beta; do colo_quickack $h 1; done
	colo_up_unprotected -object iothread,id=comparer \
		-chardev "$at,port=9001,id=to_twin" -chardev "$at,port=9002,id=from_twin" \
		-chardev "$at,port=9003,id=sent" -chardev "$to,port=9003,id=to_compare" \
		-chardev "$at,port=9004,id=released" -chardev "$to,port=9004,id=compared"
	colo_qemu beta -chardev "$to,port=9001,id=in" -chardev "$to,port=9002,id=out" \
		-object filter-redirector,id=in,netdev=net,queue=tx,indev=in \
		-object filter-redirector,id=out,netdev=net,queue=rx,outdev=out \
		-object filter-rewriter,id=sequences,netdev=net,queue=all -incoming tcp:10.77.1.2:9005
	colo_filter mirror 'id: "mirror", queue: "tx", outdev: "to_twin"'
	colo_filter redirector 'id: "release", queue: "rx", indev: "released"'
	colo_filter redirector 'id: "hold", queue: "rx", outdev: "sent"'
	colo_qmp alpha object-add '{"qom-type": "colo-compare", "id": "compare", "primary_in": "to_compare",
		"secondary_in": "from_twin", "outdev": "compared", "iothread": "comparer", "expired_scan_cycle": 10}'
	for h in beta alpha; do
		colo_qmp $h migrate-set-capabilities \
			"$(jq -n '{capabilities: [{capability: ("return-path", "x-colo"), state: true}]}')"
	done
	colo_qmp alpha migrate-set-parameters '{"max-bandwidth": 10000000000}'
	colo_qmp alpha migrate '{"uri": "tcp:10.77.1.2:9005"}'
	wait_until 30 colo_runs || give_up "no COLO: $(tail "$LAB_DIR"/*-qemu.log)"
}

colo_up_remus-ha() { # [LINE...]
	VM_NIC=offload=on pair_up 256 "" "interval = auto" "qemu_binary = $TRIXIE_QEMU" "$@"
	protect
}

colo_up_lean() { colo_up_remus-ha "onboard = none"; }

# 0 if it has not ended after 20 s.
colo_rate() { # CONNECTIONS REQUESTS WORD...
	{ host_exec client timeout 20 redis-benchmark -h "$VM_IP" --csv -c "$1" -n "${@:2}" || :; } |
		awk -F '"' 'NR == 2 { rate = $4 } END { print rate + 0 }'
}

colo_round() { # BY
	local h
	step "$1"
	hosts_anew
	"colo_up_$1"
	colo_rate 1 600 incr n >/dev/null
	echo "$(colo_rate 1 1000 incr n) $(colo_rate 50 5000 -t set -d 200 -r 10000)" \
		"$(colo_rate 1 20 time)" >>"$LAB_DIR/colo-$1"
	for h in alpha beta; do colo_quickack $h 0; done
}

table_colo() {
	local by i rounds=3 ways=(unprotected COLO remus-ha lean)
	[ "$QUICK" = false ] || rounds=1
	packages_need xen # has mmdebstrap
	trixie_qemu trixie-backports
	lab_once
	table colo "Replies of redis a second, beside COLO" "by|protection|-" "one|INCR, 1 client|0" \
		"many|SET, 50 clients|0" "time|TIME, 1 client|0"
	for ((i = 0; i < rounds; i++)); do
		for by in "${ways[@]}"; do colo_round "$by"; done
	done
	hosts_anew
	for by in "${ways[@]}"; do
		row by="$by" one="$(median "$LAB_DIR/colo-$by" 1)" many="$(median "$LAB_DIR/colo-$by" 2)" \
			time="$(median "$LAB_DIR/colo-$by" 3)"
	done
	note "$("$TRIXIE_QEMU" --version | sed -n '1s/emulator version \([0-9.]*\).*/\1/p'); a guest of 256 MB." \
		"lean: remus-ha with onboard = none. COLO's machine, a pc, has no SATA controller either." \
		"The twin's replies to TIME differ. COLO has no TLS. Medians of $rounds runs, in turns."
	load_note
	table_end
}
