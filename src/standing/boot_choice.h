/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * boot_choice.h - whether the guest may boot from this node's disks, given the peer's.  Pure.
 *
 * It may where these disks could then overwrite the peer's (lineage.h), unless the peer has lost
 * disks that may have been newer.  Beside new disks with other content it runs unprotected.  The
 * ticket has its own say afterwards.
 */
#ifndef REMUS_BOOT_CHOICE_H
#define REMUS_BOOT_CHOICE_H

#include "lineage.h"

/* The configuration's `source`. */
enum boot_source { SOURCE_UNNAMED, SOURCE_HERE, SOURCE_PEER, SOURCE_ELSEWHERE };

enum peer_disks {
	PEER_DISKS_SILENT,
	PEER_DISKS_STARTING, /* its store is not ready yet */
	PEER_DISKS_HEARD,
};

/* What the tickets that this node knows say of the peer. */
enum peer_part {
	PEER_HAD_NO_PART, /* in the last run; or witnesses know that this node had one too */
	PEER_WAS_PARTNER, /* of this node, and may have gone on alone unnoticed */
	PEER_RAN_LAST,	  /* without this node */
};

struct boot_facts {
	struct disk_summary here, there; /* there: if HEARD */
	enum peer_disks peer;
	enum boot_source source;
	enum peer_part peer_part;
	bool accepts_loss; /* start --accept-data-loss */
	bool attended;	   /* an administrator asks for it on this node, not the cluster */
	bool older;	   /* these disks are known to lack writes that the peer had (vm_older.h) */
	bool superseded;   /* by the restored disks of a third node */
	bool is_leftover;  /* of a removed VM; the peer has a new one of that name */
};

enum boot_choice {
	BOOT_YES,
	BOOT_ONLY_HERE, /* and not from the peer's, whatever the ticket says */
	BOOT_IF_ALONE,	/* new disks, and the peer is silent: only if it has no instance */
	BOOT_WAIT,	/* for the peer's store, or for a digest */
	BOOT_THERE,	/* the peer's disks are the source */
	BOOT_CONFLICT,	/* an administrator has to name the source */
	BOOT_NEVER,	/* in the middle of a copy */
};

/* What the disks of a removed VM are to the next one of its name. */
[[nodiscard]] struct disk_summary boot_as_foreign(const struct disk_summary *s);
enum boot_choice boot_choose(const struct boot_facts *f);
/* At a first boot, the peer's disks that are not blank; else 0.  For store_accept(). */
[[nodiscard]] uint32_t boot_peers_content(const struct boot_facts *f);
/* The peer's disks are blank or changed, it may have had writes that these lack, and no
 * administrator has accepted that. */
[[nodiscard]] bool boot_may_lose_writes(const struct boot_facts *f);
/* The same from the other side, as far as the lineage shows it. */
[[nodiscard]] bool boot_has_lost_newest(const struct boot_facts *f);

/* "yes", "only-here", "if-alone", "wait" or "no": the status member disks_boot. */
const char *boot_choice_to_str(enum boot_choice c);

#endif
