/* After a failure, an HTTP answer that was older than an acknowledged write. It changes neither the fingerprint nor the
 * exit code. */
#ifndef DRD_CLUES_STALE_LEAD_H
#define DRD_CLUES_STALE_LEAD_H

#include "history/http_reads.h"
#include "verdict/conclusion.h"

/* Sets c->verdict.stale_read. */
void stale_lead_find(struct conclusion *c, const struct conclusion_run *run);
void stale_lead_json(const struct verdict *v, struct json_writer *j);

#define STALE_LEAD_EVENT 96
/* The name of the event that answered a request; may be "". */
const char *stale_lead_event(const struct verdict *v, const struct http_quote *q, char out[STALE_LEAD_EVENT]);

#endif
