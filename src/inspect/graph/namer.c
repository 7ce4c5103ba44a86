/* Chooses the values that explain an operation, and confirms their names against the line. */
#include <ctype.h>
#include <stdlib.h>

#include "graph/namer_reading.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"
#include "values/expr.h"

#define OPERANDS_DEPTH 8 /* of computations; a division by a constant takes five */
#define STATEMENT_OPS 40

/* A name for a value. It may lack its type. */
struct naming {
    char name[NAME_SIZE];
    struct slot slot;
    struct use use;
    bool is_new; /* The line itself assigns this value. */
};

struct namer *namer_create(const struct graph *g)
{
    struct namer *n = xmalloc(sizeof *n);
    *n = (struct namer){g, .program = code_program(g->code)};
    program_read_dwarf(n->program);
    return n;
}

void namer_destroy(struct namer *n)
{
    if (!n)
        return;
    namer_variables_fini(n);
    map_free(&n->locations);
    free(n);
}

/* ---- names ---- */

static bool is_local(const struct slot *s)
{
    return s->function && strlen(s->path) <= s->own_length;
}

/* Whether an access on the line is the one that the line spells, although the paths differ. Go may move the load of
 * another line into a comparison. */
static bool is_same_field(const struct reading *r, const struct slot *s, uint32_t op, const char *spelled)
{
    char root[NAME_SIZE];
    bool is_exact;
    snprintf(root, sizeof root, "%.*s", (int)expr_name_length(spelled), spelled);
    const bool has_same_root = expr_name_length(s->path) == strlen(root) && text_starts(s->path, root);
    const bool is_direct = strchr(s->path, '.') == strrchr(s->path, '.') && !strchr(s->path, '[');
    if (slot_is_current(r, s))
        return has_same_root || (!is_direct && !variable_has_home(r->n, op, root));
    if (r->n->program->go && slot_is_of_function(r, s) && variable_has_home(r->n, op, root))
        return false;
    /* A variable that is in doubt must not choose between two operands. */
    return spelling_of_path(r->text, s->path + expr_name_length(s->path), &is_exact).start != NULL;
}

/* The line's own words for a slot. Only an access on the line may reach it through another variable, or by an index. */
static bool slot_spell(const struct reading *r, const struct slot *s, uint32_t op, char out[NAME_SIZE])
{
    bool is_exact = false;
    if (!r->has_text)
        return slot_is_current(r, s) && op_is_on_line(r, op) &&
               snprintf(out, NAME_SIZE, "%s", s->path) < (int)NAME_SIZE;
    if (!spelling_copy(spelling_of_path(r->text, s->path, &is_exact), out))
        return false;
    const bool is_own_access =
        r->g->op[op].flags & (OP_LOADS | OP_STORES) && op_is_on_line(r, op) && op_is_under_line(r, op);
    if (is_exact && slot_is_current(r, s))
        return is_own_access || !strchr(s->path, '[');
    return is_own_access && strchr(s->path, '.') && !is_local(s) && is_same_field(r, s, op, out);
}

/* For a field that the line does not spell. Its struct distinguishes it from a namesake in the line. */
static bool field_spell(const struct reading *r, const struct slot *s, char out[NAME_SIZE])
{
    char holder[NAME_SIZE];
    bool is_exact = false;
    const char *name = path_last_name(s->path);
    if (!isalpha((unsigned char)*name) || (s->function && name == s->path))
        return false;
    if (r->has_text && !r->is_lenient && !spelling_has_word(r->text, name))
        return snprintf(out, NAME_SIZE, "%s", name) < (int)NAME_SIZE;
    if (!*function_own_name(s->holder ?: "", holder) ||
        snprintf(out, NAME_SIZE, "%s.%s", holder, name) >= (int)NAME_SIZE)
        return false;
    spelling_of_path(r->text, out, &is_exact);
    return !is_exact;
}

static bool variable_name(struct reading *r, const struct use *u, struct naming *out)
{
    struct slot slot[SLOTS_MOST];
    const size_t count = r->g->op[u->op].frame == r->frame ? variables_of_use(r->n, u, slot) : 0;
    for (size_t i = 0; i < count; i++) {
        *out = (struct naming){.slot = slot[i], .use = *u};
        if (slot_is_current(r, &slot[i]) && slot_spell(r, &slot[i], r->has_text ? 0 : u->op, out->name))
            return true;
    }
    return false;
}

static bool access_name(struct reading *r, uint32_t op, bool is_spelled, struct naming *out)
{
    const bool is_near = op_is_under_line(r, op);
    *out = (struct naming){.use = use_of_result(r->g, op)};
    out->use.size = (uint8_t)op_access_size(r->g, op);
    if ((!is_near && !r->is_lenient && r->g->op[op].frame != r->frame) || !slot_of_access(r->n, op, &out->slot))
        return false;
    if (op_is_premature(r, op))
        return false;
    if (is_spelled ? !slot_spell(r, &out->slot, op, out->name) : !field_spell(r, &out->slot, out->name))
        return false;
    if (is_spelled)
        return is_near || (!op_is_overwritten(r, op) && !path_is_reassigned(r, out->name, op, false));

    const bool may_be_stale = r->n->program->go && is_local(&out->slot) && op != r->op;
    if (may_be_stale && !slot_is_current(r, &out->slot))
        return false;
    return is_near || (r->is_lenient && !op_is_overwritten(r, op));
}

/* The variable to which the line of an operation assigns, if the reading's line uses it. Returns the number of targets.
 */
static unsigned target_name(struct reading *r, uint32_t op, unsigned number, char source[LINE_SIZE], struct naming *out)
{
    char text[LINE_SIZE];
    bool is_innermost, is_exact = false;
    struct spelling target, from;
    const struct code_line *line = reading_line_of(r, op, &is_innermost);
    spelling_prepare(line ? code_text(r->g->code, line) : "", text);
    const unsigned count = spelling_of_assignment(text, number, &target, &from);
    if (!count || !spelling_copy(target, out->name) || out->name[expr_name_length(out->name)] ||
        text_is(out->name, "_"))
        return 0;
    out->is_new = line->line == r->line->line && op_is_under_line(r, op);
    snprintf(source, LINE_SIZE, "  %.*s", (int)(from.end - from.start), from.start);
    return spelling_of_path(r->text, out->name, &is_exact).start && !path_is_reassigned(r, out->name, op, true) ? count
                                                                                                                : 0;
}

static bool result_name(struct reading *r, const struct use *u, struct naming *out)
{
    char callee[NAME_SIZE], source[LINE_SIZE];
    const uint32_t call = r->g->op[u->op].frame == r->frame ? use_boundary(r->g, u) : 0;
    if (r->g->op[call].kind != OP_CALL)
        return false;
    const unsigned number = result_find(r->n, r->g->op[call].value, u->reg, &out->slot);
    if (!number || *out->slot.path || !*function_own_name(code_function_name(r->g->code, r->g->op[call].value), callee))
        return false;

    out->use = *u;
    if (r->n->program->go && target_name(r, call, number - 1, source, out)) {
        const struct spelling s = spelling_of_call(source, callee);
        if (s.start == source + 2 && !*s.end)
            return true;
    }
    if (number > 1 || !op_is_on_line(r, call) || !op_is_under_line(r, call) ||
        (r->has_text && !spelling_has_word(r->text, callee)))
        return false;
    r->has_result = true;
    out->is_new = false;
    const bool is_short =
        spelling_copy(spelling_of_call(r->text, callee), out->name) && strlen(out->name) < NAME_SIZE / 2;
    return (is_short && text_ends(out->name, ")")) || snprintf(out->name, NAME_SIZE, "%s()", callee) < (int)NAME_SIZE;
}

/* Go without DWARF does not describe locals. A line "x := a.b" that loads the field b defines x, and so does "x++". */
static bool definition_name(struct reading *r, uint32_t op, struct naming *out)
{
    char source[LINE_SIZE];
    bool is_exact, is_innermost;
    const struct insn *insn = graph_insn(r->g, op);
    if (!r->n->program->go || !reading_line_of(r, op, &is_innermost) || !is_innermost ||
        target_name(r, op, 0, source, out) != 1)
        return false;
    out->use = use_of_result(r->g, op);
    out->slot = (struct slot){0};
    if (text_ends(source, "++"))
        return r->g->op[op].kind == OP_COMPUTE &&
               (insn->kind == INSN_ADDRESS ? insn->displacement : insn->immediate) == 1;
    if (!slot_of_access(r->n, op, &out->slot) || out->slot.is_target)
        return false;
    const struct spelling s = spelling_of_path(source, out->slot.path, &is_exact);
    out->use.size = (uint8_t)op_access_size(r->g, op);
    if (out->slot.is_length && text_starts(source, "  len(")) {
        out->slot = (struct slot){.type = &type_int};
        return s.start == source + strlen("  len(") && text_is(s.end, ")");
    }
    return s.start == source + 2 && !*s.end;
}

/* Looks through the copies of a value, the nearest first. */
static bool use_name(struct reading *r, struct use u, bool is_spelled, struct naming *out)
{
    for (unsigned copies = 0; copies < COPIES_MOST && u.size && (u.op > r->frame || r->is_lenient); copies++) {
        const uint32_t maker = use_maker(r->g, &u);
        if (is_spelled && (variable_name(r, &u, out) || result_name(r, &u, out)))
            return true;
        const bool is_own_store = r->g->op[maker].flags & OP_STORES && (maker == r->op || op_is_on_line(r, maker));
        if (maker && !is_own_store &&
            (access_name(r, maker, is_spelled, out) || (is_spelled && definition_name(r, maker, out))))
            return true;
        if (!use_back(r->g, &u))
            break;
    }
    return false;
}

/* ---- values ---- */

static const char *naming_words(const struct reading *r, const struct naming *m, char out[NAME_SIZE])
{
    const char *before = m->slot.is_target ? "*" : "", *after = "";
    if (m->slot.is_length && r->n->program->go) {
        before = m->slot.is_target ? "len(*" : "len(";
        after = ")";
    } else if (m->slot.is_length) {
        before = "";
        after = m->slot.type->is_rust ? ".len()" : ".size()";
    }
    if (snprintf(out, NAME_SIZE, "%s%s%s", before, m->name, after) >= (int)NAME_SIZE)
        *out = '\0';
    return out;
}

/* A pointer is worth showing if it is nil, or if it is tested or stored. That of a slice must be compared with nil. */
static bool is_telling(const struct reading *r, const struct naming *m)
{
    const struct op *o = &r->g->op[r->op];
    const enum type_kind kind = m->slot.type->kind;
    if (m->slot.is_length && m->slot.type->size == type_text.size && type_ready(m->slot.type->element)->size == 1)
        return spelling_has_word(r->text, "len"); /* A comparison of strings begins with their lengths. */
    if (kind < TYPE_POINTER || kind == TYPE_VARIANT || m->slot.is_length)
        return true;
    if (kind == TYPE_SEQUENCE)
        return text_starts(spelling_of_opposite(r->text, m->name).start ?: "", "nil");
    return !m->use.value || (o->kind == OP_COMPARE && o->value == m->use.value && !o->other);
}

/* The line may name only the end of a path, or a copy. */
static void value_hide(const struct naming *m, char text[VALUE_SIZE])
{
    secret_value_hide(m->slot.path, text, VALUE_SIZE);
    secret_value_hide(m->name, text, VALUE_SIZE);
}

/* A comparison of strings tests their lengths, and then their bytes. False: the value is neither. */
static bool string_add(struct reading *r, const struct naming *m)
{
    struct naming whole;
    struct named_value v = {.op = namer_string_of(r->n, m->use.op)};
    const bool is_spelled_part =
        m->slot.is_length ? spelling_has_word(r->text, "len") : text_ends(m->name, "]") && !text_ends(m->name, "[]");
    if (!v.op || is_spelled_part)
        return false;

    if (access_name(r, v.op, true, &whole) && string_words(r->n, v.op, m->use.op, v.text) &&
        r->found.count < NAMED_VALUES) {
        text_copy(whole.name, v.name, sizeof v.name);
        value_hide(&whole, v.text);
        r->found.value[r->found.count++] = v;
    }
    return true;
}

static struct named_value *value_add(struct reading *r, struct naming *m, uint32_t op)
{
    if (string_add(r, m))
        return NULL;

    struct named_value v = {.op = op, .is_stored = m->is_new && r->g->op[r->op].kind != OP_COMPARE};
    if (!m->slot.type)
        m->slot.type = use_type(r->n, m->use);
    /* A small number reads alike in all types but bool. */
    if (!m->slot.type && m->use.size >= 4 && m->use.value < UINT16_MAX) {
        m->slot.type = &type_uint;
        m->use.size = 8;
    }
    if (!m->slot.type || slot_size(&m->slot) > m->use.size || !is_telling(r, m) || r->found.count == NAMED_VALUES)
        return NULL;
    if (!*naming_words(r, m, v.name) || !value_words(r->n, &m->slot, m->use.value, v.text))
        return NULL;
    value_hide(m, v.text);
    for (struct named_value *old = r->found.value; old < r->found.value + r->found.count; old++) {
        if (!text_is(old->name, v.name))
            continue;
        if (!old->is_stored && !text_is(old->text, v.text)) /* One of the two names is wrong. */
            *old->text = '\0';
        return NULL;
    }
    r->found.value[r->found.count] = v;
    return &r->found.value[r->found.count++];
}

static void inputs_describe(struct reading *r, uint32_t op, unsigned depth);

static uint32_t question_of(const struct use *u)
{
    return u->label ? LABEL_OP(u->label) : u->op;
}

/* Adds a value, or else the named values from which it was computed. */
static void use_describe(struct reading *r, struct use u, unsigned depth)
{
    struct naming m;
    if (use_name(r, u, true, &m) || use_name(r, u, false, &m)) {
        value_add(r, &m, question_of(&u));
        return;
    }
    for (unsigned copies = 0; copies < COPIES_MOST && u.op > r->frame && use_back(r->g, &u); copies++) {
    }
    const uint32_t op = LABEL_OP(u.label);
    if (depth == OPERANDS_DEPTH || op <= r->frame)
        return;
    if (r->g->op[op].kind == OP_COMPARE || (op == u.label && r->g->op[op].kind == OP_COMPUTE))
        inputs_describe(r, op, depth + 1);
    else if (op != u.label && op_is_under_line(r, op))
        use_describe(r, use_of_result(r->g, op), depth + 1);
}

static bool is_constant(const struct graph *g, struct use u)
{
    return !u.label || (graph_op(g, u.label)->kind == OP_CONSTANT && u.reg == INSN_NO_REGISTER);
}

/* Go compares the two sides as they are written, unless one is a constant. So the name of one side names the other. */
static bool opposite_name(struct reading *r, const struct use side[2], unsigned i, struct naming *out)
{
    char known[NAME_SIZE];
    struct naming other;
    if (!r->n->program->go || !op_is_on_line(r, side->op) || graph_insn(r->g, side->op)->kind != INSN_COMPARE)
        return false;
    if (is_constant(r->g, side[i]) || !use_name(r, side[!i], true, &other))
        return false;
    /* Another variable may have the same value. Then only a fresh load tells which comparison this is. */
    const bool is_fresh =
        (r->g->op[other.use.op].flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS && op_is_on_line(r, other.use.op);
    if (!is_fresh && !spelling_of_opposite(r->text, NULL).start)
        return false;
    *out = (struct naming){.slot.type = other.slot.is_length ? &type_int : other.slot.type, .use = side[i]};
    const struct spelling s = spelling_of_opposite(r->text, naming_words(r, &other, known));
    const bool may_be_bounds_check = strchr(r->text, '[') || strstr(r->text, "min(") || strstr(r->text, "max(");
    return !may_be_bounds_check && spelling_count(r->text, other.name) == 1 && spelling_is_operand(s) &&
           !isdigit((unsigned char)*s.start) && spelling_copy(s, out->name);
}

/* The same for "x > 0" or "x != nil", if the line has no other comparison, and Go has kept its constant. */
static bool tested_name(struct reading *r, const struct use side[2], struct naming *out)
{
    char written[NAME_SIZE], compared[NAME_SIZE];
    const struct spelling s = spelling_of_opposite(r->text, NULL);
    const bool is_plain = graph_insn(r->g, side->op)->kind == INSN_TEST
                              ? side[0].reg == side[1].reg && !side[1].value
                              : graph_insn(r->g, side->op)->operand[1].place == INSN_IMMEDIATE;
    if (!r->n->program->go || !is_plain || side->size != 8 || !op_is_on_line(r, side->op) || strpbrk(r->text, "[/%"))
        return false;
    *out = (struct naming){.use = side[0]};
    if (!spelling_is_operand(s) || !spelling_copy(s, out->name) ||
        !spelling_copy(spelling_of_opposite(r->text, out->name), written))
        return false;
    text_number(side[1].value, compared, sizeof compared);
    if (text_is(written, "nil"))
        out->slot.type = type_pointer_to(&r->n->program->types, NULL);
    return out->slot.type ? !side[1].value && !strchr(r->text, ';')
                          : text_is(written, compared) && !value_is_address(side->value);
}

static void inputs_describe(struct reading *r, uint32_t op, unsigned depth)
{
    const struct op *o = &r->g->op[op];
    const struct insn *insn = graph_insn(r->g, op);
    const struct use side[2] = {use_of_input(r->g, op, 0), use_of_input(r->g, op, 1)};
    const bool is_unary = insn->kind == INSN_TEST && side[0].reg == side[1].reg;
    for (unsigned i = 0; i < 2U - is_unary; i++) {
        struct naming m;
        if (o->kind == OP_COMPARE && !use_name(r, side[i], true, &m) &&
            (opposite_name(r, side, i, &m) || (!i && tested_name(r, side, &m))))
            value_add(r, &m, question_of(&side[i]));
        else if (side[i].label || side[i].reg != INSN_NO_REGISTER)
            use_describe(r, side[i], depth);
    }
}

/* Fresh memory of C or Rust holds whatever was there before. */
static bool replaces_value(struct reading *r, const struct slot *s)
{
    const struct op *o = &r->g->op[r->op];
    const uint32_t old = use_maker(r->g, &(struct use){.label = o->input[1], .size = o->size, .value = o->other});
    const bool is_global = !s->function && strlen(s->path) == s->own_length;
    struct slot before;
    if (op_is_on_line(r, r->op) && text_ends(r->text, ",")) /* A literal is new. */
        return false;
    if (r->n->program->go || is_global || o->kind == OP_COMPUTE || !o->other)
        return true;
    if (slot_of_access(r->n, old, &before))
        return text_is(path_last_name(before.path), path_last_name(s->path));
    return !value_is_address(o->other) && (old || (!o->input[1] && r->g->from > 1));
}

/* Whether the line assigns to the operand, or passes it as "&x" or in "x.Store(v)". A literal may store a namesake. */
static bool may_change(const struct reading *r, const struct naming *m)
{
    const char *at = strstr(r->text, m->name);
    const bool is_passed = at && !is_local(&m->slot) && (at[-1] == '&' || at[strlen(m->name)] == '.');
    return !r->has_text || is_passed || spelling_is_assigned(r->text, m->name);
}

static bool destination_name(struct reading *r, struct naming *out)
{
    const unsigned flags = r->g->op[r->op].flags;
    struct slot slot[SLOTS_MOST];
    if (flags & OP_STORES && access_name(r, r->op, true, out) && may_change(r, out))
        return true;
    if (flags & OP_STORES && access_name(r, r->op, false, out) && (!is_local(&out->slot) || strstr(r->text, out->name)))
        return true;
    for (size_t i = 0, count = variables_of_result(r->n, r->op, slot); i < count; i++) {
        *out = (struct naming){.slot = slot[i], .use = use_of_result(r->g, r->op)};
        if (slot_spell(r, &slot[i], r->op, out->name) && spelling_is_assigned(r->text, out->name))
            return true;
    }
    return false;
}

/* Adds the variable or field that the operation assigns to. */
static bool destination_describe(struct reading *r)
{
    const struct op *o = &r->g->op[r->op];
    struct naming m;
    bool is_innermost;
    if (!destination_name(r, &m))
        return false;

    /* A compiler may give a late store to a variable the line of an earlier assignment. */
    const struct code_line *previous = reading_line_of(r, op_previous(r->g, r->now), &is_innermost);
    const bool is_late = o->kind == OP_MOVE && previous && previous->line > r->line->line;
    struct named_value *v = is_late && is_local(&m.slot) ? NULL : value_add(r, &m, r->op);
    if (!v)
        return false;
    v->is_stored = true;
    if (o->flags & OP_STORES && !is_local(&m.slot) && replaces_value(r, &m.slot))
        value_words(r->n, &m.slot, o->other, v->was);
    value_hide(&m, v->was);
    if (text_is(v->was, v->text))
        *v->was = '\0';
    return true;
}

/* Adds what the line read before the operation, such as the arguments of a call. */
static void statement_describe(struct reading *r)
{
    uint32_t op = r->now;
    for (unsigned steps = 0; steps < STATEMENT_OPS && (op = op_previous(r->g, op)); steps++) {
        struct naming m;
        const struct op *o = &r->g->op[op];
        if (o->kind == OP_BRANCH && !(o->flags & OP_IS_CHECK))
            break;
        const bool is_read = o->kind == OP_MOVE && !(o->flags & OP_STORES) && op_is_on_line(r, op);
        if (is_read && use_name(r, use_of_result(r->g, op), true, &m) && !spelling_is_assigned(r->text, m.name))
            value_add(r, &m, op);
    }
}

static void operation_describe(struct reading *r)
{
    const struct op *o = &r->g->op[r->op];
    if (o->kind == OP_COMPARE)
        inputs_describe(r, r->op, 0);
    else if (o->kind == OP_CALL || o->kind == OP_ENTER || destination_describe(r))
        r->has_result = o->kind == OP_CALL;
    else
        use_describe(r, use_of_result(r->g, r->op), 0);
    if (r->has_result || (!r->found.count && o->kind == OP_COMPARE))
        statement_describe(r);
    r->is_lenient = !r->found.count && o->kind == OP_COMPARE;
    if (r->is_lenient)
        inputs_describe(r, r->op, OPERANDS_DEPTH);
}

/* Finds the frame that ran the line. */
static void reading_place(struct reading *r)
{
    bool is_innermost;
    for (r->now = r->op; r->now; r->now = r->g->op[r->frame].control) {
        r->frame = r->g->op[r->now].frame;
        if (reading_line_of(r, r->now, &is_innermost))
            return;
    }
    r->now = r->op;
    r->frame = r->g->op[r->op].frame;
}

static bool is_only_assigned(const struct reading *r, const char *name)
{
    const char *rest = r->text;
    bool is_exact = false;
    if (!expr_word(&rest, name) || !text_starts(rest, "= "))
        return false;
    spelling_of_path(rest, name, &is_exact);
    return !is_exact;
}

/* Keeps the values in the order of the line. */
static void value_merge(const struct reading *r, const struct named_value *v, struct named_values *out)
{
    for (struct named_value *old = out->value; old < out->value + out->count; old++) {
        if (text_is(old->name, v->name)) {
            *old = v->is_stored && (!old->is_stored || !text_is(old->text, v->text)) ? *v : *old;
            return;
        }
    }
    if (out->count == NAMED_VALUES)
        return;
    size_t i = out->count++;
    const char *at = strstr(r->text, v->name);
    for (; at && i && (strstr(r->text, out->value[i - 1].name) ?: at) > at; i--)
        out->value[i] = out->value[i - 1];
    out->value[i] = *v;
}

void namer_add(struct namer *n, uint32_t op, const struct code_line *line, struct named_values *out)
{
    const struct op *o = graph_op(n->g, op);
    struct reading r = {n, n->g, line, .op = LABEL_OP(o->kind == OP_BRANCH ? o->input[0] : op)};
    if (!line || !n->g->op[r.op].insn || (o->kind == OP_BRANCH && namer_is_bookkeeping(n, LABEL_OP(op))))
        return;
    r.has_text = *code_text(n->g->code, line) != '\0';
    spelling_prepare(code_text(n->g->code, line), r.text);
    reading_place(&r);
    operation_describe(&r);
    for (size_t i = 0; i < r.found.count; i++)
        if (*r.found.value[i].text && (r.found.value[i].is_stored || !is_only_assigned(&r, r.found.value[i].name)))
            value_merge(&r, &r.found.value[i], out);
}

bool namer_location(struct namer *n, uint32_t op, char *out, size_t size)
{
    struct slot s;
    if (!slot_of_access(n, LABEL_OP(op), &s) || !expr_name_length(path_last_name(s.path)))
        return false;
    text_copy(s.path + strspn(s.path, ".[]"), out, size);
    return true;
}

bool namer_is_pointer(struct namer *n, uint32_t op)
{
    const struct use u = use_of_result(n->g, LABEL_OP(op));
    if (u.size != 8 || !value_is_address(u.value))
        return false;
    const struct type *t = use_type(n, u);
    return !t || t->kind >= TYPE_POINTER;
}

struct type *namer_field(struct namer *n, uint32_t op, uint64_t *address)
{
    struct slot s;
    if (!slot_of_access(n, LABEL_OP(op), &s) || s.is_payload || s.type->kind == TYPE_STRUCT)
        return NULL;
    *address = graph_op(n->g, op)->address;
    if (s.type->kind == TYPE_MAP && s.is_length) /* Go keeps it apart from the field. */
        return &type_int;
    *address -= s.is_length ? s.type->length_at : s.type->data_at;
    return s.type;
}

/* Go's runtime and its DWARF spell packages and type arguments differently. */
const char *slot_holder_name(const struct slot *s)
{
    if (!s->holder || strpbrk(s->holder, "[{"))
        return NULL;
    return strrchr(s->holder, '.') ? strrchr(s->holder, '.') + 1 : s->holder;
}

const char *namer_holder(struct namer *n, uint32_t op)
{
    struct slot s;
    return slot_of_access(n, LABEL_OP(op), &s) ? slot_holder_name(&s) : NULL;
}

bool namer_is_map_size(struct namer *n, uint32_t op)
{
    struct slot s;
    return slot_of_access(n, LABEL_OP(op), &s) && s.type->kind == TYPE_MAP && s.is_length;
}

uint64_t namer_field_offset(struct namer *n, uint32_t op)
{
    struct slot s;
    return slot_of_access(n, LABEL_OP(op), &s) && !text_ends(s.path, "]") ? s.offset : 0;
}
