# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# confined.sh - what the kernel shows of a sandboxed process.

# is_confined PID: not root, no capability nor a way to one, and more filters than its caller has.
is_confined() {
	awk 'FNR == NR { if ($1 == "Seccomp_filters:") ours = $2; next }
		$1 == "Uid:" && $2 != 0 && $3 != 0 && $4 != 0 { n++ }
		$1 ~ /^Cap(Prm|Eff):$/ && $2 ~ /^0+$/ { n++ }
		$1 == "NoNewPrivs:" && $2 == 1 { n++ }
		$1 == "Seccomp_filters:" && $2 > ours { n++ }
		END { exit n != 5 }' /proc/self/status "/proc/$1/status" 2>/dev/null
}
