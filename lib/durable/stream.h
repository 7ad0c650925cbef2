/* durable/stream.h: the released path of this header, for programs that embed the engine. */
#ifndef SC_DURABLE_STREAM_H
#define SC_DURABLE_STREAM_H

#include "durable/wire/stream.h"

#endif
