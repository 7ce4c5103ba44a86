/* The sections about Raft's safety. Each function adds nothing if the verdict has nothing for it. */
#ifndef DRD_SECTIONS_RAFT_H
#define DRD_SECTIONS_RAFT_H

#include "sections/explanation.h"
#include "steps/logs_table.h"

/* cause.c */
void cause_section(struct doc *d, const struct explanation *x); /* CAUSE or RULE; needs a finding or a broken rule */
void decision_source_section(struct doc *d, const struct verdict *v);
void decision_replay_section(struct doc *d, const struct explanation *x);
void chain_section(struct doc *d, const struct explanation *x);
void other_breaks_section(struct doc *d, const struct verdict *v);
void faults_section(struct doc *d, const struct verdict *v);
/* All sections about rules that were broken without a violation. */
void broken_rule_sections(struct doc *d, const struct explanation *x);

/* finding.c: EVENTS, LOGS and ALSO. The verdict must have a finding. */
void finding_sections(struct doc *d, const struct verdict *v);
/* The logs at the finding, with at most this many indexes before and after its own. The table may have no columns. */
void finding_logs(struct logs_table *t, const struct verdict *v, size_t before, size_t after);

/* proof.c: the proof, and when the failure was decided. */
void proof_sections(struct doc *d, const struct explanation *x);

/* checked.c */
void checked_section(struct doc *d, const struct verdict *v);
void gaps_section(struct doc *d, const struct verdict *v, bool names_rules); /* those that lacked a fact */
void verdict_checked_json(const struct verdict *v, struct json_writer *j);   /* the keys "checked" and "clusters" */
/* What the runs of a gate did not check, so that their pass promises no more than that. */
void unseen_print(const struct raft_seen *seen, size_t width, FILE *out);
/* If there was a guess, says so, and how to keep, correct or ignore it. */
void verdict_guess_print(const struct raft_seen *seen, size_t width, FILE *out);

/* record.c. A rule leaves the set when it is named. */
struct lacking_rules {
    unsigned lacks[RAFT_CLASS_COUNT]; /* enum raft_sight */
};
void rules_lacking_read(struct lacking_rules *all, const struct verdict *v);
/* Appends `joint` and the rules that lack nothing but these facts, if there are any. */
void rules_lacking_append(struct doc *d, struct lacking_rules *all, unsigned facts, const char *joint);
void rules_lacking_say(struct doc *d, struct lacking_rules *all); /* a line for each set of missing facts */
void record_json(const struct verdict *v, struct json_writer *j); /* the member "record" */

#endif
