/* Many runs, few bugs: what became of each run, and which of them are the same failure.
 *
 * A run is judged by itself, in a process of its own (pool.c), and what is found is plain data of a fixed size: it goes
 * through shared memory, and into the cache as it is. Grouping and everything that is printed works on these alone. */
#ifndef DRD_TRIAGE_TRIAGE_H
#define DRD_TRIAGE_TRIAGE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "checks/seen.h"
#include "conclude/purpose.h"
#include "util/basis.h"
#include "util/error.h"
#include "util/rates.h"

/* What a run is, the worst first: a run is one of them, the first that fits. */
enum triage_kind {
    TRIAGE_VIOLATION, /* a property of Raft broke */
    TRIAGE_CRASH,     /* a node died, and the test did not kill it */
    TRIAGE_HANG,      /* a stall explains the failure, or the simulation could not go on */
    TRIAGE_CHECK,     /* the test failed, and Raft looks well */
    TRIAGE_FAULT_RULE, /* under faults inside a process, a node did what Raft forbids */
    TRIAGE_POSSIBLE,  /* unchecked: nothing failed, and a violation is possible */
    TRIAGE_RULE,      /* the test passed, and a node did what Raft forbids */
    TRIAGE_BROKEN,    /* unchecked: the run is damaged or incomplete, or lacks the evidence for a pass */
    TRIAGE_HEALTHY,
    TRIAGE_KINDS
};

struct triage_kind_row {
    const char *id;    /* "violation": in JSON and JUnit */
    const char *title; /* "Raft violated" */
    bool failure;      /* counts as one */
};
extern const struct triage_kind_row triage_kinds[TRIAGE_KINDS];

/* An unchecked run has the kind TRIAGE_BROKEN or TRIAGE_POSSIBLE, with the reason as its note. */
enum run_outcome run_outcome_of(enum triage_kind kind);
size_t run_outcome_count(const size_t count[TRIAGE_KINDS], enum run_outcome outcome);

static inline bool triage_has_violation(enum triage_kind kind) /* seen or possible */
{
    return kind == TRIAGE_VIOLATION || kind == TRIAGE_POSSIBLE;
}

/* Whether the finding is a violation or a harmless rule. The test may have passed. */
static inline bool triage_is_of_raft(enum triage_kind kind)
{
    return triage_has_violation(kind) || kind == TRIAGE_RULE;
}

#define TRIAGE_FINGERPRINT 40
#define TRIAGE_ALIASES 320
#define TRIAGE_FAILURES 66 /* of one run, at most */

/* A result's words for people, with "n2" for "raft.test#1/2". JSON has the long names. */
struct triage_shown {
    char story[520], cause[400], event[96];
};

/* What is known of one run. If several of its tests failed, each has a result, and the first is that of the run. */
struct triage_result {
    enum triage_kind kind;
    char word[16];                        /* of drd ls; "" if the run could not be read */
    char fingerprint[TRIAGE_FINGERPRINT]; /* "2:0917eb-T01"; "" for a run that is healthy or broken */
    char fingerprint_text[256];           /* what it is made of */
    char second[TRIAGE_FINGERPRINT];      /* an alias that a known line should have too (verdict.h); "" none */
    char symptom[8];                      /* "4:09": how the fingerprints of similar failures begin; "" none */
    char before[TRIAGE_FINGERPRINT];      /* by the algorithm before, as old lists of known failures have it; "" none */
    char aliases[TRIAGE_ALIASES];         /* values that an earlier DRD gave the run, with blanks between */
    char weak_aliases[TRIAGE_ALIASES];    /* the aliases that a different failure may have too */
    char other_warnings[2048];            /* in a search: known_warning of the run's other failures, a line each */
    char title[256];                      /* what went wrong, the same for all runs of a group */
    char story[520];                      /* the same of this run, with its nodes and indices */
    char cause[400];                      /* the broken rule or the stall behind it, "" if none is known */
    char reference[128];                  /* "T07, Figure 2, Leaders" */
    char location[256];                   /* "commit_raise  replication.c:419"; a hint, no part of the fingerprint */
    char proof[512];                      /* what re-executions said of it (drd explain --prove); "": nobody asked */
    bool located;                         /* location was looked for */
    char node[64], event[96];             /* where a replay is to stop, "" for none */
    char rule_event[96];                  /* where the rule was broken that stands in the fingerprint; "" none */
    char note[520];                       /* of a broken run why; else what DRD could not see or link */
    char started[40];                     /* RFC 3339 */
    char test[160];                       /* that failed, as its runner calls it; "" */
    char place[300];                      /* "cluster_test.go:722", as it was printed; "" */
    char message[256];                    /* the error message; "" */
    char waits_at[300];                   /* if `is_cut_off`: the line at which the test waits, or the function in which it polls; "" */
    char also[1200];                      /* other tests that failed in this run, a line each: "TestB: b_test.go:20: value lost" */
    char command[256], commit[96];        /* the recorded command; its commit (store/commit.h), or "" */
    bool red;                             /* the recorded command failed */
    bool judged;                          /* the verdict is not "unknown" */
    bool is_autopsy;                      /* it was made from data directories, and cannot be replayed */
    bool idle;                            /* it is, but only because nothing was committed that could be compared */
    bool is_complete;                     /* as its basis was, in the process that judged the run (util/basis.h) */
    bool is_overcharged;                  /* most of its simulated time was charged for work: SIMULATE_CHARGED_FACT */
    bool is_possible;                     /* the violation, or else the broken rule, was not seen */
    bool is_deadlock;                     /* a deadlock names the failure */
    bool is_promise;                      /* a workload reported a broken promise; the kind is TRIAGE_CHECK */
    bool is_loss;                      /* That promise names a lost value. */
    bool is_named_by_cause;               /* of that promise, which may need probes */
    bool is_documented;                   /* a setting of the server documents that loss */
    enum completion completion;
    bool has_error;                       /* as verdict_has_error, or DRD could not read or check the run; TRIAGE_BROKEN */
    bool has_lost_source;                 /* as verdict_has_lost_source */
    bool is_data_race;                    /* the race detector reported the failure */
    bool is_cut_off;                      /* the test did not end; not known if `is_familiar` */
    bool is_familiar;                     /* it was not replayed for its moment and waits, and may lack aliases */
    bool is_by_source;                    /* its fingerprint depends on the text of its check */
    bool is_other;                        /* it is not the run's first result */
    bool has_others;                      /* the run has further failures */
    bool is_sample;                       /* it was kept whatever its outcome, so it counts for a rate */
    bool is_receipt;                      /* it only notes that a run passed (store/passed.h) */
    bool needs_probes;                    /* without probed facts the run has no fingerprint */
    struct triage_shown shown;
    unsigned nodes;                       /* that spoke Raft */
    struct raft_seen raft_seen;
    int exit_status;                      /* of the command; -1: not recorded */
    uint64_t events, bytes;
};

struct triage_run {
    char path[PATH_MAX];
    char name[PATH_MAX]; /* how to call it in a command line */
    bool cached;         /* nothing had to be explained */
    struct triage_result result;
    struct triage_run *other; /* owned: the same run again for each other test that failed. Groups point to these too. */
    size_t others;
};

/* The commits that show a failure, among those of all runs. The names are borrowed from the runs. */
struct triage_commits {
    const char *first, *last; /* NULL: no run of the failure has a commit */
    const char *appeared;     /* the latest commit that shows it after some that do not; or NULL */
    size_t absent_before;     /* the number of those */
    size_t absent_after;      /* commits after the last */
    const char *good;         /* the last one before `appeared` at which the same command ran without the failure; or NULL */
    const struct triage_run *bad; /* with `good`: the first run of `appeared` that shows the failure */
};

/* How often a known failure occurs, if its line states a rate. */
struct triage_rate {
    unsigned line;
    struct rate accepted, seen;
    const char *since; /* the first commit of the runs that show a higher rate; or NULL */
    bool is_worse;     /* The group does not count as known then. */
};

/* Runs with one fingerprint. */
struct triage_group {
    struct triage_run **run;  /* in the order of their start */
    size_t runs;
    struct triage_run *least; /* the smallest run, of the worst kind in the group */
    bool known, flaky;
    char *warning; /* owned: only a weak alias makes it known; NULL otherwise */
    char *similar; /* owned: known_similar of a new failure */
    struct triage_commits commits;
    struct triage_rate rate;
    char *screen; /* owned: the first screen of `least` (triage_screens_read); NULL: none */
};

/* A line of the baseline that the algorithm before made, and what is to stand in its place. */
struct triage_line {
    char before[TRIAGE_FINGERPRINT], now[TRIAGE_FINGERPRINT];
    size_t covered; /* groups that it stands for: all but one of them are new */
};

/* A line of the baseline that matches no failure. */
struct triage_unused {
    char fingerprint[TRIAGE_FINGERPRINT];
    unsigned line;
};

struct triage {
    struct triage_run *run;
    size_t runs;
    size_t count[TRIAGE_KINDS];
    struct triage_group *group; /* most important first: new ones, by kind, then by size */
    size_t groups;
    size_t unseen;              /* healthy runs of which the verdict is "unknown" */
    struct triage_line *line;   /* of the baseline, made by the algorithm before, that name a group */
    size_t lines;
    size_t other_algorithm;     /* lines made by still older ones */
    const char *baseline;       /* its file, borrowed; NULL: none */
    struct triage_unused *unused;
    size_t unuseds;
    bool strict;                /* a rule broken counts as a failure */
    bool all_runs;              /* the text lists all runs of a group */
};

/* paths.c: the run files that PATH... stand for: files, ids as in store/refs.h, directories and what is in them
 * (runs/ of a .drd/). False, with DRD_EXIT_CANNOT, where nothing at all is found. */
bool triage_collect(struct triage *t, char **path, size_t paths, struct drd_error *e);
void triage_fini(struct triage *t);

/* judge.c: classifies one run, with a result for each failed test. Returns the number of results, at least 1. An error
 * becomes a result too. With `locate`, it replays the node of the cause to find the place in its program. */
struct store;
size_t triage_judge_each(const char *path, struct store *store, bool locate, struct triage_result out[TRIAGE_FAILURES]);
/* Gives the run these results. */
void triage_run_set(struct triage_run *run, const struct triage_result *result, size_t count);
/* NULL: it cannot be opened, which is the finding. */
struct store *triage_open(const char *path, struct triage_result *out);
/* The same, for one who wants to see what the verdict is made from. */
struct store_process;
struct known;
struct known_note;
struct raft_fact;
struct raft_model;

/* One failure that drd verify looks for, in runs that may have several. */
struct triage_question {
    const char *fingerprint; /* The result is this failure if the run has it, even if another one came first. */
    const char *test;        /* It must have run for a pass. "": any test; NULL: passes are not examined. */
};

#define TRIAGE_BESIDE 8

struct triage_answer {
    struct triage_name {
        enum triage_kind kind;
        char fingerprint[TRIAGE_FINGERPRINT];
        char title[256];
        struct situation situation;
    } failure[TRIAGE_BESIDE]; /* the run's failures, and the rules that were broken for certain */
    size_t failures;
    bool has_test_passed; /* although something else has failed */
};

struct triage_watch { /* functions that are NULL are not called */
    void *context;
    void (*begin)(void *context, const struct store_process *process, size_t count); /* before every pass */
    void (*fact)(void *context, const struct raft_fact *fact);
    void (*end)(void *context, const struct raft_model *model, uint64_t end);
    uint64_t *length; /* NULL: not wanted; how long the run was, ns */
    const struct known *known; /* The result is the run's first failure that is not known. May be NULL. */
    enum probing_depth probing;
    enum conclusion_purpose purpose; /* FOR_STATUS or FOR_WAITS */
    bool (*is_familiar)(void *context, const char *fingerprint); /* as in struct conclusion_effort */
    void (*step)(void *context, const struct raft_fact *fact, const struct raft_model *model); /* the model has taken it in */
    enum skip_search skips;
    struct triage_question question; /* without a fingerprint: there is none */
    struct triage_answer *answer;
};
void triage_judge_watch(const char *path, const struct triage_watch *watch, struct triage_result *out);
void triage_judge_store(struct store *store, const struct triage_watch *watch, struct triage_result *out); /* of an open run */
/* The same of a run that somebody has read already. */
struct conclusion;
struct run;
void triage_judge_read(const char *path, const struct run *run, struct conclusion *conclusion, bool where,
                       struct triage_result *out);
/* The same as a brief result, which needs no further reading of the run. */
void triage_judge_briefly(const char *path, const struct run *run, struct conclusion *conclusion, struct triage_result *out);
/* Takes the run's result in out[0], and adds those of its other failed tests. Returns how many there are now. */
size_t triage_judge_others(const struct run *run, struct conclusion *conclusion,
                           struct triage_result out[TRIAGE_FAILURES]);

/* pool.c: judge all runs that the cache does not know, `jobs` at a time. `cache`: its directory, NULL for none. */
typedef void (*triage_progress)(void *context, uint64_t done, uint64_t total); /* may be NULL */
bool triage_judge_all(struct triage *t, unsigned jobs, const char *cache, triage_progress progress, void *context,
                      struct drd_error *e);
/* The first result of one run, without the cache. A worker finds it, so the caller survives a crash in the check. */
void triage_judge_apart(const char *path, struct triage_result *out);
/* Sets the result of a run whose worker ended before it had checked the run. */
struct worker_end;
void triage_result_died(struct triage_result *out, const struct worker_end *end);
/* Leaves the verdicts of these runs in the default cache, for drd ls. A failure only costs the verdict. */
void triage_cache_fill(char **path, size_t paths);
/* The smallest run of each group once more, to say where in the program it was. */
bool triage_locate(struct triage *t, unsigned jobs, const char *cache, struct drd_error *e);

/* cache.c. `cache` is a directory for store/result_cache.h, or NULL. */
size_t triage_cache_get(const char *cache, struct store *run, struct triage_result out[TRIAGE_FAILURES]); /* how many */
void triage_cache_put(const char *cache, struct store *run, struct basis basis, const struct triage_result *result, size_t count);
/* For drd ls: the run's first result, which may be that of drd explain, or of the search that made the run. */
bool triage_cache_get_brief(const char *cache, struct store *run, struct triage_result *out);
void triage_cache_put_listed(struct store *run, struct basis basis, const struct triage_result *result);
void triage_cache_put_brief(const char *path, const struct triage_result *result);

/* markdown.c: explains the smallest run of the first new groups, for triage_markdown. That replays them. */
void triage_screens_read(struct triage *t);

/* group.c */
void triage_group_all(struct triage *t);
int triage_by_importance(const void *a, const void *b); /* of struct triage_group: what is told first */

/* baseline.c. A baseline: a fingerprint a line, whatever follows a blank is a comment, as are lines that begin with '#'. */
bool triage_known(struct triage *t, const char *file, struct drd_error *e);
/* "known.txt:3 matches none of these 40 runs"; to be freed */
char *triage_unused_text(const struct triage *t, const struct triage_unused *u);
bool triage_covers(const struct triage_line *line, const struct triage_group *g);
/* Whether the run is the first of its group in which this test failed. False, too, where its test has no name. */
bool triage_test_is_first(const struct triage_group *g, size_t run);
/* Groups that are failures, and are not known or have become worse. */
size_t triage_new(const struct triage *t);
bool triage_is_failure(const struct triage *t, const struct triage_group *g);
/* What re-executions said of the cause, from the first run that keeps it; "": none does. */
const char *triage_group_proof(const struct triage_group *g);
enum triage_kind triage_group_kind(const struct triage_group *g);
/* Whether the run is unchecked in a way that forbids status 0. Runners accept a skipped test, and so does DRD. */
bool triage_is_unacceptable(const struct triage_result *r);
/* Whether the group is a possible violation that is not known. */
bool triage_is_undecided(const struct triage_group *g);
/* 0: nothing is new. 1: a failure is new. 125: a run is unchecked, or a possible violation is not known. */
int triage_exit(const struct triage *t);
/* The line to copy that shows it again. */
void triage_reproduce(const struct triage_run *r, char *out, size_t size);
void triage_reproduce_briefly(const struct triage_run *r, char *out, size_t size); /* for a screen */
/* Gives each row about the group's history to `put`: its commits, its rate and a similar known line. */
typedef void triage_row_put(const char *label, const char *text, FILE *out);
void triage_history_put(const struct triage *t, const struct triage_group *g, triage_row_put *put, FILE *out);
/* The next line of `also`, cut off its end; NULL: no more. `rest` begins as the text. */
const char *triage_also(const char **rest, char *line, size_t size);
/* "3 of 40 runs" */
void triage_share(const struct triage *t, const struct triage_group *g, char *out, size_t size);
/* "new", "worse", "known", "possible", "rule" */
const char *triage_state(const struct triage *t, const struct triage_group *g);

/* What people and programs read of it. All of them only write to `out`. */
struct verdict_style;
void triage_text(const struct triage *t, const struct verdict_style *style, FILE *out);
void triage_json(const struct triage *t, FILE *out);     /* docs/schemas/triage.schema.json */
void triage_junit(const struct triage *t, FILE *out);
void triage_markdown(const struct triage *t, FILE *out); /* less than TRIAGE_MARKDOWN_MAX bytes */
void triage_github(const struct triage *t, FILE *out);   /* TRIAGE_ANNOTATIONS at most */

#define TRIAGE_MARKDOWN_MAX (1000 * 1000) /* GitHub takes 1 MiB a step */
#define TRIAGE_ANNOTATIONS 10             /* of a kind GitHub shows no more a step */

#endif
