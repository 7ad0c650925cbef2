/* durable/messages.h: the released path of this header, for programs that embed the engine. */
#ifndef SC_DURABLE_MESSAGES_H
#define SC_DURABLE_MESSAGES_H

#include "durable/wire/messages.h"

#endif
