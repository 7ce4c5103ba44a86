#include "tracer/tracer_stack.h"

#include <stdlib.h>

#include "replay/session.h"
#include "util/alloc.h"

struct unwinder *tracer_unwinder(struct tracer *t)
{
    const struct tracer_object *mapped;
    size_t count = tracer_objects(t, &mapped);
    struct stack_object *object = xcalloc(count + 1, sizeof *object);
    for (size_t i = 0; i < count; i++)
        object[i] =
            (struct stack_object){xstrdup(mapped[i].path), xstrdup(mapped[i].file), mapped[i].base, mapped[i].id};

    struct unwinder *unwinder = unwinder_create(object, count, session_root(tracer_replay(t)));
    for (size_t i = 0; i < count; i++) {
        free(object[i].path);
        free(object[i].file);
    }
    free(object);
    return unwinder;
}

void stack_trace_go(const struct go_program *g, int memory, struct go_place at, struct stack_trace *out)
{
    *out = (struct stack_trace){0};
    do
        out->pc[out->depth++] = at.pc - !at.here;
    while (out->depth < STACK_TRACE_DEPTH && go_caller(g, memory, &at));
}

bool stack_frame_is_own(const struct stack_frame *f)
{
    return !f->carries && f->owner != CODE_RUNTIME && f->owner != CODE_GENERATED;
}
