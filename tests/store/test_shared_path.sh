#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup that can no longer read the shared disk is no protection (S11).
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

begin "the backup's path to the disk fails, and comes back"
fresh
mkdir "$dir/lun"
image "$dir/lun/disk" 7
ln -s lun "$dir/path"
sed -i "s|^disk = .*|disk = a:$dir/lun/disk b:$dir/path/disk shared|" "$dir"/?/vm1.conf
up a
up b
until_matches a disks '^good$'
until_matches b disks '^good$'
boots a
protects a
rm "$dir/path"
until_matches a unfit "^b: shared: cannot read $dir/path/disk: No such file"
until_matches a state '^syncing$'
ln -s lun "$dir/path"
until_matches a state '^protected$'

begin "it hangs"
mkdir "$dir/stalled"
mkfifo "$dir/stalled/disk"
ln -sfn stalled "$dir/path"
until_matches a unfit "^b: the check .*shared.* is more than 30 s old"
ln -sfn lun "$dir/path"
: >"$dir/stalled/disk"
until_matches a state '^protected$'
