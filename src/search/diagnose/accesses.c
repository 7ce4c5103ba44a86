#include "diagnose/accesses.h"

#include <stdlib.h>

#include "trace/operand.h"
#include "program/owner.h"
#include "util/alloc.h"
#include "util/text.h"

#define ACCESSES_MOST 1500
#define G_SIZE 1024       /* Every function of Go reads its runtime.g. */
#define NEAR_STACK 0x4000 /* bytes around a thread's stack pointer */
#define OBJECT_GUESS 256  /* bytes of an object that Go has just allocated */
#define OBJECTS_MOST 256
#define CODE_NEAR 0x100000 /* Code this close to a line of the program is linked into it. */

struct follower {
    struct inspector *inspector;
    const struct lines *lines;
    struct accesses *out;
    uint64_t task;
    uint64_t object[OBJECTS_MOST];
    size_t objects;
};

uint64_t access_value(const struct access *a, struct inspector *in)
{
    uint64_t value = 0;
    tracer_read(in->tracer, a->address, &value, a->size);
    return value;
}

struct tracer_point access_watchpoint(const struct access *a, enum tracer_point_kind kind)
{
    return (struct tracer_point){kind, a->address % a->size ? 1 : a->size, a->address};
}

void accesses_fini(struct accesses *a)
{
    free(a->access);
    *a = (struct accesses){0};
}

/* ---- which code is followed ---- */

static bool is_followed(const struct follower *f, uint64_t address)
{
    static const char *const containers[] = {"runtime.map",
                                             "internal/runtime/maps.",
                                             "runtime.chansend",
                                             "runtime.chanrecv",
                                             "runtime.selectnb",
                                             "runtime.selectgo",
                                             "runtime.closechan",
                                             "runtime.chanlen",
                                             "sync/atomic.",
                                             "sync.(*Map)",
                                             "container/",
                                             "slices.",
                                             "maps.",
                                             "bytes.(*Buffer)",
                                             NULL};
    if (f->inspector->go) {
        const char *name = inspector_go_name(f->inspector, address);
        const enum code_owner owner = go_function_owner(f->inspector->go, name);
        const bool is_own = *name && owner != CODE_RUNTIME && !function_carries_calls(owner, name);
        return is_own || text_starts_any(name, containers);
    }

    /* The libraries of C++ and Rust are mostly compiled into the program. */
    const struct line *line = lines_at(f->lines, address + CODE_NEAR);
    return line && line->address + CODE_NEAR > address;
}

static bool allocates(const struct inspector *in, uint64_t address)
{
    static const char *const allocators[] = {"runtime.newobject", "runtime.mallocgc", "runtime.make",
                                             "runtime.growslice", NULL};
    return text_starts_any(inspector_go_name(in, address), allocators);
}

/* ---- one instruction ---- */

static bool is_goroutines_own(struct inspector *in, uint64_t address)
{
    const uint64_t g = inspector_register(in, REGISTER_G);
    return address - g < G_SIZE || (address >= inspector_word(in, g) && address < inspector_word(in, g + 8));
}

static bool is_private(const struct follower *f, uint64_t address)
{
    for (size_t i = 0; i < f->objects; i++)
        if (address - f->object[i] < OBJECT_GUESS)
            return true;
    return !f->inspector->go &&
           address + NEAR_STACK - inspector_register(f->inspector, TRACER_SP) < 2 * (uint64_t)NEAR_STACK;
}

/* Returns the index of the access. */
static size_t access_note(struct follower *f, uint64_t address, unsigned size, bool is_store)
{
    struct accesses *out = f->out;
    for (size_t i = out->count; i--;)
        if (out->access[i].address == address)
            return i;

    struct access *a = ARRAY_ADD(out->access, out->count);
    *a = (struct access){.address = address,
                         .size = size,
                         .is_read = !is_store,
                         .is_private = is_private(f, address),
                         .time = inspector_now(f->inspector),
                         .event = f->inspector->stop->event};
    a->before = a->after = access_value(a, f->inspector);
    inspector_trace(f->inspector, false, &a->first);
    return out->count - 1;
}

static bool step(struct follower *f)
{
    struct inspector *in = f->inspector;
    const struct tracer_stop *stop = in->stop;
    const uint64_t event = stop->event;
    uint8_t code[OPERAND_CODE] = {0};
    struct operand operand;
    size_t index[2];
    size_t parts = 0;
    tracer_read(in->tracer, stop->registers.value[TRACER_PC], code, sizeof code);
    if (operand_find(code, stop->registers.value, &operand) && !(in->go && is_goroutines_own(in, operand.address)))
        for (; parts * 8 < operand.size; parts++)
            index[parts] =
                access_note(f, operand.address + 8 * parts, operand.size < 8 ? operand.size : 8, operand.is_store);

    if (!inspector_step(in))
        return false;
    if (stop->event != event) /* Other tasks may have run. */
        return true;
    for (size_t i = 0; i < parts; i++) {
        struct access *a = &f->out->access[index[i]];
        const uint64_t value = access_value(a, in);
        if (value != a->after && !a->change.depth) {
            inspector_trace(in, true, &a->change);
            a->change_event = event;
        }
        a->after = value;
    }
    return true;
}

/* The task is at the first instruction of a function that is not followed. */
static bool call_skip(struct follower *f, uint64_t until)
{
    struct inspector *in = f->inspector;
    const bool is_allocation = allocates(in, inspector_pc(in));
    const uint64_t back = inspector_word(in, inspector_register(in, TRACER_SP));
    if (!is_followed(f, back) || !inspector_run_to(in, f->task, back, until))
        return false;
    if (is_allocation && f->objects < OBJECTS_MOST)
        f->object[f->objects++] = inspector_register(in, REGISTER_AX);
    return true;
}

void accesses_follow(struct accesses *a, struct review *review, const struct accesses_limit *limit)
{
    struct inspector *in = review->in;
    struct follower f = {.inspector = in, .lines = review->lines, .out = a, .task = inspector_task(in)};
    *a = (struct accesses){0};
    inspector_keep_points(in, 0);

    const uint64_t until =
        limit->event < inspector_event_at(in, limit->time) ? limit->event : inspector_event_at(in, limit->time);
    for (unsigned i = 0; i < limit->instructions && a->count < ACCESSES_MOST; i++) {
        const uint64_t address = inspector_pc(in);
        const bool is_over = in->stop->event > until || inspector_task(in) != f.task;
        if (is_over || (i && limit->ends_at && limit->ends_at(limit->context, address)))
            return;
        if (!(is_followed(&f, address) ? step(&f) : call_skip(&f, until)))
            return;
    }
}
