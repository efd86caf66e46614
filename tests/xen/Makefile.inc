# SPDX-License-Identifier: GPL-2.0-or-later
# The Xen lab: nothing of it is built.
EXTRA_DIST += tests/xen
