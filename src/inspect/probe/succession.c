/* What the run shows about a node's process, apart from the node's own state: whether it was restarted, and which test
 * started it. clusters.c makes clusters of that. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "probe/nodes.h"
#include "sources/storage.h"
#include "util/alloc.h"
#include "util/text.h"

/* ---- tests ---- */

/* A new cluster starts empty, and elects a leader among its own nodes. */
static bool has_own_cluster(const struct nodes *n, uint32_t unit)
{
    bool has_leader = false;
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i];
        if (l->test.unit == unit && !life_has_started_empty(l))
            return false;
        has_leader |= l->test.unit == unit && l->led;
    }
    return has_leader;
}

/* A server that an earlier or an outer test has left running when this life begins; NULL: there is none. */
static const struct life *survivor_find(const struct nodes *n, const struct suite_test *test, const struct life *l)
{
    for (size_t i = n->lives; i-- > 0;) {
        const struct life *old = n->life[i];
        if (old->process->start >= l->process->start || life_has_ended_before(old, l) || old->test.is_printed)
            continue;
        const struct suite_test *own = suite_test_at(suite_of(n->run->store), old->process->number, 0);
        if (own && own != test && (suite_test_precedes(own, test) || suite_test_is_inside(test, own)))
            return old;
    }
    return NULL;
}

/* Tests may share a cluster, as with a fixture of a module. They then count as one unit. */
static void units_assign(struct nodes *n)
{
    const struct suite *suite = suite_of(n->run->store);
    if (!suite->tests)
        return;
    for (size_t i = 0; i < n->lives; i++) {
        struct life *l = n->life[i];
        const struct suite_test *test = l->test.is_printed ? NULL : suite_test_at(suite, l->process->number, 0);
        l->test.unit = test ? test->number : l->test.unit;
    }

    bool *is_decided = xcalloc(suite->tests + 1, sizeof *is_decided);
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i];
        const uint32_t unit = l->test.unit;
        assert(unit <= suite->tests);
        if (!unit || l->test.is_printed || is_decided[unit])
            continue;
        is_decided[unit] = true;
        const struct life *survivor = survivor_find(n, suite->test[unit - 1], l);
        if (!survivor || has_own_cluster(n, unit))
            continue;
        for (size_t k = i; k < n->lives; k++) {
            if (n->life[k]->test.unit == unit)
                n->life[k]->test.unit = survivor->test.unit;
        }
    }
    free(is_decided);
}

/* ---- restarts ---- */

/* A process that the simulator restarts has no parent. Outside the simulator, a new container has none either. */
static void simulated_restarts_mark(const struct nodes *n)
{
    const struct probe_run *run = n->run;
    const bool is_simulated = store_fact(run->store, "seed", NULL, 0);
    for (size_t i = 0; is_simulated && i < n->lives; i++) {
        const struct store_process *p = n->life[i]->process;
        while (p && p->parent && p->parent < p->number)
            p = store_process_find(run->process, run->processes, p->parent);
        n->life[i]->is_restarted = p && !p->parent && p->incarnation > 1;
    }
}

static bool may_have_lost_state(const struct life *l, const struct life *old)
{
    const bool is_successor = old->process != l->process && life_has_ended_before(old, l) && text_is(old->id, l->id);
    const bool was_used = old->term || old->has_had_entries;
    return is_successor && was_used && !old->is_deleted && life_has_started_empty(l) && lives_are_related(old, l);
}

static bool is_heir(const struct storage_links *links, const struct life *l, const struct life *old)
{
    for (const struct storage_link *link = links->heir; link < links->heir + links->heirs; link++) {
        if (link->writer == old->process->number && link->reader == l->process->number)
            return true;
    }
    return false;
}

/* A node that starts empty on the files of its earlier life is no new node. */
static void heirs_mark(const struct nodes *n)
{
    struct storage_links links = {0};
    bool is_read = false;
    for (size_t i = 0; i < n->lives; i++) {
        struct life *l = n->life[i];
        for (size_t k = i; !l->is_restarted && k-- > 0;) {
            if (!may_have_lost_state(l, n->life[k]))
                continue;
            if (!is_read)
                storage_links_read(&links, n->run->store, NULL);
            is_read = true;
            l->is_restarted = is_heir(&links, l, n->life[k]);
        }
    }
    storage_links_fini(&links);
}

void succession_mark(struct nodes *n)
{
    simulated_restarts_mark(n);
    if (!n->lives || n->life[0]->process == n->life[n->lives - 1]->process)
        return;
    units_assign(n);
    heirs_mark(n);
}

/* ---- files that a test has changed ---- */

/* By the index of the process. The caller frees the result. */
static bool *edited_processes_find(struct nodes *n)
{
    const struct probe_run *run = n->run;
    bool *is_edited = xcalloc(run->processes + 1, sizeof *is_edited);
    struct storage_links links = {0};
    if (n->is_accused && suite_of(n->run->store)->tests)
        storage_links_read(&links, run->store, NULL);
    for (const struct storage_link *link = links.edit; link < links.edit + links.edits; link++) {
        const struct store_process *reader = store_process_find(run->process, run->processes, link->reader);
        const struct suite_test *test = suite_test_at(suite_of(n->run->store), link->reader, 0);
        if (reader && test && test->runner == link->writer)
            is_edited[reader - run->process] = n->is_accused[reader - run->process];
    }
    storage_links_fini(&links);
    return is_edited;
}

bool succession_has_edits(struct nodes *n)
{
    bool *is_edited = edited_processes_find(n);
    const bool has_any = memchr(is_edited, true, n->run->processes) != NULL;
    free(is_edited);
    return has_any;
}

/* Facts have no times here, so a node that runs on across the edit loses its earlier facts too. */
static void cluster_abandon(struct nodes *n, const struct life *edited)
{
    assert(edited->group);
    for (size_t i = 0; i < n->facts; i++) {
        const struct life *l = n->fact[i].life;
        if (l->group == edited->group && !life_has_ended_before(l, edited))
            n->fact[i].length = 0;
    }
    nodes_give_up_test(n, edited, true, "the test changes a node's file by hand");
}

void succession_edits_abandon(struct nodes *n)
{
    bool *is_edited = edited_processes_find(n);
    for (size_t i = 0; i < n->lives; i++) {
        if (n->life[i]->group && is_edited[n->life[i]->process - n->run->process])
            cluster_abandon(n, n->life[i]);
    }
    free(is_edited);
}
