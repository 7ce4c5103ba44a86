/* Counts the branches that turned away, and shows those that came nearest to a goal. */
#include <inttypes.h>
#include <stdlib.h>

#include "source/syntax.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/not.h"

#define ROWS 6
#define ALL_ROWS 60
#define DECIDERS_MOST 4

static const char *const switch_keywords[] = {"switch", "case ", "select ", "match ", NULL};

/* One way of a branch, or a goal that ran in vain. */
struct miss {
    struct turn turn; /* Its site is 0 for such a goal. */
    uint32_t op;      /* the latest */
    uint32_t decider; /* see branch_decider */
    uint64_t times;
    const struct code_line *line, *skipped;
    bool is_early;    /* It was before the time in question. */
    bool also_passed; /* At other times it led toward a goal, so it is not what blocks that way. */
    bool is_dispatch; /* It chose among kinds of work. */
};

struct misses {
    struct omission *omission;
    struct turns turns;
    struct miss *miss;
    size_t count;
    struct map known;   /* 1 + an index */
    uint32_t *passed;   /* by instruction: the operation with which it last led toward a site */
    struct miss select; /* the nearest; its op is 0 if there is none */
    bool has_folded;    /* Tests of a message's type were left out. */
};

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
    for (size_t i = o->others.count ? fields_tested(o->graph, op, true, field) : 0; i--;)
        if (map_get(&o->others, op_object(o->graph, field[i])))
            return true;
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

static bool is_loop_condition(const struct graph *g, uint32_t op)
{
    const struct code_line *line;
    for (size_t i = op_lines(g, op, &line); i--;)
        if (syntax_is_loop(code_text(g->code, &line[i])))
            return true;
    return false;
}

static void branch_count(struct misses *m, uint32_t op)
{
    const struct omission *o = m->omission;
    const struct graph *g = o->graph;
    const uint64_t key = map_pair_key(graph_insn(g, op)->pc, g->op[op].value);
    const struct turn *away = map_get(&m->turns.away, key);
    const struct turn *toward = map_get(&m->turns.toward, key);
    uint32_t *passed = &m->passed[g->op[op].insn];
    if (toward && !away && omission_owns(o, op) && !is_for_other_peer(o, op))
        *passed = op;
    if (!away || op <= o->since || !omission_owns(o, op) || is_for_other_peer(o, op))
        return;
    /* It chose between two sites, or between the compiler's copies of one. */
    if (toward && (toward->distance <= away->distance || sites_share_line(g->code, toward->site, away->site)))
        return;
    if (!toward && g->op[*passed].frame == g->op[op].frame && is_loop_condition(g, op))
        return;

    const uint32_t decider = innermost_decider(o, op);
    miss_count(m, map_pair_key(key, g->op[decider].insn), away, op)->decider = decider;
}

static void misses_count(struct misses *m)
{
    const struct omission *o = m->omission;
    const struct graph *g = o->graph;
    m->passed = xcalloc(g->insns + 1, sizeof *m->passed);
    for (uint32_t op = 1; op <= o->until; op++)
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
    const bool has_keyword = text_starts_any(code_text(g->code, m->line), switch_keywords);
    return m->turn.site && !m->decider && (graph_insn(g, m->op)->kind == INSN_JUMP || has_keyword);
}

/* Go finds the case of a select by a binary search, so the line of such a branch means nothing. */
static bool is_select(const struct graph *g, const struct miss *m)
{
    const char *text = code_text(g->code, m->line);
    if (*text || !m->skipped)
        return m->skipped && (text_starts(text, "select {") || (text_starts(text, "case ") && strstr(text, "<-")));

    uint32_t call = m->op;
    while (call && (g->op[call].kind != OP_CALL || g->op[call].frame != g->op[m->op].frame))
        call--;
    const struct insn_operand *tested = graph_insn(g, g->op[m->op].input[0])->operand;
    return tested->place == INSN_REGISTER && tested->reg == RAX &&
           text_is(code_function_name(g->code, g->op[call].value), "runtime.selectgo");
}

/* ---- rows ---- */

static int miss_order(const void *one, const void *other)
{
    const struct miss *a = one, *b = other;
    if (a->is_early != b->is_early)
        return a->is_early - b->is_early;
    if (a->is_dispatch != b->is_dispatch)
        return a->is_dispatch - b->is_dispatch;
    if (a->also_passed != b->also_passed)
        return a->also_passed - b->also_passed;
    if (a->turn.distance != b->turn.distance)
        return a->turn.distance < b->turn.distance ? -1 : 1;
    return (a->op < b->op) - (a->op > b->op);
}

static void misses_choose(struct misses *m)
{
    const struct omission *o = m->omission;
    bool *tests_type = type_tests_find(o);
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
        if (is_select(o->graph, miss))
            m->select = !m->select.op || miss_order(miss, &m->select) < 0 ? *miss : m->select;
        else if (switches_on_input || tests_type[o->graph->op[miss->op].insn])
            m->has_folded = true;
        else
            m->miss[kept++] = *miss;
    }
    m->count = kept;
    if (kept)
        qsort(m->miss, kept, sizeof *m->miss, miss_order);
    free(tests_type);
}

/* The line at which a miss is shown: that of its innermost decision. */
static const struct code_line *shown_line(const struct omission *o, const struct miss *m)
{
    return m->decider ? why_line_of(o->why, m->decider) : m->line;
}

static struct why_row *row_add(const struct omission *o, const struct miss *m, uint32_t op,
                               const struct code_line *line)
{
    uint32_t ops[LINE_OPS];
    struct why_row *row = why_row_add(o->answer, o->why, m->turn.site ? WHY_TURNED_AWAY : WHY_RAN, op, line);
    for (size_t i = line_ops(o->graph, op, line, ops); i--;)
        if (op_decides(o->why, ops[i]) && lines_are_equal(why_line_of(o->why, ops[i]), line))
            namer_add(o->why->namer, ops[i], line, &row->values);
    row->times = m->times;
    return row;
}

/* The number of the row that shows a line, or 0. */
static size_t row_number(const struct why_answer *a, const struct code_line *line)
{
    size_t number = a->rows;
    while (number &&
           (a->row[number - 1].place.line != line->line || !text_is(a->row[number - 1].place.file, line->file)))
        number--;
    return number;
}

static void miss_show(const struct omission *o, const struct miss *m)
{
    const struct code_line *inner = shown_line(o, m);
    const bool is_own = lines_are_equal(inner, m->line);
    struct why_row *row;
    if (!is_own && !row_number(o->answer, inner)) {
        row = row_add(o, m, m->decider, inner);
        snprintf(row->remark, sizeof row->remark, "decided row %zu", o->answer->rows + 1);
    }
    row = row_add(o, m, is_own && m->decider ? m->decider : m->op, m->line);
    if (m->skipped && m->skipped->line)
        snprintf(row->remark, sizeof row->remark, "skips %s:%u", text_base_name(m->skipped->file), m->skipped->line);
    else if (!m->skipped && m->times == 1)
        snprintf(row->remark, sizeof row->remark, "ran once, and %s", o->futility);
    else if (!m->skipped)
        snprintf(row->remark, sizeof row->remark, "ran %" PRIu64 " times, and %s", m->times, o->futility);
}

/* The parts and the copies of one condition share a row, which has the values of the latest. */
static void misses_merge(struct misses *m, size_t first)
{
    const struct omission *o = m->omission;
    struct miss *kept = &m->miss[first];
    for (struct miss *other = kept + 1; other < m->miss + m->count; other++) {
        if (!other->times || !lines_are_equal(other->line, kept->line) || !other->skipped != !kept->skipped ||
            !lines_are_equal(shown_line(o, other), shown_line(o, kept)))
            continue;
        if (!kept->skipped || lines_are_equal(other->skipped, kept->skipped)) {
            other->times += kept->times;
            kept->times = other->times;
            if (other->op > kept->op)
                *kept = *other;
        }
        other->times = 0;
    }
}

static void misses_fini(struct misses *m)
{
    map_free(&m->turns.away);
    map_free(&m->turns.toward);
    map_fini(&m->known);
    free(m->miss);
    free(m->passed);
}

static void misses_find(struct misses *m, struct omission *o)
{
    *m = (struct misses){.omission = o};
    turns_find(o, &m->turns);
    misses_count(m);
    misses_choose(m);
}

const struct goal *not_rows_add(struct omission *o)
{
    struct misses m;
    const size_t most = o->why->why->shows_all ? ALL_ROWS : ROWS;
    misses_find(&m, o);
    const bool waits = m.select.op && (!m.count || m.miss->is_early || m.select.turn.distance <= m.miss->turn.distance);
    if (waits && not_senders_add(o, m.select.skipped, m.select.turn.distance)) {
        misses_fini(&m);
        misses_find(&m, o);
    }
    for (size_t i = 0; i < m.count && !o->answer->is_cut; i++) {
        if (!m.miss[i].times)
            continue;
        misses_merge(&m, i);
        o->answer->is_cut = o->answer->rows >= most;
        if (!o->answer->is_cut)
            miss_show(o, &m.miss[i]);
    }
    if (!m.count && !waits)
        why_note(o->answer,
                 m.has_folded ? "Only tests of a message's type turned away." : "DRD saw no branch turn away.");
    not_arrivals_note(o);

    const struct goal *first = m.count ? m.miss->turn.goal : NULL;
    misses_fini(&m);
    return first;
}
