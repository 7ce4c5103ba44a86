/* After a failure, an HTTP answer that was older than an acknowledged write. It changes neither the fingerprint nor the
 * exit code. */
#ifndef DRD_EXPLAIN_STALE_LEAD_H
#define DRD_EXPLAIN_STALE_LEAD_H

#include "explain/conclusion.h"

/* Sets c->verdict.stale_read. */
void stale_lead_find(struct conclusion *c, const struct conclusion_run *run);
/* These accept a verdict without one. */
void stale_lead_print(const struct verdict *v, const struct verdict_style *style, FILE *out);
void stale_lead_json(const struct verdict *v, struct json_writer *j);

#endif
