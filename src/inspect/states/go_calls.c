/* Arguments, results and lines of the goroutine that a cursor has stopped. Source: Go's cmd/compile/abi-internal.md. */
#include <string.h>

#include "program/rust.h"
#include "tracer/tracer_stack.h"
#include "states/cursor.h"
#include "util/bytes.h"
#include "util/text.h"

#define ITAB_TYPE 8
#define ITAB_METHODS 24
#define FRAMES_MOST 64

static const uint8_t argument_registers[CURSOR_ARGUMENTS] = {RAX, RBX, RCX, RDI, RSI, 8, 9, 10, 11};

uint64_t cursor_pc(const struct cursor *c)
{
    return c->stop->registers.value[TRACER_PC];
}

static uint64_t stack_pointer(const struct cursor *c)
{
    return c->stop->registers.value[TRACER_SP];
}

uint64_t cursor_word(struct cursor *c, uint64_t address)
{
    uint64_t word;
    return reader_word(&c->reader, address, &word) ? word : 0;
}

/* Assembly code may use the register that holds the goroutine, but thread-local storage always has it. */
uint64_t cursor_task(struct cursor *c)
{
    if (!c->binary->program->go)
        return c->stop->thread + 1;
    const char *function = c->binary->has_registers ? cursor_function_name(c, cursor_pc(c)) : "";
    if (*function && strncmp(function, "runtime.", 8) != 0)
        return c->stop->registers.value[R14];
    return cursor_word(c, c->stop->registers.thread_pointer - 8);
}

const char *cursor_function_name(const struct cursor *c, uint64_t pc)
{
    const struct go_program *go = c->binary->program->go;
    struct pclntab_function f;
    return go && pclntab_find(&go->table, pc, &f) ? pclntab_name(&go->table, &f) : "";
}

static struct map *names_index(struct binary *b)
{
    const struct go_program *go = b->program->go;
    struct pclntab_function f;
    if (b->functions.count || !go)
        return &b->functions;
    for (uint64_t i = 0; pclntab_function_at(&go->table, i, &f); i++) {
        const char *name = pclntab_name(&go->table, &f);
        const uint64_t key = map_key(name, strlen(name));
        /* A wrapper for assembly code has the same name. */
        if (map_get(&b->functions, key) && !pclntab_lookup(&go->table, name, &f))
            continue;
        map_put(&b->functions, key, (void *)(uintptr_t)f.entry);
    }
    return &b->functions;
}

uint64_t cursor_function(struct cursor *c, const char *name)
{
    return (uintptr_t)map_get(names_index(c->binary), map_key(name, strlen(name)));
}

uint64_t cursor_body(const struct cursor *c, uint64_t entry)
{
    const struct go_program *go = c->binary->program->go;
    struct pclntab_function f;
    return entry && pclntab_find(&go->table, entry, &f) ? pclntab_body(&go->table, &f) : 0;
}

static uint64_t return_address_at(const struct cursor *c)
{
    const struct pclntab *table = &c->binary->program->go->table;
    struct pclntab_function f;
    const int32_t frame = pclntab_find(table, cursor_pc(c), &f) ? pclntab_frame(table, &f, cursor_pc(c)) : 0;
    return stack_pointer(c) + (frame > 0 ? (uint32_t)frame : 0);
}

uint64_t cursor_return_address(struct cursor *c)
{
    return cursor_word(c, return_address_at(c));
}

uint64_t cursor_argument(struct cursor *c, unsigned i)
{
    if (c->binary->has_registers)
        return c->stop->registers.value[argument_registers[i]];
    return cursor_word(c, return_address_at(c) + 8 * (i + UINT64_C(1)));
}

uint64_t cursor_result(struct cursor *c, unsigned arguments, unsigned i)
{
    if (c->binary->has_registers)
        return c->stop->registers.value[argument_registers[i]];
    return cursor_word(c, stack_pointer(c) + UINT64_C(8) * (arguments + i));
}

void cursor_write(struct cursor *c, uint64_t address, const void *from, size_t size)
{
    tracer_write(c->tracer, address, from, size);
    c->is_altered = true;
    c->age++;
    reader_reset(&c->reader);
}

static void registers_set(struct cursor *c, const struct tracer_registers *registers)
{
    uint8_t floats[TRACER_FLOAT_BYTES];
    if (tracer_float_registers(c->tracer, c->stop->tid, floats))
        tracer_set_registers(c->tracer, c->stop->tid, registers, floats);
    c->is_altered = true;
}

void cursor_result_set(struct cursor *c, unsigned arguments, unsigned i, uint64_t word)
{
    struct tracer_registers registers = c->stop->registers;
    registers.value[argument_registers[i]] = word;
    if (c->binary->has_registers)
        registers_set(c, &registers);
    else
        cursor_write(c, stack_pointer(c) + UINT64_C(8) * (arguments + i), &word, sizeof word);
}

void cursor_jump(struct cursor *c, uint64_t pc, uint64_t stack, uint64_t words_at, const uint64_t *word, size_t words)
{
    struct tracer_registers registers = c->stop->registers;
    for (size_t i = 0; c->binary->has_registers && i < words; i++)
        registers.value[argument_registers[i]] = word[i];
    if (!c->binary->has_registers && words)
        cursor_write(c, words_at, word, words * sizeof *word);
    registers.value[TRACER_PC] = pc;
    registers.value[TRACER_SP] = stack;
    registers_set(c, &registers);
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
    const uint64_t key = map_key(interface, strlen(interface)) + map_key(method, strlen(method));
    if (!map_get(&b->itabs, key)) /* The lowest bit marks it as known. */
        map_put(&b->itabs, key, (void *)(uintptr_t)(itab_search(&b->program->types.go, interface, method) | 1));
    return (uintptr_t)map_get(&b->itabs, key) - 1;
}

uint64_t cursor_method(struct cursor *c, uint64_t itab, unsigned i)
{
    return cursor_word(c, itab + ITAB_METHODS + UINT64_C(8) * i);
}

/* ---- lines ---- */

/* A line in a library of containers or ids says nothing about the application. */
static bool is_application(const struct go_scope *scope)
{
    static const char *const libraries[] = {"radix",           "go-memdb", "uuid",          "/ulid",      "/xid",
                                            "/btree",          "bolt.",    "golang.org/x/", "go-metrics", "go-hclog",
                                            "go.uber.org/zap", "protobuf"};
    if (go_library(scope->function) != GO_PROGRAM || !scope->file || strstr(scope->file, "autogenerated"))
        return false;
    for (size_t i = 0; i < sizeof libraries / sizeof *libraries; i++) {
        if (strstr(scope->function, libraries[i]) && strchr(scope->function, '/'))
            return false;
    }
    return strchr(scope->function, '.') != NULL; /* Some of the runtime's assembly has no package. */
}

static bool go_line(struct cursor *c, bool is_after, struct states_line *out)
{
    const struct go_program *go = c->binary->program->go;
    struct go_place at = {cursor_pc(c), stack_pointer(c), c->stop->registers.value[RBP], .here = true};
    for (int depth = 0; depth < FRAMES_MOST && (!depth || go_caller(go, tracer_memory(c->tracer), &at)); depth++) {
        struct go_scope scope;
        for (uint64_t pc = at.pc - (depth || is_after); pc && go_scope(go, pc, &scope); pc = scope.caller) {
            if (!is_application(&scope))
                continue;
            text_copy(scope.function, out->function, sizeof out->function);
            text_copy(scope.file, out->file, sizeof out->file);
            out->line = scope.line;
            return true;
        }
    }
    return false;
}

bool cursor_line(struct cursor *c, bool is_after, struct states_line *out)
{
    *out = (struct states_line){0};
    if (c->binary->program->go)
        return go_line(c, is_after, out);

    struct stack_trace trace;
    const struct stack_frame *frame;
    c->unwinder = c->unwinder ? c->unwinder : tracer_unwinder(c->tracer);
    if (!c->unwinder)
        return false;
    unwinder_trace(c->unwinder, tracer_memory(c->tracer), c->stop->registers.value, &trace);
    trace.pc[0] -= is_after;
    const size_t frames = unwinder_name(c->unwinder, &trace, &frame);
    for (size_t i = 0; i < frames && !out->line; i++) {
        if (!stack_frame_is_own(&frame[i]) || rust_is_runtime(frame[i].frame.function))
            continue;
        text_copy(frame[i].frame.function, out->function, sizeof out->function);
        text_copy(frame[i].frame.file, out->file, sizeof out->file);
        out->line = frame[i].frame.line;
    }
    return out->line != 0;
}
