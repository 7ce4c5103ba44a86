/* Finds where a Go program failed: the call of t.Fatal or t.Error, or the panic. Go's own table is enough for that. */
#include <string.h>

#include "debugger/debugger.h"
#include "program/owner.h"
#include "util/text.h"

#define FRAMES_MOST 64
#define DWARF_FRAME_POINTER (TRACER_SP == 7 ? 6 : 29)
#define DWARF_LINK (TRACER_SP == 7 ? TRACER_PC : 30)
#define PROLOGUE_MOST 12 /* instructions */
#define PANIC "runtime.gopanic"

static const char *const assertions[] = {"testing.(*common).Fatal", "testing.(*common).Fatalf",
                                         "testing.(*common).Error", "testing.(*common).Errorf"};
#define ASSERTIONS (sizeof assertions / sizeof *assertions)

/* Innermost first, with inlined calls. */
static size_t stack_read(struct debugger *d, struct go_scope frame[FRAMES_MOST])
{
    const uint64_t *r = tracer_stopped(d->tracer)->registers.value;
    struct go_place at = {r[TRACER_PC], r[TRACER_SP], r[DWARF_FRAME_POINTER], r[DWARF_LINK], true};
    size_t count = 0;
    for (int depth = 0; depth < FRAMES_MOST; depth++) {
        uint64_t pc = at.here ? at.pc : at.pc - 1;
        while (pc && count < FRAMES_MOST && go_scope(d->go, pc, &frame[count]))
            pc = frame[count++].caller;
        if (!go_caller(d->go, tracer_memory(d->tracer), &at))
            break;
    }
    return count;
}

void go_stack_print(struct debugger *d, FILE *out)
{
    struct go_scope frame[FRAMES_MOST];
    const size_t count = stack_read(d, frame);
    for (size_t i = 0; i < count; i++)
        fprintf(out, "  %s  %s  %s:%u\n", i ? "        " : "Go stack", frame[i].function, frame[i].file ?: "?",
                frame[i].line);
}

unsigned go_frame_depth(struct debugger *d, const struct replay_frame *place)
{
    struct go_scope frame[FRAMES_MOST];
    const size_t count = stack_read(d, frame);
    for (size_t i = 0; i < count; i++) {
        if (text_is(frame[i].function, place->function))
            return (unsigned)i;
    }
    return 0;
}

/* Is this hit the failure? Then *depth is the frame of the program's own line. The testing package panics again while
 * it handles a panic, and that is not the place. */
static bool is_failure(struct debugger *d, const struct failure_item *failure, unsigned *depth)
{
    struct go_scope frame[FRAMES_MOST];
    const size_t count = stack_read(d, frame);
    const bool needs_line = failure->line && failure->kind != FAILURE_PANIC;
    size_t found = count;
    for (size_t i = count; i-- > 0;) {
        const bool is_line =
            frame[i].line == failure->line && !strcmp(text_base_name(frame[i].file), text_base_name(failure->file));
        if (needs_line ? is_line : program_owner(d->go, frame[i].file, frame[i].function) != CODE_RUNTIME)
            found = i;
        if (i && failure->kind == FAILURE_PANIC && !strcmp(frame[i].function, PANIC))
            return false;
    }
    *depth = (unsigned)found;
    return found < count;
}

static size_t points_find(const struct debugger *d, bool is_panic, struct tracer_point point[ASSERTIONS])
{
    struct pclntab_function f;
    size_t count = 0;
    for (size_t i = 0; i < (is_panic ? 1 : ASSERTIONS); i++) {
        if (pclntab_lookup(&d->go->table, is_panic ? PANIC : assertions[i], &f))
            point[count++] = (struct tracer_point){TRACER_BREAK, 0, pclntab_body(&d->go->table, &f)};
    }
    return count;
}

/* Steps back from the start of t.Fatal to its call, so that `next` continues in the test. */
static bool return_to_call(struct debugger *d, const struct failure_item *failure, size_t bookmark, struct drd_error *e)
{
    struct pclntab_function called, f;
    const struct tracer_stop *stop = tracer_return(d->tracer, bookmark, e);
    if (!stop || failure->kind == FAILURE_PANIC ||
        !pclntab_find(&d->go->table, stop->registers.value[TRACER_PC], &called))
        return stop != NULL;

    for (int i = 0; i < PROLOGUE_MOST && (stop = tracer_step_back(d->tracer, stop->tid, NULL)); i++) {
        if (pclntab_find(&d->go->table, stop->registers.value[TRACER_PC], &f) && f.entry == called.entry)
            continue;
        unsigned depth;
        if (stop->inexact_event || !is_failure(d, failure, &depth) || depth >= d->failure_frame)
            break;
        d->failure_frame = depth;
        return true;
    }
    return tracer_return(d->tracer, bookmark, e) != NULL;
}

/* A run's first failure is the first call from that line. A later failure, or a panic, is the last call before it. */
bool go_failure_find(struct debugger *d, const struct failure_item *failure, bool is_first, struct drd_error *e)
{
    struct tracer *t = d->tracer;
    struct tracer_point point[ASSERTIONS];
    const bool is_panic = failure->kind == FAILURE_PANIC;
    const bool takes_first = is_first && !is_panic && failure->line;
    const struct tracer_stop *stop = NULL;
    size_t bookmark = 0;
    if (!tracer_set_points(t, point, tracer_hides_shim(t) ? points_find(d, is_panic, point) : 0, e))
        return false;

    while (!(d->is_at_failure && takes_first) && (stop = tracer_continue(t, d->options.event, e)) &&
           stop->reason == TRACER_HIT) {
        unsigned depth;
        if (is_failure(d, failure, &depth)) {
            d->is_at_failure = true;
            d->failure_frame = depth;
            bookmark = tracer_bookmark(t);
        }
    }
    return stop && tracer_set_points(t, NULL, 0, e) && (!d->is_at_failure || return_to_call(d, failure, bookmark, e));
}
