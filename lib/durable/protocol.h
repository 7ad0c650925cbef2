/* durable/protocol.h: the released path of this header, for programs that embed the engine. */
#ifndef SC_DURABLE_PROTOCOL_H
#define SC_DURABLE_PROTOCOL_H

#include "durable/wire/protocol.h"

#endif
