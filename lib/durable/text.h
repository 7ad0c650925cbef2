/* durable/text.h: the released path of this header, for programs that embed the engine. */
#ifndef SC_DURABLE_TEXT_H
#define SC_DURABLE_TEXT_H

#include "durable/wire/text.h"

#endif
