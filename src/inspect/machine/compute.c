/* Instructions whose values a stub computes. This file gives the results their labels. */
#include "machine/memory.h"
#include "util/alloc.h"

struct sources {
    uint32_t label[2];
    uint64_t value[2];
    unsigned count;
};

/* The number of a bit may lead beyond the operand. stub_run then gives the stub only the remainder. */
static void bit_string_locate(const struct decoded *d)
{
    const unsigned bits = 8 * d->memory_size;
    const uint64_t whole = CELL(d->operand[1].cell).word;
    machine.address += ((int64_t)(whole << (64 - bits)) >> (64 - bits) & -(int64_t)bits) / 8;
}

ALWAYS_INLINE void memory_fetch(const struct decoded *d)
{
    if (d->operand[0].cell == CELL_MEMORY && d->operand[0].is_written)
        memory_load(machine.address, &CELL(CELL_MEMORY), d->memory_size);
    else if (d->memory_size)
        operand_read(d, &(struct operand){.cell = CELL_MEMORY, .size = d->memory_size}, &CELL(CELL_MEMORY));
}

ALWAYS_INLINE void source_add(struct sources *s, uint32_t label, uint64_t value)
{
    if (s->count < 2) {
        s->label[s->count] = label;
        s->value[s->count++] = value;
    } else { /* An operation has only two inputs. */
        uint32_t *weaker = &s->label[s->label[0] != 0];
        *weaker = MAX(*weaker, label);
    }
}

/* A library compares strings by words, and the first byte that differs decides. */
static unsigned difference_find(const struct decoded *d)
{
    const uint64_t difference = CELL(d->operand[0].cell).word ^ CELL(d->operand[1].cell).word;
    const unsigned at = difference ? __builtin_ctzll(difference) / 8 : 0;
    return at < d->operand[0].size ? at : 0;
}

ALWAYS_INLINE struct sources sources_read(const struct decoded *d, bool has_values)
{
    struct sources s = {0};
    const bool compares_words = !has_values && d->action == DO_COMPARE && d->operand[1].cell != CELL_IMMEDIATE;
    const unsigned focus = compares_words ? difference_find(d) : d->focus;
    CELL(CELL_IMMEDIATE).word = d->immediate;
    for (const struct operand *p = d->operand; p < d->operand + d->operands; p++) {
        const struct cell *cell = &CELL(p->cell);
        if (p->is_read)
            source_add(&s, cell->label[p->offset + focus],
                       has_values ? bytes_value(cell->byte + p->offset, p->size) : 0);
    }
    if (d->reads_flags)
        source_add(&s, machine.thread.flags_label, 0);
    return s;
}

ALWAYS_INLINE void result_write(const struct decoded *d, const struct operand *p, uint32_t label)
{
    struct cell *cell = &CELL(p->cell);
    if (p->cell < CELL_VECTOR && (p->size >= 4 || (!p->offset && cell->word >> 8 * p->size == 0))) {
        labels_fill(cell->label, p->cell == RSP ? 0 : label, 8);
        return;
    }
    if (d->is_vex)
        labels_fill(cell->label, 0, CELL_BYTES);
    labels_fill(cell->label + p->offset, label, p->size);
    if (p->cell == CELL_MEMORY)
        memory_store(machine.address, cell, p->size);
}

/* Returns the label of the result in this operand. */
static uint32_t result_record(const struct sources *s, const struct operand *p)
{
    if (p->cell == CELL_X87) /* Its value is not at hand. */
        return label_merge(s->label[0], s->label[1]);
    const uint64_t value = bytes_value(CELL(p->cell).byte + p->offset, p->size);
    struct op *op = op_add(s->count ? OP_COMPUTE : OP_CONSTANT, s->label[0], s->label[1], value, p->size);
    op->other = s->value[1];
    if (p->cell == CELL_MEMORY)
        op_access(op, OP_STORES | (p->is_read ? OP_LOADS : 0), machine.address);
    const uint32_t label = op_label(s->count || p->cell == CELL_MEMORY ? RANK_VALUE : RANK_CONSTANT);
    return p->size > 8 ? label_merge(label, 0) : label;
}

ALWAYS_INLINE uint32_t library_result(const struct decoded *d, const struct sources *s)
{
    if (!s->count)
        return control_constant();
    const uint32_t second = d->is_shift && label_rank(s->label[0]) > RANK_CHOSEN ? 0 : s->label[1];
    return MAX(label_merge(s->label[0], second), machine.made);
}

ALWAYS_INLINE void stub_run(const struct decoded *d)
{
    if (!d->is_bit_string) {
        d->stub();
        return;
    }
    uint64_t *bit = &CELL(d->operand[1].cell).word;
    const uint64_t whole = *bit;
    *bit %= 8ul * d->memory_size;
    d->stub();
    *bit = whole;
}

static uint32_t followed_compute(const struct decoded *d)
{
    const struct sources s = sources_read(d, true);
    uint32_t first = 0;
    stub_run(d);
    for (const struct operand *p = d->operand; p < d->operand + d->operands; p++) {
        if (p->is_written) {
            const uint32_t label = p->cell == RSP ? 0 : result_record(&s, p);
            result_write(d, p, label);
            first = first ?: label;
        }
    }
    if (first || d->operand[0].is_written || !d->writes_flags)
        return first;
    if (d->action != DO_COMPARE) /* Its operands do not fit into an operation. */
        return label_merge(s.label[0], s.label[1]);
    op_add(OP_COMPARE, s.label[0], s.label[1], s.value[0], d->operand[0].size)->other = s.value[1];
    return op_label(RANK_VALUE);
}

static bool matches_constant(const struct decoded *d)
{
    const struct operand *p = &d->operand[0];
    if (d->operand[1].cell != CELL_IMMEDIATE || !d->immediate)
        return false;
    return bytes_value(CELL(p->cell).byte + p->offset, p->size) == bytes_value(CELL(CELL_IMMEDIATE).byte, p->size);
}

/* An allocator computes each address from the sizes of earlier blocks, and so from any input that once gave a size.
 * That input has not decided whether a pointer is null. */
ALWAYS_INLINE bool is_null_test_after_input(const struct decoded *d, uint32_t label)
{
    if (d->action != DO_COMPARE || label_rank(label) != RANK_INPUT - 1 || d->operand[0].size != sizeof(uint64_t))
        return false;
    const unsigned tested = d->operand[0].cell, other = d->operand[1].cell;
    const bool is_derived = !label_is_exact(CELL(tested).label[0]);
    return is_derived && value_may_be_pointer(CELL(tested).word) && (other == tested || !CELL(other).word);
}

void compute_execute(const struct decoded *d)
{
    uint32_t label;
    if (d->is_bit_string)
        bit_string_locate(d);
    memory_fetch(d);
    if (machine.records) {
        label = followed_compute(d);
    } else {
        const struct sources s = sources_read(d, false);
        label = library_result(d, &s);
        if (is_null_test_after_input(d, label))
            label = machine.made;
        stub_run(d);
        for (const struct operand *p = d->operand; p < d->operand + d->operands; p++) {
            if (p->is_written)
                result_write(d, p, label);
        }
    }
    if (d->writes_flags) {
        machine.thread.flags_label = label;
        machine.thread.has_matched = d->action == DO_COMPARE && matches_constant(d);
    }
}

void compute_address(const struct decoded *d)
{
    const struct operand *to = &d->operand[0];
    const bool is_local = d->base == RSP || (d->base == RBP && !label_is_data(CELL(RBP).label[0]) &&
                                             thread_has_on_stack(machine.address));
    struct sources s = {0};
    if (d->base != CELL_NONE && !is_local)
        source_add(&s, CELL(d->base).label[0], CELL(d->base).word);
    if (d->index != CELL_NONE)
        source_add(&s, CELL(d->index).label[0], CELL(d->index).word);
    if (s.count == 1)
        source_add(&s, 0, d->displacement);

    if (to->size == 2)
        memcpy(CELL(to->cell).byte, &machine.address, 2);
    else
        CELL(to->cell).word = to->size == 8 ? machine.address : (uint32_t)machine.address;
    if (machine.records)
        result_write(d, to, to->cell == RSP ? 0 : result_record(&s, to));
    else
        result_write(d, to, is_local && !s.count ? machine.made : library_result(d, &s));
}

/* xadd and cmpxchg also move values, which keep their labels. */
void compute_exchange(const struct decoded *d)
{
    const struct operand *target = &d->operand[0], *source = &d->operand[1];
    const struct operand *second = d->action == DO_EXCHANGE_ADD ? source : &d->operand[2];
    struct cell old, other;
    operand_read(d, target, &old);
    operand_read(d, second, &other);
    const struct sources s = {{old.label[0], other.label[0]},
                              {bytes_value(old.byte, target->size), bytes_value(other.byte, target->size)},
                              2};
    CELL(CELL_MEMORY).word = old.word;
    d->stub();

    uint32_t label = library_result(d, &s);
    if (d->action == DO_EXCHANGE_ADD) {
        label = machine.records ? result_record(&s, target) : label;
        result_write(d, target, label);
    } else if (machine.records) {
        op_add(OP_COMPARE, s.label[1], s.label[0], s.value[1], target->size)->other = s.value[0];
        label = op_label(RANK_VALUE);
    }
    machine.thread.flags_label = label;
    if (d->action == DO_EXCHANGE_IF && s.value[0] == s.value[1]) {
        operand_read(d, source, &other);
        move_to(d, target, source, &other);
    } else {
        move_to(d, second, target, &old);
    }
}

/* cmpsb and scasb, which older compilers use for strcmp and strlen. Only the last round has an operation. */
void compute_scan(const struct decoded *d)
{
    const bool has_two = d->operand[1].cell == CELL_MEMORY;
    const int step = machine.thread.goes_down ? -1 : 1;
    struct cell a = CELL(RAX), b;
    if (d->repeats && !CELL(RCX).word)
        return;
    do {
        if (has_two)
            memory_load(CELL(RSI).word, &a, 1);
        memory_load(CELL(RDI).word, &b, 1);
        CELL(RSI).word += has_two ? step : 0;
        CELL(RDI).word += step;
    } while (d->repeats && --CELL(RCX).word && (*a.byte == *b.byte) == d->condition);

    __asm__("cmpb %2, %1; lahf; seto %%al" : "=a"(machine.thread.flags) : "q"(*a.byte), "q"(*b.byte));
    if (machine.records)
        op_add(OP_COMPARE, *a.label, *b.label, *a.byte, 1)->other = *b.byte;
    machine.thread.flags_label = machine.records ? op_label(RANK_VALUE) : label_merge(*a.label, *b.label);
    string_relabel(d, label_merge(machine.thread.flags_label, 0));
}

void compute_rotate(struct decoded *d)
{
    const struct operand *from = &d->operand[d->operands - 2];
    if (d->memory_size)
        memory_load(machine.address, &CELL(CELL_MEMORY), d->memory_size);
    const uint32_t *label = CELL(from->cell).label;
    if (label[0] == label[from->size - 1])
        compute_execute(d);
    else
        compute_shuffle(d);
}

/* ---- vectors ---- */

/* Logical instructions have no elements, so the operands' fields count. */
static unsigned lane_size(const struct decoded *d, const struct cell *in, unsigned count, unsigned from)
{
    if (count && d->element)
        return d->element;
    unsigned size = 8 - from % 8;
    for (unsigned k = 0; k < count; k++)
        size = field_size(in[k].label + from, size);
    return size;
}

void compute_lanes(const struct decoded *d)
{
    const struct operand *to = &d->operand[0];
    struct cell in[2], *out = &CELL(to->cell);
    unsigned count = 0;
    memory_fetch(d);
    for (const struct operand *p = d->operand; p < d->operand + d->operands && count < 2; p++) {
        if (p->is_read && p->cell != CELL_IMMEDIATE)
            in[count++] = CELL(operand_is_go_zero(d, p) ? CELL_NONE : p->cell);
    }
    d->stub();

    for (unsigned from = 0, end; from < to->size; from = end) {
        end = from + lane_size(d, in, count, from);
        struct sources s = {0};
        for (unsigned k = 0; k < count; k++)
            source_add(&s, in[k].label[from], bytes_value(in[k].byte + from, end - from));
        const struct operand lane = {.cell = to->cell, .offset = from, .size = end - from};
        const uint32_t merged = MAX(label_merge(s.label[0], s.label[1]), machine.made);
        labels_fill(out->label + from, machine.records ? result_record(&s, &lane) : merged, lane.size);
    }
    if (d->is_vex) /* The rest is cleared. Code that wants zeros in a ymm register relies on that. */
        labels_fill(out->label + to->size, count ? 0 : out->label[0], CELL_BYTES - to->size);
}

/* The stub shuffles numbered bytes first. That shows where each byte goes, for any instruction of this kind. The upper
 * half of an element that is packed gets no numbers, or it would saturate. */
static void shuffle_trace(const struct decoded *d, uint8_t origin[CELL_BYTES])
{
    uint8_t saved[OPERANDS][CELL_BYTES];
    const unsigned count = MIN(d->operands, 3);
    for (unsigned k = 0; k < count; k++)
        memcpy(saved[k], CELL(d->operand[k].cell).byte, CELL_BYTES);
    for (unsigned k = 0; k < count; k++) {
        const unsigned cell = d->operand[k].cell;
        for (unsigned i = 0; i < CELL_BYTES && !(d->selector && cell == d->operand[d->selector].cell); i++)
            CELL(cell).byte[i] = d->element && i % d->element >= d->element / 2u ? 0 : 1 + CELL_BYTES * k + i;
    }
    d->stub();
    memcpy(origin, CELL(d->operand[0].cell).byte, CELL_BYTES);
    for (unsigned k = 0; k < count; k++)
        memcpy(CELL(d->operand[k].cell).byte, saved[k], CELL_BYTES);

    for (unsigned k = 0; d->selector && k < count; k++) { /* A selector that is also data could not be numbered. */
        if (k != d->selector && d->operand[k].is_read && d->operand[k].cell == d->operand[d->selector].cell)
            memset(origin, 0, CELL_BYTES);
    }
}

void compute_shuffle(struct decoded *d)
{
    const struct operand *to = &d->operand[0];
    const unsigned size = to->cell == CELL_MEMORY  ? to->size
                          : to->cell < CELL_VECTOR ? 8
                          : d->is_vex              ? CELL_BYTES
                                                   : CELL_BYTES / 2;

    uint32_t label[CELL_BYTES];
    if (operand_is_go_zero(d, &d->operand[1]))
        labels_fill(CELL(CELL_GO_ZERO).label, machine.records ? 0 : machine.made, CELL_BYTES / 2);
    memory_fetch(d);
    if (!d->origin || d->selector)
        shuffle_trace(d, d->origin = d->origin ?: xmalloc(CELL_BYTES));
    const uint8_t *origin = d->origin;
    d->stub();

    for (unsigned i = 0; i < size; i++) {
        const unsigned k = (origin[i] - 1u) / CELL_BYTES;
        if (k >= d->operands) /* A zero extends the field before it. */
            label[i] = i % 8 ? label[i - 1] : 0;
        else
            label[i] = CELL(d->operand[k].cell).label[(origin[i] - 1) % CELL_BYTES];
        if (k < d->operands && d->operand[k].cell < CELL_VECTOR)
            label[i] = label_for_filling(label[i]);
    }
    memcpy(CELL(to->cell).label, label, size * sizeof *label);
    if (to->cell == CELL_MEMORY)
        move_to(d, to, &d->operand[1], &CELL(CELL_MEMORY));
}
