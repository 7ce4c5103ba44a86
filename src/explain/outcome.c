/* What kind of failure a run shows, and what the failure is called wherever it strikes. */
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "explain/conclusion.h"
#include "explain/ends.h"
#include "explain/fingerprint.h"
#include "util/alloc.h"

/* --- crash --- */

/* Words that name the failure by themselves: not only the last that was said. */
static bool is_telling(const struct failure_item *item)
{
    return item->kind != FAILURE_NONE && item->kind != FAILURE_LAST_LINE && item->kind != FAILURE_LOG;
}

static const struct failure_item *item_of(const struct conclusion *c, const struct conclusion_run *run,
                                          const struct store_process *process)
{
    for (size_t i = 0; i < c->failure.items; i++) {
        const struct failure_item *item = &c->failure.item[i];
        for (size_t p = 0; p < run->processes && is_telling(item); p++) { /* a node may be a script and what it runs */
            const struct store_process *q = &run->process[p];
            if (q->number == item->process && !strcmp(q->node, process->node) && q->incarnation == process->incarnation)
                return item;
        }
    }
    return NULL;
}

static bool is_crash(struct conclusion *c, const struct conclusion_run *run)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    const struct failure_endings *endings = &c->failure.endings;
    long which = ends_crash(endings, run->process, run->processes, member, conclusion_is_red(c));
    if (which >= 0) {
        c->crashed = &run->process[which];
        c->crash_status = endings->status[which];
        c->item = item_of(c, run, c->crashed);
        ends_words(run->store, c->crashed, c->said, sizeof c->said);
    }
    free(member);
    return which >= 0;
}

/* --- all --- */

static enum conclusion_kind kind_of(struct conclusion *c, const struct conclusion_run *run)
{
    if (c->verdict.status == VERDICT_VIOLATED)
        return CONCLUSION_VIOLATION;
    if (is_crash(c, run))
        return CONCLUSION_CRASH;
    if (stalls_failure(c->verdict.stalls))
        return CONCLUSION_HANG;
    if (conclusion_is_red(c))
        return CONCLUSION_CHECK;
    const struct raft_break *b = c->verdict.cause.rule_break;
    return b && !b->likely ? CONCLUSION_RULE : CONCLUSION_HEALTHY;
}

void conclusion_judge(struct conclusion *c, const struct conclusion_run *run)
{
    c->verdict.stalls = stalls_find(c, run);
    c->kind = kind_of(c, run);
    if (!c->item && c->kind != CONCLUSION_CRASH && c->failure.items)
        c->item = &c->failure.item[0];
    fingerprint_conclude(c, run);
    fingerprint_restore(c, run->store);
}
