/* Whether a process that exited with an error had a good reason, and whether it panicked. */
#include "failure/internal.h"

#include <signal.h>
#include <sys/wait.h>

#include "store/fault.h"
#include "util/text.h"
#include "util/units.h"

#define REMOVAL_TO_EXIT (10 * SECOND)
#define GO_PANIC_STATUS 2
#define RUST_PANIC_STATUS 101
#define ESCRIPT_STATUS 127

static void excuse_raise(const struct endings *n, size_t which, enum failure_excuse excuse)
{
    if (excuse > n->conduct[which].excuse)
        n->conduct[which].excuse = excuse;
}

/* A removal lasts until the node is renewed. If it fails, it lasts until the next action. */
static void operator_see(struct endings *n, const struct fault *f, uint64_t time)
{
    const bool removes = f->kind == FAULT_OPERATE && f->value == ACTION_REPLACE;
    n->has_operator = true;
    for (size_t i = 0; i < n->count; i++) {
        if (n->process[i].end <= time)
            continue;
        if (removes && fault_has_name(f->names, n->process[i].node))
            excuse_raise(n, i, EXCUSE_OPERATED);
        else if (n->conduct[i].excuse == EXCUSE_OPERATED)
            n->conduct[i].excuse = EXCUSE_NONE;
    }
}

/* A restart does not repair the files, so the fault also excuses the node's later processes. */
static void fault_see(struct endings *n, const struct trace_event *event)
{
    struct fault f;
    if (!fault_of_event(&f, event, NULL))
        return;
    if (f.kind == FAULT_OPERATE || f.kind == FAULT_RENEW)
        operator_see(n, &f, event->time);
    const bool harms_disk = f.kind == FAULT_DISK && f.disk != FAULT_DISK_WELL && f.disk != FAULT_DISK_SLOW;
    if (f.kind != FAULT_DAMAGE && !(harms_disk && n->has_workload))
        return;

    for (size_t i = 0; i < n->count; i++) {
        if (n->process[i].end >= event->time && fault_has_name(f.names, n->process[i].node))
            excuse_raise(n, i, f.kind == FAULT_DAMAGE ? EXCUSE_DAMAGE : EXCUSE_DISK);
    }
}

/* DRD's model of Raft has no configurations, so only the member's own log shows its removal. */
static bool reports_removal(struct trace_bytes printed)
{
    static const char *const phrases[] = {"removed from the cluster", "removed from cluster", "removed ourself", NULL};
    return text_bytes_have_any(printed.data, printed.length, phrases);
}

static void stop_see(const struct endings *n, size_t which, uint64_t time)
{
    excuse_raise(n, which, n->has_operator ? EXCUSE_OPERATED : EXCUSE_STOPPED);
    if (!n->conduct[which].stopped)
        n->conduct[which].stopped = time;
}

void conduct_see(struct endings *n, size_t which, const struct trace_event *event, struct trace_bytes printed)
{
    if (event->code == TRACE_FAULT)
        fault_see(n, event);
    else if (event->code == TRACE_SIGNAL && (event->field[0] == SIGTERM || event->field[0] == SIGINT))
        stop_see(n, which, event->time);
    else if (printed.length && event->time + REMOVAL_TO_EXIT >= n->process[which].end && reports_removal(printed))
        excuse_raise(n, which, EXCUSE_REMOVED);
}

/* Go does not catch the panic of a test: the whole program dies of it. */
bool failure_is_caught_by_runner(const struct failure_item *item, int status)
{
    if (!*item->test || item->has_test_by_thread || status == -1 || !WIFEXITED(status))
        return false;
    return item->kind == FAILURE_EXCEPTION || (item->kind == FAILURE_PANIC && WEXITSTATUS(status) == RUST_PANIC_STATUS);
}

/* A server may log a panic or an exception that it has caught. Its exit status tells the two apart. */
static bool is_fatal(const struct endings *n, size_t which, const struct said_failure *f)
{
    const struct failure_item *item = &f->item;
    const int status = n->status[which];
    if (status == -1 || !WIFEXITED(status))
        return false;
    if (failure_is_caught_by_runner(item, status) && !n->is_as_before)
        return false;
    if (item->kind == FAILURE_PANIC || item->kind == FAILURE_ABORT)
        return WEXITSTATUS(status) == GO_PANIC_STATUS || WEXITSTATUS(status) == RUST_PANIC_STATUS;
    if (n->conduct[which].excuse)
        return false;
    if (n->is_as_before)
        return item->kind == FAILURE_EXCEPTION && WEXITSTATUS(status) == 1;

    const bool is_thrown_assertion = item->kind == FAILURE_ASSERTION && f->has_frames && !*item->test;
    const bool is_runtime_status = WEXITSTATUS(status) == 1 || WEXITSTATUS(status) == ESCRIPT_STATUS;
    return (item->kind == FAILURE_EXCEPTION || is_thrown_assertion) && is_runtime_status;
}

void conduct_see_failures(const struct endings *n, const struct said_failure *found, size_t count)
{
    for (const struct said_failure *f = found; f < found + count; f++) {
        const struct store_process *p = f->weight ? store_process_find(n->process, n->count, f->item.process) : NULL;
        if (p && is_fatal(n, (size_t)(p - n->process), f))
            n->conduct[p - n->process].has_panicked = true;
    }
}
