/* Writes operations into a ring, so the newest ones remain. */
#include "machine/memory.h"

#define FIELD_MOST 8
#define COPIES_MOST 512 /* of one call into a library. Further stores only pass their labels on. */

const struct op *op_at(uint32_t number)
{
    static const struct op none;
    const struct wire *w = machine.wire;
    return number && number >= w->result.oldest ? &w->op[number % w->ring] : &none;
}

uint32_t label_export(uint32_t label)
{
    const enum rank rank = label_rank(label);
    if (rank < RANK_MADE)
        return 0;
    if (rank == RANK_MADE || label_is_exact(label))
        return label_op(label);
    return label_op(label) | (rank == RANK_CHOSEN ? LABEL_CHOSEN : LABEL_DERIVED);
}

uint32_t op_label(enum rank rank)
{
    return label_make(rank, machine.next_op - 1);
}

static struct op *op_append(void)
{
    struct wire *w = machine.wire;
    if (machine.next_op == RANK_UNIT - 1)
        execute_stop(END_FULL);
    if (machine.next_op - w->result.oldest == w->ring)
        w->result.oldest++;
    return &w->op[machine.next_op++ % w->ring];
}

struct op *op_add(enum op_kind kind, uint32_t first, uint32_t second, uint64_t value, unsigned size)
{
    struct op *op = op_append();
    *op = (struct op){.value = value,
                      .insn = machine.now->number,
                      .input = {label_export(first), label_export(second)},
                      .control = machine.thread.control,
                      .frame = machine.thread.frame,
                      .event = machine.event,
                      .visit = machine.now->visit,
                      .kind = kind,
                      .size = MIN(size, FIELD_MOST)};
    return op;
}

/* A store must not have happened yet. */
void op_access(struct op *op, enum op_flag how, uint64_t address)
{
    const struct decoded *d = machine.now;
    op->flags |= how | (d->base == RSP || thread_has_on_stack(address) ? OP_ON_STACK : 0);
    op->address = address;
    op->base = label_export(CELL(d->action == DO_STRING && how == OP_LOADS ? RSI : d->base).label[0]);
    op->index = label_export(CELL(d->index).label[0]);
    if (!(how & OP_STORES))
        return;
    struct cell old;
    memory_load(address, &old, op->size);
    op->other = bytes_value(old.byte, op->size);
    if (op->kind != OP_COMPUTE)
        op->input[1] = label_export(old.label[0]);
}

/* A copy may be a part of its source, or an extension of it. */
static bool is_copy_of(const struct op *copy, const struct op *source)
{
    if (copy->value == source->value || !source->size)
        return true;
    const unsigned size = copy->flags & OP_JOINS_BYTES ? 1 : copy->size;
    for (unsigned i = 0; i < size; i++) {
        const uint8_t byte = copy->value >> 8 * i;
        const bool may_extend =
            (byte == 0 || byte == UINT8_MAX) && (i || (size < FIELD_MOST && source->size < FIELD_MOST));
        if (!may_extend && !memchr(&source->value, byte, source->size))
            return false;
    }
    return true;
}

static void copy_check(struct op *copy, uint32_t source)
{
    if (label_is_exact(source) && !is_copy_of(copy, op_at(label_op(source)))) {
        copy->flags |= OP_DIFFERS;
        copy->input[0] = 0;
    }
}

static bool joins_bytes(uint32_t label)
{
    return label_rank(label) == RANK_INPUT && op_at(label_op(label))->flags & OP_JOINS_BYTES;
}

unsigned field_size(const uint32_t *label, unsigned most)
{
    const bool is_input = label_rank(*label) == RANK_INPUT;
    const unsigned input_most = joins_bytes(*label) ? op_at(label_op(*label))->size : most;
    for (unsigned i = 1; i < most; i++) {
        if (label[i] == label[i - 1] || (!label_is_data(*label) && !label_is_data(label[i])))
            continue;
        if (!is_input || label_rank(label[i]) != RANK_INPUT || i >= input_most || joins_bytes(label[i]))
            return i;
    }
    return most;
}

/* Nothing tells whether a word of input is one field or several. So only its first byte gets the label of the copy, and
 * a later use of another field still finds its own byte. */
static void field_relabel(struct op *copy, uint32_t *label, enum rank rank)
{
    const uint32_t source = *label;
    const bool is_input = label_rank(source) == RANK_INPUT;
    if (is_input && copy->size > 1 && label[1] != source)
        copy->flags |= OP_JOINS_BYTES;
    copy_check(copy, source);
    const unsigned size = copy->flags & OP_JOINS_BYTES ? 1 : copy->size;
    labels_fill(label, op_label(is_input && size == 1 ? RANK_INPUT : rank), size);
}

void ops_move(struct cell *value, unsigned size, enum op_flag how, uint64_t address)
{
    for (unsigned at = 0, part; at < size; at += part) {
        const uint32_t source = value->label[at];
        part = field_size(value->label + at, MIN(size - at, FIELD_MOST - at % FIELD_MOST));
        if (!how && part < size) /* The rest of such a register is often left over from something else. */
            return;
        struct op *op = op_add(OP_MOVE, source, 0, bytes_value(value->byte + at, part), part);
        if (how)
            op_access(op, how, address + at);
        field_relabel(op, value->label + at, !how && label_rank(source) == RANK_CONSTANT ? RANK_CONSTANT : RANK_VALUE);
    }
}

void ops_copy(struct cell *value, unsigned size, uint64_t address, uint32_t pointer)
{
    struct thread *t = &machine.thread;
    if (t->copies >= COPIES_MOST || thread_has_on_stack(address))
        return;
    const struct op call = *op_at(t->control);
    for (unsigned at = 0, part; at < size && call.kind == OP_CALL; at += part) {
        const uint32_t source = value->label[at];
        part = field_size(value->label + at, MIN(size - at, FIELD_MOST - at % FIELD_MOST));
        if (part > 1 && label_rank(source) == RANK_INPUT && value->label[at + 1] != source && !joins_bytes(source))
            part = 1; /* It is a buffer, whose words mean nothing. */
        if (!label_is_exact(source))
            continue;

        struct op *op = op_add(OP_COPY, source, 0, bytes_value(value->byte + at, part), part);
        op->insn = call.insn;
        op->visit = call.visit;
        op->frame = call.frame;
        op_access(op, OP_STORES, address + at);
        op->base = label_export(pointer);
        op->index = 0;
        field_relabel(op, value->label + at, MIN(label_rank(source), RANK_VALUE));
        t->copies++;
    }
}

void ops_input(const struct wire_change *change)
{
    uint8_t byte;
    for (uint64_t i = 0; i < change->size && change->offset + i < WIRE_DATA; i++) {
        const uint64_t address = change->address + i;
        if (!memory_peek(address, &byte, 1))
            return;
        *op_append() = (struct op){.kind = OP_INPUT,
                                   .size = 1,
                                   .value = byte,
                                   .other = change->offset + i,
                                   .address = address,
                                   .event = change->input_event};
        memory_set_label(address, op_label(RANK_INPUT));
    }
}
