/* The diff for programs: docs/schemas/diff.schema.json. */
#include "diff/diff.h"

#define CHANGES_MOST 10000

/* NULL: there is none. */
static void put_event(const struct diff *d, const char *key, int side, const struct diff_event *event, uint32_t step,
                      struct json_writer *j)
{
    char name[128], words[320];
    const struct diff_run *r = d->run[side];
    if (!event) {
        jw_put_string(j, key, NULL);
        return;
    }
    diff_run_event_name(r, event, event->sequence, name, sizeof name);
    if (event == d->first.event[side] && step == d->first.step[side])
        diff_first_words(d, side, words, sizeof words);
    else
        diff_words(r, event, step, step, words, sizeof words);
    jw_put_object(j, key);
    jw_put_string(j, "event", name);
    jw_put_string(j, "step", diff_run_step_name(r, event, name, sizeof name) ? name : NULL);
    jw_put_string(j, "node", r->node[event->node].name);
    jw_put_string(j, "kind", diff_kind_names[event->kind]);
    jw_put_uint(j, "time_ns", (uint64_t)event->time * 100000);
    jw_put_string(j, "text", words);
    if (event->kind == DIFF_APPEND || event->kind == DIFF_TRUNCATE)
        jw_put_bool(j, "seen", !event->is_unseen);
    if (event->trigger != UINT64_MAX) {
        diff_run_event_name(r, event, event->trigger, name, sizeof name);
        jw_put_string(j, "received", name);
    }
    if (event->again) {
        diff_run_event_name(r, event, event->sequence + event->again, name, sizeof name);
        jw_put_string(j, "again", name);
    }
    jw_end(j);
}

static void put_first(const struct diff *d, struct json_writer *j)
{
    static const char *const keys[] = {"a", "b"}, *const causes[] = {"a_cause", "b_cause"}, *const afters[] = {"a_after", "b_after"};
    const struct diff_first *first = &d->first;
    jw_key(j, "first");
    if (!first->any) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_string(j, "lane", first->lane->title);
    for (int side = 0; side < 2; side++) {
        put_event(d, keys[side], side, first->event[side], first->step[side], j);
        put_event(d, causes[side], side, first->cause[side], 0, j);
        put_event(d, afters[side], side, first->after[side], 0, j);
    }
    jw_put_string(j, "why", first->why);
    jw_end(j);
}

static void put_count(const char *key, const struct diff_count *count, struct json_writer *j)
{
    jw_put_object(j, key);
    jw_put_uint(j, "missing", count->missing);
    jw_put_uint(j, "extra", count->extra);
    jw_put_uint(j, "changed", count->changed);
    jw_end(j);
}

static void put_change(const struct diff *d, const struct diff_item *a, const struct diff_item *b, struct json_writer *j)
{
    jw_object(j);
    jw_put_string(j, "change", a && b ? "changed" : a ? "missing" : "extra");
    put_event(d, "a", 0, a ? diff_event(d, 0, a) : NULL, a ? a->step : 0, j);
    put_event(d, "b", 1, b ? diff_event(d, 1, b) : NULL, b ? b->step : 0, j);
    jw_end(j);
}

static void put_gap(const struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap, size_t *left,
                    struct json_writer *j)
{
    const struct diff_item *a = lane->list[0].item, *b = lane->list[1].item;
    size_t x = gap->from[0], y = gap->from[1];
    for (; *left && x < gap->to[0] && y < gap->to[1] && diff_is_change(d, &a[x], &b[y]); x++, y++, --*left)
        put_change(d, &a[x], &b[y], j);
    for (; *left && x < gap->to[0]; x++, --*left)
        put_change(d, &a[x], NULL, j);
    for (; *left && y < gap->to[1]; y++, --*left)
        put_change(d, NULL, &b[y], j);
}

static void put_lanes(const struct diff *d, struct json_writer *j)
{
    size_t left = CHANGES_MOST;
    jw_put_array(j, "lanes");
    for (size_t i = 0; i < d->lanes; i++) {
        const struct diff_lane *lane = &d->lane[i];
        for (size_t g = 0; g < lane->gaps && left; g++) {
            jw_object(j);
            jw_put_string(j, "lane", lane->title);
            jw_put_bool(j, "matters", lane->gap[g].matters);
            jw_put_array(j, "changes");
            put_gap(d, lane, &lane->gap[g], &left, j);
            jw_end(j);
            jw_end(j);
        }
    }
    jw_end(j);
    jw_put_bool(j, "cut", left == 0);
}

void diff_json(const struct diff *d, struct json_writer *j)
{
    put_first(d, j);
    jw_put_uint(j, "equal", d->same);
    put_count("matter", &d->matter, j);
    put_count("other", &d->rest, j);
    put_lanes(d, j);
}
