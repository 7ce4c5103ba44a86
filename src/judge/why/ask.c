#include "why/ask.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"
#include "why/history.h"
#include "why/listing.h"
#include "why/not.h"

#define NO_HISTORY "DRD could not read its history: %s."

/* "r.raftLog.committed" has the names "committed" and "raftLog.committed". */
static bool has_name(const char *whole, const char *name)
{
    if (!text_ends(whole, name))
        return false;
    const char *start = whole + strlen(whole) - strlen(name);
    return start == whole || !text_is_in_word(start[-1]);
}

static void line_answer(struct why_graph *g, const struct call_level *at, uint32_t op, struct why_answer *a)
{
    char step[STEP_NAME_SIZE];
    const struct op *o = graph_op(g->graph, op);
    const struct why_start start = {
        g, {o->kind == OP_BRANCH ? o->input[0] : op}, 1, at->op, at->line, .is_asked = true};
    snprintf(a->title, sizeof a->title, "%s:%u ran at %s", text_base_name(at->line->file), at->line->line,
             anchors_step_name(g, op, step));
    why_trail(&start, a);
}

static void call_answer(struct why_graph *g, const struct call_level *at, bool is_inside, struct why_answer *a)
{
    char step[STEP_NAME_SIZE], function[WHY_TEXT];
    anchors_step_name(g, at->op, step);
    if (is_inside)
        snprintf(a->title, sizeof a->title, "At %s, %s:%u called:", step, text_base_name(at->line->file),
                 at->line->line);
    else
        snprintf(a->title, sizeof a->title, "At %s, %.200s ran:", step,
                 why_function_text(at->line->function, function));
    listing_of_call(g, at, is_inside, a);
}

/* A line may have both `term` and `r.term`, so a whole name comes before the end of a name. The result's operation is 0
 * if the line has neither. */
static struct named_value value_find(struct why_graph *g, const struct call_level *at, uint32_t op, const char *name)
{
    struct named_value found = {0};
    uint32_t ops[LINE_OPS + 1];
    size_t count = line_ops(g->graph, at->op, at->line, ops);
    for (ops[count++] = op; count--;) {
        struct named_values values = {0};
        namer_add(g->namer, ops[count], at->line, &values);
        for (const struct named_value *v = values.value; v < values.value + values.count; v++) {
            if (text_is(v->name, name))
                return *v;
            if (!found.op && has_name(v->name, name))
                found = *v;
        }
    }
    return found;
}

/* The access to the field that holds a value, or 0. A name does not decide, as in `args.term > r.term`. */
static uint32_t value_field_find(struct why_graph *g, const struct call_level *at, const struct named_value *v)
{
    char member[FIELD_NAME], location[FIELD_NAME];
    const char *name = field_member(text_without(v->name, "len("));
    snprintf(member, sizeof member, "%.*s", (int)expr_name_length(name), name);
    const bool is_field = op_accesses_field(g->graph, v->op) && !namer_is_map_size(g->namer, v->op);
    if (!is_field || !namer_location(g->namer, v->op, location, sizeof location))
        return 0;

    const struct op *o = graph_op(g->graph, v->op);
    const bool is_own_access = o->frame == at->frame && v->is_stored == !!(o->flags & OP_STORES);
    if (is_own_access)
        return text_is(field_member(location), member) ? v->op : 0;

    /* An operand in memory has no load of its own, so the value starts at the store that put it there. */
    const uint32_t use = v->is_stored ? 0 : line_field_find(g, at->op, at->line, member);
    return use && use != v->op && graph_op(g->graph, use)->address == o->address ? use : 0;
}

bool ask_row_values(struct why_graph *g, const struct why_row *row, struct row_value out[NAMED_VALUES])
{
    const uint32_t op = why_point_find(g->graph, &row->point);
    const struct call_level at = op_in_line(g->graph, op, row->place.file, row->place.line);
    for (size_t i = 0; at.op && i < row->values.count; i++) {
        const struct named_value *shown = &row->values.value[i];
        const struct named_value found = value_find(g, &at, op, shown->name);
        out[i].is_found = text_is(found.name, shown->name) && text_is(found.text, shown->text);
        out[i].field = out[i].is_found ? value_field_find(g, &at, &found) : 0;
    }
    return at.op != 0;
}

static void change_answer(struct why_graph *g, uint32_t op, const char *field, const char *deed, struct why_answer *a)
{
    char step[STEP_NAME_SIZE];
    snprintf(a->title, sizeof a->title, "%.200s was last %s at %s", field, deed, anchors_step_name(g, op, step));
    why_trail(&(struct why_start){g, {op}, 1, op, why_line_of(g, op), .is_asked = true}, a);
}

static void last_change_answer(struct why *w, struct why_answer *a)
{
    const struct why_access *row = history_last_change(&a->history);
    struct drd_error e = {0};
    struct why_graph *g;
    const uint32_t op = row ? history_row_find(w, row, &g, &e) : 0;
    if (op)
        change_answer(g, op, a->history.field, "changed", a);
    else if (row)
        snprintf(a->title, sizeof a->title, "DRD could not follow the last change%s%.300s", e.exit_code ? ": " : "",
                 e.message);
    else
        text_copy("DRD saw no line give it that value", a->title, sizeof a->title);
}

static bool named_history_add(struct why *w, const struct why_subject *subject, const char *name, struct why_answer *a,
                              struct drd_error *e)
{
    struct field_choice choice;
    const bool is_added = field_choice_parse(&choice, name, e) && history_of_field(w, subject, &choice, a, e);
    field_choice_fini(&choice);
    return is_added;
}

bool ask_row(struct why *w, const struct why_row *row, const char *name, enum why_view view, struct why_answer *a,
             struct drd_error *e)
{
    struct why_graph *g = why_graph_at(w, row->point.process, row->point.event, e);
    if (!g)
        return false;
    const uint32_t op = why_point_find(g->graph, &row->point);
    const struct call_level at = op_in_line(g->graph, op, row->place.file, row->place.line);
    if (!at.op)
        return error_set(e, DRD_EXIT_UNKNOWN, "this replay did not reach the row; ask the previous question again");

    if (view == WHY_LISTING)
        call_answer(g, &at, row->folded > 0, a);
    else if (!name)
        line_answer(g, &at, row->role == WHY_PASSED ? at.op : op, a); /* What the callee did with it is an effect. */
    if (view == WHY_LISTING || !name)
        return true;

    const struct named_value v = value_find(g, &at, op, name);
    uint32_t field = v.op ? value_field_find(g, &at, &v) : 0;
    field = field ?: line_field_find(g, at.op, at.line, field_member(name));
    const bool has_history = field && history_of_access(g, field, row->point.event, a, &(struct drd_error){0});
    if (v.op) {
        snprintf(a->title, sizeof a->title, "%s was %s at %s:%u", v.name, v.text, text_base_name(at.line->file),
                 at.line->line);
        why_trail(&(struct why_start){g, {v.op}, .values = 1, .is_asked = true}, a);
        return true;
    }
    if (!has_history)
        return error_set(e, DRD_EXIT_NOTHING, "the row shows no value %s; leave the name out to follow all", name);
    last_change_answer(w, a);
    return true;
}

bool ask_step(struct why *w, const struct why_subject *subject, struct why_answer *a, struct drd_error *e)
{
    struct why_graph *g = why_graph_at(w, subject->process, subject->event, e);
    if (!g)
        return false;
    if (subject->step.order)
        listing_of_step(g, &subject->step, a);
    if (a->rows)
        return true;

    struct calls calls = {0};
    for (size_t i = 0; i < g->graph->calls; i++) {
        if (g->graph->call[i].event == subject->event)
            calls_at(g->graph, g->graph->call[i].at.control, &calls);
    }
    if (!calls.depth)
        return error_set(e, DRD_EXIT_NOTHING, "this event is no step; name a step of drd log, or use drd why step ROW");
    call_answer(g, &calls.level[calls.depth - 1], false, a);
    return true;
}

/* ---- words ---- */

struct search {
    struct why_graph *graph;
    int node;
    uint32_t last;
    uint64_t until;   /* the event of `last` */
    const char *word; /* of a place: its file */
    unsigned line;
};

typedef const struct code_line *(*op_matcher)(const struct search *s, uint32_t op);

static const struct code_line *place_match(const struct search *s, uint32_t op)
{
    return op_line_at(s->graph->graph, op, s->word, s->line);
}

static const struct code_line *function_match(const struct search *s, uint32_t op)
{
    char name[WHY_TEXT];
    const struct code_line *line = NULL;
    for (size_t i = 0, lines = op_lines(s->graph->graph, op, &line); i < lines; i++) {
        if (line[i].line &&
            (has_name(line[i].function, s->word) || has_name(why_function_text(line[i].function, name), s->word)))
            return &line[i];
    }
    return NULL;
}

static const struct code_line *store_match(const struct search *s, uint32_t op)
{
    char name[WHY_TEXT];
    const bool is_named = namer_location(s->graph->namer, op, name, sizeof name) && has_name(name, s->word);
    return is_named ? why_line_of(s->graph, op) : NULL;
}

static struct call_level last_find(const struct search *s, op_matcher match)
{
    const struct graph *g = s->graph->graph;
    struct call_level found = {0};
    /* By instruction: the operation at which it first failed to match. One execution may store several fields. */
    uint32_t *refused = xcalloc(g->insns + 1, sizeof *refused);
    for (uint32_t op = s->last; op && !found.op; op--) {
        const struct op *o = &g->op[op];
        const bool is_candidate =
            match == store_match ? op_changes_state(g, op) : o->kind != OP_ENTER && o->kind != OP_COPY;
        if (!is_candidate || refused[o->insn] > op + LINE_OPS)
            continue;
        const struct code_line *line = match(s, op);
        if (!line)
            refused[o->insn] = refused[o->insn] ?: op;
        else if (s->node < 0 || anchors_node_of(s->graph, op) == s->node)
            found = (struct call_level){op, o->frame, line};
    }
    free(refused);
    return found;
}

uint32_t subject_end(struct why_graph *g, const struct why_subject *subject)
{
    struct why_span span[WHY_SPANS];
    uint32_t last = 0;
    for (size_t i = subject->step.order ? anchors_step_spans(g, &subject->step, span) : 0; i--;)
        last = span[i].last > last && span[i].last < g->graph->ops ? span[i].last : last;
    return last ?: op_last_before(g->graph, subject->event);
}

/* Says where DRD has looked for `what`, which is "did not see raft.go:12 run", for example. Frees `what`. */
static bool absence_report(const struct search *s, char *what, struct drd_error *e)
{
    const struct graph *g = s->graph->graph;
    const struct step_names *names = &s->graph->why->names;
    char first[STEP_NAME_SIZE];
    char last[STEP_NAME_SIZE];
    step_name(names, s->node, &(struct step_at){g->process, .sequence = g->from}, first);
    step_name(names, s->node, &(struct step_at){g->process, .sequence = MIN(s->until, g->until)}, last);
    error_set(e, DRD_EXIT_NOTHING, "DRD %s from %s to %s%s; %s", what, first, last,
              g->gaps ? ", but could not follow all instructions" : "",
              g->from > 1 ? "it did not look earlier, so name an earlier step or raise --events"
                          : "it looks into libraries only with --into, and 'drd why not' explains an omission");
    free(what);
    return false;
}

static bool place_answer(struct search s, const char *colon, struct why_answer *a, struct drd_error *e)
{
    const char *place = s.word;
    char *file = xstrndup(place, (size_t)(colon - place));
    s.word = file;
    s.line = (unsigned)strtoul(colon + 1, NULL, 10);
    const struct call_level at = last_find(&s, place_match);
    free(file);
    if (!at.op)
        return absence_report(&s, xasprintf("did not see %s run", place), e);
    line_answer(s.graph, &at, at.op, a);
    return true;
}

/* The program has its own name for Raft's `role` or `commit`. The store that changed it shows that name. */
static void raft_field_answer(const struct why_start *start, const struct why_subject *subject, const char *word,
                              struct why_answer *a)
{
    struct why_graph *g = start->graph;
    struct drd_error e = {0};
    char name[FIELD_NAME];
    const bool is_named =
        op_changes_state(g->graph, start->statement) && namer_location(g->namer, start->statement, name, sizeof name);
    if (!named_history_add(g->why, subject, is_named ? field_member(name) : word, a, &e) && e.exit_code)
        why_note(a, NO_HISTORY, e.message);
    why_trail(start, a);
}

/* The word is no field of the node's struct, so the latest events must show what it is. */
static bool recent_word_answer(const struct search *s, struct why_answer *a, struct drd_error *e)
{
    struct call_level at = last_find(s, store_match);
    if (at.op) {
        char name[FIELD_NAME] = "";
        struct drd_error reason = {0};
        namer_location(s->graph->namer, at.op, name, sizeof name); /* Several structs may have such a field. */
        if (!history_of_access(s->graph, at.op, s->until, a, &reason) && reason.exit_code)
            why_note(a, NO_HISTORY, reason.message);
        change_answer(s->graph, at.op, name, "set", a);
        return true;
    }
    at = last_find(s, function_match);
    if (!at.op)
        return absence_report(s, xasprintf("saw no store to %s and no call of it", s->word), e);
    call_answer(s->graph, &at, false, a);
    return true;
}

/* Looks in the latest events first. */
static bool recent_answer(struct why *w, const struct why_subject *subject, const char *word, struct why_answer *a,
                          struct drd_error *e)
{
    const char *colon = strrchr(word, ':');
    const bool is_place = colon && isdigit((unsigned char)colon[1]);
    struct why_graph *g;
    do {
        *e = (struct drd_error){0};
        g = why_graph_at(w, subject->process, subject->event, e);
        if (!g)
            return false;
        const struct search s = {g, subject->node, subject_end(g, subject), subject->event, .word = word};
        if (is_place ? place_answer(s, colon, a, e) : recent_word_answer(&s, a, e))
            return true;
    } while (why_widen(g));
    return false;
}

bool ask_word(struct why *w, const struct why_subject *subject, const char *word, struct why_answer *a,
              struct drd_error *e)
{
    struct why_start start = {0};
    if (subject->node >= 0 && anchors_field_start(w, subject, word, &start, a->title, e)) {
        raft_field_answer(&start, subject, word, a);
        return true;
    }
    if (e->exit_code)
        return false;

    struct drd_error reason = {0};
    if (named_history_add(w, subject, word, a, &reason)) {
        last_change_answer(w, a);
        return true;
    }
    const bool has_place = strchr(word, ' ') != NULL;
    if (!has_place && recent_answer(w, subject, word, a, e))
        return true;
    if (reason.exit_code)
        *e = reason;
    else if (has_place && subject->node >= 0)
        error_set(e, DRD_EXIT_NOTHING,
                  "DRD did not see '%s' in that node's struct; leave the node out, or check the place with drd probe",
                  word);
    else if (has_place)
        error_set(e, DRD_EXIT_NOTHING, "DRD did not see '%s'; check the place with drd probe", word);
    return false;
}
