/* Reads a variable at a hit: from Go's registers, from the stack, or by a DWARF location (DWARF 5, section 2.6). A
 * location that needs more than is here, such as a value on entry, counts as optimized out. */
#include <dwarf.h>
#include <string.h>

#include "values/resolve.h"

#define STACK_MOST 32
#define VALUE_MOST (1u << 16) /* bytes of a value that is not in memory */
#define XMM_AT 160

struct evaluation {
    const struct site *site;
    const struct machine *machine;
    struct reader *reader;
    uint64_t stack[STACK_MOST];
    size_t depth;
    bool is_value; /* The top of the stack is the value, not its address. */
};

static bool register_read(const struct machine *m, uint64_t number, uint64_t *value)
{
    uint8_t floats[TRACER_FLOAT_BYTES];
    if (number < XMM0) {
        *value = m->stop->registers.value[number];
        return true;
    }
    if (number >= XMM0 + 16 || !tracer_float_registers(m->tracer, m->stop->tid, floats))
        return false;
    memcpy(value, floats + XMM_AT + 16 * (number - XMM0), 8);
    return true;
}

static bool push(struct evaluation *e, uint64_t value)
{
    if (e->depth == STACK_MOST)
        return false;
    e->stack[e->depth++] = value;
    return true;
}

static bool push_register(struct evaluation *e, uint64_t number, uint64_t offset)
{
    uint64_t value;
    return register_read(e->machine, number, &value) && push(e, value + offset);
}

bool location_attribute(Dwarf_Die *die, unsigned code, Dwarf_Attribute *out)
{
    if (!dwarf_attr(die, code, out))
        return false;
    /* Go 1.25 writes expressions as blocks, which libdw refuses in DWARF 5. Short ones have the same encoding. */
    if (out->form == DW_FORM_block1 && *out->valp < 0x80)
        out->form = DW_FORM_exprloc;
    return true;
}

static size_t location_find(const struct site *site, Dwarf_Die die, unsigned code, Dwarf_Op **op)
{
    Dwarf_Attribute attribute;
    size_t count;
    const uint64_t pc = site->address - site->object->base;
    if (!location_attribute(&die, code, &attribute))
        return 0;
    return dwarf_getlocation_addr(&attribute, pc, op, &count, 1) > 0 ? count : 0;
}

static bool compute(struct evaluation *e, uint8_t atom)
{
    if (e->depth < 2)
        return false;
    const uint64_t b = e->stack[--e->depth];
    uint64_t *a = &e->stack[e->depth - 1];
    switch (atom) {
    case DW_OP_plus: *a += b; return true;
    case DW_OP_minus: *a -= b; return true;
    case DW_OP_mul: *a *= b; return true;
    case DW_OP_and: *a &= b; return true;
    case DW_OP_or: *a |= b; return true;
    case DW_OP_shl: *a <<= b & 63; return true;
    case DW_OP_shr: *a >>= b & 63; return true;
    default: return false;
    }
}

static bool push_indexed(struct evaluation *e, Dwarf_Die die, const Dwarf_Op *op)
{
    Dwarf_Attribute attribute, entry;
    Dwarf_Addr address;
    return dwarf_attr(&die, DW_AT_location, &attribute) && !dwarf_getlocation_attr(&attribute, op, &entry) &&
           !dwarf_formaddr(&entry, &address) && push(e, address + e->site->object->base);
}

static bool step(struct evaluation *e, const struct variable *v, const Dwarf_Op *op);

/* The frame base is a register, or an expression. LLVM adds an offset to the CFA if the frame is large. */
static bool push_frame(struct evaluation *e, const struct variable *v, uint64_t offset)
{
    Dwarf_Op *op;
    struct evaluation base = {e->site, e->machine, e->reader, .depth = 0};
    const size_t count = location_find(e->site, e->site->function, DW_AT_frame_base, &op);
    for (size_t i = 0; i < count; i++) {
        if (op[i].atom == DW_OP_fbreg || !step(&base, v, &op[i]))
            return false;
    }
    return base.depth && push(e, base.stack[base.depth - 1] + offset);
}

static bool step(struct evaluation *e, const struct variable *v, const Dwarf_Op *op)
{
    uint64_t *top = e->depth ? &e->stack[e->depth - 1] : NULL;
    switch (op->atom) {
    case DW_OP_reg0 ... DW_OP_reg31: e->is_value = true; return push_register(e, op->atom - DW_OP_reg0, 0);
    case DW_OP_regx: e->is_value = true; return push_register(e, op->number, 0);
    case DW_OP_breg0 ... DW_OP_breg31: return push_register(e, op->atom - DW_OP_breg0, op->number);
    case DW_OP_lit0 ... DW_OP_lit31: return push(e, op->atom - DW_OP_lit0);
    case DW_OP_const1u ... DW_OP_consts: return push(e, op->number);
    case DW_OP_addr: return push(e, op->number + e->site->object->base);
    case DW_OP_addrx: return push_indexed(e, v->die, op);
    case DW_OP_fbreg: return push_frame(e, v, op->number);
    case DW_OP_call_frame_cfa: return e->machine->base && push(e, e->machine->base);
    case DW_OP_deref: return top && reader_word(e->reader, *top, top);
    case DW_OP_plus_uconst: return push(e, op->number) && compute(e, DW_OP_plus);
    case DW_OP_stack_value: e->is_value = true; return true;
    default: return compute(e, op->atom);
    }
}

static bool piece_read(struct evaluation *e, uint8_t *to, uint64_t size)
{
    if (!e->depth || (e->is_value && size > 8))
        return false;
    if (e->is_value)
        memcpy(to, &e->stack[e->depth - 1], size);
    return e->is_value || reader_read(e->reader, e->stack[e->depth - 1], to, size);
}

static bool constant_read(const struct variable *v, struct reader *r, struct value *out)
{
    Dwarf_Die die = v->die;
    Dwarf_Attribute attribute;
    Dwarf_Word number;
    if (v->type->size > 8 || dwarf_formudata(dwarf_attr_integrate(&die, DW_AT_const_value, &attribute), &number))
        return reader_fails(r, PROBLEM_OPTIMIZED, NULL);
    *out = value_number(r, v->type, number);
    return true;
}

static bool dwarf_read(struct evaluation *e, const struct variable *v, struct value *out)
{
    Dwarf_Op *op;
    const size_t count = v->is_misplaced ? 0 : location_find(e->site, v->die, DW_AT_location, &op);
    const uint64_t size = v->type->size < VALUE_MOST ? v->type->size : 0;
    if (!count)
        return constant_read(v, e->reader, out);

    uint8_t *bytes = reader_allocate(e->reader, 2 * size);
    uint8_t *is_missing = memset(bytes + size, 1, size);
    uint64_t done = 0;
    bool is_known = true;
    for (size_t i = 0; i < count; i++) {
        if (op[i].atom != DW_OP_piece) {
            is_known = is_known && step(e, v, &op[i]);
            continue;
        }
        if (op[i].number > size - done)
            break;
        if (is_known && piece_read(e, bytes + done, op[i].number))
            memset(is_missing + done, 0, op[i].number);
        done += op[i].number;
        e->depth = 0;
        e->is_value = false;
        is_known = true;
    }
    *out = (struct value){v->type, .bytes = bytes, .is_missing = is_missing};
    if (done) /* Go leaves out padding, which would shift the later pieces. */
        return done == size || !e->reader->types->go.program || reader_fails(e->reader, PROBLEM_OPTIMIZED, NULL);
    if (is_known && e->depth && !e->is_value)
        *out = value_at(v->type, e->stack[e->depth - 1]);
    else if (is_known && size && piece_read(e, bytes, size))
        out->is_missing = NULL;
    else
        return reader_fails(e->reader, PROBLEM_OPTIMIZED, NULL);
    return true;
}

bool variable_read(const struct site *site, const struct variable *v, const struct machine *m, struct reader *r,
                   struct value *out)
{
    *out = value_at(v->type, m ? m->base + (uint64_t)v->offset : 0);
    if (m && v->where == BY_DWARF && !dwarf_read(&(struct evaluation){site, m, r, .depth = 0}, v, out))
        return false;
    if (m && v->where == IN_REGISTERS) {
        uint8_t *bytes = reader_allocate(r, v->type->size);
        for (size_t i = 0; i < v->pieces; i++) {
            uint64_t word;
            if (!register_read(m, v->piece[i].reg, &word))
                return reader_fails(r, PROBLEM_OPTIMIZED, NULL);
            word += (uint64_t)v->offset;
            memcpy(bytes + v->piece[i].at, &word, v->piece[i].size);
        }
        *out = (struct value){v->type, .bytes = bytes};
    }
    return !v->is_escaped || value_deref(r, *out, out);
}

/* ---- homes ---- */

static bool home_read(const struct site *site, const struct variable *v, const Dwarf_Op *op, size_t count,
                      struct variable_home *out)
{
    struct evaluation e = {site, .depth = 0};
    Dwarf_Op *base;
    if (count != 1 && (count != 2 || op[1].atom != DW_OP_deref))
        return false;
    *out = (struct variable_home){count == 1 ? HOME_MEMORY : HOME_INDIRECT, .reg = REPLAY_REGISTERS};
    switch (op->atom) {
    case DW_OP_reg0 ... DW_OP_reg31:
        *out = (struct variable_home){HOME_REGISTER, .reg = op->atom - DW_OP_reg0};
        return true;
    case DW_OP_breg0 ... DW_OP_breg15:
        out->reg = op->atom - DW_OP_breg0;
        out->offset = (int64_t)op->number;
        return true;
    case DW_OP_call_frame_cfa:
        out->reg = site->base_register;
        out->offset = site->base_offset;
        return out->reg < REPLAY_REGISTERS;
    case DW_OP_fbreg:
        if (location_find(site, site->function, DW_AT_frame_base, &base) != 1 || base->atom == DW_OP_fbreg ||
            !home_read(site, v, base, 1, out))
            return false;
        out->kind = count == 1 ? HOME_MEMORY : HOME_INDIRECT;
        out->offset += (int64_t)op->number;
        return true;
    case DW_OP_addr:
    case DW_OP_addrx: out->offset = step(&e, v, op) ? (int64_t)e.stack[0] : 0; return out->offset != 0;
    default: return false;
    }
}

size_t variable_homes(const struct site *site, const struct variable *v, struct variable_home out[VARIABLE_PIECES])
{
    Dwarf_Op *op;
    const size_t count = v->is_misplaced ? 0 : location_find(site, v->die, DW_AT_location, &op);
    size_t homes = 0;
    uint64_t done = 0;
    for (size_t first = 0, end = 0; first < count && homes < VARIABLE_PIECES; first = ++end) {
        while (end < count && op[end].atom != DW_OP_piece && op[end].atom != DW_OP_bit_piece)
            end++;
        if (end < count && op[end].atom == DW_OP_bit_piece)
            break;
        const uint64_t size = end < count ? op[end].number : v->type->size;
        if (home_read(site, v, op + first, end - first, &out[homes])) {
            out[homes].at = done;
            out[homes++].size = size;
        }
        done += size;
    }
    const bool lacks_padding = done != v->type->size && v->type->owner && v->type->owner->go.program;
    return lacks_padding ? 0 : homes;
}
