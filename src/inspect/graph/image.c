#include "graph/image.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "util/alloc.h"

#define RELEASE_OPS 65536 /* at a time, so that two copies of a graph never exist */
#define REGISTER_LAST 32  /* xmm15 */

size_t graph_image_size(const struct graph *g)
{
    return sizeof *g + g->ops * sizeof *g->op + g->insns * sizeof *g->insn + g->taps * sizeof *g->tap +
           g->calls * sizeof *g->call + g->gaps * sizeof *g->gap + g->written_bytes * sizeof *g->written;
}

static void arrays_place(struct graph *g)
{
    g->op = (const void *)(g + 1);
    g->insn = (const void *)(g->op + g->ops);
    g->tap = (const void *)(g->insn + g->insns);
    g->call = (const void *)(g->tap + g->taps);
    g->gap = (const void *)(g->call + g->calls);
    g->written = (const void *)(g->gap + g->gaps);
}

void graph_free(struct graph *g)
{
    if (g)
        munmap(g, graph_image_size(g));
}

/* ---- checking ---- */

static bool register_is_valid(uint8_t reg)
{
    return reg <= REGISTER_LAST || reg == INSN_NO_REGISTER;
}

bool insn_is_valid(const struct insn *insn)
{
    for (size_t i = 0; i < INSN_OPERANDS; i++) {
        if (insn->operand[i].place > INSN_IMMEDIATE || !register_is_valid(insn->operand[i].reg))
            return false;
    }
    return insn->kind < INSN_KINDS && insn->length && insn->condition < 16 && register_is_valid(insn->base) &&
           register_is_valid(insn->index);
}

static bool labels_are_below(const uint32_t *label, size_t count, size_t end)
{
    for (size_t i = 0; i < count; i++) {
        if (LABEL_OP(label[i]) >= end)
            return false;
    }
    return true;
}

static bool control_is_valid(const struct graph *g, uint32_t control, size_t end)
{
    if (!control || control >= end)
        return !control;
    const enum op_kind kind = g->op[control].kind;
    return kind == OP_BRANCH || kind == OP_ENTER || kind == OP_CALL;
}

static bool op_is_valid(const struct graph *g, size_t number)
{
    const struct op *op = &g->op[number];
    const uint32_t label[] = {op->input[0], op->input[1], op->base, op->index};
    const bool has_form = op->kind < OP_KINDS && op->size <= sizeof op->value && op->insn < g->insns;
    const bool has_frame = !op->frame || (op->frame < number && g->op[op->frame].kind == OP_ENTER);
    return has_form && has_frame && labels_are_below(label, 4, number) && control_is_valid(g, op->control, number);
}

static bool moment_is_valid(const struct graph *g, struct graph_moment at)
{
    return at.next <= g->ops && control_is_valid(g, at.control, at.next);
}

static bool call_is_valid(const struct graph *g, const struct graph_call *c)
{
    return moment_is_valid(g, c->at) && labels_are_below(c->argument_label, 6, g->ops) &&
           (uint64_t)c->first_byte + c->bytes <= g->written_bytes;
}

static bool is_zero(const void *bytes, size_t size)
{
    const uint8_t *byte = bytes;
    return !*byte && !memcmp(byte, byte + 1, size - 1);
}

static bool graph_is_valid(const struct graph *g)
{
    bool ok = g->fault < g->ops && g->insns && is_zero(g->op, sizeof *g->op) && is_zero(g->insn, sizeof *g->insn);
    for (size_t i = 1; ok && i < g->ops; i++)
        ok = op_is_valid(g, i);
    for (size_t i = 1; ok && i < g->insns; i++)
        ok = insn_is_valid(&g->insn[i]);
    for (size_t i = 0; ok && i < g->taps; i++)
        ok = moment_is_valid(g, g->tap[i].at) && LABEL_OP(g->tap[i].label) < g->ops;
    for (size_t i = 0; ok && i < g->calls; i++)
        ok = call_is_valid(g, &g->call[i]);
    for (size_t i = 0; ok && i < g->gaps; i++)
        ok = g->gap[i].next <= g->ops;
    return ok && labels_are_below(g->written, g->written_bytes, g->ops);
}

struct graph *graph_image_adopt(void *mapping, size_t size)
{
    struct graph *g = mapping;
    const bool has_counts =
        size >= sizeof *g && (g->ops | g->insns | g->taps | g->calls | g->gaps | g->written_bytes) <= UINT32_MAX;
    if (has_counts && graph_image_size(g) == size) {
        arrays_place(g);
        if (graph_is_valid(g))
            return g;
    }
    munmap(mapping, size);
    return NULL;
}

/* ---- building ---- */

struct numbering {
    uint32_t oldest;
    struct map resumed; /* from the frames that began before `oldest` to their new numbers, which come first */
};

static uint32_t renumber(const struct numbering *n, uint32_t label)
{
    return LABEL_OP(label) < n->oldest ? 0 : label - n->oldest + 1 + n->resumed.count;
}

static void labels_renumber(const struct numbering *n, uint32_t *to, const uint32_t *from, size_t count)
{
    for (size_t i = 0; i < count; i++)
        to[i] = renumber(n, from[i]);
}

static struct graph_moment moment_renumber(const struct numbering *n, struct graph_moment at)
{
    return (struct graph_moment){renumber(n, at.next), renumber(n, at.control)};
}

static struct numbering numbering_make(const struct op_ring *ring)
{
    struct numbering n = {.oldest = ring->oldest};
    for (uint32_t i = ring->oldest; ring->oldest > 1 && i < ring->next; i++) {
        const struct op *op = &ring->op[i % ring->size];
        if (op->kind != OP_ENTER && op->frame && op->frame < ring->oldest && !map_get(&n.resumed, op->frame))
            map_put(&n.resumed, op->frame, (void *)(n.resumed.count + 1));
    }
    return n;
}

static void ops_take(struct op *all, const struct op_ring *ring, const struct numbering *n)
{
    struct op *const first = all + 1 + n->resumed.count;
    for (uint32_t i = 0; i < ring->next - ring->oldest; i++) {
        const uint32_t slot = (ring->oldest + i) % ring->size;
        struct op *op = memcpy(first + i, &ring->op[slot], sizeof *op);
        labels_renumber(n, op->input, op->input, 2);
        op->base = renumber(n, op->base);
        op->index = renumber(n, op->index);
        op->control = renumber(n, op->control);
        const uint32_t resumed =
            op->frame < n->oldest && op->kind != OP_ENTER ? (uintptr_t)map_get(&n->resumed, op->frame) : 0;
        op->frame = resumed ?: renumber(n, op->frame);
        op->control = op->control ?: resumed;
        if (resumed && !all[resumed].insn)
            all[resumed] =
                (struct op){.kind = OP_ENTER, .flags = OP_IS_RESUMED, .insn = op->insn, .event = first->event};
        if (i >= RELEASE_OPS && (slot + 1) % RELEASE_OPS == 0)
            madvise(&ring->op[slot + 1 - RELEASE_OPS], RELEASE_OPS * sizeof *op, MADV_REMOVE);
    }
}

static void lists_take(struct graph *g, const struct graph *draft, const struct numbering *n)
{
    for (size_t i = 0; i < g->taps; i++) {
        struct graph_tap *tap = memcpy((void *)&g->tap[i], &draft->tap[i], sizeof *tap);
        tap->at = moment_renumber(n, tap->at);
        tap->label = renumber(n, tap->label);
    }
    for (size_t i = 0; i < g->calls; i++) {
        struct graph_call *call = memcpy((void *)&g->call[i], &draft->call[i], sizeof *call);
        call->at = moment_renumber(n, call->at);
        labels_renumber(n, call->argument_label, call->argument_label, 6);
    }
    for (size_t i = 0; i < g->gaps; i++) {
        struct graph_gap *gap = memcpy((void *)&g->gap[i], &draft->gap[i], sizeof *gap);
        gap->next = renumber(n, gap->next);
    }
    labels_renumber(n, (uint32_t *)g->written, draft->written, g->written_bytes);
    memcpy((void *)g->insn, draft->insn, g->insns * sizeof *g->insn);
}

struct graph *graph_image_build(const struct graph *draft, const struct op_ring *ring)
{
    if (!ring->oldest || ring->next < ring->oldest || ring->next - ring->oldest > ring->size)
        return NULL;
    struct numbering n = numbering_make(ring);
    struct graph kept = *draft;
    kept.ops = 1 + n.resumed.count + (ring->next - ring->oldest);
    kept.fault = renumber(&n, kept.fault);
    for (; kept.calls && kept.call->at.next < n.oldest; kept.calls--)
        kept.call++;
    for (; kept.gaps && kept.gap->next < n.oldest; kept.gaps--)
        kept.gap++;

    const size_t size = graph_image_size(&kept);
    struct graph *g = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (g == MAP_FAILED)
        out_of_memory(size);
    madvise(g, size, MADV_HUGEPAGE);
    *g = kept;
    arrays_place(g);
    ops_take((struct op *)g->op, ring, &n);
    lists_take(g, &kept, &n);
    if (n.oldest > 1 && g->ops > 1)
        g->from = MIN(MAX(g->from, g->op[1].event), g->until);
    map_fini(&n.resumed);
    return graph_image_adopt(g, size);
}
