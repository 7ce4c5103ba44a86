/* Calls that blocked for long, and long computations. */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "incident/collector.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define STUCK_SHORTEST MILLISECONDS(250)
#define WAIT_SHORTEST MILLISECONDS(1000)
#define LATE_SHORTEST MILLISECONDS(50)
#define STOP_DELAY MILLISECONDS(20) /* from the time of a kill(2) to the last event of its target */
#define SYNCED_SLOTS 16
#define THREADS_MOST 65536
#define NO_CALL (-1)
#define NO_LIMIT UINT64_MAX

/* What a thread last read of its processor time, and its longest gap since then. All times are ns. */
struct processor_time {
    int64_t source;      /* a clock, or -1 - the argument of getrusage(2) */
    uint64_t time, used; /* time 0: it has read none */
    struct flow_at gap;  /* No thread had an event from here on. */
    uint64_t gap_length;
};

/* The latest call of a thread. */
struct thread_call {
    enum { CALL_DONE, CALL_BEGUN, CALL_SENT /* it returned, and the next event shows when */ } phase;
    int call;
    int64_t argument[2];
    bool was_entered;
    bool is_over;   /* The send is known to have ended by `known`. A later stamp belongs to the thread's next wait. */
    uint64_t limit; /* ns that the begun call may wait; NO_LIMIT */
    struct flow_at at;
    char *target;     /* the path or address in its arguments; NULL: none */
    uint64_t known;   /* ns: the time of its latest event that is no time stamp */
    bool has_waited;  /* since `known`; in a simulated run before 0.3.0, a wait may have no stamp */
    bool has_written; /* since the recorder last interrupted it */
    struct processor_time used;
};

struct synced_file {
    uint64_t key; /* of its path */
    uint64_t syncs;
};

struct process_calls {
    struct thread_call *thread;
    size_t threads;
    size_t running;        /* the thread of its latest event */
    uint64_t next;         /* the sequence number of its next event */
    struct flow_at latest; /* its latest event */
    struct flow_at quiet;  /* the event before its latest long time without events */
    uint64_t quiet_until;  /* 0: there was none, or it has its record */
    struct synced_file synced[SYNCED_SLOTS];
};

/* ---- which calls count ---- */

static bool is_lock(const struct thread_call *t)
{
    return t->call == SYS_flock ||
           (t->call == SYS_fcntl && (t->argument[1] == F_SETLKW || t->argument[1] == F_OFD_SETLKW));
}

static bool takes_path(int call)
{
    const struct call_info *info = call_info(call);
    const bool has_directory = info && KIND_OF(info->argument[0]) == KIND_FD;
    return info && KIND_OF(info->argument[has_directory]) == KIND_PATH && call != SYS_execve && call != SYS_execveat;
}

/* Threads also read from pipes, terminals and sockets, and wait there when all is well. */
static bool uses_file(const struct collector *c, const struct store_process *p, const struct thread_call *t)
{
    const bool reads = t->call == SYS_read || t->call == SYS_readv || t->call == SYS_pread64 || t->call == SYS_preadv;
    const bool resizes = t->call == SYS_ftruncate || t->call == SYS_fallocate;
    const struct flow_file *file = reads || resizes ? flow_lookup(c->flow, p->number, t->argument[0]).file : NULL;
    return file && !files_is_fifo(c, file) && files_is_data(c, map_text_key(files_path(file)));
}

/* A program does not expect these calls to take long, whichever of its threads makes them. */
static bool is_stuck(const struct collector *c, const struct store_process *p, const struct thread_call *t)
{
    if (call_syncs(t->call)) /* A sync that returned has a record of its own. */
        return t->phase == CALL_BEGUN;
    return t->call == SYS_connect || takes_path(t->call) || is_lock(t) || call_puts_to(t->call) == 0 ||
           uses_file(c, p, t);
}

/* Threads wait in these calls when all is well. A process with one thread does nothing else meanwhile. */
static bool is_wait(int call)
{
    return call == SYS_read || call == SYS_readv || call == SYS_recvfrom || call == SYS_recvmsg || call == SYS_futex ||
           call == SYS_nanosleep || call == SYS_clock_nanosleep || call == SYS_wait4;
}

/* A wrapper script or a helper process beside a server waits all the time. */
static bool stands_for_life(const struct collector *c, const struct store_process *p, int call)
{
    const struct process_state *state = collector_state(c, p);
    return state->listens || (!state->life->listens && call != SYS_wait4);
}

/* ---- records ---- */

/* The slot of the path, or else the least used one. */
static struct synced_file *synced_slot(struct process_calls *calls, uint64_t key)
{
    struct synced_file *least = calls->synced;
    for (struct synced_file *f = calls->synced; f < calls->synced + SYNCED_SLOTS; f++) {
        if (f->key == key)
            return f;
        if (f->syncs < least->syncs)
            least = f;
    }
    return least;
}

static void see_sync(struct collector *c, struct process_calls *calls, const struct trace_event *event)
{
    const bool has_descriptor = event->call != SYS_msync && event->call != SYS_sync;
    const struct flow_file *file =
        has_descriptor ? flow_lookup(c->flow, event->process, event->argument[0]).file : NULL;
    if (!file)
        return;
    const uint64_t key = map_text_key(files_path(file));
    struct synced_file *f = synced_slot(calls, key);
    *f = (struct synced_file){key, f->key == key ? f->syncs + 1 : 1};
}

static void target_describe(struct collector *c, const struct store_process *p, const struct thread_call *t,
                            struct incident *i)
{
    const struct call_info *info = call_info(t->call);
    if (t->target || !info || KIND_OF(info->argument[0]) != KIND_FD) {
        text_copy(t->target ? t->target : "", i->text, sizeof i->text);
        i->target = t->call == SYS_connect ? INCIDENT_ON_CONNECTION : INCIDENT_ON_FILE;
        return;
    }

    const struct flow_target target = flow_lookup(c->flow, p->number, t->argument[0]);
    if (target.file)
        text_copy(files_path(target.file), i->text, sizeof i->text);
    const int standard = flow_output(c->flow, p->number, t->argument[0]);
    if (standard)
        text_copy(standard == 1 ? "standard output" : "standard error", i->detail, sizeof i->detail);

    if (is_lock(t)) {
        i->target = INCIDENT_ON_LOCK;
        i->other = collector_holder(c, p, t->argument[0], FLOW_HOLDS_LOCK);
    } else if (target.is_pipe || (target.file && files_is_fifo(c, target.file))) {
        i->target = INCIDENT_ON_PIPE;
        i->other = collector_holder(c, p, t->argument[0], FLOW_HOLDS_OTHER_END);
    } else if (target.end && target.end->connection) {
        const struct flow_end *peer = target.end->connection->end[!target.end->side];
        i->target = INCIDENT_ON_CONNECTION;
        i->other = peer ? collector_process(c, peer->opened.process) : NULL;
        flow_address_text(&target.end->peer, i->text, sizeof i->text);
    } else if (!target.file) {
        text_copy(i->detail, i->text, sizeof i->text);
    }
}

static void block_add(struct collector *c, const struct store_process *p, const struct thread_call *t, uint64_t until,
                      uint64_t now)
{
    const uint64_t duration = now > t->at.time ? now - t->at.time : 0;
    if (duration < STUCK_SHORTEST)
        return;
    const bool is_alone = collector_state(c, p)->calls->threads == 1 && stands_for_life(c, p, t->call);
    if (!is_stuck(c, p, t) && !(is_wait(t->call) && is_alone && duration >= WAIT_SHORTEST))
        return;

    struct incident *i = records_add(c, INCIDENT_BLOCKED, p, &t->at);
    i->call = t->call;
    i->until = until;
    i->shape = (uint64_t)t->call;
    target_describe(c, p, t, i);

    const uint64_t key = map_text_key(i->text);
    const struct synced_file *synced = synced_slot(collector_state(c, p)->calls, key);
    i->syncs = synced->key == key ? synced->syncs : 0;
}

static char *target_of(const struct collector *c, const struct trace_event *event)
{
    const struct call_info *info = call_info(event->call);
    if (event->call == SYS_connect) {
        char address[FLOW_ADDRESS_MAX];
        network_address_text(event->input[1], address);
        return xstrdup(address);
    }
    if (info && KIND_OF(info->argument[0]) == KIND_PATH)
        return flow_lookup_path(c->flow, event->process, AT_FDCWD, event->input[0]);
    if (info && KIND_OF(info->argument[0]) == KIND_FD && KIND_OF(info->argument[1]) == KIND_PATH)
        return flow_lookup_path(c->flow, event->process, (int32_t)event->argument[0], event->input[1]);
    return NULL;
}

static uint64_t limit_of(const struct trace_event *event)
{
    const struct call_limit limit = call_limit(event->call, event->argument);
    const struct trace_bytes time = event->input[limit.argument];
    if (limit.form == CALL_LIMIT_MS && (int32_t)event->argument[limit.argument] >= 0)
        return MILLISECONDS((uint32_t)event->argument[limit.argument]);
    if (limit.form == CALL_LIMIT_TIME && time.data && time.length == 2 * sizeof(uint64_t))
        return MILLISECONDS(1000) * MIN(le64(time.data), INT32_MAX) + le32(time.data + sizeof(uint64_t));
    return NO_LIMIT;
}

/* A stalled write to a file has its stamp before its result. No socket is full with less than a page in it. */
static bool ends_without_stamp(const struct collector *c, const struct trace_event *send)
{
    const struct flow_target target = flow_lookup(c->flow, send->process, send->argument[0]);
    if (target.file)
        return !files_is_fifo(c, target.file) && !text_starts(files_path(target.file), "/dev/");
    if (!target.end || !target.end->connection || !send->input[1].length)
        return false;
    const struct flow_end *peer = target.end->connection->end[!target.end->side];
    return peer && target.end->offset[FLOW_SENT] + send->input[1].length <= peer->offset[FLOW_RECEIVED] + PIPE_BUF;
}

/* A pipe holds at least PIPE_BUF bytes, so a write that leaves no more in it has not waited. */
bool blocked_see_parcel(void *context, const struct flow_parcel *parcel)
{
    struct collector *c = context;
    const struct store_process *p = collector_process(c, parcel->at.process);
    struct process_calls *calls = p ? collector_state(c, p)->calls : NULL;
    if (!parcel->channel)
        return false;

    int64_t *unread = map_get(&c->unread, parcel->channel);
    if (!unread) {
        unread = xcalloc(1, sizeof *unread);
        map_put(&c->unread, parcel->channel, unread);
    }
    *unread += parcel->way == FLOW_SENT ? (int64_t)parcel->data.length : -(int64_t)parcel->data.length;
    if (parcel->way == FLOW_SENT && calls && parcel->at.thread < calls->threads)
        calls->thread[parcel->at.thread].is_over = *unread <= PIPE_BUF;
    return true;
}

static void call_begin(const struct collector *c, struct thread_call *t, const struct trace_event *event)
{
    const bool names_target = event->call == SYS_connect || takes_path(event->call);
    free(t->target);
    t->target = names_target ? target_of(c, event) : NULL;
    t->call = event->call;
    t->at = flow_at(event);
    t->limit = limit_of(event);
    t->is_over = call_puts_to(event->call) == 0 && ends_without_stamp(c, event);
    memcpy(t->argument, event->argument, sizeof t->argument);
}

/* ---- events ---- */

/* A send has the time at which it began, and any other call the time at which it returned. */
static void see_return(struct collector *c, const struct store_process *p, struct thread_call *t,
                       const struct trace_event *event)
{
    t->was_entered = t->phase == CALL_BEGUN && t->call == event->call;
    t->phase = CALL_DONE;
    const bool sends = call_puts_to(event->call) == 0;
    const bool waits = call_waits(event->call, event->argument) != CALL_WAITS_NOT;
    const bool is_late = !t->has_waited && event->time >= t->known + STUCK_SHORTEST;
    if (!t->was_entered && waits && !sends && is_late) {
        call_begin(c, t, event);
        t->at.time = t->known;
        block_add(c, p, t, event->time, event->time);
    } else if (t->was_entered && !sends) {
        block_add(c, p, t, event->time, event->time);
    }

    if (sends && !t->was_entered)
        call_begin(c, t, event);
    if (sends)
        t->phase = CALL_SENT;
    t->has_waited |= waits;
}

/* With one thread, only the stamp that follows shows that a send has blocked. Sockets seldom block then. */
static void see_after_send(struct collector *c, const struct store_process *p, struct thread_call *t,
                           const struct trace_event *event)
{
    const uint64_t end = t->is_over ? t->known : event->time;
    t->phase = CALL_DONE;
    if (end < t->at.time + STUCK_SHORTEST || (!t->was_entered && event->code != TRACE_TIME))
        return;

    const struct flow_target target = flow_lookup(c->flow, p->number, t->argument[0]);
    if (t->was_entered || target.is_pipe || (target.file && files_is_fifo(c, target.file))) {
        block_add(c, p, t, end, end);
        t->known = end;
    }
}

static void see_thread(struct collector *c, const struct store_process *p, struct thread_call *t,
                       const struct trace_event *event)
{
    if (t->phase == CALL_SENT)
        see_after_send(c, p, t, event);

    if (event->code == TRACE_TIME) {
        t->has_waited = false;
        return;
    }
    if (event->code >= 0 && event->complete) {
        t->has_written |= event->result > 0 && call_puts_to(event->call) >= 0;
        see_return(c, p, t, event);
    } else if (event->call >= 0) {
        call_begin(c, t, event);
        t->phase = CALL_BEGUN;
    } else if (event->code == TRACE_CLOCK && t->phase == CALL_DONE) {
        t->has_waited &= event->time == t->known;
    }
    t->known = event->time;
}

/* A busy thread is interrupted too. It writes its results in between, and that ends a series. */
static void see_interrupt(struct collector *c, const struct store_process *p, struct thread_call *t,
                          const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    const uint64_t key = records_key(c, INCIDENT_INTERRUPTED, p, event->thread);
    struct incident *series = t->has_written ? records_find(c, key) : NULL;
    if (series && series->last.time >= series->at.time + WAIT_SHORTEST) {
        records_close(c, key, at.time);
    } else if (series) { /* Many short series would push the long ones out. */
        series->at = series->last = at;
        series->count = 0;
    }
    records_fold(c, INCIDENT_INTERRUPTED, p, key, &at);
    t->has_written = false;
}

static uint64_t shortest_begun_limit(const struct process_calls *calls)
{
    uint64_t shortest = NO_LIMIT;
    for (const struct thread_call *t = calls->thread; t < calls->thread + calls->threads; t++) {
        if (t->phase == CALL_BEGUN && t->limit)
            shortest = MIN(shortest, t->limit);
    }
    return shortest;
}

/* A process without events may be idle. It stood still if it got SIGSTOP, or one of its waits should have ended
 * meanwhile. Some waits are recorded when they begin, and others only when they end. */
static void see_stillness(struct collector *c, const struct store_process *p, struct process_calls *calls,
                          const struct trace_event *event)
{
    uint64_t limit = NO_LIMIT;
    if (calls->threads > 1 && event->time >= calls->latest.time + LATE_SHORTEST) {
        calls->quiet = calls->latest;
        calls->quiet_until = event->time;
        const uint64_t stopped = collector_state(c, p)->stopped;
        const bool was_stopped = stopped && stopped + STOP_DELAY >= calls->quiet.time;
        limit = was_stopped ? MAX(stopped, calls->quiet.time) - calls->quiet.time + 1 : shortest_begun_limit(calls);
    } else if (calls->quiet_until && event->code >= 0 && calls->thread[event->thread].known <= calls->quiet.time) {
        limit = limit_of(event);
    }
    calls->latest = flow_at(event);

    if (limit && calls->quiet_until && limit < (calls->quiet_until - calls->quiet.time) / 2) {
        records_add(c, INCIDENT_STILL, p, &calls->quiet)->until = calls->quiet_until;
        calls->quiet_until = 0;
    }
}

/* Only user time counts, if the program has asked for both. The kernel's time may be work for a slow call. */
static bool processor_time_read(const struct trace_event *event, struct processor_time *out)
{
    const struct trace_bytes usage = event->output[1];
    const bool is_clock = event->code == SYS_clock_gettime;
    const int32_t which = (int32_t)event->argument[0];
    const bool is_own = is_clock ? which == CLOCK_PROCESS_CPUTIME_ID || which == CLOCK_THREAD_CPUTIME_ID
                                 : event->code == SYS_getrusage && which >= 0;
    if (!is_own || !usage.data || usage.length < 2 * sizeof(uint64_t))
        return false;
    const uint64_t fraction = le32(usage.data + sizeof(uint64_t));
    *out = (struct processor_time){
        .source = is_clock ? which : -1 - (int64_t)which,
        .time = event->time,
        .used = MILLISECONDS(1000) * le32(usage.data) + (is_clock ? fraction : fraction * 1000),
    };
    return true;
}

/* A gap alone may be a busy machine. Between two readings, the time outside the gap cannot account for more processor
 * time than its own length, because the recorder runs one thread at a time. */
static void see_processor_time(struct collector *c, const struct store_process *p, struct process_calls *calls,
                               const struct trace_event *event)
{
    struct processor_time *before = &calls->thread[event->thread].used;
    if (before->time && calls->latest.thread == event->thread &&
        event->time > calls->latest.time + before->gap_length) {
        before->gap = calls->latest;
        before->gap_length = event->time - calls->latest.time;
    }

    struct processor_time now;
    if (!processor_time_read(event, &now) || (before->time && now.source != before->source))
        return;
    const uint64_t gap = before->gap_length;
    const uint64_t outside = now.time - MIN(now.time, before->time + gap);
    const uint64_t inside = now.used - MIN(now.used, before->used + outside);
    if (gap >= STUCK_SHORTEST && 2 * inside >= gap && collector_is_server(c, p)) {
        struct incident *i = records_add(c, INCIDENT_BLOCKED, p, &before->gap);
        i->call = NO_CALL;
        i->shape = (uint64_t)NO_CALL;
        i->until = before->gap.time + gap;
        i->duration = MIN(inside, gap);
    }
    *before = now;
}

void blocked_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    struct process_state *state = collector_state(c, p);
    if (!state->calls)
        state->calls = xcalloc(1, sizeof *state->calls);
    struct process_calls *calls = state->calls;
    calls->next = event->sequence + 1;
    if (event->code == TRACE_SWITCH || event->thread >= THREADS_MOST)
        return;

    while (calls->threads <= event->thread)
        *ARRAY_ADD(calls->thread, calls->threads) = (struct thread_call){.known = event->time};
    if (calls->running != event->thread && calls->thread[calls->running].phase == CALL_SENT)
        calls->thread[calls->running].is_over = true; /* A thread gives way only in its next call. */
    calls->running = event->thread;
    see_processor_time(c, p, calls, event);
    see_stillness(c, p, calls, event);
    see_thread(c, p, &calls->thread[event->thread], event);

    if (event->code >= 0 && event->complete && event->result >= 0 && call_syncs(event->call))
        see_sync(c, calls, event);
    else if (event->code == TRACE_INTERRUPTED && collector_is_server(c, p))
        see_interrupt(c, p, &calls->thread[event->thread], event);
}

/* ---- the end of the pass ---- */

/* A call, or the time that it took, is recorded when it returns. That may be after the reading has stopped. A stream
 * that ends says nothing: a call that never returns may have no record. */
static void look_ahead(struct collector *c, struct store *s, const struct store_process *p, struct thread_call *t)
{
    struct trace_event event = {.code = TRACE_TIME};
    const uint64_t next = collector_state(c, p)->calls->next;
    struct stream *st = next < p->events ? stream_open(s, p->number, NULL) : NULL;
    int more = st ? stream_seek(st, next, NULL) : 0;
    while (more > 0 && event.code == TRACE_TIME && (more = stream_next(st, &event, NULL)) > 0 &&
           event.code != TRACE_SWITCH)
        see_thread(c, p, t, &event);
    stream_close(st);
}

static void process_finish(struct collector *c, struct store *s, const struct store_process *p, uint64_t end)
{
    const struct process_state *state = collector_state(c, p);
    const struct life *life = state->life;
    const bool has_next_program = life->main != p && life->main->same_pid && !p->forked;
    const bool is_gone = state->has_exited || life->is_faulted || (life->is_replaced && !life->signal.number);
    if (is_gone || has_next_program || collector_has_died(c, p))
        return;

    struct process_calls *calls = state->calls;
    const uint64_t until = life->signal.number ? life->signal.at.time : INCIDENT_NEVER;
    end = until < end ? until : end;
    struct thread_call *running = calls->threads ? &calls->thread[calls->running] : NULL;
    if (running && state->listens && running->phase != CALL_BEGUN)
        look_ahead(c, s, p, running);
    for (const struct thread_call *t = calls->thread; t < calls->thread + calls->threads; t++) {
        if (t->phase == CALL_BEGUN)
            block_add(c, p, t, until, end);
    }
}

void blocked_finish(struct collector *c, struct store *s, uint64_t end)
{
    for (const struct store_process *p = c->process; p < c->process + c->processes; p++) {
        struct process_calls *calls = collector_state(c, p)->calls;
        if (!calls)
            continue;
        process_finish(c, s, p, end);
        for (size_t i = 0; i < calls->threads; i++)
            free(calls->thread[i].target);
        free(calls->thread);
        free(calls);
    }
    map_free(&c->unread);
}
