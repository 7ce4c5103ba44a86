#include "conclude/subject.h"

#include "account/account.h"
#include "cause/cause.h"
#include "checks/test_checks.h"
#include "clients/checked.h"
#include "conclude/failed_tests.h"
#include "moment/last_steps.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "stall/span.h"

static bool precedes_violation(const struct moment *m, const struct run *run, const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct raft_finding *f = v->finding;
    if (b)
        return moment_precedes(m, run->store, b->at.process, b->at.sequence);

    for (size_t i = 0; f && i < f->sides; i++) {
        const struct raft_witness *w = &f->side[i].witness[0];
        if (f->side[i].witnesses && moment_precedes(m, run->store, w->process, w->sequence))
            return true;
    }
    return false;
}

bool subject_precedes(const struct conclusion *c, const struct run *run, const struct verdict *v)
{
    return precedes_violation(&c->moment, run, v);
}

/* A test checks its history long after the harm. And a counter that goes back changes no entry and no state: if that
 * followed, the run would have a graver finding. */
static bool cannot_explain_answer(const struct run *run, const struct verdict *v)
{
    if (!v->checked)
        return false;
    if (v->finding->property == RAFT_COMMIT_MONOTONIC || v->finding->property == RAFT_TERM_MONOTONIC)
        return true;
    const struct flow_at *answer = &v->checked->history.item[v->checked->subject->operation].ended;
    return precedes_violation(&(struct moment){.source = MOMENT_CALL, .at = *answer}, run, v);
}

static bool excludes_violation(const struct conclusion *c, const struct run *run)
{
    const struct verdict *v = &c->verdict;
    if (!v->finding)
        return false;
    if (v->promise) {
        const struct lost_entry *lost = v->promise->entry;
        const bool is_in_other_group = lost && lost->first && lost->cluster != v->finding->cluster;
        return v->is_after_failure || is_in_other_group;
    }

    if (cannot_explain_answer(run, v))
        return true;

    const bool do_tests_count = c->failure.failed && !v->has_inside_faults;
    return do_tests_count && failed_tests_exclude_violation(c, run);
}

/* The first broken rule of a suite may be in a test that passed. The breaks of a test follow each other. */
static void rule_separate(struct conclusion *c)
{
    struct verdict *v = &c->verdict;
    const struct failure_item *item = c->failure.items ? c->failure.item : NULL;
    const struct raft_break *told = v->cause.rule_break;
    if (!told || v->finding || v->cause.explains_crash || !test_checks_exclude(v->tests, told->cluster, item))
        return;

    struct raft_model *m = c->model;
    struct raft_break *const all = m->rule_break;
    const size_t count = m->breaks;
    size_t first = 0;
    while (first < count && test_checks_exclude(v->tests, all[first].cluster, item))
        first++;
    size_t end = first;
    while (end < count && !test_checks_exclude(v->tests, all[end].cluster, item))
        end++;
    v->is_rule_apart = first == end;
    if (v->is_rule_apart)
        return;

    m->rule_break += first;
    m->breaks = end - first;
    cause_find(&v->cause, m, NULL, NULL);
    m->rule_break = all;
    m->breaks = count;
}

void subject_separate(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    conclusion_tests(c, run);
    v->is_violation_apart = excludes_violation(c, run);
    if (v->is_violation_apart)
        failed_tests_choose_violation(c, run);
    const struct raft_break *before = v->cause.rule_break;
    if (c->failure.failed && !v->has_inside_faults)
        rule_separate(c);
    if (v->cause.rule_break != before)
        v->is_after_failure = subject_precedes(c, run, v);
}

/* The node with the last step of a cluster; -1 if the cluster has no steps. */
static int latest_node(const struct verdict *v, size_t cluster)
{
    int latest = -1;
    for (size_t i = v->model->cluster[cluster].first_node; i < v->model->cluster[cluster].end_node; i++) {
        const struct node_steps *n = last_steps_of(v->last_steps, (int)i);
        if (!n || v->model->node[i].cluster != cluster)
            continue;
        if (latest < 0 || n->end.order > last_steps_of(v->last_steps, latest)->end.order)
            latest = (int)i;
    }
    return latest;
}

/* A test may have several clusters or Raft groups. That of a stuck node counts, or else that with the last step. */
const struct raft_cluster *subject_cluster(const struct conclusion *c, const struct run *run)
{
    const struct verdict *v = &c->verdict;
    if (verdict_violation(v))
        return &c->model->cluster[verdict_violation(v)->finding->cluster];

    const int stuck = stuck_node(v);
    const struct raft_cluster *latest = NULL;
    uint64_t order = 0;
    for (size_t i = 0; i < c->model->clusters; i++) {
        const struct raft_cluster *cluster = &c->model->cluster[i];
        const struct node_steps *n = last_steps_of(v->last_steps, latest_node(v, i));
        if (!n || !failed_test_may_use(c, run, v->account->item, i, &n->end))
            continue;
        if (stuck >= 0 && c->model->node[stuck].cluster == i)
            return cluster;
        if (n->end.order > order) {
            latest = cluster;
            order = n->end.order;
        }
    }
    return latest;
}
