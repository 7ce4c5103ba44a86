/* A test rarely restarts a node from a snapshot, and the nodes of one process share a clock. So a search also tries
 * both in a replay, and compares the result with the node's real state. The replay is then put back. */
#include "states/inputs.h"

#define CLOCK_REHEARSALS_MOST 12 /* per cluster */
#define PER_PATH 2               /* of applies that read the clock at the same lines */
#define RESTORE_TRIES 2

struct rehearsal {
    struct check *check;
    struct cursor *cursor;
    struct replica *replica;
    uint64_t path;    /* a hash of the current apply's readings of the clock; 0: none */
    struct map tried; /* how often, by path */
    size_t count;
};

/* Compares the image of the node that was imagined with that of the real one, and frees both. */
static void twin_compare(struct rehearsal *h, size_t moment, enum states_origin origin, struct image *real,
                         struct image *imagined)
{
    struct replica *r = h->replica;
    if (real && imagined) {
        struct replica *twin = arena_copy(&h->check->arena, r, sizeof *r);
        twin->original = r;
        twin->moment = arena_copy(&h->check->arena, &r->moment[moment], sizeof *r->moment);
        twin->moment->origin = origin;
        twin->moment->image = imagined;
        r->moment[moment].image = real;
        struct attendee attendee[] = {{r, moment}, {twin, 0}};
        meeting_compare(h->check, &(struct meeting){r->cluster, r->moment[moment].index, attendee, .attendees = 2});
        r->moment[moment].image = twin->moment->image = NULL;
    }
    image_free(real);
    image_free(imagined);
}

static void clock_observe(void *context, struct cursor *c)
{
    struct rehearsal *h = context;
    const struct replica_position *now = &h->replica->now;
    const bool is_inside = (now->is_inside || now->is_always_inside) && inspector_task(c->in) == now->task;
    const struct input_source *s = is_inside ? input_here(c) : NULL;
    if (s && s->kind == STATES_CLOCK && s->alteration)
        h->path = h->path * 31 + inspector_return_address(c->in);
}

static void clock_rehearse(struct rehearsal *h, size_t moment, size_t begin)
{
    struct cursor *c = h->cursor;
    struct rerun rerun = {c, &h->replica->moment[moment], 1};
    const size_t end = tracer_bookmark(c->in->tracer);
    const size_t points = c->in->points;
    struct image *real = cursor_image(c, h->replica);
    if (cursor_return(c, begin))
        rerun_alter(&rerun, STATES_CLOCK, NULL, 1);
    twin_compare(h, moment, STATES_OTHER_CLOCK, real, rerun.applies ? NULL : cursor_image(c, h->replica));
    inspector_keep_points(c->in, points);
    cursor_return(c, end);
    h->count++;
}

static bool restore_rehearse(struct rehearsal *h, size_t moment)
{
    struct cursor *c = h->cursor;
    struct injection call;
    struct image *real = cursor_image(c, h->replica);
    inspector_keep_points(c->in, 0);
    injection_init(&call, c);
    const bool is_restored = h->replica->driver->restore(&call, h->replica);
    injection_fini(&call);
    twin_compare(h, moment, STATES_TRIAL_RESTORE, real, is_restored ? cursor_image(c, h->replica) : NULL);
    return is_restored;
}

/* Replays up to the moment `last`, and restores a snapshot there. */
static bool replica_rehearse(struct check *check, struct replica *r, size_t last, bool tries_clocks)
{
    struct rehearsal h = {check, cursor_open(check, r->process, tries_clocks), .replica = r};
    struct cursor *c = h.cursor;
    bool is_at_moment = c && cursor_seek(c, r, 0);
    if (is_at_moment && tries_clocks) {
        inputs_break(c);
        c->observe = clock_observe;
        c->context = &h;
    }
    for (size_t moment = 1; is_at_moment && moment <= last; moment++) {
        const size_t begin = cursor_seek_apply(c, r) ? tracer_bookmark(c->in->tracer) : SIZE_MAX;
        h.path = 0;
        is_at_moment = begin != SIZE_MAX && cursor_seek(c, r, moment);
        const uintptr_t times = (uintptr_t)map_get(&h.tried, h.path);
        const bool is_apply = is_at_moment && r->moment[moment].origin == STATES_APPLIED;
        if (is_apply && h.path && times < PER_PATH && h.count < CLOCK_REHEARSALS_MOST) {
            map_put(&h.tried, h.path, (void *)(times + 1));
            clock_rehearse(&h, moment, begin);
        }
    }
    const bool is_done = !is_at_moment || c->has_failed || !r->driver->restore || restore_rehearse(&h, last);
    map_fini(&h.tried);
    cursor_close(c);
    return is_done;
}

static bool is_longest(const struct check *c, size_t index)
{
    const struct replica *r = c->replica[index];
    for (size_t i = 0; i < c->replicas; i++) {
        const struct replica *other = c->replica[i];
        if (other->cluster == r->cluster && other->entries + (i < index) > r->entries)
            return false;
    }
    return r->entries > 0;
}

/* A restore of a large state needs new memory, which is an event. So one that fails is tried earlier. */
void rehearsals_run(struct check *c)
{
    for (size_t i = 0; i < c->replicas && !c->is_cut_short; i++) {
        struct replica *r = c->replica[i];
        size_t last = r->moments - 1;
        for (int tries = 0; is_longest(c, i) && tries < RESTORE_TRIES; tries++, last /= 2) {
            while (last && r->moment[last].origin != STATES_APPLIED)
                last--;
            if (!last || replica_rehearse(c, r, last, !tries))
                break;
        }
    }
    anchors_try(c);
}
