/* File system calls that failed, and slow syncs. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "incident/collector.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define SLOW_SYNC MILLISECONDS(100)
#define THREADS_MOST 65536

static bool is_lock_call(const struct trace_event *event)
{
    const bool sets_lock = event->argument[1] == F_SETLK || event->argument[1] == F_OFD_SETLK;
    return event->call == SYS_flock || (event->call == SYS_fcntl && sets_lock);
}

static void add_failure(struct collector *c, int call, int error, const char *path, const struct flow_at *at)
{
    const struct store_process *p = collector_process(c, at->process);
    const bool is_virtual = !strncmp(path, "/proc/", 6) || !strncmp(path, "/sys/", 5) || !strcmp(path, "/dev/tty");
    if (!p || is_virtual)
        return;

    const uint64_t shape = map_pair_key((uint64_t)call, (uint64_t)error);
    struct incident *i = records_fold(c, INCIDENT_CALL_FAILED, p, records_key(c, INCIDENT_CALL_FAILED, p, shape), at);
    i->error = error;
    if (i->count > 1)
        return;
    i->call = call;
    i->shape = shape;
    if (call == SYS_flock)
        i->other = collector_holder(c, p, c->event->argument[0], FLOW_HOLDS_LOCK);
    snprintf(i->text, sizeof i->text, "%s", path);
}

bool incident_is_disk_error(int error)
{
    return error == ENOSPC || error == EIO || error == EDQUOT || error == EROFS || error == EFBIG;
}

void disk_see_failure(void *collector, const struct flow_failure *failure)
{
    const int error = failure->result < 0 ? (int)-failure->result : 0;
    const char *path = failure->file ? files_path(failure->file) : failure->path;
    if (incident_is_disk_error(error))
        add_failure(collector, failure->call, error, path ? path : "", &failure->at);
}

/* Programs look for files that need not exist, so ENOENT counts only when a file was to be created. */
static void see_path_failure(struct collector *c, const struct trace_event *event, bool has_directory, bool creates)
{
    const int error = (int)-event->result;
    const bool is_denied = error == EACCES || error == EPERM || error == EMFILE || error == ENFILE;
    if (!is_denied && !incident_is_disk_error(error) && !(creates && (error == ENOENT || error == ENOTDIR)))
        return;

    const struct flow_at at = flow_at(event);
    const int64_t directory = has_directory ? (int32_t)event->argument[0] : AT_FDCWD;
    char *path = flow_lookup_path(c->flow, event->process, directory, event->input[has_directory]);
    if (path)
        add_failure(c, event->call, error, path, &at);
    free(path);
}

static void see_descriptor_failure(struct collector *c, const struct trace_event *event, int call)
{
    const struct flow_at at = flow_at(event);
    const struct flow_file *file = flow_lookup(c->flow, event->process, event->argument[0]).file;
    add_failure(c, call, (int)-event->result, file ? files_path(file) : "", &at);
}

static void see_failure(struct collector *c, const struct trace_event *event)
{
    const int error = (int)-event->result;
    switch (event->call) {
    case SYS_open: see_path_failure(c, event, false, event->argument[1] & O_CREAT); break;
    case SYS_openat: see_path_failure(c, event, true, event->argument[2] & O_CREAT); break;
    case SYS_mkdir: see_path_failure(c, event, false, false); break;
    case SYS_mkdirat: see_path_failure(c, event, true, false); break;
    case SYS_fallocate:
        if (incident_is_disk_error(error))
            see_descriptor_failure(c, event, event->call);
        break;
    case SYS_fcntl:
    case SYS_flock:
        if (error == EAGAIN && is_lock_call(event))
            see_descriptor_failure(c, event, SYS_flock);
        break;
    case SYS_accept:
    case SYS_accept4:
    case SYS_socket:
        if (error == EMFILE || error == ENFILE)
            add_failure(c, event->call, error, "", &(struct flow_at){event->process, event->sequence, event->time, 0});
        break;
    default: break;
    }
}

void disk_see_sync(struct collector *c, const struct store_process *p, const char *path, uint64_t duration,
                   const struct flow_at *at)
{
    collector_state(c, p)->life->syncs++;
    if (!collector_is_server(c, p))
        return;

    struct incident *longest = &c->longest_sync;
    if (!longest->count || duration > longest->duration) {
        *longest = (struct incident){.kind = INCIDENT_SLOW_SYNC, .process = p, .count = 1, .duration = duration};
        longest->at = longest->last = longest->longest = *at;
        snprintf(longest->text, sizeof longest->text, "%s", path);
    }
    if (duration < SLOW_SYNC)
        return;

    const uint64_t key = records_key(c, INCIDENT_SLOW_SYNC, p, map_text_key(path));
    struct incident *i = records_fold(c, INCIDENT_SLOW_SYNC, p, key, at);
    if (duration <= i->duration)
        return;
    i->duration = duration;
    i->longest = *at;
    snprintf(i->text, sizeof i->text, "%s", path);
}

/* A sync's record is written when it returns, directly after a time stamp. It began at the thread's event before that.
 */
static void see_sync(struct collector *c, const struct store_process *p, const struct thread_clock *clock,
                     const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    const uint64_t begin = clock->is_stamp ? clock->before : clock->latest;
    const bool has_descriptor = event->call != SYS_msync && event->call != SYS_sync;
    const struct flow_file *file = has_descriptor ? flow_lookup(c->flow, p->number, event->argument[0]).file : NULL;
    uint64_t duration = begin && at.time > begin ? at.time - begin : 0;

    /* In a run before 0.3.0, no stamp follows a sleep. The sync then took no longer than its disk was made to take. */
    if (clock->is_stamp ? clock->was_stale : clock->is_stale) {
        const struct incident *slow = faults_of_disk(c, p, FAULT_DISK_SLOW);
        const uint64_t most = slow ? slow->duration : 0;
        duration = duration < most ? duration : most;
    }
    disk_see_sync(c, p, file ? files_path(file) : "", duration, &at);
}

void disk_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    struct process_state *state = collector_state(c, p);
    if (event->code == TRACE_SWITCH || event->thread >= THREADS_MOST)
        return;
    while (state->threads <= event->thread)
        *ARRAY_ADD(state->thread, state->threads) = (struct thread_clock){.latest = 0};

    struct thread_clock *clock = &state->thread[event->thread];
    if (event->code >= 0 && event->complete && event->result < 0)
        see_failure(c, event);
    else if (event->code >= 0 && event->complete && call_syncs(event->call))
        see_sync(c, p, clock, event);

    const bool is_reading = event->code == TRACE_TIME || event->code == TRACE_CLOCK;
    const bool has_slept = event->code >= 0 && call_limit(event->code, event->argument).form != CALL_LIMIT_NONE;
    *clock = (struct thread_clock){.latest = event->time,
                                   .before = clock->latest,
                                   .is_stamp = event->code == TRACE_TIME,
                                   .is_stale = !is_reading && (clock->is_stale || (has_slept && !clock->is_stamp)),
                                   .was_stale = clock->is_stale};
}
