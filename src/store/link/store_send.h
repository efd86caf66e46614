/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_send.h - what the files of the primary's link share. */
#ifndef REMUS_STORE_SEND_H
#define REMUS_STORE_SEND_H

#include "hashes.h"
#include "link_source.h"
#include "pair.h"
#include "records.h"
#include "store_link.h"
#include "store_words.h"
#include "todo.h"

struct sending {
	struct link *link;
	struct store *store;
	struct records_out out;
	uint8_t *frame;	  /* STORE_FRAME_MAX */
	uint8_t *piece;	  /* copy_piece_bytes() */
	struct hash_watch watch; /* of that piece */
	uint64_t memory;  /* the epoch that the backup goes on from; 0: none */
	struct word have; /* HAVE, as it came */
	bool has_formers, keeps_formers; /* this node; the backup */
	struct plan plan;
	struct link_source source;
	bool begins; /* with an epoch that has all that the backup lacks */
	uint64_t id;	  /* the copy's new pair id, once it was told */
	bool has_spared; /* a damaged unit was left out */
	bool based;	  /* the backup has noted it, and so have we */
	bool first_sent;  /* the first epoch of a copy, or of shared disks */
	/* All epochs up to this one are there; those up to `merge` come as a part of the
	 * next one above it. */
	uint64_t sent, merge;
	struct link_told told;
	bool streams; /* from now on */
	bool has_cut; /* a part of the epoch after `sent` has gone */
	/* Positions: what has gone, about; the end of what is going; of receipts. */
	uint64_t position, until, asked, confirmed;
	/* Heard: */
	bool copy;	      /* COPY */
	uint64_t based_heard; /* BASED */
};

/* ---- store_link_send.c ---- */
/* Before the first write of an epoch that has at least this number; else it does nothing. */
int send_repairs(struct sending *x, uint64_t epoch);

/* ---- store_stream.c ---- */
void stream_begin(struct sending *x); /* after each DISK_END */
/* 1: some of its writes have gone; 0: there are too few; or -errno. */
int stream_open_epoch(struct sending *x);
/* What has not gone yet of a sealed epoch that is kept. */
int stream_layer(struct sending *x, const struct layer *l);
int stream_frame_sent(struct sending *x);
int stream_hear_receipt(struct sending *x, uint64_t position);

/* ---- store_copy.c ---- */
size_t copy_piece_bytes(const struct store *s);
/* An empty one for each disk; the caller frees them, after -ENOMEM too. */
int copy_make_todo(const struct store *s, struct todo **todo);
void copy_mark_held(struct store *s, struct todo **todo); /* `epochs` is held */
/* As words of this kind, which go into the digest unless that is NULL. */
int copy_send_marks(struct sending *x, enum word_what what, unsigned int disk,
		    const struct todo *marks, uint64_t *digest);
/* Takes part in the guest's writes from here on, with what the maps say. */
void copy_begin(struct sending *x); /* `disks` is held, and `epochs` for writing */
/* Fails the link if the copy would overwrite a disputed place (verify_state.h). */
[[nodiscard]] int copy_check_disputes(struct sending *x);
/* COPY: until little is left, or it does not get less. */
int copy_while_running(struct sending *x, uint64_t *left);
/* The rest, as of the end of this epoch, which was just sealed. */
int copy_rest(struct sending *x, uint64_t epoch);
/* The backup has noted the new pair id, and all marks that came before it. */
int copy_based(struct sending *x);

/* A pass left this much of what there was: is another one worth it? */
bool copy_again(uint64_t before, uint64_t left);

#endif
