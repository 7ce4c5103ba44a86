/* docs/schemas/diff.schema.json */
#include "report/diff_logs.h"
#include "views/diff_changes.h"
#include "views/diff_screen.h"

static void run_json(const struct diff_screen *s, int side, struct json_writer *j)
{
    const struct comparison *c = s->comparison;
    const struct diff_name *n = &s->view->name[side];
    const struct run_end *end = &c->side[side].end;
    jw_put_object(j, side ? "b" : "a");
    jw_put_string(j, "run", n->run);
    jw_put_string(j, "command", n->command);
    jw_put_string(j, "started", n->started);
    jw_put_string(j, "commit", *c->setup.commit[side] ? c->setup.commit[side] : NULL);
    jw_put_string(j, "drd_version", n->version);
    jw_put_string(j, "state", n->state);
    jw_put_uint(j, "messages", c->side[side].events.messages);
    jw_put_uint(j, "raft_messages", c->side[side].events.raft_messages);
    jw_put_string(j, "outcome", run_end_kind_names[end->kind]);
    jw_put_text(j, "message", end->message);
    jw_put_text(j, "place", end->place);
    diverged_json(c, side, j);
    if (c->setup.is_simulated[side])
        jw_put_uint(j, "seed", c->setup.seed[side]);
    jw_put_array(j, "only_in_plan");
    for (size_t i = 0; i < c->setup.steps[side]; i++)
        jw_string(j, c->setup.step[side][i]);
    jw_end(j);
    jw_end(j);
}

static void first_step_json(const struct diff_screen *s, struct json_writer *j)
{
    const struct twins *t = &s->comparison->twins;
    if (!comparison_has_step(s->comparison)) {
        jw_put_string(j, "first_step", NULL);
        return;
    }

    jw_put_object(j, "first_step");
    jw_put_bool(j, "reordered", t->is_reordered || t->grade == TWINS_ORDER);
    for (int side = 0; side < 2; side++) {
        jw_key(j, side ? "b" : "a");
        if (side != t->side && !t->is_paired) {
            jw_null(j);
            continue;
        }
        jw_object(j);
        step_event_json(&s->steps[side], t->step[side].node, &t->step[side].at, j);
        step_json(&s->steps[side], &t->step[side], j);
        jw_end(j);
    }
    jw_end(j);
}

static void race_side_json(const struct step_view *v, const struct race_side *race, struct json_writer *j)
{
    char name[STEP_NAME_SIZE];
    jw_put_string(j, "leader", step_node_name(&v->names, race->leader));
    jw_put_uint(j, "term", race->term);
    jw_put_array(j, "timers");
    for (size_t i = 0; i < race->steps; i++) {
        const struct raft_step *step = &race->step[i];
        jw_object(j);
        jw_put_string(j, "node", step_node_name(&v->names, step->node));
        jw_put_string(j, "step", step_name(&v->names, step->node, &step->at, name));
        jw_put_bool(j, "starts_election", step_has_timer(step));
        step_timer_json(v, step, j);
        jw_end(j);
    }
    jw_end(j);
}

static void race_json(const struct diff_screen *s, struct json_writer *j)
{
    const struct election_race *race = &s->comparison->race;
    if (!race->number) {
        jw_put_string(j, "election", NULL);
        return;
    }

    jw_put_object(j, "election");
    jw_put_uint(j, "number", race->number);
    for (int side = 0; side < 2; side++) {
        jw_put_object(j, side ? "b" : "a");
        race_side_json(&s->steps[side], &race->side[side], j);
        jw_end(j);
    }
    jw_end(j);
}

void diff_screen_json(const struct diff_screen *s, struct json_writer *j)
{
    static const char *const builds[] = {
        [DIFF_BUILDS_UNKNOWN] = "unknown", [DIFF_BUILDS_SAME] = "same", [DIFF_BUILDS_DIFFER] = "different"};
    const struct comparison *c = s->comparison;
    struct bisection b = diff_screen_bisection(s);
    jw_object(j);
    jw_put_string(j, "schema", "drd.diff/1");
    run_json(s, 0, j);
    run_json(s, 1, j);
    jw_put_bool(j, "outcomes_differ", c->ends_differ);
    jw_put_bool(j, "twins", c->setup.are_twins);
    jw_put_string(j, "builds", builds[c->setup.builds]);
    jw_put_string(j, "not_compared", c->problem ? c->problem_words : NULL);
    first_step_json(s, j);
    logs_part_json(c, j);
    jw_put_string(j, "bisect", b.command);
    jw_key(j, "changes");
    if (s->changes)
        changes_json(s->changes, j);
    else
        jw_null(j);
    race_json(s, j);
    jw_put_bool(j, "differs", comparison_differs(c));
    diff_json(&c->diff, j);
    jw_end(j);
    bisection_fini(&b);
}
