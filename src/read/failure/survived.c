/* Servers log errors and stack traces all the time, and go on. Those do not name the failure of a run. */
#include "failure/internal.h"

#include <signal.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "log/problem.h"
#include "util/text.h"
#include "util/units.h"

#define LAST_WORDS (5 * SECOND) /* in which a process may shut down after its reason to exit */
#define WEIGHT_WARNED 8         /* below an exception that was logged as an error */
#define WEIGHT_SURVIVED 11      /* below a last line of the command that sounds wrong */
#define WEIGHT_UNNAMED 50       /* below any failed check */

static bool is_own_failure(int status)
{
    if (status == -1 || !WIFEXITED(status))
        return trace_is_crash(status);
    const int signal = WEXITSTATUS(status) - SIGNALLED;
    return WEXITSTATUS(status) && signal != SIGTERM && signal != SIGINT && signal != SIGKILL;
}

struct said_writer survived_writer(const struct endings *n, size_t which)
{
    const struct store_process *p = &n->process[which];
    const struct store_process *first = p;
    while (first && first->same_pid && first->parent && first->parent < first->number)
        first = store_process_find(n->process, n->count, first->parent);

    struct said_writer writer = {.is_node = !store_process_is_helper(p), .is_command = first && !first->parent};
    if (is_own_failure(n->status[which])) /* The end of an idle process is that of its last event. */
        writer.survived_until = p->end - MIN(p->end, LAST_WORDS);
    else
        writer.survived_until = UINT64_MAX;
    return writer;
}

/* While all lines begin with "[main] ", the name of a thread is taken for the name of a writer. */
static const char *previous_line(const struct said *w, const struct voice *v)
{
    const struct voice *latest = v;
    for (const struct voice *other = w->voice; v->lines == 1 && other < w->voice + w->voices; other++) {
        if (other != v && (latest == v || other->used > latest->used))
            latest = other;
    }
    return latest->previous;
}

bool survived_follows_log(const struct said *w, const struct voice *v, int output)
{
    if (v->harmless_at[output] && v->harmless_at[output] + 1 == v->lines)
        return true;
    struct problem untimed; /* "[main] WARN org.a.Server - text" */
    problem_read(previous_line(w, v), &untimed);
    return untimed.is_log && (untimed.level < PROBLEM_ERROR || w->from.time < w->from.writer.survived_until);
}

static int weight_of_logged(const struct said *w, const struct said_failure *f, bool is_survived)
{
    if (is_survived)
        return 0;
    /* A client may log its progress, print a stack trace and exit. */
    return w->from.writer.is_node || f->order <= w->logged ? WEIGHT_WARNED : f->weight;
}

/* A panic or a sanitizer's report is a bug even if its process goes on. */
static int weight_of(const struct said *w, const struct said_failure *f)
{
    const struct said_writer *writer = &w->from.writer;
    const enum failure_kind kind = f->item.kind;
    const bool is_survived = f->time < writer->survived_until;
    if (f->is_logged)
        return weight_of_logged(w, f, is_survived);
    if (!is_survived || kind == FAILURE_PANIC || kind == FAILURE_SANITIZER)
        return f->weight;
    if (writer->is_node && f->weight == WEIGHT_CAUGHT && kind != FAILURE_LAST_LINE)
        return 0;

    const bool is_running_on = writer->survived_until == UINT64_MAX;
    if (writer->is_command || (kind == FAILURE_ASSERTION && !f->is_of_thread))
        return f->weight;
    if (!writer->is_node)
        return f->is_of_thread && is_running_on ? WEIGHT_UNNAMED : f->weight;
    if (kind == FAILURE_LAST_LINE)
        return is_running_on ? 0 : f->weight;
    /* A JVM marks each exception that nobody caught. Python's traceback looks the same in both cases. */
    return f->is_of_thread || text_ends(f->item.file, ".py") ? WEIGHT_SURVIVED : 0;
}

static void demote(struct said *w, struct said_failure *f, int weight)
{
    if (w->choice.is_old || weight >= f->weight)
        return;
    w->choice.demoted = MAX(w->choice.demoted, f->weight);
    f->weight = weight;
    if (!weight)
        found_forget(w, f);
}

/* A runner names the exceptions of its tests, sometimes only after their stacks. */
static bool runs_tests(const struct said *w)
{
    for (const struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        if (f->weight && f->item.process == w->from.process && *f->item.test)
            return true;
    }
    return false;
}

void survived_sweep(struct said *w)
{
    threads_collect(w);
    if (runs_tests(w))
        return;
    for (struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        if (f->weight && f->item.process == w->from.process)
            demote(w, f, weight_of(w, f));
    }
}

/* ---- all processes ---- */

static const struct store_process *node_of(const struct said_failure *f, const struct endings *n)
{
    const struct store_process *p = store_process_find(n->process, n->count, f->item.process);
    return p && !store_process_is_helper(p) ? p : NULL;
}

static bool is_shared(const struct said_failure *f, const struct said_failure *found, size_t count,
                      const struct endings *n)
{
    for (const struct said_failure *other = found; other < found + count; other++) {
        const struct store_process *peer = node_of(other, n);
        if (peer && !text_is(peer->node, node_of(f, n)->node) && text_is(other->item.message, f->item.message))
            return true;
    }
    return false;
}

static uint64_t first_report_time(const struct said_failure *found, size_t count, const struct endings *n)
{
    uint64_t first = UINT64_MAX;
    for (const struct said_failure *f = found; f < found + count; f++) {
        const struct store_process *p = store_process_find(n->process, n->count, f->item.process);
        if (p && store_process_is_helper(p) && f->item.kind == FAILURE_ASSERTION && f->weight >= WEIGHT_TESTS)
            first = MIN(first, f->time);
    }
    return first;
}

void survived_drop_routine(struct said *w, struct said_failure *found, size_t count, const struct endings *n)
{
    const uint64_t reported = first_report_time(found, count, n);
    for (struct said_failure *f = found; f < found + count; f++) {
        const struct store_process *p = node_of(f, n);
        if (!p || *f->item.test || f->item.kind == FAILURE_SANITIZER)
            continue;
        const uint64_t stopped = n->conduct[p - n->process].stopped;
        const bool is_of_teardown = stopped >= reported && f->time >= stopped;
        const bool is_survived = f->weight == WEIGHT_SURVIVED && f->item.kind != FAILURE_LAST_LINE;
        if (is_of_teardown || (is_survived && is_shared(f, found, count, n)))
            demote(w, f, 0);
    }
}
