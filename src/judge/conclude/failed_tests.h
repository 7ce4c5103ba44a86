/* A run is a list of failures: each failed test, each cluster's violation, and each other step of the command that
 * failed. The conclusion explains one of them. The others are listed here, so that a known failure hides no new one. */
#ifndef DRD_CONCLUDE_FAILED_TESTS_H
#define DRD_CONCLUDE_FAILED_TESTS_H

#include "failure/failure.h"
#include "fingerprint/fingerprint.h"
#include "steps/steps.h"

struct failed_test {
    const struct failure_item *item;            /* NULL: its name and message are not known, as in a redacted run */
    const struct states_difference *difference; /* not NULL: it is no test, but a further difference in the data */
    struct verdict *violation; /* owned; not NULL: it is another cluster's, and `item` is the test that it failed */
    const struct workload_line *promise; /* not NULL: it is no test, but this broken promise */
    const struct failure_step *step;     /* not NULL: `item` is of this step, and of no test */
    bool is_further;                     /* `item` is not the first error of its test */
    bool may_follow;                     /* A violation may have caused it, but DRD has seen no link. */
    bool is_cut_off;                     /* It is a test that did not end, in a command that exited with 0. */
    struct verdict_fingerprint fingerprint;
    char aliases[FINGERPRINT_ALIASES];
    char event[96];                         /* at which its message was written; or "" */
    char crash[104];                        /* not "": it is no test, but a node's crash, in these words */
    char weak_aliases[FINGERPRINT_ALIASES]; /* those that a different failure may have too */
};

/* Fills in c->verdict.other, once the kind of the conclusion is final. No two failures have the same fingerprint. */
void failed_tests_conclude(struct conclusion *c, const struct run *run);
/* For a violation that is set apart: sets verdict.other_violation, if a failed test has one in its own cluster. */
void failed_tests_choose_violation(struct conclusion *c, const struct run *run);
/* Lists a test that was cut off in a run which has failed anyway. */
void failed_tests_add_cut_off(struct verdict *v);
/* Whether the violation of c->verdict has failed no test, and is not why the command failed. */
bool failed_tests_exclude_violation(const struct conclusion *c, const struct run *run);
/* `old` is the same run, read by an earlier rule. Each of its fingerprints becomes an alias of the same failure. */
void failed_tests_alias(struct conclusion *c, const struct conclusion *old);
/* Drops the aliases of the first failure that name another failure of the run. */
void failed_tests_separate(struct conclusion *c);
/* False if the cluster, whose last step is given, is known to be another test's. Accepts NULL for `item`. */
bool failed_test_may_use(const struct conclusion *c, const struct run *run, const struct failure_item *item,
                         size_t cluster, const struct step_at *last);
/* Whether it is only the fingerprint of the failure that the account tells, which follows a violation. */
bool failed_test_is_told(const struct verdict *v, const struct failed_test *t);
/* One line that says what failed; to be freed. */
char *failed_test_text(const struct failed_test *t);

/* The fingerprints of a run, for its redacted copy: one line per failure, with the value and then its aliases. */
#define FAILED_TESTS_NAMES ((FAILURE_ITEMS + 2) * FINGERPRINT_NAMES)
void failed_tests_names(const struct conclusion *c, char out[FAILED_TESTS_NAMES]);
bool failed_tests_store(struct store *redacted, const char *names, struct drd_error *e);

#endif
