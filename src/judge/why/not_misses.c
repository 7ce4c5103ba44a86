/* Counts the branches that turned away, and sorts them by how near they came to a goal. */
#include <stdlib.h>

#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "why/not.h"

#define DECIDERS_MOST 4

static const char *const switch_keywords[] = {"switch", "case ", "select ", "match ", NULL};

static struct miss *miss_count(struct misses *m, uint64_t key, const struct turn *turn, uint32_t op)
{
    if (!map_get(&m->known, key)) {
        *ARRAY_ADD(m->miss, m->count) = (struct miss){.turn = *turn};
        map_put(&m->known, key, (void *)m->count);
    }
    struct miss *miss = &m->miss[(uintptr_t)map_get(&m->known, key) - 1];
    miss->op = op;
    miss->times++;
    return miss;
}

static bool is_for_other_peer(const struct omission *o, uint32_t op)
{
    uint32_t field[TESTED_MOST];
    for (size_t i = o->others.count ? fields_tested(o->graph, op, true, field) : 0; i--;) {
        const bool is_senders = field[i] < o->graph->op[op].frame && o->frame_objects;
        if (!is_senders && map_get(&o->others, op_object(o->graph, field[i])))
            return true;
    }
    return false;
}

static bool sites_share_line(struct code *code, uint64_t one, uint64_t other)
{
    const struct code_line *a, *b;
    const size_t count = code_lines_at(code, one, &a);
    bool is_same = count == code_lines_at(code, other, &b);
    for (size_t i = 0; i < count && is_same; i++)
        is_same = lines_are_equal(&a[i], &b[i]);
    return is_same;
}

static uint32_t innermost_decider(const struct omission *o, uint32_t op)
{
    uint32_t found = 0;
    for (size_t i = 0; i < DECIDERS_MOST && o->graph->op[op].kind == OP_BRANCH; i++) {
        op = branch_decider(o->why, op);
        if (op && line_is_statement(o->graph, op, why_line_of(o->why, op)))
            found = op;
    }
    return found;
}

static void branch_count(struct misses *m, uint32_t op)
{
    const struct omission *o = m->omission;
    const struct graph *g = o->graph;
    const uint64_t key = map_pair_key(graph_insn(g, op)->pc, g->op[op].value);
    const struct turn *away = map_get(&m->turns.away, key);
    const struct turn *toward = map_get(&m->turns.toward, key);
    uint32_t *passed = &m->passed[g->op[op].insn];
    if (toward && !away)
        m->ever_passed[g->op[op].insn] = op;
    if (toward && !away && omission_owns(o, op) && !is_for_other_peer(o, op))
        *passed = op;
    if (!away || op <= o->since || !omission_owns(o, op) || is_for_other_peer(o, op))
        return;
    /* It chose between two sites, or between the compiler's copies of one. */
    if (toward && (toward->distance <= away->distance || sites_share_line(g->code, toward->site, away->site)))
        return;
    const bool has_run_loop = g->op[*passed].frame == g->op[op].frame && m->left[g->op[op].insn] < *passed;
    if (!toward && !away->retries && has_run_loop && op_is_loop_condition(g, op)) {
        m->left[g->op[op].insn] = op;
        return;
    }

    const uint32_t decider = innermost_decider(o, op);
    miss_count(m, map_pair_key(key, g->op[decider].insn), away, op)->decider = decider;
}

static void misses_count(struct misses *m)
{
    const struct omission *o = m->omission;
    const struct graph *g = o->graph;
    m->passed = xcalloc(g->insns + 1, sizeof *m->passed);
    m->left = xcalloc(g->insns + 1, sizeof *m->left);
    m->ever_passed = xcalloc(g->insns + 1, sizeof *m->ever_passed);
    const uint32_t first = o->is_of_message ? o->since : 1;
    o->why->searched += o->until - first;
    for (uint32_t op = first; op <= o->until; op++)
        if (g->op[op].kind == OP_BRANCH)
            branch_count(m, op);

    for (size_t i = 0; i < o->futiles; i++) {
        const uint32_t op = o->futile[i];
        const struct goal *goal = omission_goal_at(o, graph_insn(g, op)->pc);
        if (goal && op > o->since && !is_for_other_peer(o, op))
            miss_count(m, goal->pc, &(struct turn){.goal = goal}, op);
    }
}

/* A branch and its site are shown in the inlined function in which they part. False: it is not the author's. */
static bool miss_place(const struct omission *o, struct miss *m)
{
    const struct code_line *own, *site;
    m->line = m->turn.goal->line;
    if (!m->turn.site)
        return true;

    size_t owns = op_lines(o->graph, m->op, &own);
    size_t sites = code_lines_at(o->graph->code, m->turn.site, &site);
    if (!owns || !sites || namer_is_bookkeeping(o->why->namer, m->op))
        return false;
    while (owns > 1 && sites > 1 && lines_are_equal(&own[owns - 1], &site[sites - 1]) &&
           own[owns - 2].function == site[sites - 2].function) {
        owns--;
        sites--;
    }
    m->line = &own[owns - 1];
    if (sites > 1 &&
        site[sites - 2].function == site[sites - 1].function) /* GCC inlined a part that it had split off. */
        sites--;
    m->skipped = site[sites - 1].line ? &site[sites - 1] : m->turn.goal->line;
    if (!m->decider && owns > 1 && own->line)
        m->decider = m->op;
    const uint32_t test = LABEL_OP(o->graph->op[m->op].input[0]);
    const bool is_inlined_test =
        o->graph->op[test].kind == OP_COMPARE && op_in_line(o->graph, test, m->line->file, m->line->line).op == test;
    if (!m->decider && is_inlined_test && why_line_of(o->why, test)->line &&
        why_line_of(o->why, test)->function != m->line->function)
        m->decider = test;

    /* A task that awaits leaves its function, and jumps back into it later. */
    const char *text = code_text(o->graph->code, m->line);
    return !strstr(text, ".await") &&
           (line_is_statement(o->graph, m->op, m->line) || text_starts_any(text, switch_keywords));
}

/* ---- dispatch ---- */

/* A switch may subtract its lowest case first. */
static uint32_t selector_source(const struct graph *g, uint32_t branch)
{
    const uint32_t source = value_source(g, branch_operand(g, branch, 0), false);
    return g->op[source].kind == OP_COMPUTE ? value_source(g, g->op[source].input[0], false) : source;
}

/* Marks the instructions that tested the type of a received message, as probes read it. */
static bool *type_tests_find(const struct omission *o)
{
    const struct graph *g = o->graph;
    const struct fact_anchor *fact;
    bool *is_test = xcalloc(g->insns + 1, sizeof *is_test);
    struct map types = {0};
    for (size_t i = anchors_list(o->why, &fact); i--;) {
        const uint32_t source = value_source(g, fact[i].label[ANCHOR_TYPE], false);
        if (source && fact[i].kind == RAFT_FACT_RECEIVED)
            map_put(&types, source, is_test);
    }
    for (uint32_t op = 1; op < g->ops && types.count; op++) {
        if (g->op[op].kind != OP_BRANCH || is_test[g->op[op].insn])
            continue;
        is_test[g->op[op].insn] = map_get(&types, selector_source(g, op)) != NULL;
    }
    map_fini(&types);
    return is_test;
}

static bool is_switch(const struct graph *g, const struct miss *m)
{
    const char *text = code_text(g->code, m->line);
    const bool has_keyword = text_starts_any(text, switch_keywords) && !text_is_guarded_case(text);
    return m->turn.site && !m->decider && (graph_insn(g, m->op)->kind == INSN_JUMP || has_keyword);
}

/* Go finds the case of a select by a binary search, so the line of such a branch means nothing. */
static bool is_select(const struct graph *g, const struct miss *m)
{
    const char *text = code_text(g->code, m->line);
    if (*text || !m->skipped)
        return m->skipped && text_is_select(text);

    uint32_t call = m->op;
    while (call && (g->op[call].kind != OP_CALL || g->op[call].frame != g->op[m->op].frame))
        call--;
    const struct insn_operand *tested = graph_insn(g, g->op[m->op].input[0])->operand;
    return tested->place == INSN_REGISTER && tested->reg == RAX &&
           text_is(code_function_name(g->code, g->op[call].value), "runtime.selectgo");
}

/* ---- the order ---- */

static int miss_order(const void *one, const void *other)
{
    const struct miss *a = one, *b = other;
    if (a->tests_type != b->tests_type)
        return a->tests_type - b->tests_type;
    if (a->is_early != b->is_early)
        return a->is_early - b->is_early;
    if (a->is_dispatch != b->is_dispatch)
        return a->is_dispatch - b->is_dispatch;
    if (a->also_passed != b->also_passed)
        return a->also_passed - b->also_passed;
    if (a->turn.distance != b->turn.distance)
        return a->turn.distance < b->turn.distance ? -1 : 1;
    return NUMBER_ORDER(b->op, a->op);
}

static void misses_choose(struct misses *m)
{
    const struct omission *o = m->omission;
    const bool *tests_type = o->why->tests_type = o->why->tests_type ?: type_tests_find(o);
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        struct miss *miss = &m->miss[i];
        if (!miss_place(o, miss))
            continue;
        miss->is_early = miss->op < o->from;
        const uint32_t passed = m->passed[o->graph->op[miss->op].insn];
        miss->also_passed = passed > o->since && passed > o->from;
        miss->is_dispatch = is_switch(o->graph, miss);
        const bool switches_on_input =
            miss->is_dispatch && o->graph->op[selector_source(o->graph, miss->op)].kind == OP_INPUT;
        if (is_select(o->graph, miss)) {
            m->select = !m->select.op || miss_order(miss, &m->select) < 0 ? *miss : m->select;
            continue;
        }
        miss->tests_type = switches_on_input || tests_type[o->graph->op[miss->op].insn];
        m->folded += miss->tests_type;
        m->miss[kept++] = *miss;
    }
    m->count = kept - m->folded;
    if (kept)
        qsort(m->miss, kept, sizeof *m->miss, miss_order);
}

void misses_fini(struct misses *m)
{
    map_free(&m->turns.away);
    map_free(&m->turns.toward);
    map_fini(&m->known);
    free(m->miss);
    free(m->passed);
    free(m->left);
    free(m->ever_passed);
    free(m->turns.site);
}

void misses_find(struct misses *m, struct omission *o)
{
    *m = (struct misses){.omission = o};

    turns_find(o, &m->turns);
    misses_count(m);
    misses_choose(m);
}
