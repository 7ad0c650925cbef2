/* The scanner as it is built for machines without SSE2 or NEON. It replaces the library's in one test. */
#define SC_JSON_SWAR

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "json/scan.c"
#include "json/walk.c"
/* NOLINTEND(bugprone-suspicious-include) */
