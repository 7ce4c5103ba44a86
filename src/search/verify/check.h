/* What the stages of one check share. */
#ifndef DRD_VERIFY_CHECK_H
#define DRD_VERIFY_CHECK_H

#include "triage/known.h"
#include "verify/rerun.h"
#include "verify/target.h"

struct check {
    struct verify_result *result;
    struct verify_case subject; /* with the lines of the new build, and without a command */
    const struct verify_options *options;
    struct target target;
    struct reruns reruns;
    struct known others; /* the fingerprints of the subject's other failures */
    enum verify_stage stage;
    bool has_recurred; /* the case's own failure */
    bool is_settled;
    const struct search *search;
    struct raft_reach *reach; /* of each checked run of the new build, for cure.c */
    size_t reaches;
};

/* ---- check.c ---- */

static inline bool check_has_failed(const struct check *k)
{
    return *k->result->failure.failure.fingerprint;
}

/* Sets the verdict and announces it, unless that has been done. */
void check_settle(struct check *k);

/* ---- examples.c ---- */

/* `result` is that of the run at `path`. */
void example_fill(struct verify_example *x, const struct case_failure *f, const struct triage_result *result,
                  const char *path);
/* Moves the run to the store. */
bool example_keep(struct verify_example *x, const char *path, struct drd_error *e);
/* Whether a failure is the case's own, and not that of another check with the same fingerprint. */
bool example_is_own(const struct check *k, const struct case_failure *f, const struct verify_site *site);
/* Makes a failed run the result's `failure` or `other`, if that is the first. */
bool example_note(struct check *k, const struct verify_example *x, const char *path, struct drd_error *e);
/* The same for any run, as reruns.see. The context is the check. */
bool example_see(void *context, const struct rerun *run, struct drd_error *e);

/* ---- cure.c ---- */

void cure_see(struct check *k, const struct triage_result *run);
/* Counts again, because the old build's runs may have changed the need. */
void cure_count(struct check *k);
/* A broken rule caused the failure of a run, but DRD cannot tell whether its situation comes up. */
bool cure_is_unrecognized(const struct check *k);
enum verify_doubt cure_doubt(const struct check *k);
void cure_line_compare(struct verify_result *r);

/* ---- compare.c ---- */

/* Runs both builds until the case's failure has recurred or further runs are of no use. Sets the counts and the doubt
 * of the result, and leaves the last conditions in the subject. */
bool builds_compare(struct check *k, struct drd_error *e);
/* Asks the old build whether its failure needs the time of day. */
bool clock_need_find(struct check *k, struct drd_error *e);

#endif
