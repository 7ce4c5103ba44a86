/* Who waited for whom when a command hung or a cluster was stuck, and which waits are a deadlock: docs/stalls.md. */
#ifndef DRD_HANG_HANG_H
#define DRD_HANG_HANG_H

#include <stdio.h>

#include "fingerprint/fingerprint.h"
#include "source/excerpt.h"
#include "util/json.h"
#include "waits/waits.h"

#define DEADLOCK_MEMBERS 16

struct conclusion;
struct run;

enum deadlock_kind {
    DEADLOCK_NONE,
    DEADLOCK_CYCLE,
    DEADLOCK_CHANNEL_CYCLE, /* a cycle through a channel, which a goroutine that was not seen could still break */
    DEADLOCK_ABANDONED,     /* the holder of a lock has ended */
    DEADLOCK_ALL_WAIT,
};

struct deadlock {
    enum deadlock_kind kind;
    const struct waiter *member[DEADLOCK_MEMBERS]; /* each member of a cycle waits for the next */
    size_t members;
    uint64_t since, since_time; /* the event at which its last member began to wait; 0: not known */
    char event[96];             /* where a replay shows it; may be "" */
    struct verdict_fingerprint name;
};

/* Waiters that are worth showing, the most telling first. */
struct waiter_list {
    const struct waiter **item;
    size_t count;
};

struct hang {
    const struct store_process *process;
    struct waits waits;
    struct deadlock deadlock;
    struct waiter_list leaked, waiting; /* without the members of the deadlock */
    bool is_repeat;                     /* It has the same deadlock as the process that is shown first. */
    bool is_awaited; /* The command waited for it, so all its waits matter. Of others, only long waits for locks do. */
    bool is_stuck;   /* It holds the one node that made no progress. */
};

/* A later rank says more about a stall. */
enum stalled_rank {
    STALLED_NOT,
    STALLED_IDLE,      /* It began with the stall, and sleeps or waits for input. */
    STALLED_SINCE,     /* It began with the stall, at a place where no other thread waits; or it runs. */
    STALLED_PRINCIPAL, /* the test, or the main thread of a node that made no progress */
    STALLED_BLOCKED,   /* It has waited long for a lock or a receiver. */
};

struct stalled_wait {
    const struct hang *hang;
    const struct waiter *waiter;
    enum stalled_rank rank;
};

struct hang_waiter {
    const struct hang *hang;
    const struct waiter *waiter; /* NULL: there is none */
};

struct hangs {
    struct hang *item;
    size_t count;
    const struct hang *deadlock;   /* the one with the earliest deadlock, or NULL */
    const struct hang *blocked;    /* has `forsaken`; NULL if there is none, or a deadlock */
    const struct waiter *forsaken; /* the goroutine that has waited longest for a wake-up that cannot come */
    bool names_failure;            /* That deadlock decides the kind and the fingerprint of the run. */
    bool is_cut_off;               /* The test did not end: a time limit ended it, or nothing could run. */
    bool is_stopped;               /* The same, or a signal from outside ended it. */
    struct hang_waiter leaked;     /* the first goroutine with a stack that a leak check found */
    bool is_stall;                 /* Progress had ended, or the test had waited in vain. */
    uint64_t from, time;           /* ns: the end of progress, or 0 if it is not known; the moment that is shown */
    struct stalled_wait *stalled;  /* the most telling first */
    size_t stalleds;
};

enum waits_scope : uint8_t {
    WAITS_OF_HANG,  /* of a run that hung, even beside a violation in another test */
    WAITS_OF_NODES, /* and those of the nodes, after a stall or a failure without a cause */
    WAITS_OF_ALL,   /* and those of any failed test */
};

/* Sets c->verdict.hangs if the run hung, after conclusion_judge. A deadlock changes the kind and the fingerprint.
 * Both functions replay processes unless the run has the results. False: that was interrupted. */
bool hangs_check(struct conclusion *c, const struct run *run, struct drd_error *e);
/* Adds the waits of further processes, which name no failure. */
bool hangs_explain(struct conclusion *c, const struct run *run, enum waits_scope scope, struct drd_error *e);
/* Whether the error message reports a wait that ran out. */
bool hangs_are_suspected(const struct conclusion *c);
/* The goroutine that runs the test, or else the first thread of the process that the command waited for. May be NULL.
 */
const struct waiter *hangs_test(const struct hangs *all);
void hangs_free(struct hangs *all); /* accepts NULL */

/* deadlock.c. `time`: ns of the moment. `is_final`: no thread of the process can run again. */
void deadlock_find(struct deadlock *d, const struct waits *w, uint64_t time, bool is_final);
bool waiter_has_waited_long(const struct waiter *w, uint64_t time);
/* Whether it has waited for long, and those who could wake it are gone. */
bool waiter_is_forsaken(const struct waiter *w, uint64_t time);
/* A Java thread waits for a lock whose holder waits for none. A dump does not say for how long. `w` may be NULL. */
bool waiter_heads_lock_queue(const struct hang *h, const struct waiter *w);
const struct waiter *waiter_find(const struct waits *w, uint64_t id);
/* The link by which a member waits for the next one, or for a holder that has ended. NULL if there is none. */
const struct wait_link *deadlock_link(const struct deadlock *d, size_t member);

/* stalled.c */
void stalled_waits_find(struct hangs *all);
enum stalled_rank stalled_wait_rank(const struct hangs *all, const struct waiter *w);
uint64_t waiter_duration(const struct hang *h, const struct waiter *w); /* in ns; 0: not known */
bool waiter_offers_send(const struct waiter *w);
bool waiter_runs_test(const struct waiter *w);

/* waiters.c: fills in the lists of waiters, and the events of the deadlocks. */
void hangs_order(struct hangs *all);
bool waiter_is_of_harness(const struct waiter *w);
const char *wait_kind_id(enum wait_kind kind);                 /* in JSON and in fingerprints */
size_t waiter_own_frame(const struct waiter *w);               /* the first in the user's code, or else 0 */
void hang_title(const struct hang *h, char *out, size_t size); /* "deadlock in append and snapshot" */
/* The event at which the deadlock was complete. NULL if no deadlock is the failure. Accepts NULL. */
const char *hangs_event(const struct hangs *all);

#endif
