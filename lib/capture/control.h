/*
 * capture/control.h: guesses whether a message of an unknown feed is a heartbeat, a greeting or an
 * acknowledgement. Those do not show that data is flowing. Data that is mistaken for one only makes an
 * outage longer.
 */
#ifndef SC_CAPTURE_CONTROL_H
#define SC_CAPTURE_CONTROL_H

#include "base/bytes.h"

bool sc_control_is_likely(struct sc_span message);

#endif
