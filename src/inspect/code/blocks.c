#include "code/blocks.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/search.h"

#define TABLE_MOST 4096 /* entries */
#define TABLE_REACH 10  /* instructions from the check of a table's index to its jump */
#define CONDITION_ABOVE 7

struct list {
    uint32_t *item;
    uint32_t count;
};

/* A block while the joins are searched. One more vertex stands for the function's exit. */
struct vertex {
    struct list before;
    bool exits;
    bool is_listed;
    uint32_t seen;   /* how many of `before` a search has taken, plus 1; 0: none has come here */
    uint32_t number; /* in the postorder of the reversed graph */
    uint32_t join;
};

struct finder {
    const struct insn *insn;
    uint32_t insns;
    const struct blocks_program *program;
    struct block *block;
    uint32_t blocks;
    struct vertex *vertex;
    struct list order;
};

static void list_add(struct list *l, uint32_t item)
{
    *ARRAY_ADD(l->item, l->count) = item;
}

static uint32_t insn_at(const struct finder *f, uint64_t pc)
{
    const size_t i = COUNT_BEFORE(at, f->insns, f->insn[at].pc < pc);
    return i < f->insns && f->insn[i].pc == pc ? (uint32_t)i : BLOCK_NONE;
}

static bool is_absolute(const struct insn *insn)
{
    return insn->base == INSN_NO_REGISTER && insn->index == INSN_NO_REGISTER;
}

uint64_t blocks_callee(const struct insn *insn, const struct blocks_program *program)
{
    uint64_t callee = insn->target;
    if (!callee && insn->operand[0].place == INSN_MEMORY && is_absolute(insn))
        program->read(program->context, (uint64_t)insn->displacement, &callee, sizeof callee);
    return callee;
}

/* ---- jump tables ---- */

static bool writes(const struct insn *insn, uint8_t reg)
{
    return insn->operand[0].place == INSN_REGISTER && insn->operand[0].reg == reg && insn->operand[0].is_written;
}

/* The instruction that gave a jump or a call its register, or else that jump or call. */
static const struct insn *target_source(const struct finder *f, uint32_t at)
{
    const struct insn_operand *target = f->insn[at].operand;
    for (uint32_t i = at; target->place == INSN_REGISTER && i-- && at - i < TABLE_REACH;) {
        if (f->insn[i].kind >= INSN_BRANCH)
            break;
        if (writes(&f->insn[i], target->reg))
            return &f->insn[i];
    }
    return &f->insn[at];
}

/* Rust does not check the index of an enum, so a table also ends where the function's next one begins. */
static uint64_t table_length(const struct finder *f, uint32_t jump, uint64_t table, size_t width)
{
    uint64_t length = TABLE_MOST;
    uint32_t check = jump;
    while (check > 1 && jump - check < TABLE_REACH && f->insn[--check].kind < INSN_BRANCH)
        ;
    if (check && f->insn[check].kind == INSN_BRANCH && f->insn[check].condition == CONDITION_ABOVE) {
        const struct insn *bound = &f->insn[check - 1];
        if (bound->kind == INSN_COMPARE && bound->operand[1].place == INSN_IMMEDIATE &&
            (uint64_t)bound->immediate < TABLE_MOST)
            length = (uint64_t)bound->immediate + 1;
    }
    for (uint32_t i = 0; i < f->insns; i++) {
        const uint64_t other = (uint64_t)f->insn[i].displacement;
        if (other > table && other - table < length * width)
            length = (other - table) / width;
    }
    return length;
}

/* An entry is an address, or in four bytes a distance from the table. */
static void table_read(const struct finder *f, uint32_t jump, uint64_t table, size_t width, struct list *targets)
{
    const uint64_t length = table_length(f, jump, table, width);
    for (uint64_t i = 0; i < length; i++) {
        uint64_t entry = 0;
        if (f->program->read(f->program->context, table + i * width, &entry, width) != width)
            return;
        const uint32_t target = insn_at(f, width == sizeof entry ? entry : table + (uint64_t)(int32_t)entry);
        if (target == BLOCK_NONE)
            return;
        list_add(targets, target);
    }
}

/* The table's address may have been loaded long before, outside a loop. Unoptimized code may add the entry to it. */
static void table_find(const struct finder *f, uint32_t jump, struct list *targets)
{
    const struct insn *source = target_source(f, jump);
    const bool is_relative = source->kind == INSN_ADD && source->operand[1].place == INSN_REGISTER;
    if (!is_relative && (source->index == INSN_NO_REGISTER || source->scale != sizeof(uint64_t)))
        return;

    const uint8_t base = is_relative ? source->operand[1].reg : source->base;
    const size_t width = is_relative ? sizeof(int32_t) : sizeof(uint64_t);
    if (base == INSN_NO_REGISTER)
        table_read(f, jump, (uint64_t)source->displacement, width, targets);
    for (uint32_t back = 1; back < f->insns && !targets->count; back++) {
        const struct insn *load = &f->insn[(jump + f->insns - back) % f->insns];
        const bool is_used =
            writes(load, base) || (is_relative && back < TABLE_REACH && writes(load, source->operand[0].reg));
        if (load->kind == INSN_ADDRESS && is_absolute(load) && is_used)
            table_read(f, jump, (uint64_t)load->displacement, width, targets);
    }
}

/* ---- blocks ---- */

/* The ways on from one instruction. */
struct ways {
    struct list targets; /* instructions */
    bool falls, exits;
    bool begins_block;
    uint32_t block;
};

/* Unoptimized Rust loads its callee into a register first. */
static bool callee_never_returns(const struct finder *f, uint32_t at)
{
    const struct insn *source = target_source(f, at);
    uint64_t callee = blocks_callee(&f->insn[at], f->program);
    if (source->kind == INSN_ADDRESS && is_absolute(source))
        callee = (uint64_t)source->displacement;
    else if (source->kind == INSN_MOVE && source->operand[1].place == INSN_MEMORY && is_absolute(source))
        f->program->read(f->program->context, (uint64_t)source->displacement, &callee, sizeof callee);
    return callee && f->program->never_returns(f->program->context, callee);
}

static void ways_find(const struct finder *f, uint32_t at, struct ways *w)
{
    const struct insn *insn = &f->insn[at];
    const bool has_next = at + 1 < f->insns && insn[1].pc == insn->pc + insn->length;
    const bool goes_on = insn->kind == INSN_CALL ? !callee_never_returns(f, at) : insn->kind <= INSN_BRANCH;
    w->falls = has_next && goes_on;
    w->exits = insn->kind == INSN_RETURN;
    if (insn->kind != INSN_BRANCH && insn->kind != INSN_JUMP)
        return;

    if (!insn->target)
        table_find(f, at, &w->targets);
    else if (insn_at(f, insn->target) != BLOCK_NONE)
        list_add(&w->targets, insn_at(f, insn->target));
    w->exits = !w->targets.count && !callee_never_returns(f, at);
}

static void next_add(struct block *b, uint32_t next)
{
    for (uint32_t i = 0; i < b->nexts; i++)
        if (b->next[i] == next)
            return;
    *ARRAY_ADD(b->next, b->nexts) = next;
}

static void blocks_cut(struct finder *f)
{
    struct ways *ways = xcalloc(f->insns + 1, sizeof *ways);
    for (uint32_t i = 0; i < f->insns; i++) {
        ways_find(f, i, &ways[i]);
        ways[i + 1].begins_block |= !ways[i].falls || f->insn[i].kind == INSN_BRANCH;
        for (uint32_t k = 0; k < ways[i].targets.count; k++)
            ways[ways[i].targets.item[k]].begins_block = true;
    }
    for (uint32_t i = 0; i < f->insns; i++) {
        if (!i || ways[i].begins_block)
            *ARRAY_ADD(f->block, f->blocks) = (struct block){.first = i};
        ways[i].block = f->blocks - 1;
        f->block[f->blocks - 1].last = i;
    }

    f->vertex = xcalloc(f->blocks + 1, sizeof *f->vertex);
    for (uint32_t b = 0; b < f->blocks; b++) {
        const struct ways *w = &ways[f->block[b].last];
        f->vertex[b].exits = w->exits;
        if (w->falls)
            next_add(&f->block[b], b + 1);
        for (uint32_t k = 0; k < w->targets.count; k++)
            next_add(&f->block[b], ways[w->targets.item[k]].block);
        free(w->targets.item);
    }
    free(ways);
}

/* An endless loop is not doomed: it is how a server runs. */
static void doom_spread(struct finder *f)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (uint32_t b = f->blocks; b--;) {
            struct block *block = &f->block[b];
            bool is_doomed = !f->vertex[b].exits;
            for (uint32_t i = 0; i < block->nexts; i++)
                is_doomed &= f->block[block->next[i]].is_doomed;
            has_changed |= is_doomed != block->is_doomed;
            block->is_doomed = is_doomed;
        }
    }
}

/* ---- joins: post-dominators, by the iteration of Cooper, Harvey and Kennedy ---- */

static bool way_counts(const struct finder *f, uint32_t from, uint32_t to)
{
    return f->block[from].is_doomed || !f->block[to].is_doomed;
}

/* Appends the blocks that lead to `root` and were not seen yet to f->order, in postorder. */
static void order_extend(struct finder *f, uint32_t root)
{
    struct list path = {0};
    if (!f->vertex[root].seen) {
        f->vertex[root].seen = 1;
        list_add(&path, root);
    }
    while (path.count) {
        struct vertex *v = &f->vertex[path.item[path.count - 1]];
        if (v->seen > v->before.count) {
            v->number = f->order.count;
            list_add(&f->order, path.item[--path.count]);
            continue;
        }
        const uint32_t before = v->before.item[v->seen++ - 1];
        if (!f->vertex[before].seen) {
            f->vertex[before].seen = 1;
            list_add(&path, before);
        }
    }
    free(path.item);
}

/* Lists the blocks breadth first, so that the head of a loop comes before its body. */
static struct list blocks_list(struct finder *f)
{
    struct list all = {0};
    struct list queue = {0};
    for (uint32_t root = 0, at = 0; root < f->blocks; root++) {
        for (list_add(&queue, root); at < queue.count; at++) {
            const uint32_t b = queue.item[at];
            if (f->vertex[b].is_listed)
                continue;
            f->vertex[b].is_listed = true;
            list_add(&all, b);
            for (uint32_t i = 0; i < f->block[b].nexts; i++)
                list_add(&queue, f->block[b].next[i]);
        }
    }
    free(queue.item);
    return all;
}

/* The head of each endless loop gets a way to the exit. A backward search finishes last in a loop that nothing leaves.
 */
static void endless_loops_open(struct finder *f)
{
    const struct list all = blocks_list(f);
    while (f->order.count < f->blocks) {
        const uint32_t settled = f->order.count;
        for (uint32_t i = 0; i < all.count; i++)
            order_extend(f, all.item[i]);
        const uint32_t head = f->order.item[f->order.count - 1];
        while (f->order.count > settled)
            f->vertex[f->order.item[--f->order.count]].seen = 0;
        f->vertex[head].exits = true;
        order_extend(f, head);
    }
    free(all.item);
}

static uint32_t join_of(const struct finder *f, uint32_t b)
{
    const struct vertex *v = f->vertex;
    uint32_t join = v[b].exits ? f->blocks : BLOCK_NONE;
    for (uint32_t i = 0; i < f->block[b].nexts; i++) {
        uint32_t other = f->block[b].next[i];
        if (!way_counts(f, b, other) || v[other].join == BLOCK_NONE)
            continue;
        while (join != BLOCK_NONE && join != other) {
            if (v[join].number < v[other].number)
                join = v[join].join;
            else
                other = v[other].join;
        }
        join = other;
    }
    return join;
}

static void joins_find(struct finder *f)
{
    for (uint32_t b = 0; b < f->blocks; b++) {
        f->vertex[b].join = BLOCK_NONE;
        f->vertex[b].exits |= !f->block[b].nexts;
        for (uint32_t i = 0; i < f->block[b].nexts; i++)
            if (way_counts(f, b, f->block[b].next[i]))
                list_add(&f->vertex[f->block[b].next[i]].before, b);
    }
    for (uint32_t b = 0; b < f->blocks; b++)
        if (f->vertex[b].exits)
            order_extend(f, b);
    endless_loops_open(f);
    f->vertex[f->blocks].number = f->blocks;

    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (uint32_t i = f->blocks; i--;) {
            const uint32_t b = f->order.item[i];
            const uint32_t join = join_of(f, b);
            has_changed |= join != f->vertex[b].join;
            f->vertex[b].join = join;
            f->block[b].join = join == f->blocks ? BLOCK_NONE : join;
        }
    }
}

void blocks_find(struct blocks *out, const struct insn *insn, size_t count, const struct blocks_program *program)
{
    struct finder f = {.insn = insn, .insns = (uint32_t)count, .program = program};
    blocks_cut(&f);
    doom_spread(&f);
    joins_find(&f);
    *out = (struct blocks){f.block, f.blocks};

    for (uint32_t b = 0; b < f.blocks; b++)
        free(f.vertex[b].before.item);
    free(f.vertex);
    free(f.order.item);
}

void blocks_fini(struct blocks *b)
{
    for (size_t i = 0; i < b->count; i++)
        free(b->block[i].next);
    free(b->block);
    *b = (struct blocks){0};
}
