/* The facts about a command that failed: the failure that the user saw, where in the program it was, which nodes had
 * ended, what the failed check had looked at, and what was different when it passed. */
#ifndef DRD_ACCOUNT_ACCOUNT_H
#define DRD_ACCOUNT_ACCOUNT_H

#include <limits.h>

#include "account/holds.h"
#include "account/key_events.h"
#include "account/needed.h"
#include "crash/crash_site.h"
#include "failure/failure.h"
#include "replay/frames.h"
#include "source/excerpt.h"
#include "util/json.h"
#include "waits/panics.h"

#define ACCOUNT_THREADS 2
#define ACCOUNT_FRAMES 6
#define ACCOUNT_ANSWERS 3

struct conclusion;
struct run;
struct diagnosis;
struct observed;
struct verdict;

/* An answer that the failed check had got. */
struct account_answer {
    char node[64];     /* who gave it; "" a program that is not recorded */
    char state[160];   /* what that node was doing: "leader of term 3, commit index 12" */
    char request[120]; /* the first words of what was asked; "" where they are no text */
    char answer[160];
    char event[96];   /* where it was given, else where it arrived */
    uint64_t before;  /* ns before the failure */
    bool is_answered; /* else it had been asked, and nothing had come */
    bool is_refused;  /* the connection was */
};

/* The first difference to a run of the same command that passed. */
struct account_passing {
    char run[PATH_MAX]; /* how to call it; "": there is none */
    char text[700];     /* "": nothing that matters differed */
    char event[96];     /* in this run; "": it lacks one */
    bool is_before;     /* it lies before the failure */
};

/* A node that failed, or the first of several exits of one kind. */
struct account_ending {
    const struct store_process *process;
    int status;                     /* as waitpid(2) gives it */
    const struct exit_group *group; /* may be NULL */
    const struct incident *error;   /* the last error that it logged; may be NULL */
    const struct crash_site *site;  /* of this process; may be NULL */
    bool is_sudden;                 /* A signal other than SIGABRT ended it. */
    bool is_unplanned;              /* as in struct death */
    bool is_quoted;                 /* The message of the group, or else that error, is its reason. */
    char event[96];
};

/* A server that died, although its death is not among the failures of the run. */
struct account_death {
    const struct store_process *process; /* NULL: none did */
    int status;                          /* as waitpid(2) gives it */
    bool is_late;                        /* as in struct death */
    size_t others;                       /* later deaths of this kind */
};

struct account_test {
    const struct failure_item *item;
    char event[96];
};

/* A panic of a Rust test. */
struct account_panic {
    const struct failure_panic *printed; /* NULL: the test harness never printed it */
    bool is_replayed;
    struct rust_panic replayed;
    uint32_t process;
};

struct account {
    bool failed;                       /* else there is nothing to tell */
    bool is_stuck;                     /* the simulator ended the command, because it could not go on */
    bool is_by_shell;                  /* a shell script reported the failure */
    const struct failure *failure;     /* of the conclusion */
    const struct failure_item *item;   /* the words to tell first; NULL: there are none */
    struct failure_item reason;        /* `item` points here if a server gave a better reason than its last line */
    const struct verdict *verdict;     /* of the conclusion */
    const struct incidents *incidents; /* of the conclusion; NULL: they were not read */
    const struct incident *quoted;     /* the error of a node that FAILED quotes; NULL: none */
    struct exit_groups *exits;         /* owned; NULL if `incidents` is */
    struct key_events timeline;
    struct key_event end; /* the failure, as the last row of the timeline */
    struct account_holds holds;
    struct past_actions actions;
    struct diagnosis *diagnosis; /* owned; NULL: drd shrink has stored none */
    char command[256];
    char event[96]; /* of the words, else the last one of who ended */
    struct replay_frame frame[ACCOUNT_FRAMES];
    size_t frames;
    struct replay_frame skipped[ACCOUNT_FRAMES]; /* helpers and signal handlers above frame[0], outermost first */
    size_t skips;                                /* how many there were; may exceed ACCOUNT_FRAMES */
    bool has_faulted;                            /* The processor stopped the program in frame[0]. */
    const struct crash_site *site;               /* of the conclusion; NULL: there is none */
    bool is_at_site;                             /* `frame` is the stack of that crash. */
    struct flow_at crash;       /* a panic or a fatal signal outside the tests' own code; `process` 0: there is none */
    struct excerpt_visit visit; /* to the line of the failure */
    struct excerpts *excerpts;  /* of the verdict */
    struct account_answer answer[ACCOUNT_ANSWERS];
    size_t answers;
    struct account_passing passing;
    const struct store_process *node; /* It crashed, or exited with an error; may be NULL. */
    struct account_ending *ending;    /* owned */
    size_t endings;
    struct account_death death;      /* the earliest; also if nothing failed */
    size_t other_exits;              /* that `ending` leaves out */
    struct account_test *other_test; /* owned: the other tests that failed */
    size_t other_tests;
    const struct failure_thread *thread[ACCOUNT_THREADS]; /* that an exception ended; also if nothing failed */
    size_t threads;
    const struct incident *disk_error; /* a server's first; may be NULL */
    char disk_event[96];
    struct account_panic *panic; /* owned */
    size_t panics;
};

struct account_options {
    bool may_replay;        /* A replay gets the stack of the failure, if that says more than its message. */
    bool omits_passing_run; /* Otherwise the latest run of the same command that passed is compared. */
    bool is_exhaustive;     /* It has also what no page shows beside a violation of Raft: for JSON. */
};

struct account *account_make(struct conclusion *c, const struct run *run, const struct account_options *options);
/* An account that only says which message or death is the failure. */
struct account *account_of_item(struct conclusion *c, const struct run *run);
void account_free(struct account *a); /* accepts NULL */

/* Was the command seen to end, and well? Not in a run whose recorder was killed. Accepts NULL. */
bool account_has_passed(const struct account *a);
bool account_has_failed(const struct account *a); /* accepts NULL */
/* "TestRemovePeer: cluster_test.go:722: too many peers: 3" */
void account_item(const struct failure_item *item, char *out, size_t size);
/* Do words name the failure, and not only the last that was said? Beside a violation nothing else is worth a line. */
bool account_is_telling(const struct account *a);
bool account_has_cause(const struct account *a); /* A broken rule explains a violation. */
/* Whether the process is the test program that reported the failure. */
bool account_is_failed_test(const struct account *a, const struct store_process *p);

/* account_source.c. Sets `frame`, `visit` and `crash`. */
void account_find_source(struct account *a, const struct conclusion *c, const struct run *run, bool may_replay);
/* The first frame, or else the place that the error message names. Its line is 0 if neither is known. */
struct replay_frame account_place(const struct account *a);
/* "apply", or "libraft.so.2+0x1a2b" without symbols */
void account_frame_text(const struct replay_frame *f, char *out, size_t size);
bool account_is_by_shell(const struct run *run, uint32_t process);
/* `passed`: the incidents of a passing run; NULL: there is none. */
void account_add_timeline(struct account *a, const struct run *run, const struct incidents *passed);
void account_ask(struct account *a, const struct conclusion *c, const struct observed *o);
void account_compare(struct account *a, const struct run *run,
                     const struct observed *o); /* o: NULL, the run has no bytes */

#endif
