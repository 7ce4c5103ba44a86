/* Which rows of two runs correspond, and which rows only one run has. */
#include <stdlib.h>

#include <xxhash.h>

#include "page/html.h"
#include "util/alloc.h"
#include "util/search.h"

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
    return NUMBER_ORDER(x->event, y->event);
}

static uint64_t key_of(const struct diff *d, int side, const struct diff_event *event)
{
    size_t node = side ? d->back[event->node] : event->node; /* by its number in the first run */
    const uint64_t part[] = {node,
                             event->kind,
                             event->type,
                             event->flags & DIFF_SENT,
                             diff_peer_label(d, side, event->peer),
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

/* The row of the event's step; 0: the page has none. */
static uint64_t serial_of(const struct report *r, int side, uint32_t event)
{
    const struct scene_row *row = scene_step_row(&r->run[side].scene, r->diff->run[side]->event[event].step);
    return row ? row->serial : 0;
}

static void put_pair(const struct report *r, const struct mate *a, const struct mate *b, struct json_writer *j)
{
    const uint64_t serial[] = {serial_of(r, 0, a->event), serial_of(r, 1, b->event)};
    if (!serial[0] || !serial[1])
        return;
    jw_array(j);
    jw_uint(j, serial[0]);
    jw_uint(j, serial[1]);
    jw_end(j);
}

static void put_pairs(const struct report *r, struct json_writer *j)
{
    const struct diff *d = r->diff;
    struct mate *a = xmalloc((d->run[0]->events + 1) * sizeof *a), *b = xmalloc((d->run[1]->events + 1) * sizeof *b);
    const size_t n = mates_of(d, 0, a), m = mates_of(d, 1, b);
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
                const uint64_t serial = serial_of(r, side, d->lane[i].list[side].item[k].event);
                if (serial)
                    jw_uint(j, serial);
            }
        }
    }
    jw_end(j);
}

void data_put_diff(const struct report *r, struct json_writer *j)
{
    jw_put_object(j, "diff");
    put_pairs(r, j);
    jw_put_array(j, "apart");
    put_apart(r, 0, j);
    put_apart(r, 1, j);
    jw_end(j);
    jw_end(j);
}
