/* Instructions that copy bytes. Each byte takes its label along. */
#include "machine/memory.h"

#define TABLE_ENTRY_MOST 4   /* bytes */
#define PASSED_MOST 8        /* moves */
#define STRING_RECORDED 2048 /* bytes of a string instruction that get operations */

/* For each register: the label of the pointer through which a library last loaded it, and the label that it got. */
static struct {
    uint32_t pointer, value;
} loaded[CELLS];

/* The value from which a library has computed a pointer, or 0. Followed code may have passed the pointer on. */
static uint32_t pointer_origin(uint32_t label)
{
    if (!label_is_exact(label))
        return label;
    const struct op *op = op_at(label_op(label));
    for (int i = 0; i < PASSED_MOST && (op->kind == OP_MOVE || op->kind == OP_COPY); i++) {
        if (op->input[0] & LABEL_DERIVED)
            return label_merge(label_make(RANK_VALUE, LABEL_OP(op->input[0])), 0);
        op = op_at(op->input[0] & LABEL_CHOSEN ? 0 : op->input[0]);
    }
    return 0;
}

/* An entry of a constant table stands for the value that selected it: a digit, or a small number in a Go interface. */
static void table_label(const struct decoded *d, struct cell *value, unsigned size)
{
    const struct cell *offset = &CELL(CELL(d->index).word <= CELL(d->base).word ? d->index : d->base);
    const bool is_looked_up = size == 1 && offset->word <= UINT8_MAX && label_rank(offset->label[0]) > RANK_CONSTANT;
    const bool is_static = !value->label[0] && memory_is_static(machine.address);
    if (!is_static && (!is_looked_up || label_is_exact(offset->label[0])))
        return;
    const uint32_t pointer = pointer_origin(CELL(d->base == CELL_NONE ? d->index : d->base).label[0]);
    /* Any open branch has chosen the address of the table, which says less than its index. */
    const bool only_index_counts = label_is_data(offset->label[0]) && label_rank(pointer) == RANK_CHOSEN;
    const uint32_t selector = label_merge(offset->label[0], is_static && !only_index_counts ? pointer : 0);
    const bool is_own_number = d->index == CELL_NONE && label_rank(pointer) > RANK_CHOSEN &&
                               op_at(label_op(pointer))->value == bytes_value(value->byte, size);
    if (label_is_data(selector) && (is_own_number || (size <= TABLE_ENTRY_MOST && !d->number)))
        labels_fill(value->label, selector, size);
}

ALWAYS_INLINE void read_inline(const struct decoded *d, const struct operand *from, struct cell *value)
{
    const struct cell *cell = &CELL(from->cell);
    if (from->cell == CELL_MEMORY) {
        memory_load(machine.address, value, from->size);
        const bool is_selected = label_is_data(CELL(d->base).label[0] | CELL(d->index).label[0]);
        if (is_selected && from->size <= 8 && !label_is_data(value->label[0]))
            table_label(d, value, from->size);
        if (machine.records)
            ops_move(value, from->size, OP_LOADS, machine.address);
    } else if (from->cell == CELL_IMMEDIATE) {
        value->word = d->immediate;
        labels_fill(value->label, machine.records ? 0 : control_constant(), 8);
    } else {
        labelled_copy(value->byte, value->label, cell->byte + from->offset, cell->label + from->offset, from->size);
    }
}

void operand_read(const struct decoded *d, const struct operand *from, struct cell *value)
{
    read_inline(d, from, value);
}

ALWAYS_INLINE void register_write(const struct decoded *d, const struct operand *to, const struct cell *value,
                                  unsigned size)
{
    struct cell *cell = &CELL(to->cell);
    labelled_copy(cell->byte + to->offset, cell->label + to->offset, value->byte, value->label, size);
    if (to->cell == RSP) {
        labels_fill(cell->label, 0, 8);
        thread_switch_stack();
    } else if (to->cell >= CELL_VECTOR) {
        if (d->is_vex && size < CELL_BYTES)
            labelled_copy(cell->byte + 16, cell->label + 16, CELL(CELL_NONE).byte, CELL(CELL_NONE).label, 16);
    } else if (size < 8 && !to->offset) {
        const unsigned unused = 64 - 8 * size;
        const uint64_t word =
            d->is_signed ? (uint64_t)((int64_t)(value->word << unused) >> unused) : value->word << unused >> unused;
        if (to->size >= 4)
            cell->word = to->size == 8 ? word : (uint32_t)word;
        else if (to->size == 2)
            memcpy(cell->byte, &word, 2);
        /* Compilers clear a register before they set its low byte. */
        const unsigned end = to->size >= 4 || cell->word == word ? 8 : to->size;
        labels_fill(cell->label + size, value->label[size - 1], end - size);
    }
}

ALWAYS_INLINE bool has_exact_label(const struct cell *value, unsigned size)
{
    for (unsigned i = 0; i < size; i += 4) {
        if (label_is_exact(value->label[i]))
            return true;
    }
    return false;
}

ALWAYS_INLINE void write_inline(const struct decoded *d, const struct operand *to, const struct operand *from,
                                struct cell *value)
{
    if (to->cell != CELL_MEMORY) {
        if (from->cell == CELL_MEMORY) {
            loaded[to->cell].pointer = CELL(d->base).label[0];
            loaded[to->cell].value = value->label[0];
        } else if (machine.records && to->cell < CELL_VECTOR && to->cell != RSP) {
            ops_move(value, from->size, 0, 0);
        }
        register_write(d, to, value, from->size);
        return;
    }

    if (machine.records)
        ops_move(value, to->size, OP_STORES, machine.address);
    else if (d->base != RSP && machine.thread.control && has_exact_label(value, to->size))
        ops_copy(value, to->size, machine.address,
                 loaded[from->cell].value == value->label[0] ? loaded[from->cell].pointer : 0);
    memory_store(machine.address, value, to->size);
}

void move_to(const struct decoded *d, const struct operand *to, const struct operand *from, struct cell *value)
{
    write_inline(d, to, from, value);
}

static void constant_move(const struct decoded *d, struct cell *value)
{
    const struct operand *to = &d->operand[0];
    const bool stores = to->cell == CELL_MEMORY;
    const unsigned size = MIN(to->size, 8);
    for (unsigned at = 0; at < to->size; at += size) {
        struct op *op = op_add(OP_CONSTANT, 0, 0, bytes_value(value->byte + at, size), size);
        if (stores)
            op_access(op, OP_STORES, machine.address + at);
        labels_fill(value->label + at, op_label(stores ? RANK_VALUE : RANK_CONSTANT), size);
    }
    if (stores)
        memory_store(machine.address, value, to->size);
    else
        register_write(d, to, value, to->size);
}

/* A global in which no followed value was stored is as good as a constant. Go's JSON decoder returns one for "true". */
static void global_label(struct cell *value, unsigned size)
{
    const uint32_t choice = control_global();
    for (unsigned i = 0; i < size && choice; i++) {
        if (!label_is_data(value->label[i]))
            value->label[i] = choice;
    }
}

static bool is_global(const struct decoded *d, const struct operand *p)
{
    return p->cell == CELL_MEMORY && d->base == CELL_NONE && d->index == CELL_NONE && !d->is_thread_local;
}

void move_execute(const struct decoded *d)
{
    const struct operand *to = &d->operand[0], *from = &d->operand[1];
    struct cell value;
    read_inline(d, from, &value);
    const bool is_zero = operand_is_go_zero(d, from);
    if (!machine.records) {
        if (is_zero)
            labels_fill(value.label, machine.made, CELL_BYTES / 2);
        else if (is_global(d, from))
            global_label(&value, from->size);
    } else if (from->cell == RSP && to->cell == RBP) {
        register_write(d, to, &value, from->size);
        return;
    } else if (is_zero || from->cell == CELL_IMMEDIATE || from->cell == RSP) {
        constant_move(d, &value);
        return;
    }
    write_inline(d, to, from, &value);
}

void move_select(const struct decoded *d, bool holds)
{
    const uint32_t cause = machine.thread.flags_label;
    const unsigned size = d->operand[0].size;
    struct cell value;
    operand_read(d, &d->operand[1], &value);
    if (!holds)
        operand_read(d, &d->operand[0], &value);
    if (machine.records) {
        op_add(OP_SELECT, value.label[0], cause, bytes_value(value.byte, size), size)->other = holds;
        labels_fill(value.label, op_label(RANK_VALUE), 8);
    } else if (value.label[0] && label_rank(value.label[0]) <= RANK_CHOSEN && label_is_data(cause)) {
        labels_fill(value.label, label_make(RANK_CHOSEN, label_op(cause)), 8);
    }
    register_write(d, &d->operand[0], &value, size);
}

void move_exchange(const struct decoded *d)
{
    struct cell first, second;
    operand_read(d, &d->operand[0], &first);
    operand_read(d, &d->operand[1], &second);
    move_to(d, &d->operand[0], &d->operand[1], &second);
    move_to(d, &d->operand[1], &d->operand[0], &first);
}

static void string_fetch(const struct decoded *d, struct cell *value, unsigned size)
{
    if (d->operand[1].cell == CELL_MEMORY) {
        memory_load(CELL(RSI).word, value, size);
        if (machine.records)
            ops_move(value, size, OP_LOADS, CELL(RSI).word);
        loaded[CELL_MEMORY].pointer = CELL(RSI).label[0];
        loaded[CELL_MEMORY].value = value->label[0];
        return;
    }
    for (unsigned i = 0; i < size; i++) {
        value->byte[i] = CELL(RAX).byte[i & (d->element - 1)];
        value->label[i] = label_for_filling(CELL(RAX).label[i & (d->element - 1)]);
    }
}

void string_relabel(const struct decoded *d, uint32_t count)
{
    labels_fill(CELL(RDI).label, label_merge(CELL(RDI).label[0], 0), 8);
    if (d->operand[1].cell == CELL_MEMORY)
        labels_fill(CELL(RSI).label, label_merge(CELL(RSI).label[0], 0), 8);
    if (d->repeats)
        labels_fill(CELL(RCX).label, count, 8);
}

void move_string(const struct decoded *d)
{
    const bool copies = d->operand[1].cell == CELL_MEMORY;
    const bool is_one_by_one = machine.thread.goes_down || (copies && CELL(RDI).word - CELL(RSI).word < CELL_BYTES);
    uint64_t once = 1, *left = d->repeats ? &CELL(RCX).word : &once;
    for (uint64_t done = 0; *left;) {
        const unsigned count = is_one_by_one ? 1 : MIN(*left, CELL_BYTES / d->element);
        const struct operand to = {.cell = CELL_MEMORY, .size = count * d->element};
        const int step = machine.thread.goes_down ? -to.size : to.size;
        struct cell value;
        string_fetch(d, &value, to.size);
        machine.address = CELL(RDI).word;
        move_to(d, &to, &d->operand[1], &value);
        CELL(RDI).word += step;
        CELL(RSI).word += copies ? step : 0;
        *left -= count;
        done += to.size;
        machine.records &= done < STRING_RECORDED;
    }

    string_relabel(d, 0);
}

/* ld.so saves the vector registers while it binds a function. The rest of that area is left out here. */
void move_vectors(const struct decoded *d)
{
    const unsigned half = CELL_BYTES / 2;
    const uint64_t area = machine.address;
    for (unsigned at = 0; at < d->element; at += half) {
        for (size_t i = 0; i < STRETCH_REGISTERS; i++) {
            const uint64_t address = area + (at ? STRETCH_YMM_AT : STRETCH_XMM_AT) + half * i;
            struct cell value, *cell = &CELL(CELL_VECTOR + i);
            labelled_copy(value.byte, value.label, cell->byte + at, cell->label + at, half);
            memory_transfer(address, &value, half, d->action == DO_SAVE_VECTORS);
            labelled_copy(cell->byte + at, cell->label + at, value.byte, value.label, half);
        }
    }
    if (d->action == DO_SAVE_VECTORS) {
        memory_excuse(area);
        memory_excuse(area + WIRE_PAGE);
    }
}
