/* Shows the branches that came nearest to a goal. */
#include <inttypes.h>

#include "util/text.h"
#include "why/obstacles.h"

#define ROWS 6
#define ROWS_BEFORE_TRAIL 3
#define ALL_ROWS 60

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
    if (o->why->why->is_brief)
        row->depth = m->turn.distance + (m->turn.goal ? m->turn.goal->hops : 0);
    return row;
}

static void miss_show(const struct omission *o, const struct miss *m)
{
    const struct code_line *inner = shown_line(o, m);
    const bool is_own = lines_are_equal(inner, m->line);
    struct why_row *row;
    if (!is_own && !why_row_number(o->answer, inner)) {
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

const struct goal *not_rows_add(struct omission *o)
{
    struct misses m;
    struct obstacles found = {0};
    const struct why *w = o->why->why;
    misses_find(&m, o);
    const bool waits = m.select.op && (!m.count || m.miss->is_early || m.select.turn.distance <= m.miss->turn.distance);
    if (waits && not_senders_add(o, m.select.skipped, m.select.turn.distance)) {
        misses_fini(&m);
        misses_find(&m, o);
    }
    if (!w->is_brief)
        obstacles_choose(&found, &m);

    const size_t fitting = found.count ? ROWS_BEFORE_TRAIL : ROWS;
    for (size_t i = 0; i < m.count && !o->answer->is_cut; i++) {
        const bool is_minor = found.count && (m.miss[i].is_early || m.miss[i].also_passed) && o->answer->rows;
        if (!m.miss[i].times)
            continue;
        misses_merge(&m, i);
        o->answer->is_cut = w->shows_all ? o->answer->rows >= ALL_ROWS : o->answer->rows >= fitting || is_minor;
        if (!o->answer->is_cut)
            miss_show(o, &m.miss[i]);
    }
    if (!m.count && !waits && !found.count)
        why_note(o->answer, m.folded ? "Only tests of a message's type turned away." : "DRD saw no branch turn away.");
    not_arrivals_note(o);
    if (found.count)
        why_trail(&(struct why_start){o->why, .obstacles = &found}, o->answer);

    const struct goal *first = m.count ? m.miss->turn.goal : NULL;
    misses_fini(&m);
    return first;
}
