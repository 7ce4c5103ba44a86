/* Reads the words of a question, and answers those about a line or a function. */
#include "why/not.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "why/ask.h"
#include "why/messages.h"

bool omission_routines_read(struct omission *o, struct drd_error *e)
{
    o->routines = o->why->routines = o->why->routines ?: routines_read(o->graph, e);
    return o->routines != NULL;
}

void omission_fini(struct omission *o)
{
    map_fini(&o->goal_numbers);
    map_fini(&o->others);
    free(o->frame_objects);
    free(o->goal);
    free(o->futile);
}

const struct goal *omission_goal_at(const struct omission *o, uint64_t pc)
{
    const size_t number = (uintptr_t)map_get(&o->goal_numbers, pc);
    return number ? &o->goal[number - 1] : NULL;
}

void omission_goal_add(struct omission *o, uint64_t pc, const struct code_line *line, unsigned hops)
{
    if (omission_goal_at(o, pc))
        return;
    *ARRAY_ADD(o->goal, o->goals) = (struct goal){pc, line, hops, 0};
    map_put(&o->goal_numbers, pc, (void *)o->goals);
}

void omission_title(struct omission *o, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(o->answer->title, sizeof o->answer->title, format, arguments);
    va_end(arguments);
}

const char *omission_start(const struct omission *o, char out[STEP_NAME_SIZE])
{
    const struct step_at from = {o->graph->process, .sequence = o->graph->from};
    char name[STEP_NAME_SIZE];
    snprintf(out, STEP_NAME_SIZE, "%.100s or earlier", step_name(&o->why->why->names, o->subject->node, &from, name));
    return from.sequence > 1 ? out : "its start";
}

/* A jump has no operation, so the branch that leads to it stands in. */
void omission_runs_list(struct omission *o)
{
    const struct graph *g = o->graph;
    for (uint32_t n = 1; n <= o->until; n++) {
        const struct op *op = &g->op[n];
        const struct goal *goal = omission_goal_at(o, g->insn[op->insn].pc);
        const bool is_part = op->kind == OP_COPY || (op->insn == op[-1].insn && op->visit == op[-1].visit);
        const bool ends_in_goal = op->kind == OP_BRANCH && omission_goal_at(o, op->value);
        if (((goal && !goal->hops && !is_part) || ends_in_goal) && omission_owns(o, n))
            *ARRAY_ADD(o->futile, o->futiles) = n;
    }
}

void omission_last_run_find(struct omission *o)
{
    omission_runs_list(o);
    o->since = o->futiles ? o->futile[o->futiles - 1] : 0;
}

/* ---- places ---- */

struct place {
    const char *name; /* of the file or the function */
    unsigned line;    /* 0: it is a function */
};

static bool is_at_place(const struct code_line *line, const struct place *p)
{
    char name[WHY_TEXT];
    if (p->line)
        return line->line == p->line && text_ends_path(line->file, p->name);
    if (!strstr(line->function, strrchr(p->name, ':') ?: p->name))
        return false;
    return word_ends(line->function, p->name) || word_ends(why_function_text(line->function, name), p->name);
}

/* A compiler moves loads and constants to where their line does not run, but not these. */
static bool has_effect(const struct insn *i)
{
    return i->kind == INSN_CALL || i->kind == INSN_RETURN || i->kind == INSN_COMPARE || i->kind == INSN_TEST ||
           (insn_stores(i) && !insn_uses_frame(i));
}

static void place_goals_add(struct omission *o, const struct place *p, bool needs_effect)
{
    for (const struct routine *r = o->routines->routine; r < o->routines->routine + o->routines->count; r++) {
        for (const struct insn *i = r->insn; i < r->insn + r->insns; i++) {
            const bool is_entry = i->pc == r->function->from;
            const bool is_tail_call =
                i->kind == INSN_JUMP && (i->target < r->function->from || i->target >= r->function->to);
            if (needs_effect ? !has_effect(i) && !is_entry && !is_tail_call
                             : i->kind == INSN_NOP || i->kind == INSN_TRAP)
                continue;
            const struct code_line *line;
            for (size_t k = code_lines_at(o->graph->code, i->pc, &line); k--;)
                if (is_at_place(&line[k], p))
                    omission_goal_add(o, i->pc, &line[k], 0);
        }
    }
}

static bool place_ask(struct omission *o, const struct place *p, const char *word)
{
    char step[STEP_NAME_SIZE];
    place_goals_add(o, p, true);
    if (!o->goals && p->line)
        place_goals_add(o, p, false);
    omission_last_run_find(o);
    o->verb = NULL;
    if (o->since)
        omission_title(o, "%s last ran %s at %s.", o->who, word, anchors_step_name(o->why, o->since, step));
    else
        omission_title(o, "%s has not run %s since %s.", o->who, word, omission_start(o, step));
    return o->goals > 0;
}

/* ---- questions ---- */

static bool word_ask(struct omission *o, const char *word, struct drd_error *e)
{
    char name[FIELD_NAME];
    text_copy(word, name, sizeof name);
    char *colon = strrchr(name, ':');
    char *value = strchr(name, '=');
    if (colon && isdigit((unsigned char)colon[1])) {
        *colon = '\0';
        return place_ask(o, &(struct place){name, (unsigned)strtoul(colon + 1, NULL, 10)}, word) ||
               error_set(e, DRD_EXIT_NOTHING, "DRD follows no code at %s; try a line nearby", word);
    }
    if (value)
        *value++ = '\0';
    o->value = value ? word + (value - name) : NULL;
    if (!*name || (value && !*value))
        return error_set(e, DRD_EXIT_USAGE, "expected FIELD=VALUE, as in role=leader");
    return not_raft_field(o, name, value) || not_field_named(o, name, value) ||
           (!value && place_ask(o, &(struct place){name, 0}, word)) ||
           error_set(e, DRD_EXIT_NOTHING, "DRD found no field or function %s; check the name, or give FILE:LINE", name);
}

/* Of the fields that a row tested, a message's are new each time. The question is about the first that is older than
 * the row's call. */
static bool row_ask(struct omission *o, struct drd_error *e)
{
    const struct graph *g = o->graph;
    uint32_t field[TESTED_MOST] = {o->until};
    const size_t count = op_accesses_field(g, o->until) ? 1 : fields_tested(g, o->until, false, field);
    if (!count)
        return error_set(e, DRD_EXIT_NOTHING, "the row tested no field; name one, or ask 'drd why' about the row");

    size_t i = 0;
    while (i < count && g->op[value_source(g, field[i], false)].event + 1 >= g->op[o->until].event &&
           g->op[field[i]].input[0])
        i++;
    if (g->op[o->until].flags & OP_STORES) /* The question is why that value stayed. */
        o->until = (uint32_t)g->ops - 1;
    const uint32_t access = field[i % count];
    o->is_of_message = !(g->op[access].flags & OP_STORES) && load_is_of_message(g, access) && default_origin(g, access);
    not_field_at(o, access, NULL, "field");
    return true;
}

static bool question_ask(struct omission *o, const char *const *word, size_t words, struct drd_error *e)
{
    if (!words)
        return row_ask(o, e);
    if (words == 3 || not_is_message(*word))
        return not_message(o, *word, words == 3 ? word[2] : NULL, e);
    return word_ask(o, *word, e);
}

/* A node's start is over at its first message. */
static uint32_t start_end(const struct omission *o)
{
    const struct fact_anchor *fact;
    for (size_t i = 0, count = anchors_list(o->why, &fact); i < count; i++)
        if (fact[i].type && fact[i].node == o->subject->node)
            return fact[i].moment.next;
    return 0;
}

static void answer_make(struct omission *o)
{
    struct why_answer *a = o->answer;
    const struct graph *g = o->graph;
    if (o->has_happened) {
        if (o->since && g->op[o->since].kind != OP_CALL)
            why_row_add(a, o->why, WHY_STORED, o->since, NULL);
        why_note(a, "It did happen.");
        return;
    }

    const struct goal *goal = o->goals ? not_rows_add(o) ?: o->goal : NULL;
    if (goal && goal->line->line && o->verb) {
        char deed[FIELD_NAME];
        snprintf(deed, sizeof deed, "%s%s", o->value ? "set it to " : o->verb, o->value ?: "");
        text_appendf(a->title, sizeof a->title, goal->hops ? " %s:%u would wake the code to %s." : " %s:%u would %s.",
                     text_base_name(goal->line->file), goal->line->line, deed);
    }
    if (!o->since && g->from > 1)
        why_note(a, "DRD followed the last %" PRIu64 " events; --events N goes further back.", g->until - g->from);
    for (size_t i = 0; i < g->gaps; i++)
        if (g->gap[i].next > o->since && g->gap[i].next <= o->until)
            why_note(a, "DRD could not follow a part of that time, and may have missed statements.");
}

bool why_not_since(struct why *w, const struct why_subject *subject, uint64_t from, const char *const *word,
                   size_t words, struct why_answer *a, struct drd_error *e)
{
    if (words > 1 && (words != 3 || !text_is(word[1], "to")))
        return error_set(e, DRD_EXIT_USAGE, "expected FIELD, FIELD=VALUE, MESSAGE [to PEER], FILE:LINE or FUNCTION");
    w->is_wide = true; /* What should have happened may be due only after a timeout. */
    struct why_graph *g = why_graph_at(w, subject->process, subject->event, e);
    if (!g)
        return false;

    struct why_subject own = *subject;
    struct omission o = {g, g->graph, &own, .answer = a};
    o.until = own.point.process ? why_point_find(g->graph, &own.point) : subject_end(g, subject);
    if (own.point.process && !o.until)
        return error_set(e, DRD_EXIT_UNKNOWN, "this replay did not reach the row; ask the previous question again");
    if (own.point.process)
        own.node = anchors_node_of(g, o.until);
    o.who = own.node >= 0 ? step_node_name(&w->names, own.node)
                          : store_process_find(w->names.process, w->names.processes, own.process)->node;
    o.from = from ? op_last_before(g->graph, from - 1) : start_end(&o);
    a->view = WHY_NOT;

    const bool ok = omission_routines_read(&o, e) && question_ask(&o, word, words, e);
    if (ok)
        answer_make(&o);
    omission_fini(&o);
    return ok;
}

bool why_not(struct why *w, const struct why_subject *subject, const char *const *word, size_t words,
             struct why_answer *a, struct drd_error *e)
{
    return why_not_since(w, subject, 0, word, words, a, e);
}
