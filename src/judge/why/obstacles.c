#include "why/obstacles.h"

#include <stdlib.h>
#include <sys/param.h>

#include "program/owner.h"
#include "source/syntax.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"
#include "why/messages.h"

#define SENDERS_MOST 4 /* messages and channels in a row */
#define BODY_LINES 12  /* from a condition to the assignment that it guards */
#define LOCAL_OPS_MOST 200000

/* ---- goals ---- */

struct choice {
    const struct misses *misses;
    struct map ran;     /* by pc: the sites that the owner has executed since the last change */
    struct map entered; /* the same for functions */
    struct obstacles *out;
    unsigned senders;
    const char *awaited;
};

static void choose(struct choice *c);

static void sites_run_find(struct choice *c)
{
    const struct omission *o = c->misses->omission;
    const struct graph *g = o->graph;
    struct map sites = {0};
    bool *is_open = xcalloc(g->insns + 1, sizeof *is_open);
    for (size_t i = 0; i < c->misses->turns.sites; i++)
        map_put(&sites, c->misses->turns.site[i].site, c);
    for (size_t i = 1; i < g->insns; i++)
        is_open[i] = map_get(&sites, g->insn[i].pc) != NULL;
    for (uint32_t op = o->until; op > o->since && op > o->from; op--) {
        const bool is_entry = g->op[op].kind == OP_ENTER && op < o->until;
        if (is_entry && !map_get(&c->entered, graph_insn(g, op)->pc) && omission_owns(o, op + 1))
            map_put(&c->entered, graph_insn(g, op)->pc, c);
        if (is_open[g->op[op].insn] && omission_owns(o, op)) {
            is_open[g->op[op].insn] = false;
            map_put(&c->ran, graph_insn(g, op)->pc, c);
        }
    }
    for (size_t i = 0; i < o->goals; i++) {
        for (size_t k = 0; k < o->goals && map_get(&c->ran, o->goal[i].pc); k++) {
            if (o->goal[k].hops && lines_are_equal(o->goal[i].line, o->goal[k].line)) /* The line is the goal. */
                map_put(&c->ran, o->goal[k].pc, c);
        }
    }
    map_fini(&sites);
    free(is_open);
}

static enum obstacle_kind kind_of(const struct choice *c, const struct miss *m)
{
    const struct graph *g = c->misses->omission->graph;
    if (!m->turn.site)
        return g->op[value_source(g, m->op, true)].kind == OP_CONSTANT ? OBSTACLE_SOMETIMES : OBSTACLE_ALWAYS;
    const bool has_passed = m->also_passed || c->misses->passed[g->op[m->op].insn] > m->op;
    if (has_passed || map_get(&c->ran, m->turn.site))
        return OBSTACLE_SOMETIMES;
    return c->misses->ever_passed[g->op[m->op].insn] ? OBSTACLE_SINCE : OBSTACLE_ALWAYS;
}

/* The nearest that still blocks the way to a site; NULL if there is none. */
static const struct miss *nearest_miss(const struct choice *c, const struct turn *site)
{
    const struct misses *all = c->misses;
    const struct miss *best = NULL;
    for (size_t i = 0; i <= all->count + all->folded; i++) {
        const struct miss *m = i < all->count + all->folded ? &all->miss[i] : &all->select;
        if (!m->op || (m->turn.site ?: m->turn.goal->pc) != site->site || kind_of(c, m) == OBSTACLE_SOMETIMES)
            continue;
        if (!best || m->turn.distance < best->turn.distance)
            best = m;
    }
    return best;
}

static bool is_before(const struct obstacle *a, const struct obstacle *b)
{
    if (a->has_ceased != b->has_ceased)
        return b->has_ceased;
    if (a->senders != b->senders)
        return a->senders < b->senders;
    return a->kind != b->kind ? a->kind < b->kind : a->distance < b->distance;
}

static void obstacle_add(struct obstacles *all, const struct obstacle *found)
{
    size_t at = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (lines_are_equal(all->item[i].line, found->line))
            return;
        at += !is_before(found, &all->item[i]);
    }
    if (at == OBSTACLES)
        return;
    all->count += all->count < OBSTACLES;
    memmove(&all->item[at + 1], &all->item[at], (all->count - 1 - at) * sizeof *found);
    all->item[at] = *found;
}

/* A test's callback may have the statement. Its other functions that did not run belong to other tests. */
static bool lacks_caller(const struct choice *c, const struct turn *site, const struct routine *r)
{
    const struct code_line *line;
    const size_t lines = code_lines_at(c->misses->omission->graph->code, site->site, &line);
    const bool is_of_test = lines && code_is_of_test(line[lines - 1].file, line[lines - 1].function);
    if (is_of_test && (c->senders || site->callee))
        return false;
    return !r->has_known_call && !map_get(&c->entered, r->function->from);
}

/* Without a miss, no branch is in the way: the function waits for a channel, or nobody has called it. */
static void sender_goals_add(const struct choice *c, const struct turn *site, const struct miss *m,
                             struct omission *next, char name[FIELD_NAME])
{
    const struct routine *r = routine_at(next->routines, site->site);
    if (m == &c->misses->select)
        not_senders_add(next, m->skipped, 0);
    else if (m && case_name_find(next->graph->code, *m->skipped, name))
        not_makers_add(next, name);
    else if (!m && !not_wakers_add(next, r, site->site) && lacks_caller(c, site, r))
        not_callers_add(next, r, name);
}

static bool search_claim(struct obstacles *all, uint64_t first_goal)
{
    for (unsigned i = 0; i < all->searches; i++) {
        if (all->search[i] == first_goal)
            return false;
    }
    all->search[all->searches++] = first_goal;
    return true;
}

/* False: DRD found nothing in the way of a sender. */
static bool sender_ask(const struct choice *c, const struct turn *site, const struct miss *m)
{
    const struct omission *o = c->misses->omission;
    struct why_subject subject = *o->subject;
    struct why_answer unused = {0};
    struct omission next = {o->why,  o->graph,          &subject,        o->who,           o->routines,
                            &unused, .since = o->since, .from = o->from, .until = o->until};
    char name[FIELD_NAME] = "";
    if (o->is_of_message) /* It did arrive. */
        return false;
    if (c->senders == SENDERS_MOST || c->out->searches == SEARCHES_MOST || o->why->searched > SEARCHED_OPS_MOST)
        return false;

    sender_goals_add(c, site, m, &next, name);
    next.receiver = subject.node < 0 ? o->receiver : &o->why->why->names.model->node[subject.node];
    if (*name)
        subject.node = -1;

    const size_t before = c->out->count;
    const bool is_repeated = next.goals && !search_claim(c->out, next.goal->pc);
    if (next.goals && !is_repeated) {
        struct misses misses;
        misses_find(&misses, &next);
        choose(&(struct choice){&misses, .out = c->out, c->senders + 1, *name ? name : c->awaited});
        misses_fini(&misses);
    }
    omission_fini(&next);
    return c->out->count > before || is_repeated;
}

static bool waits_for_message(const struct choice *c, const struct miss *m)
{
    return !m || m == &c->misses->select || m->is_dispatch || m->tests_type;
}

/* The branch led straight into a library, which has not returned. */
static bool sleeps_after(const struct omission *o, uint32_t branch)
{
    const struct graph *g = o->graph;
    bool is_in_library = false;
    for (uint32_t op = branch + 1; op <= o->until; op++) {
        if (g->op[op].frame != g->op[branch].frame || g->op[op].kind == OP_COPY)
            continue;
        if (g->op[op].kind == OP_RETURN || op_decides(o->why, op))
            return false;
        is_in_library = g->op[op].kind == OP_CALL;
    }
    return is_in_library;
}

static void miss_add(const struct choice *c, const struct miss *m)
{
    struct obstacle found = {m->op,
                             m->line,
                             m->skipped ? *m->skipped : (struct code_line){0},
                             m->times,
                             kind_of(c, m),
                             c->senders,
                             .distance = m->turn.distance};
    const struct omission *o = c->misses->omission;
    found.is_waiting = m->turn.site && sleeps_after(o, m->op);
    found.has_ceased = !found.is_waiting && m->op < (c->out->period.from + o->until) / 2;
    text_copy(c->awaited, found.awaited, sizeof found.awaited);
    obstacle_add(c->out, &found);
}

/* Of the calls that lead to a function, none matters if the function was entered. A goal that ran in vain is different,
 * since another caller may pass another value. A sender is asked only while there is room: each costs a pass over the
 * graph. */
static void choose(struct choice *c)
{
    const struct turns *turns = &c->misses->turns;
    bool *is_reached = xcalloc(turns->sites + 1, sizeof *is_reached);
    sites_run_find(c);
    for (size_t i = 0; i < turns->sites; i++) {
        const struct turn *site = &turns->site[i];
        const struct miss *m = is_reached[site->callee] ? NULL : nearest_miss(c, site);
        const bool is_setter = !site->callee && map_get(&c->ran, site->site);
        const uint64_t function = routine_at(c->misses->omission->routines, site->site)->function->from;
        is_reached[i + 1] = is_reached[site->callee] || (!is_setter && (m || map_get(&c->entered, function)));
        if (!waits_for_message(c, m))
            miss_add(c, m);
    }
    for (size_t i = 0; i < turns->sites && c->out->count < OBSTACLES; i++) {
        const struct turn *site = &turns->site[i];
        const struct miss *m = nearest_miss(c, site);
        if (is_reached[site->callee] || !waits_for_message(c, m) || map_get(&c->ran, site->site))
            continue;
        if (!sender_ask(c, site, m) && m && m != &c->misses->select && !m->tests_type)
            miss_add(c, m);
    }
    free(is_reached);
    map_fini(&c->ran);
    map_fini(&c->entered);
}

void obstacles_choose(struct obstacles *out, const struct misses *m)
{
    struct choice c = {m, .out = out, .awaited = ""};
    *out = (struct obstacles){.period = {MAX(m->omission->since, m->omission->from), m->omission->until}};
    choose(&c);
    const bool has_branch = m->count && m->miss->turn.site && !m->miss->is_dispatch && !m->miss->is_early;
    if (!out->count && has_branch)
        miss_add(&c, m->miss);
}

/* ---- fields ---- */

void obstacles_of_field(struct obstacles *out, struct why_graph *g, uint32_t load, const char *value,
                        struct wait_period period)
{
    struct why_subject subject = {anchors_node_of(g, load), g->graph->process, .event = g->graph->op[load].event};
    struct why_answer unused = {0};
    struct omission o = {g, g->graph, &subject, "", .answer = &unused, .until = MAX(load, period.until)};
    *out = (struct obstacles){0};
    o.is_of_message = !period.until && load_is_of_message(g->graph, load);
    if (o.is_of_message && !default_origin(g->graph, load)) /* Its sender has filled the field in. */
        return;
    o.from = period.from < o.until ? period.from : 0;
    if (omission_routines_read(&o, &(struct drd_error){0}))
        not_field_at(&o, load, value, "");
    if (o.goals && o.change <= load) {
        struct misses m;
        misses_find(&m, &o);
        obstacles_choose(out, &m);
        misses_fini(&m);
    }
    omission_fini(&o);
}

/* ---- local variables. They live in registers, so only the source shows who would have set one. ---- */

/* The line in the body of a condition that assigns to one of the variables of `use`; or 0. */
static unsigned guarded_assignment(struct code *code, struct code_line line, const char *use)
{
    while (text_ends(code_text(code, &line), "&&") || text_ends(code_text(code, &line), "||"))
        code_text_next(code, &line);
    int depth = text_ends(code_text(code, &line), "{");
    for (unsigned i = 0; i < BODY_LINES && (!i || depth > 0); i++) {
        char variable[FIELD_NAME];
        const char *text = code_text_next(code, &line);
        snprintf(variable, sizeof variable, "%.*s", (int)expr_name_length(text), text);
        if (*text == '}' && --depth <= 0)
            break;
        depth += text_ends(text, "{");
        if (word_next(use, use, variable) && line_assigns(text, variable))
            return line.line;
    }
    return 0;
}

static bool has_led_to(const struct graph *g, uint32_t branch, const struct code_line *line, unsigned number)
{
    for (uint32_t op = branch + 1; op < g->ops && g->op[op].control >= branch && op < branch + LINE_OPS; op++) {
        const bool is_further_test =
            g->op[op].kind == OP_BRANCH && g->op[op].control == branch && !(g->op[op].flags & OP_IS_CHECK);
        if (is_further_test || op_line_at(g, op, line->file, number))
            return true;
    }
    return false;
}

void obstacles_of_local(struct obstacles *out, struct why_graph *wg, uint32_t constant, uint32_t use)
{
    const struct graph *g = wg->graph;
    const char *text = code_text(g->code, why_line_of(wg, use));
    const char *definition = code_text(g->code, why_line_of(wg, constant));
    *out = (struct obstacles){0};
    for (uint32_t op = use; op > constant && use - op < LOCAL_OPS_MOST; op--) {
        const bool is_own = g->op[op].frame == g->op[constant].frame && op_decides(wg, op);
        const struct code_line *line = is_own ? why_line_of(wg, op) : NULL;
        if (!line || syntax_is_loop(code_text(g->code, line)))
            continue;
        const unsigned number =
            guarded_assignment(g->code, *line, text) ?: guarded_assignment(g->code, *line, definition);
        if (!number || has_led_to(g, op, line, number))
            continue;

        const struct obstacle found = {op, line, .skipped = {line->function, line->file, .line = number}};
        if (code_is_of_test(line->file, line->function) && out->count < OBSTACLES) /* Each round asked another node. */
            out->item[out->count++] = found;
        else
            obstacle_add(out, &found);
    }
}
