#include "page/fields.h"

#include <stdlib.h>
#include <sys/param.h>

#include "page/fields_parts.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/why_subject.h"
#include "why/ask.h"
#include "why/history.h"

/* Budgets, in events. A million take 2 to 4 s. */
#define TABLE_EVENTS 600000
#define HISTORIES_EVENTS 800000
#define HISTORY_EVENTS (HISTORIES_EVENTS / 2) /* A field that is written all the time leaves some for the others. */

#define CELLS_MOST 600 /* about 80 KB of markup */

struct gathering {
    struct page_fields *out;
    struct why *why;
    const struct step_view *view;
    struct field_budget budget; /* of the current question */
    uint64_t reserve;           /* events for the later ones */
    uint64_t earliest_column;   /* the lowest event that names a column */
};

/* ---- histories ---- */

/* Gives the next question its budget. False: that is not enough for any replay. */
static bool budget_renew(struct gathering *g)
{
    const uint64_t left = g->reserve + g->budget.events;
    g->budget = (struct field_budget){.events = MIN(left, HISTORY_EVENTS)};
    g->reserve = left - g->budget.events;
    g->out->has_met_limit |= left <= BUDGET_PER_REPLAY;
    return left > BUDGET_PER_REPLAY;
}

/* Takes the answer. Returns the number of its history, or 0 if that is missing or incomplete. */
static size_t history_keep(struct gathering *g, struct why_answer *a, const char *end)
{
    g->out->has_met_limit |= g->budget.has_refused;
    if (!a->history.rows || g->budget.has_refused) {
        why_answer_fini(a);
        return 0;
    }
    struct page_history *h = ARRAY_ADD(g->out->history, g->out->histories);
    h->answer = *a;
    text_copy(end, h->end, sizeof h->end);
    return g->out->histories;
}

/* ---- the values of the first answer ---- */

static void subject_history_copy(struct gathering *g, const struct why_history *h)
{
    struct why_answer copy = {0};
    text_copy(h->field, copy.history.field, sizeof copy.history.field);
    for (size_t i = 0; i < h->rows && *h->row[i].change; i++)
        *ARRAY_ADD(copy.history.row, copy.history.rows) = h->row[i];
    g->out->subject_history = history_keep(g, &copy, "");
}

/* `asked` has the first value of each field and event, because the rows of a step often share their fields. */
static void row_read(struct gathering *g, const struct why_row *row, size_t index, struct map *asked)
{
    struct row_value found[NAMED_VALUES] = {0};
    struct why_graph *graph = row->values.count ? g->why->graphs : NULL;
    while (graph && !ask_row_values(graph, row, found))
        graph = graph->next;

    for (size_t i = 0; row->point.process && i < row->values.count; i++) {
        struct page_value *v = &g->out->why[index * NAMED_VALUES + i];
        v->row = index + 1;
        text_copy(found[i].is_found ? row->values.value[i].name : "", v->name, sizeof v->name);
        if (!found[i].field)
            continue;

        const uint64_t field[] = {row->point.process, row->point.event,
                                  graph_op(graph->graph, found[i].field)->address};
        const uint64_t key = map_pair_key(map_key(field, sizeof field), map_text_key(v->name));
        const struct page_value *first = map_get(asked, key);
        if (first) {
            v->history = first->history;
        } else if (budget_renew(g)) {
            struct why_answer a = {0};
            char end[STEP_NAME_SIZE];
            step_name(&g->why->names, -1, &(struct step_at){row->point.process, .sequence = row->point.event}, end);
            history_of_access(graph, found[i].field, row->point.event, &a, &(struct drd_error){0});
            v->history = history_keep(g, &a, end);
            map_put(asked, key, v);
        }
        v->is_left_out = !v->history;
    }
}

/* ---- the nodes' own fields ---- */

/* Names the moment of a column, so that `drd why` takes it for the column's node. In a process with several nodes, an
 * event may be a step of another node, and a whole test may run between two events. */
static void column_step_name(struct gathering *g, const struct step_moment *m, const struct field_outline *o,
                             char out[STEP_NAME_SIZE])
{
    const struct step_at event = {o->process, .sequence = o->event};
    const struct step_at *latest = o->node >= 0 ? &m->state[o->node].step : &event;
    bool shares_process = false;
    for (size_t i = 0; i < g->out->own->nodes; i++)
        shares_process |= &g->out->own->node[i] != o && g->out->own->node[i].process == o->process;
    const bool needs_step = latest->part ? latest->sequence == o->event : shares_process;
    const struct step_at *at = needs_step ? latest : &event;
    step_name(&g->why->names, o->node, at, out);
    g->earliest_column = MIN(g->earliest_column, at->sequence);
}

static void cells_make(struct gathering *g, const struct step_moment *m)
{
    struct page_fields *f = g->out;
    f->path = node_fields_paths(f->own, &f->paths, &f->differing);
    f->rows = MIN(f->paths, CELLS_MOST / f->own->nodes);
    g->earliest_column = UINT64_MAX;
    f->cell = xcalloc(f->rows * f->own->nodes + 1, sizeof *f->cell);
    for (size_t i = 0; i < f->rows * f->own->nodes; i++) {
        struct page_value *v = &f->cell[i];
        column_step_name(g, m, &f->own->node[i % f->own->nodes], v->step);
        /* Without the struct's name, `drd why` would take `log` or `term` for the word of Raft. */
        snprintf(v->name, sizeof v->name, "%s.%s", f->own->name, f->path[i / f->own->nodes]);
    }
}

static void table_read(struct gathering *g)
{
    struct page_fields *f = g->out;
    struct drd_error ignored = {0};
    struct step_moment m = {0};
    struct step_at at;
    if (!*f->moment || !named_step_resolve(g->why->store, &g->why->names.model->short_names, f->moment, &at, &ignored))
        return;

    /* The moment takes a pass over the run, which would be in vain. */
    g->budget.has_refused = run_view_process(g->view->run, at.process)->events > TABLE_EVENTS;
    const bool is_read = !g->budget.has_refused && step_moment_read(&m, g->view, &at, &ignored) &&
                         node_fields_read(f->own, g->why, &m, NULL, &ignored);
    f->is_too_long = g->budget.has_refused && g->why->graphs; /* A graph shows that DRD can read this program. */
    if (is_read && !g->budget.has_refused)
        cells_make(g, &m);
    step_moment_fini(&m);
}

/* A test may report its failure after the nodes' last events. The answer's latest row is then the nearest moment. */
static void table_read_earlier(struct gathering *g, const struct why_answer *a)
{
    struct page_fields *f = g->out;
    const struct why_row *latest = a->row;
    for (size_t i = 0; i < a->rows; i++) {
        if (a->row[i].point.process == latest->point.process && a->row[i].point.event > latest->point.event)
            latest = &a->row[i];
    }
    node_fields_fini(f->own);
    *f->own = (struct node_fields){0};
    free(f->moment);
    f->moment = xstrdup(latest->step);
    table_read(g);
}

static bool is_number(const char *text)
{
    return *text && !text[strspn(text, "-0123456789")];
}

static size_t cell_history_read(struct gathering *g, const struct why_subject *subject, const struct page_value *v,
                                const char *shown)
{
    struct field_choice choice = {0};
    struct why_answer a = {0};
    if (field_path_parse(&choice.path, v->name))
        history_of_field(g->why, subject, &choice, &a, &(struct drd_error){0});

    /* The name may lead to another struct, and a node may change a field after its latest step. Only numbers have the
     * same text in a history and in the table. */
    const bool ends_differently = is_number(a.history.value) && !text_is(a.history.value, shown);
    if (!text_ends(a.history.field, v->name) || ends_differently)
        a.history.rows = 0;
    return history_keep(g, &a, v->step);
}

static bool is_of_column(const struct raft_model *m, const struct why_subject *s, const struct field_outline *o)
{
    if (s->node < 0 || o->node < 0)
        return false;
    return s->process == o->process && m->node[s->node].member == m->node[o->node].member;
}

/* The caller frees the result. */
static struct why_subject *column_subjects_read(struct gathering *g)
{
    const size_t nodes = g->out->own->nodes;
    struct why_subject *subject = xcalloc(nodes, sizeof *subject);
    const char **step = (const char **)xcalloc(nodes, sizeof *step);
    for (size_t i = 0; i < nodes; i++)
        step[i] = g->out->cell[i].step;
    subjects_of_steps(g->why, g->view, step, nodes, subject);
    free((void *)step);
    return subject;
}

static void cell_histories_read(struct gathering *g)
{
    struct page_fields *f = g->out;
    const size_t nodes = f->own->nodes;
    const size_t cells = MIN(f->differing, f->rows) * nodes;
    for (size_t i = 0; i < cells; i++)
        f->cell[i].is_left_out = outline_row_find(&f->own->node[i % nodes], f->path[i / nodes]) != NULL;
    if (!cells || !budget_renew(g))
        return;

    /* The subjects take a pass over the run. That would be in vain if the budget allows no replay up to them. */
    if (g->budget.events < BUDGET_PER_REPLAY + g->earliest_column) {
        f->has_met_limit = true;
        return;
    }

    struct why_subject *subject = column_subjects_read(g);
    for (size_t i = 0; i < cells && budget_renew(g); i++) {
        const struct field_outline *o = &f->own->node[i % nodes];
        const struct why_subject *s = &subject[i % nodes];
        const struct outline_row *shown = outline_row_find(o, f->path[i / nodes]);
        if (shown && is_of_column(g->why->names.model, s, o))
            f->cell[i].history = cell_history_read(g, s, &f->cell[i], shown->value);
        f->cell[i].is_left_out &= !f->cell[i].history;
    }
    free(subject);
}

/* ---- all ---- */

void page_fields_read(struct page_fields *out, struct why *w, const struct why_answer *answer,
                      const struct step_view *view, const char *moment)
{
    struct gathering g = {out, w, view, .budget.events = TABLE_EVENTS, .reserve = HISTORIES_EVENTS};
    struct map asked = {0};
    *out = (struct page_fields){.why = xcalloc(answer->rows * NAMED_VALUES + 1, sizeof *out->why)};
    out->moment = xstrdup(moment ?: "");
    out->own = xcalloc(1, sizeof *out->own);
    w->budget = &g.budget;
    w->omits_readers = w->needs_fixed_home = true;

    table_read(&g);
    const bool has_missed_nodes = !out->cell && !g.budget.has_refused && w->names.model->nodes;
    if (has_missed_nodes && answer->rows)
        table_read_earlier(&g, answer);
    g.budget = (struct field_budget){0};
    subject_history_copy(&g, &answer->history);
    for (size_t i = 0; i < answer->rows; i++)
        row_read(&g, &answer->row[i], i, &asked);
    cell_histories_read(&g);

    map_fini(&asked);
    w->budget = NULL;
    w->omits_readers = w->needs_fixed_home = false;
}

void page_fields_fini(struct page_fields *f)
{
    for (size_t i = 0; i < f->histories; i++)
        why_answer_fini(&f->history[i].answer);
    if (f->own)
        node_fields_fini(f->own);
    free(f->own);
    free(f->moment);
    free(f->history);
    free(f->cell);
    free(f->path);
    free(f->why);
    *f = (struct page_fields){0};
}

/* "votedFor" of "n2's Raft.votedFor". A key may have dots too. */
static const char *short_field_name(const char *field)
{
    const char *name = field;
    for (const char *c = field; *c && *c != '['; c++)
        name = strchr(" .>", *c) ? c + 1 : name;
    return name;
}

void page_fields_each_change(const struct page_fields *f,
                             void (*see)(void *context, const char *step, const char *words), void *context)
{
    struct map seen = {0};
    for (size_t i = 0; i < f->histories; i++) {
        const struct why_history *h = &f->history[i].answer.history;
        const char *name = short_field_name(h->field);
        for (struct why_access *r = h->row; r < h->row + h->rows; r++) {
            char *words = *r->place->file
                              ? xasprintf("changes %s at %s:%u", name, text_base_name(r->place->file), r->place->line)
                              : xasprintf("has %s %s", name, r->change);
            const uint64_t key = map_pair_key(map_text_key(r->step), map_text_key(words));
            if (!map_get(&seen, key))
                see(context, r->step, words);
            map_put(&seen, key, r);
            free(words);
        }
    }
    map_fini(&seen);
}
