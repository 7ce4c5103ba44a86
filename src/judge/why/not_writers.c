/* The statements that write a field. The accesses in the graph give its address and its offsets, and source text
 * confirms that a store at such an offset means this field. */
#include <ctype.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"
#include "why/not.h"

#define SETTERS_MOST 3 /* calls through which a constant is followed */

/* How well an instruction is known to write the field. Only the best of each line count. */
enum fit { FIT_NONE, FIT_CALL, FIT_STORE, FIT_OFFSET, FIT_ADDRESS };

struct writer {
    uint64_t pc;
    const struct code_line *line;
    enum fit fit;
    int64_t shift; /* of the field in the stored bytes */
    struct static_value value;
};

struct writers {
    struct omission *omission;
    struct field *field;
    struct map offsets; /* by offset, and by pair of receiver and offset */
    struct map users;   /* by receiver: its methods have accessed the field */
    struct map seen;    /* by pc: the operation that stored to the field */
    struct writer *writer;
    size_t count;
};

/* The type of which a function is a method, as a key. 0: it has none. */
static uint64_t receiver_key(const char *function)
{
    const char *end = strstr(function, ").") ?: strrchr(function, ':');
    return end ? map_key(function, (size_t)(end - function)) : 0;
}

/* The base register of an inlined method cannot be told from others. */
static uint64_t receiver_of(const struct writers *w, const struct insn *i)
{
    const struct routines *all = w->omission->routines;
    const struct code_line *line;
    const size_t lines = code_lines_at(all->code, i->pc, &line);
    if (!lines || i->base == INSN_NO_REGISTER || i->index != INSN_NO_REGISTER)
        return 0;
    const struct static_value base = routine_register(all, i->pc, i->base);
    const bool is_first = base.kind == STATIC_PARAMETER && base.number == (code_program(all->code)->go ? RAX : RDI);
    return is_first || (lines > 1 && i->displacement) ? receiver_key(line->function) : 0;
}

static void accesses_learn(struct writers *w)
{
    const struct graph *g = w->omission->graph;
    if (w->field->offset)
        map_put(&w->offsets, w->field->offset, w);
    for (size_t i = 1; w->field->access && i < g->insns; i++) {
        const struct op *op = &g->op[w->field->access[i]];
        const struct insn *insn = &g->insn[i];
        const struct code_line *line;
        if (op->insn && code_lines_at(g->code, insn->pc, &line))
            map_put(&w->users, receiver_key(line->function), w);
        if (op->flags & OP_STORES)
            map_put(&w->seen, insn->pc, (void *)(uintptr_t)w->field->access[i]);
        if (!op->insn || op->address != w->field->address || insn->operand[0].size > sizeof(uint64_t))
            continue;
        map_put(&w->offsets, (uint64_t)insn->displacement, w);
        if (receiver_of(w, insn))
            map_put(&w->offsets, map_pair_key(receiver_of(w, insn), (uint64_t)insn->displacement), w);
    }
}

static const char *indexes_skip(const char *text)
{
    for (int depth = 0; *text && (depth || *text == '['); text++)
        depth += (*text == '[') - (*text == ']');
    return text + strspn(text, " ");
}

/* Whether the text after a variable assigns to it. Go may assign to a list of variables. */
static bool is_assignment(const char *rest)
{
    if (text_starts(rest, "++") || text_starts(rest, "--"))
        return true;
    rest += *rest == ',' ? strcspn(rest, "=(){;<>!:\"") : strspn(rest, "+-*/|&^%");
    return rest[0] == '=' && rest[1] != '=' && rest[1] != '>';
}

enum mention { MENTION_NONE, MENTION_LENT, MENTION_ASSIGNED };

/* A variable is lent if its address is taken or its method is called, as for an atomic store. */
static enum mention mention_of(const char *text, const char *name)
{
    enum mention found = MENTION_NONE;
    for (const char *at = text; (at = word_next(text, at, name)) != NULL; at++) {
        const char *rest = indexes_skip(at + strlen(name));
        const char *start = at;
        while (start > text && (isalnum((unsigned char)start[-1]) || strchr("_.->[]+", start[-1])))
            start--;
        if (is_assignment(rest) || text_starts(start, "++") || text_starts(start, "--") ||
            !strncasecmp(rest, ".store(", strlen(".store(")))
            return MENTION_ASSIGNED;
        if ((start > text && start[-1] == '&') || (*rest == '.' && rest[1 + strcspn(rest + 1, "(. ")] == '('))
            found = MENTION_LENT;
    }
    return found;
}

bool line_assigns(const char *text, const char *variable)
{
    return mention_of(text, variable) == MENTION_ASSIGNED;
}

/* Whether the line assigns to the field by its whole name, or to a struct that holds it. */
static bool assigns_path(const char *text, const char *name)
{
    char path[FIELD_NAME];
    for (text_copy(name, path, sizeof path); mention_of(text, path) != MENTION_ASSIGNED;) {
        char *dot = strrchr(path, '.');
        if (dot)
            *dot = '\0';
        if (!dot || field_member(path) == path)
            return false;
    }
    return true;
}

static enum fit fit_by_text(const struct writers *w, const struct insn *i, const char *text, bool has_offset)
{
    const struct field *f = w->field;
    const enum mention mention = mention_of(text, f->member);
    const bool stores = insn_stores(i) && !insn_uses_frame(i);
    const bool assigns = f->address ? assigns_path(text, f->name) : mention == MENTION_ASSIGNED;
    if ((assigns || mention == MENTION_ASSIGNED) && has_offset)
        return FIT_OFFSET;
    if (mention == MENTION_LENT && code_is_inlined_library(w->omission->graph->code, i->pc))
        return has_offset ? FIT_OFFSET : FIT_NONE;
    if (!assigns)
        return mention && has_offset && i->operand[0].is_read ? FIT_OFFSET : FIT_NONE;
    return stores ? FIT_STORE : i->kind == INSN_CALL && !text_starts(text, "let ") ? FIT_CALL : FIT_NONE;
}

/* The struct in which a statement `x.member = ...` has the member. NULL: the two types cannot be compared. */
static const char *assigned_holder(const struct writers *w, uint64_t pc, const char *text)
{
    char variable[FIELD_NAME];
    const struct field *f = w->field;
    snprintf(variable, sizeof variable, "%.*s", (int)expr_name_length(text), text);
    const char *rest = text + strlen(variable);
    rest += strspn(rest, ".->");
    if (!f->holder || !text_starts(rest, f->member) || !text_starts(rest + strlen(f->member), " "))
        return NULL;
    return namer_holder_at(w->omission->why->namer, pc, variable, f->member);
}

static struct writer writer_of(const struct writers *w, const struct insn *i)
{
    const struct graph *g = w->omission->graph;
    struct writer found = {.pc = i->pc};
    const bool stores = insn_stores(i) && !insn_uses_frame(i);
    const uint32_t seen = (uint32_t)(uintptr_t)map_get(&w->seen, i->pc);
    if ((!stores && i->kind != INSN_CALL) || !code_lines_at(g->code, i->pc, &found.line) || !found.line->line)
        return found;

    if (seen || (stores && w->field->address && i->base == INSN_NO_REGISTER && i->index == INSN_NO_REGISTER)) {
        found.shift = (int64_t)w->field->address - (seen ? (int64_t)g->op[seen].address : i->displacement);
        found.fit = (uint64_t)found.shift < i->operand[0].size ? FIT_ADDRESS : FIT_NONE;
        return found;
    }
    const char *text = *w->field->member ? code_text(g->code, found.line) : "";
    const bool has_offset = stores && map_get(&w->offsets, (uint64_t)i->displacement);
    /* Other types have a `self.state` too, and a pointer to any field has the offset 0. */
    const uint64_t receiver = receiver_key(found.line->function);
    const bool seems_other =
        receiver && w->users.count && !map_get(&w->users, receiver) && !(has_offset && i->displacement);
    const char *holder = assigned_holder(w, i->pc, text);
    if (holder ? !text_is(holder, w->field->holder) : seems_other)
        return found;
    if (*text)
        found.fit = fit_by_text(w, i, text, has_offset);
    else if (has_offset && map_get(&w->offsets, map_pair_key(receiver_of(w, i), (uint64_t)i->displacement)))
        found.fit = FIT_OFFSET;
    return found;
}

/* A setter stores what its caller passes. For a question about one value, those calls are the writers. */
static void writer_add(struct writers *w, struct writer writer, unsigned depth)
{
    const struct routines *all = w->omission->routines;
    const struct routine *r = routine_at(all, writer.pc);
    if (writer.value.kind != STATIC_PARAMETER || depth == SETTERS_MOST || !r->callers) {
        *ARRAY_ADD(w->writer, w->count) = writer;
        return;
    }
    for (size_t i = 0; i < r->callers; i++) {
        struct writer call = {r->caller[i], .shift = writer.shift};
        call.value = routine_register(all, call.pc, (uint8_t)writer.value.number);
        if (code_lines_at(all->code, call.pc, &call.line))
            writer_add(w, call, depth + 1);
    }
}

static void routine_search(struct writers *w, const struct routine *r)
{
    struct writer *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i < r->insns; i++) {
        const struct writer writer = writer_of(w, &r->insn[i]);
        if (writer.fit)
            *ARRAY_ADD(found, count) = writer;
    }
    for (size_t i = 0; i < count; i++) {
        bool is_best = true;
        for (size_t k = 0; k < count && found[i].fit < FIT_OFFSET; k++)
            is_best &= found[k].fit <= found[i].fit || !lines_are_equal(found[k].line, found[i].line);
        const struct static_value stored = routine_stored(w->omission->routines, found[i].pc);
        if (w->field->value || stored.kind == STATIC_CONSTANT)
            found[i].value = stored;
        if (is_best)
            writer_add(w, found[i], 0);
    }
    free(found);
}

/* ---- values ---- */

static uint64_t constant_of(const struct field *f, const struct writer *w)
{
    return field_cut(f, w->shift < (int64_t)sizeof(uint64_t) ? w->value.number >> 8 * w->shift : 0);
}

/* "leader" is the end of StateLeader, RAFT_LEADER and becomeLeader. Returns the length of that identifier. */
static size_t naming_length(const char *text, const char *value)
{
    for (const char *at = text; (at = strcasestr(at, value)) != NULL; at++) {
        const char *start = at, *end = at + strlen(value);
        while (start > text && isalnum((unsigned char)start[-1]))
            start--;
        if (!text_is_in_word(*end))
            return (size_t)(end - start);
    }
    return 0;
}

/* The constant is named in its line, or in a caller of an inlined setter. Without source, the function's name is a
 * hint. */
static const char *naming_text(struct code *code, const struct writer *w, size_t level)
{
    const struct code_line *line;
    if (code_lines_at(code, w->pc, &line) <= level)
        return "";
    const char *text = code_text(code, &line[level]);
    return *text ? strchr(text, '=') ?: text : line[level].function;
}

/* The shortest name wins, so "candidate" is not StatePreCandidate. */
static void number_learn(const struct writers *w)
{
    struct field *f = w->field;
    for (size_t level = 0; level < SETTERS_MOST && !f->has_number; level++) {
        size_t shortest = SIZE_MAX;
        for (size_t i = 0; i < w->count; i++) {
            const size_t length = naming_length(naming_text(w->omission->graph->code, &w->writer[i], level), f->value);
            if (!length || length >= shortest || w->writer[i].value.kind != STATIC_CONSTANT)
                continue;
            shortest = length;
            f->number = constant_of(f, &w->writer[i]);
            f->has_number = true;
        }
    }
}

static bool may_store_value(const struct writers *w, const struct writer *writer)
{
    const struct field *f = w->field;
    if (!f->value)
        return !f->address || writer->value.kind != STATIC_CONSTANT || constant_of(f, writer) != f->current;
    if (!f->has_number)
        return naming_length(naming_text(w->omission->graph->code, writer, 0), f->value);
    return writer->value.kind != STATIC_CONSTANT || constant_of(f, writer) == f->number;
}

size_t not_writers_find(struct omission *o, struct field *f)
{
    struct writers w = {o, .field = f};
    accesses_learn(&w);
    for (size_t i = 0; i < o->routines->count; i++)
        routine_search(&w, &o->routines->routine[i]);
    if (f->value && *f->value != '"')
        number_learn(&w);
    for (size_t i = 0; i < w.count; i++)
        if (may_store_value(&w, &w.writer[i]))
            omission_goal_add(o, w.writer[i].pc, w.writer[i].line, 0);
    map_fini(&w.offsets);
    map_fini(&w.seen);
    map_fini(&w.users);
    free(w.writer);
    return w.count;
}
