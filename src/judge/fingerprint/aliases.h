/* The fingerprints that earlier releases gave a run. A line of known.txt is a hash, so only a run of that failure can
 * translate it: the folder aliases/ names the failure again as each release did. The results must never change.
 *
 * Aliases that need the private steps of a reader or of the conclusion stay there: see conclude/aliases.h,
 * conclude/crash.c, FAILURE_OLD_*, failure/old_owners.c, failure/go_source.c and source/check_mark.c. */
#ifndef DRD_FINGERPRINT_ALIASES_H
#define DRD_FINGERPRINT_ALIASES_H

#include "fingerprint/naming.h"

/* ---- names.c: earlier versions of algorithm 4 ---- */

/* Adds the names of earlier versions, with and without the rules that were added later. */
void fingerprint_alias_versions(name_fn name, struct subject n, const struct verdict_fingerprint *own, char *aliases);
void fingerprint_alias_mistaken(name_fn name, struct subject n, const struct verdict_fingerprint *own, char *aliases,
                                char *weak);
void fingerprint_alias_kill_notice(name_fn name, struct subject n, struct conclusion *c);
void fingerprint_alias_check(struct conclusion *c, const struct run *run);
void fingerprint_alias_fewer_checks(struct conclusion *c, const struct run *run, fingerprint_namer *name);
/* These two overwrite c->verdict.fingerprint, so the failure gets its own name afterwards. */
void fingerprint_alias_stall(struct conclusion *c, const struct run *run);
void fingerprint_alias_violation(struct conclusion *c, const struct run *run);

/* ---- rules.c: the values that a run had before later rules were added ---- */

/* As cause_rule, without the later rules. */
const struct raft_break *fingerprint_old_rule(const struct raft_model *m, bool harmful);
/* The first broken rule of any grade. Earlier releases were certain of some rules that are only possible. */
const struct raft_break *fingerprint_ungraded_rule(const struct raft_model *m, bool harmful);
/* The verdict's value without the later rules. False if that is the same value, or named a wrong cause. */
bool fingerprint_raft_alias(const struct verdict *v, struct verdict_fingerprint *out);
bool fingerprint_passed_over_alias(const struct verdict *v, struct verdict_fingerprint *out); /* likewise */
/* Whether there are findings, and all are of kinds that were added later. The run was then named by its failed check.
 */
bool fingerprint_has_only_later_findings(const struct raft_model *m);

/* ---- algorithm3.c ---- */

#define FINGERPRINT_BEFORE 3 /* the algorithm that lists of known failures may still hold */

/* False: that algorithm gave the run none. */
bool fingerprint_before(const struct conclusion *c, const struct run *run, struct verdict_fingerprint *out);
/* What algorithm 3 named a failure by where no property broke: the first broken rule that is certain, and spoils
 * something if it is to explain a harm. NULL: none. */
const struct raft_break *fingerprint_before_rule(const struct raft_model *m, bool harmful);
/* What is left of a sentence when what belongs to one run is taken out: names of nodes, numbers, ids, paths, quoted
 * text. */
void fingerprint_before_phrase(const struct raft_model *m, const char *text, char *out, size_t size);

#endif
