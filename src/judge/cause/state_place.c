#include "cause/state_place.h"

#include <assert.h>

#include "cause/decision.h"
#include "cause/rule_question.h"
#include "cause/stack_text.h"
#include "drd/drd.h"
#include "printed/state_places.h"
#include "util/search.h"
#include "util/text.h"

#define STEP_EVENTS 50 /* between a message and the write that it causes, or that it passes on */

/* How well a change fits the cause. */
enum fit {
    FIT_NONE,
    FIT_OTHER, /* A hook saw the node write the wrong field in another step, and in the same role. */
    FIT_STEP,  /* It is shown by the cause's event. */
    FIT_FIELD, /* It is also of the wrong field. */
    FIT_VALUE, /* It gives the wrong field the wrong value, at any time. */
};

struct sought {
    const struct raft_break *b; /* may be NULL */
    enum anchor_field field;    /* ANCHOR_FIELDS: no field is wrong */
    uint64_t event;
    uint32_t role; /* of the node at that event */
    uint64_t node; /* 0: the process has no other node */
};

static enum anchor_field field_of(const struct state_change *c)
{
    switch (c->kind) {
    case RAFT_FACT_TERM: return ANCHOR_TERM;
    case RAFT_FACT_VOTE: return ANCHOR_VOTE;
    case RAFT_FACT_ROLE: return ANCHOR_ROLE;
    case RAFT_FACT_COMMIT: return ANCHOR_COMMIT;
    default: return ANCHOR_LOG;
    }
}

/* `commit` is the node's commit index before the change. */
static bool has_wrong_value(const struct sought *s, const struct state_change *c, uint64_t commit)
{
    const struct raft_break *b = s->b;
    switch (s->field) {
    case ANCHOR_TERM:
    case ANCHOR_VOTE: return c->term == b->term;
    case ANCHOR_ROLE: return c->term == b->term && c->role == (b->class == RAFT_T22 ? DRD_CANDIDATE : DRD_LEADER);
    case ANCHOR_COMMIT: return c->shown == s->event || (commit < b->index && b->index <= c->index);
    default:
        if (number_distance(c->shown, s->event) > STEP_EVENTS) /* An index is written again and again. */
            return false;
        if (c->kind == RAFT_FACT_TRUNCATE)
            return c->index + 1 == b->index || (b->class == RAFT_T10 && c->index < b->index);
        return c->index == b->index;
    }
}

static enum fit fit_of(const struct sought *s, const struct state_change *c, uint64_t commit, uint32_t role)
{
    const bool is_of_field = field_of(c) == s->field;
    if (is_of_field && s->b && has_wrong_value(s, c, commit))
        return FIT_VALUE;
    if (c->shown != s->event)
        return is_of_field && c->is_write && c->stack && role == s->role ? FIT_OTHER : FIT_NONE;
    return is_of_field ? FIT_FIELD : FIT_STEP;
}

/* Of two changes that fit alike, the nearer counts. Within one step that is the first, such as the truncation before
 * an append. */
static const struct state_change *change_find(const struct state_changes *all, const struct sought *s, enum fit *best)
{
    const struct state_change *found = NULL;
    uint64_t commit = 0;
    uint32_t role = DRD_FOLLOWER;
    *best = FIT_NONE;
    for (const struct state_change *c = all->item; c < all->item + all->count; c++) {
        if (s->node && c->node != s->node)
            continue;
        const enum fit fit = fit_of(s, c, commit, role);
        const bool is_nearer =
            found && fit == *best && number_distance(c->shown, s->event) < number_distance(found->shown, s->event);
        if (fit > *best || is_nearer) {
            found = c;
            *best = fit;
        }
        if (c->kind == RAFT_FACT_COMMIT)
            commit = c->index;
        if (c->kind == RAFT_FACT_ROLE)
            role = c->role;
    }
    return found;
}

/* The model may know a node by the id in its messages. */
static uint64_t node_key(const struct state_changes *all, const char *id)
{
    for (size_t i = 1; i < all->count; i++) {
        if (all->item[i].node != all->item[0].node)
            return map_text_key(id);
    }
    return 0;
}

/* The message that shows a rule may also have changed the role, so the last role in the rule's term counts. */
static uint32_t role_at(const struct state_changes *all, const struct sought *s)
{
    uint32_t role = DRD_FOLLOWER;
    for (const struct state_change *c = all->item; c < all->item + all->count; c++) {
        const bool is_reached = c->shown <= s->event || (s->b && c->term == s->b->term);
        if (c->kind == RAFT_FACT_ROLE && is_reached && (!s->node || c->node == s->node))
            role = c->role;
    }
    return role;
}

static enum decision_place place_of(const struct state_change *c, enum fit fit)
{
    if (fit == FIT_OTHER)
        return PLACE_OF_OTHER_WRITE;
    return c->is_write && fit == FIT_STEP ? PLACE_NEAR_DECISION : PLACE_OF_DECISION;
}

static enum anchor_field field_of_violation(const struct raft_finding *f)
{
    switch (f->property) {
    case RAFT_ELECTION_SAFETY:
    case RAFT_LEADER_COMPLETENESS: return ANCHOR_ROLE;
    case RAFT_TERM_MONOTONIC: return ANCHOR_TERM;
    case RAFT_STATE_MACHINE_SAFETY:
    case RAFT_COMMIT_MONOTONIC: return ANCHOR_COMMIT;
    default: return ANCHOR_LOG;
    }
}

/* A frame of Java has its package in the path of its file. */
static bool is_of_runtime(const struct replay_frame *f)
{
    if (!text_is(f->object, "java"))
        return program_owner(NULL, f->file, f->function) == CODE_RUNTIME;

    char class[sizeof f->file];
    text_copy(f->file, class, sizeof class);
    for (char *slash = class; (slash = strchr(slash, '/'));)
        *slash = '.';
    return program_owner(NULL, NULL, class) == CODE_RUNTIME;
}

/* Leaves out the runtime's own frames. */
static size_t frames_read(const char *stack, struct replay_frame out[FRAMES_MAX])
{
    size_t kept = 0;
    const size_t count = stack_text_read(stack, out, FRAMES_MAX);
    for (size_t i = 0; i < count; i++) {
        if (!is_of_runtime(&out[i]))
            out[kept++] = out[i];
    }
    return kept;
}

/* If several stacks all begin with one line, that line is in the function that prints, and says nothing. */
static bool is_shared_by_all(const struct state_changes *all, const struct replay_frame *top)
{
    struct replay_frame frame[FRAMES_MAX];
    for (size_t i = 0; i < all->stacks.capacity; i++) {
        const char *stack = all->stacks.slot[i].value;
        if (stack && !(frames_read(stack, frame) && frame->line == top->line && text_is(frame->file, top->file)))
            return false;
    }
    return all->stacks.count > 1;
}

static bool frames_set(struct verdict *v, const struct state_changes *all, const struct state_change *c)
{
    const char *stack = map_get(&all->stacks, c->stack);
    v->frames = stack ? frames_read(stack, v->frame) : 0;
    if (!c->is_write && v->frames > 1 && is_shared_by_all(all, v->frame))
        memmove(v->frame, v->frame + 1, --v->frames * sizeof *v->frame);
    return v->frames > 0;
}

bool state_place_source(struct verdict *v, struct store *s)
{
    const struct raft_witness *at = decision_witness(v);
    const struct raft_break *b = v->cause.rule_break;
    if (!at || !store_fact(s, STATE_PLACES_FACT, NULL, 0))
        return false;

    assert(b || v->finding);
    struct state_changes all = state_changes_load(s, at->process);
    struct sought sought = {b, b ? rule_wrong_state(b) : field_of_violation(v->finding), at->sequence,
                            .node = node_key(&all, v->model->node[at->node].id)};
    sought.role = role_at(&all, &sought);
    enum fit fit;
    const struct state_change *change = change_find(&all, &sought, &fit);
    const bool is_found = change && frames_set(v, &all, change);
    if (is_found) {
        v->acting = fit == FIT_OTHER ? at->sequence : change->made;
        v->site = SITE_OTHER;
        v->has_reported_stack = true;
        v->is_print_stack = !change->is_write;
        v->place = place_of(change, fit);
    }
    state_changes_fini(&all);
    return is_found;
}
