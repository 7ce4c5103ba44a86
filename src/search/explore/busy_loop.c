#include "explore/busy_loop.h"

#include <stdio.h>
#include <stdlib.h>

#include "probe/apply.h"
#include "program/owner.h"
#include "simulate/simulate.h"
#include "trace/preemption.h"
#include "util/alloc.h"
#include "util/text.h"

#define SLEEP "0.005" /* seconds: much less than a heartbeat */
#define WAITS_LEAST 16
#define INLINED_MOST 16
#define LOOP_TEXT 256

struct loop {
    uint64_t function;
    const char *file;
    unsigned first_line, waits;
};

struct waits {
    uint64_t *address;
    size_t count;
    unsigned most;
    bool has_go;
    char *out;
    size_t size;
};

static void waits_read(struct store *run, uint32_t process, struct waits *w)
{
    struct trace_event event;
    struct stream *stream = stream_open(run, process, NULL);
    uint64_t address = 0;
    while (stream && stream_next(stream, &event, NULL) > 0) {
        if (address && event.code == TRACE_HOLD && event.field[0] == HOLD_SPIN)
            *ARRAY_ADD(w->address, w->count) = address;
        address = event.code == TRACE_INTERRUPTED ? (uint64_t)event.field[INTERRUPTED_PC] : 0;
    }
    stream_close(stream);
}

/* The line in the function that has the address, outside all inlined calls. A function's first line takes no sleep. */
static bool line_find(const struct go_program *go, uint64_t address, struct loop *out)
{
    struct pclntab_function f;
    struct go_scope scope = {.caller = address};
    unsigned entry_line;
    if (!pclntab_find(&go->table, address, &f) || !pclntab_line(&go->table, &f, f.entry, &entry_line))
        return false;
    for (int i = 0; i < INLINED_MOST && scope.caller; i++) {
        if (!go_scope(go, scope.caller, &scope))
            return false;
    }
    *out = (struct loop){f.entry, scope.file, scope.line, 1};
    return scope.file && scope.line > entry_line && program_owner(go, scope.file, scope.function) == CODE_PROJECT;
}

/* The first line of a loop comes before the lock that it takes. */
static bool program_look(void *context, struct program *p)
{
    struct waits *w = context;
    struct loop *loop = NULL, seen;
    size_t loops = 0;
    w->has_go |= p->go != NULL;
    for (size_t i = 0; p->go && i < w->count; i++) {
        if (!line_find(p->go, w->address[i], &seen))
            continue;
        size_t k = 0;
        while (k < loops && loop[k].function != seen.function)
            k++;
        if (k == loops)
            *ARRAY_ADD(loop, loops) = seen;
        loop[k].waits++;
        loop[k].first_line = seen.first_line < loop[k].first_line ? seen.first_line : loop[k].first_line;
    }
    for (size_t k = 0; k < loops; k++) {
        if (loop[k].waits <= w->most)
            continue;
        w->most = loop[k].waits;
        snprintf(w->out, w->size, "sleep %s:%u every " SLEEP "\n", text_base_name(loop[k].file), loop[k].first_line);
    }
    free(loop);
    return true;
}

bool busy_loop_step(struct store *run, char *out, size_t size)
{
    const struct store_process *process = NULL;
    struct waits w = {.most = WAITS_LEAST, .out = out, .size = size};
    size_t processes = 0;
    char loop[LOOP_TEXT];
    const bool has_loop = store_fact(run, SIMULATE_LOOP_FACT, loop, sizeof loop);
    if (!store_processes(run, &process, &processes, NULL))
        return false;
    for (size_t i = 0; i < processes; i++) {
        w.count = 0;
        waits_read(run, process[i].number, &w);
        if (w.count || (has_loop && !w.has_go))
            probe_programs_each(&(struct probe_request){run, &process[i], .processes = 1}, program_look, &w, NULL);
    }
    free(w.address);
    if (w.most > WAITS_LEAST)
        return true;

    /* Most instructions of a loop may be in the runtime, as with a select. */
    if (!w.has_go || !has_loop)
        return false;
    snprintf(out, size, "sleep %.*s every " SLEEP "\n", (int)strcspn(loop, " "), loop);
    return true;
}

bool busy_loop_words(struct store *run, char *out, size_t size)
{
    char loop[LOOP_TEXT];
    char *function = store_fact(run, SIMULATE_LOOP_FACT, loop, sizeof loop) ? strchr(loop, ' ') : NULL;
    if (!function)
        return false;
    *function++ = 0;
    snprintf(out, size, "it was stopped while %s (%s) ran without blocking, which slows a simulation down",
             text_base_name(function), loop);
    return true;
}

void busy_loop_note(const char *steps, char place[SCHEDULE_PLACE])
{
    struct plan plan;
    if (!plan_read(&plan, steps, &(struct drd_error){0}))
        return;
    const struct plan_step *sleep = plan_find(&plan, PLAN_SLEEP);
    if (sleep)
        text_copy(sleep->words, place, SCHEDULE_PLACE);
    plan_fini(&plan);
}

void busy_loop_print(const char *place, FILE *out)
{
    if (!*place)
        return;
    fputs("A goroutine spins at ", out);
    text_plain(place, out);
    fputs(", so DRD added a sleep to its loop.\n", out);
}
