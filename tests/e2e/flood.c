/* SPDX-License-Identifier: GPL-2.0-or-later */
/* flood ADDRESS - in a guest: UDP to the discard port, as fast as the NIC takes it. */
#include <arpa/inet.h>
#include <err.h>

int main(int argc, char **argv)
{
	static const char data[60000];
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(9) };
	const int fd = socket(AF_INET, SOCK_DGRAM, 0);

	if (argc != 2 || inet_pton(AF_INET, argv[1], &to.sin_addr) != 1)
		errx(2, "usage: flood ADDRESS");
	while (sendto(fd, data, sizeof(data), 0, (const struct sockaddr *)&to, sizeof(to)) > 0)
		continue;
	err(1, "%s", argv[1]);
}
