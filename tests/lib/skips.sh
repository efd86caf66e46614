# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# skips.sh - finds the skips inside a test, and the tests that ran in no build.
#
# A test that cannot run at all prints the reason as its last line and exits with 77.  A test
# that leaves out one section prints
#
#	skipped SECTION: REASON
#
# and a case of cmocka's prints the reason before it calls skip().
#
#   skips_in LOG       prints SECTION <tab> REASON for each of those
#   skips_judge FILE   appends a failure to $RESULTS for each test or section that was skipped
#                      wherever it was tried, unless FILE excuses it; see excused_skips

# cmocka repeats the skipped cases in its summary, where no case is running.
skips_in() {
	awk '
	function found(section, why) {
		gsub(/\t/, " ", why)
		sub(/^SKIP:? */, "", why)
		if (!seen[section]++)
			print section "\t" (why == "" ? "no reason given" : why)
	}
	/^\[ RUN      \] / { running = substr($0, 14); said = ""; next }
	/^\[  SKIPPED \] / {
		if (substr($0, 14) == running)
			found(running, said)
		running = ""
		next
	}
	/^skipped [^:\t]+: / {
		colon = index($0, ":")
		found(substr($0, 9, colon - 9), substr($0, colon + 2))
	}
	{ said = $0 }' "$1"
}

# NAME <tab> REASON for each skip of something that ran nowhere.  A section has run if its test
# ran in some part and did not skip it there.
skips_never_run() {
	awk -F '\t' '
	{ part = substr($2, 1, index($2, ":") - 1) }
	$1 == "skip" {
		test[++n] = $5; section[n] = $6; why[n] = $3
		skipped[part, $5, $6] = 1
		next
	}
	{ parts[$5] = parts[$5] " " part }
	END {
		for (i = 1; i <= n; i++) {
			ran = 0
			for (j = split(parts[test[i]], tried, " "); j > 0; j--)
				ran += !((tried[j], test[i], section[i]) in skipped)
			if (!ran)
				print test[i] (section[i] == "" ? "" : ": " section[i]) "\t" why[i]
		}
	}' "$RESULTS"
}

# Prints the excuse.
skips_excuse() { # FILE NAME REASON
	local line excuse
	while IFS= read -r line; do
		case $line in
		'' | '#'*) ;;
		$'\t'*)
			line=${line#$'\t'}
			# shellcheck disable=SC2053 # patterns
			[[ $2 == ${line%% | *} && $3 == ${line#* | } ]] || continue
			echo "$excuse"
			return 0
			;;
		*) excuse=$line ;;
		esac
	done <"$1"
	return 1
}

# Each build may have a reason of its own; one that is excused is enough.
skips_judge() {
	local never name why excuse
	local -A reasons=() excused=()
	never=$(skips_never_run)
	[ -n "$never" ] || return 0
	while IFS=$'\t' read -r name why; do
		reasons[$name]+=${reasons[$name]:+; }$why
		! excuse=$(skips_excuse "$1" "$name" "$why") || excused[$name]=$excuse
	done <<<"$never"
	[ ${#excused[@]} -eq 0 ] || echo "ran in no build, and excused by tests/lib/${1##*/}:"
	while IFS= read -r name; do
		if [ -n "${excused[$name]:-}" ]; then
			echo "  $name: ${excused[$name]}"
		else
			printf 'fail\tran in no build: %s\t%s\t0\n' "$name" \
				"${reasons[$name]} (let a part run it, or see tests/lib/${1##*/})" >>"$RESULTS"
		fi
	done < <(printf '%s\n' "${!reasons[@]}" | sort)
}
