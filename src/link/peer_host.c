/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "peer_host.h"

#include "util.h"

void peer_host_update(struct peer_host *h, const struct conn_flow *flow, uint64_t now_ns)
{
	if (flow->acked_bytes == 0) /* TCP_INFO has failed */
		return;
	if (flow->acked_bytes != h->acked_bytes)
		*h = (struct peer_host){ .acked_bytes = flow->acked_bytes };
	/* A full socket takes no heartbeat, but TCP acknowledges bulk data without delay. */
	if (flow->waiting_bytes > h->waiting_bytes || flow->waiting_bytes > flow->mtu)
		h->probes++;
	h->waiting_bytes = flow->waiting_bytes;
	h->alive_ns = now_ns;
	if (h->probes >= PEER_HOST_PROBES)
		h->alive_ns -= min_u64(flow->last_ack_ms * NS_PER_MS, now_ns);
}
