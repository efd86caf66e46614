# SPDX-License-Identifier: GPL-2.0-or-later
# The KVM lab: nothing of it is built.
EXTRA_DIST += tests/kvm
