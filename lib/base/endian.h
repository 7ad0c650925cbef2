/*
 * base/endian.h: unsigned integers of 1 to 8 bytes in a given byte order, at any alignment.
 * With a constant LEN each call compiles to one load or store, and a byte swap if needed.
 */
#ifndef SC_BASE_ENDIAN_H
#define SC_BASE_ENDIAN_H

#include <endian.h>
#include <stdint.h>
#include <string.h>

static inline uint64_t sc_get_le(const void *at, size_t len)
{
	uint64_t value = 0;

	memcpy(&value, at, len);
	return le64toh(value);
}

static inline void sc_put_le(void *at, size_t len, uint64_t value)
{
	value = htole64(value);
	memcpy(at, &value, len);
}

static inline uint64_t sc_get_be(const void *at, size_t len)
{
	return __builtin_bswap64(sc_get_le(at, len)) >> (64 - 8 * len);
}

static inline void sc_put_be(void *at, size_t len, uint64_t value)
{
	sc_put_le(at, len, __builtin_bswap64(value << (64 - 8 * len)));
}

#define sc_get_le32(at) ((uint32_t)sc_get_le(at, 4))
#define sc_get_le64(at) sc_get_le(at, 8)
#define sc_get_be64(at) sc_get_be(at, 8)
#define sc_put_le32(at, value) sc_put_le(at, 4, value)
#define sc_put_le64(at, value) sc_put_le(at, 8, value)
#define sc_put_be64(at, value) sc_put_be(at, 8, value)

#endif
