#include "conclude/conclude.h"

#include <assert.h>

#include "account/account.h"
#include "account/holds.h"
#include "cause/cause.h"
#include "cause/decision.h"
#include "cause/inside.h"
#include "cause/safety.h"
#include "clients/checked.h"
#include "clues/clues.h"
#include "conclude/aliases.h"
#include "conclude/choice.h"
#include "conclude/client_gap.h"
#include "conclude/crash.h"
#include "conclude/failed_tests.h"
#include "conclude/pass.h"
#include "conclude/probing.h"
#include "conclude/reading.h"
#include "conclude/states.h"
#include "conclude/subject.h"
#include "hang/hang.h"
#include "promise/exhaustion.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "proof/proof.h"
#include "question/first_answer.h"
#include "replay/allowance.h"
#include "stall/stall.h"
#include "store/states_option.h"
#include "tracer/tracer.h"
#include "util/io_error.h"
#include "util/term.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/names.h"

static const struct conclusion_request for_status = {.purpose = FOR_STATUS};

/* ---- 1. gather ---- */

/* A replay finds the call with which a test failed. An explanation always needs it, so the model can wait for it. */
static void moment_gather_early(const struct conclusion *c, const struct run *run,
                                const struct conclusion_request *request)
{
    const struct moment_run failed = reading_failed_run(c, run);
    const bool may_be_familiar = request->effort && request->effort->is_familiar;
    if (request->purpose > FOR_STATUS && !may_be_familiar && !exhaustion_is_noted(run->store))
        moment_seek(&failed, &c->moment);
}

/* For the status alone, the test is replayed only if the kind or the fingerprint of its failure may depend on it. */
static bool moment_extend(const struct conclusion *c, const struct run *run, const struct conclusion_request *request)
{
    const struct moment_run failed = reading_failed_run(c, run);
    const bool has_other_crash = c->crashed && c->failure.items && c->crashed->number != c->failure.item[0].process;
    const bool has_cluster = c->progress.clusters && !c->verdict.has_inside_faults;
    const bool may_matter = has_cluster || has_other_crash || hangs_are_suspected(c);
    if (c->moment.awaits_replay && (request->purpose > FOR_STATUS || may_matter))
        return moment_seek(&failed, &c->moment);
    return c->asks_for_wait && moment_seek_wait(&failed, &c->moment);
}

/* No replay can change the kind or the fingerprint of a broken promise, and a search asks for nothing else. */
static bool is_settled(const struct conclusion *c, const struct conclusion_request *request)
{
    const bool is_named = c->verdict.promise && !c->verdict.is_service; /* see promise_rename */
    const bool is_for_search = request->effort && request->is_one_of_many;
    return is_for_search && (is_named || c->verdict.exhaustion);
}

/* Makes the next replay that the judgement so far calls for. False: there is none, or it added no fact. */
static bool facts_extend(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                         struct probing *probing)
{
    const struct conclusion_effort *effort = request->effort;
    if (is_settled(c, request) || c->verdict.exhaustion) /* A replay would need that memory again. */
        return false;
    const bool has_probed = probing->depth != PROBING_NEVER && probing_extend(c, run, probing);
    const bool has_facts = has_probed || crash_extend(c, run); /* Without its site, a new crash may seem familiar. */
    if (!effort || !effort->is_familiar)
        return moment_extend(c, run, request) || has_facts;
    if (has_facts)
        return true;
    c->is_familiar = effort->is_familiar(effort->context, c);
    return !c->is_familiar && moment_extend(c, run, request);
}

/* Continues after the first judgement, until the model has all facts. */
static bool replays_add(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                        struct drd_error *e)
{
    struct probing probing = {request->effort ? request->effort->probing : PROBING_FOR_READS,
                              .keeps_origins = !request->is_one_of_many};
    while (facts_extend(c, run, request, &probing)) {
        if (!reading_judge(c, run, request, e))
            return false;
    }
    return true;
}

static bool gather(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                   struct drd_error *e)
{
    if (!reading_begin(c, run, NULL, e))
        return false;
    moment_gather_early(c, run, request);
    return reading_judge(c, run, request, e) && replays_add(c, run, request, e);
}

/* ---- 2. check ---- */

/* Otherwise the waits of the nodes follow from the failure, or are known from an earlier run. */
static bool may_have_waits(const struct conclusion *c)
{
    return !c->is_familiar && !verdict_is_unplanned(&c->verdict) && !c->verdict.exhaustion;
}

static bool check(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                  struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    if (v->promise)
        v->promise->entry = lost_entry_read(c, run);
    if (v->promise && v->is_service)
        promise_rename(c, run);
    if (is_settled(c, request)) {
        c->has_all_aliases = true;
        failed_tests_conclude(c, run);
        pass_decide(c);
        return true;
    }

    if (may_have_waits(c) && !hangs_check(c, run, e))
        return false;
    if (!io_error_check(e))
        return false;
    choose_failure(c);
    probing_error_conclude(c);
    if (v->finding && conclusion_is_red(c)) /* They show which test a violation may have failed. */
        conclusion_tests(c, run);
    failed_tests_conclude(c, run);
    client_gap_correct(c, run->store);
    if (states_option_is_set(run->store)) {
        aliases_find(c, run); /* A difference would move the failure to verdict.other, with its aliases. */
        states_conclude(c, run, request->purpose >= FOR_STACKS);
        choose_failure(c);
    }
    pass_conclude(c, run, request->query ?: &(struct completion_query){"", SKIPS_UNPRINTED});
    return true;
}

/* ---- 3. explain ---- */

/* Entries that were on their way may still be committed just after a violation. */
static void recovery_find(struct conclusion *c, const struct run *run)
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

bool conclusion_chain_extend(struct conclusion *c, const struct run *run, struct drd_error *e)
{
    if (!inputs_add(&c->verdict.cause, run, e))
        return false;
    if (c->verdict.has_inside_faults)
        inside_conclude(c, run);
    else
        holds_chain_extend(c, run);
    return true;
}

/* These parts read only the recording, and several read all of it. */
static bool account_add(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                        struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    const struct account_options options = {.may_replay = request->purpose >= FOR_STACKS,
                                            .omits_passing_run = request->omits_passing_run,
                                            .is_exhaustive = request->is_exhaustive};
    if (!conclusion_chain_extend(c, run, e))
        return false;
    verdict_steps_read(v, run->store);
    v->account = account_make(c, run, &options);
    recovery_find(c, run);
    if (!verdict_is_unplanned(v))
        stalls_explain_end(c, run);
    v->clues = clues_find(c, run);
    promise_explain(c, run);
    v->failed_cluster = subject_cluster(c, run);
    return true;
}

/* `why` is NULL unless the answer has the lines of decisions. */
static bool details_add(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                        struct why *why, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    struct store *s = run->store;
    if (why)
        first_question_prepare(why, c);
    if (why && !verdict_source(v, s, why, e))
        return false;
    excerpts_load(&v->excerpts, s);

    const bool is_held = store_hold(s);
    const bool has_account = account_add(c, run, request, e);
    if ((is_held && !store_commit(s, e)) || !has_account)
        return false;
    verdict_proof(v, proof_read(s, v));
    if (why && v->other_violation && !verdict_source(v->other_violation, s, why, e))
        return false;
    first_answer_link_rule(c, run, why);
    choose_cause(v);
    if (why)
        first_answer_conclude(c, run, why);
    return true;
}

static bool explain(struct conclusion *c, const struct run *run, struct conclusion_request request, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    if (request.purpose < FOR_ACCOUNT) {
        verdict_proof(v, proof_read(run->store, v)); /* what drd explain --prove has kept in the run */
        return request.purpose == FOR_STATUS || !may_have_waits(c) || hangs_explain(c, run, WAITS_OF_NODES, e);
    }

    if (v->exhaustion) /* A replay would need that memory again. */
        request.purpose = FOR_ACCOUNT;
    const bool may_replay = request.purpose >= FOR_STACKS;
    if (may_replay)
        crash_explain(c, run);
    checked_conclude(c, run);
    client_gap_correct(c, run->store); /* The test may have checked its own history. */
    subject_separate(c, run);
    if (may_have_waits(c) && !hangs_explain(c, run, may_replay ? WAITS_OF_ALL : WAITS_OF_HANG, e))
        return false;
    if (!io_error_check(e))
        return false;

    /* The decision's place and the first answer share its graphs. */
    [[gnu::cleanup(why_fini)]] struct why why = decision_why(v, run->store);
    return details_add(c, run, &request, request.purpose == FOR_ANSWER ? &why : NULL, e);
}

/* ---- all ---- */

void conclusion_cuts_note(struct verdict *v)
{
    char cuts[ALLOWANCE_TEXT];
    allowance_cuts_text(cuts);
    if (*cuts)
        verdict_gap_set(v, GAP_ANSWER_CUT_SHORT, cuts);
}

/* A reader still gets a failure whose details are missing, and the error stays pending for the explanation. */
static bool reading_end(struct conclusion *c, bool is_read, const struct conclusion_request *request,
                        struct drd_error *e)
{
    const bool is_shown = request->purpose >= FOR_ACCOUNT && !request->is_one_of_many;
    conclusion_cuts_note(&c->verdict);
    if (is_read && tracer_interruption()) /* The analyses went on without their replays, which may hide any failure. */
        is_read = error_set(e, (enum drd_exit)(128 + tracer_interruption()), "interrupted");
    if (is_read && is_shown && c->kind < CONCLUSION_RULE)
        return true;
    if (io_error_check(e) && is_read)
        return true;
    conclusion_fini(c);
    return false;
}

bool conclusion_read(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                     struct drd_error *e)
{
    request = request ?: &for_status;
    allowance_cuts_clear();
    const bool was_hushed = progress_hush(request->is_one_of_many);

    bool is_read = gather(c, run, request, e) && check(c, run, request, e);
    const enum run_outcome outcome = c->verdict.outcome;
    const struct verdict_fingerprint fingerprint = c->verdict.fingerprint;
    is_read = is_read && explain(c, run, *request, e);
    assert(c->verdict.outcome == outcome && text_is(c->verdict.fingerprint.value, fingerprint.value));

    progress_hush(was_hushed);
    return reading_end(c, is_read, request, e);
}

bool conclusion_read_if_broken(struct conclusion *c, const struct run *run, struct drd_error *e)
{
    allowance_cuts_clear();
    bool is_read = reading_begin(c, run, NULL, e) && reading_judge(c, run, &for_status, e);
    if (is_read && c->model->breaks)
        is_read = replays_add(c, run, &for_status, e) && check(c, run, &for_status, e);
    return reading_end(c, is_read, &for_status, e);
}

bool conclusion_prepare(const struct run *run, struct drd_error *e)
{
    if (probing_may_extend(run)) {
        struct conclusion c;
        gather(&c, run, &for_status, NULL); /* The caller meets any damage itself. */
        conclusion_fini(&c);
    }
    return io_error_check(e);
}

void conclusion_add_proof(struct conclusion *c, struct proof *p)
{
    verdict_proof(&c->verdict, p);
    choose_cause(&c->verdict);
}
