/* How often the old build of a failed run fails. It is run only when a caller needs to know more. */
#ifndef DRD_VERIFY_BASELINE_H
#define DRD_VERIFY_BASELINE_H

#include "explore/shrink.h"
#include "verify/old_files.h"
#include "verify/stopping.h"
#include "verify/verify.h"

/* verify_baseline makes a baseline. Call these functions before and after a command builds the new code, and before
 * the others. The second sets `r->site_anchor`. */
void baseline_keep(const struct baseline *b);
bool baseline_restore(struct baseline *b, struct verify_result *r, struct drd_error *e);
/* For a run from another machine or folder: the variables that the new build gets from it, and the base names of the
 * programs and scripts that its test needed. */
void baseline_needs_list(const struct baseline *b, struct words *variables, struct words *names);
/* Stores the count in the run. */
void baseline_destroy(struct baseline *b);
/* Ends the pool of its runs. A process has one pool at a time. */
void baseline_pause(struct baseline *b);

/* The present conditions, with the old build's lines, its count and its other failures. It has no command. */
const struct verify_case *baseline_case(const struct baseline *b);
const struct shrink_origin *baseline_origin(const struct baseline *b);
unsigned baseline_runs_made(const struct baseline *b);
/* The old build did not fail again, so there is nothing to count. */
bool baseline_is_lost(const struct baseline *b);
/* It is lost because DRD cannot restore some of its files. No further run could show a cure. `b` may be NULL. */
bool baseline_lacks_files(const struct baseline *b);
const struct old_files *baseline_files(const struct baseline *b);

/* Takes the failed run's own delay as the conditions, before any attempt. False if that is of no use. */
bool baseline_own_plan(struct baseline *b);
/* Takes the conditions of the next attempt (verify/stopping.h), which may shrink the run. */
bool baseline_next(struct baseline *b, bool *has_next, struct drd_error *e);

/* The state of the attempt, without passes. `counts_alike`: the same fingerprint at another check counts too. */
struct stopping baseline_stopping(const struct baseline *b, bool counts_alike);
/* The length of the attempt's shortest run that failed at the check; UINT64_MAX if none did. */
uint64_t baseline_failed_ns(const struct baseline *b);
/* Adds so many samples. */
bool baseline_run(struct baseline *b, unsigned runs, struct drd_error *e);
/* Runs the old build until it shows another failure, which joins those of the case, or has had so many variants. */
bool baseline_seek(struct baseline *b, const struct case_failure *f, unsigned variants, struct drd_error *e);
/* The same with whole runs, although the plan has an end. They are no samples. */
bool baseline_seek_whole(struct baseline *b, const struct case_failure *f, unsigned variants, struct drd_error *e);
/* The whole count that --runs or --save asks for. `is_final`: a further attempt is needless, or there is none. */
bool baseline_count_all(struct baseline *b, bool *is_final, struct drd_error *e);
/* Finds out whether the failure needs its time of day. */
bool baseline_clock_try(struct baseline *b, struct drd_error *e);

/* Whether an argument selects the test, or the test that it is part of. */
bool command_names(char *const *command, const char *test);

#endif
