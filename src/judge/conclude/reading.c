#include "conclude/reading.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "autopsy/report.h"
#include "cause/cause.h"
#include "cause/inside.h"
#include "cause/library.h"
#include "cause/safety.h"
#include "checks/checked.h"
#include "conclude/captured_lines.h"
#include "conclude/choice.h"
#include "conclude/pass.h"
#include "conclude/possible.h"
#include "conclude/probing.h"
#include "fingerprint/aliases.h"
#include "incident/incident.h"
#include "moment/ends.h"
#include "moment/last_steps.h"
#include "requests/latency.h"
#include "simulate/simulate.h"
#include "source/check_mark.h"
#include "steps/step_index.h"
#include "store/derived.h"
#include "store/live.h"
#include "store/redact.h"
#include "store/watch_setting.h"
#include "store/workload_index.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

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

static uint64_t end_of(const struct conclusion *c, const struct run *run)
{
    uint64_t end = c->progress.last;
    for (size_t i = 0; i < run->processes; i++) {
        if (run->process[i].end > end)
            end = run->process[i].end;
    }
    return end;
}

struct moment_run reading_failed_run(const struct conclusion *c, const struct run *run)
{
    return (struct moment_run){run, &c->failure};
}

static void moment_read(struct conclusion *c, const struct run *run)
{
    const struct moment_run failed = reading_failed_run(c, run);
    if (conclusion_is_red(c))
        c->moment = c->former.has_late_moment ? moment_of_message(&failed) : moment_load(&failed);
}

/* The recorders of a merged run have made their last cuts at different times. */
static uint64_t first_cut(const struct conclusion *c, const struct run *run)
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
static uint64_t progress_until(const struct conclusion *c, const struct run *run)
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
static bool needs_roles(const struct conclusion *c, const struct run *run)
{
    if (!store_has(run->store, STORE_STREAMS))
        return false;
    bool *member = memset(xmalloc(run->processes + 1), true, run->processes);
    const long crashed = ends_crash(&c->failure.endings, run->process, run->processes, member, conclusion_is_red(c));
    free(member);
    return c->failure.failed || crashed >= 0;
}

/* Servers without a test do not fail, and neither does a command whose cluster misses its time to recover. */
static bool may_stall_without_failure(const struct conclusion *c, const struct run *run)
{
    const bool is_merged = run->processes && run->process[run->processes - 1].host;
    return is_merged || c->failure.stop == STOP_SERVERS || store_fact(run->store, LIVE_COPY_FACT, NULL, 0) ||
           store_fact(run->store, SIMULATE_RECOVERY_FACT, NULL, 0);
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
static void state_read(struct conclusion *c, const struct run *run)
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

/* The model, and the verdict that follows from it. What an explanation will need is collected in the same pass. */
static bool read_model(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                       struct drd_error *e)
{
    const bool is_explained = request->purpose >= FOR_ACCOUNT;
    struct protocol_unread unread = {0};
    struct evidence_counter counter = {0};
    struct raft_observer observer[OBSERVERS_MOST];
    struct raft_reading reading = {run, observer, .unread = &unread};
    reading.skip_deliveries = c->former.skips_deliveries;
    observer[reading.observers++] = evidence_observer(&counter);
    c->progress.until = progress_until(c, run);
    observer[reading.observers++] = raft_progress_observer(&c->progress);
    if (is_explained && conclusion_is_red(c)) {
        c->latencies = reading.latencies = xmalloc(sizeof *c->latencies);
        *c->latencies = (struct latencies){.end = end_of(c, run), .until = c->progress.until};
    }
    struct last_steps *last_steps = NULL;
    const bool has_roles = is_explained && needs_roles(c, run);
    if (has_roles)
        observer[reading.observers++] = roles_observer(&c->roles);
    if (has_roles || (is_explained && may_stall_without_failure(c, run))) {
        last_steps = last_steps_create(c->progress.until, &c->moment);
        observer[reading.observers++] = last_steps_observer(last_steps);
    }
    /* The explanation of a run that passed seldom names a step. */
    const bool expects_steps = request->expects_steps || (is_explained && c->failure.failed);
    struct step_index *steps = expects_steps ? step_index_create() : NULL;
    if (steps)
        observer[reading.observers++] = step_index_observer(steps);
    if (request->observer)
        observer[reading.observers++] = *request->observer;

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
static bool autopsy_judge(struct conclusion *c, const struct run *run, struct drd_error *e)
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

static bool judgement_read(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                           struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    moment_read(c, run);
    if (!read_model(c, run, request, e) || !missing_read(run->store, &v->record.missing, e) ||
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
    conclusion_judge(c, run, request->purpose >= FOR_ACCOUNT);
    possible_conclude(c, run);
    return true;
}

/* Ends what store_hold began. An error of the reading has precedence. */
static bool hold_end(struct store *s, bool is_held, bool is_read, struct drd_error *e)
{
    const bool is_released = !is_held || store_commit(s, is_read ? e : NULL);
    return is_read && is_released;
}

bool reading_begin(struct conclusion *c, const struct run *run, const struct former_reading *former,
                   struct drd_error *e)
{
    struct store *s = run->store;
    struct failure *f = &c->failure;
    *c = (struct conclusion){.former = former ? *former : (struct former_reading){}};
    const bool is_held = store_hold(s);
    c->exit_status = exit_status(s);
    world_end_read(c, s);
    if (c->exit_status) /* one pass is enough for most runs that passed */
        store_reads_again(s);
    const bool is_read = failure_read_by(f, run, c->former.failure, e);
    const bool has_marks = is_read && !(c->former.failure & ~(unsigned)FAILURE_OLD_ENDS);
    const bool has_new_marks = has_marks && check_marks_read(f, run);
    if (!hold_end(s, is_held, is_read, e))
        return false;

    if (f->workload.broken || workload_is_unchecked(&f->workload))
        *c->world_end = '\0'; /* The workload's word counts, and not how the simulation ended. */
    if (has_new_marks)        /* A search keeps runs, and their source may be edited later. */
        check_marks_store(f, s);
    moment_read(c, run);
    return true;
}

bool reading_judge(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                   struct drd_error *e)
{
    assert(!c->verdict.exhaustion); /* It has added an item to the failure. */
    conclusion_forget_judgement(c);
    const bool is_held = store_hold(run->store);
    const bool is_read = judgement_read(c, run, request, e);
    if (!hold_end(run->store, is_held, is_read, e))
        return false;

    pass_decide(c);
    const char *roles = c->failure.go_roles;
    const bool has_new_roles = roles && *roles && !c->failure.former;
    if (has_new_roles && text_is(c->state, "complete"))
        derived_fact_store(run->store, FAILURE_GO_ROLES_FACT, roles);
    return true;
}
