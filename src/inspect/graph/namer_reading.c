#include "graph/namer_reading.h"

#include "util/text.h"
#include "values/expr.h"

#define FUNCTION_LINES 600

const struct code_line *reading_line_of(const struct reading *r, uint32_t op, bool *is_innermost)
{
    const struct code_line *line;
    const size_t count =
        r->g->op[op].frame == r->frame ? code_lines_at(r->g->code, graph_insn(r->g, op)->pc, &line) : 0;
    for (size_t i = 0; i < count; i++) {
        *is_innermost = !i;
        if (line[i].function == r->line->function && line[i].file == r->line->file)
            return &line[i];
    }
    return NULL;
}

bool op_is_on_line(const struct reading *r, uint32_t op)
{
    bool is_innermost;
    const struct code_line *line = reading_line_of(r, op, &is_innermost);
    return line && is_innermost && line->line == r->line->line;
}

bool op_is_under_line(const struct reading *r, uint32_t op)
{
    bool is_innermost;
    while (r->g->op[op].frame > r->frame)
        op = r->g->op[r->g->op[op].frame].control;
    const struct code_line *line = reading_line_of(r, op, &is_innermost);
    if (!line || line->line != r->line->line)
        return false;
    uint32_t at = r->now;
    for (unsigned steps = 0; at > op && steps < COPIES_MOST; steps++) {
        at = op_previous(r->g, at);
        if (r->g->op[at].insn == r->g->op[r->now].insn && r->g->op[at].visit != r->g->op[r->now].visit)
            return false;
    }
    return at == op;
}

bool op_is_overwritten(const struct reading *r, uint32_t access)
{
    const struct op *a = &r->g->op[access];
    if (r->op - access > SEARCH_MOST)
        return true;
    for (const struct op *o = a + 1; o < &r->g->op[r->op]; o++)
        if (o->flags & OP_STORES && o->address < a->address + a->size && a->address < o->address + o->size)
            return true;
    return false;
}

bool op_is_premature(const struct reading *r, uint32_t load)
{
    bool is_innermost;
    if (!(r->g->op[load].flags & OP_LOADS) || !op_is_on_line(r, load))
        return false;
    for (uint32_t op = load + 1; op < r->g->ops && op < load + COPIES_MOST; op++) {
        const struct op *o = &r->g->op[op];
        const struct code_line *line = reading_line_of(r, op, &is_innermost);
        const bool is_above = line && line->line < r->line->line;
        if (line && !is_above && o->kind == OP_BRANCH) /* A line above may now belong to the next round. */
            break;
        if (o->flags & OP_STORES && o->address == r->g->op[load].address)
            return is_above;
    }
    return false;
}

static const char *text_at(const struct reading *r, unsigned number)
{
    struct code_line line = *r->line;
    line.line = number;
    return code_text(r->g->code, &line);
}

static bool line_assigns(const struct reading *r, unsigned number, const char *path)
{
    char name[NAME_SIZE], text[LINE_SIZE];
    snprintf(name, sizeof name, "%.*s", (int)expr_name_length(path), path);
    if (!strstr(text_at(r, number), name))
        return false;
    spelling_prepare(text_at(r, number), text);
    return spelling_is_assigned(text, name) || spelling_is_assigned(text, path);
}

/* An assignment such as "a = b" needs no instruction, so every line counts that may have run. */
static bool is_assigned_below(const struct reading *r, const char *path, unsigned first)
{
    unsigned depth = text_ends(text_at(r, first), "{");
    bool is_other_arm = false;
    for (unsigned number = first + 1; number < r->line->line; number++) {
        const char *text = text_at(r, number);
        if (*text == '}' && !depth)
            is_other_arm = text_starts(text, "} else");
        else
            depth += text_ends(text, "{") - (*text == '}');
        if (!is_other_arm && line_assigns(r, number, path))
            return true;
    }
    return false;
}

bool path_is_reassigned(const struct reading *r, const char *path, uint32_t since, bool is_definition)
{
    bool is_innermost;
    const struct code_line *first = reading_line_of(r, since, &is_innermost);
    unsigned checked = 0, steps = 0;
    uint32_t op = r->now;
    const struct code_line *above = first;
    for (uint32_t at = since; at && (!above || !above->line) && steps++ < COPIES_MOST; at = op_previous(r->g, at))
        above = reading_line_of(r, at, &is_innermost);
    if (above && above->line && is_assigned_below(r, path, above->line))
        return true;
    for (; op >= since && op && steps++ < SEARCH_MOST; op = op_previous(r->g, op)) {
        const struct code_line *line = reading_line_of(r, op, &is_innermost);
        if (is_definition && op > since + 1 && r->g->op[op].insn == r->g->op[since].insn)
            return true;
        if (!line || line->line == checked || line->line == r->line->line ||
            (is_definition && first && line->line == first->line))
            continue;
        checked = line->line;
        if (line_assigns(r, checked, path))
            return true;
    }
    return !op || op >= since;
}

static unsigned go_function_start(const struct reading *r)
{
    unsigned number = r->line->line;
    while (number > 1 && !text_starts(text_at(r, number), "func "))
        number--;
    return number;
}

static bool go_variable_changes(const struct reading *r, const char *path)
{
    const unsigned first = go_function_start(r);
    const bool is_argument = spelling_has_word(text_at(r, first), path);
    for (unsigned number = first + 1; number < first + FUNCTION_LINES && !text_starts(text_at(r, number), "func ");
         number++) {
        const char *text = text_at(r, number), *declares = strstr(text, ":=");
        const bool is_new =
            declares && !is_argument && (!memchr(text, ',', (size_t)(declares - text)) || text_ends(text, "{"));
        if (!is_new && line_assigns(r, number, path))
            return true;
    }
    return false;
}

/* Go gives a value the name of a variable for as long as the value lives: also before it is assigned to that variable,
 * and after the next assignment. So a variable that changes needs the line that assigned this value. */
static bool go_variable_holds(const struct reading *r, const char *path, struct use u)
{
    bool is_innermost;
    bool is_stored = false;
    struct slot argument;
    if (!go_variable_changes(r, path))
        return true;
    for (unsigned copies = 0; copies < COPIES_MOST; copies++) {
        const uint32_t boundary = use_boundary(r->g, &u), op = boundary ? boundary : use_maker(r->g, &u);
        const struct code_line *line = reading_line_of(r, op, &is_innermost);
        if (op <= r->frame)
            return !is_stored && (!boundary || (argument_find(r->n, &u, &argument) && text_is(argument.path, path))) &&
                   !is_assigned_below(r, path, go_function_start(r)) &&
                   !path_is_reassigned(r, path, r->frame + 1, false);
        const bool is_reload = (r->g->op[op].flags & (OP_LOADS | OP_ON_STACK)) == (OP_LOADS | OP_ON_STACK);
        const bool is_spill = r->g->op[op].flags & OP_STORES && r->g->op[op].kind == OP_MOVE && !strchr(path, '.');
        const bool is_copy = is_reload || is_spill || (r->g->op[op].kind == OP_MOVE && !r->g->op[op].flags);
        is_stored |= op == r->op && is_spill;
        if (line && !is_copy && (op == r->op || is_stored) == (line->line == r->line->line) &&
            line_assigns(r, line->line, path))
            return !path_is_reassigned(r, path, op, true);
        if (boundary || (!is_reload && r->g->op[op].flags & OP_LOADS) || !use_back(r->g, &u))
            break;
    }
    return false;
}

bool slot_is_of_function(const struct reading *r, const struct slot *s)
{
    char own[NAME_SIZE], wanted[NAME_SIZE];
    if (!expr_name_length(s->path) || !s->function || r->g->op[s->use.op].frame != r->frame)
        return false;
    return text_is(function_own_name(s->function, own), function_own_name(r->line->function, wanted));
}

bool slot_is_current(const struct reading *r, const struct slot *s)
{
    char path[PATH_SIZE];
    if (!slot_is_of_function(r, s))
        return !s->function && expr_name_length(s->path);
    snprintf(path, sizeof path, "%.*s", (int)s->own_length, s->path);
    if (!r->has_text) /* Only the source confirms a variable of Go. */
        return !r->n->program->go;
    /* A partial result may inherit the name of an operand. */
    const uint32_t maker = use_maker(r->g, &s->use);
    const bool is_computed = r->g->op[maker].kind == OP_COMPUTE || r->g->op[maker].kind == OP_SELECT;
    if (is_computed && s->use.reg != INSN_NO_REGISTER && !s->path[strlen(path)] && op_is_under_line(r, maker) &&
        !line_assigns(r, r->line->line, path))
        return false;
    /* A load may run before the assignment that selects its pointer. */
    const bool is_base = !r->n->program->go && s->use.reg != INSN_NO_REGISTER && s->path[strlen(path)];
    if (is_base && path_is_reassigned(r, path, r->g->op[maker].frame == r->frame ? maker : r->frame + 1, true))
        return false;
    return r->n->program->go ? go_variable_holds(r, path, s->use) : !path_is_reassigned(r, path, s->use.op, false);
}
