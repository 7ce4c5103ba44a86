#include "conclude/conclude.h"

#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/holds.h"
#include "autopsy/report.h"
#include "cause/cause.h"
#include "cause/decision.h"
#include "cause/inside.h"
#include "cause/library.h"
#include "cause/safety.h"
#include "clients/checked.h"
#include "clues/clues.h"
#include "conclude/captured_lines.h"
#include "conclude/choice.h"
#include "conclude/client_gap.h"
#include "conclude/crash.h"
#include "conclude/failed_tests.h"
#include "conclude/pass.h"
#include "conclude/possible.h"
#include "conclude/probing.h"
#include "conclude/states.h"
#include "conclude/subject.h"
#include "fingerprint/aliases.h"
#include "hang/hang.h"
#include "incident/incident.h"
#include "promise/exhaustion.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "proof/proof.h"
#include "protocol/latency.h"
#include "question/first_answer.h"
#include "raft/marked.h"
#include "replay/allowance.h"
#include "simulate/simulate.h"
#include "source/check_mark.h"
#include "stall/stall.h"
#include "steps/step_index.h"
#include "store/derived.h"
#include "store/live.h"
#include "store/redact.h"
#include "store/watch_setting.h"
#include "store/workload_index.h"
#include "tracer/tracer.h"
#include "util/alloc.h"
#include "util/io_error.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/checked.h"
#include "verdict/ends.h"
#include "verdict/last_steps.h"
#include "verdict/names.h"
#include "verdict/observed.h"
#include "verdict/test_checks.h"

#define OBSERVERS_MOST 8
#define CUTS_APART (60 * SECOND) /* at most, for runs that are copied one after another */

static int exit_status(struct store *s)
{
    char text[16] = "";
    if (store_fact(s, "cut_short", NULL, 0)) /* nobody knows how it would have ended */
        return -1;
    return store_fact(s, "exit_status", text, sizeof text) ? atoi(text) : -1;
}

static void world_end_read(struct conclusion *c, struct store *s)
{
    char name[16] = "";
    store_fact(s, "world_end", name, sizeof name);
    const bool is_stuck = !strcmp(name, simulate_end_names[SIMULATE_WAITS]) ||
                          !strcmp(name, simulate_end_names[SIMULATE_SPINS]) ||
                          !strcmp(name, simulate_end_names[SIMULATE_LIMIT]);
    if (is_stuck)
        store_fact(s, "world_end_text", c->world_end, sizeof c->world_end);
}

static uint64_t end_of(const struct conclusion *c, const struct conclusion_run *run)
{
    uint64_t end = c->progress.last;
    for (size_t i = 0; i < run->processes; i++) {
        if (run->process[i].end > end)
            end = run->process[i].end;
    }
    return end;
}

static struct moment_run moment_run_of(const struct conclusion *c, const struct conclusion_run *run)
{
    return (struct moment_run){run->store, run->process, run->processes, &c->failure};
}

static void moment_read(struct conclusion *c, const struct conclusion_run *run)
{
    const struct moment_run failed = moment_run_of(c, run);
    if (conclusion_is_red(c))
        c->moment = c->is_of_old_release ? moment_of_message(&failed) : moment_load(&failed);
}

/* The recorders of a merged run have made their last cuts at different times. */
static uint64_t first_cut(const struct conclusion *c, const struct conclusion_run *run)
{
    const uint64_t end = end_of(c, run);
    uint64_t first = end;
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        if (!p->complete && p->end < first && p->end + CUTS_APART > end)
            first = p->end;
    }
    return first;
}

/* What follows the failure, or the end of the command, is teardown. */
static uint64_t progress_until(const struct conclusion *c, const struct conclusion_run *run)
{
    if (!conclusion_is_red(c) && store_fact(run->store, LIVE_COPY_FACT, NULL, 0))
        return first_cut(c, run);
    if (c->failure.stop == STOP_SERVERS || c->failure.stopped.time)
        return c->failure.stopped.time ? c->failure.stopped.time : INCIDENT_NEVER;
    const struct store_process *command = store_process_find(run->process, run->processes, c->failure.command.process);
    const uint64_t reported = c->moment.at.process ? c->moment.at.time : INCIDENT_NEVER;
    /* The end of a process that was killed while it waited is that of its last event. */
    const bool has_exited = command && command->end && c->failure.command.end == FAILURE_END_EXIT && !*c->world_end;
    return has_exited && command->end < reported ? command->end : reported;
}

/* Roles grow with each commit, and only the account of a failure reads them. Who is a member of the cluster is not
 * known yet: everybody may be. */
static bool needs_roles(const struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    if (!(wanted & CONCLUSION_ACCOUNT) || !store_has(run->store, STORE_STREAMS))
        return false;
    bool *member = memset(xmalloc(run->processes + 1), true, run->processes);
    const long crashed = ends_crash(&c->failure.endings, run->process, run->processes, member, conclusion_is_red(c));
    free(member);
    return c->failure.failed || crashed >= 0;
}

/* Servers without a test do not fail, and neither does a command whose cluster misses its time to recover. */
static bool may_stall_without_failure(const struct conclusion *c, const struct conclusion_run *run)
{
    const bool is_merged = run->processes && run->process[run->processes - 1].host;
    return is_merged || c->failure.stop == STOP_SERVERS || store_fact(run->store, LIVE_COPY_FACT, NULL, 0) ||
           store_fact(run->store, SIMULATE_RECOVERY_FACT, NULL, 0);
}

/* The explanation of a run that passed seldom names a step. If it does, verdict_steps_read makes up for this. */
static bool needs_steps(const struct conclusion *c, unsigned wanted)
{
    const bool is_shown = (wanted & CONCLUSION_ACCOUNT) && !(wanted & CONCLUSION_QUIET);
    return (wanted & CONCLUSION_STEPS) || (is_shown && c->failure.failed);
}

/* Whether every member of a cluster is recorded up to the moment that matters. Members are never quiet for long. */
static bool members_reach_end(const struct conclusion *c)
{
    const uint64_t end = c->progress.until < c->end ? c->progress.until : c->end;
    for (const struct raft_process *p = c->model->process; p < c->model->process + c->model->processes; p++) {
        const struct raft_node *node = p->node >= 0 ? &c->model->node[p->node] : NULL;
        if (!p->complete && node && node->speaks && node->process == p->number && p->end + SECOND < end)
            return false;
    }
    return true;
}

/* A server may take longer to shut down than the recorder waits. Nothing that matters is missing then. */
static void state_read(struct conclusion *c, const struct conclusion_run *run)
{
    struct store *s = run->store;
    store_fact(s, "state", c->state, sizeof c->state);
    if ((c->failure.stop == STOP_SERVERS && members_reach_end(c)) || pass_has_only_leftovers(c, run)) {
        text_copy("complete", c->state, sizeof c->state);
        for (size_t i = 0; i < c->model->nodes; i++)
            c->model->node[i].complete = true;
    } else if (store_fact(s, LIVE_COPY_FACT, NULL, 0) && members_reach_end(c)) {
        text_copy(VERDICT_LIVE, c->state, sizeof c->state);
    }
}

/* The model, and the verdict that follows from it. */
static bool read_model(struct conclusion *c, const struct conclusion_run *run, unsigned wanted, struct drd_error *e)
{
    struct protocol_unread unread = {0};
    struct evidence_counter counter = {0};
    struct raft_observer observer[OBSERVERS_MOST];
    struct raft_reading reading = {run->store, run->process, run->processes, observer, .unread = &unread};
    reading.skip_deliveries = wanted & CONCLUSION_OLD_APPLIES;
    observer[reading.observers++] = evidence_observer(&counter);
    c->progress.until = progress_until(c, run);
    observer[reading.observers++] = raft_progress_observer(&c->progress);
    if (wanted & CONCLUSION_ACCOUNT && conclusion_is_red(c)) {
        c->latencies = reading.latencies = xmalloc(sizeof *c->latencies);
        *c->latencies = (struct latencies){.end = end_of(c, run), .until = c->progress.until};
    }
    struct last_steps *last_steps = NULL;
    const bool has_roles = needs_roles(c, run, wanted);
    if (has_roles)
        observer[reading.observers++] = roles_observer(&c->roles);
    if (has_roles || ((wanted & CONCLUSION_ACCOUNT) && may_stall_without_failure(c, run))) {
        last_steps = last_steps_create(c->progress.until, &c->moment);
        observer[reading.observers++] = last_steps_observer(last_steps);
    }
    struct step_index *steps = needs_steps(c, wanted) ? step_index_create() : NULL;
    if (steps)
        observer[reading.observers++] = step_index_observer(steps);
    if (run->observer)
        observer[reading.observers++] = *run->observer;

    struct history_counts history;
    c->model = explain_model_read(&reading, &history, e);
    if (c->model) {
        if (conclusion_is_red(c) || c->model->findings)
            cause_drop_lucky_reads(c->model);
        c->end = end_of(c, run);
        state_read(c, run);
        const bool has_inside_faults = inside_has_faults(run->store);
        if (has_inside_faults)
            inside_pardon(c->model);
        library_breaks_mark(c->model, run);
        verdict_init(&c->verdict, c->model, run->process, run->processes, c->state);
        c->verdict.has_inside_faults = has_inside_faults;
        c->verdict.record.is_watched = watch_setting_is_carried(run->store);
        c->verdict.is_service = workload_is_of_service(run->store);
        lowered_read(&c->verdict.lowered, run->store);
        c->verdict.history = history;
        c->verdict.moment = c->moment;
        c->has_tls = unread.has_tls;
        c->hint = unread.hint;
        verdict_unread(&c->verdict, &unread);
        verdict_evidence(&c->verdict, &counter);
        last_steps_finish(last_steps, c->model);
    }
    c->verdict.last_steps = last_steps;
    c->verdict.steps = steps;
    evidence_finish(&counter);
    unread_fini(&unread);
    return c->model != NULL;
}

/* The rules need messages. A run that was made from data directories carries its findings. */
static bool autopsy_judge(struct conclusion *c, const struct conclusion_run *run, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    v->autopsy = autopsy_report_read(run->store, e);
    if (!v->autopsy)
        return false;

    gaps_fini(&v->record.gaps);
    verdict_gap_add(v, GAP_AUTOPSY, "%s", autopsy_limits);
    v->status = v->autopsy->problems ? VERDICT_VIOLATED : VERDICT_NONE;
    choose_failure(c);
    if (v->autopsy->problems) {
        char *text = xasprintf("data directories; %s; %s", v->autopsy->kind, v->autopsy->system);
        fingerprint_make(text, "DISK", &v->fingerprint);
        free(text);
    }
    return true;
}

/* rules/election.c */
static bool is_retracted(const struct raft_break *b)
{
    return text_is(b->shape, "retracted");
}

/* False: there were none. */
static bool retracted_drop(struct raft_model *m)
{
    const size_t count = m->breaks;
    m->breaks = 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_retracted(&m->rule_break[i]))
            m->rule_break[m->breaks++] = m->rule_break[i];
    }
    return m->breaks < count;
}

/* A retracted break gave the violation its fingerprint in earlier releases. A library's break that violated nothing is
 * too common to be a lead for a broken promise. */
static bool cause_settle(struct conclusion *c, struct store *s, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    const struct raft_break *b = v->cause.rule_break;
    struct verdict_fingerprint alias;
    if (b && is_retracted(b) && fingerprint_raft_alias(v, &alias))
        fingerprint_alias_add(c, &alias);
    if (b && *b->library && !v->finding && c->failure.workload.broken)
        v->cause = (struct cause){0};
    if (!retracted_drop(c->model))
        return true;
    cause_find(&v->cause, c->model, v->finding, NULL);
    return verdict_order(v, s, e);
}

static bool read_all(struct conclusion *c, const struct conclusion_run *run, unsigned wanted, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    c->exit_status = exit_status(run->store);
    world_end_read(c, run->store);
    if (c->exit_status) /* one pass is enough for most runs that passed */
        store_reads_again(run->store);
    const unsigned former = (wanted & CONCLUSION_OLD_OWNERS ? FAILURE_OLD_OWNERS : 0) |
                            (wanted & CONCLUSION_OLD_CHOICE ? FAILURE_OLD_CHOICE : 0) |
                            (wanted & CONCLUSION_OLD_OUTPUT ? FAILURE_OLD_OUTPUT : 0) |
                            (wanted & CONCLUSION_OLD_ENDS ? FAILURE_OLD_ENDS : 0);
    if (!failure_read_by(&c->failure, run->store, run->process, run->processes, former, e))
        return false;
    c->has_new_marks = !(former & ~(unsigned)FAILURE_OLD_ENDS) &&
                       check_marks_read(&c->failure, run->store, run->process, run->processes);
    if (c->failure.workload.broken || workload_is_unchecked(&c->failure.workload))
        *c->world_end = '\0'; /* The workload's word counts, and not how the simulation ended. */
    moment_read(c, run);
    if (!read_model(c, run, wanted, e) || !missing_read(run->store, &v->record.missing, e) ||
        !verdict_order(v, run->store, e))
        return false;
    if (store_is_autopsy(run->store))
        return autopsy_judge(c, run, e);
    if (!cause_settle(c, run->store, e) || !key_difference_find(&v->key_difference, run->store, c->model, e))
        return false;
    probing_note(c, run->store);
    checked_parts_note(v);
    captured_lines_note(v, run->store);
    pass_end_note(c, run->store);
    conclusion_judge(c, run, wanted);
    possible_conclude(c, run);
    return !(wanted & CONCLUSION_INPUTS) || inputs_add(&v->cause, run->store, run->process, run->processes, e);
}

/* Entries that were on their way may still be committed just after a violation. */
static void recovery_find(struct conclusion *c, const struct conclusion_run *run)
{
    const struct raft_finding *f = c->verdict.finding;
    uint64_t violated = 0;
    for (size_t i = 0; f && i < f->sides; i++) {
        const struct raft_witness *w = f->side[i].witness;
        uint64_t time;
        if (f->side[i].witnesses && stream_time(run->store, w->process, w->sequence, &time, NULL) && time > violated)
            violated = time;
    }

    const uint64_t begin = store_processes_begin(run->process, run->processes);
    if (violated <= begin || f->cluster >= c->progress.clusters)
        return;
    const uint64_t committed = c->progress.cluster[f->cluster].commit_time;
    c->verdict.violated = violated - begin;
    c->verdict.worked_until = committed > violated + SECOND ? committed - begin : 0;
}

static void add_parts(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    struct verdict *v = &c->verdict;
    failed_tests_conclude(c, run);
    client_gap_correct(c, run->store);
    if (v->has_inside_faults && !(wanted & CONCLUSION_QUIET))
        inside_conclude(c, run);
    if (!v->has_inside_faults && !(wanted & CONCLUSION_QUIET))
        holds_chain_extend(c, run);
    if (wanted & CONCLUSION_ACCOUNT) {
        verdict_steps_read(v, run->store);
        v->account = account_make(c, run, wanted);
        recovery_find(c, run);
        if (!verdict_is_unplanned(v))
            stalls_explain_end(c, run);
        v->clues = clues_find(c, run);
        promise_explain(c, run);
        v->failed_cluster = subject_cluster(c, run);
    }
    verdict_proof(v, proof_read(run->store, v)); /* what drd explain --prove has kept in the run */
}

static bool read_held(struct conclusion *c, const struct conclusion_run *run, unsigned wanted, struct drd_error *e)
{
    *c = (struct conclusion){.is_of_old_release = wanted & CONCLUSION_OLD_MOMENT};
    const bool is_held = store_hold(run->store);
    const bool good = read_all(c, run, wanted, e);
    if ((is_held && !store_commit(run->store, good ? e : NULL)) || !good)
        return false;
    pass_decide(c);
    if (c->has_new_marks) /* A search keeps runs, and their source may be edited later. */
        check_marks_store(&c->failure, run->store);
    const char *roles = c->failure.go_roles;
    const bool has_new_roles = roles && *roles && !c->failure.former;
    if (has_new_roles && text_is(c->state, "complete"))
        derived_replace(run->store, DERIVED_NONE, NULL, 0, FAILURE_GO_ROLES_FACT, roles, NULL);
    return true;
}

/* Searches classify many runs. They replay a test only if the kind or the fingerprint of its failure may depend on it.
 */
static bool moment_extend(const struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    const struct moment_run failed = moment_run_of(c, run);
    const bool is_shown = wanted & (CONCLUSION_ACCOUNT | CONCLUSION_SOURCE | CONCLUSION_WAITS);
    const bool has_other_crash = c->crashed && c->failure.items && c->crashed->number != c->failure.item[0].process;
    const bool has_cluster = c->progress.clusters && !c->verdict.has_inside_faults;
    if (c->moment.awaits_replay && (is_shown || has_cluster || has_other_crash || hangs_are_suspected(c)))
        return moment_seek(&failed, &c->moment);
    return c->asks_for_wait && moment_seek_wait(&failed, &c->moment);
}

/* No replay can change the kind or the fingerprint of a broken promise or of the memory limit, and a search asks for
 * nothing else. */
static bool is_settled(const struct conclusion *c, unsigned wanted)
{
    const bool is_named = c->verdict.promise && !c->verdict.is_service; /* see promise_rename */
    return (is_named || c->verdict.exhaustion) && (wanted & CONCLUSION_QUIET) && !(wanted & CONCLUSION_ACCOUNT);
}

/* Continues after read_held. The file is not held during a replay, which stores its results in it. */
static bool replays_add(struct conclusion *c, const struct conclusion_run *run, unsigned wanted,
                        const struct conclusion_shortcut *shortcut, struct drd_error *e)
{
    struct guessing guessing = {0};
    do {
        if (is_settled(c, wanted) || c->verdict.exhaustion) /* A replay would need that memory again. */
            return true;
        bool has_facts = !(wanted & CONCLUSION_UNPROBED) && probing_extend(c, run, wanted, &guessing);
        if (!has_facts) /* Without its site, a new crash may seem familiar. */
            has_facts = crash_extend(c, run, wanted);
        c->is_familiar = shortcut && !has_facts && shortcut->is_familiar(shortcut->context, c);
        const bool may_replay = !shortcut || (!has_facts && !c->is_familiar);
        const bool has_moment = may_replay && moment_extend(c, run, wanted);
        if (!has_moment && !has_facts)
            return true;
        conclusion_fini(c);
    } while (read_held(c, run, wanted, e));
    return false;
}

bool conclusion_prepare(const struct conclusion_run *run, struct drd_error *e)
{
    if (probing_may_extend(run)) {
        struct conclusion c;
        if (read_held(&c, run, 0, NULL)) /* The caller meets any damage itself. */
            replays_add(&c, run, 0, NULL, NULL);
        conclusion_fini(&c);
    }
    return io_error_check(e);
}

/* No earlier release knew what store/process_ends.h adds to the rows. */
static struct store_process *old_rows_make(const struct conclusion_run *run)
{
    struct store_process *process = xmemdup(run->process, run->processes * sizeof *process);
    for (struct store_process *p = process; p < process + run->processes; p++) {
        p->status = p->is_unwaited ? -1 : p->status;
        p->is_unwaited = p->has_ended_early = p->has_ended_late = false;
    }
    return process;
}

static void old_release_alias(struct conclusion *c, const struct conclusion_run *run, unsigned as_then)
{
    struct store_process *process = old_rows_make(run);
    const struct conclusion_run unobserved = {run->store, process, run->processes, NULL};
    const bool is_latest = as_then == CONCLUSION_OLD_ENDS;
    as_then |= CONCLUSION_OLD_ENDS | (is_latest ? 0 : CONCLUSION_OLD_OUTPUT);

    struct conclusion old;
    bool is_read = read_held(&old, &unobserved, as_then, NULL);
    if (is_read && is_latest && crash_extend(&old, &unobserved, 0)) { /* That release blamed another process. */
        conclusion_fini(&old);
        is_read = read_held(&old, &unobserved, as_then, NULL);
    }
    if (is_read) {
        failed_tests_conclude(&old, &unobserved);
        failed_tests_alias(c, &old);
        crash_aliases_weaken(c, &old);
    }
    conclusion_fini(&old);
    free(process);
}

/* Lists of known failures hold the fingerprints of earlier releases. Those may have chosen another frame, and may have
 * named a failure after the test's cleanup, or after a stall that has no link to it. Their probes saw no applies. */
static void old_releases_alias(struct conclusion *c, const struct conclusion_run *run)
{
    if (crash_may_be_new(c, run) || (c->failure.has_changed_words && c->verdict.fingerprint.algorithm))
        old_release_alias(c, run, CONCLUSION_OLD_ENDS);
    const bool has_mistakes = c->model->findings || c->model->breaks;
    const bool has_probes = derived_any(run->store) || c->hint.has_delivery_marks;
    if (has_mistakes && c->verdict.record.evidence.applies && has_probes && !c->verdict.promise)
        old_release_alias(c, run, CONCLUSION_OLD_APPLIES);
    if (c->failure.has_changed_output && !c->verdict.promise)
        old_release_alias(c, run, 0);
    if (c->failure.has_changed_choice && !c->verdict.promise && !c->verdict.finding)
        old_release_alias(c, run, CONCLUSION_OLD_CHOICE);
    if (workload_is_present(&c->failure.workload))
        return;
    const bool is_earlier = c->moment.source == MOMENT_CALL && c->progress.clusters;
    if (is_earlier || c->has_unlinked_stall || c->has_late_crash)
        old_release_alias(c, run, CONCLUSION_OLD_MOMENT | CONCLUSION_OLD_CHOICE);
    if (c->failure.has_changed_owners)
        old_release_alias(c, run, CONCLUSION_OLD_MOMENT | CONCLUSION_OLD_CHOICE | CONCLUSION_OLD_OWNERS);
}

bool conclusion_read_unprobed(struct conclusion *unprobed, struct conclusion *c, const struct conclusion_run *run)
{
    const struct conclusion_run unobserved = {run->store, run->process, run->processes, NULL};
    const bool has_marked_messages = c->model && c->model->messages && !raft_model_uses_messages(c->model);
    const bool has_joined_lives = c->model && c->model->groups.lives;
    if (!(derived_any(run->store) || has_marked_messages || has_joined_lives) || c->verdict.promise)
        return false;

    derived_hide(run->store, true);
    const bool is_read = read_held(unprobed, &unobserved, 0, NULL);
    if (is_read)
        old_releases_alias(unprobed, run);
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

/* A reader still gets a failure whose details are missing, and the error stays pending for the explanation. */
static bool reading_end(struct conclusion *c, bool good, unsigned wanted, struct drd_error *e)
{
    const bool is_shown = (wanted & CONCLUSION_ACCOUNT) && !(wanted & CONCLUSION_QUIET);
    if (good && tracer_interruption()) /* The analyses went on without their replays, which may hide any failure. */
        good = error_set(e, (enum drd_exit)(128 + tracer_interruption()), "interrupted");
    if (good && is_shown && c->kind < CONCLUSION_RULE)
        return true;
    if (io_error_check(e) && good)
        return true;
    conclusion_fini(c);
    return false;
}

void conclusion_cuts_note(struct verdict *v)
{
    char cuts[ALLOWANCE_TEXT];
    allowance_cuts_text(cuts);
    if (*cuts)
        verdict_gap_set(v, GAP_ANSWER_CUT_SHORT, cuts);
}

/* Continues after read_held. */
static bool read_rest(struct conclusion *c, const struct conclusion_run *run, unsigned wanted,
                      const struct conclusion_shortcut *shortcut, const struct completion_query *query,
                      struct drd_error *e)
{
    struct store *s = run->store;
    bool good = replays_add(c, run, wanted, shortcut, e);
    if (good && c->verdict.promise)
        c->verdict.promise->entry = lost_entry_read(c, run);
    if (good && c->verdict.promise && c->verdict.is_service)
        promise_rename(c, run);
    if (good && is_settled(c, wanted)) {
        failed_tests_conclude(c, run);
        pass_decide(c);
        return reading_end(c, good, wanted, e);
    }
    if (good && (wanted & CONCLUSION_ACCOUNT) && !(wanted & CONCLUSION_QUIET))
        checked_conclude(c, run);
    if (good && (wanted & CONCLUSION_ACCOUNT))
        subject_separate(c, run);
    if (good && !c->is_familiar && !verdict_is_unplanned(&c->verdict) && !c->verdict.exhaustion) {
        good = hangs_conclude(c, run, wanted, e);
        choose_failure(c);
    }
    good = io_error_check(e) && good;
    if (good)
        probing_error_conclude(c);
    if (good && c->verdict.exhaustion)
        wanted &= ~(unsigned)CONCLUSION_SOURCE;
    const bool has_answer = (wanted & CONCLUSION_SOURCE) && !(wanted & CONCLUSION_QUIET);
    struct why why = decision_why(&c->verdict, s); /* The decision's place and the first answer share its graphs. */
    if (good && has_answer) {
        first_question_prepare(&why, c);
        good = verdict_source(&c->verdict, s, &why, e);
    }
    if (good && (wanted & (CONCLUSION_SOURCE | CONCLUSION_ACCOUNT)))
        excerpts_load(&c->verdict.excerpts, s);
    const bool is_held = good && store_hold(s);
    if (good)
        add_parts(c, run, wanted);
    if (is_held && !store_commit(s, e))
        good = false;
    if (good && has_answer && c->verdict.other_violation)
        good = verdict_source(c->verdict.other_violation, s, &why, e);
    if (good && !(wanted & CONCLUSION_NO_ALIASES))
        old_releases_alias(c, run);
    if (good) {
        states_conclude(c, run, wanted);
        choose_failure(c);
        pass_conclude(c, run, query ?: &(struct completion_query){"", SKIPS_UNPRINTED});
    }
    if (good && c->verdict.account) {
        first_answer_link_rule(c, run, has_answer ? &why : NULL);
        choose_cause(&c->verdict);
    }
    if (good && has_answer && c->verdict.account)
        first_answer_conclude(c, run, &why);
    why_fini(&why);
    conclusion_cuts_note(&c->verdict);
    return reading_end(c, good, wanted, e);
}

bool conclusion_read(struct conclusion *c, const struct conclusion_run *run, unsigned wanted, struct drd_error *e)
{
    return conclusion_read_briefly(c, run, wanted, NULL, NULL, e);
}

bool conclusion_read_briefly(struct conclusion *c, const struct conclusion_run *run, unsigned wanted,
                             const struct conclusion_shortcut *shortcut, const struct completion_query *query,
                             struct drd_error *e)
{
    allowance_cuts_clear();
    if (!read_held(c, run, wanted, e))
        return reading_end(c, false, wanted, e);
    return read_rest(c, run, wanted, shortcut, query, e);
}

bool conclusion_read_if_broken(struct conclusion *c, const struct conclusion_run *run, unsigned wanted,
                               struct drd_error *e)
{
    allowance_cuts_clear();
    const bool is_read = read_held(c, run, wanted, e);
    if (!is_read || !c->model->breaks)
        return reading_end(c, is_read, wanted, e);
    return read_rest(c, run, wanted, NULL, NULL, e);
}

void conclusion_add_proof(struct conclusion *c, struct proof *p)
{
    verdict_proof(&c->verdict, p);
    choose_cause(&c->verdict);
}

void verdict_fini(struct verdict *v)
{
    step_index_free(v->steps);
    v->steps = NULL;
    free(v->proof);
    v->proof = NULL;
    verdict_record_fini(v);
    for (size_t i = 0; i < v->others; i++)
        free(v->other[i].violation);
    free(v->possible);
    v->possible = NULL;
    free(v->other_violation);
    v->other_violation = NULL;
    free(v->other);
    v->other = NULL;
    v->others = 0;
    first_answer_free(v->first_answer);
    v->first_answer = NULL;
    checked_free(v->checked);
    v->checked = NULL;
    promise_free(v->promise);
    v->promise = NULL;
    free(v->refusals);
    v->refusals = NULL;
    free(v->exhaustion);
    v->exhaustion = NULL;
    states_free(v->states);
    v->states = NULL;
    clues_free(v->clues);
    v->clues = NULL;
    test_checks_free(v->tests);
    v->tests = NULL;
    stalls_free(v->stalls);
    v->stalls = NULL;
    last_steps_free(v->last_steps);
    v->last_steps = NULL;
    hangs_free(v->hangs);
    v->hangs = NULL;
    account_free(v->account);
    v->account = NULL;
    inside_free(v->inside);
    v->inside = NULL;
    autopsy_report_free(v->autopsy);
    v->autopsy = NULL;
    excerpts_fini(&v->excerpts);
}

void conclusion_fini(struct conclusion *c)
{
    verdict_fini(&c->verdict);
    failure_fini(&c->failure);
    raft_model_destroy(c->model);
    raft_progress_fini(&c->progress);
    roles_fini(&c->roles);
    incidents_free(c->incidents);
    observed_free(c->requests[0]);
    observed_free(c->requests[1]);
    if (c->latencies)
        latencies_fini(c->latencies);
    free(c->latencies);
    *c = (struct conclusion){0};
}
