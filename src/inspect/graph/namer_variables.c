/* Which variables are in which registers and in which memory: by DWARF, or else by Go's ABI. */
#include <stdlib.h>

#include "graph/namer_parts.h"
#include "util/alloc.h"
#include "util/text.h"

#define TWIN_REACH 400 /* operations of a frame */

struct home {
    struct variable_home at;
    const struct variable *variable;
};

/* The variables at one address, inner ones last. */
struct scope {
    struct sites sites;
    struct home *home;
    size_t homes;
};

static const struct site *signature_at(struct namer *n, uint64_t pc)
{
    static const struct site none;
    const struct go_program *go = n->program->go;
    struct pclntab_function f;
    if (!go || go->table.version < PCLNTAB_1_18 || !pclntab_find(&go->table, pc, &f))
        return &none;
    struct sites *s = map_get(&n->signatures, f.entry);
    if (s)
        return s->site;

    map_put(&n->signatures, f.entry, s = xcalloc(1, sizeof *s));
    struct site *site = site_add(s, f.entry);
    const char *name = pclntab_name(&go->table, &f);
    const struct code_line *line;
    const bool has_source = code_lines_at(n->g->code, f.entry, &line) && *code_text(n->g->code, line);
    if (n->program->objects || (has_source && !strchr(name, '['))) /* A generic function has a hidden argument. */
        resolve_go_entry(n->program, &f, site);
    for (size_t i = 0; i < site->variables; i++)
        site->variable[i].function = name;
    return site;
}

static void homes_add(struct scope *s)
{
    struct variable_home at[VARIABLE_PIECES];
    for (size_t i = 0; i < s->sites.count; i++) {
        const struct site *site = &s->sites.site[i];
        for (size_t v = 0; v < site->variables; v++)
            for (size_t k = variable_homes(site, &site->variable[v], at); k--;)
                *ARRAY_ADD(s->home, s->homes) = (struct home){at[k], &site->variable[v]};
    }
}

/* The caller's frame has the large arguments, and a place to spill each of the others. */
static void argument_homes_add(struct namer *n, uint64_t pc, struct scope *s)
{
    const struct site *site = signature_at(n, pc);
    struct pclntab_function f;
    if (!site->variables || !pclntab_find(&n->program->go->table, pc, &f))
        return;
    const int64_t base = pclntab_frame(&n->program->go->table, &f, pc) + 8;
    for (const struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        const int64_t offset = base + (v->where == ON_STACK ? v->offset : v->spill);
        if (!v->is_result && (v->where == ON_STACK || !site->is_opaque))
            *ARRAY_ADD(s->home, s->homes) = (struct home){{HOME_MEMORY, RSP, offset, 0, v->type->size}, v};
    }
}

static const struct scope *scope_at(struct namer *n, uint64_t pc)
{
    struct scope *s = map_get(&n->scopes, pc);
    if (s)
        return s;
    map_put(&n->scopes, pc, s = xcalloc(1, sizeof *s));

    const struct code_function *f = code_function_at(n->g->code, pc);
    const struct scope *near = f ? map_get(&n->functions, f->from) : NULL;
    if (near && near->sites.count) {
        resolve_dwarf_near(n->program, near->sites.site, pc, &s->sites);
    } else if (f && !near) {
        resolve_dwarf_address(n->program, pc, &s->sites);
        map_put(&n->functions, f->from, s);
    }
    argument_homes_add(n, pc, s);
    homes_add(s);
    return s;
}

static const struct scope *globals_list(struct namer *n)
{
    if (!n->globals) {
        n->globals = xcalloc(1, sizeof *n->globals);
        resolve_dwarf_globals(n->program, &n->globals->sites);
        homes_add(n->globals);
    }
    return n->globals;
}

static bool slot_of_variable(const struct variable *v, uint64_t offset, struct slot *out)
{
    *out = (struct slot){.type = v->type, .function = v->function, .is_alias = v->is_escaped};
    if (!strchr("~.", *v->name) && !text_is(v->name, "_") && !v->is_result)
        text_copy(v->name, out->path, sizeof out->path);
    const bool is_found = slot_enter(out, offset);
    out->own_length = strlen(out->path);
    return is_found;
}

static bool memory_find(struct namer *n, const struct scope *s, unsigned reg, int64_t offset, struct slot *out)
{
    for (size_t i = s->homes; i--;) {
        const struct home *h = &s->home[i];
        const uint64_t inside = (uint64_t)offset - (uint64_t)h->at.offset;
        if (h->at.reg == reg && h->at.kind == HOME_MEMORY && inside < h->at.size)
            return slot_of_variable(h->variable, h->at.at + inside, out);
        if (h->at.reg == reg && h->at.kind == HOME_INDIRECT && !inside && !h->at.at) {
            struct variable pointer = *h->variable;
            pointer.type = type_pointer_to(&n->program->types, pointer.type);
            pointer.is_escaped = true;
            return slot_of_variable(&pointer, 0, out);
        }
    }
    return false;
}

bool variable_in_memory(struct namer *n, uint32_t op, unsigned reg, int64_t offset, struct slot *out)
{
    const bool is_static = reg == INSN_NO_REGISTER;
    reg = is_static ? REPLAY_REGISTERS : reg;
    const bool is_found = memory_find(n, scope_at(n, graph_insn(n->g, op)->pc), reg, offset, out) ||
                          (is_static && memory_find(n, globals_list(n), reg, offset, out));
    out->use = use_of_result(n->g, op);
    return is_found;
}

bool variable_has_home(struct namer *n, uint32_t op, const char *name)
{
    const struct scope *s = scope_at(n, graph_insn(n->g, op)->pc);
    for (size_t i = 0; i < s->homes; i++)
        if (text_is(s->home[i].variable->name, name))
            return true;
    return false;
}

const char *namer_holder_at(struct namer *n, uint64_t pc, const char *variable, const char *member)
{
    const struct scope *s = scope_at(n, pc);
    for (size_t i = s->homes; i--;) {
        if (!text_is(s->home[i].variable->name, variable))
            continue;
        struct type *type = type_defined(s->home[i].variable->type);
        struct slot field = {.type = type->kind == TYPE_POINTER ? type_defined(type->element) : type};
        uint64_t offset;
        const bool has_member = field.type->kind == TYPE_STRUCT && type_field_find(field.type, member, &offset);
        return has_member && slot_enter(&field, offset) ? slot_holder_name(&field) : NULL;
    }
    return NULL;
}

static size_t register_find(const struct scope *s, struct use u, unsigned reg, struct slot out[SLOTS_MOST])
{
    size_t count = 0;
    for (size_t i = s->homes; i-- && count < SLOTS_MOST;)
        if (s->home[i].at.kind == HOME_REGISTER && s->home[i].at.reg == reg)
            count += slot_of_variable(s->home[i].variable, s->home[i].at.at, &out[count]);
    for (size_t i = 0; i < count; i++)
        out[i].use = u;
    return count;
}

/* Returns the number of the argument or result, from 1, or 0. */
static unsigned signature_find(const struct site *site, bool is_result, unsigned reg, struct slot *out)
{
    unsigned number = 0;
    for (size_t i = 0; i < site->variables; i++) {
        const struct variable *v = &site->variable[i];
        number += v->is_result == is_result;
        for (size_t k = 0; v->is_result == is_result && v->where == IN_REGISTERS && k < v->pieces; k++)
            if (v->piece[k].reg == reg)
                return slot_of_variable(v, v->piece[k].at, out) ? number : 0;
    }
    return 0;
}

/* The first copy of a value in its frame. */
static struct use first_in_frame(const struct graph *g, struct use u)
{
    const uint32_t frame = g->op[u.op].frame;
    for (unsigned copies = 0; copies < COPIES_MOST && graph_op(g, u.label)->frame == frame; copies++)
        if ((graph_op(g, u.label)->flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS || !use_back(g, &u))
            break;
    return u;
}

/* Unoptimized Rust stores a variable only for the debugger, and computes with a twin of it. */
static size_t twins_find(struct namer *n, const struct use *u, struct slot *out, size_t most)
{
    const struct graph *g = n->g;
    const struct use first = first_in_frame(g, *u);
    uint64_t later[TWIN_REACH];
    size_t count = 0, stores = 0;
    uint32_t op = u->op;
    for (unsigned steps = 0; steps < TWIN_REACH && count < most && (op = op_previous(g, op)); steps++) {
        const struct op *o = &g->op[op];
        const struct insn *insn = graph_insn(g, op);
        if (!(o->flags & OP_STORES) || !(o->flags & OP_ON_STACK))
            continue;
        later[stores++] = o->address;
        const bool is_plain = insn->base == RSP && insn->index == INSN_NO_REGISTER && insn->operand[0].size == o->size;
        if (!is_plain || o->value != u->value ||
            memmem(later, (stores - 1) * sizeof *later, &o->address, sizeof *later))
            continue;
        const struct use twin = first_in_frame(g, use_of_result(g, op));
        if (twin.label == first.label && (first.label || twin.reg == first.reg))
            count += variable_in_memory(n, u->op, RSP, insn->displacement, &out[count]);
    }
    return count;
}

bool argument_find(struct namer *n, const struct use *u, struct slot *out)
{
    const bool is_found = n->program->go && use_boundary(n->g, u) == n->g->op[u->op].frame &&
                          signature_find(signature_at(n, graph_insn(n->g, u->op)->pc), false, u->reg, out);
    out->use = *u;
    return is_found;
}

size_t variables_of_use(struct namer *n, const struct use *u, struct slot out[SLOTS_MOST])
{
    const uint64_t pc = graph_insn(n->g, u->op)->pc;

    const struct scope *s = scope_at(n, pc);
    size_t count = register_find(s, *u, u->reg, out);
    if (s->sites.count && dwarf_site_is_rust(s->sites.site))
        count += twins_find(n, u, out + count, SLOTS_MOST - count);
    return count ? count : argument_find(n, u, out);
}

size_t variables_of_result(struct namer *n, uint32_t op, struct slot out[SLOTS_MOST])
{
    const struct op *o = &n->g->op[op];
    const struct insn *insn = graph_insn(n->g, op);
    const struct insn_operand *to = insn->operand;
    const bool is_last = op + 1 == n->g->ops || o[1].insn != o->insn;
    if (o->kind > OP_SELECT || !is_last || o->size < to->size || insn->operand[1].is_written)
        return 0;
    const struct scope *after = scope_at(n, insn->pc + insn->length);
    if (to->place == INSN_REGISTER)
        return to->is_written && to->reg < RIP ? register_find(after, use_of_result(n->g, op), to->reg, out) : 0;
    const bool is_found = o->flags & OP_STORES && insn->index == INSN_NO_REGISTER &&
                          memory_find(n, after, insn->base, insn->displacement, out);
    out->use = use_of_result(n->g, op);
    return is_found;
}

unsigned result_find(struct namer *n, uint64_t function, unsigned reg, struct slot *out)
{
    if (n->program->go)
        return signature_find(signature_at(n, function), true, reg, out);
    const struct scope *s = reg == RAX ? scope_at(n, function) : NULL;
    if (!s || !s->sites.count)
        return 0;
    *out = (struct slot){.type = type_ready(type_of_dwarf(&n->program->types, &s->sites.site->function))};
    /* Rust returns a struct of two small fields in two registers. */
    const uint64_t size = out->type->size;
    return size <= 8 && slot_enter(out, 0) && slot_size(out) == size;
}

static void scope_free(struct scope *s)
{
    if (!s)
        return;
    sites_fini(&s->sites);
    free(s->home);
    free(s);
}

void namer_variables_fini(struct namer *n)
{
    for (size_t i = 0; i < n->scopes.capacity; i++)
        scope_free(n->scopes.slot[i].value);
    for (size_t i = 0; i < n->signatures.capacity; i++)
        if (n->signatures.slot[i].value)
            sites_fini(n->signatures.slot[i].value);
    scope_free(n->globals);
    map_fini(&n->scopes);
    map_fini(&n->functions);
    map_free(&n->signatures);
}
