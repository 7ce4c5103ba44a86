/* What DRD has concluded from a run. conclude/conclude.h fills it, and each analysis adds its part. */
#ifndef DRD_VERDICT_CONCLUSION_H
#define DRD_VERDICT_CONCLUSION_H

#include "crash/crash_site.h"
#include "failure/failure.h"
#include "raft/progress.h"
#include "verdict/moment.h"
#include "verdict/roles.h"
#include "verdict/verdict.h"

#define CONCLUSION_TIMED_OUT 124 /* the exit status of timeout(1), and of drd record --timeout */

struct incidents;
struct latencies;
struct observed;

/* Parts that cost time and are made for those who show them. */
enum conclusion_part {
    CONCLUSION_INPUTS = 1 << 0,     /* the draws, clocks and files behind the steps of the cause */
    CONCLUSION_SOURCE = 1 << 1,     /* the node is re-driven to the event of the cause, for its stack */
    CONCLUSION_ACCOUNT = 1 << 2,    /* what is told of a command that failed: verdict.account */
    CONCLUSION_PASSING = 1 << 3,    /* and the latest run of the same command that passed, compared */
    CONCLUSION_UNSHOWN = 1 << 4,    /* and what no page shows of it beside a violation of Raft: for JSON */
    CONCLUSION_QUIET = 1 << 5,      /* no progress bar: several runs are judged at a time */
    CONCLUSION_READS = 1 << 6,      /* a run that passed is probed too, if only probes can check its reads */
    CONCLUSION_WAITS = 1 << 7,      /* after a failure without a cause, the nodes are replayed for their waits */
    CONCLUSION_OLD_OWNERS = 1 << 8, /* frames are classified as in earlier releases: for aliases */
    CONCLUSION_OLD_MOMENT = 1 << 9, /* likewise, a test fails when it prints, and a stall needs no link to it */
    CONCLUSION_UNPROBED = 1 << 10,  /* no replay reads Raft from the nodes: only the test's own result is wanted */
    CONCLUSION_PROBED_IF_FAILED = 1 << 11, /* the same for a run in which nothing failed; it counts as healthy */
    CONCLUSION_OLD_CHOICE = 1 << 12,       /* FAILURE_OLD_CHOICE: for aliases */
    CONCLUSION_OLD_OUTPUT = 1 << 13,       /* FAILURE_OLD_OUTPUT: likewise */
    CONCLUSION_APPLIES = 1 << 14,          /* a run that passed is probed for its applies, as one that failed is */
    CONCLUSION_OLD_APPLIES = 1 << 15,      /* the applies that probes saw are left out: for aliases */
    CONCLUSION_STEPS = 1 << 16,            /* verdict.steps, even if nothing failed */
    CONCLUSION_NO_ALIASES = 1 << 17,       /* no fingerprint will be matched, so the run is not read for aliases */
    CONCLUSION_NO_LEAD = 1 << 18,          /* the nodes' data are compared only for --states: see states_lead_is_due */
    CONCLUSION_OLD_ENDS = 1 << 19,         /* FAILURE_OLD_ENDS: for aliases */
};

/* What is judged. All of it stays the caller's, and has to outlive the conclusion. */
struct conclusion_run {
    struct store *store;
    const struct store_process *process;
    size_t processes;
    const struct raft_observer *observer; /* optional */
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
    struct latencies *latencies;  /* only of a run that failed, with CONCLUSION_ACCOUNT */
    struct incidents *incidents;  /* NULL until conclusion_incidents has read them */
    struct observed *requests[2]; /* up to the moment, and up to another event; may be NULL */
    bool is_of_old_release;       /* CONCLUSION_OLD_MOMENT */
    bool has_unlinked_stall;      /* Earlier releases named the failure after it. */
    bool has_late_crash;          /* A node crashed after the moment. The same holds for that. */
    bool has_new_marks;           /* The run does not store the marks of its checks yet. */
    bool test_holds_nodes;        /* A test program with nodes in it reported a failed check. */
    bool is_familiar;             /* conclusion_shortcut has said so */
    bool asks_for_wait;           /* A stall has no link, unless moment.wait gives one. */
};

/* What happened to processes, connections and files, up to the failure or the test's teardown. The first call reads
 * the run once more. Never NULL: a run that cannot be read has no incidents. */
const struct incidents *conclusion_incidents(struct conclusion *c, const struct conclusion_run *run);
/* The requests up to an event. An event that this walk did not expect takes another. NULL: the run has no streams. */
const struct observed *conclusion_requests(struct conclusion *c, const struct conclusion_run *run,
                                           const struct flow_at *until);

/* Whether the recorded command failed. */
bool conclusion_is_red(const struct conclusion *c);
/* Whether the command hung or was killed, and the item is only the output of a program that had finished. Accepts NULL.
 */
bool conclusion_is_bystander(const struct conclusion *c, const struct conclusion_run *run,
                             const struct failure_item *item);
/* "complete", or not known to be otherwise: what is missing at the end may be what the run lacks. */
bool conclusion_is_complete(const struct conclusion *c);
/* The run is still being recorded, and all members of its clusters are known up to one moment. */
bool conclusion_is_live(const struct conclusion *c);
/* Which processes ran members of the cluster; to be freed. NULL: no memory. */
bool *conclusion_members(const struct conclusion *c, const struct store_process *process, size_t processes);

/* "n1@4711"; "" if the run has no such process. */
void conclusion_name_event(const struct conclusion_run *run, uint32_t process, uint64_t sequence, char *out,
                           size_t size);

#endif
