# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a tiny guest under the KVM of Debian's kernels, in emulation: trackers and takeover
# when: asked

t_cases "$SRC/tests/kvm/run"
