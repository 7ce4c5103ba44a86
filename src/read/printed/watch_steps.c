#include "printed/watch_steps.h"

#include <assert.h>
#include <stdlib.h>

#include "printed/watch_guess.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"

struct watched_node {
    uint64_t id;
    bool is_restarted; /* Another process had this id. */
    bool has_loaded;   /* A step was reported. */
    json_t *state;     /* after the latest write; its log has what the open step has written */
    int64_t last;      /* the log's last index when the open step began */
    struct state_place place[STATE_KEYS], cut;
    struct state_place *entry_place;
    size_t entry_places;

    bool is_open;
    bool is_overtaken; /* Another thread of the process has acted since the step began. */
    bool has_waited;   /* since its latest write */
    bool is_late;      /* as in state_line */
    bool has_changed[STATE_KEYS];
    uint64_t begin; /* ns */
    struct flow_at at;
};

static int64_t number_of(const json_t *state, const char *key)
{
    return json_integer_value(json_object_get(state, key));
}

static json_t *log_of(const json_t *state)
{
    return json_object_get(state, "log");
}

static int64_t last_of(const json_t *state)
{
    return (int64_t)((uint64_t)number_of(state, "first") + json_array_size(log_of(state)) - 1);
}

static bool is_shorter(const struct watched_node *n)
{
    return n->has_loaded && log_of(n->state) && last_of(n->state) < n->last;
}

static bool is_unfinished(const struct watched_node *n)
{
    return !n->has_loaded || is_shorter(n);
}

/* The values of a constructor. A placeholder in the log has term 0. */
static bool is_blank(const json_t *state)
{
    const json_t *last = json_array_get(log_of(state), json_array_size(log_of(state)) - 1);
    return number_of(state, "term") <= 0 && json_integer_value(json_array_get(last, 0)) <= 0;
}

/* ---- the end of a step ---- */

static void step_report(struct watch_steps *all, struct watched_node *n)
{
    struct state_line line = {0};
    const bool is_usable = state_line_read_object(&line, n->state);
    line.is_watched = true;
    line.is_first = !n->has_loaded;
    line.is_late = n->is_late;
    memcpy(line.place, n->place, sizeof line.place);
    line.cut = n->cut;
    line.entry_place = line.entries == n->entry_places ? n->entry_place : NULL;
    all->step(all->context, &n->at, &line, is_usable);
    state_line_fini(&line);
}

static void step_close(struct watch_steps *all, struct watched_node *n)
{
    assert(n->is_open);
    size_t i = 0;
    while (all->open[i] != n)
        i++;
    memmove(&all->open[i], &all->open[i + 1], (--all->opens - i) * sizeof *all->open);
    n->is_open = n->is_overtaken = false;
    memset(n->has_changed, 0, sizeof n->has_changed);
}

static void step_end(struct watch_steps *all, struct watched_node *n)
{
    step_close(all, n);

    /* Another thread may load the saved state later. If the node has lost it, its next step shows that. */
    if (!n->has_loaded && n->is_restarted && is_blank(n->state))
        return;
    step_report(all, n);
    n->has_loaded = true;
    n->is_late = false;
    n->last = last_of(n->state);
    n->cut = (struct state_place){0};
}

/* A thread has sent something, or has written a node. `own` is that node, or NULL. */
static void others_end(struct watch_steps *all, const struct flow_at *at, const struct watched_node *own)
{
    for (size_t i = 0; i < all->opens;) {
        struct watched_node *n = all->open[i];
        const bool is_affected = n != own && n->at.process == at->process;
        n->is_overtaken |= is_affected;
        if (is_affected && (n->at.thread == at->thread || !is_unfinished(n)))
            step_end(all, n);
        else
            i++;
    }
}

void watch_steps_see_call(struct watch_steps *all, const struct flow_at *at, enum output_call call)
{
    if (call == OUTPUT_SENDS) {
        others_end(all, at, NULL);
        return;
    }
    for (size_t i = 0; i < all->opens;) {
        struct watched_node *n = all->open[i];
        n->is_overtaken |= n->at.process == at->process && call == OUTPUT_RECEIVES;
        /* A restarted node may sleep or open its ports between two parts of its state. */
        const bool goes_on = call == OUTPUT_WAITS && n->is_restarted && !n->has_loaded;
        const bool is_own = n->at.process == at->process && n->at.thread == at->thread;
        n->has_waited |= is_own;
        if (is_own && !goes_on)
            step_end(all, n);
        else
            i++;
    }
}

/* ---- one write ---- */

static bool is_changed(const struct watched_node *n, const json_t *state, enum state_key key)
{
    const json_t *before = json_object_get(n->state, state_keys[key]), *now = json_object_get(state, state_keys[key]);
    return (before || now) && !json_equal(before, now);
}

static bool has_role(const json_t *state, const char *role)
{
    return text_is(jr_text(state, "role"), role);
}

/* A node may vote for itself before it resets the vote for its next term. Nobody can have counted on that vote yet. */
static bool has_own_vote(const json_t *state)
{
    return json_equal(json_object_get(state, "vote"), json_object_get(state, "id"));
}

static bool begins_step(const struct watched_node *n, const struct flow_at *at, const json_t *state)
{
    if (at->thread != n->at.thread)
        return true;
    if (is_unfinished(n) && n->is_overtaken && at->time - n->begin > WATCH_STEP_NS)
        return true;
    if (!n->has_loaded) /* A journal may bring back many terms and votes. */
        return has_role(state, "candidate") || has_role(state, "leader");
    if (!is_shorter(n) && at->time - n->at.time > WATCH_STEP_NS)
        return true;
    if (has_role(n->state, "leader") && (is_changed(n, state, STATE_TERM) || is_changed(n, state, STATE_ROLE)))
        return true;
    if (number_of(state, "commit") < number_of(n->state, "commit"))
        return true;

    for (enum state_key key = STATE_TERM; key <= STATE_ROLE; key++) {
        if (n->has_changed[key] && is_changed(n, state, key) && !(key == STATE_VOTE && has_own_vote(n->state)))
            return true;
    }
    return false;
}

/* The hook may have noticed a change late, at a statement that wrote another field. */
static struct state_place place_of(struct watch_steps *all, const struct flow_at *at, const json_t *hooked,
                                   enum state_key key)
{
    const char *stack = json_string_value(json_object_get(hooked, "at"));
    const json_t *wrote = json_object_get(hooked, "wrote");
    bool is_written = false;
    for (size_t i = 0; i < json_array_size(wrote); i++)
        is_written |= text_is(json_string_value(json_array_get(wrote, i)) ?: "", state_keys[key]);
    if (!stack || !is_written)
        return (struct state_place){0};

    const uint64_t digest = map_text_key(stack);
    if (!map_get(&all->stacks, digest))
        map_put(&all->stacks, digest, xstrdup(stack));
    return (struct state_place){at->sequence, map_get(&all->stacks, digest)};
}

/* The number of entries that the new state leaves as they are, or 0 if it replaces them all. A hook begins with the
 * entry before the first change. If that entry differs, the log has moved, as it does for a snapshot. */
static size_t entries_kept(const struct watched_node *n, const json_t *state)
{
    const uint64_t before = (uint64_t)number_of(state, "first") - (uint64_t)number_of(n->state, "first");
    const json_t *log = log_of(n->state);
    const bool overlaps = before < json_array_size(log) &&
                          json_equal(json_array_get(log, (size_t)before), json_array_get(log_of(state), 0));
    return overlaps ? (size_t)before + 1 : 0;
}

/* Gives `state` the entries of the open step too. */
static void log_join(struct watched_node *n, json_t *state, struct state_place place)
{
    json_t *log = log_of(state), *former = log_of(n->state);
    if (former && last_of(state) < last_of(n->state))
        n->cut = place;
    const bool has_new_entry = former && (last_of(state) > last_of(n->state) || json_array_size(log) > 1);
    n->is_late |= has_new_entry && !place.stack && n->has_loaded;

    const bool is_held = n->is_open || !n->has_loaded;
    const size_t kept = is_held ? entries_kept(n, state) : 0;
    n->entry_places = kept;
    for (size_t i = kept ? 1 : 0; i < json_array_size(log); i++)
        *ARRAY_ADD(n->entry_place, n->entry_places) = place;
    if (!kept)
        return;

    while (json_array_size(former) > kept)
        json_array_remove(former, json_array_size(former) - 1);
    json_array_remove(log, 0);
    json_array_extend(former, log);
    json_object_set(state, "log", former);
    json_object_set(state, "first", json_object_get(n->state, "first"));
}

/* The facts of a node's earlier life come first. A process that was killed in an unfinished step has shown that state
 * to nobody. */
static void life_end(struct watch_steps *all, uint64_t id)
{
    for (size_t i = 0; i < all->opens;) {
        if (all->open[i]->id != id)
            i++;
        else if (is_unfinished(all->open[i]) && !all->open[i]->has_waited)
            step_close(all, all->open[i]);
        else
            step_end(all, all->open[i]);
    }
}

static struct watched_node *node_find(struct watch_steps *all, const struct flow_at *at, const json_t *hooked,
                                      const json_t *state)
{
    struct watched_node *n = map_get(&all->nodes, watch_object_key(at->process, hooked));
    if (n)
        return n;

    char *id = json_dumps(json_object_get(state, "id"), JSON_ENCODE_ANY);
    n = xmemdup(&(struct watched_node){.id = map_text_key(id ?: "")}, sizeof *n);
    free(id);
    life_end(all, n->id);
    const uintptr_t first = (uintptr_t)map_get(&all->first_process, n->id);
    n->is_restarted = first && first != at->process;
    if (!first)
        map_put(&all->first_process, n->id, (void *)(uintptr_t)at->process);
    map_put(&all->newest, map_pair_key(at->process, n->id), n);
    map_put(&all->nodes, watch_object_key(at->process, hooked), n);
    return n;
}

void watch_steps_see(struct watch_steps *all, const struct flow_at *at, const json_t *hooked, json_t *state)
{
    struct watched_node *n = node_find(all, at, hooked, state);
    if (n != map_get(&all->newest, map_pair_key(at->process, n->id))) { /* A stopped node may still change its role. */
        all->has_twins |= is_changed(n, state, STATE_TERM) || last_of(state) != last_of(n->state);
        json_decref(state);
        return;
    }

    others_end(all, at, n);
    if (n->is_open && begins_step(n, at, state))
        step_end(all, n);
    n->is_late |= n->is_overtaken && n->has_loaded && is_shorter(n) && last_of(state) <= last_of(n->state);

    for (enum state_key key = STATE_TERM; key < STATE_LOG; key++) {
        if (key == STATE_FIRST || !is_changed(n, state, key))
            continue;
        n->has_changed[key] = true;
        n->place[key] = place_of(all, at, hooked, key == STATE_SNAPSHOT ? STATE_LOG : key);
    }
    log_join(n, state, place_of(all, at, hooked, STATE_LOG));
    json_decref(n->state);
    n->state = state;
    n->at = *at;
    n->has_waited = false;
    if (n->is_open)
        return;
    n->is_open = true;
    n->begin = at->time;
    *ARRAY_ADD(all->open, all->opens) = n;
}

void watch_steps_finish(struct watch_steps *all)
{
    while (all->opens)
        life_end(all, all->open[0]->id);
    for (size_t i = 0; i < all->nodes.capacity; i++) {
        struct watched_node *n = all->nodes.slot[i].value;
        json_decref(n ? n->state : NULL);
        free(n ? n->entry_place : NULL);
    }
    map_free(&all->nodes);
    map_fini(&all->first_process);
    map_fini(&all->newest);
    map_free(&all->stacks);
    free(all->open);
    *all = (struct watch_steps){all->context, all->step, .has_twins = all->has_twins};
}
