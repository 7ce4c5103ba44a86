#include <stdlib.h>

#include "conclude/aliases.h"
#include "conclude/crash.h"
#include "conclude/failed_tests.h"
#include "conclude/reading.h"
#include "fingerprint/fingerprint.h"
#include "raft/marked.h"
#include "store/derived.h"
#include "util/alloc.h"

/* No earlier release knew what store/process_ends.h adds to the rows. */
static struct store_process *old_rows_make(const struct run *run)
{
    struct store_process *process = xmemdup(run->process, run->processes * sizeof *process);
    for (struct store_process *p = process; p < process + run->processes; p++) {
        p->status = p->is_unwaited ? -1 : p->status;
        p->is_unwaited = p->has_ended_early = p->has_ended_late = false;
    }
    return process;
}

static bool former_read(struct conclusion *old, const struct run *run, const struct former_reading *former)
{
    return reading_begin(old, run, former, NULL) && reading_judge(old, run, &(struct conclusion_request){}, NULL);
}

static void release_alias(struct conclusion *c, const struct run *run, struct former_reading former)
{
    struct store_process *process = old_rows_make(run);
    const struct run as_then = {run->store, process, run->processes};
    const bool is_latest = former.failure == FAILURE_OLD_ENDS;
    former.failure |= FAILURE_OLD_ENDS | (is_latest ? 0 : FAILURE_OLD_OUTPUT);

    struct conclusion old;
    bool is_read = former_read(&old, &as_then, &former);
    if (is_read && is_latest && crash_extend(&old, &as_then)) /* That release blamed another process. */
        is_read = reading_judge(&old, &as_then, &(struct conclusion_request){}, NULL);
    if (is_read) {
        failed_tests_conclude(&old, &as_then);
        failed_tests_alias(c, &old);
        crash_aliases_weaken(c, &old);
    }
    conclusion_fini(&old);
    free(process);
}

/* Lists of known failures hold the fingerprints of earlier releases. Those may have chosen another frame, and may have
 * named a failure after the test's cleanup, or after a stall that has no link to it. Their probes saw no applies. */
void aliases_find(struct conclusion *c, const struct run *run)
{
    if (c->has_all_aliases)
        return;
    c->has_all_aliases = true;
    if (crash_may_be_new(c, run) || (c->failure.has_changed_words && c->verdict.fingerprint.algorithm))
        release_alias(c, run, (struct former_reading){.failure = FAILURE_OLD_ENDS});
    const bool has_mistakes = c->model->findings || c->model->breaks;
    const bool has_probes = derived_any(run->store) || c->hint.has_delivery_marks;
    if (has_mistakes && c->verdict.record.evidence.applies && has_probes && !c->verdict.promise)
        release_alias(c, run, (struct former_reading){.skips_deliveries = true});
    if (c->failure.has_changed_output && !c->verdict.promise)
        release_alias(c, run, (struct former_reading){});
    if (c->failure.has_changed_choice && !c->verdict.promise && !c->verdict.finding)
        release_alias(c, run, (struct former_reading){.failure = FAILURE_OLD_CHOICE});
    if (workload_is_present(&c->failure.workload))
        return;
    const bool is_earlier = c->moment.source == MOMENT_CALL && c->progress.clusters;
    if (is_earlier || c->has_unlinked_stall || c->has_late_crash)
        release_alias(c, run, (struct former_reading){FAILURE_OLD_CHOICE, .has_late_moment = true});
    if (c->failure.has_changed_owners)
        release_alias(c, run,
                      (struct former_reading){FAILURE_OLD_CHOICE | FAILURE_OLD_OWNERS, .has_late_moment = true});
}

bool aliases_read_unprobed(struct conclusion *unprobed, struct conclusion *c, const struct run *run)
{
    const bool has_marked_messages = c->model && c->model->messages && !raft_model_uses_messages(c->model);
    const bool has_joined_lives = c->model && c->model->groups.lives;
    if (!(derived_any(run->store) || has_marked_messages || has_joined_lives) || c->verdict.promise)
        return false;

    derived_hide(run->store, true);
    const bool is_read = former_read(unprobed, run, NULL);
    if (is_read)
        aliases_find(unprobed, run);
    derived_hide(run->store, false);
    if (!is_read) {
        conclusion_fini(unprobed);
        return false;
    }
    fingerprint_alias_add(c, &unprobed->verdict.fingerprint);
    fingerprint_aliases_add(c, unprobed->aliases);
    failed_tests_separate(c);
    return true;
}
