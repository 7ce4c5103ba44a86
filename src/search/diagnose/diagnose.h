/* Finds the cause of a flaky failure by experiment: it changes one thing in the run's plan, runs it again, and reads
 * replays of the results. docs/dev/diagnosis.md describes the experiments. */
#ifndef DRD_DIAGNOSE_DIAGNOSE_H
#define DRD_DIAGNOSE_DIAGNOSE_H

#include "account/diagnosis.h"
#include "explore/shrink.h"

#define DIAGNOSE_GO_TIMEOUT "test timed out after"
#define DIAGNOSE_RECORDING_FACT "repeats_recording" /* of a run that diagnose_reduce made from a recording */

struct diagnose_options {
    unsigned jobs;            /* 0: one for each processor */
    uint64_t seconds;         /* 0: no limit */
    const volatile int *stop; /* may be NULL */
    bool only_delays;         /* find only the delays that the failure needs, and how long they must be */
    bool is_brief;            /* for a JVM, only prove the delays; for a bug in Raft, not even that */
    void (*progress)(void *context, const char *experiment, unsigned runs); /* may be NULL */
    void *context;
};

/* As shrink(), but the origin may be a recording. Then its failure is first repeated in the simulator. */
bool diagnose_reduce(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                     struct shrink_result *r, struct drd_error *e);

/* Reduces a recording to one sleep without the simulator (rerecord.h). The result has no command. */
bool diagnose_rerecord(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                       struct shrink_result *r, struct drd_error *e);

/* `path` is a reduced run; a recording from diagnose_rerecord is recorded again. The result is stored in it: see
 * diagnosis_load. A failure that needs injected faults gets no diagnosis, and that is no error. */
bool diagnose(const char *path, const struct diagnose_options *o, struct drd_error *e);
/* Searches briefly for another weak check of the test, and adds it to the diagnosis in `path`. It needs `stop`. */
bool diagnose_second_check(const char *path, const char *scratch, const struct diagnose_options *o,
                           struct drd_error *e);

#endif
