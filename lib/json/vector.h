/*
 * json/vector.h: 16 bytes at a time, with SSE2 or NEON. SC_SCAN_VECTOR is defined if there is either.
 *
 * The compiler's vector operators work on both, and a comparison gives 0 or -1 in each byte. Bytes
 * are signed, so those above 0x7f are below any ASCII character.
 */
#ifndef SC_JSON_VECTOR_H
#define SC_JSON_VECTOR_H

#include <string.h>

#if defined(SC_JSON_SWAR) /* selects the portable code, for its test */
#elif defined(__SSE2__)
#define SC_SCAN_VECTOR
#include <emmintrin.h>
#elif defined(__AARCH64EL__) && defined(__ARM_NEON)
#define SC_SCAN_VECTOR
#include <arm_neon.h>
#endif

#ifdef SC_SCAN_VECTOR
typedef signed char sc_vector __attribute__((vector_size(16)));
typedef unsigned char sc_unsigned_vector __attribute__((vector_size(16)));

static inline sc_vector sc_vector_load(const char *p)
{
	sc_vector bytes;

	memcpy(&bytes, p, sizeof(bytes));
	return bytes;
}

/* Bit N is set if byte N of a comparison's RESULT is. */
static inline unsigned sc_vector_bits(sc_vector result)
{
#ifdef __SSE2__
	return (unsigned)_mm_movemask_epi8((__m128i)result);
#else
	const uint8x16_t weights = { 1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128 };
	uint8x16_t bits = vandq_u8((uint8x16_t)result, weights);

	return vaddv_u8(vget_low_u8(bits)) | (unsigned)vaddv_u8(vget_high_u8(bits)) << 8;
#endif
}
#endif

#endif
