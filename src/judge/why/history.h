/* The history of a field: its changes in all incarnations of a node, and who has read its last value. */
#ifndef DRD_WHY_HISTORY_H
#define DRD_WHY_HISTORY_H

#include "fields/changes.h"
#include "why/node_homes.h"

/* These fill in the answer's history. False without an error: DRD knows no such field. */
bool history_of_field(struct why *w, const struct why_subject *subject, const struct field_choice *choice,
                      struct why_answer *a, struct drd_error *e);
/* For the number that an operation accessed, up to the event `until`. */
bool history_of_access(struct why_graph *g, uint32_t op, uint64_t until, struct why_answer *a, struct drd_error *e);
/* The same for a map, with only the changes of one key. If DRD saw none, the answer gets no history. */
void history_of_key(struct why_graph *g, uint32_t op, const char *key, uint64_t until, struct why_answer *a);

const struct why_access *history_last_change(const struct why_history *h); /* in followed code; may be NULL */
/* Makes a graph for a row, and returns the row's store, load or call there; or 0. */
uint32_t history_row_find(struct why *w, const struct why_access *row, struct why_graph **g, struct drd_error *e);

#endif
