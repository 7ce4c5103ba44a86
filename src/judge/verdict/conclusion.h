/* The judge's part of a run (store/run.h): its failure, its model, and what DRD concludes from them.
 * conclude/conclude.h fills it. An analysis asks here for a further part, which is derived at its first use. */
#ifndef DRD_VERDICT_CONCLUSION_H
#define DRD_VERDICT_CONCLUSION_H

#include "crash/crash_site.h"
#include "failure/failure.h"
#include "moment/moment.h"
#include "moment/roles.h"
#include "raft/progress.h"
#include "verdict/verdict.h"

#define CONCLUSION_TIMED_OUT 124 /* the exit status of timeout(1), and of drd record --timeout */

struct incidents;
struct latencies;
struct observed;

/* The ways in which an earlier release read a run, for conclude/aliases.h. All zeros is today's way. */
struct former_reading {
    unsigned failure;      /* FAILURE_OLD_* */
    bool has_late_moment;  /* A test fails when it prints, and a stall needs no link to it. */
    bool skips_deliveries; /* Probes see no applies. */
};

/* The kinds of failures as users know them. Those before CONCLUSION_RULE always fail a run. Each claim that can be the
 * failure has one. */
enum conclusion_kind {
    CONCLUSION_VIOLATION, /* a property of Raft broke */
    CONCLUSION_CRASH,     /* a node died, and nobody recorded killed it */
    CONCLUSION_HANG,      /* a stall or a deadlock explains the failure, or the simulation could not go on */
    CONCLUSION_CHECK,     /* the command failed, and Raft looks well; or a promise is broken, whatever else was */
    CONCLUSION_RULE,      /* the command passed, and a node did what Raft forbids, or may have */
    CONCLUSION_POSSIBLE,  /* nothing failed, and a violation is possible: the run is unchecked */
    CONCLUSION_HEALTHY,
};

struct conclusion {
    struct former_reading former;
    struct raft_model *model;
    struct verdict verdict;
    struct failure failure; /* what the user saw fail */
    struct moment moment;   /* when that was. A search does not replay the test for it if nothing depends on it. */
    enum conclusion_kind kind;
    char state[64];  /* of the run: "complete", "recording", ...; "" if it is not known */
    int exit_status; /* of the command; -1: not recorded */
    uint64_t end;    /* ns: when the last process or fact was */
    struct source_hint hint;
    bool has_tls;                 /* that was not decrypted */
    struct drd_error probe_error; /* why a replay with probes failed */

    /* What the failure is named by, where no property broke. */
    const struct failure_item *item;     /* the words that name it, one of failure.item; NULL: none */
    const struct store_process *crashed; /* CONCLUSION_CRASH: who; NULL otherwise */
    int crash_status;                    /* as waitpid(2) gives it */
    char said[PHRASE_MAX];               /* by whoever crashed, or by the command where nothing names the failure */
    char world_end[400];               /* why a simulation could not go on: all processes wait, or one spins; else "" */
    char aliases[FINGERPRINT_ALIASES]; /* fingerprint_alias_add */
    char weak_aliases[FINGERPRINT_ALIASES]; /* the aliases that a different failure may have too */
    struct crash_site crash_site;           /* of the first process that crashed, which need not be a node */
    struct raft_progress progress;
    struct roles roles;           /* for the account */
    struct latencies *latencies;  /* only of a run that failed, and is explained */
    struct incidents *incidents;  /* NULL until conclusion_incidents has read them */
    struct observed *requests[2]; /* up to the moment, and up to another event; may be NULL */
    bool has_all_aliases;         /* aliases_find has nothing to add. */
    bool has_unlinked_stall;      /* Earlier releases named the failure after it. */
    bool has_late_crash;          /* A node crashed after the moment. The same holds for that. */
    bool test_holds_nodes;        /* A test program with nodes in it reported a failed check. */
    bool is_familiar;             /* conclusion_effort has said so */
    bool asks_for_wait;           /* A stall has no link, unless moment.wait gives one. */
};

/* These two also set verdict.tests and verdict.steps. NULL: the run shows no tests. */
const struct test_checks *conclusion_tests(struct conclusion *c, const struct run *run);
const struct step_index *conclusion_steps(struct conclusion *c, const struct run *run);
/* What happened to processes, connections and files, up to the failure or the test's teardown. The first call reads
 * the run once more. Never NULL: a run that cannot be read has no incidents. */
const struct incidents *conclusion_incidents(struct conclusion *c, const struct run *run);
/* The requests up to an event. An event that this walk did not expect takes another. NULL: the run has no streams. */
const struct observed *conclusion_requests(struct conclusion *c, const struct run *run, const struct flow_at *until);

/* Whether the recorded command failed. */
bool conclusion_is_red(const struct conclusion *c);
/* Whether the command hung or was killed, and the item is only the output of a program that had finished. Accepts NULL.
 */
bool conclusion_is_bystander(const struct conclusion *c, const struct run *run, const struct failure_item *item);
/* "complete", or not known to be otherwise: what is missing at the end may be what the run lacks. */
bool conclusion_is_complete(const struct conclusion *c);
/* The run is still being recorded, and all members of its clusters are known up to one moment. */
bool conclusion_is_live(const struct conclusion *c);
/* Which processes ran members of the cluster; to be freed. NULL: no memory. */
bool *conclusion_members(const struct conclusion *c, const struct store_process *process, size_t processes);

/* "n1@4711"; "" if the run has no such process. */
void conclusion_name_event(const struct run *run, uint32_t process, uint64_t sequence, char *out, size_t size);

#endif
