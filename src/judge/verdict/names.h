/* The words of a verdict with the short names of its nodes (raft/short_names.h). They are for people: JSON and
 * fingerprints keep the long names. */
#ifndef DRD_VERDICT_NAMES_H
#define DRD_VERDICT_NAMES_H

#include "reasons/reason.h"
#include "verdict/verdict.h"

/* "n0" for "raft.test#1/0". Any other name is returned as it is. */
const char *verdict_short_name(const struct verdict *v, const char *name);
/* Makes `v->steps` for a violation or a broken rule, unless the conclusion has collected them. */
void verdict_steps_read(struct verdict *v, struct store *s);
/* "n0@4711": the name that `drd log` gives to the step of a witness. Without a step, it is the name of the event. */
void verdict_short_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size);
/* What `drd replay --until` needs to stop at the witness. A step may begin many events earlier. */
void verdict_stop_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size);
/* Writes the name of the witness's step under `key`, or null. */
void verdict_step_json(const struct verdict *v, const struct raft_witness *w, const char *key, struct json_writer *j);
/* Replaces the name of the witness's event by that of its step, or of its place between two events: "n0@4711.12". */
void verdict_step_name(const struct verdict *v, const struct raft_witness *w, char *name, size_t size);
/* Renames the nodes of a sentence. An event is renamed only if its process is a node. */
struct sentence verdict_short_sentence(const struct verdict *v, const struct sentence *s);
/* Makes a renamed copy, for reasons_next_line. The caller frees it with reasons_fini. With `has_short_names`, its
 * events are those of their steps. */
void verdict_short_reasons(const struct verdict *v, const struct reasons *all, struct reasons *out);
/* As verdict_headline_text: to be freed. */
char *verdict_short_headline(const struct verdict *v, const struct raft_finding *f);
/* One line that says what the short names stand for, such as "n0, n1 and n2 run in raft.test#1". False: no name was
 * shortened. The line ends with "..." if it does not fit. */
bool verdict_names_legend(const struct verdict *v, char *out, size_t size);

#endif
