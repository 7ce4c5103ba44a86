/* What the events of all nodes mean in Raft, one event after another: for the lines of drd log. */
#ifndef DRD_VIEWS_LOG_FACTS_H
#define DRD_VIEWS_LOG_FACTS_H

#include "steps/step_words.h"
#include "store/store.h"

struct log_facts;

struct log_facts *log_facts_create(const struct run *run);
void log_facts_destroy(struct log_facts *f);

/* The events of the run, each once and in their order. What this one means: "sends AppendEntries to n2 of term 3: ...",
 * several facts separated by "; "; "" for nothing. Valid until the next. */
const char *log_facts_event(struct log_facts *f, const struct trace_event *event);

/* A whole test may run between two events. After this call, each probed fact goes to `probed` instead. */
typedef void (*log_fact_fn)(void *context, int node, const struct step_at *at, const char *text);
void log_facts_split(struct log_facts *f, const struct step_names *names, log_fact_fn probed, void *context);

#endif
