/* From an address to a field: the nearest copy of its pointer that has a type tells what is there. */
#include <dwarf.h>

#include "graph/namer_parts.h"
#include "util/alloc.h"
#include "util/text.h"

#define DEPTH_MOST 24

static void path_add(struct slot *s, const char *sign, const char *name)
{
    size_t used = strlen(s->path);
    if (used + strlen(sign) + strlen(name) >= sizeof s->path)
        used = 0;
    snprintf(s->path + used, sizeof s->path - used, "%s%s", sign, name);
    s->is_target = s->is_alias = false;
}

/* The source does not name the inside of an atomic, a cell or a newtype. */
static bool is_wrapper(const struct type *t, const struct type_field *f)
{
    return f->type->size == t->size &&
           (strcasestr(t->name, "atomic") || text_starts(t->name, "NonNull<") || text_is(f->name, "__0"));
}

/* Without DWARF, a field that has the name of its type counts as embedded. The flags of its name tell. */
static bool is_embedded(const struct type *t, const struct type_field *f)
{
    enum { FIELDS_AT = 56, FIELD_SIZE = 24, EMBEDDED = 8 };
    const struct go_program *go = t->address && f->is_embedded ? t->owner->go.program : NULL;
    if (!go)
        return f->is_embedded;
    const uint64_t field = go_pointer(go, t->address + FIELDS_AT) + FIELD_SIZE * (uint64_t)(f - t->field);
    const uint8_t *flags = go_bytes(go, go_pointer(go, field), 1);
    return flags && *flags & EMBEDDED;
}

/* Locks and closures of Go are not the program's state. */
static bool is_of_runtime(const struct type *t)
{
    static const char *const names[] = {"sync.", "internal/", "runtime.", "noalg.", "struct { F uintptr", NULL};
    return text_starts_any(t->name, names);
}

static bool field_enter(struct slot *s, uint64_t *offset)
{
    const struct type *t = s->type;
    const struct type_field *found = NULL;
    for (size_t i = 0; i < t->fields; i++) {
        if (*offset - t->field[i].offset >= t->field[i].type->size)
            continue;
        if (found || t->field[i].bits) /* It is in a union, or shares its byte. */
            return false;
        found = &t->field[i];
    }
    if (!found)
        return false;

    s->type = type_ready(found->type);
    *offset -= found->offset;
    const bool is_unspoken = is_embedded(t, found) && (s->type->kind == TYPE_STRUCT || t->is_rust);
    if (t->is_rust && text_starts(t->name, "{closure_env")) { /* Its fields are the variables that it captured. */
        s->is_alias = text_starts(found->name, "_ref__");
        s->is_target = false;
        s->own_length = sizeof s->path;
        text_copy(found->name + (s->is_alias ? strlen("_ref__") : 0), s->path, sizeof s->path);
    } else if (!is_unspoken && !is_wrapper(t, found)) {
        path_add(s, ".", found->name + (t->is_rust && text_starts(found->name, "__") ? 2 : 0));
        s->holder = t->name;
        s->offset = found->offset + *offset;
    }
    return true;
}

/* As in an Option, only one variant may have fields. */
static bool payload_enter(struct slot *s)
{
    const struct type *t = s->type;
    size_t found = 0;
    for (size_t i = 0; i < t->fields; i++) {
        if (type_ready(t->field[i].type)->fields) {
            s->type = t->field[i].type;
            found++;
        }
    }
    s->is_payload = true;
    return found == 1;
}

bool slot_enter(struct slot *s, uint64_t offset)
{
    for (unsigned depth = 0; depth < DEPTH_MOST; depth++) {
        const struct type *t = s->type = type_defined(s->type);
        switch (t->kind) {
        case TYPE_STRUCT:
            if (text_is(t->name, "time.Time")) /* It is one value, which no single word shows. */
                return true;
            if (is_of_runtime(t) || !field_enter(s, &offset))
                return false;
            break;
        case TYPE_ARRAY:
            s->type = type_ready(t->element);
            if (s->type->size <= 1 && s->type->kind != TYPE_BOOL) /* A buffer of bytes may hold anything. */
                return false;
            offset %= s->type->size ? s->type->size : 1;
            path_add(s, "[]", "");
            break;
        case TYPE_VARIANT:
            if (t->count && offset == t->data_at)
                return true;
            if (!payload_enter(s))
                return false;
            break;
        case TYPE_SEQUENCE:
            s->is_length = offset == t->length_at && !t->has_end;
            return s->is_length || offset == t->data_at;
        case TYPE_POINTER: return offset == t->data_at;
        case TYPE_MAP: return !offset && t->layout == MAP_OF_GO;
        default: return !offset && t->kind != TYPE_OPAQUE;
        }
    }
    return false;
}

uint64_t slot_size(const struct slot *s)
{
    if (s->type->kind == TYPE_VARIANT)
        return s->type->count;
    return s->type->kind < TYPE_POINTER ? s->type->size : 8;
}

/* Moves from a pointer to what is at this offset from its value. */
static bool slot_follow(struct slot *s, uint64_t offset, bool is_indexed)
{
    struct type *t = s->type;
    if (t->kind == TYPE_MAP) { /* A map of Go begins with its length. */
        s->is_length = !s->is_length && !offset;
        return s->is_length;
    }
    if (s->is_length || (t->kind != TYPE_POINTER && t->kind != TYPE_SEQUENCE))
        return false;
    s->type = type_defined(t->element);
    s->is_payload = false;
    s->is_target = !s->is_alias && (!t->die.addr || dwarf_tag(&t->die) != DW_TAG_reference_type);
    s->is_alias = false;
    offset -= t->kind == TYPE_POINTER ? t->length_at : 0;
    if (!s->type->size || (s->type->size == 1 && s->type->kind == TYPE_INT) || offset > INT32_MAX)
        return false;
    if (t->kind == TYPE_SEQUENCE || (is_indexed && (offset >= s->type->size || s->type->kind < TYPE_STRUCT))) {
        path_add(s, "[]", "");
        offset %= s->type->size;
    }
    return offset < s->type->size && slot_enter(s, offset);
}

/* Go passes a type's descriptor to the functions of its runtime that allocate, and to those that look into a map. */
static bool runtime_result_find(struct namer *n, uint32_t call, struct slot *out)
{
    const char *callee = code_function_name(n->g->code, n->g->op[call].value);
    const bool is_map = text_starts(callee, "runtime.mapa"), is_malloc = text_starts(callee, "runtime.mallocgc");
    if (!is_map && !is_malloc && !text_is(callee, "runtime.newobject"))
        return false;
    for (uint32_t op = call; (op = op_previous(n->g, op)) && n->g->op[op].kind != OP_CALL;) {
        const struct insn_operand *to = graph_insn(n->g, op)->operand;
        if (to->place != INSN_REGISTER || !to->is_written || to->reg != (is_malloc ? RBX : RAX))
            continue;
        struct type *t = type_ready(type_of_go(&n->program->types, n->g->op[op].value));
        *out = (struct slot){.type = type_pointer_to(&n->program->types, is_map ? t->element : t), .is_alias = true};
        return true;
    }
    return false;
}

/* All that is known to hold the value at one of its uses. */
static size_t slots_of_use(struct namer *n, const struct use *u, struct slot out[SLOTS_MOST + 2])
{
    const uint32_t maker = use_maker(n->g, u), call = use_boundary(n->g, u);
    size_t count = variables_of_use(n, u, out);
    if (n->g->op[call].kind == OP_CALL)
        count += (u->reg == RAX && runtime_result_find(n, call, &out[count])) ||
                 result_find(n, n->g->op[call].value, u->reg, &out[count]);
    return count + slot_of_access(n, maker, &out[count]);
}

struct type *use_type(struct namer *n, struct use u)
{
    struct slot slot[SLOTS_MOST + 2];
    const unsigned size = u.size;
    for (unsigned copies = 0; copies < COPIES_MOST; copies++) {
        if (slots_of_use(n, &u, slot) && slot_size(slot) == size)
            return slot->is_length ? &type_int : slot->type;
        if (!use_back(n->g, &u))
            break;
    }
    return NULL;
}

/* The base of an address, or its index if that is the pointer. `sum` is the address that the instruction computed. */
static bool base_find(const struct graph *g, uint32_t op, uint64_t sum, struct use *out)
{
    const struct op *o = &g->op[op];
    const struct insn *insn = graph_insn(g, op);
    uint32_t base = o->base, index = o->index;
    if (insn->kind == INSN_ADDRESS) { /* The stack pointer is no input. */
        const bool has_only_index =
            insn->index != INSN_NO_REGISTER && !o->input[1] && o->other == (uint64_t)insn->displacement;
        base = has_only_index ? 0 : o->input[0];
        index = o->input[!has_only_index];
    }
    *out = (struct use){op, base, insn->base, 8, sum - (uint64_t)insn->displacement};
    if (insn->index == INSN_NO_REGISTER)
        return true;
    const struct use added = use_of_result(g, index == LABEL_OP(index) ? index : 0);
    const struct use made = use_of_result(g, base == LABEL_OP(base) ? base : 0);
    const uint64_t whole = out->value;
    out->value = made.size == 8 ? made.value : whole - added.value * insn->scale;
    if (insn->scale == 1 && (int64_t)(whole - out->value) > (int64_t)out->value)
        *out = (struct use){op, index, insn->index, 8, whole - out->value};
    return added.size || made.size == 8;
}

/* Moves from a pointer that an operation computed to the pointer from which it did so. */
static bool arithmetic_undo(const struct graph *g, struct use *u, bool *is_indexed)
{
    const uint32_t op = use_maker(g, u);
    const struct insn *insn = graph_insn(g, op);
    const uint64_t sum = u->value;
    if (insn->kind == INSN_ADDRESS) {
        *is_indexed |= insn->index != INSN_NO_REGISTER;
        return base_find(g, op, sum, u);
    }
    if (insn->kind != INSN_ADD || g->op[op].kind != OP_COMPUTE)
        return false;
    const struct use a = use_of_input(g, op, 0), b = use_of_input(g, op, 1);
    if (insn->operand[0].place == INSN_REGISTER && insn->operand[1].place == INSN_IMMEDIATE) {
        *u = (struct use){op, a.label, insn->operand[0].reg, 8, sum - (uint64_t)insn->immediate};
        return true;
    }
    *is_indexed = true;
    *u = (int64_t)a.value > (int64_t)b.value ? a : b;
    return u->size == 8;
}

static bool target_find(struct namer *n, struct use u, uint64_t address, bool is_indexed, struct slot *out)
{
    struct slot slot[SLOTS_MOST + 2];
    struct slot plain = {0}; /* "*p" says less than the field that p points to. */
    for (unsigned copies = 0; copies < COPIES_MOST; copies++) {
        if (u.reg != INSN_NO_REGISTER && variable_in_memory(n, u.op, u.reg, (int64_t)(address - u.value), out) &&
            (!plain.type || strchr(out->path, '.')))
            return true;
        if (u.reg == RSP || !u.value)
            break;
        for (size_t i = 0, count = slots_of_use(n, &u, slot); i < count; i++) {
            *out = slot[i];
            if (!slot_follow(out, address - u.value, is_indexed))
                continue;
            if (strchr(out->path, '.') || (!out->is_target && !plain.type))
                return true;
            plain = plain.type ? plain : *out;
        }
        if (!use_back(n->g, &u) && !arithmetic_undo(n->g, &u, &is_indexed))
            break;
    }
    *out = plain;
    return plain.type != NULL;
}

/* An instruction that copies several fields has an operation for each. Returns the address of the first. */
static uint64_t access_start(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    while (o[-1].insn == o->insn && o[-1].visit == o->visit && o[-1].address + o[-1].size == o->address)
        o--;
    return o->address;
}

static bool access_find(struct namer *n, uint32_t op, struct slot *out)
{
    const struct op *o = &n->g->op[op];
    const struct insn *insn = graph_insn(n->g, op);
    const bool has_one_address = o->kind != OP_COPY && insn->kind != INSN_PUSH && insn->kind != INSN_POP &&
                                 (insn->operand[0].place == INSN_MEMORY) != (insn->operand[1].place == INSN_MEMORY);
    struct use base;
    if (has_one_address && base_find(n->g, op, access_start(n->g, op), &base) &&
        target_find(n, base, o->address, insn->index != INSN_NO_REGISTER, out))
        return true;
    return !(o->flags & OP_ON_STACK) && variable_in_memory(n, op, INSN_NO_REGISTER, (int64_t)o->address, out);
}

bool slot_of_access(struct namer *n, uint32_t op, struct slot *out)
{
    if (!(n->g->op[op].flags & (OP_LOADS | OP_STORES)) || n->depth == DEPTH_MOST)
        return false;
    struct slot *known = map_get(&n->locations, op);
    if (!known) {
        map_put(&n->locations, op, known = xcalloc(1, sizeof *known));
        n->depth++;
        if (access_find(n, op, out))
            *known = *out;
        n->depth--;
    }
    *out = *known;
    return known->type != NULL;
}
