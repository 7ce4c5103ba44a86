/* Calls a function of a Go program inside a replay. The recording has no events for that call, so whatever would cause
 * one is replaced by a stub. The caller undoes the call afterwards, with cursor_return. */
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "states/cursor.h"
#include "util/alloc.h"
#include "util/bytes.h"

#define WRITE_ARGUMENTS 4 /* words: a receiver and a slice */
#define RESULTS_MOST 3
#define ITAB_TYPE 8
#define ITAB_METHODS 24
#define OUTPUT_MOST ((uint64_t)STATES_MEBIBYTES_MOST << 20)

struct stub_point {
    uint64_t entry;
    unsigned arguments, results;
    bool needs_nil_receiver;
};

/* No other goroutine runs, and the call is undone, so a lock that is taken can be ignored. */
static const struct {
    const char *name;
    unsigned arguments, results;
} stubs[] = {
    {"time.Now", 0, 3},
    {"time.Since", 3, 1},
    {"runtime.nanotime", 0, 1},
    {"runtime.nanotime1", 0, 1},
    {"runtime.gcStart", 0, 0},
    {"runtime.gcAssistAlloc", 0, 0},
    {"runtime.wakep", 0, 0},
    {"os.(*File).Write", WRITE_ARGUMENTS, 3},
    {"sync.(*Mutex).lockSlow", 1, 0},
    {"sync.(*Mutex).unlockSlow", 2, 0},
    {"internal/sync.(*Mutex).lockSlow", 1, 0},
    {"internal/sync.(*Mutex).unlockSlow", 2, 0},
    {"sync.(*RWMutex).Lock", 1, 0},
    {"sync.(*RWMutex).Unlock", 1, 0},
    {"sync.(*RWMutex).rUnlockSlow", 2, 0},
    {"sync.runtime_SemacquireMutex", 3, 0},
    {"sync.runtime_SemacquireRWMutexR", 3, 0},
};

static void stub_add(struct injection *call, struct stub_point stub)
{
    if (stub.entry)
        *ARRAY_ADD(call->stub, call->stubs) = stub;
    inspector_break(call->cursor->in, stub.entry);
}

void injection_init(struct injection *call, struct cursor *c)
{
    *call = (struct injection){c, inspector_task(c->in), inspector_pc(c->in), .watchpoints = c->in->points};
    inspector_break(c->in, call->returns_to);
    inspector_break(c->in, inspector_go_entry(c->in, "runtime.gopanic"));
    for (size_t i = 0; i < sizeof stubs / sizeof *stubs; i++)
        stub_add(call, (struct stub_point){inspector_go_entry(c->in, stubs[i].name), stubs[i].arguments,
                                           stubs[i].results, false});
}

void injection_fini(struct injection *call)
{
    free(call->stub);
}

void injection_stub(struct injection *call, uint64_t entry, unsigned arguments, unsigned results)
{
    stub_add(call, (struct stub_point){entry, arguments, results, true});
}

static void injection_output(struct injection *call, uint64_t address, uint64_t length)
{
    uint8_t *bytes = length && length < OUTPUT_MOST ? xmalloc(length) : NULL;
    const bool is_read = bytes && reader_read(&call->cursor->reader, address, bytes, length);
    if (is_read)
        call->digest = XXH3_64bits_withSeed(bytes, length, call->digest);
    if (is_read && call->output)
        buffer_add(call->output, bytes, length);
    call->bytes += length;
    free(bytes);
}

/* The garbage collector reads everything. */
static void reads_note(struct injection *call)
{
    const char *function = inspector_go_name(call->cursor->in, inspector_pc(call->cursor->in));
    if (!strncmp(function, "runtime.scan", 12) || strstr(function, "Barrier"))
        return;
    for (size_t i = 0; i < call->watchpoints; i++)
        call->is_read[i] |= inspector_has_hit(call->cursor->in, i);
}

void injection_reader(struct injection *call, uint64_t entry)
{
    call->read = entry;
    inspector_break(call->cursor->in, entry);
}

/* The address of io.EOF is not known. So an empty reader of Go's library returns it, whose zeros replace code that has
 * run for the last time. */
static void end_of_file_return(struct cursor *c, uint64_t stack)
{
    static const char *const readers[] = {"bytes.(*Reader).Read", "io.(*LimitedReader).Read", "strings.(*Reader).Read"};
    static const uint64_t zeros[5];
    const uint64_t empty = inspector_go_entry(c->in, "runtime.rt0_go");
    uint64_t read = 0;
    for (size_t i = 0; !read && i < sizeof readers / sizeof *readers; i++)
        read = inspector_go_entry(c->in, readers[i]);
    cursor_write(c, empty, zeros, sizeof zeros);
    inspector_jump(c->in, read ? read : inspector_go_entry(c->in, "runtime.gopanic"), stack, stack + 8, &empty, 1);
}

static void read_run(struct injection *call)
{
    struct cursor *c = call->cursor;
    const uint64_t stack = inspector_register(c->in, TRACER_SP);
    const uint64_t left = call->output->length - call->consumed;
    const uint64_t result[RESULTS_MOST] = {inspector_argument(c->in, 2) < left ? inspector_argument(c->in, 2) : left};
    if (!left) {
        end_of_file_return(c, stack);
        return;
    }
    cursor_write(c, inspector_argument(c->in, 1), call->output->data + call->consumed, *result);
    call->consumed += *result;
    inspector_jump(c->in, inspector_return_address(c->in), stack + 8, stack + UINT64_C(8) * (1 + WRITE_ARGUMENTS),
                   result, RESULTS_MOST);
}

static void stub_run(struct injection *call)
{
    struct cursor *c = call->cursor;
    const struct stub_point *stub = NULL;
    for (size_t i = 0; i < call->stubs; i++) {
        const struct stub_point *s = &call->stub[i];
        if (s->entry == inspector_pc(c->in) && (!s->needs_nil_receiver || !inspector_argument(c->in, 0)))
            stub = s;
    }
    if (!stub)
        return;

    const uint64_t stack = inspector_register(c->in, TRACER_SP) + 8;
    uint64_t result[RESULTS_MOST] = {0};
    if (stub->results == RESULTS_MOST && stub->arguments) /* Write or WriteString */
        result[0] = inspector_argument(c->in, 2);
    if (stub->needs_nil_receiver && result[0])
        injection_output(call, inspector_argument(c->in, 1), result[0]);
    inspector_jump(c->in, inspector_return_address(c->in), stack, stack + UINT64_C(8) * stub->arguments, result,
                   stub->results);
}

bool injection_call(struct injection *call, uint64_t entry, const uint64_t *argument, size_t arguments)
{
    struct cursor *c = call->cursor;
    const uint64_t stack = inspector_register(c->in, TRACER_SP);
    const uint64_t panic = inspector_go_entry(c->in, "runtime.gopanic");
    cursor_write(c, stack - 8, &call->returns_to, sizeof call->returns_to);
    inspector_jump(c->in, entry, stack - 8, stack, argument, arguments);
    while (cursor_move(c)) {
        if (inspector_pc(c->in) == call->returns_to && inspector_task(c->in) == call->task)
            return true;
        reads_note(call);
        call->has_panicked = inspector_pc(c->in) == panic;
        if (call->has_panicked)
            break;
        if (inspector_pc(c->in) == call->read && !inspector_argument(c->in, 0))
            read_run(call);
        else
            stub_run(call);
    }
    return false;
}

/* ---- interfaces ---- */

static uint64_t itab_search(const struct go_types *types, const char *interface, const char *method)
{
    const struct go_program *go = types->program;
    const struct go_range range = types->range;
    const uint8_t *bytes = go_bytes(go, range.start, range.size);
    for (uint64_t at = -range.start % 8; bytes && at + ITAB_METHODS + 8 <= range.size; at += 8) {
        const uint64_t type = le64(bytes + at) + go->bias;
        const uint64_t first = le64(bytes + at + ITAB_METHODS) + go->bias;
        const bool has_types =
            type - range.start < range.size && le64(bytes + at + ITAB_TYPE) + go->bias - range.start < range.size;
        struct pclntab_function f;
        struct go_type read;
        if (has_types && pclntab_find(&go->table, first, &f) && f.entry == first && go_type_read(types, type, &read) &&
            !strcmp(read.name, interface) && !strncmp(pclntab_name(&go->table, &f), method, strlen(method)))
            return range.start + at;
    }
    return 0;
}

uint64_t cursor_itab(struct cursor *c, const char *interface, const char *method)
{
    struct binary *b = c->binary;
    const uint64_t key = map_text_key(interface) + map_text_key(method);
    if (!map_get(&b->itabs, key)) /* The lowest bit marks it as known. */
        map_put(&b->itabs, key, (void *)(uintptr_t)(itab_search(&b->program->types.go, interface, method) | 1));
    return (uintptr_t)map_get(&b->itabs, key) - 1;
}

uint64_t cursor_method(struct cursor *c, uint64_t itab, unsigned i)
{
    return inspector_word(c->in, itab + ITAB_METHODS + UINT64_C(8) * i);
}
