/* Two runs side by side: where they parted, and which events correspond. */
#include <stdlib.h>

#include <xxhash.h>

#include "page/html.h"
#include "util/alloc.h"

/* --- in words --- */

/* Frees the text, and accepts NULL. */
static void put_sentence(char *text, FILE *out)
{
    if (!text)
        return;
    fputs("<p>", out);
    html_put(out, text);
    fputs("</p>\n", out);
    free(text);
}

static void put_step(const struct report *r, int side, FILE *out)
{
    const struct raft_step *step = &r->comparison->twins.step[side];
    const struct raft_witness at = {step->at.sequence, step->at.order, step->at.process, (uint16_t)step->node,
                                    .part = step->at.part};
    char text[STEP_TEXT_SIZE];
    fprintf(out, "<p>%c: ", 'A' + side);
    if (at.process) {
        report_link(r, (size_t)side, &at, out);
        html_printf(out, " %s", step_text(&r->comparison->side[side].names, step, text));
    }
    fputs(at.process ? "</p>\n" : "the node takes no further step</p>\n", out);
    if (comparison_steps_read_alike(r->comparison))
        put_sentence(comparison_event_text(r->comparison, side), out);
}

static const char *title_of(const struct comparison *c)
{
    if (c->ends_differ)
        return "The runs ended differently";
    if (!c->has_raft && c->inputs)
        return comparison_differs(c) ? "The inputs of the runs differ" : "No Raft in these runs, and no input differs";
    if (c->problem)
        return "These runs cannot be compared";
    return comparison_differs(c) ? "The runs diverged" : "No difference that matters was found between the runs";
}

void report_apart(const struct report *r, FILE *out)
{
    const struct comparison *c = r->comparison;
    fprintf(out, "<section class=\"parted\" aria-label=\"How the runs differ\">\n<h1>%s</h1>\n", title_of(c));
    for (int side = 0; side < 2; side++)
        put_sentence(comparison_end_text(c, side), out);
    put_sentence(comparison_setup_text(c), out);
    for (int side = 0; side < 2; side++)
        put_sentence(comparison_plan_text(c, side), out);
    for (size_t i = 0; i < comparison_inputs_shown(c); i++)
        put_sentence(comparison_input_text(c, i), out);
    put_sentence(comparison_raft_text(c), out);
    for (int side = 0; side < 2 && comparison_has_step(c); side++)
        put_step(r, side, out);
    put_sentence(comparison_timing_text(c), out);
    put_sentence(comparison_unread_text(c), out);
    fputs("</section>\n", out);
}

/* --- as data --- */

/* An event that is in both runs: the k-th of its kind, node and peer in the one is the k-th in the other. */
struct mate {
    uint64_t key, number; /* number: how many of this key came before */
    uint32_t event;
};

static int by_key(const void *a, const void *b)
{
    const struct mate *x = a, *y = b;
    if (x->key != y->key)
        return x->key < y->key ? -1 : 1;
    return (x->event > y->event) - (x->event < y->event);
}

static uint64_t key_of(const struct diff *d, int side, const struct diff_event *event)
{
    size_t node = side ? d->back[event->node] : event->node; /* by its number in the first run */
    const uint64_t part[] = {node, event->kind, event->type, event->flags & DIFF_SENT, diff_peer_label(d, side, event->peer),
                             event->index,
                             diff_term_label(d, side, event->term)};
    return XXH3_64bits(part, sizeof part);
}

static size_t mates_of(const struct diff *d, int side, struct mate *out)
{
    const struct diff_run *run = d->run[side];
    size_t count = 0;
    for (size_t i = 0; i < run->events; i++) {
        if (d->matched[side][i])
            out[count++] = (struct mate){.key = key_of(d, side, &run->event[i]), .event = (uint32_t)i};
    }
    qsort(out, count, sizeof *out, by_key);
    for (size_t i = 0; i < count; i++)
        out[i].number = i && out[i - 1].key == out[i].key ? out[i - 1].number + 1 : 0;
    return count;
}

/* The place of an event among those that are drawn, or -1. */
static int64_t place_at(const struct report *r, int side, uint32_t process, uint64_t sequence)
{
    const struct scene *s = &r->run[side].scene;
    uint32_t found = scene_find(s, process, sequence);
    return found == SCENE_NONE || s->event[found].sequence != sequence ? -1 : (int64_t)s->event[found].place;
}

static int64_t place_of(const struct report *r, int side, uint32_t event)
{
    const struct diff_event *e = &r->diff->run[side]->event[event];
    return place_at(r, side, e->process, e->sequence);
}

static void put_pair(const struct report *r, const struct mate *a, const struct mate *b, struct json_writer *j)
{
    int64_t x = place_of(r, 0, a->event), y = place_of(r, 1, b->event);
    if (x < 0 || y < 0)
        return;
    jw_int(j, x);
    jw_int(j, y);
}

static void put_pairs(const struct report *r, struct json_writer *j)
{
    const struct diff *d = r->diff;
    struct mate *a = xmalloc((d->run[0]->events + 1) * sizeof *a), *b = xmalloc((d->run[1]->events + 1) * sizeof *b);
    size_t n = a && b ? mates_of(d, 0, a) : 0, m = a && b ? mates_of(d, 1, b) : 0;
    jw_put_array(j, "pairs");
    for (size_t x = 0, y = 0; x < n && y < m;) {
        if (a[x].key == b[y].key && a[x].number == b[y].number)
            put_pair(r, &a[x++], &b[y++], j);
        else if (a[x].key < b[y].key || (a[x].key == b[y].key && a[x].number < b[y].number))
            x++;
        else
            y++;
    }
    jw_end(j);
    free(a);
    free(b);
}

/* Events that only one of them has, and that matter. */
static void put_apart(const struct report *r, int side, struct json_writer *j)
{
    const struct diff *d = r->diff;
    jw_array(j);
    for (size_t i = 0; i < d->lanes; i++) {
        for (size_t g = 0; g < d->lane[i].gaps; g++) {
            const struct diff_gap *gap = &d->lane[i].gap[g];
            for (size_t k = gap->from[side]; gap->matters && k < gap->to[side]; k++) {
                int64_t place = place_of(r, side, d->lane[i].list[side].item[k].event);
                if (place >= 0)
                    jw_int(j, place);
            }
        }
    }
    jw_end(j);
}

void report_diff_data(const struct report *r, struct json_writer *j)
{
    jw_put_object(j, "diff");
    put_pairs(r, j);
    jw_put_array(j, "apart");
    put_apart(r, 0, j);
    put_apart(r, 1, j);
    jw_end(j);
    jw_put_array(j, "first");
    for (int side = 0; side < 2; side++) {
        const struct step_at *at = &r->comparison->twins.step[side].at;
        jw_int(j, comparison_has_step(r->comparison) ? place_at(r, side, at->process, at->sequence) : -1);
    }
    jw_end(j);
    jw_end(j);
}
