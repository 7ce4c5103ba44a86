/* What each thread or goroutine of a stopped process waits for. */
#include <linux/futex.h>
#include <string.h>

#include "util/text.h"
#include "waits/waits_inspection.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define GLIBC_MUTEX_OWNER 8
#define GLIBC_READERS_WAITING 4

struct wait_function {
    const char *name;
    enum wait_kind kind;
};

struct wait_task *inspection_task(const struct inspection *in, uint64_t id)
{
    for (size_t i = 0; i < in->tasks; i++)
        if (in->task[i].waiter.id == id && in->task[i].waiter.unit == UNIT_THREAD)
            return &in->task[i];
    return NULL;
}

static uint32_t word_read(const struct inspection *in, uint64_t address)
{
    uint32_t word = 0;
    tracer_read(in->tracer, address, &word, sizeof word);
    return word;
}

struct watch *task_watch(struct inspection *in, struct wait_task *t, enum watch_kind kind, uint64_t address,
                         enum wait_role wanted, bool also_readers)
{
    size_t i = 0;
    while (i < in->watches && in->watch[i].address != address)
        i++;
    in->out->has_unwatched |= i == WATCHES_MOST;
    if (i == WATCHES_MOST || t->watches == TASK_WATCHES || address % 4)
        return NULL;
    if (i == in->watches)
        *ARRAY_ADD(in->watch, in->watches) =
            (struct watch){.kind = kind, .address = address, .final_value = word_read(in, address)};
    t->watch[t->watches++] = (struct task_watch){i, wanted, also_readers};
    return &in->watch[i];
}

size_t frames_own(const struct stack_frame *frame, size_t frames, struct replay_frame *out, size_t most)
{
    size_t found = 0;
    for (size_t i = 0; i < frames && found < most; i++)
        if (stack_frame_is_own(&frame[i]))
            out[found++] = frame[i].frame;
    return found;
}

/* A wait deep inside a library leaves no room for the project's frames, so those are kept apart. */
static void stack_keep(struct waiter *w, const struct stack_frame *frame, size_t frames)
{
    w->frames = frames_own(frame, frames, w->frame, WAIT_FRAMES);
    size_t first = 0;
    while (first < frames && !(frame[first].owner == CODE_PROJECT && frame[first].frame.line))
        first++;
    const bool is_in_library = frames_own(frame, first, w->caller, 1) > 0;
    w->callers = is_in_library ? frames_own(frame + first, frames - first, w->caller, WAIT_CALLERS) : 0;
}

/* ---- threads ---- */

/* The outermost library function that says what the wait is for. Parts of names fit libc's aliases and all versions of
 * Rust. A condition variable that locks its mutex again is found by its futex. */
static const struct wait_function *thread_function(const struct stack_frame *frame, size_t frames)
{
    static const struct wait_function functions[] = {
        {"read_contended", WAIT_READ_LOCK},
        {"write_contended", WAIT_WRITE_LOCK},
        {"lock_contended", WAIT_MUTEX},
        {"pthread_rwlock_rd", WAIT_READ_LOCK},
        {"pthread_rwlock_timedrd", WAIT_READ_LOCK},
        {"pthread_rwlock_clockrd", WAIT_READ_LOCK},
        {"pthread_rwlock_", WAIT_WRITE_LOCK},
        {"pthread_mutex_", WAIT_MUTEX},
        {"pthread_cond_", WAIT_CONDITION},
        {"Condvar", WAIT_CONDITION},
        {"mpsc::Receiver", WAIT_RECEIVE},
        {"mpsc::SyncSender", WAIT_SEND},
    };
    const struct wait_function *found = NULL;
    for (size_t i = 0; i < frames && (!stack_frame_is_own(&frame[i]) || strstr(frame[i].frame.function, "pthread_"));
         i++) {
        for (size_t k = 0; k < sizeof functions / sizeof *functions; k++) {
            if (strstr(frame[i].frame.function, functions[k].name)) {
                found = &functions[k];
                break;
            }
        }
    }
    return found;
}

static void link_thread(struct inspection *in, struct wait_task *t, uint32_t tid, enum wait_role role)
{
    const struct tracer_thread *thread;
    size_t threads = tracer_threads(in->tracer, &thread);
    for (size_t i = 0; i < threads; i++)
        if (thread[i].tid == tid)
            t->waiter.link[t->waiter.links++] = (struct wait_link){.who = thread[i].number, .role = role};
}

/* glibc: __readers is at 0, and the futexes are at 8 and 12. Rust: the state is at 0, and writers wait at 4. */
static void watch_rwlock(struct inspection *in, struct wait_task *t, bool is_glibc, uint64_t futex, uint32_t value)
{
    bool is_writer = t->waiter.kind == WAIT_WRITE_LOCK;
    if (!is_glibc) {
        task_watch(in, t, WATCH_RUST_RWLOCK, futex - (is_writer ? 4 : 0), ROLE_HOLDS, is_writer);
        return;
    }
    uint64_t lock = futex % 8 == 0 && value & GLIBC_READERS_WAITING ? futex : futex - futex % 8 - 8;
    bool waits_for_readers = is_writer && futex == lock + 8;
    t->counted_in = waits_for_readers || !is_writer ? lock : 0;
    task_watch(in, t, WATCH_GLIBC_RWLOCK, lock, waits_for_readers ? ROLE_READS : ROLE_HOLDS, false);
}

static void futex_read(struct inspection *in, struct wait_task *t, const struct tracer_thread *thread,
                       const struct wait_function *function)
{
    uint64_t futex = thread->argument[0];
    uint32_t operation = (uint32_t)thread->argument[1] & (uint32_t)FUTEX_CMD_MASK;
    uint32_t value = (uint32_t)thread->argument[2];
    bool is_wait = operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET;
    if (is_wait ? word_read(in, futex) != value && !function : operation != FUTEX_LOCK_PI)
        return;

    struct waiter *w = &t->waiter;
    w->is_timed = thread->argument[3] != 0;
    w->kind = function ? function->kind : WAIT_OTHER;
    bool is_in_libc = !function || !strncmp(function->name, "pthread_", 8);
    if (is_in_libc && operation == FUTEX_WAIT && value == 2) /* glibc's __lll_lock_wait */
        w->kind = WAIT_MUTEX;
    if (!function && w->kind == WAIT_OTHER)
        link_thread(in, t, value, ROLE_IS_JOINED); /* pthread_join waits until the thread's id is cleared */

    if (w->links) {
        w->kind = WAIT_JOIN;
    } else if (w->kind == WAIT_MUTEX) {
        if (is_in_libc)
            link_thread(in, t, word_read(in, futex + GLIBC_MUTEX_OWNER), ROLE_HOLDS);
        task_watch(in, t, WATCH_FUTEX_MUTEX, futex, ROLE_HOLDS, false);
    } else if (wait_is_for_lock(w->kind)) {
        watch_rwlock(in, t, is_in_libc, futex, value);
    }
}

static enum wait_kind call_kind(int32_t call)
{
    static const int32_t inputs[] = {
        SYS_read,  SYS_readv,  SYS_recvfrom, SYS_recvmsg, SYS_accept,     SYS_accept4,     SYS_connect, SYS_poll,
        SYS_ppoll, SYS_select, SYS_pselect6, SYS_write,   SYS_epoll_wait, SYS_epoll_pwait, SYS_sendto,  SYS_sendmsg};
    if (call == SYS_nanosleep || call == SYS_clock_nanosleep)
        return WAIT_SLEEP;
    if (call == SYS_wait4 || call == SYS_waitid || call == SYS_pause || call == SYS_rt_sigsuspend)
        return WAIT_OTHER;
    for (size_t i = 0; i < sizeof inputs / sizeof *inputs; i++)
        if (inputs[i] == call)
            return WAIT_IO;
    return WAIT_RUNS;
}

bool call_may_take_time(int32_t call)
{
    return call == SYS_futex || call_kind(call) != WAIT_RUNS;
}

void tasks_read_threads(struct inspection *in)
{
    const struct tracer_thread *thread;
    size_t threads = tracer_threads(in->tracer, &thread);
    int memory = tracer_memory(in->tracer);
    in->out->is_all_blocked = threads > 0;
    for (size_t i = 0; i < threads; i++) {
        struct wait_task *t = ARRAY_ADD(in->task, in->tasks);
        *t = (struct wait_task){.waiter = {.id = thread[i].number, .count = 1, .kind = call_kind(thread[i].call)}};
        const struct stack_frame *frame;
        unwinder_trace(in->unwinder, memory, thread[i].registers.value, &t->trace);
        size_t frames = unwinder_name(in->unwinder, &t->trace, &frame);
        for (size_t k = 0; k < frames; k++)
            in->out->is_rust |= frame[k].owner == CODE_RUNTIME && (text_ends(frame[k].frame.file, ".rs") ||
                                                                   strstr(frame[k].frame.function, "std::sys::"));
        if (thread[i].call == SYS_futex)
            futex_read(in, t, &thread[i], thread_function(frame, frames));
        stack_keep(&t->waiter, frame, frames);

        frames = unwinder_python(in->unwinder, memory, thread[i].registers.thread_pointer, &frame);
        if (frames)
            stack_keep(&t->waiter, frame, frames);
        t->is_own = t->waiter.frames > 0;

        bool is_private = thread[i].argument[1] & FUTEX_PRIVATE_FLAG || t->waiter.kind == WAIT_JOIN;
        bool is_parked = thread[i].call == SYS_futex && t->waiter.kind != WAIT_RUNS &&
                         word_read(in, thread[i].argument[0]) == (uint32_t)thread[i].argument[2];
        in->out->is_all_blocked &= is_parked && is_private && !t->waiter.is_timed;
    }
}

/* ---- goroutines ---- */

void goroutine_trace(const struct inspection *in, struct go_place at, struct stack_trace *out)
{
    stack_trace_go(in->go.types.program, tracer_memory(in->tracer), at, out);
}

/* Whether the library part of the stack has a function whose name begins like this. */
bool goroutine_is_in(const struct inspection *in, const struct stack_trace *trace, const char *name)
{
    struct go_scope scope;
    for (size_t i = 0; i < trace->depth; i++) {
        uint64_t pc = trace->pc[i];
        for (int depth = 0; depth < FRAMES_MAX && pc && go_scope(in->go.types.program, pc, &scope); depth++) {
            if (!strncmp(scope.function, name, strlen(name)))
                return true;
            if (program_owner(in->go.types.program, scope.file, scope.function) != CODE_RUNTIME)
                return false;
            pc = scope.caller;
        }
    }
    return false;
}

enum wait_kind goroutine_wait_kind(const struct inspection *in, const struct stack_trace *trace)
{
    static const struct wait_function functions[] = {
        {"sync.(*RWMutex).Lock", WAIT_WRITE_LOCK},
        {"sync.(*RWMutex).RLock", WAIT_READ_LOCK},
        {"sync.(*Mutex).Lock", WAIT_MUTEX},
        {"sync.(*WaitGroup).Wait", WAIT_GROUP},
        {"sync.(*Cond).Wait", WAIT_CONDITION},
        {"runtime.chansend", WAIT_SEND},
        {"runtime.chanrecv", WAIT_RECEIVE},
        {"runtime.selectgo", WAIT_SELECT},
        {"runtime.block", WAIT_SELECT},
        {"time.Sleep", WAIT_SLEEP},
        {"runtime.netpollblock", WAIT_IO},
    };
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
        if (goroutine_is_in(in, trace, functions[i].name))
            return functions[i].kind;
    return WAIT_OTHER;
}

/* A Mutex is {state, sema}. An RWMutex is {Mutex, writerSem, readerSem, readerCount}. */
static void watch_go_lock(struct inspection *in, struct wait_task *t, const struct goroutine *g)
{
    uint64_t semaphore = goroutine_semaphore(&in->go, tracer_memory(in->tracer), g);
    if (!semaphore)
        return;
    if (goroutine_is_in(in, &t->trace, "sync.(*Mutex).Lock")) {
        task_watch(in, t, WATCH_GO_MUTEX, semaphore - 4, ROLE_HOLDS, false);
    } else if (t->waiter.kind == WAIT_WRITE_LOCK) {
        t->counted_in = semaphore - 8;
        task_watch(in, t, WATCH_GO_READERS, t->counted_in + GO_READER_COUNT, ROLE_READS, false);
    } else {
        t->counted_in = semaphore - 12;
        task_watch(in, t, WATCH_GO_MUTEX, t->counted_in, ROLE_HOLDS, false);
    }
}

static void watch_channels(struct inspection *in, struct wait_task *t, const struct goroutine *g, bool only_sends)
{
    struct goroutine_channel channel[TASK_WATCHES];
    size_t channels = goroutine_channels(&in->go, tracer_memory(in->tracer), g, channel, TASK_WATCHES);
    for (size_t i = 0; i < channels; i++)
        t->waiter.is_timed |= channel[i].is_timer;
    for (size_t i = 0; i < channels && !t->waiter.is_timed && !t->watches; i++)
        if (channel[i].is_send || (!only_sends && t->waiter.kind == WAIT_RECEIVE))
            task_watch(in, t, WATCH_CHANNEL, channel[i].lock, channel[i].is_send ? ROLE_RECEIVED : ROLE_SENT, false);
}

static struct go_place place_of(const struct inspection *in, const struct goroutine *g)
{
    const struct tracer_thread *thread;
    size_t threads = g->state == GOROUTINE_RUNNING ? tracer_threads(in->tracer, &thread) : 0;
    for (size_t i = 0; i < threads; i++) {
        const uint64_t *r = thread[i].registers.value;
        if (r[TRACER_SP] >= g->stack_low && r[TRACER_SP] < g->stack_high)
            return (struct go_place){.pc = r[TRACER_PC], .stack = r[TRACER_SP], .base = r[6], .here = true};
    }
    return g->place;
}

void tasks_read_goroutines(struct inspection *in, const struct goroutine *g, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct wait_task *t = ARRAY_ADD(in->task, in->tasks);
        *t = (struct wait_task){.waiter = {.id = g[i].id, .count = 1}};
        goroutine_trace(in, place_of(in, &g[i]), &t->trace);
        if (g[i].state == GOROUTINE_WAITING)
            t->waiter.kind = goroutine_wait_kind(in, &t->trace);
        else if (g[i].state == GOROUTINE_IN_CALL)
            t->waiter.kind = WAIT_IO;

        const struct stack_frame *frame;
        size_t frames = unwinder_name(in->unwinder, &t->trace, &frame);
        stack_keep(&t->waiter, frame, frames);
        t->is_own = t->waiter.frames > 0;
        for (size_t k = 0; k < frames; k++)
            if (!strcmp(frame[k].frame.function, "testing.tRunner"))
                t->waiter.test = TEST_RUNS;
        if (t->waiter.kind == WAIT_RECEIVE && goroutine_is_in(in, &t->trace, "testing.(*T)."))
            t->waiter.test = TEST_AWAITS_OTHERS;
        if (t->is_own && wait_is_for_lock(t->waiter.kind))
            watch_go_lock(in, t, &g[i]);
    }

    if (in->out->is_leak) {
        leaks_mark(in, g, count);
        return;
    }

    /* Locks get the watchpoints first. An idle server is full of receives, which matter only beside a lock or a send.
     */
    for (int round = 0; round < 2 && (!round || in->watches); round++)
        for (size_t i = 0; i < count; i++)
            if (in->task[i].is_own && in->task[i].waiter.kind >= WAIT_SELECT)
                watch_channels(in, &in->task[i], &g[i], round == 0);
}
