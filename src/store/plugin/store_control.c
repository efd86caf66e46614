/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_control.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "disk_wait.h"
#include "line_buffer.h"
#include "store_bell.h"
#include "store_erase.h"
#include "store_faults.h"
#include "store_last.h"
#include "store_lend.h"
#include "store_limits.h"
#include "store_members.h"
#include "store_new.h"
#include "store_proof.h"
#include "store_resize.h"
#include "store_retain.h"
#include "store_shared.h"
#include "unix_connect.h"
#include "util.h"
#include "verify.h"
#include "writeback.h"

#define LINE_BYTES 2048 /* of requests */
#define NOT_WHOLE \
	"the disks are in the middle of a resync from the other node: boot there, or let it " \
	"finish"
#define NOT_OURS \
	"another program has changed or replaced the disks: 'remusctl source' accepts them as they are"

static void error(char *answer, int rc, const char *why)
{
	snprintf(answer, STORE_ANSWER_MAX, "error %s",
		 why != NULL ? why : strerror(-rc));
}

static void seal(struct store *s, uint64_t n, bool last, char *answer)
{
	struct held_epoch e;
	int rc = last ? store_seal_last(s, n, &e) : store_seal(s, n, &e);

	if (rc == 0)
		snprintf(answer, STORE_ANSWER_MAX,
			 "ok extents=%" PRIu64 " bytes=%" PRIu64 " flushed=%d",
			 e.extents, e.bytes, e.flushed);
	else
		error(answer, rc,
		      rc == -EBUSY  ? "nothing is held: writes go through, or no guest "
				      "runs here" :
		      rc == -EINVAL ? "the number is not above the last epoch's" :
				      NULL);
}

static void commit(struct store *s, uint64_t n, char *answer)
{
	int rc = store_commit(s, n);

	if (rc != 0)
		error(answer, rc, rc == -ENOENT ? "no such epoch was sealed" : NULL);
}

static void wait_for(struct store *s, uint64_t n, char *answer)
{
	int rc = store_outwait(s, n);

	if (rc != 0)
		error(answer, rc, rc == -ENOENT ? "no such epoch is held" : NULL);
}

static void takeover(struct store *s, uint64_t n, char *answer)
{
	int rc = store_takeover(s, n);

	if (rc != 0)
		error(answer, rc,
		      rc == -EBUSY   ? "a guest runs here already" :
		      rc == -ENOENT  ? "the disks cannot be brought to that epoch" :
		      rc == -EUCLEAN ? NOT_WHOLE :
		      rc == -ESTALE  ? NOT_OURS :
				       NULL);
}

/* Of a request that makes the disks the guest's. */
static void used(int rc, char *answer)
{
	if (rc != 0)
		error(answer, rc, rc == -EUCLEAN ? NOT_WHOLE : rc == -ESTALE ? NOT_OURS : NULL);
}

static void discard(struct store *s, char *answer)
{
	int rc = store_discard(s);

	if (rc < 0)
		error(answer, rc, NULL);
	else
		snprintf(answer, STORE_ANSWER_MAX, "ok epochs=%d", rc);
}

static int put_summary(struct store *s, char *to, size_t bytes)
{
	char hex[DISK_SUMMARY_HEX_BYTES];
	struct disk_summary summary;
	int n;

	if (!store_summary(s, &summary))
		return 0;
	disk_summary_to_hex(hex, &summary);
	n = snprintf(to, bytes, " outdated=%s summary=%s inodes=",
		     store_outdated(s) ? "yes" : "no", hex);
	for (unsigned int i = 0; i < store_disks(s); i++)
		n += snprintf(to + n, bytes - (size_t)n, "%08" PRIx32, store_disk_key(s, i));
	return n;
}

static void status(struct store *s, char *answer)
{
	static const char *const modes[] = { [STORE_THROUGH] = "through",
					     [STORE_HELD] = "held",
					     [STORE_BACKUP] = "backup" };
	static const char *const links[] = { [STORE_LINK_NONE] = "none",
					     [STORE_LINK_STATE] = "state",
					     [STORE_LINK_COPYING] = "copying",
					     [STORE_LINK_STEADY] = "steady" };
	char why[STORE_FAULT_TEXT_BYTES];
	char words[VERIFY_STATUS_TEXT_MAX];
	struct verify_status verified;
	struct store_status st;
	int n;

	store_status(s, &st);
	verify_status(s, &verified);
	verify_status_put(words, &verified);
	n = snprintf(answer, STORE_ANSWER_MAX,
		     "ok mode=%s room=%s valve=%s memory_bytes=%" PRIu64
		     " spill_bytes=%" PRIu64 " waiting=%u epoch=%" PRIu64
		     " committed=%" PRIu64 " journalled=%" PRIu64 " settled=%" PRIu64
		     " spill=%s disks=%s whole=%s differs=%" PRIu64 " link=%s %s",
		     modes[st.mode], chunks_state_to_str(st.room),
		     st.use.valve ? "open" : "closed", st.use.memory_bytes,
		     st.use.spill_bytes, st.waiting, st.epoch, st.committed,
		     st.journalled, st.settled, st.use.spill_failed ? "failed" : "good",
		     st.failed != 0 ? "failing" : "good", st.whole ? "yes" : "no",
		     st.differs, links[st.link], words);
	n += put_summary(s, answer + n, STORE_ANSWER_MAX - (size_t)n);
	n += snprintf(answer + n, STORE_ANSWER_MAX - (size_t)n, " paced=%s shared=%s",
		      store_limits_slow(store_limits_of(s)) ? "yes" : "no", store_shared_to_str(s));
	if (st.failed != 0)
		snprintf(answer + n, STORE_ANSWER_MAX - (size_t)n, " why=%s",
			 store_fault_text(s, st.failed, why));
}

static void verify(struct store *s, char *answer)
{
	char why[200];
	int rc = verify_request(s, why, sizeof(why));

	if (rc != 0)
		error(answer, rc, why);
}

static int rest(struct store *s)
{
	const int rc = store_rest(s);

	store_erase_now(s);
	return rc;
}

static void prove(struct store *s, char *answer)
{
	char why[STORE_FAULT_TEXT_BYTES];
	enum proof_result result = store_prove(s, why);

	snprintf(answer, STORE_ANSWER_MAX, "ok proof=%s why=%s", proof_result_to_str(result), why);
}

/* "WORD" or "WORD NUMBER", and nothing else. */
static bool number_after(const char *line, const char *word, uint64_t *n)
{
	size_t len = strlen(word);
	char *end;

	if (strncmp(line, word, len) != 0 || line[len] != ' ' ||
	    line[len + 1] < '0' || line[len + 1] > '9')
		return false;
	errno = 0;
	*n = strtoull(line + len + 1, &end, 10);
	return errno == 0 && *end == '\0';
}

/* "WORD DISK NUMBER" */
static bool disk_and_number(const char *line, const char *word, unsigned int *disk, uint64_t *n)
{
	char start[32];

	for (*disk = 0; *disk < HELD_DISKS_MAX; ++*disk) {
		snprintf(start, sizeof(start), "%s %u", word, *disk);
		if (number_after(line, start, n))
			return true;
	}
	return false;
}

/* False: it is no request that changes the disks. */
static bool change(struct store *s, const char *line, char *answer)
{
	char why[STORE_ANSWER_MAX - 10];
	unsigned int disk;
	uint64_t n;
	int rc = 0;

	if (disk_and_number(line, "resize", &disk, &n))
		rc = store_resize(s, disk, n, why, sizeof(why));
	else if (number_after(line, "join", &n) && n < HELD_DISKS_MAX)
		rc = store_join(s, (unsigned int)n, why, sizeof(why));
	else if (number_after(line, "drop", &n) && n < HELD_DISKS_MAX)
		rc = store_drop(s, (unsigned int)n, why, sizeof(why));
	else if (strcmp(line, "copy") == 0 || strcmp(line, "copy named") == 0)
		rc = store_new_copy(s, line[4] != '\0', why, sizeof(why));
	else if (strcmp(line, "withdraw") == 0)
		rc = store_new_offer(s, NULL, why, sizeof(why));
	else if (strcmp(line, "cancel") == 0)
		store_new_cancel(s);
	else
		return false;
	if (rc != 0)
		error(answer, rc, why);
	return true;
}

void store_control_answer(struct store *s, const char *line,
			  char answer[STORE_ANSWER_MAX])
{
	uint64_t n;
	int rc = 0;

	snprintf(answer, STORE_ANSWER_MAX, "ok");
	if (number_after(line, "seal", &n))
		seal(s, n, false, answer);
	else if (number_after(line, "seal-last", &n))
		seal(s, n, true, answer);
	else if (number_after(line, "mark-last", &n))
		used(store_mark_last(s, n), answer);
	else if (number_after(line, "commit", &n))
		commit(s, n, answer);
	else if (number_after(line, "await", &n))
		wait_for(s, n, answer);
	else if (number_after(line, "takeover", &n))
		takeover(s, n, answer);
	else if (strcmp(line, "discard") == 0)
		discard(s, answer);
	else if (strcmp(line, "status") == 0)
		status(s, answer);
	else if (strcmp(line, "verify") == 0)
		verify(s, answer);
	else if (strcmp(line, "waits") == 0)
		snprintf(answer, STORE_ANSWER_MAX, "ok disk_ms=%" PRIu64 " sync_ms=%" PRIu64 " reads=%" PRIu64,
			 disk_wait_ms(), writeback_last_sync_ms(), store_reads(s));
	else if (strcmp(line, "prove") == 0)
		prove(s, answer);
	else if (strcmp(line, "lends") == 0)
		rc = 0;
	else if (strcmp(line, "sync") == 0)
		rc = store_sync(s);
	else if (strcmp(line, "lost") == 0)
		snprintf(answer, STORE_ANSWER_MAX, "ok lost=%" PRIu64, store_unreported(s));
	else if (number_after(line, "lost", &n))
		store_inherit_unreported(s, n);
	else if (strcmp(line, "rest") == 0)
		rc = rest(s);
	else if (strcmp(line, "hold") == 0)
		rc = store_hold(s);
	else if (strcmp(line, "through") == 0)
		used(store_through(s), answer);
	else if (strcmp(line, "finish") == 0)
		used(store_finish(s), answer);
	else if (strcmp(line, "check") == 0)
		rc = store_check(s);
	else if (strcmp(line, "accept") == 0 || strcmp(line, "claim") == 0)
		used(store_accept(s, 0), answer);
	else if (number_after(line, "accept", &n))
		used(store_accept(s, (uint32_t)n), answer);
	else if (number_after(line, "source", &n))
		used(store_name_source(s, n), answer);
	else if (strcmp(line, "valve open") == 0)
		store_valve(s, true);
	else if (strcmp(line, "valve close") == 0)
		store_valve(s, false);
	else if (strcmp(line, "valve limits") == 0)
		store_limits_valve(store_limits_of(s), true);
	else if (strncmp(line, "limit ", 6) == 0)
		rc = store_limits_set(store_limits_of(s), line + 6);
	else if (!change(s, line, answer))
		error(answer, 0,
		      "write seal N, seal-last N, mark-last N, "
		      "commit N, await N, takeover N, discard, hold, "
		      "through, finish, rest, check, accept, claim, source N, valve open|close, "
		      "resize DISK N, copy, cancel, withdraw, join N, drop N, verify, status or waits");
	if (rc != 0)
		error(answer, rc, NULL);
}

/* ---- lines, and the files that come with them ---- */

struct requests {
	int from;
	struct line_buffer in;
	int fd[HELD_DISKS_MAX];
	unsigned int fds;
	/* They belong to the line with this byte.  A read may bring earlier lines along, but ends with
	 * the message that has the files (unix_stream_read_generic() in Linux 5.14 to 6.12). */
	size_t files_at;
};

static void close_files(struct requests *r)
{
	while (r->fds > 0)
		close(r->fd[--r->fds]);
}

static void keep_files(struct requests *r, const int fd[HELD_DISKS_MAX])
{
	for (unsigned int i = 0; i < HELD_DISKS_MAX && fd[i] >= 0; i++) {
		r->files_at = r->in.bytes - 1;
		if (r->fds < HELD_DISKS_MAX)
			r->fd[r->fds++] = fd[i];
		else
			close(fd[i]);
	}
}

/* NULL: there is none any more, or it is too long for any request. */
static char *next_line(struct requests *r)
{
	struct line_buffer *in = &r->in;
	char *line;

	while ((line = line_buffer_next(in)) == NULL && in->bytes < in->room) {
		int fd[HELD_DISKS_MAX];
		ssize_t n = unix_receive(r->from, in->data + in->bytes, in->room - in->bytes, 0, fd,
					 HELD_DISKS_MAX, NULL);

		if (n <= 0)
			return NULL;
		in->bytes += (size_t)n;
		keep_files(r, fd);
	}
	return line;
}

/* "DISK...", with a file for each.  False: `answer` says that it is something else. */
static bool name_images(char *words, const struct requests *r, struct store_image *image,
			char *answer)
{
	char *save = NULL, *w = strtok_r(words, " ", &save);
	unsigned int n = 0;

	for (; w != NULL && n < r->fds; w = strtok_r(NULL, " ", &save), n++)
		image[n] = (struct store_image){ w, r->fd[n] };
	if (n > 0 && n == r->fds && w == NULL)
		return true;
	error(answer, 0, "lend takes names of disks, and a file with each");
	return false;
}

/* "passed DISK OFFSET" until "end".  The answer to that, or the first error, is left in `answer`. */
static void serve_loan(struct store_loan *loan, int fd, uint64_t patience_s, char *answer)
{
	char text[LINE_BYTES], why[STORE_ANSWER_MAX - 10], *line;
	struct line_buffer in = LINE_BUFFER_OF(text);
	const char *reply = "ok\n";
	bool ends = false, written;

	while (!ends) {
		char disk[STORE_NAME_MAX + 1] = "";
		const char *last;
		uint64_t at = 0;

		if (write_fully(fd, reply, strlen(reply)) != 0 ||
		    line_buffer_await(&in, fd, now_mono_ns() + patience_s * 1000 * NS_PER_MS,
				      &line) < 0) {
			error(answer, 0, "the copy has stood still for too long, and was given up");
			return;
		}
		last = strrchr(line, ' ');
		ends = strncmp(line, "passed ", 7) != 0 || last < line + 7;
		if (!ends) {
			snprintf(disk, sizeof(disk), "%.*s", (int)(last - line - 7), line + 7);
			at = strtoull(last, NULL, 10);
		}
		if (store_loan_pass(loan, disk, at, &written, why, sizeof(why)) != 0) {
			error(answer, 0, why);
			return;
		}
		reply = written ? "ok written=yes\n" : "ok written=no\n";
	}
	snprintf(answer, STORE_ANSWER_MAX, "ok");
}

/* "SECONDS DISK...".  A reader that hangs on its target cannot even be killed, hence the time. */
static void lend(struct store *s, char *words, struct requests *r, char *answer)
{
	const uint64_t patience_s = min_u64(strtoull(words, &words, 10), UINT32_MAX);
	struct store_image image[HELD_DISKS_MAX];
	char why[STORE_ANSWER_MAX - 10];
	struct store_loan *loan;

	if (!name_images(words, r, image, answer))
		return;
	if (store_lend(s, image, r->fds, &loan, why, sizeof(why)) != 0) {
		error(answer, 0, why);
		return;
	}
	serve_loan(loan, r->from, patience_s, answer);
	store_loan_end(loan);
	for (unsigned int i = 0; i < r->fds; i++)
		if (ftruncate(r->fd[i], 0) < 0) /* that reader may still have them open */
			error(answer, -errno, NULL);
}

/*
 * nbdkit before 1.33.10, as in Debian 12, aborts when a client disconnects before all its replies are sent
 * ("Don't assert on send if client hangs up early" in its history).  So the client's end stays open here until
 * the requester has gone, and then ends in order: no more requests, and all replies read.
 */
static void hold(const struct requests *r)
{
	char ignored[16384];

	if (write_fully(r->from, "ok\n", 3) == 0)
		while (read(r->from, ignored, sizeof(ignored)) > 0)
			;
	if (shutdown(r->fd[0], SHUT_WR) < 0)
		return;
	for (ssize_t n = 1; n > 0 || (n < 0 && errno == EAGAIN);) {
		(void)poll(&(struct pollfd){ .fd = r->fd[0], .events = POLLIN }, 1, -1);
		n = read(r->fd[0], ignored, sizeof(ignored));
	}
}

/* "NUMBER IDENTITY GLOBAL DIRECTORY DISCARD PATH", with the files of enum new_fd. */
static void offer(struct store *s, char *words, struct requests *r, char *answer)
{
	char why[STORE_ANSWER_MAX - 10];
	struct new_disk d;
	uint64_t v[5];
	int rc;

	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		v[i] = strtoull(words, &words, 16);
	if (*words != ' ' || r->fds > NEW_FDS) {
		error(answer, 0, "offer takes five numbers, a path, and files");
		return;
	}
	d = (struct new_disk){ .number = (unsigned int)min_u64(v[0], HELD_DISKS_MAX),
			       .identity = { .id = v[1], .global = v[2] != 0 },
			       .directory = v[3],
			       .stable_discard = v[4] != 0 };
	snprintf(d.path, sizeof(d.path), "%.*s", NEW_PATH_BYTES - 1, words + 1);
	for (unsigned int i = 0; i < NEW_FDS; i++)
		d.fd[i] = i < r->fds ? r->fd[i] : -1;
	r->fds = 0;
	rc = store_new_offer(s, &d, why, sizeof(why));
	if (rc != 0)
		error(answer, rc, why);
	else
		snprintf(answer, STORE_ANSWER_MAX, "ok");
}

static void retain(struct store *s, uint64_t epoch, const struct requests *r, char *answer)
{
	int rc = r->fds == 1 ? store_retain(s, epoch, r->fd[0]) : -EINVAL;

	if (rc >= 0)
		snprintf(answer, STORE_ANSWER_MAX, "ok retained=%s", rc > 0 ? "yes" : "no");
	else
		error(answer, rc,
		      rc == -EINVAL ? "retain takes shared disks, a file, and a backup's epoch or 0" :
				      NULL);
}

static void count(struct store *s, const struct requests *r, char *answer)
{
	snprintf(answer, STORE_ANSWER_MAX, "ok");
	used(r->fds == 1 ? store_share_page(s, r->fd[0]) : -EBADF, answer);
}

static void bell(struct store *s, struct requests *r, char *answer)
{
	const int rc = r->fds == 1 ? store_take_bell(s, r->fd[0]) : -EBADF;

	if (rc == 0)
		r->fds = 0;
	snprintf(answer, STORE_ANSWER_MAX, "ok");
	used(rc, answer);
}

void store_control_run(struct store *s, int fd)
{
	char text[LINE_BYTES], answer[STORE_ANSWER_MAX + 1], *line;
	struct requests r = { .from = fd, .in = LINE_BUFFER_OF(text) };
	uint64_t n;

	while ((line = next_line(&r)) != NULL) {
		const size_t taken = r.in.length + 1;
		const unsigned int later_fds = r.files_at < taken ? 0 : r.fds;

		r.fds -= later_fds;
		if (strcmp(line, "hold") == 0 && r.fds == 1) {
			hold(&r);
			break;
		}
		if (strncmp(line, "lend ", 5) == 0)
			lend(s, line + 5, &r, answer);
		else if (strncmp(line, "offer ", 6) == 0)
			offer(s, line + 6, &r, answer);
		else if (strcmp(line, "count") == 0)
			count(s, &r, answer);
		else if (strcmp(line, "bell") == 0)
			bell(s, &r, answer);
		else if (number_after(line, "retain", &n))
			retain(s, n, &r, answer);
		else
			store_control_answer(s, line, answer);
		strcat(answer, "\n");
		close_files(&r);
		r.fds = later_fds;
		r.files_at -= min_u64(taken, r.files_at);
		if (write_fully(fd, answer, strlen(answer)) != 0)
			break;
	}
	close_files(&r);
	close(fd);
}
