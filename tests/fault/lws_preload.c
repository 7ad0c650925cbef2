/*
 * lws_preload.c: an LD_PRELOAD shim that gives libwebsockets the faults of other releases.
 *
 * SC_LWS_FAULTS contains any of these words:
 *   control    the client role delivers a Pong as a message
 *   unmasked   the server role fails a connection whose first frame is not masked
 *   utf8       both roles check text for UTF-8 while it is still compressed
 *
 * Each handshake of a client adds a byte to the file SC_LWS_LOG. Only for one thread.
 */
#include <dlfcn.h>
#include <libwebsockets.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

static lws_callback_function *callback;
static bool unread[1024]; /* by descriptor: the server role awaits its first frame */

static bool has_fault(const char *word)
{
	const char *faults = getenv("SC_LWS_FAULTS");

	return faults && strstr(faults, word);
}

static int on_event(struct lws *wsi, enum lws_callback_reasons reason, void *user, void *in,
		    size_t len)
{
	if (reason == LWS_CALLBACK_ESTABLISHED || reason == LWS_CALLBACK_CLOSED)
		unread[(unsigned)lws_get_socket_fd(wsi) % sizeof(unread)] = reason !=
									    LWS_CALLBACK_CLOSED;
	if (reason == LWS_CALLBACK_CLIENT_RECEIVE_PONG && has_fault("control"))
		reason = LWS_CALLBACK_CLIENT_RECEIVE;
	return callback(wsi, reason, user, in, len);
}

struct lws *lws_client_connect_via_info(const struct lws_client_connect_info *info)
{
	const char *path = getenv("SC_LWS_LOG");
	FILE *log = path ? fopen(path, "a") : NULL;

	if (log && (fputc('.', log) == EOF || fclose(log) != 0))
		abort();
	return REAL(lws_client_connect_via_info)(info);
}

struct lws_context *lws_create_context(const struct lws_context_creation_info *info)
{
	struct lws_context_creation_info changed = *info;

	if (has_fault("utf8"))
		changed.options |= LWS_SERVER_OPTION_VALIDATE_UTF8;
	return REAL(lws_create_context)(&changed);
}

struct lws_vhost *lws_create_vhost(struct lws_context *context,
				   const struct lws_context_creation_info *info)
{
	static struct lws_protocols protocols[8];
	struct lws_context_creation_info changed = *info;

	for (int i = 0; info->protocols[i].callback; i++) {
		callback = info->protocols[i].callback;
		protocols[i] = info->protocols[i];
		protocols[i].callback = on_event;
	}
	changed.protocols = protocols;
	return REAL(lws_create_vhost)(context, &changed);
}

int lws_service_fd(struct lws_context *context, struct lws_pollfd *ready)
{
	bool *first = &unread[(unsigned)ready->fd % sizeof(unread)];
	unsigned char header[2];

	if (*first && ready->revents & POLLIN && recv(ready->fd, header, 2, MSG_PEEK) == 2) {
		*first = false;
		if (!(header[1] & 0x80) && has_fault("unmasked"))
			return -1;
	}
	return REAL(lws_service_fd)(context, ready);
}
