/* How the recorded command ended, and which process crashed. */
#include "failure/internal.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "failure/command.h"
#include "store/passed.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define TIMED_OUT 124 /* of drd record --timeout, and of timeout(1) */

void endings_init(struct endings *n, const struct store_process *process, size_t count)
{
    *n = (struct endings){.process = process,
                          .count = count,
                          .status = xcalloc(count + 1, sizeof *n->status),
                          .sent = xcalloc(count + 1, sizeof *n->sent),
                          .conduct = xcalloc(count + 1, sizeof *n->conduct)};
    for (size_t i = 0; i < count; i++)
        n->status[i] = process[i].status;
}

/* A parent may have been recorded before its child was known: then the child's status stands in the wait alone. */
static void see_wait(struct endings *n, size_t parent, const struct trace_event *event)
{
    int64_t pid;
    int status;
    if (!trace_waited(event, &pid, &status))
        return;
    int *last = NULL; /* The last is what the others with its pid became. */
    for (size_t i = 0; i < n->count; i++) {
        const struct store_process *p = &n->process[i];
        if (p->pid != pid || p->host != n->process[parent].host)
            continue;
        if (last && !p->same_pid && p->start > event->time) /* The simulator gives a restarted node its old pid. */
            break;
        last = &n->status[i];
    }
    if (last && *last == -1)
        *last = status;
    if (last)
        deaths_see_wait(n, parent, (size_t)(last - n->status), event);
}

static uint64_t bit(int64_t signal)
{
    return signal > 0 && signal <= 64 ? UINT64_C(1) << (signal - 1) : 0;
}

/* To a process, which may have become another program since; with 0 and below to a group, whose members are not known:
 * it may have gone to any. Times are no help: a sender that never waits has old ones. */
static void see_signal(struct endings *n, size_t sender, int64_t pid, int64_t signal, const struct trace_event *event)
{
    if (!event->complete && pid <= 0 && signal == SIGKILL) {
        deaths_see_group_kill(n, sender);
        return;
    }

    const bool may_abort = trace_is_crash((int)signal); /* which is a process's own doing, and no kill */
    for (size_t i = 0; i < n->count; i++) {
        if (n->process[i].host != n->process[sender].host)
            continue;
        bool is_itself = n->process[i].pid == n->process[sender].pid;
        if ((pid <= 0 || n->process[i].pid == pid) && !(is_itself && may_abort)) {
            n->sent[i] |= bit(signal);
            if (pid > 0 || !is_itself)
                deaths_see_signal(n, sender, i, bit(signal), event);
        }
    }
}

static bool lived(const struct store_process *p, uint64_t time)
{
    return p->start <= time + SLACK_NS && (!p->end || p->end + SLACK_NS >= time);
}

static bool has_name(const struct store_process *p, struct trace_bytes node)
{
    return node.data && text_bytes_are(node.data, node.length, p->node);
}

/* What `drd fault` or a fault model did to a node. The last event of a node that waited may be long before that. */
static void see_fault(struct endings *n, const struct trace_event *event)
{
    struct trace_bytes what = event->field_bytes[0], node = event->field_bytes[2];
    if (!what.data || what.length != 4 || memcmp(what.data, "kill", 4) != 0)
        return;

    uint32_t latest = 0;
    for (const struct store_process *p = n->process; p < n->process + n->count; p++)
        if (has_name(p, node) && p->start <= event->time && p->incarnation > latest)
            latest = p->incarnation;
    for (size_t i = 0; i < n->count; i++) {
        const struct store_process *p = &n->process[i];
        if (has_name(p, node) && (lived(p, event->time) || p->incarnation == latest)) {
            n->sent[i] |= bit(SIGKILL);
            n->conduct[i].death.requested |= bit(SIGKILL);
        }
    }
}

static bool makes_own_group(const struct trace_event *event)
{
    const bool is_setpgid = event->call == SYS_setpgid && !event->argument[0] && !event->argument[1];
    return (is_setpgid || event->call == SYS_setsid) && event->complete && event->result >= 0;
}

void endings_see(struct endings *n, size_t which, const struct trace_event *event)
{
    int64_t pid, signal;
    if (event->code == TRACE_FAULT)
        see_fault(n, event);
    else if (trace_signals(event, &pid, &signal))
        see_signal(n, which, pid, signal, event);
    else if (event->code == TRACE_CONNECTION)
        deaths_see_connection(&n->conduct[which].death, event);
    else if (makes_own_group(event))
        n->conduct[which].death.leads_group = true;
    else
        see_wait(n, which, event);
}

static uint64_t last_event(const struct store_process *p)
{
    return p->events ? p->events - 1 : 0;
}

/* ms on the wall from the recording's start to its end; 0: not known. */
static uint64_t wall_time(struct store *s)
{
    const int64_t started = store_fact_time(s, "started");
    const int64_t ended = store_fact_time(s, "ended");
    return started && ended > started ? (uint64_t)(ended - started) : 0;
}

/* A process that is ended from outside has no event for it: one that hung has done nothing since long. Time in a
 * simulated run is not that on the wall. */
static void tell_duration(struct store *s, struct failure *f)
{
    bool was_ended = f->command.end == FAILURE_END_TIMEOUT || f->command.end == FAILURE_END_SIGNAL;
    if (was_ended && store_fact(s, "world_end", NULL, 0)) {
        char ns[24] = "0"; /* older runs lack the fact */
        store_fact(s, "world_end_ns", ns, sizeof ns);
        f->duration = strtoull(ns, NULL, 10);
        return;
    }

    uint64_t wall = was_ended && !store_fact(s, "seed", NULL, 0) ? wall_time(s) * 1000000 : 0;
    if (f->duration && wall > f->duration)
        f->duration = wall;
}

static void tell_command(const struct endings *n, struct store *s, struct failure *f)
{
    char text[16] = "";
    struct failure_ending *c = &f->command;
    const struct store_process *first = NULL,
                               *p = failure_command(&(struct run){s, n->process, n->count}, n->is_as_before, &first);
    if (p) {
        c->process = p->number;
        c->event = last_event(p);
        f->duration = p->end > first->start ? p->end - first->start : 0;
    }
    /* A plan may end a simulated run before its command does. */
    bool is_known = store_fact(s, "exit_status", text, sizeof text) && !store_fact(s, "cut_short", NULL, 0);
    if (!is_known)
        return;
    const int status = p ? n->status[p - n->process] : -1;
    c->end = FAILURE_END_EXIT;
    c->status = atoi(text);
    f->failed = c->status != 0 || store_fact(s, PASSED_WITH_FAILED_TEST, NULL, 0);
    if (c->status == TIMED_OUT) {
        c->end = FAILURE_END_TIMEOUT;
    } else if (status != -1 && WIFSIGNALED(status) && c->status == SIGNALLED + WTERMSIG(status)) {
        c->end = FAILURE_END_SIGNAL;
        c->status = WTERMSIG(status);
    } else if (status == -1 && c->status > SIGNALLED && c->status < SIGNALLED + SIGRTMAX) {
        c->end = FAILURE_END_SIGNAL; /* the recorder saw it end, and nobody waited for it */
        c->status -= SIGNALLED;
    }
}

void endings_tell(const struct endings *n, struct store *s, struct failure *f)
{
    tell_command(n, s, f);
    tell_duration(s, f);
    deaths_classify(n, s, f);
}

bool endings_are_calm(const struct endings *n, struct store *s)
{
    struct failure f = {0};
    bool is_calm = !n->has_workload; /* Its servers must not even exit unasked. */
    for (size_t i = 0; i < n->count; i++)
        is_calm = is_calm && (!n->process[i].number || (n->status[i] != -1 && WIFEXITED(n->status[i])));
    tell_command(n, s, &f);
    return is_calm && f.command.end == FAILURE_END_EXIT && !f.failed;
}
