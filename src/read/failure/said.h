/* Finds the words that name a failure in what processes write. Knows no run: it is fed bytes.
 *
 * Each writer has its own lines: a process's two outputs, and on them each name that a tool like docker compose puts in
 * front. Memory does not grow with what is read. */
#ifndef DRD_FAILURE_SAID_H
#define DRD_FAILURE_SAID_H

#include "failure/failure.h"

struct said;
struct said_source;

/* One thing that was found. */
struct said_failure {
    struct failure_item item; /* of FAILURE_LAST_LINE one for each process */
    int weight;               /* how sure the words are, 0 to 100 */
    uint64_t time;            /* when they were written */
    uint64_t order;
    const struct said_source *from; /* while its lines are read */
    bool is_near;                   /* the place is only near it */
    bool is_log;                    /* of a last line */
    bool is_logged;                 /* an exception below a log line whose level is no error */
    bool is_of_thread;              /* an exception that ended one thread of a JVM */
    bool ends_thread;               /* its runtime says so; `thread` may have the name */
    bool is_collected;              /* by threads_collect */
    bool has_frames;
    bool has_whole_stack; /* Further frames are of another thread. */
    bool is_begun;        /* a test that was running when its process ended */
    bool is_of_munit;     /* munit prints all that a failed test said, which is a copy if the test ran in a child. */
    bool is_of_driver;    /* Its process has only started the test, and reports its exit status. */
    bool is_final;        /* its test failed, and a later pass of the same test does not undo that */
    bool is_go;           /* a line of a Go test: its reason, or one of its logs */
    int telling;          /* of these: how much it sounds like the reason */

    /* Of a Rust panic, as in struct failure_panic. */
    char thread[64];
    uint32_t tid;
    struct failure_place raised;
};

struct said_writer {
    bool is_node, is_command;
    uint64_t survived_until; /* ns: what it wrote before that did not end it */
};

struct go_source;
struct said_source {
    struct go_source *go; /* NULL: no source was read */
    uint32_t process;
    int output; /* 1 standard output, 2 standard error */
    uint64_t event, time;
    const struct store_process *all; /* the processes of the run, for the names of nodes */
    size_t count;
    struct said_writer writer;
};

struct said *said_create(void);
void said_destroy(struct said *w);

/* The next bytes that a process wrote. Of one process after the other: said_end() closes the lines of the last. */
void said_feed(struct said *w, const struct said_source *from, const void *data, size_t length);
void said_end(struct said *w);

/* All that was found, in no order; call it last. `lost`: how many there was no room for. */
struct said_failure *said_failures(struct said *w, size_t *count, uint64_t *lost);

#endif
