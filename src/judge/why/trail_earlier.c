/* A trail that leaves its graph goes on at the last change of the field, which a replay with watchpoints finds. */
#include <stdlib.h>

#include "util/text.h"
#include "why/history.h"
#include "why/not.h"
#include "why/trail.h"

#define EARLIER_GRAPHS_MOST 1 /* Each costs two more replays. */
#define EARLIER_EVENTS 200    /* are enough for the step that made the change */

static struct open_end *end_find(struct trail_memory *m, const struct why_graph *g, uint32_t load)
{
    for (struct open_end *end = m->end; end < m->end + m->ends; end++) {
        if (end->graph == g && g->graph->op[end->load].address == g->graph->op[load].address)
            return end;
    }
    return NULL;
}

static bool is_shown(const struct trail *t, const struct code_line *line)
{
    for (size_t i = 0; line && i < t->leads; i++) {
        if (t->lead[i]->is_shown && !t->lead[i]->is_folded && lines_are_equal(t->lead[i]->line, line))
            return true;
    }
    return false;
}

static void ends_list(const struct trail *t)
{
    struct trail_memory *m = t->memory;
    for (size_t i = 0; i < t->leads && m->ends < TRAIL_OPEN_ENDS; i++) {
        const struct lead *l = t->lead[i];
        const bool is_new =
            l->kind == LEAD_EARLIER && l->at.graph == t->lead[0]->at.graph && !end_find(m, l->at.graph, l->label);
        if (is_new && (!l->at.asides || is_shown(t, why_line_of(l->at.graph, l->label))))
            m->end[m->ends++] = (struct open_end){l->at.graph, .load = l->label};
    }
}

bool trail_end_has_changed(const struct trail *t, const struct strand *s, uint32_t load)
{
    const struct open_end *end = end_find(t->memory, s->graph, load);
    return end && end->change.process && !end->is_setting;
}

bool trail_ends_replay(const struct trail *t)
{
    struct trail_memory *m = t->memory;
    struct home home[TRAIL_OPEN_ENDS];
    struct type word[TRAIL_OPEN_ENDS];
    struct field_scope scope;
    struct field_changes all = {0};
    struct drd_error ignored = {0};
    if (m)
        ends_list(t);
    if (!m || !m->ends)
        return false;

    /* The value was loaded, so its last change counts whoever made it. */
    const struct graph *g = m->end->graph->graph;
    for (size_t i = 0; i < m->ends; i++) {
        const struct op *load = &g->op[m->end[i].load];
        word[i] = type_uint;
        word[i].size = load->size;
        home[i] = (struct home){
            &word[i],    load->address,    .first = load->event, .last = load->event, .until = load->event - 1,
            .object = i, .is_global = true};
    }
    const struct changes_request request = {&scope, .homes = &(struct homes){home, .count = m->ends}};
    if (!why_scope_set(&scope, m->end->graph->why, g->process, g->until, &ignored) ||
        !field_changes_read(&all, &request, &ignored))
        return false;

    bool goes_on = false;
    for (size_t i = 0; !all.cut_at && i < all.count; i++) {
        const struct field_change *c = &all.change[i];
        struct open_end *end = &m->end[c->home->object];
        const bool is_last = i + 1 == all.count || c[1].home != c->home;
        const bool has_loaded_value = strtoull(c->text + strlen("= "), NULL, 10) == g->op[end->load].value;
        if (!is_last || !has_loaded_value || !c->access.next_pc)
            continue;
        end->change =
            (struct why_access){.process = g->process, .visit = c->access.visit, .next_pc = c->access.next_pc};
        end->is_setting = !i || c[-1].home != c->home;
        goes_on = true;
    }
    field_changes_fini(&all);
    return goes_on;
}

/* The callers of a setter chose the value, so two of them get rows. */
static void change_follow(struct trail *t, struct strand s, uint32_t op)
{
    struct calls calls;
    calls_at(s.graph->graph, op, &calls);
    if (!calls.depth)
        return;

    s.is_unwanted = s.is_history = s.has_copy = false;
    s.test = 0;
    trail_row_add(t, &s, WHY_STORED, op, NULL, false);
    trail_lead_add(t, LEAD_VALUE, s, op);
    const unsigned turn = s.turn;
    for (size_t i = 1; i <= WHY_CALLERS && i < calls.depth; i++) {
        const struct call_level *caller = &calls.level[calls.depth - 1 - i];
        trail_row_add(t, &s, WHY_GUARDED, caller->op, caller->line, false);
        s.turn = turn;
    }
    trail_lead_add(t, LEAD_GUARDS, s, s.graph->graph->op[op].control);
}

static bool is_any_changed(const struct trail_memory *m)
{
    for (const struct open_end *end = m->end; end < m->end + m->ends; end++) {
        if (end->change.process && !end->is_setting)
            return true;
    }
    return false;
}

void trail_earlier_follow(struct trail *t, struct strand s, uint32_t load)
{
    struct trail_memory *m = t->memory;
    struct why *w = s.graph->why;
    struct open_end *end = end_find(m, s.graph, load);
    if (!end || !end->change.process || end->is_followed || m->earlier_graphs == EARLIER_GRAPHS_MOST)
        return;
    if (end->is_setting && (s.asides || t->has_obstacle || is_any_changed(m)))
        return;

    const uint64_t events = w->events;
    w->events = EARLIER_EVENTS;
    const uint32_t op = history_row_find(w, &end->change, &s.graph, &(struct drd_error){0});
    w->events = events;
    m->earlier_graphs++;
    end->is_followed = true;
    if (op)
        change_follow(t, s, op);
}

static bool has_shown_below(const struct trail *t, const struct lead *l)
{
    for (size_t i = l->first_child; i; i = t->lead[i]->sibling) {
        if (t->lead[i]->is_shown || has_shown_below(t, t->lead[i]))
            return true;
    }
    return false;
}

void trail_end_note(const struct trail *t)
{
    const struct lead *best = NULL;
    uint32_t load = 0;
    for (size_t i = 0; i < t->leads; i++) {
        const struct lead *l = t->lead[i];
        const bool is_leaf = l->is_shown && l->role != WHY_STORED && !has_shown_below(t, l);
        if (!is_leaf || l->at.asides > 1 || (best && l->at.turn >= best->at.turn))
            continue;
        const uint32_t field = line_field_find(l->at.graph, l->label, l->line, NULL);
        best = field ? l : best;
        load = field ?: load;
    }

    char name[FIELD_NAME];
    if (!best || !namer_location(best->at.graph->namer, load, name, sizeof name))
        return;
    const char *member = field_member(name);
    why_note(t->answer, "The trail stops at %s; 'drd why %zu %.*s' shows its history.", name,
             why_row_number(t->answer, best->line), (int)strcspn(member, "["), member);
}
