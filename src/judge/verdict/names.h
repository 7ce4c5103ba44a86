/* The words of a verdict with the short names of its nodes (raft/short_names.h). They are for people: JSON and
 * fingerprints keep the long names. */
#ifndef DRD_VERDICT_NAMES_H
#define DRD_VERDICT_NAMES_H

#include "verdict/reason.h"
#include "verdict/verdict.h"

/* "n0" for "raft.test#1/0". Any other name is returned as it is. */
const char *verdict_short_name(const struct verdict *v, const char *name);
void verdict_steps_read(struct verdict *v, struct store *s);
/* "n0@4711": the event of a witness, under the name of its node. After verdict_steps_read, a probed fact has the name
 * of its step. */
void verdict_short_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size);
/* If the witness is between two events, replaces the name of its event by its own: "n0@4711.12". */
void verdict_step_name(const struct verdict *v, const struct raft_witness *w, char *name, size_t size);
/* Renames the nodes of a sentence. An event is renamed only if its process is a node. */
struct sentence verdict_short_sentence(const struct verdict *v, const struct sentence *s);
/* Makes a renamed copy, for reasons_next_line. The caller frees it with reasons_fini. */
void verdict_short_reasons(const struct verdict *v, const struct reasons *all, struct reasons *out);
/* As verdict_headline_text: to be freed. */
char *verdict_short_headline(const struct verdict *v, const struct raft_finding *f);
/* One line that says what the short names stand for, such as "n0, n1 and n2 run in raft.test#1". False: no name was
 * shortened. The line ends with "..." if it does not fit. */
bool verdict_names_legend(const struct verdict *v, char *out, size_t size);

#endif
