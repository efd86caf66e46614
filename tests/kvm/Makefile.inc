# SPDX-License-Identifier: GPL-2.0-or-later
# The KVM lab.
EXTRA_DIST += tests/kvm
