/* The instructions that have run, their functions, and where their branches join. */
#include <stdlib.h>

#include "code/blocks.h"
#include "machine/memory.h"
#include "util/alloc.h"
#include "util/map.h"

struct function {
    struct wire_function is;
    bool has_joins;
};

static struct map by_pc, functions;
static struct decoded no_instruction;
static struct decoded *followed[WIRE_INSNS] = {&no_instruction};

struct decoded *text_at(uint64_t pc)
{
    struct decoded *d = map_get(&by_pc, pc);
    if (!d) {
        d = xcalloc(1, sizeof *d);
        d->pc = pc;
        map_put(&by_pc, pc, d);
    }
    return d;
}

struct decoded *text_of(const struct op *op)
{
    return followed[op->insn];
}

void text_forget_rounds(void)
{
    for (size_t i = 1; i <= machine.wire->result.insns; i++)
        followed[i]->last_op = 0;
}

void text_changed(uint64_t address)
{
    for (uint64_t pc = address - ZYDIS_MAX_INSTRUCTION_LENGTH; pc < address + sizeof(uint64_t); pc++) {
        struct decoded *d = map_get(&by_pc, pc);
        if (d)
            d->action = DO_DECODE;
    }
}

static struct function *function_at(uint64_t pc)
{
    struct wire *w = machine.wire;
    struct function *f = map_get(&functions, pc);
    if (f)
        return f;
    w->address = pc;
    drd_ask(WIRE_FUNCTION);
    f = map_get(&functions, w->function.from) ?: xcalloc(1, sizeof *f);
    f->is = w->function;
    map_put(&functions, f->is.from, f);
    map_put(&functions, pc, f);
    return f;
}

static size_t program_read(void *context, uint64_t address, void *to, size_t size)
{
    (void)context;
    return memory_peek(address, to, size);
}

static bool never_returns(void *context, uint64_t function)
{
    (void)context;
    return function_at(function)->is.never_returns;
}

static void branch_note(const struct blocks *all, const struct block *b, const struct insn *insn)
{
    struct decoded *d = text_at(insn[b->last].pc);
    if (b->join != BLOCK_NONE) {
        d->join = insn[all->block[b->join].first].pc;
        text_at(d->join)->is_join = true;
    }
    if (insn[b->last].kind != INSN_BRANCH || b->nexts != 2)
        return;
    const struct block *first = &all->block[b->next[0]], *second = &all->block[b->next[1]];
    if (first->is_doomed != second->is_doomed)
        d->doomed = insn[(first->is_doomed ? first : second)->first].pc;
}

static void part_decode(struct function *f, struct insn **insn, size_t *count)
{
    const size_t size = MIN(f->is.to - f->is.from, WIRE_INSNS);
    uint8_t *code = xmalloc(size);
    *insn = array_resize(*insn, *count + size + 1, sizeof **insn);
    *count += decode_all(f->is.from, code, memory_peek(f->is.from, code, size), *insn + *count);
    f->has_joins = true;
    free(code);
}

void text_find_joins(struct function *f)
{
    if (f->has_joins || !f->is.to)
        return;
    struct function *other = f->is.other_part ? function_at(f->is.other_part) : f;
    struct insn *insn = NULL;
    size_t count = 0;
    part_decode(other->is.from < f->is.from ? other : f, &insn, &count);
    if (other != f)
        part_decode(other->is.from < f->is.from ? f : other, &insn, &count);

    struct blocks all;
    blocks_find(&all, insn, count, &(struct blocks_program){.read = program_read, .never_returns = never_returns});
    for (const struct block *b = all.block; b < all.block + all.count; b++) {
        if (b->nexts > 1 || insn[b->last].kind == INSN_BRANCH)
            branch_note(&all, b, insn);
    }
    blocks_fini(&all);
    free(insn);
}

/* Code without a symbol is taken to go on until it jumps. That spares a question for each of its instructions. */
static bool continues(const struct decoded *previous, uint64_t pc)
{
    if (!previous)
        return false;
    const struct wire_function *f = &previous->function->is;
    return f->to ? pc >= f->from && pc < f->to : pc == previous->pc + previous->length;
}

void text_decode(struct decoded *d, const struct decoded *previous)
{
    struct wire *w = machine.wire;
    struct function *f = continues(previous, d->pc) ? previous->function : function_at(d->pc);
    uint8_t code[ZYDIS_MAX_INSTRUCTION_LENGTH];
    const size_t size = memory_code(d->pc, code, sizeof code);
    if (f->is.is_followed && w->result.insns == WIRE_INSNS - 1)
        execute_stop(END_FULL);

    struct insn described;
    *d = (struct decoded){.pc = d->pc,
                          .function = f,
                          .join = d->join,
                          .doomed = d->doomed,
                          .is_join = d->is_join,
                          .is_tapped = d->is_tapped,
                          .event = d->event,
                          .visit = d->visit};
    decode(d, code, size, &described);
    if (!f->is.is_followed)
        return;
    d->is_entry = d->pc == f->is.from && !f->is.is_part;
    d->number = ++w->result.insns;
    followed[d->number] = d;
    w->insn[d->number] = described;
    text_find_joins(f);
}
