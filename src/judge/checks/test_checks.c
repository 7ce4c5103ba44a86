#include "checks/test_checks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "checks/checked.h"
#include "raft/grade.h"
#include "raft/rule.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define STAMP_LAG (2 * MILLISECOND) /* A runner that waited for a test may have the earlier time: store/causal.h */

static struct test_check *check_of(const struct test_checks *all, const struct suite_test *t)
{
    assert(!t || (t->number && t->number <= all->suite.tests));
    return t ? &all->check[t->number - 1] : NULL;
}

/* ---- which test has a cluster ---- */

/* A node in the runner's own process has exact events. A server's last fact only has a time. */
static bool is_active_in(const struct suite_test *later, const struct node_fact *last)
{
    if (last->process == later->runner)
        return later->begin.event < last->sequence;
    return later->begin.time + STAMP_LAG < last->time;
}

static struct cluster_use use_find(const struct suite *suite, const struct verdict *v, size_t cluster)
{
    const struct evidence *e = &v->record.evidence;
    const struct raft_cluster *c = &v->model->cluster[cluster];
    const struct node_fact *first = NULL;
    const struct node_fact *last = NULL;
    for (size_t i = c->first_node; i < c->end_node && i < e->nodes; i++) {
        const struct node_sight *n = &e->node[i];
        if (v->model->node[i].cluster != cluster || !n->first.process)
            continue;
        first = first && first->time <= n->first.time ? first : &n->first;
        last = last && last->time >= n->last.time ? last : &n->last;
    }

    struct cluster_use use = {.test = first ? suite_test_at(suite, first->process, first->sequence) : NULL};
    use.last = use.test;
    for (size_t i = use.test ? use.test->number : suite->tests; i < suite->tests; i++) {
        const struct suite_test *later = suite->test[i];
        if (later->runner != use.test->runner || !is_active_in(later, last))
            break;
        if (suite_test_precedes(use.test, later))
            use.last = later;
    }
    return use;
}

static bool is_used_by(const struct cluster_use *use, const struct suite_test *t)
{
    if (suite_test_is_inside(use->test, t))
        return true;
    for (; t; t = t->outer) {
        if (t->number >= use->test->number && t->number <= use->last->number)
            return true;
    }
    return false;
}

/* ---- what was checked in a test ---- */

static enum test_reach cluster_reach(const struct verdict *v, size_t cluster)
{
    const struct raft_cluster *c = &v->model->cluster[cluster];
    size_t logs = 0;
    for (size_t i = c->first_node; i < c->end_node; i++)
        logs += v->model->node[i].cluster == cluster && verdict_member(v, i) && checked_log_sight(v, i) != LOG_UNKNOWN;
    return logs > 1 || c->compared ? REACH_LOGS : REACH_NO_LOGS;
}

static void cluster_add(struct test_checks *all, const struct verdict *v, size_t cluster)
{
    const struct raft_model *m = v->model;
    const struct cluster_use *use = &all->use[cluster];
    struct test_check *check = check_of(all, use->test);
    const size_t members = checked_cluster_members(v, cluster);
    if (!check || !members)
        return;

    const enum test_reach reach = cluster_reach(v, cluster);
    check->reach = reach > check->reach ? reach : check->reach;
    check->clusters++;
    check->nodes += members;
    check->compared += m->cluster[cluster].compared;

    const struct raft_finding *f = raft_cluster_finding(m, cluster);
    const bool has_seen_finding = check->finding && raft_finding_grade(m, check->finding) == GRADE_SEEN;
    if (f && !has_seen_finding && (!check->finding || raft_finding_grade(m, f) == GRADE_SEEN))
        check->finding = f;
    for (struct test_check *later = check + 1; later <= check_of(all, use->last); later++)
        later->reach = later->reach ?: REACH_SHARED;
}

static void breaks_add(struct test_checks *all, const struct raft_model *m)
{
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        struct test_check *check = check_of(all, all->use[b->cluster].test);
        if (check && !check->rule_break && raft_break_grade(m, b) == GRADE_SEEN)
            check->rule_break = b;
    }
}

static void unread_set(struct test_check *check, const char *reason)
{
    if (check && !check->unread)
        check->unread = xstrdup(reason);
}

/* Without a unit, the probes gave up on all that the process ran. */
static void give_up_see(void *context, uint32_t process, uint32_t unit, const char *reason)
{
    struct test_checks *all = context;
    const struct suite *suite = &all->suite;
    if (unit && unit <= suite->tests) {
        unread_set(&all->check[unit - 1], reason);
        return;
    }
    unread_set(check_of(all, suite_test_at(suite, process, 0)), reason);
    for (size_t i = 0; i < suite->tests; i++) {
        if (suite->test[i]->runner == process)
            unread_set(&all->check[i], reason);
    }
}

static void gaps_assign(struct test_checks *all, const struct verdict *v, struct store *run)
{
    const struct gaps *gaps = &v->record.gaps;
    if (verdict_gap(v, GAP_PROBES_GAVE_UP))
        probe_give_ups_each(run, give_up_see, all);
    for (const struct gap *gap = gaps->item; gap < gaps->item + gaps->count; gap++) {
        const bool is_finding = gap->kind == GAP_POSSIBLE || gap->kind == GAP_UNCONFIRMED;
        if (gap->cluster < v->model->clusters && gap_effect(gap) >= EFFECT_OPENS && !is_finding)
            unread_set(check_of(all, all->use[gap->cluster].test), gap->text);
    }
}

struct test_checks *test_checks_read(const struct verdict *v, struct store *run)
{
    const struct suite suite = *suite_of(run);
    if (!suite.tests)
        return NULL;

    struct test_checks *all = xcalloc(1, sizeof *all);
    all->suite = suite;
    all->check = xcalloc(suite.tests, sizeof *all->check);
    all->use = xcalloc(v->model->clusters + 1, sizeof *all->use);
    for (size_t i = 0; i < suite.tests; i++) {
        all->check[i].test = suite.test[i];
        all->units += suite_test_is_unit(suite.test[i]);
        all->red_units += suite_test_is_unit(suite.test[i]) && suite_test_is_red(suite.test[i]);
    }
    for (size_t i = 0; i < v->model->clusters; i++) {
        all->use[i] = use_find(&suite, v, i);
        cluster_add(all, v, i);
    }
    breaks_add(all, v->model);
    gaps_assign(all, v, run);
    return all;
}

void test_checks_free(struct test_checks *all)
{
    if (!all)
        return;
    for (size_t i = 0; i < all->suite.tests; i++)
        free(all->check[i].unread);
    free(all->check);
    free(all->use);
    free(all);
}

/* ---- questions ---- */

bool test_checks_are_several(const struct test_checks *all)
{
    return all && all->units + all->suite.unnamed > 1;
}

/* pytest prints its failures at the end, so a name comes first. Several tests may have the name of an item. */
const struct suite_test *test_checks_find(const struct test_checks *all, const struct failure_item *item)
{
    if (!all || !item)
        return NULL;
    const struct suite_test *printer = suite_test_at(&all->suite, item->process, item->event);
    const struct suite_test *named = NULL;
    size_t names = 0;
    for (size_t i = 0; i < all->suite.tests; i++) {
        const struct suite_test *t = all->suite.test[i];
        if (!suite_test_is_red(t) || !failure_same_test(t->name, item->test))
            continue;
        if (t == printer)
            return t;
        named = t;
        names++;
    }
    if (names)
        return names == 1 ? named : NULL;
    return printer && suite_test_is_red(printer) ? printer : NULL;
}

bool test_checks_exclude(const struct test_checks *all, size_t cluster, const struct failure_item *item)
{
    if (!all || !all->use[cluster].test)
        return false;
    const struct cluster_use *use = &all->use[cluster];
    const struct suite_test *own = test_checks_find(all, item);
    if (own)
        return !is_used_by(use, own);

    for (size_t i = 0; i < all->suite.tests; i++) {
        const struct suite_test *t = all->suite.test[i];
        const bool may_have_failed = suite_test_is_red(t) || t->ending == TEST_NOT_FOUND;
        if (may_have_failed && suite_test_is_unit(t) && is_used_by(use, t))
            return false;
    }
    return all->red_units > 0;
}
