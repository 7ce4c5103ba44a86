/* A cluster that runs in one thread makes no system call between two steps. Its nodes are read at their outermost
 * functions instead. Unit tests look the same, but they set fields and make up messages, and must accuse nobody. */
#include "guess/native_survey.h"

static int64_t latest(const struct watched *w, const struct object *o, size_t back, enum meaning m)
{
    return row_value(w, o->row[o->rows - 1 - back], layout_find(&w->shape->layout, m));
}

static bool has_new_state(const struct watched *w, const struct object *o)
{
    static const enum meaning state[] = {MEANS_TERM, MEANS_VOTE, MEANS_ROLE, MEANS_COMMIT, MEANS_LOG, MEANS_LAST};
    for (size_t i = 0; o->rows > 1 && i < sizeof state / sizeof *state; i++) {
        if (latest(w, o, 0, state[i]) != latest(w, o, 1, state[i]))
            return true;
    }
    return false;
}

/* The best name may be that of a count, so any candidate for the vote will do. */
static bool votes_for_itself(const struct watched *w, const struct object *o)
{
    const struct layout *l = &w->shape->layout;
    const struct layout_field *vote = layout_find(l, MEANS_VOTE);
    while (row_value(w, o->row[o->rows - 1], vote) != latest(w, o, 0, MEANS_ID)) {
        if (!vote || !(vote = layout_next(l, MEANS_VOTE, vote)))
            return false;
    }
    return true;
}

/* Raft begins each term with a candidate, which votes for itself. */
static void term_see(struct watched *w, const struct object *o)
{
    const int64_t term = latest(w, o, 0, MEANS_TERM);
    if (term <= w->highest_term || term >= TERM_MOST)
        return;
    w->is_made_up |= term > w->highest_term + 1;
    w->is_made_up |= term > 1 && !votes_for_itself(w, o);
    w->highest_term = term;
}

static void state_see(struct watched *w, struct object *o, const struct hit *h, bool is_inside)
{
    struct row *row = row_read(w, o, h, NULL);
    if (!row)
        return;
    row->order = w->steps++;
    /* An append to an array changes only a count, which may have any name. */
    const bool is_running = o->rows > 1 && latest(w, o, 1, MEANS_TERM) > 0 && !o->is_late;
    o->use[o->outermost].has_stepped |= is_inside && is_running;
    if (!has_new_state(w, o))
        return;

    const int64_t before = latest(w, o, 1, MEANS_TERM);
    const bool had_term = before > 0 && before < TERM_MOST;
    const bool may_be_loading = !had_term && o->is_late;
    w->is_made_up |= had_term && !is_inside;
    if (is_inside && !may_be_loading && latest(w, o, 0, MEANS_TERM) > 0)
        o->use[o->outermost].has_stepped = true;
    term_see(w, o);
}

void step_see(struct watched *w, struct object *o, size_t entrance, const struct hit *h)
{
    if (h->is_after) {
        if (o->depth && !--o->depth)
            state_see(w, o, h, true);
        return;
    }
    o->use[entrance].was_nested |= o->depth > 0;
    if (o->depth++)
        return;

    /* The caller may be another node, whose change comes first. */
    for (size_t i = 0; i < w->objects; i++) {
        struct object *caller = w->object[i];
        if (caller != o && caller->depth && caller->rows && caller->process == o->process && caller->run == o->run)
            state_see(w, caller, h, true);
    }
    o->outermost = entrance;
    if (o->rows) /* The first call may be that of a constructor. */
        state_see(w, o, h, false);
    else
        o->is_late = w->highest_term > 0;
}

bool entrance_is_step(const struct watched *w, size_t entrance)
{
    bool has_stepped = false;
    for (size_t i = 0; i < w->objects; i++) {
        if (w->object[i]->use[entrance].was_nested)
            return false;
        has_stepped |= w->object[i]->use[entrance].has_stepped;
    }
    return has_stepped;
}

/* Most nodes of a cluster start together. Many later nodes belong to further tests. */
bool steps_show_one_cluster(const struct watched *w)
{
    size_t early = 0;
    size_t late = 0;
    bool has_step = false;
    for (size_t i = 0; i < w->objects; i++) {
        const struct object *o = w->object[i];
        early += o->until && !o->is_late;
        late +=
            o->until && o->is_late && row_value(w, o->row[o->from], layout_find(&w->shape->layout, MEANS_TERM)) <= 0;
    }
    for (size_t i = 0; i < w->shape->entrances; i++)
        has_step |= entrance_is_step(w, i);
    return has_step && !w->is_made_up && early > 1 && 2 * late < early;
}
