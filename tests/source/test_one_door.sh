#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Nothing in the programs destroys a copy without a permit (remus-safety(7), S10).
set -eu
here=$(cd "$(dirname "$0")" && pwd)
top=${top_srcdir:-$here/../..}
command -v python3 >/dev/null || { echo "no python3"; exit 77; }
python3 "$here/one_door.py" "$top"

# The check finds a timer that kills the store, one that invents an order, and a forged permit.
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
(cd "$top" && find src -name '*.[ch]' -print0 | xargs -0 cp --parents --no-preserve=mode -t "$copy")
cat >"$copy/src/vm/late.c" <<'END'
static void on_late(void *data)
{
	store_process_free(data);
}

static void on_later(void *data)
{
	vm_step_down(data, "late", ORDERED_END);
}

void arm(struct discard_permit *p)
{
	p->seal_ = 1;
	add_timers(on_late, on_later);
}
END
if found=$(python3 "$here/one_door.py" "$copy"); then
	echo "test_one_door: the check accepts a way around the permit"
	exit 1
fi
for complaint in 'on_late > store_process_free' 'on_later() states a fact' 'inside of a permit'; do
	grep -qF "$complaint" <<<"$found" || { echo "not found: $complaint: $found"; exit 1; }
done
