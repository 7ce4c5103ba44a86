/* Go's compiler may let the location of a variable run on into the next block of the function, although that block is
 * entered from elsewhere. So a location counts only if the jumps into its range agree with it. */
#include <dwarf.h>
#include <stdlib.h>

#include "trace/instruction.h"
#include "util/alloc.h"
#include "values/resolve.h"

enum { RETURN = 0xc3, INDIRECT = 0xff, INDIRECT_JUMP = 4 };

/* Addresses are those of the file. */
struct jump {
    uint64_t from, to;
};

struct jumps {
    struct jump *jump;
    uint64_t *detached; /* the blocks that the instruction before them does not lead to */
    size_t count, blocks;
};

struct range {
    Dwarf_Addr from, to;
    Dwarf_Op *op;
    size_t ops;
};

static size_t entries_count(const struct jumps *all, uint64_t address)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++)
        count += all->jump[i].to == address;
    return count;
}

static void jumps_list(const struct go_program *go, const struct pclntab_function *f, struct jumps *all)
{
    const uint8_t *code = go_bytes(go, f->entry, f->end - f->entry + INSTRUCTION_MOST);
    uint64_t table = 0;
    for (uint64_t pc = f->entry - go->bias; code && pc < f->end - go->bias;) {
        const struct instruction i = instruction_read(code);
        const bool is_table = i.length && i.opcode == INDIRECT && (code[i.modrm_at] >> 3 & 7) == INDIRECT_JUMP;
        if (i.flow == FLOW_BRANCH || i.flow == FLOW_JUMP)
            *ARRAY_ADD(all->jump, all->count) = (struct jump){pc, pc + i.length + (uint64_t)(int64_t)i.distance};
        table = is_table ? pc : table;
        pc += i.length;
        code = i.length ? code + i.length : NULL;
        if (i.flow == FLOW_JUMP || i.opcode == RETURN || is_table)
            *ARRAY_ADD(all->detached, all->blocks) = pc;
    }
    for (size_t i = 0; table && i < all->blocks; i++)
        if (!entries_count(all, all->detached[i]))
            *ARRAY_ADD(all->jump, all->count) = (struct jump){table, all->detached[i]};
}

static struct range range_at(Dwarf_Die die, uint64_t pc)
{
    Dwarf_Attribute attribute;
    Dwarf_Addr base;
    struct range r;
    ptrdiff_t next = 0;
    if (location_attribute(&die, DW_AT_location, &attribute))
        while ((next = dwarf_getlocations(&attribute, next, &base, &r.from, &r.to, &r.op, &r.ops)) > 0)
            if (r.from <= pc && pc < r.to)
                return r;
    return (struct range){0};
}

static bool is_register(const Dwarf_Op *op)
{
    return (op->atom >= DW_OP_reg0 && op->atom <= DW_OP_reg31) || op->atom == DW_OP_regx;
}

/* A variable in a register may be on the stack too, which shows only where several ways meet. */
static bool ranges_agree(const struct range *own, const struct range *source, bool is_only_way)
{
    for (const Dwarf_Op *op = own->op; op < own->op + own->ops; op++) {
        bool is_confirmed = !is_only_way && !is_register(op);
        for (size_t i = 0; i < source->ops; i++)
            is_confirmed |= source->op[i].atom == op->atom && source->op[i].number == op->number;
        if (!is_confirmed)
            return false;
    }
    return true;
}

static void variable_check(const struct jumps *all, uint64_t pc, struct variable *v)
{
    const struct range own = range_at(v->die, pc);
    for (size_t i = 0; own.ops && i < all->count; i++) {
        const struct jump *j = &all->jump[i];
        if (j->to <= own.from || j->to >= own.to || (j->from >= own.from && j->from < own.to))
            continue;
        bool may_lead_here = j->to <= pc, is_detached = false;
        for (const struct jump *back = all->jump; back < all->jump + all->count; back++)
            may_lead_here |= back->from >= j->to && back->from < own.to && back->to > own.from && back->to <= pc;
        for (size_t k = 0; k < all->blocks; k++)
            is_detached |= all->detached[k] == j->to;
        const struct range source = range_at(v->die, j->from);
        v->is_misplaced |= may_lead_here && !ranges_agree(&own, &source, is_detached && entries_count(all, j->to) == 1);
    }
}

void go_locations_check(const struct go_program *go, struct site *site)
{
    struct pclntab_function f;
    struct jumps all = {0};
    if (!go || !pclntab_find(&go->table, site->address, &f))
        return;
    jumps_list(go, &f, &all);
    for (size_t i = 0; i < site->variables; i++)
        variable_check(&all, site->address - site->object->base, &site->variable[i]);
    free(all.jump);
    free(all.detached);
}
