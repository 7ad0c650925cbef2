/*
 * msg/state_internal.h: what the writer and the reader of a state file share.
 *
 * Owns      nothing.
 * Units     bytes.
 * Errors    none.
 * Safety    constants.
 * Source    lib/formats.md, "The state file of sc-broker"; CRC-32 of IEEE 802.3.
 *
 * The file is a row of msgpack arrays, each with its kind in front:
 *	["wsmsg-state", 1, wall_ms]
 *	["channel", name, kept, size or nil, priority]
 *	["endpoint", name, kept, size or nil]
 *	["message", number, seq, accepted_ms, message as bin in document order]
 *	["queued", priority, number]              in the channel or endpoint named last
 *	["subscription", endpoint, channel pattern, subject pattern]
 *	["await", endpoint, uid, expires_us, once]
 *	["end", arrays before it, CRC-32 of all bytes before it]
 */
#ifndef SC_MSG_STATE_INTERNAL_H
#define SC_MSG_STATE_INTERNAL_H

#define SC_STATE_KIND "wsmsg-state"
#define SC_STATE_VERSION 1

#endif
