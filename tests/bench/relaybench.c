/*
 * tests/bench/relaybench.c: the least work between a WebSocket feed and a durable subscriber.
 *
 * One thread receives frames, writes them into zeros, syncs, and sends them on. It parses nothing.
 */
#include "bench.h"

enum { ZEROS_BYTES = 1 << 20, PAGE_BYTES = 4096, HEAD_BYTES = 2048 };

/* Reads single bytes, so that the frames after the headers stay in the socket. */
static bool read_head(int fd, char head[HEAD_BYTES])
{
	for (size_t len = 0; len + 1 < HEAD_BYTES && read(fd, head + len, 1) == 1; len++) {
		head[len + 1] = '\0';
		if (strstr(head, "\r\n\r\n"))
			return true;
	}
	return false;
}

static int create_file(const char *path)
{
	static const char zeros[PAGE_BYTES];
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		die("%s: %s", path, strerror(errno));
	for (off_t at = 0; at < ZEROS_BYTES; at += PAGE_BYTES)
		if (pwrite(fd, zeros, sizeof(zeros), at) != PAGE_BYTES)
			die("%s: %s", path, strerror(errno));
	if (fsync(fd) < 0)
		die("%s: %s", path, strerror(errno));
	return fd;
}

static int connect_feed(int port)
{
	char head[HEAD_BYTES];
	size_t len = ws_request(head, sizeof(head), "/", port);
	int fd = tcp_connect("127.0.0.1", port);

	if (fd < 0 || write_all(fd, head, len) < 0 || !read_head(fd, head))
		die("cannot connect to the feed");
	return fd;
}

/* Skips connections that only test whether the port is open. */
static int accept_subscriber(int port)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_port = htons((uint16_t)port),
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int one = 1;
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), fd;
	char head[HEAD_BYTES], key[40];

	if (listener < 0 || bind(listener, (struct sockaddr *)&address, sizeof(address)) < 0 ||
	    listen(listener, SOMAXCONN) < 0)
		die("port %d: %s", port, strerror(errno));
	while ((fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) >= 0 && !read_head(fd, head))
		close(fd);
	if (fd < 0 || ws_accept(head, key) < 0)
		die("cannot accept a subscriber");
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	/* An empty object follows as the greeting. */
	dprintf(fd,
		"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
		"Sec-WebSocket-Accept: %s\r\n\r\n\x81\x02{}",
		key);
	close(listener);
	return fd;
}

int main(int argc, char **argv)
{
	static char frames[65536];
	int file, feed, subscriber;
	ssize_t n;

	if (argc != 4)
		die("usage: relaybench FEED_PORT PORT FILE");
	file = create_file(argv[3]);
	feed = connect_feed((int)num_arg("FEED_PORT", argv[1]));
	subscriber = accept_subscriber((int)num_arg("PORT", argv[2]));
	while ((n = read(feed, frames, sizeof(frames))) > 0) {
		if (write_all(file, frames, (size_t)n) < 0 || fdatasync(file) < 0)
			die("%s: %s", argv[3], strerror(errno));
		if (write_all(subscriber, frames, (size_t)n) < 0)
			break;
	}
	return 0;
}
