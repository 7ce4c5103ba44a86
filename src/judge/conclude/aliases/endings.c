#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "conclude/aliases.h"
#include "conclude/reading.h"
#include "fingerprint/fingerprint.h"
#include "moment/ends.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/text.h"

/* Earlier releases took that exit for a crash, and lists of known failures may hold the fingerprint that they gave. */
void aliases_add_crash(struct conclusion *c, const struct run *run, const bool *member)
{
    if (!conclusion_find_crash(c, run, member))
        return;
    fingerprint_conclude(c, run, fingerprint_crash);
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    if (c->item && failure_is_caught_by_runner(c->item, c->crash_status)) /* A crash's name lacks the test. */
        text_copy(c->aliases, c->weak_aliases, sizeof c->weak_aliases);
    memset(&c->verdict.fingerprint, 0, sizeof c->verdict.fingerprint);
    c->crashed = NULL;
    c->item = NULL;
    c->crash_status = 0;
    *c->said = 0;
}

/* Earlier releases could split a probed cluster at a restart. They then saw only the exit, and no violation. */
void aliases_add_split_cluster(struct conclusion *c, const struct run *run)
{
    bool has_restart = false;
    for (size_t i = 0; i < c->model->nodes; i++)
        has_restart |= c->model->node[i].incarnation > 1;
    if (!has_restart || !conclusion_is_red(c) || !store_fact(run->store, PROBED_FACT, NULL, 0))
        return;

    bool *member = conclusion_members(c, run->process, run->processes);
    aliases_add_crash(c, run, member);
    free(member);
}

/* Adds the fingerprints that the run would have with these endings, if they show another crash. */
static void former_name_keep(struct conclusion *c, const struct run *run, struct failure_endings endings)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    const bool is_red = conclusion_is_red(c);
    if (ends_crash(&endings, run->process, run->processes, member, is_red) !=
        ends_crash(&c->failure.endings, run->process, run->processes, member, is_red)) {
        struct conclusion former = *c;
        former.failure.endings = endings;
        conclusion_name(&former, run);
        fingerprint_alias_add(c, &former.verdict.fingerprint);
        fingerprint_aliases_add(c, former.aliases);
    }
    free(member);
}

static bool is_noted_death(const struct conclusion *c, const struct store_process *p)
{
    return p->status != -1 && WIFSIGNALED(p->status) && p->number != c->failure.command.process;
}

/* Earlier releases did not see the signals that simulated processes sent or died of. Lists of known failures may hold
 * the fingerprint that they gave. */
static void former_simulated_name_keep(struct conclusion *c, const struct run *run)
{
    struct failure_endings unseen = {xcalloc(run->processes + 1, sizeof *unseen.status),
                                     xcalloc(run->processes + 1, sizeof *unseen.sent), NULL, true, false};
    for (size_t i = 0; i < run->processes; i++) {
        unseen.status[i] = run->process[i].is_unwaited ? -1 : run->process[i].status;
        unseen.sent[i] = c->failure.endings.sent[i] & (UINT64_C(1) << (SIGKILL - 1)); /* Faults were seen. */
    }

    former_name_keep(c, run, unseen);
    free(unseen.status);
    free(unseen.sent);
}

/* Earlier releases missed such a crash. Their fingerprint is that of the test's failure, which must not excuse it. */
static bool has_missed_crash(const struct conclusion *c, const struct run *run)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    const long first = ends_crash(&c->failure.endings, run->process, run->processes, member, false);
    free(member);
    if (first < 0)
        return false;
    const struct death *d = &c->failure.endings.conduct[first].death;
    const bool is_unwaited = !d->reaper && is_noted_death(c, &run->process[first]);
    return d->is_unplanned || (is_unwaited && store_fact(run->store, "seed", NULL, 0));
}

void aliases_add_endings(struct conclusion *c, const struct run *run)
{
    const struct failure_endings *endings = &c->failure.endings;
    if (c->verdict.status == VERDICT_VIOLATED || c->verdict.exhaustion || c->verdict.promise)
        return;
    if (has_missed_crash(c, run))
        return;
    /* Earlier releases took any signal for a request to end, and so missed the exits of Go programs. */
    former_name_keep(c, run, (struct failure_endings){endings->status, endings->sent, endings->conduct, true, false});
    if (workload_is_present(&c->failure.workload))
        return;
    if (store_fact(run->store, "seed", NULL, 0))
        former_simulated_name_keep(c, run);
    /* Earlier releases knew no excuses. */
    former_name_keep(c, run, (struct failure_endings){endings->status, endings->sent, NULL, true, false});
}
