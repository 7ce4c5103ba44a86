/* The one door to what DRD concludes from a run. Whoever judges a run asks here, so that all of them say the same:
 * which property of Raft broke, the cause, what that took from outside, where in the program it was, what re-executions
 * said of it; what failed where Raft is well; and what the failure is called wherever it strikes. */
#ifndef DRD_CONCLUDE_CONCLUDE_H
#define DRD_CONCLUDE_CONCLUDE_H

#include "conclude/completion.h"
#include "conclude/purpose.h"

/* A search judges thousands of runs, so it chooses which replays are worth their time. */
struct conclusion_effort {
    enum probing_depth probing;
    /* May be NULL. No replay looks for the moment or the waits of a familiar failure. */
    bool (*is_familiar)(void *context, const struct conclusion *so_far);
    void *context;
};

/* All zeros asks for the status of one run. */
struct conclusion_request {
    enum conclusion_purpose purpose;
    const struct conclusion_effort *effort; /* NULL: PROBING_FOR_READS, as for every question about a stored run */
    const struct completion_query *query;   /* NULL: a pass needs any test that ran to its end */
    const struct raft_observer *observer;   /* may be NULL */
    bool is_one_of_many;                    /* No progress is shown, and probes keep nothing for drd why. */
    bool expects_steps;                     /* This saves the pass of conclusion_steps. */
    bool omits_passing_run;                 /* The account compares the failure with no run that passed. */
    bool is_exhaustive;                     /* The account has also what no page shows beside a violation. */
};

/* An incomplete verdict is completed by a replay with probes (probing.h), unless derived_hide was called. `request` may
 * be NULL. False: the run is damaged, or a file call failed (util/io_error.h). Then nothing needs to be closed. */
bool conclusion_read(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                     struct drd_error *e);
/* For a command that needs only the model, and the cause if a rule was broken. Otherwise this starts no replay, and the
 * conclusion has nothing that a replay would add. */
bool conclusion_read_if_broken(struct conclusion *c, const struct run *run, struct drd_error *e);
/* For a command that reads the facts itself: gives the run the facts that conclusion_read would add. */
bool conclusion_prepare(const struct run *run, struct drd_error *e);
void conclusion_fini(struct conclusion *c);

/* Adds to the cause's chain the draws, clocks, files, faults and delays behind its steps. FOR_ACCOUNT has done that. */
bool conclusion_chain_extend(struct conclusion *c, const struct run *run, struct drd_error *e);
/* Adds to the record what the limit of replays has left out so far. */
void conclusion_cuts_note(struct verdict *v);
/* Takes over what reruns showed about the cause, which may change the title. The verdict must have its account. */
void conclusion_add_proof(struct conclusion *c, struct proof *p);

#endif
