/* drd explore: many tries, what was found, and what to try next.
 *
 * All that is known is a fold over the cases in the order of their ends; the journal holds these, a line each, so that an
 * exploration that was stopped, in whatever way, goes on from its journal. */
#ifndef DRD_EXPLORE_SEARCH_H
#define DRD_EXPLORE_SEARCH_H

#include <sys/types.h>

#include "explore/aim.h"
#include "explore/busy_loop.h"
#include "explore/explore.h"
#include "explore/go_batch.h"
#include "explore/sweep.h"
#include "explore/unjudged.h"
#include "triage/known.h"
#include "store/refs.h"
#include "util/map.h"

#define SEARCH_KEPT 8 /* runs of one group that are kept */

/* One try and what came of it, without what only its run tells. */
struct search_case {
    uint64_t number;         /* the first is 1 */
    uint64_t seed;
    char *plan;              /* owned; NULL: the seed alone */
    enum triage_kind kind;
    bool is_red;             /* the command failed; not in the journal */
    char fingerprint[TRIAGE_FINGERPRINT], fingerprint_text[256];
    char aliases[TRIAGE_ALIASES];
    char title[256], story[520], cause[400], reference[128];
    struct triage_shown shown;
    char run[REFS_ID + 1];   /* id of the kept run, "" */
    uint64_t events, world, elapsed;
    enum cluster_shape shape;
    uint64_t *fresh;         /* cluster states that no earlier run reached; owned */
    size_t fresh_count;
    char tactic[32];         /* of an aimed run; "" for other runs */
    struct opening *opening; /* of an aimed run; owned */
    size_t openings;
    uint64_t election_timeout; /* of an aimed run; 0: not seen */
    struct deeds deeds;
    unsigned reached;          /* enum reach_goal */
    enum project_lines project_lines;
    bool is_of_sweep;
    uint64_t trials;           /* of a batch; 0: it is one run */
    char note[UNJUDGED_TEXT];  /* why it was not judged */
    bool has_error;            /* as explore_has_error */
    bool is_promise, is_documented; /* as in struct triage_result */
    bool is_unstruck;          /* as in struct explore_outcome */
    bool lacks_workload;       /* as in struct explore_outcome */
    uint64_t ready;            /* when its workload said so, ns since the run began; 0: never */
    struct action_count *action; /* owned */
    size_t actions;
    struct exposure *exposure; /* owned */
    size_t exposures;
    char *played;              /* owned; with exposures or a census: its plan with the faults that the model drew */
    uint64_t harm_rule;        /* at which it was aimed (harm.h); 0: none */
};

/* Cases with one fingerprint. */
struct search_group {
    struct search_case first, least; /* of the worst kind; strings that are owned belong to the cases */
    size_t count, kept;
    char run[SEARCH_KEPT][REFS_ID + 1];
    char tag[64];                    /* of the first of `run`, "" */
    bool known;                      /* no failure, therefore */
};

/* What a shard does differently from a whole search (explore/shard.c). */
struct search_share {
    const char *directory; /* for the journal and the plans, instead of the store */
    void *context;
    bool (*note)(void *context, const char *run, struct drd_error *e); /* called for every run */
    bool (*keep)(void *context, const char *run, struct search_case *c, struct drd_error *e);
    bool (*is_needless)(void *context); /* true ends the search */
};

struct search_options {
    struct explore_setting setting;
    char *const *typed;      /* the command for REPRODUCE, if it is a test runner's; NULL: that of the setting */
    const struct model *model; /* that the setting names; NULL: no run is aimed */
    bool has_range;          /* run exactly the seeds `from` to `to`, and aim no faults */
    uint64_t from, to;
    uint64_t runs;           /* 0: no limit */
    uint64_t seconds;        /* 0: no limit */
    uint64_t first;          /* the first seed, where no seeds are given */
    enum triage_kind until;  /* it ends with the first run of this kind, or a worse one; TRIAGE_HEALTHY: it goes on */
    const char *until_class; /* ... of this class of bug or stall, NULL: any */
    const struct known *known; /* NULL: no failure is known */
    unsigned shard_index, shards; /* shards take seeds and runs in turns, from index 0; no shards: the whole search */
    const struct search_share *share; /* NULL for the whole search */
    unsigned jobs;
    const char *holds;       /* for search_plan_text; NULL: a new seed gets no plan */
    uint64_t limit;          /* seconds of simulated time after which a run has hung; 0: the default */
    bool has_workload;       /* The command is known to say "DRD ready" before any run has shown that. */
    bool is_shipped;         /* The workload is DRD's own, so the user cannot change it. */
    bool is_service;         /* The command runs a Procfile. A rule that its library breaks without harm is no failure. */
    bool has_service_model; /* The model is the one that a Procfile gets by default. */
    bool lacks_requests;     /* of a service: only Raft can be checked */
    bool is_go_test;         /* the command is a Go test program */
    char *const *tests;      /* of that program, which take turns under faults; NULL: it runs as a whole */
    const char *check;       /* "x_test.go:26": the sweep aims at this check; NULL: at the end of the test */
    uint64_t shorter_than;   /* ns; `check` has failed with pauses this long, so only much shorter ones are news */
    bool sweeps_at_once;     /* only sweep runs until the sweep is exhausted, and no random runs before them */
    bool omits_causes;       /* Nobody reads the causes of the groups, so no run is replayed for them. */
    uint64_t batches_until;  /* the last run that may be in a batch; 0 unless the caller reports go_batch_unconfirmed */
    bool keeps_passing;      /* See passing.h. */
    bool keep_all, resume;
    const volatile int *stop; /* becomes nonzero: come to an end */
    bool (*accept)(void *context, const char *run, struct drd_error *e); /* NULL, or may refuse the first run */
    void (*kept)(const char *run, const struct triage_result *result); /* NULL, or gets each finding that the store keeps */
    void (*progress)(void *context);
    void *context;
};

struct search {
    struct search_options options;
    char directory[PATH_MAX], journal_path[PATH_MAX];
    FILE *journal;
    struct search_group *group;
    size_t groups;
    struct map seen;         /* the set of cluster states that runs have reached */
    uint64_t done, started, next_seed, continued, resumed; /* `resumed`: of `done`, those of the journal */
    uint64_t *finished;      /* with a range: the seeds of the journal, sorted. Parallel jobs leave gaps. */
    size_t finished_count;
    bool polls_briefly;      /* A run has shown that the command polls, so new seeds get SEARCH_BRIEF_POLLS. */
    char busy_loop[SCHEDULE_PLACE]; /* the latest loop that got a sleep, in the runs of this start; "": none */
    bool skips_long_lags;    /* A long lag of the service's operator has caused no snapshot. */
    bool has_workload;       /* The command says ready, so all plans get SEARCH_WORKLOAD. With `tests`, each has its own. */
    bool lacks_workload;     /* It does not say so even without faults. */
    uint64_t unstruck;       /* judged runs in which no fault hit a node, although faults were asked for */
    uint64_t calm;           /* judged runs that were meant to have no fault */
    struct aim aim;
    struct harms harms;
    struct actions actions;
    struct unjudged unjudged;
    struct inside_search inside;
    struct sweep sweep;
    struct go_batches batches;
    bool is_swept;           /* Every planned sleep of at least one passing run has been tried. */
    uint64_t aimed, sweep_runs; /* of `started` */
    struct deeds deeds;
    unsigned reached;        /* by any run (enum reach_goal) */
    enum project_lines project_lines;
    struct raft_seen raft_seen; /* in the runs of this start */
    size_t count[TRIAGE_KINDS];
    uint64_t world;          /* ns that passed in all worlds */
    uint64_t longest_pass;   /* ns of simulated time */
    uint64_t raised_limit;   /* seconds, for runs until one has passed (limit.h); 0: no run needed that */
    double processor;        /* seconds, of this start */
    double real;             /* seconds, of this start */
    const struct triage_result *judged; /* of the run that the `keep` of a share is called for */
    bool has_error;          /* of any case */
    char unfinished[400];    /* If this start ended before any run did, what held a run up; "": that is not known */
    char note[400];          /* why the last one was not judged, "" */
};

bool search_open(struct search *s, const struct search_options *o, struct drd_error *e);
bool search_run(struct search *s, struct drd_error *e);
void search_close(struct search *s);
size_t search_failures(const struct search *s); /* that are not known */
bool search_struck_nothing(const struct search *s);
#define SEARCH_POLLS_NOTE "A loop polls the clock, so DRD ran fewer rounds of it (`polls brief`)."
#define SEARCH_NOTHING_CHECKED "DRD found no Raft in this service; give --put and --get to check its writes"
bool search_checked_nothing(const struct search *s);
int search_exit(const struct search *s);
bool search_has_found(const struct search *s); /* what `until` asks for */

/* ---- search_reproduce.c ---- */
/* The line that does it again; the plan it needs lies beside the journal. */
void search_reproduce(const struct search *s, const struct search_group *g, FILE *out);
void search_link_run(const struct search *s, const struct search_case *c, const char *run); /* for that line */
bool search_group_run(const struct search *s, const struct search_group *g, char path[PATH_MAX]); /* false: none is left */

/* The steps of the fold, for those who read cases from journals. A case is empty after it was taken. */
bool search_make_directory(struct search *s, struct drd_error *e); /* .drd/explore/NAME */
bool search_is_known(const struct search *s, const char *fingerprint, const char *aliases);
bool search_has_seen(const struct search *s, const char *fingerprint);
/* Counts the groups that have this fingerprint, or had it before their replays, and gives the first. */
size_t search_groups_named(const struct search *s, const char *fingerprint, const struct search_group **first);
const char *search_fingerprint_value(const struct search_case *c); /* "4:fe1902-T07" without its algorithm */
uint32_t search_name(const struct search_options *o);
bool search_wants_run(const struct search *s, const struct search_case *c);
/* These two do nothing unless the case is going to describe its group. */
bool search_save_plan(const struct search *s, const struct search_case *c, struct drd_error *e);
bool search_tag_run(const struct search *s, const struct search_case *c, const char *run, struct drd_error *e);
void search_take(struct search *s, struct search_case *c);
void search_take_recorded(struct search *s, struct search_case *c); /* also counts its start and its situations */
void search_case_fini(struct search_case *c);

/* ---- policy.c ---- */
uint64_t search_first_seed(const struct search_options *o); /* of the whole search */
uint64_t search_stride(const struct search_options *o);     /* between two seeds of one shard */
uint64_t search_planned_runs(const struct search_options *o); /* of this shard; UINT64_MAX: no limit */
bool search_is_new(struct search *s, uint64_t state);      /* and from now on it is not */
void search_learn(struct search *s, const struct search_case *c);
void search_learn_workload(struct search *s); /* The command says ready. */
void search_learn_foreign(struct search *s, struct search_case *c); /* a case of another shard */
/* False: none is left. *plan is owned by the caller. */
bool search_next(struct search *s, struct explore_try *t, char **plan, struct sweep_try *sweep);
void search_checks_choose(const struct search *s, struct explore_try *t); /* search_next has done that */

/* ---- journal.c ---- */
bool journal_open(struct search *s, struct drd_error *e); /* reads it if it is to be resumed */
bool journal_write(struct search *s, const struct search_case *c);
bool journal_write_limit(struct search *s); /* s->raised_limit, in a line that is no case */
/* Calls `see` for each case after `offset` in the journal of a directory, and advances `offset` over complete lines.
 * False if `see` returned false. */
bool journal_read(const char *directory, off_t *offset, bool (*see)(void *context, struct search_case *c), void *context);

#endif
