#include "failure/deaths.h"

#include <assert.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "failure/internal.h"
#include "store/connection.h"
#include "store/workload_index.h"
#include "trace/numbers.h"
#include "util/text.h"

/* DRD, a terminal or a supervisor ends a run with these. */
static bool is_stop_signal(int signal)
{
    return signal == SIGTERM || signal == SIGKILL || signal == SIGINT || signal == SIGHUP || signal == SIGQUIT;
}

/* ---- events ---- */

void deaths_see_connection(struct death *d, const struct trace_event *event)
{
    d->listens |= event->field[CONNECTION_ROLE] == CONNECTION_LISTENING;
    d->has_accepted |= event->field[CONNECTION_ROLE] == CONNECTION_ACCEPTED;
}

void deaths_see_wait(const struct endings *n, size_t parent, size_t child, const struct trace_event *event)
{
    struct death *d = &n->conduct[child].death;
    if (d->reaper || n->conduct[parent].stopped)
        return;
    d->reaper = &n->process[parent];
    d->reaped_event = event->sequence;
    d->reaped_time = event->time;
    d->was_awaited = !(event->argument[event->call == SYS_wait4 ? 2 : 3] & WNOHANG);
}

/* The simulator gives a restarted node its old pid. */
static bool is_other_life(const struct endings *n, const struct store_process *p, uint64_t time)
{
    for (const struct store_process *q = n->process; q < n->process + n->count; q++) {
        if (q->pid != p->pid || q->host != p->host || strcmp(q->node, p->node) != 0)
            continue;
        if (q->incarnation > p->incarnation && q->start < time)
            return true;
        if (q->incarnation < p->incarnation && p->start > time)
            return true;
    }
    return false;
}

void deaths_see_signal(const struct endings *n, size_t sender, size_t target, uint64_t signal_bit,
                       const struct trace_event *event)
{
    const struct store_process *p = &n->process[target];
    struct death *d = &n->conduct[target].death;
    if (sender == target) {
        d->raised |= n->conduct[target].stopped ? 0 : signal_bit;
        return;
    }
    const bool was_reaped = d->reaper == &n->process[sender] && d->reaped_event < event->sequence;
    if (d->requested & signal_bit || was_reaped || p->pid == n->process[sender].pid)
        return;
    if (is_other_life(n, p, event->time))
        return;
    d->requested |= signal_bit;
    if (!d->asked && is_stop_signal(__builtin_ffsll((long long)signal_bit)))
        d->asked = event->time;
}

static bool descends_from(const struct endings *n, const struct store_process *p, const struct store_process *ancestor)
{
    while (p && p != ancestor)
        p = store_process_find(n->process, (size_t)(p - n->process), p->parent);
    return p != NULL;
}

static bool has_child(const struct endings *n, const struct store_process *parent)
{
    for (const struct store_process *p = parent + 1; p < n->process + n->count; p++) {
        if (p->parent == parent->number)
            return true;
    }
    return false;
}

/* The run shows a group only if the sender has made it. A node that kills its own group has crashed, unless it only
 * wraps other processes. */
void deaths_see_group_kill(const struct endings *n, size_t sender)
{
    struct death *own = &n->conduct[sender].death;
    if (own->listens || (deaths_is_server(n, sender) && !has_child(n, &n->process[sender])))
        return;

    own->has_killed_group = true;
    for (size_t i = 0; i < n->count; i++) {
        const struct store_process *p = &n->process[i];
        const bool may_be_member = !own->leads_group || descends_from(n, p, &n->process[sender]);
        n->conduct[i].death.is_in_killed_group |= may_be_member && p->host == n->process[sender].host;
    }
}

static bool is_killed_with_group(const struct endings *n, size_t which)
{
    assert(which < n->count);
    const struct death *d = &n->conduct[which].death;
    if (!d->is_in_killed_group || d->has_killed_group || !d->reaper)
        return d->is_in_killed_group;

    /* A process that was reaped by a victim of that signal had died before it. */
    const size_t reaper = (size_t)(d->reaper - n->process);
    const bool has_survived = n->status[reaper] != SIGKILL && n->status[reaper] != -1;
    return has_survived || !n->conduct[reaper].death.is_in_killed_group;
}

/* ---- signals ---- */

/* The simulator kills the command itself after a broken promise. */
static bool was_interrupted(const struct failure_ending *command, bool is_simulated)
{
    const int signal = command->status - (command->end == FAILURE_END_SIGNAL ? 0 : SIGNALLED);
    if (command->end == FAILURE_END_UNKNOWN || signal == SIGKILL)
        return !is_simulated;
    return command->end == FAILURE_END_TIMEOUT || is_stop_signal(signal);
}

/* A wrapper such as timeout(1) repeats the death of its child. */
static bool follows_child(const struct endings *n, size_t which)
{
    for (size_t i = which + 1; i < n->count && !n->conduct[which].death.listens; i++) {
        const bool is_child = n->conduct[i].death.reaper == &n->process[which];
        if (is_child && WIFSIGNALED(n->status[i]))
            return true;
    }
    return false;
}

/* The simulator stores a signal in a process's row only if it did not send that signal, and SIGKILL only if no other
 * process did. The recorder sends its signals after the command's end. */
static bool is_unsent(const struct endings *n, size_t which, const struct failure_ending *command, bool is_simulated)
{
    const struct store_process *p = &n->process[which];
    const struct death *d = &n->conduct[which].death;
    const int signal = WTERMSIG(n->status[which]);
    const uint64_t bit = UINT64_C(1) << (signal - 1);
    const bool is_command = p->number == command->process && !(n->begins_with_node && !store_process_is_helper(p));
    if (is_command || follows_child(n, which))
        return false;
    if (n->conduct[which].stopped && !(d->raised & bit))
        return false;
    const bool precedes_timeout = p->has_ended_early && command->end == FAILURE_END_TIMEOUT;
    if (is_stop_signal(signal) && was_interrupted(command, is_simulated) && !precedes_timeout)
        return false;
    if (is_simulated)
        return p->status != -1 && (signal == SIGKILL || !(d->requested & bit));
    if (d->requested & bit)
        return false;
    if (p->is_unwaited && d->asked && p->end + SLACK_NS >= d->asked)
        return false; /* A cleanup stops one node, and the next one dies of SIGPIPE before it gets its own signal. */
    if (p->has_ended_early)
        return !p->is_unwaited || p->parent; /* The signals of an unrecorded parent are not in the run. */

    const struct store_process *test = store_process_find(n->process, n->count, command->process);
    if (!test || p->host) /* A merged run has the end of only one of its commands. */
        return false;
    if (is_stop_signal(signal))
        return d->reaper && d->reaped_time <= test->end;
    return d->reaper == test || p->end < test->end;
}

/* A server without DRD_NODE gets another name at each start, so only its program shows that it is back. */
static bool is_restart(const struct store_process *p, const struct death *d, const struct store_process *later)
{
    if (!store_process_is_helper(p))
        return text_is(later->node, p->node) && later->incarnation > p->incarnation;
    const uint64_t died = d->reaper ? d->reaped_time : p->end;
    return later > p && later->start >= died && later->exe && p->exe && text_is(later->exe, p->exe);
}

static bool is_restarted(const struct endings *n, size_t which)
{
    for (const struct store_process *q = n->process; q < n->process + n->count; q++) {
        if (is_restart(&n->process[which], &n->conduct[which].death, q))
            return true;
    }
    return false;
}

/* DRD's own workloads set no failpoint, and restart any node. */
static bool is_failpoint(const struct endings *n, size_t which)
{
    if (WTERMSIG(n->status[which]) != SIGKILL)
        return false;
    for (const struct store_process *q = n->process; q < n->process + n->count; q++) {
        if (workload_is_own_process(q))
            return false;
    }
    return is_restarted(n, which);
}

/* A fault of its own, such as SIGSEGV or abort(). */
static bool has_crashed(const struct endings *n, size_t which)
{
    const int status = n->status[which];
    return trace_is_crash(status) && !(n->sent[which] >> (WTERMSIG(status) - 1) & 1);
}

static void crash_tell(const struct endings *n, struct failure *f)
{
    const struct store_process *first = NULL;
    for (size_t i = 0; i < n->count; i++) {
        if (has_crashed(n, i) && (!first || n->process[i].end < first->end))
            first = &n->process[i];
    }
    f->crash = (struct failure_ending){.process = 0};
    if (first)
        f->crash = (struct failure_ending){FAILURE_END_SIGNAL, WTERMSIG(n->status[first - n->process]), first->number,
                                           MAX(first->events, 1) - 1};
}

/* All later code takes this process for one that was still running when the recording ended. */
static void status_hide(const struct endings *n, size_t which, bool is_late)
{
    struct death *d = &n->conduct[which].death;
    assert(n->status[which] > 0);
    d->hidden_status = n->status[which];
    d->is_late = is_late;
    d->is_unsent = d->is_unplanned = d->has_given_up = false;
    n->status[which] = -1;
}

/* A test that never asks how its node ended leaves it to die in any way, once it has begun to clean up. */
static void unwaited_classify(const struct endings *n, size_t which, const struct failure_ending *command)
{
    const struct store_process *p = &n->process[which];
    const struct store_process *test = store_process_find(n->process, n->count, command->process);
    const bool follows_test = !p->has_ended_early && test && command->end == FAILURE_END_EXIT && p->end > test->end;
    const bool is_unplanned = has_crashed(n, which) || n->conduct[which].death.is_unplanned;
    if (!is_unplanned || p->has_ended_late || follows_test || n->conduct[which].stopped)
        status_hide(n, which, is_unplanned);
}

void deaths_classify(const struct endings *n, struct store *s, struct failure *f)
{
    const bool is_simulated = store_fact(s, "seed", NULL, 0);
    for (size_t i = 0; i < n->count; i++) { /* An earlier call had seen fewer events. */
        struct death *d = &n->conduct[i].death;
        n->status[i] = d->hidden_status ?: n->status[i];
        d->hidden_status = 0;
        d->is_late = false;
    }
    for (size_t i = 0; i < n->count; i++) {
        struct death *d = &n->conduct[i].death;
        const int status = n->status[i];
        const bool is_ambiguous = status != -1 && WIFSIGNALED(status) && !trace_is_crash(status);
        d->is_unsent = is_ambiguous && WTERMSIG(status) < NSIG && is_unsent(n, i, &f->command, is_simulated);
        const bool has_died_with_group = status == SIGKILL && is_killed_with_group(n, i);
        d->is_unplanned = d->is_unsent && !has_died_with_group && !is_failpoint(n, i);
        if (n->process[i].is_unwaited && !d->reaper && status > 0 && !(has_died_with_group && d->is_unsent))
            unwaited_classify(n, i, &f->command);
    }
    crash_tell(n, f);
}

/* ---- exceptions, and deaths after the failure ---- */

/* A C program may print "Error: ..." and exit with 1 too, but it prints no stack. */
static bool has_uncaught(const struct endings *n, size_t which, const struct said_failure *found, size_t count)
{
    for (const struct said_failure *f = found; n->conduct[which].has_panicked && f < found + count; f++) {
        const bool is_thrown = f->item.kind == FAILURE_EXCEPTION || f->item.kind == FAILURE_ASSERTION;
        const bool has_format = f->item.kind == FAILURE_EXCEPTION && (f->item.line || f->weight >= WEIGHT_RUNTIME);
        const bool is_exception = has_format || (is_thrown && f->has_frames);
        const bool is_by_runtime = is_exception || f->item.kind == FAILURE_PANIC || f->item.kind == FAILURE_ABORT;
        if (f->weight && f->item.process == n->process[which].number && is_by_runtime)
            return true;
    }
    return false;
}

/* A test runs a client in the foreground, and also a server that must refuse to start: it waits for that process alone,
 * and then continues. */
static bool is_in_foreground(const struct endings *n, size_t which, const struct failure_ending *command)
{
    const struct death *d = &n->conduct[which].death;
    const struct store_process *first = &n->process[which];
    if (!d->reaper || !d->was_awaited || text_is(d->reaper->node, first->node))
        return false;

    while (first->same_pid && store_process_find(n->process, (size_t)(first - n->process), first->parent))
        first = store_process_find(n->process, n->count, first->parent);
    for (const struct store_process *next = first + 1; next < n->process + n->count; next++) {
        if (next->parent == d->reaper->number)
            return next->start >= d->reaped_time;
    }
    for (size_t i = 0; i < n->count; i++) {
        const struct death *other = &n->conduct[i].death;
        if (other->reaper == d->reaper && other->reaped_event > d->reaped_event && !other->asked)
            return false;
    }
    return command->end == FAILURE_END_EXIT;
}

/* ns: when a test last reported a failed check; UINT64_MAX: never. */
static uint64_t last_report_time(const struct endings *n, const struct said_failure *found, size_t count)
{
    uint64_t last = 0;
    for (const struct said_failure *f = found; f < found + count; f++) {
        const struct store_process *p = store_process_find(n->process, n->count, f->item.process);
        const bool is_check = f->item.kind == FAILURE_ASSERTION && f->weight >= WEIGHT_TESTS;
        if (is_check && p && store_process_is_helper(p) && n->status[p - n->process] != 0)
            last = MAX(last, f->time);
    }
    return last ?: UINT64_MAX;
}

/* A node may be slow to exit after its last words. */
static uint64_t death_begin(const struct store_process *p, const struct said_failure *found, size_t count)
{
    uint64_t begin = p->end;
    for (const struct said_failure *f = found; f < found + count; f++) {
        if (f->item.process == p->number && f->weight > WEIGHT_CAUGHT && f->item.kind != FAILURE_LAST_LINE)
            begin = MIN(begin, f->time);
    }
    return begin;
}

/* A test that hangs after a failed check has gone on, so a later crash may be why it hangs. */
static bool is_late(const struct endings *n, size_t which, const struct failure_ending *command, uint64_t begin,
                    uint64_t reported)
{
    const uint64_t stopped = n->conduct[which].stopped;
    const bool has_exited = command->end == FAILURE_END_EXIT && !was_interrupted(command, false);
    if (has_exited && begin - MIN(begin, SLACK_NS) > reported)
        return true;
    const bool has_failed_before = n->process[which].has_ended_late || (has_exited && stopped >= reported);
    const bool is_in_cleanup = has_failed_before && stopped && begin >= stopped;
    return is_in_cleanup && (has_exited || command->end == FAILURE_END_TIMEOUT);
}

void deaths_see_failures(const struct endings *n, struct failure *f, struct said_failure *found, size_t count)
{
    if (n->is_as_before || !n->count)
        return;

    const uint64_t reported = last_report_time(n, found, count);
    for (size_t i = 0; i < n->count; i++) {
        const struct store_process *p = &n->process[i];
        struct death *d = &n->conduct[i].death;
        d->is_uncaught = has_uncaught(n, i, found, count);
        const bool may_be_failure = d->is_uncaught && f->failed && !d->is_late;
        d->has_given_up = may_be_failure && !is_restarted(n, i) && !is_in_foreground(n, i, &f->command);
        const bool has_died = has_crashed(n, i) || d->is_unplanned || d->has_given_up;
        const bool may_be_late = f->failed && !n->has_workload && !store_process_is_helper(p);
        if (has_died && may_be_late && is_late(n, i, &f->command, death_begin(p, found, count), reported))
            status_hide(n, i, true);
        for (struct said_failure *words = found; d->is_late && words < found + count; words++) {
            if (words->item.process == p->number && words->item.kind != FAILURE_SANITIZER)
                words->weight = 0;
        }
    }
    crash_tell(n, f);
}

bool deaths_is_server(const struct endings *n, size_t which)
{
    const struct store_process *p = &n->process[which];
    return p->number && (!store_process_is_helper(p) || n->conduct[which].death.listens);
}

bool deaths_have_panic(const struct endings *n)
{
    for (size_t i = 0; i < n->count; i++) {
        if (n->conduct[i].death.is_uncaught && deaths_is_server(n, i))
            return true;
    }
    return false;
}

void deaths_excuse(const struct endings *n)
{
    for (size_t i = 0; i < n->count; i++)
        n->conduct[i].death.is_unplanned = false;
}
