/* feed.c: see feed.h. */
#include "feed.h"

#include <err.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/file.h"

/* RFC 6455, sections 1.3 and 5.2. */
#define KEY_HEADER "Sec-WebSocket-Key: "
#define KEY_SUFFIX "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
#define FINAL_TEXT 0x81
#define LENGTH_MASK 0x7f
#define LENGTH_FOLLOWS 126

static void require(bool succeeded, const char *action)
{
	if (!succeeded)
		err(3, "the feed cannot %s", action);
}

void feed_open(struct feed *feed)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const struct timeval limit = { .tv_sec = 60 }; /* connections inherit it */
	socklen_t len = sizeof(address);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	require(fd >= 0, "create a socket");
	require(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0, "set a limit");
	require(bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, 1) == 0, "listen");
	require(getsockname(fd, (struct sockaddr *)&address, &len) == 0, "find its port");
	*feed = (struct feed){ .listener = fd, .connection = -1, .port = ntohs(address.sin_port) };
}

static void receive(struct feed *feed, void *data, size_t len)
{
	require(recv(feed->connection, data, len, MSG_WAITALL) == (ssize_t)len, "receive");
}

static void hold_output(struct feed *feed, int hold)
{
	require(setsockopt(feed->connection, IPPROTO_TCP, TCP_CORK, &hold, sizeof(hold)) == 0,
		"hold its output");
}

void feed_accept(struct feed *feed)
{
	unsigned char digest[SHA_DIGEST_LENGTH], encoded[2 * SHA_DIGEST_LENGTH];
	char request[2048] = "", key[80];
	const char *header;

	sc_close(&feed->connection);
	feed->connection = accept4(feed->listener, NULL, NULL, SOCK_CLOEXEC);
	require(feed->connection >= 0, "accept a connection");
	for (size_t len = 0; len < sizeof(request) - 1 && !strstr(request, "\r\n\r\n"); len++)
		receive(feed, request + len, 1);
	header = strcasestr(request, KEY_HEADER);
	if (!header || sscanf(request, "GET %127s", feed->target) != 1)
		errx(3, "not a WebSocket request: %s", request);
	snprintf(key, sizeof(key), "%.24s" KEY_SUFFIX, header + strlen(KEY_HEADER));
	SHA1((const unsigned char *)key, strlen(key), digest);
	EVP_EncodeBlock(encoded, digest, sizeof(digest));
	require(dprintf(feed->connection,
			"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
			"Sec-WebSocket-Accept: %s\r\n\r\n",
			encoded) > 0,
		"respond");
}

void feed_send(struct feed *feed, const char *text)
{
	const int len = (int)strlen(text);
	int sent;

	hold_output(feed, true);
	if (len < LENGTH_FOLLOWS)
		sent = dprintf(feed->connection, "%c%c%s", FINAL_TEXT, len, text);
	else
		sent = dprintf(feed->connection, "%c%c%c%c%s", FINAL_TEXT, LENGTH_FOLLOWS,
			       len / 256, len % 256, text);
	require(sent > len, "send");
}

uint64_t feed_receive_number(struct feed *feed)
{
	unsigned char header[2], mask[4], text[LENGTH_MASK];
	uint64_t number;
	size_t len;

	hold_output(feed, false);
	receive(feed, header, sizeof(header));
	receive(feed, mask, sizeof(mask));
	len = header[1] & LENGTH_MASK;
	receive(feed, text, len);
	for (size_t i = 0; i < len; i++)
		text[i] ^= mask[i % sizeof(mask)];
	if (header[0] != FINAL_TEXT || !sc_u64_parse(sc_span((const char *)text, len), &number))
		errx(3, "the feed expected a number, but got a frame of type %#x", header[0]);
	return number;
}

void feed_close(struct feed *feed)
{
	sc_close(&feed->connection);
	sc_close(&feed->listener);
}
