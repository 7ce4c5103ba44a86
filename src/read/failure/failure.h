/* What failed, as the person at the terminal saw it: how the recorded command ended, and the words that name the
 * failure.
 *
 * Data alone: who tells it makes the sentences. Nothing here knows Raft. */
#ifndef DRD_FAILURE_FAILURE_H
#define DRD_FAILURE_FAILURE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "failure/deaths.h"
#include "failure/phrase.h"
#include "failure/statement.h"
#include "failure/workload.h"
#include "store/store.h"
#include "util/error.h"

#define FAILURE_GOROUTINES 256
#define FAILURE_FRAMES 6
#define FAILURE_ITEMS 64 /* failures of one run that are kept; failure.more counts the others */

enum failure_end {
    FAILURE_END_UNKNOWN, /* it ended, or not, when nobody saw it: the recording stopped before */
    FAILURE_END_EXIT,    /* `status` is its exit status */
    FAILURE_END_SIGNAL,  /* `status` is the signal */
    FAILURE_END_TIMEOUT, /* drd record --timeout, or timeout(1), ended it */
};

/* How a process ended. */
struct failure_ending {
    enum failure_end end;
    int status;
    uint32_t process; /* its number in the run; 0: none */
    uint64_t event;   /* its last one: sequence number in the stream of `process` */
};

/* What kind of words name a failure. */
enum failure_kind {
    FAILURE_NONE,      /* no words at all */
    FAILURE_ASSERTION, /* a check of a test or of a program did not hold */
    FAILURE_PANIC,     /* Go, Rust, Erlang: the program gave up */
    FAILURE_EXCEPTION, /* nobody caught it */
    FAILURE_SANITIZER, /* a sanitizer, the race detector or valgrind reported it */
    FAILURE_ABORT,     /* libc, a runtime or the program's own last words before abort() */
    FAILURE_RUNNER,    /* a test runner or a compiler said so, and nothing says more */
    FAILURE_LOG,       /* the last fatal line of a log */
    FAILURE_LAST_LINE, /* only what stood last */
    FAILURE_PROMISE,   /* a workload reported a broken promise */
    FAILURE_KINDS
};
extern const char *const failure_kind_names[FAILURE_KINDS]; /* "assertion": in JSON */

struct failure_place {
    char function[128], file[256];
    unsigned line;            /* 0: not known */
    bool has_no_nil_argument; /* Go has printed the arguments of the call, and the receiver is certain. */
};

/* The innermost frames of a printed stack that are the program's own, innermost first. */
struct failure_stack {
    struct failure_place frame[FAILURE_FRAMES];
    size_t frames;
    struct failure_place dependency; /* the innermost frame of a dependency above them that is no logger */
    struct failure_place test;       /* the test's function, or else the outermost frame in the tests' code */
    bool is_raised_by_test_library;  /* A frame above them is of a test runner, an assertion library or a mock. */
};

/* One failure. Texts are UTF-8 without control characters, "" where there is none. */
struct failure_item {
    enum failure_kind kind;
    char test[256];          /* as its runner calls it: "TestIsolation/serializable", "tests/test_cas.py::test_swap" */
    char message[512];       /* "too many peers: 3" */
    char whole[PHRASE_MAX];  /* if `message` is cut, the phrase of the whole message; else "" */
    char file[256];          /* as it was printed: "cluster_test.go" */
    unsigned line;           /* 0: not known */
    char function[128];      /* the program's own frame there, as printed or by the stack */
    uint32_t process;        /* who wrote the message ... */
    uint64_t event;          /* ... and its event: sequence number in the stream of `process` */
    unsigned race, panic;    /* 1 + its index in failure.race or failure.panic; 0: it is none */
    uint32_t mark;           /* of its line, as source/check_mark.h sets it; 0: none */
    uint32_t former_mark;    /* as earlier releases made it, if that differs; else 0 */
    bool has_test_by_thread; /* `test` is only the name of a Rust thread: no runner has reported it. */
    bool is_in_test_fork;    /* munit has forked `process` for this test alone. */
    struct failure_stack stack;
    struct statement_mark statement; /* at its line, as source/check_mark.h sets it */
};

/* A part of the command that failed beside the failed tests: a step of a script, a build, or the command itself. */
struct failure_step {
    struct failure_item item; /* FAILURE_NONE if it printed nothing */
    bool is_after_tests;
};

/* A data race. The first access is the one at which it was detected. */
struct failure_race {
    struct failure_access {
        char what[32]; /* "write", "atomic read" */
        char who[48];  /* "goroutine 8", "main thread" */
        struct failure_place place, started;
    } access[2];
};

/* A report of leaked goroutines. */
struct failure_leak {
    struct failure_item item;               /* its first line */
    uint64_t goroutine[FAILURE_GOROUTINES]; /* those that it lists, if any */
    size_t goroutines;
};

/* A panic of a Rust program. The test harness prints it when the test has ended. */
struct failure_panic {
    struct failure_item item;
    char thread[64];
    uint32_t tid;                /* 0: this version of Rust does not print it */
    struct failure_place raised; /* as it was printed; `item` has the program's own frame if there was a backtrace */
    struct failure_place named;  /* in the fingerprint */
};

/* Why a process may exit with an error and still be right. A later one excuses more. */
enum failure_excuse {
    EXCUSE_NONE,
    EXCUSE_STOPPED,  /* It had got SIGTERM or SIGINT. */
    EXCUSE_REMOVED,  /* It had logged that it was removed from its cluster. */
    EXCUSE_OPERATED, /* DRD's operator had stopped it, or was removing it. */
    EXCUSE_DISK,     /* A fault had made its node's disk fail, fill up or lie. Only in a run with a workload. */
    EXCUSE_DAMAGE,   /* A fault had damaged a file of its node. */
};

struct failure_conduct {
    enum failure_excuse excuse;
    bool has_panicked; /* It printed a panic or an uncaught exception, and exited as its runtime then does. */
    uint64_t stopped;  /* ns: when it first handled SIGTERM or SIGINT; 0: never */
    struct death death;
};

/* How the processes ended, each at its place in the list that was given. */
struct failure_endings {
    int *status;                     /* as waitpid(2) gives it; -1: not known, or hidden by deaths.c */
    uint64_t *sent;                  /* signals that others sent to it, a bit each: 1 << (signal - 1) */
    struct failure_conduct *conduct; /* NULL: none is known, as in earlier releases */
    bool excuses_any_signal;         /* Any signal counts as a request to stop, as in earlier releases. */
    bool begins_with_node;           /* Process 1 is a node of --node, and not the command. */
};

/* To find the fingerprints that earlier releases gave. */
enum failure_former {
    FAILURE_OLD_OWNERS = 1,   /* They classified frames differently. */
    FAILURE_OLD_CHOICE = 2,   /* They took an error that a server survived, or the end of a Go dump, for the failure. */
    FAILURE_OLD_OUTPUT = 4,   /* They missed output that the kernel copied, and blamed a Go test for a later panic. */
    FAILURE_OLD_GO_LINES = 8, /* They did not follow the helpers of Go tests. The flags above imply this one. */
    FAILURE_OLD_ENDS = 16,    /* They had other rules in deaths.c, and took the first node of --node for the command. */
};

/* What SIGTERM or SIGINT from outside has ended. */
enum failure_stop {
    STOP_NONE,    /* nothing, or it is not known what */
    STOP_SERVERS, /* only servers, which ended well: the command has not failed */
    STOP_CRASH,   /* servers, of which one failed before or while it stopped */
    STOP_TEST,
};
#define FAILURE_STOP_FACT "stopped"      /* STOP_SERVERS, for a redacted copy: failure.stopped.time */
#define FAILURE_GO_CALLS_FACT "go_calls" /* failure_pin always sets it. */
#define FAILURE_GO_ROLES_FACT "go_roles" /* A run with only the former fact is of an earlier release. */
#define FAILURE_MARKS_FACT "check_marks"

struct failure_event {
    uint32_t process;
    uint64_t sequence, time;
};

struct failure {
    bool failed;                   /* the recorded command did: its exit status is not 0, or there is none */
    struct failure_ending command; /* how the recorded command ended */
    struct failure_ending
        crash;         /* the first process that ended by a fault of its own (SIGSEGV, abort()); `process` 0: none */
    uint64_t duration; /* ns from the command's start to its end; 0: not known */
    struct failure_item *item; /* the first is the one to tell; there may be some although the command passed */
    size_t items;
    uint64_t more;                /* failures that are not among them */
    struct failure_item *further; /* the other errors of Go tests that have an item */
    size_t furthers;
    struct failure_item *mistaken; /* logged lines that earlier releases took for the failures of those tests */
    size_t mistakens;
    /* A shell's notice of an intended kill, if it outweighed all items; or NULL. Known fingerprints may be made of it.
     */
    struct failure_item *kill_notice;
    struct failure_item *outranked; /* The panic that a broken promise has displaced from the items; or NULL. */
    struct failure_step *step;      /* only if a test has failed */
    size_t steps;
    bool is_ended_after_tests; /* by a time limit or a signal; that is the last step */
    struct failure_race *race;
    struct failure_leak *leak; /* A report need not be a failure: hang/leak.h */
    size_t races, leaks;
    struct passage **passage; /* failure/passage.h. They grow with the text, so only failure_read_test keeps them. */
    size_t passages;
    struct failure_panic *panic; /* in the order in which they were printed */
    size_t panics;
    struct failure_thread *thread; /* failure/threads.h */
    size_t threads;
    struct failure_endings endings;
    enum failure_stop stop;
    struct failure_event stopped; /* STOP_SERVERS, or merged: the signal that began the shutdown; all 0 if unknown */
    struct workload_log workload; /* Its broken promise is item[0]. If it is unchecked, the command has not failed. */
    char *go_roles;          /* what Go source files said about the lines that printed; NULL if the run stores that */
    unsigned former;         /* enum failure_former: how the run was read */
    bool has_changed_owners; /* Earlier releases classified some frame differently. */
    bool has_changed_choice; /* They may have chosen other items. */
    bool has_changed_output; /* FAILURE_OLD_OUTPUT may give other items. */
    bool has_changed_words;  /* Release 0.2.0 may have read a runtime's report differently. */
};

/* Find it in what the processes of a run wrote. Reads all their output, in constant memory. `process` is the
 * run's, as store_processes gives it. False: damaged run; nothing needs to be freed then. */
bool failure_read(struct failure *f, const struct run *run, struct drd_error *e);
bool failure_read_by(struct failure *f, const struct run *run, unsigned former, struct drd_error *e);
/* The same for the output of one process that failed. */
void failure_read_text(struct failure *f, const char *text);
/* The same for what one test printed, or what a report has of it. This also keeps the passages. */
void failure_read_test(struct failure *f, const char *text);
void failure_fini(struct failure *f);
/* Runners spell one test in several ways: "TestRing.test_a", "ring.py::TestRing::test_a". */
bool failure_same_test(const char *a, const char *b);
bool failure_is_subtest(const char *test, const char *parent); /* "TestVote/late" is one of "TestVote" */
/* The item of the test that a further error or a mistaken line belongs to. */
const struct failure_item *failure_first_of_test(const struct failure *f, const struct failure_item *other);
/* Whether the first item is a failed check, and the crash of this process ended another test. */
bool failure_crash_is_of_other_test(const struct failure *f, const struct store_process *crashed);
/* NULL unless the item is a data race, and both accesses are known. Accepts NULL. */
const struct failure_race *failure_race(const struct failure *f, const struct failure_item *item);
/* The Rust panics of the item's test, one after another. NULL for `after` gives the first. */
const struct failure_panic *failure_next_panic(const struct failure *f, const struct failure_item *item,
                                               const struct failure_panic *after);
/* Whether it can be the panic that a replay has found in this thread, at this line. */
bool failure_panic_is(const struct failure_panic *panic, uint32_t tid, const char *file, unsigned line);
/* Whether a message says that goroutines were leaked. */
bool failure_names_leak(const char *text);
/* Whether the program was built by `go test`. */
bool failure_is_go_test(const struct store_process *p);
/* Whether a runner caught the item's exception or Rust panic, reported a failed test, and exited with `status`. */
bool failure_is_caught_by_runner(const struct failure_item *item, int status);
/* Whether the item is the panic with which -test.timeout ends a Go test program. */
bool failure_is_go_timeout(const struct failure_item *item);
/* Stores in a new run what failure_read takes from this machine, so that every machine finds the same failure. */
bool failure_pin(const struct failure *f, struct store *s, struct drd_error *e);

#endif
