/* What the files waits*.c share while they inspect one process. */
#ifndef DRD_WAITS_WAITS_INSPECTION_H
#define DRD_WAITS_WAITS_INSPECTION_H

#include "tracer/goroutines.h"
#include "tracer/tracer_stack.h"
#include "waits/waits.h"

#define WATCH_USERS 32
#define TASK_WATCHES 6
#define GO_READER_COUNT 16 /* its offset in an RWMutex */

/* How the 32 bits of a watched word say who holds it. */
enum watch_kind {
    WATCH_FUTEX_MUTEX, /* glibc, musl, Rust: 0 is free */
    WATCH_GO_MUTEX,
    WATCH_GO_READERS,
    WATCH_GLIBC_RWLOCK,
    WATCH_RUST_RWLOCK,
    /* The others are no locks. */
    WATCH_CHANNEL,
    WATCH_WAKERS, /* where a leaked goroutine is queued, which others read to wake it */
};

struct watch_user {
    uint64_t who;
    enum wait_role role;
    struct stack_trace trace;
};

/* A lock or channel that somebody waits for. */
struct watch {
    enum watch_kind kind;
    uint64_t address;
    uint32_t value, final_value;
    bool is_known; /* `user` has all holders: the lock was seen free, and no write was skipped since */
    bool is_handed_over;
    enum wait_role waker;                /* WATCH_WAKERS: the role of those who read it */
    struct watch_user user[WATCH_USERS]; /* its holders; for a channel, its latest senders and receivers */
    size_t users;
    uint64_t free_at;   /* the event at which it was last seen free */
    uint64_t gap_end;   /* the end of the last part of the run in which writes were skipped */
    unsigned hits_left; /* in this part of the run */
};

/* A thread or goroutine. */
struct wait_task {
    struct waiter waiter;
    struct stack_trace trace;
    struct task_watch {
        size_t watch;
        enum wait_role wanted; /* the users that it waits for; ROLE_HOLDS includes a pending writer */
        bool also_readers;
    } watch[TASK_WATCHES];
    size_t watches;
    uint64_t counted_in; /* the read-write lock that lists it as a reader or writer although it still waits; or 0 */
    bool is_parked;      /* in tokio, until a task is woken */
    bool is_own;         /* it is in the program's own code */
};

struct inspection {
    struct tracer *tracer;
    struct unwinder *unwinder;
    struct go_runtime go;
    struct waits *out;
    struct wait_task *task;
    size_t tasks;
    struct watch *watch;
    size_t watches;
    bool is_scanned; /* No replay with watchpoints has failed. */
};

/* waits_tasks.c: lists the tasks of the stopped process, and the watches that they need. */
bool call_may_take_time(int32_t call);
void tasks_read_threads(struct inspection *in);
void tasks_read_goroutines(struct inspection *in, const struct goroutine *g, size_t count);
void goroutine_trace(const struct inspection *in, struct go_place at, struct stack_trace *out);
enum wait_kind goroutine_wait_kind(const struct inspection *in, const struct stack_trace *trace);
struct wait_task *inspection_task(const struct inspection *in, uint64_t id);
/* Copies frames from the first one that is the program's own. Returns how many. */
size_t frames_own(const struct stack_frame *frame, size_t frames, struct replay_frame *out, size_t most);

bool goroutine_is_in(const struct inspection *in, const struct stack_trace *trace, const char *name);
/* NULL if there is no room. */
struct watch *task_watch(struct inspection *in, struct wait_task *t, enum watch_kind kind, uint64_t address,
                         enum wait_role wanted, bool also_readers);

/* waits_tokio.c: adds the waiting tasks to the threads. */
void tasks_read_tokio(struct inspection *in);

/* waits_leak.c: marks the tasks that were leaked, and gives them watches for who could have woken them. */
void leaks_mark(struct inspection *in, const struct goroutine *g, size_t count);
/* Whether a goroutine that has just read the watched word could have woken those who wait there. */
bool leak_is_waker(const struct inspection *in, const struct watch *w, const struct stack_trace *trace);

/* waits_watch.c: replays with watchpoints, and gives the tasks their links. False if a replay failed. */
bool watches_scan(struct inspection *in, struct drd_error *e);
void watches_link(struct inspection *in);

#endif
