#include "why/not_code.h"

#include <stdlib.h>
#include <string.h>

#include "graph/decoder.h"
#include "util/alloc.h"
#include "util/search.h"

#define GO_ZERO (XMM0 + 15) /* Go keeps this register at 0. */

static size_t bytes_read(void *code, uint64_t address, void *to, size_t size)
{
    return code_read(code, address, to, size);
}

static bool never_returns(void *code, uint64_t address)
{
    const struct code_function *f = code_function_at(code, address);
    return f && f->never_returns;
}

static bool part_decode(struct routine *r, struct decoder *d, struct code *code, const struct code_function *f)
{
    size_t count = 0;
    void *bytes = xmalloc(f->to - f->from);
    struct insn *insn = decoder_read(d, f->from, bytes, code_read(code, f->from, bytes, f->to - f->from), &count);
    free(bytes);
    if (!insn)
        return false;

    r->insn = array_resize(r->insn, r->insns + count, sizeof *insn);
    memcpy(r->insn + r->insns, insn, count * sizeof *insn);
    r->insns += count;
    free(insn);
    if (f->is_part)
        qsort(r->insn, r->insns, sizeof *r->insn, number_order);
    return r->insns > 0;
}

static struct routine *routine_starting(const struct routines *all, uint64_t from)
{
    const size_t i = COUNT_BEFORE(at, all->count, all->routine[at].function->from < from);
    return i < all->count && all->routine[i].function->from == from ? &all->routine[i] : NULL;
}

struct routine *routine_at(const struct routines *all, uint64_t pc)
{
    const struct code_function *f = code_function_at(all->code, pc);
    return f ? routine_starting(all, f->is_part ? f->other_part : f->from) : NULL;
}

static void caller_add(struct routine *callee, uint64_t pc)
{
    for (size_t i = 0; i < callee->callers; i++)
        if (callee->caller[i] == pc)
            return;
    *ARRAY_ADD(callee->caller, callee->callers) = pc;
}

/* Whoever takes a function's address starts a goroutine or a timer with it, or passes it to a library. */
static void calls_list(const struct routines *all, const struct routine *r)
{
    const struct blocks_program program = {bytes_read, never_returns, all->code};
    for (const struct insn *i = r->insn; i < r->insn + r->insns; i++) {
        uint64_t callee = 0;
        if (i->kind == INSN_CALL || i->kind == INSN_JUMP)
            callee = code_callee(all->code, blocks_callee(i, &program));
        else if (i->kind == INSN_ADDRESS && i->base == INSN_NO_REGISTER)
            callee = (uint64_t)i->displacement;
        struct routine *called = callee ? routine_starting(all, callee) : NULL;
        if (called && called != r && i->kind != INSN_ADDRESS)
            called->has_known_call = true;
        if (called && called != r && !(i->kind == INSN_ADDRESS && called->was_called_back))
            caller_add(called, i->pc);
    }
}

/* Only the run shows the calls through pointers and libraries. */
static void seen_calls_list(const struct routines *all, const struct graph *g)
{
    uint32_t *last = xcalloc(g->insns + 1, sizeof *last);
    for (const struct op *op = g->op; op < g->op + g->ops; op++) {
        const uint32_t call = g->op[op->control].insn;
        struct routine *r =
            op->kind == OP_ENTER && last[call] != op->insn ? routine_at(all, g->insn[op->insn].pc) : NULL;
        if (!r)
            continue;
        if (call)
            caller_add(r, g->insn[call].pc);
        r->was_called_back = !code_program(g->code)->go; /* Go makes a closure for each use. */
        r->starts_task |= !op->frame;
        last[call] = op->insn;
    }
    free(last);
}

struct routines *routines_read(const struct graph *g, struct drd_error *e)
{
    struct decoder *d = decoder_open(e);
    bool ok = d != NULL;
    struct routines *all = xmemdup(&(struct routines){.code = g->code}, sizeof *all);
    for (const struct code_function *f = code_followed_after(g->code, 0); f && ok;
         f = code_followed_after(g->code, f->from)) {
        if (f->is_part)
            continue;
        const struct code_function *cold = code_function_at(g->code, f->other_part);
        struct routine *r = ARRAY_ADD(all->routine, all->count);
        *r = (struct routine){.function = f};
        if (!part_decode(r, d, g->code, f) || (cold && !part_decode(r, d, g->code, cold)))
            ok = error_set(e, DRD_EXIT_CANNOT, "cannot decode %s", f->symbol);
    }
    decoder_close(d);
    if (!ok) {
        routines_free(all);
        return NULL;
    }
    seen_calls_list(all, g);
    for (size_t i = 0; i < all->count; i++)
        calls_list(all, &all->routine[i]);
    return all;
}

void routines_free(struct routines *all)
{
    if (!all)
        return;
    for (size_t i = 0; i < all->count; i++) {
        struct routine *r = &all->routine[i];
        for (size_t b = 0; b < r->blocks.count; b++)
            free(r->entries[b].from);
        free(r->entries);
        blocks_fini(&r->blocks);
        free(r->insn);
        free(r->caller);
    }
    free(all->routine);
    free(all);
}

uint32_t routine_insn_at(const struct routine *r, uint64_t pc)
{
    return (uint32_t)COUNT_BEFORE(at, r->insns - 1, r->insn[at].pc < pc);
}

uint32_t routine_block_at(const struct routines *all, struct routine *r, uint64_t pc)
{
    if (!r->entries) {
        blocks_find(&r->blocks, r->insn, r->insns, &(struct blocks_program){bytes_read, never_returns, all->code});
        r->entries = xcalloc(r->blocks.count, sizeof *r->entries);
        for (uint32_t b = 0; b < r->blocks.count; b++) {
            for (uint32_t i = 0; i < r->blocks.block[b].nexts; i++) {
                struct block_entries *next = &r->entries[r->blocks.block[b].next[i]];
                *ARRAY_ADD(next->from, next->count) = b;
            }
        }
    }
    return (uint32_t)COUNT_BEFORE(at, r->blocks.count - 1, r->insn[r->blocks.block[at].last].pc < pc);
}

bool insn_stores(const struct insn *i)
{
    return i->operand[0].place == INSN_MEMORY && i->operand[0].is_written && i->kind != INSN_PUSH;
}

/* Optimized C also keeps ordinary pointers in rbp, but a field has no negative offset. */
bool insn_uses_frame(const struct insn *i)
{
    return i->base == RSP || (i->base == RBP && i->displacement < 0);
}

/* ---- values ---- */

/* A register, or a slot of the frame, before an instruction. */
struct holder {
    uint32_t insn;
    uint8_t reg; /* INSN_NO_REGISTER: the slot */
    int64_t slot;
};

struct value_search {
    const struct routines *all;
    struct routine *routine;
    struct holder *todo;
    size_t todos;
    struct map seen;
    struct static_value value;
    bool has_value;
};

static void value_add(struct value_search *s, struct static_value v)
{
    const bool differs = s->has_value && (v.kind != s->value.kind || v.number != s->value.number);
    s->value = differs ? (struct static_value){0} : v;
    s->has_value = true;
}

static void holder_add(struct value_search *s, struct holder h)
{
    const uint64_t key = map_pair_key((uint64_t)h.insn << 8 | h.reg, (uint64_t)h.slot);
    if (!map_get(&s->seen, key))
        *ARRAY_ADD(s->todo, s->todos) = h;
    map_put(&s->seen, key, s);
}

static void source_add(struct value_search *s, uint32_t at)
{
    const struct insn *i = &s->routine->insn[at];
    const struct insn_operand *from = &i->operand[1];
    const enum insn_place place = i->kind == INSN_MOVE ? from->place : INSN_NOWHERE;
    if (i->kind == INSN_ADDRESS && i->base == INSN_NO_REGISTER && i->index == INSN_NO_REGISTER)
        value_add(s, (struct static_value){STATIC_CONSTANT, (uint64_t)i->displacement});
    else if (place == INSN_IMMEDIATE)
        value_add(s, (struct static_value){STATIC_CONSTANT, (uint64_t)i->immediate});
    else if (place == INSN_REGISTER && from->reg == GO_ZERO && code_program(s->all->code)->go)
        value_add(s, (struct static_value){STATIC_CONSTANT, 0});
    else if (place == INSN_REGISTER)
        holder_add(s, (struct holder){at, from->reg, 0});
    else if (place == INSN_MEMORY && insn_uses_frame(i))
        holder_add(s, (struct holder){at, INSN_NO_REGISTER, i->displacement});
    else
        value_add(s, (struct static_value){0});
}

/* Compiled code reads a register after a call only if it has a result, or if the callee has kept it. */
static bool is_set_by(const struct value_search *s, const struct holder *h, const struct insn *i)
{
    if (h->reg == INSN_NO_REGISTER)
        return (insn_stores(i) || i->kind == INSN_ADDRESS) && insn_uses_frame(i) && i->displacement == h->slot;
    if (i->kind == INSN_CALL && code_program(s->all->code)->go)
        return !strstr(code_function_name(s->all->code, i->target), "gcWriteBarrier");
    if (i->kind == INSN_CALL)
        return h->reg == RAX || h->reg == RDX || h->reg >= XMM0;
    return i->operand[0].place == INSN_REGISTER && i->operand[0].is_written && i->operand[0].reg == h->reg;
}

static void holder_step(struct value_search *s, struct holder h, uint32_t previous)
{
    h.insn = previous;
    if (is_set_by(s, &h, &s->routine->insn[previous]))
        source_add(s, previous);
    else
        holder_add(s, h);
}

static struct static_value value_search_run(struct value_search *s)
{
    struct routine *r = s->routine;
    while (s->todos && (!s->has_value || s->value.kind)) {
        const struct holder h = s->todo[--s->todos];
        const uint32_t b = routine_block_at(s->all, r, r->insn[h.insn].pc);
        if (r->insn[h.insn].pc == r->function->from) {
            value_add(s, (struct static_value){h.reg == INSN_NO_REGISTER ? STATIC_UNKNOWN : STATIC_PARAMETER, h.reg});
        } else if (h.insn > r->blocks.block[b].first) {
            holder_step(s, h, h.insn - 1);
        } else {
            for (size_t i = 0; i < r->entries[b].count; i++)
                holder_step(s, h, r->blocks.block[r->entries[b].from[i]].last);
        }
    }
    free(s->todo);
    map_fini(&s->seen);
    return s->value;
}

struct static_value routine_register(const struct routines *all, uint64_t pc, uint8_t reg)
{
    struct value_search s = {all, .routine = routine_at(all, pc)};
    if (s.routine)
        holder_add(&s, (struct holder){routine_insn_at(s.routine, pc), reg, 0});
    return value_search_run(&s);
}

struct static_value routine_stored(const struct routines *all, uint64_t pc)
{
    struct value_search s = {all, .routine = routine_at(all, pc)};
    if (s.routine)
        source_add(&s, routine_insn_at(s.routine, pc));
    return value_search_run(&s);
}
