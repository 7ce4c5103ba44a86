/* A value was not the wanted one, because a branch turned away from the statement that would have changed it. That
 * branch tested a value which was not the wanted one either. */
#include <inttypes.h>

#include "util/alloc.h"
#include "util/text.h"
#include "why/obstacles.h"
#include "why/trail.h"

#define FIELDS_MOST 24

static char *remark_make(const struct obstacle *o)
{
    if (!o->skipped.file && o->times == 1)
        return xstrdup("ran once, in vain");
    if (!o->skipped.file)
        return xasprintf("ran %" PRIu64 " times, in vain", o->times);
    return xasprintf("skips %s:%u%s%s", text_base_name(o->skipped.file), o->skipped.line,
                     *o->awaited ? ", toward " : "", o->awaited);
}

/* The line that needed the value is shown, even if it is the test's. */
static void use_unfold(struct trail *t, const struct strand *s)
{
    struct lead *l = t->lead[s->parent];
    while (l->number && (l->kind != LEAD_ROW || l->is_minor || (l->is_done && !l->is_shown && !l->earlier_row)))
        l = t->lead[l->at.parent];
    if (l->is_folded) {
        l->is_folded = false;
        l->at.turn = s->turn;
    }
}

/* Most nodes are held up by the same branch. Its row has the values of one node, so only those are followed. */
static bool obstacle_claim(struct trail *t, const struct strand *s, const struct obstacle *o)
{
    const struct op *op = s->graph->graph->op;
    const uint32_t caller = op[op[o->op].frame].frame;
    return trail_is_of_test(t, o->line) ||
           trail_claim(t, s, LEAD_OBSTACLES, map_pair_key(op[o->op].insn, op[caller].insn));
}

void trail_obstacles_add(struct trail *t, struct strand s, const struct obstacles *all)
{
    s.is_unwanted = true;
    s.is_history = s.has_copy = false;
    s.test = 0;
    s.period.from = all->period.from ?: s.period.from;
    for (const struct obstacle *o = all->item; o < all->item + all->count; o++) {
        if (!obstacle_claim(t, &s, o))
            continue;
        const bool is_past = o->has_ceased && !all->item->has_ceased;
        const bool is_remote = o->senders > all->item->senders;
        struct strand own = strand_aside(s, o->kind + 2 * (o->has_ceased || is_remote));
        own.period.until = o->is_waiting ? all->period.until : 0; /* A sleeping task does not look again. */
        const bool is_branch = o->skipped.file != NULL;
        struct lead *l = trail_row_add(t, &own, is_branch ? WHY_TURNED_AWAY : WHY_RAN, o->op, o->line, false);
        l->remark = remark_make(o);
        l->times = o->times;
        if (!l->is_folded && !t->has_obstacle)
            use_unfold(t, &s);
        t->has_obstacle |= !l->is_folded;
        if (is_past)
            own = strand_aside(strand_plain(own), 1);
        trail_line_follow(t, own, o->op, o->line);
        if (!is_branch)
            trail_lead_add(t, LEAD_VALUE, own, o->op);
    }
}

/* The constant that a test expected in the field, as the source or the machine has it. May return NULL. */
static const char *wanted_value(const struct strand *s, uint32_t load, char out[FIELD_NAME])
{
    enum { CONDITION_EQUAL = 4, CONDITION_UNEQUAL = 5 };
    const struct graph *g = s->graph->graph;
    const struct op *test = &g->op[s->test];
    if (!s->test || test->value == test->other)
        return NULL;

    if (namer_string_of(s->graph->namer, load)) {
        const char *quote = strchr(code_text(g->code, why_line_of(s->graph, s->test)), '"');
        if (quote)
            snprintf(out, FIELD_NAME, "%.*s", (int)strcspn(quote + 1, "\"") + 2, quote);
        return quote ? out : NULL;
    }

    uint32_t use = s->test;
    while (use + 1 < g->ops && use < s->test + LINE_OPS && LABEL_OP(g->op[use].input[0]) != s->test)
        use++;
    const unsigned condition = graph_insn(g, use)->condition;
    const bool is_immediate = graph_insn(g, s->test)->operand[1].place == INSN_IMMEDIATE || !test->other;
    text_number(test->other, out, FIELD_NAME);
    const bool is_equality = condition == CONDITION_EQUAL || condition == CONDITION_UNEQUAL;
    return is_equality && is_immediate && test->value == g->op[load].value ? out : NULL;
}

void trail_obstacles_follow(struct trail *t, struct strand s, uint32_t load)
{
    char text[FIELD_NAME];
    const struct graph *g = s.graph->graph;
    const char *value = wanted_value(&s, load, text);
    const uint64_t key = map_pair_key((uintptr_t)s.graph + g->op[load].address, map_text_key(value ?: ""));
    struct map *known = &t->memory->obstacles;
    if (map_get(&t->followed, key))
        return;
    map_put(&t->followed, key, t);

    if (!map_get(known, key) && known->count < FIELDS_MOST && s.graph->searched < SEARCHED_OPS_MOST) {
        struct obstacles *found = xmalloc(sizeof *found);
        obstacles_of_field(found, s.graph, load, value, s.period);
        map_put(known, key, found);
    }
    if (map_get(known, key))
        trail_obstacles_add(t, s, map_get(known, key));
}
