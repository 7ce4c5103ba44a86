/* Fills the first screen: the cause and the failure that the conclusion chose, and what the user should type next. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "account/account.h"
#include "account/diagnosis.h"
#include "answer/answer.h"
#include "cause/cause.h"
#include "conclude/conclude.h"
#include "conclude/reproduce.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "promise/refusal.h"
#include "screen/diagnostic.h"
#include "screen/parts.h"
#include "sections/tests.h"
#include "stall/stall.h"
#include "util/text.h"
#include "reasons/member_ids.h"
#include "verdict/names.h"
#include "verdict/verdict.h"
#include "checks/checked.h"

static void replay_add(struct diagnostic *d, const struct verdict *v, const char *run)
{
    char event[sizeof d->stop_event * 4];
    const char *stop = *d->stop_event ? d->stop_event : reproduce_event(v);
    if (!*stop)
        return;
    diagnostic_command(d, d->stop_label ? d->stop_label : "stop at the failure", "drd replay %s --until %s --gdb", run,
                       text_shell_word(stop, event, sizeof event));
    d->command[d->commands - 1].is_stop = true;
}

static bool has_state_lead(const struct verdict *v)
{
    return v->states && v->states->count && !v->states->is_verdict;
}

static void comparison_add(struct diagnostic *d, const char *run)
{
    diagnostic_command(d, "compare the data", "drd explain --states %s", run);
}

/* The one command that is most likely to find a cause. */
static void search_add(struct diagnostic *d, const struct explanation *x, const char *run, bool replays)
{
    const struct verdict *v = x->verdict;
    const bool can_shrink = replays && !x->lacks_directory;
    const struct account *a = v->account;
    const struct verdict *violation = verdict_violation(v);
    char passing[PATH_MAX];
    const bool was_searched = a->diagnosis && a->diagnosis->is_complete;
    const bool needs_search = a->failed && !was_searched && !unseen_logs_need_state(d, v);
    if (v->promise && can_shrink && !v->promise->is_reduced)
        diagnostic_command(d, "find the needed faults", "drd shrink %s", run);
    else if (v->promise)
        diagnostic_command(d, "see the whole run", "drd report %s", run);
    else if (violation && violation->finding->index)
        diagnostic_command(d, "follow the entry", "drd blame %s %" PRIu64, run, violation->finding->index);
    else if (has_state_lead(v) && replays)
        comparison_add(d, run);
    else if (a->passing.is_before && *a->passing.text)
        diagnostic_command(d, "compare with a pass", "drd diff %s %s",
                           text_shell_word(a->passing.run, passing, sizeof passing), run);
    else if (can_shrink && needs_search)
        diagnostic_command(d, "search for the cause", "drd shrink %s", run);
    else
        diagnostic_command(d, "see the whole run", "drd report %s", run);
}

/* The step of a broken rule comes before the crash that followed it. */
static void step_add(struct diagnostic *d, const char *run)
{
    const struct diagnostic_fact *best = NULL;
    for (const struct diagnostic_fact *f = d->fact; f < d->fact + d->facts; f++) {
        if (f->kind != FACT_STEP)
            continue;
        if (!best || (!*best->mark && f->need >= best->need))
            best = f;
    }
    if (!best)
        return;

    char step[PATH_MAX], word[PATH_MAX];
    snprintf(step, sizeof step, "%s@%s", run, best->name);
    diagnostic_command(d, "see the step", "drd show %s", text_shell_word(step, word, sizeof word));
    d->offers_step = true;
}

/* Whether the test's own failure stands below a violation. */
static bool has_failure_below(const struct verdict *v)
{
    const enum claim_kind cause = claims_cause_kind(&v->claims);
    const bool has_failed_test = failure_has_message(v) && !v->promise && !v->inside;
    return has_failed_test && (cause == CLAIM_VIOLATION || cause == CLAIM_DIFFERENCE);
}

static void commands_add(struct diagnostic *d, const struct explanation *x, bool replays)
{
    const struct verdict *v = x->verdict;
    char run[PATH_MAX];
    text_shell_word(x->run, run, sizeof run);
    const struct lost_entry *lost = v->promise ? v->promise->entry : NULL;
    if (replays && first_answer_is_offered(d, v))
        diagnostic_command(d, "ask why", "drd why %s", run);
    else if (lost && lost->first)
        diagnostic_command(d, "follow the entry", "drd blame %s %" PRIu64, run, lost->entry.index);
    if (replays && v->can_follow_failure && has_failure_below(v))
        diagnostic_command(d, "ask why it failed", "drd why %s --failure", run);
    if (d->evidence == CLAIM_POSSIBLE || !replays)
        search_add(d, x, run, replays);
    const struct diagnosis *found = v->account->diagnosis;
    const bool is_in_java = found && found->delay[0].sleeps; /* gdb would show only the JVM's own frames. */
    if (replays && !is_in_java && !(d->stop_label && verdict_is_in_script(verdict_violation(v) ?: v)))
        replay_add(d, v, run);
    const bool can_verify = replays && !x->lacks_command;
    if (d->evidence != CLAIM_POSSIBLE && can_verify && !d->is_warning)
        diagnostic_command(d, "after your fix", "drd verify %s", run);
    if (!d->commands)
        diagnostic_command(d, "see the whole run", "drd report %s", run);
    step_add(d, x->run);
}

static void missing_describe(struct diagnostic *d, const struct verdict *v)
{
    for (size_t i = 0; i < v->record.missing.count; i++) {
        char text[DIAGNOSTIC_TEXT];
        if (!*v->record.missing.item[i].node || v->record.missing.item[i].reason == SPOOL_REASON_UNHANDLED)
            continue;
        missing_text(&v->record.missing.item[i], text, sizeof text);
        diagnostic_note(d, NOTE_DETAIL, "%s", text);
        return;
    }
}

/*
 * A finding is only as right as the probe file, and the user may not know that DRD has used this one. A full screen
 * keeps only its first note, so the note of a guess has the legend too.
 */
void diagnostic_add_probes(struct diagnostic *d, const struct verdict *v, const char *name, bool probes_matter)
{
    if (probes_matter && verdict_is_guessed(v)) {
        char run[PATH_MAX];
        diagnostic_note(d, NOTE_DETAIL, "DRD guessed the fields of %s (see drd probe --guess %s)%s%s",
                        v->record.guessed, text_shell_word(name, run, sizeof run), *v->numbers_legend ? "; " : "",
                        v->numbers_legend);
        return;
    }
    if (*v->numbers_legend)
        diagnostic_note(d, NOTE_DETAIL, "%s", v->numbers_legend);
    if (probes_matter && v->record.probes == PROBES_OWN_COPY)
        diagnostic_note(d, NOTE_DETAIL, "DRD used the run's copy of drd.probes; --no-probes leaves it out");
}

/* The error message may know a member only by its id. */
static void ids_describe(struct diagnostic *d, const struct verdict *v)
{
    struct reasons ids;
    reasons_init(&ids, v->process, v->processes, 0);
    if (v->model && v->account->item)
        member_ids_add(&ids, v->model, v->account->item->message);
    for (const struct reason *r = ids.item; r < ids.item + ids.count; r++)
        diagnostic_note(d, NOTE_DETAIL, "%s is %s", r->text, verdict_short_name(v, r->node));
    reasons_fini(&ids);
}

/* NULL if DRD has read the messages. */
static const char *unread_words(const struct verdict *v)
{
    if (v->model->messages)
        return NULL;
    return v->model->nodes ? "read no Raft messages in this run" : "read no Raft in this run";
}

static void no_cause_describe(struct diagnostic *d, const struct verdict *v)
{
    const char *beyond = d->places && diagnostic_is_crash(v) ? " beyond this line" : "";
    if (unread_words(v))
        diagnostic_note(d, NOTE_HARM, "DRD found no cause%s. It %s.", beyond, unread_words(v));
    else
        diagnostic_note(d, NOTE_HARM, "DRD found no cause%s.", beyond);
}

static bool seems_to_have_raft(const struct verdict *v)
{
    return verdict_gap(v, GAP_LIBRARY) || verdict_gap(v, GAP_UNREAD_NODES) || verdict_problem(v);
}

/* Each defect of the run that is not the subject gets one line. */
void diagnostic_add_asides(struct diagnostic *d, const struct verdict *v)
{
    const enum claim_kind cause = claims_cause_kind(&v->claims);
    const bool is_rule_alone = !v->finding || cause_is_only_possible(&v->cause, v->finding);
    threads_aside(d, v);
    if (v->possible)
        possible_aside(d, v);
    if (v->finding && !verdict_is_about_finding(v))
        violation_aside(d, v);
    else if (v->cause.rule_break && is_rule_alone && cause != CLAIM_RULE)
        rule_aside(d, v);
    if (v->states && v->states->count && cause != CLAIM_DIFFERENCE)
        difference_aside(d, v);
    if (v->hangs && v->hangs->deadlock && cause != CLAIM_DEADLOCK)
        deadlock_aside(d, v);
    if (v->account->death.process && cause != CLAIM_DEATH)
        death_aside(d, v);
}

/* NULL if the screen is about no violation and no rule. */
static const struct cluster_use *subject_use(const struct verdict *v)
{
    const struct verdict *violation = verdict_violation(v);
    if (violation)
        return &v->tests->use[violation->finding->cluster];
    return verdict_is_about_rule(v) ? &v->tests->use[v->cause.rule_break->cluster] : NULL;
}

static void suite_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct test_checks *all = v->tests;
    if (!test_checks_are_several(all))
        return;

    const struct failure_item *item = v->account->item;
    const struct cluster_use *use = subject_use(v);
    const struct suite_test *t = use ? use->test : test_checks_find(all, item);
    if (use && use->last != t)
        diagnostic_note(d, NOTE_HARM, "This cluster ran from the test \"%s\" to \"%s\".", t->name, use->last->name);
    else if (t && !(item && failure_same_test(t->name, item->test)))
        diagnostic_note(d, NOTE_HARM, "The test is \"%s\", which %s.", t->name, test_result_words(t));
    if (all->red_units > (t && suite_test_is_red(t)))
        diagnostic_note(d, NOTE_ASIDE, "%zu of %zu tests failed (see TESTS)", all->red_units,
                        all->units + all->suite.unnamed);
}

static void refusals_describe(struct diagnostic *d, const struct verdict *v)
{
    for (size_t i = 0; v->refusals && i < v->refusals->count; i++)
        diagnostic_note(d, NOTE_DETAIL, "%s stopped after a fault had damaged its files, which is no crash",
                        v->refusals->process[i]->node);
}

static void claim_describe(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    const struct describer *describer = describer_of(claim->kind);
    assert(describer->screen);
    if (*claim->stop)
        text_copy(claim->stop, d->stop_event, sizeof d->stop_event);
    describer->screen(d, x, claim);
}

/* `cause` may be NULL. */
static void cause_describe(struct diagnostic *d, const struct explanation *x, const struct claim *cause)
{
    if (!cause || describer_of(cause->kind)->may_need_delays)
        diagnostic_add_delays(d, x->verdict);
    if (cause)
        claim_describe(d, x, cause);

    /* A cause whose reasons are mere context gives no title. */
    const struct claim *missed = claims_find(&x->verdict->claims, CLAIM_EXIT);
    if (!*d->title && missed)
        claim_describe(d, x, missed);
}

static bool ends_in_stall(const struct verdict *v)
{
    const bool has_stall = v->stalls && v->stalls->count && !v->stalls->is_brief;
    return has_stall && v->stalls->item->period.is_open && v->stalls->item->period.kind != STALL_SIMULATION;
}

static void failure_describe(struct diagnostic *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const struct describer *describer = describer_of(v->claims.failure);
    const bool has_stalled = verdict_has_stalled(v);
    const bool leads_with_answer = has_stalled && *d->title;
    if (leads_with_answer)
        first_answer_describe(d, v);
    const size_t first_place = d->places;
    if (describer->failure)
        describer->failure(d, x);
    else
        diagnostic_add_failure(d, x);
    if (!leads_with_answer)
        first_answer_describe(d, v);
    if (v->promise && !v->promise->is_about_progress && !has_stalled) { /* The rest is long after the harm. */
        if (!diagnostic_fact_count(d, FACT_WRITE))
            diagnostic_add_cluster(d, v);
        return;
    }
    if (v->claims.failure == CLAIM_CRASH && ends_in_stall(v) && !claims_cause(&v->claims))
        diagnostic_add_outage(d, v);
    ids_describe(d, v);
    const struct diagnosis *found = v->account->diagnosis;
    if (found && *found->second.place)
        diagnostic_note(d, NOTE_HARM, "A second check is flaky too, at %s: %s", found->second.place,
                        found->second.message);
    const bool has_cause_of_some_kind = v->promise || diagnostic_is_at_crash(d, v); /* its faults, or its line */
    const bool lacks_cause = d->evidence == CLAIM_POSSIBLE && !verdict_violation(v) && !states_are_verdict(v);
    if (lacks_cause && !has_cause_of_some_kind)
        no_cause_describe(d, v);
    else if (!has_cause_of_some_kind && unread_words(v) && seems_to_have_raft(v))
        diagnostic_note(d, NOTE_DETAIL, "DRD %s", unread_words(v));
    if (has_stalled)
        diagnostic_add_stall(d, x, first_place);
    else if (!v->checked) /* The screen has the clients' operations instead. */
        diagnostic_add_facts(d, x);
    if (d->evidence == CLAIM_POSSIBLE)
        diagnostic_add_exit_files(d, x);
}

bool diagnostic_make(struct diagnostic *d, const struct explanation *x, bool replays)
{
    const struct verdict *v = x->verdict;
    const struct claim *cause = claims_cause(&v->claims);
    const bool has_subject = cause || x->account->failed;
    memset(d, 0, sizeof *d);
    if (v->autopsy || !has_subject) {
        const struct describer *describer = describer_of(verdict_kind(v));
        (describer->title ? describer : &healthy_describer)->title(v, d->title);
        return false;
    }

    char lowered[LOWERED_TEXT];
    if (v->lowered.result == LOWERING_DONE) /* A full screen keeps its first note longest. */
        diagnostic_note(d, NOTE_DETAIL, "%s", lowered_text(&v->lowered, lowered));
    if (verdict_gap(v, GAP_LINE_WARNING))
        diagnostic_note(d, NOTE_DETAIL, "DRD could not use all of the printed state: see NOTE below");
    if (verdict_gap(v, GAP_ANSWER_CUT_SHORT))
        diagnostic_note(d, NOTE_DETAIL, "%s", verdict_gap(v, GAP_ANSWER_CUT_SHORT));
    if (*v->excerpts.doubt)
        diagnostic_note(d, NOTE_DETAIL, "%s", v->excerpts.doubt);
    diagnostic_add_probes(d, v, x->run, v->finding || v->cause.rule_break || checked_saw_no_log(v));
    missing_describe(d, v);
    cause_describe(d, x, cause);
    if (!cause || !describer_of(cause->kind)->fills_screen)
        failure_describe(d, x);

    suite_describe(d, v);
    if (v->checked)
        operation_rows_add(d, v);
    diagnostic_add_unseen_logs(d, v);
    diagnostic_add_actions(d, v);
    diagnostic_add_asides(d, v);
    refusals_describe(d, v);
    char legend[DIAGNOSTIC_COLUMNS - sizeof "note:"];
    if (d->names_nodes && !d->facts && verdict_names_legend(v, legend, sizeof legend))
        diagnostic_note(d, NOTE_DETAIL, "%s", legend);
    commands_add(d, x, replays);
    diagnostic_drop_repeats(d);
    diagnostic_fit(d);
    return true;
}

bool diagnostic_make_addition(struct diagnostic *d, const struct explanation *x, bool replays, bool was_cut_short)
{
    const struct verdict *v = x->verdict;
    char run[PATH_MAX];
    memset(d, 0, sizeof *d);
    if (has_state_lead(v))
        difference_aside(d, v);
    if (has_state_lead(v) && replays)
        comparison_add(d, text_shell_word(x->run, run, sizeof run));
    if (verdict_gap(v, GAP_ANSWER_CUT_SHORT) && !was_cut_short)
        diagnostic_note(d, NOTE_DETAIL, "%s", verdict_gap(v, GAP_ANSWER_CUT_SHORT));
    return d->notes != 0;
}

bool diagnostic_read(struct diagnostic *d, const char *path, const char *name)
{
    RUN_SCOPED *run = run_open(path, NULL);
    struct conclusion c;
    struct explanation x;
    bool is_made = false;
    if (run && explanation_read(&x, &c, run, &(struct conclusion_request){.purpose = FOR_ANSWER}, NULL)) {
        x.run = name;
        is_made = diagnostic_make(d, &x, reproduce_is_possible(&c.verdict, run->store, NULL));
        explanation_fini(&x);
        conclusion_fini(&c);
    }
    if (!is_made)
        memset(d, 0, sizeof *d);
    return is_made;
}
