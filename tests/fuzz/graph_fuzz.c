/* Fuzz target: what drd_machine returns, and a cached graph. The input is a list of changes to a valid one: two bytes
 * of offset, and a value. A graph that is accepted must be safe to walk. */
#include <stdlib.h>

#include "graph/image.h"

#define RING 8
#define IN_CACHE 0x80 /* in the first byte of an offset */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct output {
    uint32_t oldest, next, fault, written[3];
    struct op op[RING];
    struct insn insn[2];
    struct graph_tap tap;
    struct graph_call call;
    struct graph_gap gap;
};

static const struct output valid = {
    .oldest = 1,
    .next = 6,
    .written = {3, 3 | LABEL_DERIVED},
    .op = {{0},
           {.kind = OP_ENTER, .insn = 1},
           {.kind = OP_INPUT, .size = 1},
           {.kind = OP_MOVE, .insn = 1, .input = {2}, .control = 1, .frame = 1},
           {.kind = OP_BRANCH, .insn = 1, .input = {3}, .control = 1, .frame = 1},
           {.kind = OP_CALL, .insn = 1, .control = 4, .frame = 1}},
    .insn = {{0}, {.length = 1}},
    .tap = {.at = {4, 1}, .label = 3},
    .call = {.at = {6, 5}, .bytes = 3},
    .gap = {.next = 6},
};

static void require(bool holds)
{
    if (!holds)
        abort();
}

static void walk(const struct graph *g, uint32_t label, size_t before)
{
    require(LABEL_OP(label) < before);
    const struct op *op = graph_op(g, label);
    require(op->insn < g->insns && op->kind < OP_KINDS && op->size <= 8 && graph_insn(g, label)->kind < INSN_KINDS);
    require(op->control < g->ops && op->frame < g->ops);
    const uint32_t link[] = {op->input[0], op->input[1], op->base, op->index, op->control, op->frame};
    for (size_t i = 0; i < sizeof link / sizeof *link; i++)
        require(!LABEL_OP(link[i]) || LABEL_OP(link[i]) < LABEL_OP(label));
}

static void walk_all(const struct graph *g)
{
    for (size_t i = 0; i < g->ops; i++)
        walk(g, i, g->ops);
    walk(g, g->fault, g->ops);
    for (const struct graph_tap *tap = g->tap; tap < g->tap + g->taps; tap++) {
        walk(g, tap->label, g->ops);
        require(tap->at.control < g->ops && tap->at.next <= g->ops);
    }
    for (const struct graph_call *call = g->call; call < g->call + g->calls; call++) {
        require(call->at.control < g->ops && call->at.next <= g->ops);
        for (size_t i = 0; i < 6; i++)
            walk(g, call->argument_label[i], g->ops);
        for (size_t i = 0; i < call->bytes; i++) {
            require(call->first_byte + i < g->written_bytes);
            walk(g, g->written[call->first_byte + i], g->ops);
        }
    }
}

static void change(void *bytes, size_t length, const uint8_t *data, size_t size, unsigned where)
{
    for (size_t i = 0; i + 3 <= size; i += 3) {
        if ((data[i] & IN_CACHE) == where)
            ((uint8_t *)bytes)[((data[i] & ~IN_CACHE) << 8 | data[i + 1]) % length] = data[i + 2];
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct output o = valid;
    change(&o, sizeof o, data, size, 0);
    const struct graph draft = {.insn = o.insn,
                                .insns = 2,
                                .tap = &o.tap,
                                .taps = 1,
                                .call = &o.call,
                                .calls = 1,
                                .gap = &o.gap,
                                .gaps = 1,
                                .written = o.written,
                                .written_bytes = 3,
                                .fault = o.fault};
    struct graph *g = graph_image_build(&draft, &(struct op_ring){o.op, RING, o.oldest, o.next});
    require(g || size >= 3);
    if (!g)
        return 0;
    walk_all(g);

    const size_t length = graph_image_size(g);
    change(g, length, data, size, IN_CACHE);
    g = graph_image_adopt(g, length);
    if (g)
        walk_all(g);
    graph_free(g);
    return 0;
}
