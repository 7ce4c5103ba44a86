#include "store/process_ends.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "trace/handed.h"
#include "trace/numbers.h"

#define ABORT_EVENTS 10 /* five calls, and the time stamps and switches between them */

/* Returns NULL at the end of the list. */
static struct store_process *listed_take(char **list, struct store_process *process, size_t count)
{
    const uint32_t number = (uint32_t)strtoul(*list, list, 10);
    const struct store_process *p = number ? store_process_find(process, count, number) : NULL;
    return p ? &process[p - process] : NULL;
}

/* The fact has more than an address if the access was to a file, and the signal may then be SIGBUS. */
static bool has_bad_access(struct store *s, const struct store_process *p)
{
    char name[32], text[64];
    snprintf(name, sizeof name, HANDED_FAULT_FACT, p->number);
    return store_fact(s, name, text, sizeof text) && !strchr(text, ' ');
}

/* The abort() of glibc unblocks SIGABRT, and asks for its thread and its pid. The next call never returns. No record
 * names the signal, so an error message must come first. libc keeps that of an assertion in a new mapping. */
static bool ends_in_abort(struct store *s, const struct store_process *p)
{
    static const int32_t ending[] = {SYS_write, SYS_rt_sigprocmask, SYS_gettid, SYS_getpid};
    const size_t length = sizeof ending / sizeof *ending;
    size_t matched = 0;
    struct trace_event event;
    struct stream *st = p->events > ABORT_EVENTS && !p->draft ? stream_open(s, p->number, NULL) : NULL;
    const bool is_open = st && stream_seek(st, p->events - ABORT_EVENTS, NULL) == 1;
    while (is_open && stream_next(st, &event, NULL) == 1) {
        const int32_t call = event.call == SYS_writev ? SYS_write : event.call;
        if (call == SYS_write)
            matched = event.argument[0] == STDERR_FILENO;
        else if (call >= 0 && call != SYS_mmap)
            matched = matched && matched < length && call == ending[matched] ? matched + 1 : 0;
    }
    stream_close(st);
    return matched == length;
}

/* Each look at a stream costs a chunk, and a script has thousands of helpers. */
static void statuses_infer(struct store *s, struct store_process *process, size_t count)
{
    for (struct store_process *p = process; p < process + count; p++) {
        if (!p->number || p->status != -1 || !p->complete || store_process_is_helper(p))
            continue;
        if (has_bad_access(s, p))
            p->status = SIGSEGV;
        else if (ends_in_abort(s, p))
            p->status = SIGABRT;
        p->is_unwaited = p->status != -1;
    }
}

static bool is_command(const struct store_process *process, const struct store_process *p)
{
    while (p && p->same_pid)
        p = store_process_find(process, (size_t)(p - process), p->parent);
    return p && !p->parent;
}

/* The simulator stores no signal with which it ends the run. A wait may show the status too. */
static void simulated_ends_read(struct store_process *process, size_t count)
{
    for (struct store_process *p = process; p < process + count; p++) {
        p->has_ended_early = p->status > 0 && WIFSIGNALED(p->status) && !is_command(process, p);
        p->is_unwaited = p->has_ended_early && store_process_is_helper(p);
    }
}

void process_ends_read(struct store *s, struct store_process *process, size_t count)
{
    struct store_process *p;
    if (!count || process[count - 1].host)
        return;
    if (store_fact(s, "seed", NULL, 0)) {
        simulated_ends_read(process, count);
        return;
    }

    char *unwaited = store_fact_text(s, UNWAITED_FACT);
    for (char *rest = unwaited; (p = listed_take(&rest, process, count));)
        p->is_unwaited = true;
    free(unwaited);
    if (!store_fact(s, SURVIVORS_FACT, NULL, 0)) {
        statuses_infer(s, process, count);
        return;
    }

    char *survivors = store_fact_text(s, SURVIVORS_FACT);
    for (char *rest = survivors; (p = listed_take(&rest, process, count));)
        p->has_ended_late = true;
    free(survivors);
    for (p = process; p < process + count; p++)
        p->has_ended_early = !p->has_ended_late;
}
