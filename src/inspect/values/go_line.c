#include "values/go_line.h"

#include <stdlib.h>

#include "trace/instruction.h"
#include "util/alloc.h"
#include "util/text.h"

#define INLINED_MOST 64 /* levels; a damaged table may describe a circle */

enum opcode {
    STORE_BYTE = 0x88,
    STORE = 0x89,
    LOAD = 0x8b,
    NOP = 0x90,
    LONG_NOP = SECOND_MAP + 0x1f,
    LOAD_BYTE = SECOND_MAP + 0xb6,
    LOAD_WORD = SECOND_MAP + 0xb7,
};

struct body {
    const struct go_program *go;
    struct go_scope line;
    uint64_t entry, size;
    const uint8_t *code;
    bool *begins_block; /* by offset */
};

static bool blocks_mark(struct body *b)
{
    for (uint64_t at = 0; at < b->size;) {
        const struct instruction i = instruction_read(b->code + at);
        if (!i.length)
            return false;
        at += i.length;
        const uint64_t target = at + (uint64_t)(int64_t)i.distance;
        if (i.flow != FLOW_BRANCH && i.flow != FLOW_JUMP)
            continue;
        b->begins_block[at] = true;
        if (target < b->size)
            b->begins_block[target] = true;
    }
    return true;
}

static bool is_of_line(const struct body *b, uint64_t address, int levels)
{
    struct go_scope scope;
    for (int level = 0; level < levels && go_scope(b->go, address, &scope); level++) {
        if (scope.caller == b->line.caller)
            return scope.line == b->line.line;
        address = scope.caller;
    }
    return false;
}

/* A jump, padding, or a move among registers and the stack. */
static bool is_preparation(const uint8_t *code, const struct instruction *i)
{
    const struct operands o = instruction_operands(code, i);
    switch (i->opcode) {
    case NOP:
    case LONG_NOP: return true;
    case STORE_BYTE:
    case STORE:
    case LOAD:
    case LOAD_BYTE:
    case LOAD_WORD: return o.kind == RM_REGISTER || (o.base == X86_RSP && o.index == X86_NO_REGISTER);
    default: return i->flow == FLOW_JUMP;
    }
}

/* These calls run only while the collector marks, or before a panic. */
static bool is_rare_call(const struct body *b, uint64_t next, const struct instruction *i)
{
    static const char *const names[] = {"runtime.gcWriteBarrier", "runtime.wb", "runtime.panic", NULL};
    struct go_scope callee;
    return i->flow == FLOW_CALL && go_scope(b->go, next + (uint64_t)(int64_t)i->distance, &callee) &&
           text_starts_any(callee.function, names);
}

/* Moves `at` to the next block. Returns the line's start in this block, or 0 if the block does none of its work.
 * `levels` is 1 to leave inlined calls out. */
static uint64_t block_read(const struct body *b, uint64_t *at, int levels)
{
    uint64_t start = 0;
    bool does_work = false;
    bool is_rare = false;
    do {
        const uint64_t address = b->entry + *at;
        const struct instruction i = instruction_read(b->code + *at);
        if (!does_work && is_of_line(b, address, levels)) {
            start = start ?: address;
            does_work = !is_preparation(b->code + *at, &i);
        } else if (!does_work) {
            start = 0;
        }
        is_rare |= is_rare_call(b, address + i.length, &i);
        *at += i.length;
    } while (*at < b->size && !b->begins_block[*at]);
    return does_work && !is_rare ? start : 0;
}

static uint64_t start_choose(const struct body *b, uint64_t address)
{
    uint64_t own = address - b->entry;
    while (own && !b->begins_block[own])
        own--;
    if (block_read(b, &own, 1))
        return address;

    uint64_t start = 0;
    for (uint64_t at = 0; !start && at < b->size;)
        start = block_read(b, &at, INLINED_MOST);
    return start ?: address;
}

uint64_t go_line_start(const struct go_program *go, uint64_t address)
{
#ifndef __x86_64__
    go = NULL;
#endif
    struct pclntab_function f;
    struct body b = {.go = go};
    if (!go || !pclntab_find(&go->table, address, &f) || !go_scope(go, address, &b.line))
        return address;

    struct go_scope head;
    const bool is_head = !b.line.caller && go_scope(go, f.entry, &head) && head.line == b.line.line;
    b.entry = f.entry;
    b.size = f.end - f.entry;
    b.code = go_bytes(go, f.entry, b.size + INSTRUCTION_MOST);
    if (is_head || !b.code) /* The work of a function's first line is its prologue. */
        return address;

    b.begins_block = xcalloc(b.size + INSTRUCTION_MOST, sizeof *b.begins_block);
    const uint64_t start = blocks_mark(&b) ? start_choose(&b, address) : address;
    free(b.begins_block);
    return start;
}
