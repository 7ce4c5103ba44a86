#include "report/comparison.h"

#include <pthread.h>
#include <sys/param.h>

#include "diff/align.h"
#include "sources/probed.h"

struct reading {
    struct compared_run *side;
    struct drd_error error;
    bool is_read;
};

static struct inputs_run inputs_run_of(const struct compared_run *r)
{
    return (struct inputs_run){.run = &r->run};
}

void comparison_begin(struct comparison *c)
{
    diff_setup_read(&c->setup, (struct inputs_run[]){inputs_run_of(&c->side[0]), inputs_run_of(&c->side[1])});
}

static bool is_probed(const struct compared_run *r)
{
    return store_fact(r->run.store, PROBED_FACT, NULL, 0);
}

static void *events_read(void *context)
{
    struct reading *reading = context;
    struct compared_run *r = reading->side;
    reading->is_read = diff_run_read(&r->events, r->run.store, &reading->error);
    return NULL;
}

bool comparison_read(struct comparison *c, struct drd_error *e)
{
    struct reading reading[2] = {{.side = &c->side[0]}, {.side = &c->side[1]}};
    for (struct compared_run *r = c->side; r < c->side + 2; r++) {
        run_end_read(&r->end, r->conclusion, &r->run);
        r->names = (struct step_names){r->conclusion->model, r->run.process, r->run.processes};
        diff_run_init(&r->events, r->run.process, r->run.processes, r->conclusion->model);
        r->events.step_index = conclusion_steps(r->conclusion, &r->run);
        r->events.raft_messages = r->conclusion->verdict.record.evidence.messages;
        r->events.has_all_facts = c->setup.are_twins && is_probed(&c->side[0]) == is_probed(&c->side[1]);
        for (int side = 0; side < 2; side++) {
            const struct raft_finding *f = diverged_suspect(c->side[side].conclusion->model);
            r->events.watch[side] = (struct index_watch){r->conclusion->model, .index = f ? f->index : 0};
        }
    }
    c->ends_differ = run_ends_differ(&c->side[0].end, &c->side[1].end, c->setup.builds == DIFF_BUILDS_SAME);

    pthread_t thread;
    const bool has_thread = pthread_create(&thread, NULL, events_read, &reading[1]) == 0;
    events_read(&reading[0]);
    if (has_thread)
        pthread_join(thread, NULL);
    else
        events_read(&reading[1]);
    for (int side = 0; side < 2; side++) {
        if (!reading[side].is_read) {
            *e = reading[side].error;
            return error_wrap(e, "%s", store_path(c->side[side].run.store));
        }
    }
    return true;
}

/* A step after a failure, or after the other run's end, is an effect of that end. */
static int first_end_find(const struct comparison *c)
{
    const struct twins *t = &c->twins;
    /* A test without a clock gives no more inputs once it has failed. A step without an input may be what it missed. */
    const bool has_other_failed = c->side[!t->side].end.kind == RUN_END_FAILED;
    if (t->is_after_other && !t->has_clock && has_other_failed)
        return t->step[t->side].kind == STEP_OTHER ? -1 : !t->side;

    const uint64_t time[2] = {t->step[t->side].at.time, t->other_time};
    for (int is_other = 0; t->grade && is_other < 2; is_other++) {
        const struct compared_run *r = &c->side[t->side ^ is_other];
        if (time[is_other] > (c->ends_differ && r->end.time ? r->end.time : r->conclusion->end))
            return t->side ^ is_other;
    }
    return -1;
}

static bool twins_find(struct comparison *c, const struct diff_options *asked, struct drd_error *e)
{
    const struct twin run[2] = {{c->side[0].run.store, c->side[0].names}, {c->side[1].run.store, c->side[1].names}};
    const struct twins_setting setting = {.is_narrowed = asked->ignored || asked->fields || asked->nodes,
                                          .has_same_plan = !c->setup.steps[0] && !c->setup.steps[1]};
    const bool is_read = twins_compare(&c->twins, run, &c->diff, setting, e);
    c->ended_first = first_end_find(c);
    const bool has_effect = c->ends_differ || c->twins.grade == TWINS_FIRM;
    c->differ_by_chance =
        c->twins.compared == OVERLAP_NOTHING || (c->twins.may_be_timing && has_effect && c->ended_first < 0);
    return is_read;
}

bool comparison_make(struct comparison *c, struct diff_options options, struct drd_error *e)
{
    struct diff_run *a = &c->side[0].events, *b = &c->side[1].events;
    options.are_twins = c->setup.are_twins;
    c->ended_first = -1;
    c->differ_by_chance = !options.are_twins;
    c->has_raft = diff_run_has_raft(a) || diff_run_has_raft(b);
    c->problem = diff_check(a, b, options.are_twins, c->problem_words, sizeof c->problem_words);
    if (c->problem) {
        c->diff = (struct diff){.run = {a, b}};
        return true;
    }
    diff_init(&c->diff, a, b, &options);
    c->unread = c->diff.options.ignored & ~options.ignored & (a->kinds | b->kinds);
    return (!options.are_twins || twins_find(c, &options, e)) && election_race_read(c, e);
}

void comparison_add_inputs(struct comparison *c, bool is_whole)
{
    const struct inputs_run run[2] = {inputs_run_of(&c->side[0]), inputs_run_of(&c->side[1])};
    if (inputs_are_recorded(run))
        c->inputs = inputs_create(run, NULL);
    const bool has_other_code = c->setup.builds == DIFF_BUILDS_DIFFER || diff_setup_commits_differ(&c->setup);
    if (c->inputs && !is_whole)
        c->has_dropped_variables = inputs_drop_surroundings(c->inputs, has_other_code);
}

void comparison_fini(struct comparison *c)
{
    if (c->diff.pair)
        diff_fini(&c->diff);
    inputs_destroy(c->inputs);
    diff_setup_fini(&c->setup);
    election_race_fini(&c->race);
    for (struct compared_run *r = c->side; r < c->side + 2; r++) {
        if (r->events.node)
            diff_run_fini(&r->events);
    }
}

bool comparison_has_step(const struct comparison *c)
{
    if (c->differ_by_chance || c->ended_first >= 0)
        return false;
    return c->twins.grade >= (c->ends_differ ? TWINS_ORDER : TWINS_NEWS);
}

bool comparison_differs(const struct comparison *c)
{
    if (c->ends_differ)
        return true;
    return c->has_raft ? c->diff.first.any || comparison_has_step(c)
                       : comparison_inputs_shown(c) > 0 || c->has_dropped_variables;
}

size_t comparison_inputs_shown(const struct comparison *c)
{
    /* What twins receive or draw differs as an effect of their builds or plans. */
    const bool has_change = c->setup.builds == DIFF_BUILDS_DIFFER || c->setup.steps[0] || c->setup.steps[1];
    const bool only_settings = c->has_raft || (c->setup.are_twins && has_change && c->ends_differ);
    return c->inputs ? diff_inputs_shown(c->inputs, only_settings ? INPUTS_ENVIRONMENT : INPUTS_RUNTIME) : 0;
}

const struct raft_break *compared_run_break(const struct compared_run *r)
{
    const struct raft_break *b = r->conclusion->verdict.cause.rule_break;
    return b && !b->unrecorded ? b : NULL;
}

uint64_t compared_run_since(const struct compared_run *r, uint64_t time)
{
    return time - MIN(time, store_processes_begin(r->run.process, r->run.processes));
}

size_t compared_run_cluster(const struct compared_run *r, size_t node)
{
    const int member = r->events.node[node].member;
    return member < 0 ? SIZE_MAX : r->names.model->node[member].cluster;
}

/* A test program may have many clusters. This is the one that went wrong, or else the last before the failure. */
static size_t cluster_choose(const struct compared_run *r)
{
    const struct raft_break *b = compared_run_break(r);
    const struct raft_finding *f = r->conclusion->verdict.finding;
    if (b || f)
        return b ? r->names.model->node[b->at.node].cluster : f->cluster;

    const uint64_t end = r->end.time ? compared_run_since(r, r->end.time) / DIFF_TICK_NS : UINT64_MAX;
    size_t cluster = SIZE_MAX;
    for (size_t i = r->events.events; i-- > 0;) {
        const struct diff_event *event = &r->events.event[i];
        if (event->kind < DIFF_TERM)
            continue;
        cluster = compared_run_cluster(r, event->node);
        if (event->time <= end)
            break;
    }
    return cluster;
}

void comparison_clusters(const struct comparison *c, size_t cluster[2])
{
    const int worse = comparison_worse_side(c) != 0;
    cluster[0] = cluster_choose(&c->side[0]);
    cluster[1] = cluster_choose(&c->side[1]);
    const struct diff_lane *lane = c->diff.first.lane;
    if (comparison_worse_side(c) < 0 && lane && lane->node[worse] < c->side[worse].events.outside)
        cluster[worse] = compared_run_cluster(&c->side[worse], lane->node[worse]);
    for (size_t i = 0; i < c->side[worse].events.nodes; i++) {
        const size_t mate = worse ? c->diff.back[i] : c->diff.pair[i];
        if (mate != ALIGN_NONE && compared_run_cluster(&c->side[worse], i) == cluster[worse])
            cluster[!worse] = compared_run_cluster(&c->side[!worse], mate);
    }
}

int comparison_worse_side(const struct comparison *c)
{
    const bool has_failed[2] = {c->side[0].end.kind == RUN_END_FAILED, c->side[1].end.kind == RUN_END_FAILED};
    if (has_failed[0] || has_failed[1])
        return has_failed[1];
    if (compared_run_break(&c->side[1]))
        return 1;
    return compared_run_break(&c->side[0]) ? 0 : -1;
}
