/* Writes operations into a ring, so the newest ones remain. */
#include "machine/memory.h"

#define FIELD_MOST 8
#define COPIES_MOST 512 /* of one call into a library. Further stores only pass their labels on. */
#define NARROW_MOST 16  /* moves between the input and the use of a part of it */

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

/* A word of input that was moved as a whole may hold several fields. A load of a later field gets that field's byte. */
static uint32_t input_narrow(uint32_t label, uint64_t address)
{
    const struct op *op = op_at(label_op(label));
    const uint64_t offset = address - op->address, size = op->size;
    if (!(op->flags & OP_STORES) || !offset || offset >= size)
        return label;
    for (int i = 0; i < NARROW_MOST && (op->kind == OP_MOVE || op->kind == OP_COPY) && op->size == size; i++) {
        const uint32_t source = op->input[0];
        if (source != LABEL_OP(source) || source + offset >= machine.next_op)
            break;
        if (op->flags & OP_JOINS_BYTES && op_at(source + offset)->address == op_at(source)->address + offset)
            return label_make(RANK_INPUT, source + offset);
        op = op_at(source);
    }
    return label;
}

static bool are_one_field(uint32_t a, uint32_t b, bool joins_input)
{
    if (a == b || (!label_is_data(a) && !label_is_data(b)))
        return true;
    return joins_input && label_rank(a) == RANK_INPUT && label_rank(b) == RANK_INPUT;
}

static unsigned field_size(const struct cell *value, unsigned from, unsigned size, bool joins_input)
{
    unsigned to = from + 1;
    while (to < size && to % FIELD_MOST && are_one_field(value->label[from], value->label[to], joins_input))
        to++;
    return to - from;
}

void ops_move(struct cell *value, unsigned size, enum op_flag how, uint64_t address)
{
    for (unsigned at = 0, part; at < size; at += part) {
        uint32_t source = value->label[at];
        part = field_size(value, at, size, true);
        if (!how && part < size) /* The rest of such a register is often left over from something else. */
            return;
        if (how == OP_LOADS && part < FIELD_MOST && label_is_exact(source))
            source = input_narrow(source, address + at);

        struct op *op = op_add(OP_MOVE, source, 0, bytes_value(value->byte + at, part), part);
        if (how)
            op_access(op, how, address + at);
        if (part > 1 && label_rank(source) == RANK_INPUT)
            op->flags |= OP_JOINS_BYTES;
        copy_check(op, source);
        const bool keeps_rank =
            how ? part == 1 && label_rank(source) == RANK_INPUT : label_rank(source) == RANK_CONSTANT;
        labels_fill(value->label + at, op_label(keeps_rank ? label_rank(source) : RANK_VALUE), part);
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
        part = field_size(value, at, size, false);
        if (!label_is_exact(source))
            continue;

        struct op *op = op_add(OP_COPY, source, 0, bytes_value(value->byte + at, part), part);
        op->insn = call.insn;
        op->visit = call.visit;
        op->frame = call.frame;
        op_access(op, OP_STORES, address + at);
        op->base = label_export(pointer);
        op->index = 0;
        copy_check(op, source);
        const bool is_widened = part > 1 && label_rank(source) == RANK_INPUT;
        labels_fill(value->label + at, op_label(is_widened ? RANK_VALUE : label_rank(source)), part);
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
