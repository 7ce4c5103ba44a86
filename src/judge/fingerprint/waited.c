#include "fingerprint/waited.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "fingerprint/fingerprint.h"
#include "store/store.h"
#include "trace/calls.h"
#include "trace/numbers.h"
#include "trace/reader.h"
#include "verdict/conclusion.h"

#define LOOP 3               /* a program that was run so often is what a script polls with */
#define RECENT_NS 500000000u /* before the last that the script did */
#define DEEPEST 8            /* programs that run programs */
#define REPEATED 4           /* calls between which the last one came before: a loop may stop anywhere */

/* Ended by whoever ended the command, if at all: nobody has waited for it. */
static bool was_running(const struct store_process *p)
{
    return p->status == -1 ||
           (WIFSIGNALED(p->status) && (WTERMSIG(p->status) == SIGTERM || WTERMSIG(p->status) == SIGKILL));
}

/* The program that `parent` ran in the end, and had not seen to end; NULL: none. Nodes run all the time. */
static const struct store_process *find_child(const struct run *run, const struct store_process *parent)
{
    const struct store_process *last = NULL;
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        if (p->number && p->parent == parent->number && store_process_is_helper(p) && was_running(p))
            last = p;
    }
    return last;
}

/* What a script runs again and again until something comes true: "sleep". */
static const struct store_process *find_loop(const struct run *run, const struct store_process *parent)
{
    const struct store_process *last = NULL;
    unsigned same = 0;
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        if (!p->number || p->parent != parent->number || !store_process_is_helper(p))
            continue;
        same = last && p->exe && last->exe && !strcmp(p->exe, last->exe) ? same + 1 : 1;
        last = p;
    }
    return same >= LOOP && last->start + RECENT_NS > parent->end ? last : NULL;
}

/* Calls that say nothing of what a program does. */
static bool is_noise(int call)
{
    static const int noise[] = {SYS_clock_gettime, SYS_gettimeofday, SYS_time,    SYS_brk,   SYS_mmap,
                                SYS_munmap,        SYS_mprotect,     SYS_madvise, SYS_futex, SYS_rt_sigprocmask,
                                SYS_rt_sigaction,  SYS_getpid,       SYS_gettid};
    for (size_t i = 0; i < sizeof noise / sizeof *noise; i++) {
        if (noise[i] == call)
            return true;
    }
    return false;
}

/* The last call of a program with one thread, after which it was silent. With more threads, or in a loop, another run
 * ends with another call. -1: not known. */
static int last_call(struct store *s, const struct store_process *p)
{
    struct trace_event event;
    int recent[REPEATED] = {-1, -1, -1, -1};
    size_t calls = 0;
    struct stream *st = stream_open(s, p->number, NULL);
    while (st && stream_next(st, &event, NULL) == 1) {
        if (event.thread) {
            calls = 0;
            break;
        }
        if (event.call >= 0 && !is_noise(event.call))
            recent[calls++ % REPEATED] = event.call;
    }
    stream_close(st);
    if (!calls)
        return -1;
    const int last = recent[(calls - 1) % REPEATED];
    for (size_t i = 2; i <= REPEATED && i <= calls; i++) {
        if (recent[(calls - i) % REPEATED] == last)
            return -1;
    }
    return last;
}

void waited_for(const struct run *run, uint32_t command, char *out, size_t size)
{
    char program[48] = "";
    const struct store_process *p = store_process_find(run->process, run->processes, command);
    const struct store_process *loop = NULL;
    *out = '\0';
    for (int depth = 0; p && depth < DEEPEST; depth++) {
        loop = find_loop(run, p);
        const struct store_process *child = loop ? NULL : find_child(run, p);
        if (!child)
            break;
        p = child;
    }
    if (!p)
        return;
    if (loop || p->number != command)
        fingerprint_program(loop ? loop->exe : p->exe, program, sizeof program);
    const int call = loop ? -1 : last_call(run->store, p);
    const struct call_info *info = call >= 0 ? call_info(call) : NULL;
    snprintf(out, size, "%s%s%s", program, *program && info ? " " : "", info ? info->name : "");
}
