#include "why/state_words.h"

#include <assert.h>
#include <sys/param.h>

#include "why/anchors_parts.h"

#define RESULT_OPS 6 /* between a library's return and the use of its result, also through a getter */

struct words {
    const struct origin_byte *item;
    size_t count;
    bool counts_any_store; /* also one that leaves the value as it is */
};

static struct words node_words(const struct why_graph *g, const struct origin *node)
{
    if (!node || !node->words)
        return (struct words){0};
    assert(node->first_word + node->words <= g->anchors->origins.bytes);
    return (struct words){g->anchors->origins.byte + node->first_word, .count = node->words};
}

const struct origin *state_origin(const struct why_graph *g, const struct fact_anchor *f)
{
    const struct anchors *a = g->anchors;
    const struct origin *found = NULL;
    for (const struct fact_anchor *other = a->item; other < a->item + a->count && (other <= f || !found); other++) {
        if (other->node == f->node && other->origin && other->origin->words)
            found = other->origin;
    }
    return found;
}

enum anchor_field state_field(enum raft_fact_kind kind)
{
    return kind == RAFT_FACT_CONFIGURATION ? ANCHOR_MEMBERS : origin_field(kind);
}

/* The bits of the operation's value that are in the word. */
static uint64_t shared_bits(const struct op *o, const struct origin_byte *word)
{
    const uint64_t from = MAX(o->address, word->address);
    const uint64_t to = MIN(o->address + o->size, word->address + word->size);
    return from < to ? UINT64_MAX >> (64 - 8 * (to - from)) << 8 * (from - o->address) : 0;
}

unsigned state_accessed(const struct why_graph *g, const struct origin *node, uint32_t op)
{
    const struct op *o = graph_op(g->graph, op);
    if (!(o->flags & (OP_LOADS | OP_STORES)) && o->kind != OP_TOUCH)
        return 0;

    const struct words words = node_words(g, node);
    unsigned fields = 0;
    for (size_t i = 0; i < words.count; i++) {
        if (words.item[i].field < ANCHOR_FIELDS && shared_bits(o, &words.item[i]))
            fields |= FIELD_BIT(words.item[i].field);
    }
    return fields;
}

unsigned state_read_by_library(const struct why_graph *g, const struct origin *node, uint32_t op)
{
    const struct op *all = g->graph->op;
    unsigned fields = 0;
    assert(op && op < g->graph->ops);
    for (uint32_t n = op - 1, others = 0; n && others < RESULT_OPS; n--) {
        if (all[n].kind == OP_BRANCH || all[n].kind == OP_CALL)
            break;
        if (all[n].kind == OP_TOUCH)
            fields |= state_accessed(g, node, n);
        else
            others++;
    }
    return fields;
}

uint64_t state_entry_term(const struct why_graph *g, const struct origin *append)
{
    const struct origin_byte *first = g->anchors->origins.byte + append->first_byte;
    for (const struct origin_byte *b = first; b < first + append->bytes; b++) {
        if (b->field == ANCHOR_ENTRY_TERM && b->reg == ORIGIN_IN_MEMORY && !b->size)
            return b->address;
    }
    return 0;
}

static bool changes(const struct op *o, struct words words, enum anchor_field field)
{
    if (!(o->flags & OP_STORES) && o->kind != OP_TOUCH)
        return false;
    const uint64_t changed = words.counts_any_store && o->kind != OP_TOUCH ? UINT64_MAX : o->value ^ o->other;
    for (size_t i = 0; changed && i < words.count; i++) {
        if (words.item[i].field == field && changed & shared_bits(o, &words.item[i]))
            return true;
    }
    return false;
}

/* If the library only copied the value, that copy also knows its origin. */
static uint32_t writer_of(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    if (o->kind != OP_TOUCH)
        return op;
    return o[-1].kind == OP_COPY && o[-1].address == o->address ? op - 1 : o->control;
}

static uint32_t change_before(const struct graph *g, struct words words, enum anchor_field field, uint32_t since,
                              uint32_t before)
{
    assert(before <= g->ops);
    for (size_t i = 0; i < g->gaps; i++) { /* A gap may hide a later change. */
        if (g->gap[i].next < before)
            since = MAX(since, g->gap[i].next);
    }
    for (uint32_t op = before; words.count && op-- > since;) {
        if (changes(&g->op[op], words, field))
            return op;
    }
    return 0;
}

uint32_t state_last_change(const struct why_graph *g, const struct origin *node, enum anchor_field field,
                           uint32_t before)
{
    return writer_of(g->graph, change_before(g->graph, node_words(g, node), field, 0, before));
}

uint32_t state_last_store(const struct why_graph *g, const struct origin *node, enum anchor_field field,
                          uint32_t before)
{
    struct words words = node_words(g, node);
    words.counts_any_store = true;
    return writer_of(g->graph, change_before(g->graph, words, field, 0, before));
}

/* The moment of the previous sample that showed a change of the same field; or 0. */
static uint32_t previous_sample(const struct why_graph *g, const struct fact_anchor *f)
{
    for (const struct fact_anchor *other = f; other > g->anchors->item;) {
        other--;
        const bool is_alike =
            other->origin && other->node == f->node && state_field(other->kind) == state_field(f->kind);
        if (is_alike && other->moment.next < f->moment.next)
            return other->moment.next;
    }
    return 0;
}

/* Appends may follow a truncation before the next sample, and may move the list to a lower address. */
static uint32_t first_decrease(const struct graph *g, struct words words, uint32_t since, uint32_t before)
{
    uint32_t found = 0;
    for (uint32_t op = before; (op = change_before(g, words, ANCHOR_LOG, since, op));) {
        if (g->op[op].value < g->op[op].other)
            found = op;
    }
    return found;
}

uint32_t state_change(const struct why_graph *g, const struct fact_anchor *f)
{
    assert(f->origin && f->origin->words);
    const struct words node = node_words(g, f->origin);
    /* A new entry may have the same term as the entry that it replaces. */
    const struct words entry = {g->anchors->origins.byte + f->origin->first_byte, f->origin->bytes, true};
    const uint32_t since = previous_sample(g, f);
    uint32_t op = 0;
    if (f->kind == RAFT_FACT_APPEND)
        op = change_before(g->graph, entry, ANCHOR_ENTRY_TERM, since, f->moment.next);
    else if (f->kind == RAFT_FACT_TRUNCATE)
        op = first_decrease(g->graph, node, since, f->moment.next);
    return writer_of(g->graph, op ?: change_before(g->graph, node, state_field(f->kind), since, f->moment.next));
}
