#include "views/step_view.h"

#include <stdlib.h>

#include "conclude/conclude.h"
#include "conclude/probing.h"
#include "sources/probed.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/text.h"

/* Probing replays the run. If adapters read the messages of separate processes, it would add only applies. */
static bool needs_probes(const struct raft_model *m, const struct run *run)
{
    const bool is_read = m->messages && !m->shared.processes && !store_fact(run->store, PROBED_FACT, NULL, 0);
    const struct probe_request r = {run->store, run->process, run->processes, .is_implicit = true};
    return (!is_read || guessing_lacks_native_state(&r)) && probing_may_extend(run);
}

/* A failed run often has a broken rule. If it also has its probed facts, the conclusion's model is the only one. */
static bool may_begin_with_cause(const struct run *run)
{
    char status[16] = "0";
    store_fact(run->store, "exit_status", status, sizeof status);
    if (text_is(status, "0") || slow_is_chosen(getenv(SLOW_VARIABLE), "model"))
        return false;
    return store_fact(run->store, PROBED_FACT, NULL, 0) && !probing_may_extend(run);
}

/* Leaves the view as it is if the run is damaged. */
static void cause_read(struct step_view *v, const struct run *run)
{
    struct drd_error ignored = {0};
    struct conclusion *c = xmalloc(sizeof *c);
    const bool is_read =
        v->model ? conclusion_read(c, run, NULL, &ignored) : conclusion_read_if_broken(c, run, &ignored);
    if (!is_read) {
        free(c);
        return;
    }
    raft_model_destroy(v->model);
    v->model = NULL;
    v->conclusion = c;
    v->names.model = c->model;
    v->cause = c->verdict.cause.rule_break;
    if (v->cause && v->cause->unrecorded)
        v->cause = NULL;
}

bool step_view_open(struct step_view *v, const struct run_view *run, enum step_view_use use, struct drd_error *e)
{
    const bool wants_cause = use == STEPS_WITH_CAUSE;
    *v = (struct step_view){run, .names = {NULL, run->process, run->count}};
    if (wants_cause && may_begin_with_cause(run->run))
        cause_read(v, run->run);
    if (v->conclusion)
        return true;

    const struct raft_reading reading = {run->run, .skip_rules = !wants_cause};
    struct raft_model *m = raft_read(&reading, e);
    if (m && needs_probes(m, run->run)) {
        raft_model_destroy(m);
        m = run_view_probe(run, e) ? raft_read(&reading, e) : NULL;
    }
    *v = (struct step_view){run, {m, run->process, run->count}, .model = m};
    if (m && use == STEPS_AS_DATA)
        short_names_use_former(&m->short_names);
    if (m && wants_cause && m->breaks)
        cause_read(v, run->run);
    return v->names.model != NULL;
}

void step_view_close(struct step_view *v)
{
    raft_model_destroy(v->model);
    if (v->conclusion)
        conclusion_fini(v->conclusion);
    free(v->conclusion);
    *v = (struct step_view){0};
}

bool step_view_selects(const struct step_view *v, const struct named_node *name, size_t names, uint32_t process,
                       int node)
{
    const struct store_process *p = run_view_process(v->run, process);
    for (size_t i = 0; p && i < names; i++) {
        const bool is_whole = node < 0 || text_is(name[i].node, name[i].process);
        if (is_whole ? text_is(name[i].process, p->node) : text_is(name[i].node, v->names.model->node[node].name))
            return true;
    }
    return !names;
}

int step_view_name_width(const struct step_view *v)
{
    const struct raft_model *m = v->names.model;
    size_t width = 0;
    for (size_t i = 0; i < m->nodes; i++) {
        const struct store_process *p = run_view_process(v->run, m->node[i].process);
        const uint32_t part = raft_shared_is(&m->shared, m->node[i].process) ? 100 : 2;
        const struct step_at last = {m->node[i].process, part, .sequence = p ? p->events : 0};
        char name[STEP_NAME_SIZE];
        const size_t length = strlen(step_name(&v->names, (int)i, &last, name));
        width = length > width ? length : width;
    }
    return (int)width;
}

bool step_view_read(const struct step_view *v, const struct step_pass *pass, struct drd_error *e)
{
    const struct raft_observer observer[] = {steps_observer(pass->steps), {pass->context, NULL, pass->fact}};
    const struct raft_reading reading = {v->run->run,
                                         observer,
                                         2,
                                         .skip_rules = true,
                                         .like = v->names.model,
                                         .event = pass->event,
                                         .event_context = pass->context,
                                         .tap = steps_tap(pass->steps)};
    struct raft_model *m = raft_read(&reading, e);
    const bool is_read = m != NULL;
    steps_finish(pass->steps);
    raft_model_destroy(m);
    return is_read;
}
