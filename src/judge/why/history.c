#include "why/history.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/lines.h"
#include "why/not.h"

#define LATEST_ROWS 6
#define READERS_SHOWN 5
#define JOINED_KEYS_MOST 60 /* columns */

struct chronicle {
    struct why *why;
    struct why_answer *answer;
    bool is_one_node;   /* Its objects are incarnations. */
    bool has_restarted; /* since the last row */
};

/* ---- rows ---- */

static struct why_access row_make(const struct why *w, uint32_t process, int node, const struct field_access *access)
{
    struct why_access r = {.times = 1, .process = process, .visit = access->visit, .next_pc = access->next_pc};
    step_name(&w->names, node, &(struct step_at){process, .sequence = access->visit.event}, r.step);
    text_copy(r.step, r.first_step, sizeof r.first_step);
    for (size_t i = 0; i <= WHY_CALLERS && access->line[i]; i++)
        r.place[i] = replay_frame_at(access->line[i]->function, access->line[i]->file, access->line[i]->line);
    return r;
}

static bool rows_share_places(const struct why_access *a, const struct why_access *b)
{
    for (size_t i = 0; i <= WHY_CALLERS; i++) {
        if (a->place[i].line != b->place[i].line || !text_is(a->place[i].file, b->place[i].file))
            return false;
    }
    return true;
}

/* A later value replaces an earlier one, but keys add up. */
static bool row_fold(struct why_access *kept, const struct why_access *next)
{
    struct why_access joined = *next;
    if (*next->heading || !rows_share_places(kept, next) || *kept->change != *next->change)
        return false;

    if (*next->change == '+' || *next->change == '-') {
        const bool is_mixed = strstr(kept->change, ", ") != NULL;
        if (is_mixed ||
            snprintf(joined.change, sizeof joined.change, "%s%s", kept->change, next->change + 1) > JOINED_KEYS_MOST)
            return false;
    }
    joined.times += kept->times;
    text_copy(kept->heading, joined.heading, sizeof joined.heading);
    text_copy(kept->first_step, joined.first_step, sizeof joined.first_step);
    *kept = joined;
    return true;
}

static void heading_set(struct chronicle *c, const struct homes *all, const struct home *home, struct why_access *r)
{
    const bool are_incarnations = c->is_one_node && !*all->name;
    const bool has_several = all->home[all->count - 1].object > 0;
    if (has_several && !are_incarnations && home->node >= 0 && !*all->name)
        snprintf(r->heading, sizeof r->heading, "in %s:", step_node_name(&c->why->names, home->node));
    else if (has_several && !are_incarnations)
        snprintf(r->heading, sizeof r->heading, "%sin object %zu:", c->has_restarted ? "restarted; " : "",
                 home->object + 1);
    else if (c->has_restarted || home->object)
        text_copy("restarted", r->heading, sizeof r->heading);
    c->has_restarted = false;
}

static void changes_add(struct chronicle *c, const struct node_homes *n, const struct field_changes *all)
{
    struct why_history *h = &c->answer->history;
    for (size_t i = 0; i < all->count; i++) {
        const struct field_change *change = &all->change[i];
        struct why_access r = row_make(c->why, n->scope.process, change->home->node, &change->access);
        text_copy(change->text, r.change, sizeof r.change);
        if (!i || change[-1].home->object != change->home->object)
            heading_set(c, &n->homes, change->home, &r);
        if (c->why->shows_all || !h->rows || !row_fold(&h->row[h->rows - 1], &r))
            *ARRAY_ADD(h->row, h->rows) = r;
    }
}

/* Keeps the latest rows, both ends of each incarnation, and the last row of each writer. */
static bool is_kept(const struct why_history *h, size_t i)
{
    if (!i || i + LATEST_ROWS >= h->rows || *h->row[i].heading || *h->row[i + 1].heading)
        return true;
    for (size_t later = i + 1; later < h->rows; later++) {
        if (rows_share_places(&h->row[i], &h->row[later]))
            return false;
    }
    return true;
}

static void changes_thin(struct why_answer *a)
{
    struct why_history *h = &a->history;
    size_t kept = 0;
    uint64_t skipped = 0;
    for (size_t i = 0; i < h->rows; i++) {
        a->is_cut |= h->row[i].times > 1 || skipped;
        if (!is_kept(h, i)) {
            skipped += h->row[i].times;
            continue;
        }
        h->row[kept] = h->row[i];
        h->row[kept++].skipped = skipped;
        skipped = 0;
    }
    h->rows = kept;
}

static int by_times(const void *one, const void *other)
{
    const struct field_reader *a = one, *b = other;
    return number_order(&b->times, &a->times) ?: number_order(&b->access.visit.event, &a->access.visit.event);
}

static void readers_add(const struct chronicle *c, const struct node_homes *n, struct field_changes *all)
{
    struct why_history *h = &c->answer->history;
    const int node = n->homes.home[n->homes.count - 1].node;
    const size_t shown = c->why->shows_all || all->readers < READERS_SHOWN ? all->readers : READERS_SHOWN;
    if (all->readers)
        qsort(all->reader, all->readers, sizeof *all->reader, by_times);
    for (size_t i = 0; i < shown; i++) {
        struct why_access *r = ARRAY_ADD(h->row, h->rows);
        *r = row_make(c->why, n->scope.process, node, &all->reader[i].access);
        r->times = all->reader[i].times;
    }
    if (all->reads == FIELD_READS_MOST)
        step_name(&c->why->names, node, &(struct step_at){n->scope.process, .sequence = all->last_read}, h->reads_end);
    if (shown < all->readers) {
        why_note(c->answer, "The history has the %zu most frequent of %zu readers.", shown, all->readers);
        c->answer->is_cut = true;
    }
}

/* ---- processes ---- */

static void limits_note(const struct chronicle *c, uint32_t process, const struct field_changes *all)
{
    char step[STEP_NAME_SIZE];
    if (all->omits_elements)
        why_note(c->answer, "The history may lack changes inside elements; name one, as in FIELD[2].");
    if (all->misses_change)
        why_note(c->answer, "The history lacks a later change, whose write DRD could not watch.");
    else if (all->omits_bytes)
        why_note(c->answer, "The history may lack changes inside a text; DRD did not watch all its bytes.");
    if (all->cut_at)
        why_note(c->answer, "The history ends at %s, because the field was written too often.",
                 step_name(&c->why->names, -1, &(struct step_at){process, .sequence = all->cut_at}, step));
}

/* A later home of an object has the number of its first. */
static bool has_moved(const struct homes *all)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->home[i].object < i)
            return true;
    }
    return false;
}

static bool process_add(struct chronicle *c, const struct node_homes *n, bool is_last, struct drd_error *e)
{
    if (c->why->needs_fixed_home && has_moved(&n->homes))
        return error_set(e, DRD_EXIT_CANNOT, "the program moved its struct");

    struct why_history *h = &c->answer->history;
    const bool has_one_value = n->homes.count == 1 || (c->is_one_node && !*n->homes.name);
    const bool can_have_readers = is_last && has_one_value && !n->end.number;
    const struct changes_request request = {&n->scope, &n->homes, n->end, can_have_readers && !c->why->omits_readers};
    struct field_changes all;
    if (!field_changes_read(&all, &request, e))
        return false;

    changes_add(c, n, &all);
    limits_note(c, n->scope.process, &all);
    c->has_restarted = true;
    if (is_last && !c->why->shows_all)
        changes_thin(c->answer);
    text_copy(has_one_value && !all.cut_at ? all.value : "", h->value, sizeof h->value);
    h->has_readers = *h->value && (all.readers || all.is_unread);
    readers_add(c, n, &all);
    field_changes_fini(&all);
    return true;
}

/* Whether the subject ran as this process before. Sets its node there. */
static bool is_earlier_incarnation(const struct why *w, const struct why_subject *s, const struct store_process *p,
                                   int *node)
{
    const struct raft_model *m = w->names.model;
    const struct store_process *own = store_process_find(w->names.process, w->names.processes, s->process);
    if (p->start >= own->start || !p->events)
        return false;
    for (size_t i = 0; s->node >= 0 && i < m->processes; i++) {
        *node = m->process[i].node;
        if (m->process[i].number == p->number && *node >= 0 && m->node[*node].member == m->node[s->node].member)
            return true;
    }
    *node = -1;
    return text_is(p->node, own->node) && p->incarnation < own->incarnation && text_is(p->exe ?: "", own->exe ?: "");
}

static void earlier_processes_add(struct chronicle *c, const struct why_subject *subject,
                                  const struct field_choice *choice)
{
    const struct step_names *names = &c->why->names;
    for (const struct store_process *p = names->process; p < names->process + names->processes; p++) {
        struct why_subject earlier = {.process = p->number, .event = TRACER_NO_EVENT};
        struct node_homes n;
        struct drd_error e = {0};
        if (!is_earlier_incarnation(c->why, subject, p, &earlier.node))
            continue;
        if (!node_homes_find(&n, c->why, &earlier, choice, &e) || !process_add(c, &n, false, &e))
            why_note(c->answer, "The history lacks an earlier incarnation: %s.",
                     e.exit_code ? e.message : "DRD did not see the field there");
        homes_fini(&n.homes);
    }
}

static void field_name_set(const struct why *w, int node, const char *name, struct why_history *h)
{
    if (node < 0)
        text_copy(name, h->field, sizeof h->field);
    else
        snprintf(h->field, sizeof h->field, "%s's %s", step_node_name(&w->names, node), name);
}

/* `n` is of the subject's own process. */
static bool incarnations_add(struct why *w, const struct why_subject *subject, const struct field_choice *choice,
                             const struct node_homes *n, struct why_answer *a, struct drd_error *e)
{
    struct chronicle c = {w, a, .is_one_node = subject->node >= 0};
    earlier_processes_add(&c, subject, choice);
    if (!process_add(&c, n, true, e)) {
        a->history.rows = 0;
        return false;
    }
    char *name = homes_field_name(&n->homes);
    field_name_set(w, subject->node, name, &a->history);
    free(name);
    return true;
}

bool history_of_field(struct why *w, const struct why_subject *subject, const struct field_choice *choice,
                      struct why_answer *a, struct drd_error *e)
{
    struct node_homes n;
    const bool is_read = node_homes_find(&n, w, subject, choice, e) && incarnations_add(w, subject, choice, &n, a, e);
    homes_fini(&n.homes);
    return is_read;
}

/* A field of the node's own struct has a history in its earlier incarnations too. `may_be_inner`: a struct inside the
 * node's has a field of that name. */
static bool node_field_add(struct why_graph *g, const struct home *field, uint64_t until, const char *name,
                           struct why_answer *a, bool *may_be_inner)
{
    const struct why_subject subject = {field->node, g->graph->process, .event = until};
    struct field_choice choice = {0};
    struct drd_error ignored = {0};
    struct node_homes n;
    if (field->node < 0 || !field_path_parse(&choice.path, name) ||
        !node_homes_find(&n, g->why, &subject, &choice, &ignored))
        return false;

    const struct home *last = &n.homes.home[n.homes.count - 1];
    uint64_t offset;
    const bool is_that_field = type_field_find(last->type, name, &offset) && last->address + offset == field->address;
    const bool is_added = is_that_field && incarnations_add(g->why, &subject, &choice, &n, a, &ignored);
    *may_be_inner = n.homes.path.steps > choice.path.steps;
    homes_fini(&n.homes);
    return is_added;
}

static bool shares_process(const struct raft_model *m, int node)
{
    for (size_t i = 0; node >= 0 && i < m->nodes; i++) {
        if (m->node[i].process == m->node[node].process && m->node[i].member != m->node[node].member)
            return true;
    }
    return false;
}

bool history_of_access(struct why_graph *g, uint32_t op, uint64_t until, struct why_answer *a, struct drd_error *e)
{
    const struct op *o = graph_op(g->graph, op);
    struct chronicle c = {g->why, .answer = a};
    struct home home = {.first = o->event, .last = o->event, .node = anchors_node_of(g, op)};
    struct node_homes n = {.homes = {&home, .count = 1}};
    char name[FIELD_PATH_TEXT];
    home.type = namer_field(g->namer, op, &home.address);
    const bool may_move = o->flags & OP_ON_STACK && code_program(g->graph->code)->go;
    if (may_move || !home.type || !namer_location(g->namer, op, name, sizeof name) ||
        !why_scope_set(&n.scope, g->why, g->graph->process, until, e))
        return false;

    bool may_be_inner = false;
    if (node_field_add(g, &home, until, field_member(name), a, &may_be_inner))
        return true;
    const bool may_hold_others = o->flags & OP_ON_STACK || home.type->is_rust; /* Rust moves structs. */
    if (g->why->needs_fixed_home && may_hold_others)
        return false;

    /* Another node of the process may have written a message, so the rows get the name of the process. */
    const int user = home.node;
    if (!may_be_inner && shares_process(g->why->names.model, user))
        home.node = -1;
    home.until = n.scope.until;
    n.homes.location = name;
    snprintf(n.homes.name, sizeof n.homes.name, "%.*s", (int)expr_name_length(field_member(name)), field_member(name));
    if (!process_add(&c, &n, true, e))
        return false;
    field_name_set(g->why, user, name, &a->history);
    return true;
}

void history_of_key(struct why_graph *g, uint32_t op, const char *key, uint64_t until, struct why_answer *a)
{
    struct why_answer all = {0};
    const bool showed_all = g->why->shows_all;
    g->why->shows_all = true; /* A row that is folded or left out may have the key. */
    history_of_access(g, op, until, &all, &(struct drd_error){0});
    g->why->shows_all = showed_all;

    char quoted[SAMPLE_TEXT];
    const char *heading = "";
    text_quote(key, strlen(key), quoted, sizeof quoted);
    for (const struct why_access *r = all.history.row; r < all.history.row + all.history.rows; r++) {
        heading = *r->heading ? r->heading : heading;
        if (!strstr(r->change, quoted))
            continue;
        struct why_access *kept = ARRAY_ADD(a->history.row, a->history.rows);
        *kept = *r;
        text_copy(heading, kept->heading, sizeof kept->heading);
        heading = "";
    }
    if (a->history.rows) {
        snprintf(a->history.field, sizeof a->history.field, "%.200s[%s]", all.history.field, quoted);
        for (size_t i = 0; i < all.notes; i++)
            why_note(a, "%s", all.note[i]);
    }
    why_answer_fini(&all);
}

/* ---- from a row to a graph ---- */

const struct why_access *history_last_change(const struct why_history *h)
{
    const struct why_access *last = NULL;
    for (size_t i = 0; i < h->rows && *h->row[i].change; i++) {
        const struct why_access *r = &h->row[i];
        if (!last || r->process != last->process || r->visit.event >= last->visit.event)
            last = r;
    }
    return last && last->next_pc ? last : NULL;
}

static bool is_row_instruction(const struct graph *g, uint32_t op, const struct why_access *row)
{
    const struct op *o = &g->op[op];
    const struct insn *i = graph_insn(g, op);
    if (i->pc + i->length != row->next_pc || o->kind == OP_COPY)
        return false;
    const struct tracer_point *word = &row->visit.point;
    const bool overlaps = o->address < word->address + word->length && word->address < o->address + o->size;
    return o->kind == OP_CALL || word->kind == TRACER_BREAK || overlaps;
}

/* The latest execution up to an operation, or with a visit that one in the row's event. */
static uint32_t execution_find(const struct graph *g, const struct why_access *row, uint32_t op, uint32_t visit)
{
    while (op && (!is_row_instruction(g, op, row) || (visit && g->op[op].visit != visit)))
        op--;
    return op;
}

uint32_t history_row_find(struct why *w, const struct why_access *row, struct why_graph **wg, struct drd_error *e)
{
    struct field_scope scope;
    *wg = why_graph_at(w, row->process, row->visit.event, e);
    if (!*wg || !why_scope_set(&scope, w, row->process, row->visit.event, e))
        return 0;

    const struct graph *g = (*wg)->graph;
    const uint32_t last = execution_find(g, row, op_last_before(g, row->visit.event), 0);
    if (!last || g->op[last].event != row->visit.event)
        return g->op[last].kind == OP_CALL ? last : 0; /* The library made a system call first. */
    const uint32_t before = execution_find(g, row, last - 1, 0);
    if (!before || g->op[before].event != row->visit.event)
        return last;

    const uint32_t visit = field_visit_translate(&scope, &row->visit, graph_insn(g, last)->pc);
    return visit ? execution_find(g, row, last, visit) : 0;
}
