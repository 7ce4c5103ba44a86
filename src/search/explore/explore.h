/* Looking for failures in the simulated world, and making those found smaller.
 *
 * A try is one run of a command in the world: `drd simulate` in a process of its own, judged there as drd triage judges.
 * What comes of it is an outcome, plain data in shared memory. drd explore decides from the outcomes what to try next; drd
 * shrink asks whether a smaller plan still ends with the same fingerprint. */
#ifndef DRD_EXPLORE_EXPLORE_H
#define DRD_EXPLORE_EXPLORE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "explore/actions.h"
#include "explore/census.h"
#include "explore/deeds.h"
#include "explore/harm.h"
#include "explore/inside.h"
#include "explore/opening.h"
#include "triage/triage.h"
#include "util/error.h"
#include "util/workers.h"

#define EXPLORE_JOBS WORKERS_MOST
#define EXPLORE_FEATURES 512 /* of one run that are told; a run has some dozen */

/* A broken rule: which decision of which class, as a number, at which event, and when (ns since the run began). */
#define EXPLORE_BREAKS 64
#define EXPLORE_TERMS 64
struct explore_break {
    uint64_t what, time, event;
    uint32_t process;
};

/* ---- coverage.c ---- */
struct coverage;
struct coverage *coverage_create(uint64_t *out, size_t *count); /* fills out[EXPLORE_FEATURES] */
void coverage_tell_apart(struct coverage *c); /* the nodes that share a process */
void coverage_destroy(struct coverage *c);
void coverage_begin(void *context, const struct store_process *process, size_t count);
void coverage_fact(void *context, const struct raft_fact *fact);
void coverage_end(void *context, const struct raft_model *model);

/* ---- try.c ---- */
struct runner_test;

struct explore_setting {
    char *const *command;
    const char *model;       /* file of the faults' model, NULL: the one built in */
    bool faults;             /* a model makes faults */
    uint64_t strikes;        /* ... until so many ns after the beginning, or after a workload is ready */
    uint64_t first_strike;   /* ... and from so many */
    uint64_t limit;          /* seconds of the world, 0: none */
    uint64_t recovery;       /* seconds in which the cluster must commit again after its faults; 0: not checked */
    unsigned patience;       /* seconds of this machine for a try, 0: many */
    const char *directory;   /* where the command runs, NULL: here */
    const char *follow;      /* recording that the runs go on from, in place of a command; NULL: none */
    const char *environment; /* run whose command had the environment that this one gets, NULL: the caller's own */
    char *const *variables;  /* NAME=value, for the command alone; may be NULL */
    const struct known *known; /* In a run with several failed tests, a new failure counts first. May be NULL. */
    struct triage_question question; /* all zeros: there is none */
    const char *overlay;     /* as simulate_options.overlay */
    bool omits_loader;       /* Most runs are deleted. explore_run_keep gives the loader to the others. */
    bool excuses_no_nodes;   /* Each result goes through explore_nodeless_excuse. */
    const struct runner_test *test; /* of the command, for explore_companion_excuse; may be NULL */
    bool is_confined;        /* a run from elsewhere has chosen the command */
    enum probing_depth probing; /* A try may change PROBING_IF_NEEDED. */
    /* May be NULL. A worker calls it with a failure's fingerprint as it is before the replays for the moment and the waits.
     * True skips those replays, which cost ten times as much as the run. */
    bool (*is_familiar)(void *context, const char *fingerprint, bool is_overdue);
    void *context;
};

struct explore_try {
    uint64_t seed;
    const char *plan;        /* its text, NULL: none */
    char *const *command;    /* NULL: the setting's */
    uint32_t from_process;   /* where a recording is followed: up to this event of this process */
    uint64_t from_event;
    const char *tactic;      /* of an aimed run, which gets no faults from the model; NULL for other runs */
    uint64_t aimed_at;       /* its openings come after this time */
    uint64_t harm_rule;      /* at which it is aimed (harm.h); 0: none */
    uint64_t census_length;  /* ns around a change of leader in which its calls are listed; 0: none */
    bool probes_reads;       /* PROBING_FOR_READS */
    bool reads_waits;        /* FOR_WAITS */
    enum skip_search skips;
    bool may_ease_loops;     /* its plan may get sleeps for busy loops (busy_loop.h) */
    bool may_shorten_polls;  /* its plan may get `polls brief` */
    bool seeks_workload;     /* Its plan lacks `workload`. If the command says ready, the run is not judged. */
    bool doubts_failure;     /* With that: unless it passes, a run with `workload` shows whether faults kept it from ready. */
    bool doubts_pass;        /* ... and also if it passes */
    bool logs_visits;        /* It is not judged, and leaves a struct visit_log in place of its run. */
    bool is_trial;           /* It is such a run, and is judged only if its workload says `unchecked`. */
    bool spares_probes;      /* If nothing fails and its Raft is a known library, it is not probed. */
    bool is_cursory;         /* A failure is not replayed, as if it were familiar. */
    uint64_t longest;        /* ns; a run that fails or lasts longer is not judged. 0: any run is */
    unsigned patience;       /* seconds of this machine, if fewer than the setting allows; 0: no further limit */
};

/* Whether delays could reach the project's code. Of several runs, the highest value counts. */
enum project_lines { PROJECT_LINES_UNTRIED, PROJECT_LINES_NONE, PROJECT_LINES_SOME };
#define PROJECT_LINES_ADVICE \
    "Build C, C++ and Rust with -g. For Java, run drd doctor to check DRD's agent.\nScripts have no such lines."

struct explore_outcome {
    bool done;               /* it was judged: else `why` */
    bool stopped;            /* it was cancelled, or took too long */
    bool has_died;           /* DRD crashed, as `why` and the result say. The run is still at its path. */
    bool is_simulated;       /* Only the check of the run is left. */
    int status;              /* of drd simulate, where it left no run: 125 to 129 */
    char why[400];           /* one line of drd simulate about that */
    struct triage_result result;
    struct triage_answer answer; /* to the setting's question */
    uint64_t world;          /* ns that passed in the world */
    uint64_t elapsed;        /* the same up to the end of the simulation, and not up to its last event */
    bool missed;             /* a change of its plan came to nothing (docs/drd-simulate.md) */
    bool is_unstruck;        /* faults were asked for, and none hit a node */
    bool is_unplaced;        /* no program has the line of a hold or sleep; the run is not judged */
    bool has_visits;         /* with `logs_visits`: it passed, and has left its log */
    bool has_spun;           /* It was stopped in a loop, which `why` names. */
    bool has_crawled;        /* busy loops ended it; the run is not judged */
    bool may_poll;           /* with `may_shorten_polls`: it passed, mostly in loops; the run is not judged */
    bool needs_workload;     /* with `seeks_workload`: the command says ready; the run is not judged */
    bool lacks_workload;     /* with `doubts_failure`: the command does not say ready even without faults */
    bool is_ready, is_unchecked; /* the workload has said so */
    uint64_t ready;          /* when, ns since the run began */
    struct actions actions;
    struct exposures exposures;
    char added_steps[600];   /* that were put in front of its plan */
    bool is_overdue;         /* the command ran past the plan's limit */
    uint64_t sleeps;         /* sleeps and long delays that happened */
    uint64_t violated;       /* when the violation told was complete, ns since the run began; 0: there is none */
    struct explore_break broken[EXPLORE_BREAKS]; /* as many as fit */
    size_t breaks;
    bool breaks_more;        /* than fit */
    uint64_t failed;         /* `violated`, else when the broken rule was that the failure is named by; 0: neither */
    uint64_t events, messages; /* records of all processes, and messages of Raft sent, up to `failed`; without it: all */
    uint64_t term[EXPLORE_TERMS]; /* when somebody first spoke of a higher term than all before, ns since the run began */
    size_t terms;
    struct openings openings;
    enum cluster_shape shape;
    enum project_lines project_lines;
    struct call_census census;
    struct deeds deeds;
    unsigned reached;        /* enum reach_goal */
    size_t features;
    uint64_t feature[EXPLORE_FEATURES]; /* hashes of the cluster states that it reached */
};

static inline enum run_outcome explore_run_outcome(const struct explore_outcome *o)
{
    return o->done && !o->stopped ? run_outcome_of(o->result.kind) : RUN_UNCHECKED;
}

/* The signal that stops a try also ends the replays of its check, and that is no error. */
static inline bool explore_has_error(const struct explore_outcome *o)
{
    return o->result.has_error && !o->stopped;
}

static inline bool explore_watch_is_in_vain(const struct raft_seen *seen)
{
    return seen->is_watched && !seen->reach.nodes && *seen->problem;
}

/* A test without nodes can still be flaky, and a search learns from the runs in which the test's own checks hold. So
 * such a run becomes healthy. The caller must not report the test as passed. */
void explore_nodeless_excuse(struct triage_result *r);
/* Makes the result a pass if the test has passed, and the finding is in a test that its command cannot leave out. */
void explore_companion_excuse(const struct runner_test *test, const char *run, struct triage_result *r);

/* The number of a broken rule and of the node that broke it. */
struct raft_break;
uint64_t explore_break_id(const struct raft_model *m, const struct raft_break *b);

/* In the calling process: run it, leave the run at `path`, judge it. */
void explore_try(const struct explore_setting *s, const struct explore_try *t, const char *path,
                 struct explore_outcome *out);

/* As simulate_options.newest_file, for all further tries of this process and its workers. */
void explore_newest_file_set(uint64_t ns);

bool explore_run_keep(const char *path, struct drd_error *e);

/* ---- pool.c: several at a time, each on a core of its own ---- */
struct explore_pool;
struct explore_pool *explore_pool_create(const struct explore_setting *s, unsigned jobs, const char *scratch,
                                         struct drd_error *e);
void explore_pool_destroy(struct explore_pool *p); /* accepts NULL; stops what runs */
int explore_pool_free(const struct explore_pool *p); /* a place that nothing runs in, -1 none */
bool explore_pool_start(struct explore_pool *p, int place, const struct explore_try *t, struct drd_error *e);
/* A place whose try has ended, -1: none within `ms`, or none runs. Its outcome and run stay until the place is used again.
 */
int explore_pool_wait(struct explore_pool *p, int ms);
struct explore_outcome *explore_pool_outcome(struct explore_pool *p, int place);
const char *explore_pool_path(const struct explore_pool *p, int place); /* of the run file */
unsigned explore_pool_running(const struct explore_pool *p);
void explore_pool_cancel(struct explore_pool *p, int place); /* it ends soon without being judged, and is waited for as any other */
/* Cancels all tries, and waits for them. Returns the `why` of one that was stopped in a loop, or "". */
const char *explore_pool_end(struct explore_pool *p);

#endif
