/* While a node serves a request, each value is either from that request or from what was there before it. */
#ifndef DRD_WHY_REQUEST_H
#define DRD_WHY_REQUEST_H

#include "why/why.h"

/* Follows a value back through all copies and encodings, and returns where the request first had it: a load of memory
 * that was written before the request, a constant, or a library's call. Returns 0 if the way is lost. If
 * the request's beginning is not known, no load counts as older. */
uint32_t request_source(const struct why_graph *g, uint32_t label, const struct why_request *r);
/* Whether the value came from the client as a part of the request. */
bool request_has_sent(const struct why_graph *g, uint32_t label, const struct why_request *r);

#endif
