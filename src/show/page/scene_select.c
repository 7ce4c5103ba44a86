/* Which rows of a long run stay. Half of the room is for the rows that are nearest to a pin or to the end. The rest is
 * first for landmarks and operations, which the timeline shows. */
#include <stdlib.h>
#include <sys/param.h>

#include "page/scene.h"
#include "util/alloc.h"
#include "util/search.h"

struct candidate {
    uint64_t distance; /* in rows */
    size_t row;
};

void scene_row_fini(struct scene *s, struct scene_row *row)
{
    for (size_t i = 0; i < row->messages; i++) {
        if (row->message[i].order && !row->message[i].other)
            map_remove(&s->flying, row->message[i].order);
        free(row->message[i].entries);
    }
    free(row->message);
    free(row->text);
    free(row->bar);
}

static int by_distance(const void *one, const void *other)
{
    const struct candidate *a = one;
    const struct candidate *b = other;
    if (a->distance != b->distance)
        return a->distance < b->distance ? -1 : 1;
    return NUMBER_ORDER(a->row, b->row);
}

/* The nearest rows come first. During the pass the end matters too, because the next row may have a pin. */
static struct candidate *candidates_make(const struct scene *s)
{
    struct candidate *all = xcalloc(s->rows, sizeof *all);
    uint64_t next = s->seen;
    for (size_t i = s->rows; i-- > 0;) {
        if (s->row[i].role > PIN_DETAIL)
            next = s->row[i].serial;
        all[i] = (struct candidate){next - s->row[i].serial, i};
    }

    uint64_t previous = 0;
    for (size_t i = 0; i < s->rows; i++) {
        if (s->row[i].role > PIN_DETAIL)
            previous = s->row[i].serial;
        if (previous)
            all[i].distance = MIN(all[i].distance, s->row[i].serial - previous);
    }
    qsort(all, s->rows, sizeof *all, by_distance);
    return all;
}

struct choice {
    const struct scene *scene;
    struct candidate *candidate;
    bool *stays; /* by row */
    size_t count;
};

static void choice_fill(struct choice *c, bool (*is_wanted)(const struct scene_row *), size_t limit)
{
    for (size_t i = 0; i < c->scene->rows && c->count < limit; i++) {
        const size_t row = c->candidate[i].row;
        if (c->stays[row] || (is_wanted && !is_wanted(&c->scene->row[row])))
            continue;
        c->stays[row] = true;
        c->count++;
    }
}

static bool is_pinned(const struct scene_row *row)
{
    return row->is_pinned;
}

static bool is_on_timeline(const struct scene_row *row)
{
    return row->is_landmark || row->bar;
}

static uint64_t term_led(const struct step_state *state)
{
    return state->role == RAFT_VIEW_IS_LEADER ? state->term : 0;
}

/* A state stays if it holds at a row or just before it, or if it begins a period of the timeline. */
static void states_select(struct scene *s)
{
    bool *stays = xcalloc(s->states + 1, sizeof *stays);
    const struct scene_state *latest[SCENE_LANES] = {0};
    size_t first_row[SCENE_LANES] = {0}; /* at or after that state */
    size_t row = 0;
    for (size_t i = 0; i < s->states; i++) {
        const struct scene_state *now = &s->state[i];
        const struct scene_state *before = latest[now->lane];
        while (row < s->rows && s->row[row].serial < now->serial)
            row++;
        const size_t first = first_row[now->lane];
        if (before && first < s->rows)
            stays[before - s->state] |= s->row[first].serial <= now->serial;
        stays[i] = !before || before->state.is_stopped != now->state.is_stopped ||
                   term_led(&before->state) != term_led(&now->state);
        latest[now->lane] = now;
        first_row[now->lane] = row;
    }

    size_t kept = 0;
    for (size_t i = 0; i < s->states; i++) {
        if (stays[i] || latest[s->state[i].lane] == &s->state[i])
            s->state[kept++] = s->state[i];
    }
    s->states = kept;
    free(stays);
}

void scene_select(struct scene *s, size_t limit)
{
    if (s->rows <= limit)
        return;

    struct choice c = {s, candidates_make(s), .stays = xcalloc(s->rows, sizeof(bool))};
    choice_fill(&c, is_pinned, SIZE_MAX);
    choice_fill(&c, NULL, limit / 2);
    choice_fill(&c, is_on_timeline, limit);
    choice_fill(&c, NULL, limit);

    size_t kept = 0;
    for (size_t i = 0; i < s->rows; i++) {
        if (c.stays[i])
            s->row[kept++] = s->row[i];
        else
            scene_row_fini(s, &s->row[i]);
    }
    s->rows = kept;
    free(c.candidate);
    free(c.stays);
    states_select(s);
}
