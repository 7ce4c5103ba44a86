#include "report/election_race.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "diff/align.h"
#include "report/comparison.h"
#include "util/alloc.h"
#include "util/units.h"

/* A majority elects the leader, so the other nodes may learn of the term a little later. */
#define STRAGGLERS (100 * MILLISECOND)

/* ---- the election ---- */

static const struct diff_event *leader_next(const struct compared_run *r, size_t cluster, size_t *position)
{
    while (*position < r->events.events) {
        if (*position % DIFF_STRIDE == 0)
            diff_run_drop(&r->events);
        const struct diff_event *event = &r->events.event[(*position)++];
        if (event->kind == DIFF_LEADER && compared_run_cluster(r, event->node) == cluster)
            return event;
    }
    return NULL;
}

/* Split votes use up terms by chance, so elections are paired by their order. Returns its number, or 0. */
static size_t election_find(const struct comparison *c, const struct diff_event *won[2])
{
    size_t cluster[2], position[2] = {0};
    comparison_clusters(c, cluster);
    if (cluster[0] == SIZE_MAX || cluster[1] == SIZE_MAX)
        return 0;
    for (size_t number = 1;; number++) {
        for (int side = 0; side < 2; side++)
            won[side] = leader_next(&c->side[side], cluster[side], &position[side]);
        if (!won[0] || !won[1])
            return 0;
        if (c->diff.pair[won[0]->node] != won[1]->node)
            return number;
    }
}

/* ---- its timers ---- */

struct search {
    const struct raft_model *model;
    struct race_side *race; /* with term 0 if no election is wanted */
    struct raft_step *twin; /* may be NULL */
    const struct diff_event *won;
    uint64_t won_time; /* 0: the pass has not come to it */
};

static bool competes(const struct search *s, const struct raft_step *step)
{
    const struct raft_node *node = s->model->node;
    const enum step_timer_kind kind = step->timer.kind;
    if (!s->won || (size_t)step->node >= s->model->nodes || node[step->node].cluster != node[s->race->leader].cluster)
        return false;
    if (kind == STEP_TIMER_OVERTAKEN)
        return step->after.term == s->race->term;

    const bool is_pre_vote = step->sents && step->sent->pre_vote;
    const bool is_in_time = !is_pre_vote || !s->won_time || step->at.time <= s->won_time;
    return kind == STEP_TIMER_ELECTION && is_in_time && step->after.term + is_pre_vote == s->race->term;
}

/* A node may ask for pre-votes many times, and the last time counts. */
static void competitor_add(struct race_side *race, const struct raft_step *step)
{
    for (size_t i = 0; i < race->steps; i++) {
        if (race->step[i].node != step->node)
            continue;
        if (step->timer.kind == STEP_TIMER_ELECTION) {
            memmove(&race->step[i], &race->step[i + 1], (race->steps - i - 1) * sizeof *step);
            race->step[race->steps - 1] = *step;
        }
        return;
    }
    *ARRAY_ADD(race->step, race->steps) = *step;
}

static bool is_same_place(const struct step_at *a, const struct step_at *b)
{
    return a->process == b->process && a->sequence == b->sequence && a->part == b->part;
}

static void step_see(void *context, const struct raft_step *step)
{
    struct search *s = context;
    if (s->twin && is_same_place(&step->at, &s->twin->at) && step->kind == s->twin->kind)
        s->twin->timer = step->timer;
    const bool has_duration = step->timer.setting.length || step->timer.waited || step->timer.silence;
    if (has_duration && competes(s, step))
        competitor_add(s->race, step);
}

static bool event_see(void *context, const struct trace_event *event)
{
    struct search *s = context;
    if (s->won && event->process == s->won->process && event->sequence == s->won->sequence)
        s->won_time = event->time;
    const bool needs_election = s->won && (!s->won_time || event->time <= s->won_time + STRAGGLERS);
    return needs_election || (s->twin && event->time <= s->twin->end.time + STRAGGLERS);
}

/* The passes of the comparison leave out some messages, so their durations could differ from those of `drd log`. This
 * pass ends soon after the steps that it needs. */
static bool timers_read(const struct compared_run *r, struct search *s, struct drd_error *e)
{
    struct steps *steps = steps_create(step_see, s);
    const struct raft_observer observer = steps_observer(steps);
    const struct raft_reading reading = {&r->run,
                                         &observer,
                                         1,
                                         .skip_rules = true,
                                         .like = s->model,
                                         .event = event_see,
                                         .event_context = s,
                                         .tap = steps_tap(steps)};
    struct raft_model *again = raft_read(&reading, e);
    const bool is_read = again != NULL;
    steps_finish(steps);
    steps_destroy(steps);
    raft_model_destroy(again);
    return is_read;
}

/* Returns whether the leader started its election itself. A timer that never fired may have had another purpose, so it
 * counts only if it was set in the same way as the leader's. */
static bool competitors_confirm(struct race_side *race)
{
    const struct step_timer *won = NULL;
    for (size_t i = 0; i < race->steps; i++) {
        if (race->step[i].node == race->leader && step_has_timer(&race->step[i]))
            won = &race->step[i].timer;
    }
    for (size_t i = 0; i < race->steps; i++) {
        struct step_timer_setting *s = &race->step[i].timer.setting;
        const bool is_alike = won && won->setting.length && won->setting.code == s->code;
        if (s->left && !is_alike)
            *s = (struct step_timer_setting){0};
    }
    return won != NULL;
}

bool election_race_read(struct comparison *c, struct drd_error *e)
{
    const struct diff_event *won[2];
    const size_t number = election_find(c, won);
    for (int side = 0; side < 2; side++) {
        const struct compared_run *r = &c->side[side];
        struct search s = {r->names.model, .race = &c->race.side[side]};
        if (comparison_has_step(c) && c->twins.step[side].at.process && !c->twins.step[side].received.type)
            s.twin = &c->twins.step[side];
        if (number) {
            s.won = won[side];
            s.race->leader = r->events.node[s.won->node].member;
            s.race->term = s.won->term;
            assert(s.race->leader >= 0); /* It has a cluster. */
        }
        if ((s.won || s.twin) && !timers_read(r, &s, e))
            return false;
        if (competitors_confirm(s.race))
            c->race.number = number;
    }
    return true;
}

void election_race_fini(struct election_race *race)
{
    free(race->side[0].step);
    free(race->side[1].step);
}

/* ---- words ---- */

char *election_race_title(const struct election_race *race)
{
    return xasprintf("Different nodes win election %zu. Timeouts can differ by chance.", race->number);
}

size_t election_race_rows(const struct election_race *race)
{
    return race->number ? 1 + MAX(race->side[0].steps, race->side[1].steps) : 0;
}

char *election_race_cell(const struct comparison *c, int side, size_t row)
{
    const struct race_side *race = &c->race.side[side];
    const struct step_names *n = &c->side[side].names;
    char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
    if (!row)
        return xasprintf("%c: %s leads term %" PRIu64, 'A' + side, step_node_name(n, race->leader), race->term);
    if (row > race->steps)
        return xstrdup("");
    const struct raft_step *step = &race->step[row - 1];
    step_timer_short_text(&step->timer, text);
    return xasprintf("%s %s", step_name(n, step->node, &step->at, name), *text ? text : "still waits");
}
