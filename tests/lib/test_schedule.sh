#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# test_schedule.sh - parts beside each other: what may meet meets, a failure is
# counted whoever ran beside it, output is not mixed, and nothing stays behind.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
. "$here/schedule.sh"
. "$here/results.sh"

CHECK_DIR=
make_tmp CHECK_DIR
SRC=$TOP_DIR
RESULTS=$CHECK_DIR/results
MARKS=$CHECK_DIR/marks
REMUS_LOGS=$CHECK_DIR/logs
export CHECK_DIR SRC RESULTS MARKS REMUS_LOGS
unset CHECK_PROGRESS SCHEDULE_ENDS
parts=$CHECK_DIR/parts
mkdir "$parts"

part() { # NAME [KIND] <<what it does
	printf '# shellcheck shell=bash\n#\n# %s does this\n' "$1" >"$parts/$1.sh"
	[ -z "${2:-}" ] || echo "# runs: $2" >>"$parts/$1.sh"
	cat >>"$parts/$1.sh"
}

begin() {
	rm -rf "$MARKS" "${parts:?}"/* "$CHECK_DIR"/*.failures
	mkdir "$MARKS"
	: >"$RESULTS"
	: >"$CHECK_DIR/seconds"
}

run_it() {
	cleanups_begin
	SECONDS=0
	schedule "$parts"/*.sh
	results_show "${EXCUSES:-}"
}
run_all() { (run_it) >"$CHECK_DIR/shown" 2>&1; } # as tests/check does

complain() {
	cat "$CHECK_DIR/shown"
	die "$@"
}

result() { grep -q "^$1"$'\t'"$2" "$RESULTS" || complain "no result: $1 $2"; }

# ---- who meets whom ----
begin
# shellcheck disable=SC2016 # expands in the part
meets='meets() { : >"$MARKS/$PART"; wait_until 30 test -e "$MARKS/$1"; }'
part 1-first <<END
$meets
t_run "no lab" test ! -e "\$MARKS/lab1"
t_run "meets idle" meets idle
END
part 2-lab1 beside <<END
$meets
t_run "meets lab2" meets lab2
t_run "meets idle" meets idle
for i in 1 2 3 4 5 6 7 8 9; do echo "lab1 says \$i"; sleep 0.02; done
: >"\$MARKS/lab1-done"
END
part 3-lab2 beside <<END
$meets
t_run "meets lab1" meets lab1
for i in 1 2 3 4 5 6 7 8 9; do echo "lab2 says \$i"; sleep 0.02; done
: >"\$MARKS/lab2-done"
END
part 4-idle idle <<END
$meets
t_run "meets first" meets first
t_run "meets lab1" meets lab1
t_run "meets last" meets last
END
part 5-last <<END
$meets
t_run "labs have ended" test -e "\$MARKS/lab1-done" -a -e "\$MARKS/lab2-done"
t_run "meets idle" meets idle
END
run_all || complain "a good run fails"
[ "$(tail -n 1 "$CHECK_DIR/shown")" = "10 passed, 0 failed" ] ||
	complain "wrong last line"
[ ! -e "$REMUS_LOGS" ] || complain "a good run keeps logs"
[ "$(grep -o '^lab[12] says' "$CHECK_DIR/shown" | uniq -c | wc -l)" -eq 2 ] ||
	complain "the parts' output is mixed"
for name in first lab1 lab2 idle last; do
	grep -q "^ *[0-9]*  $name\$" "$CHECK_DIR/shown" ||
		complain "no seconds of $name"
done

# ---- one fails, and those beside it do not notice ----
begin
part 1-good beside <<<'t_run fine test -d /; wait_until 30 test -e "$MARKS/bad"'
part 2-bad beside <<<': >"$MARKS/bad"; t_run wrong sh -c "echo because; exit 1"'
part 3-dies beside <<<'t_run fine true; sleep 1000 & echo $! >"$MARKS/left"; exit 3'
part 4-never idle <<<'kill -KILL $$'
part 5-cases <<'END'
say() { echo "ok one (3 s): goes well"; echo "not ok two: is bad (1 s)"; echo "it is late"; return 1; }
t_cases say || :
crash() { echo "ok three"; return 4; }
t_cases crash || :
t_beside slow sleep 0.2
t_beside bad false
t_beside quick true
! t_join || t_run "t_join does not fail" false
END
! run_all || complain "a run with failures passes"
result pass "good: fine"
result fail "bad: wrong"
grep -qx because "$REMUS_LOGS/bad/wrong/output.log" || complain "a failed case's log is not kept"
grep -q "^the logs of what failed are in $REMUS_LOGS\$" "$CHECK_DIR/shown" ||
	complain "nobody is told where the logs are"
result fail "dies: ended badly"
result fail "never: ended badly"
result pass "cases: one"$'\t'"goes well"
result fail "cases: two"$'\t'"is bad"
result fail "cases: crash"$'\t'"exit 4"
[ "$(sed '1,/^what failed in cases:/d' "$CHECK_DIR/shown" | grep -c "it is late")" -eq 1 ] ||
	complain "what a failed case said is not said again at the end"
result pass "cases: slow"
result fail "cases: bad"
result pass "cases: quick"
[ "$(tail -n 1 "$CHECK_DIR/shown")" = "6 passed, 6 failed" ] ||
	complain "wrong last line"
pid_ended "$(cat "$MARKS/left")" || complain "what a part left behind lives on"

# ---- skips are counted and named; a test that ran in no build fails, unless it is excused ----
begin
# Has automake's lines, and the logs that kept.sh leaves.  Each test skips in the named parts.
cat >"$MARKS/Makefile" <<'END'
kept = $(lastword $(TESTS_ENVIRONMENT))
check:
	@mkdir $(kept); for t in once never sections cmocka; do \
		echo 1 >$(kept)/$$t.ms; sh $$t >$(kept)/$$t.log && echo "PASS: $$t" || \
			{ echo "SKIP $$t" >>$(kept)/$$t.log; echo "SKIP: $$t"; }; done
END
echo '[ "$PART" = b ] || { echo "not in a"; exit 77; }' >"$MARKS/once"
echo 'echo "no tool in $PART"; exit 77' >"$MARKS/never"
echo '[ "$PART" = b ] || echo "skipped the bound: not in a"; echo "skipped TLS: no tool"' \
	>"$MARKS/sections"
cat >"$MARKS/cmocka" <<'END'
printf '%s\n' '[ RUN      ] good' '[       OK ] good' '[ RUN      ] ring (KVM)' 'SKIP: no KVM' \
	'[  SKIPPED ] ring (KVM)' '[  SKIPPED ] 1 test(s), listed below:' '[  SKIPPED ] ring (KVM)'
END
part 1-a <<<'t_make_check "$MARKS" check; lab() { echo "skipped disk: no loop"; }; t_cases lab'
part 2-b <<<'t_make_check "$MARKS" check; other() { echo "ok disk"; }; t_cases other'
run_all || complain "skips fail the everyday run"
result skip "a: sections: the bound"$'\t'"not in a"
result skip "b: cmocka: ring (KVM)"$'\t'"no KVM"
[ "$(tail -n 1 "$CHECK_DIR/shown")" = "6 passed, 0 failed, 9 skipped" ] ||
	complain "wrong last line"
never_ran() { sed -n 's/^fail\tran in no build: \([^\t]*\).*/\1/p' "$RESULTS" | paste -sd ,; }
printf '%s\n' "an old kernel" $'\tcmocka: * | no KVM' $'\tnever | another reason' >"$MARKS/excuses"
! EXCUSES=$MARKS/excuses run_all || complain "a test that never ran fails nothing"
[ "$(never_ran)" = "lab disk,never,sections: TLS" ] || complain "never ran: $(never_ran)"
grep -qx "  cmocka: ring (KVM): an old kernel" "$CHECK_DIR/shown" || complain "no excuse is shown"
: >"$RESULTS"
printf '\t%s\n' 'never | no tool in b' 'lab disk | no loop' '*: TLS | *' >>"$MARKS/excuses"
EXCUSES=$MARKS/excuses run_all || complain "excused skips fail"

# ---- an interruption ends all of them, after their cleanups ----
begin
for n in 1-a 2-b; do
	part "$n" beside <<<'on_exit touch "$MARKS/$PART.clean"
		sleep 1000 & echo $! >"$MARKS/$PART"; wait'
done
part 3-c idle <<<'on_exit touch "$MARKS/$PART.clean"
	sleep 1000 & echo $! >"$MARKS/$PART"; wait'
run_it >"$CHECK_DIR/shown" 2>&1 &
runner=$!
on_exit kill_pid "$runner"
for n in a b c; do
	wait_until 30 test -s "$MARKS/$n" || complain "$n does not begin"
done
kill -TERM "$runner"
rc=0
wait "$runner" || rc=$?
[ "$rc" -eq 143 ] || complain "an interrupted run ends with $rc"
for n in a b c; do
	[ -e "$MARKS/$n.clean" ] || complain "$n has not cleaned up"
	pid_ended "$(cat "$MARKS/$n")" || complain "$n lives on"
	grep -q "^   $n was interrupted" "$CHECK_DIR/shown" ||
		complain "nothing is said of $n"
done

# ---- a slice ends in time, and counts what it has seen until then ----
begin
cat >"$MARKS/Makefile" <<'END'
kept = $(lastword $(TESTS_ENVIRONMENT))
check:
	@mkdir $(kept); cd $(kept); for t in good bad; do echo 1 >$$t.ms; echo why >$$t.log; done; \
		echo "PASS: good"; echo "FAIL: bad"; sleep 1000
END
part 1-make beside <<<'t_make_check "$MARKS" check'
part 2-lab beside <<<'on_exit t_count fail "by the signal" 0
	t_run early true; sleep 1000 & echo $! >"$MARKS/lab"; wait'
part 3-late <<<'t_run late true'
part 4-idle idle <<<'t_run endless sleep 1000'
schedule_is_over() { grep -q "make: bad" "$RESULTS" && [ -s "$MARKS/lab" ]; }
! run_all || complain "a failure in a part that the slice has ended does not count"
[ "$(cut -f 1,2 "$RESULTS" | sort | xargs)" = "fail make: bad pass lab: early pass make: good" ] ||
	complain "counted: $(cat "$RESULTS")"
pid_ended "$(cat "$MARKS/lab")" || complain "a lab outlives its slice"
. "$here/schedule.sh"
begin
part 1-idle idle <<<'t_run first true'
part 2-lab beside <<<'t_run second true'
LABS_AT_ONCE=1 SCHEDULE_ENDS=600 run_all || complain "a slice with an idle part fails"
[ "$(grep -oE '(idle|lab) (took|has begun)' "$CHECK_DIR/shown" | xargs)" = \
	"idle has begun idle took lab has begun lab took" ] || complain "an idle part takes no lab's place"
: >"$RESULTS"
! SCHEDULE_ENDS=0 run_all || complain "a slice without a test passes"
[ ! -s "$RESULTS" ] || complain "a part begins after the slice's end"
order() { schedule_order "$1" "$2"/1-{a..z}.sh | sed 's/.*1-\(.\).sh/\1/' | tr -d '\n'; }
[ "$(order one /here)" = "$(order one /there)" ] || complain "one seed has two orders"
[ "$(order one /here)" != "$(order two /here)" ] || complain "two seeds have one order"
[ "$(order one /here | grep -o . | sort | xargs)" = "$(echo {a..z})" ] || complain "a part is lost"

# ---- the pieces of a lab ----
begin
part 1-lab beside <<<$'# pieces: 3\nt_run "$CASES_PIECE" true'
part 2-whole beside <<<'t_run "all$CASES_PIECE" true'
mapfile -t pieces < <(schedule_pieces "$MARKS" "$parts"/*.sh)
(cleanups_begin && schedule "${pieces[@]}") >"$CHECK_DIR/shown" 2>&1
[ "$(cut -f 2 "$RESULTS" | sort | paste -sd ,)" = "lab.1: 1/3,lab.2: 2/3,lab.3: 3/3,whole: all" ] ||
	complain "the pieces: $(cat "$RESULTS")"

# ---- a long run goes on where it was, and remembers the commits ----
begin
export CHECK_PROGRESS=$CHECK_DIR/long CHECK_COMMIT=first
mkdir "$CHECK_PROGRESS"
cat >"$MARKS/lab" <<'END'
. "$SRC/tests/lib/common.sh"; . "$SRC/tests/lib/cases.sh"
runner_cases() { printf '%s\talways\n' one two three; }
runner_case() {
	echo "$KIND $1" >>"$MARKS/ran"
	[[ "$KIND $1" != "b two" || -e $MARKS/mended ]] || { : >"$MARKS/hangs"; sleep 1000; }
}
runner_failed() { :; }
cases_choose "$@"
cases_run "$PART_DIR"
END
part 1-good <<<'echo good >>"$MARKS/ran"; t_run fine true'
part 2-bad <<<'echo bad >>"$MARKS/ran"; t_run mended test -e "$MARKS/mended"'
part 3-lab <<<'for kind in a b; do KIND=$kind t_cases bash "$MARKS/lab"; done'
run_it >"$CHECK_DIR/shown" 2>&1 &
runner=$!
wait_until 30 test -e "$MARKS/hangs" || complain "the lab does not reach its last call"
wait_until 30 grep -q 'one (KIND=b)' "$CHECK_PROGRESS/passed" || complain "a case is not noted at once"
kill -TERM "$runner"
! wait "$runner" || complain "an interrupted run passes"
ran_again() {
	: >"$MARKS/ran"
	: >"$RESULTS"
	run_all || complain "the run fails"
	[ "$(tail -n 1 "$CHECK_DIR/shown")" = "8 passed, 0 failed" ] || complain "wrong last line"
	[ "$(paste -sd , "$MARKS/ran")" = "$1" ] || complain "ran again: $(paste -sd , "$MARKS/ran")"
}
: >"$MARKS/mended"
CHECK_COMMIT=second
ran_again "bad,b two,b three"
[ "$(progress_list | cut -d ' ' -f 4- | paste -sd ,)" = "$(printf '%s,' 'second  bad: mended' 'first  good: fine' \
	'first  lab: one (KIND='{a,b}')' 'first  lab: three (KIND=a)' 'second  lab: three (KIND=b)' \
	'first  lab: two (KIND=a)')second  lab: two (KIND=b)" ] || complain "the list: $(progress_list)"
ran_again ""
progress_forget good
ran_again good
log "parts beside each other: all as promised"
