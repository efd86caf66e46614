# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Harmless commands and signals (harmless.py) hit both nodes of a protected guest that has every kind
# of helper process.  No process exits, the link never breaks, and the client's connection holds,
# also through a failover afterwards.  HARMLESS_SEED repeats a run.
export VM_DISK=32M
seed=${HARMLESS_SEED:-$RANDOM}
declare -A firing=()

fire() { # HOST ROLE
	host_exec "$1" python3 -B "$TESTS_DIR/e2e/harmless.py" "$VM" "$2" "$seed" \
		$((${HARMLESS_SHOTS:-200} / 2)) >"$LAB_DIR/$1-harmless.log" 2>&1 &
	firing[$1]=$!
}

# A starved host is not what is tested here.
pair_up "recover = redis-server" "link_timeout = 20s" "witness_timeout = 5s"
client_begin
client_goes_on
resyncs=$(get alpha .resyncs)
for n in $(seq "${HARMLESS_LOAD:-0}"); do
	host_spawn alpha "load$n" sh -c 'while :; do :; done'
done

fact "seed $seed"
fire alpha primary
fire beta backup
for h in alpha beta; do
	wait "${firing[$h]}" || die "$h: $(tail -n 1 "$LAB_DIR/$h-harmless.log")"
	fact "$h: $(tail -n 1 "$LAB_DIR/$h-harmless.log")"
done
# Signal 9 is remusd's own, for a remus-recovery that got no CPU for half a second.
! grep -hP 'killed by signal (?!9 )|has aborted' "$LAB_DIR"/{alpha,beta}-remusd.log || die "a helper was killed"
protected_soon alpha
[ "$(get alpha .resyncs)" = "$resyncs" ] || die "the link broke"
client_goes_on

host_kill alpha
wait_until 60 ctl beta activate "$VM" || die "beta does not take over: $(ctl beta activate "$VM" 2>&1)"
client_goes_on
client_end
