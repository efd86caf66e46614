# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Clients send a guest more than the replication link carries: over many TCP connections, and then by
# UDP, which waits for no acknowledgement.  It keeps its backup, and another client its connection.
# when: asked
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"
export VM_MEMORY=256M

mkdir -p "$OVER/bin"
# It keeps what it receives, in 32 MiB that it fills again and again.
"${CC:-gcc}" -O2 -static -o "$OVER/bin/sink" -x c - <<'END'
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>
static char kept[33 << 20];
int main(void)
{
	const struct sockaddr_in at = { AF_INET, htons(7001) };
	struct pollfd p[64] = { { socket(AF_INET, SOCK_STREAM, 0), POLLIN }, { socket(AF_INET, SOCK_DGRAM, 0), POLLIN } };
	long n = 2, next = 0, got;

	if (bind(p[0].fd, (void *)&at, sizeof(at)) || bind(p[1].fd, (void *)&at, sizeof(at)) || listen(p[0].fd, 64))
		return 1;
	while (poll(p, n, -1) > 0) {
		if (p[0].revents && n < 64)
			p[n++] = (struct pollfd){ accept(p[0].fd, 0, 0), POLLIN };
		for (int i = 1; i < n; i++)
			if (p[i].revents && (got = read(p[i].fd, kept + next, 1 << 20)) > 0)
				next = (next + got) % (32 << 20);
			else if (p[i].revents)
				p[i].fd = -1;
	}
	return 1;
}
END

flood() { # tcp|udp CONNECTIONS
	host_spawn client "flood-$1" python3 -c '
import os, socket, sys, threading
def send():
    is_tcp = sys.argv[2] == "tcp"
    s = socket.socket(type=socket.SOCK_STREAM if is_tcp else socket.SOCK_DGRAM)
    s.connect((sys.argv[1], 7001))
    while True:
        s.sendall(os.urandom(65536 if is_tcp else 1400))
for _ in range(int(sys.argv[3])):
    threading.Thread(target=send).start()' "$VM_IP" "$@"
}

shell_over
image_over
pair_up
in_guest 'setsid sink >/dev/null &'
guest_soon 'netstat -lnu | grep -c :7001' 1
link_throttle alpha 100
client_begin
for job in "tcp 32" "udp 1"; do
	# shellcheck disable=SC2086 # two words
	flood $job
	wait_until 120 get_above alpha .bytes_sent $(($(vm_get alpha .bytes_sent) + 80000000)) ||
		die "$job: the guest receives little"
	fact "$job: the vCPUs are stopped for $(vm_get alpha .throttle_ppm) ppm of the time"
	host_signal client "flood-${job% *}" TERM
	client_goes_on
done
client_end
! grep "output has waited" "$LAB_DIR/alpha-remusd.log" || die "the VM has lost its backup"
