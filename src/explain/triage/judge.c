/* What one run is. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "account/account.h"
#include "cause/cause.h"
#include "cause/safety.h"
#include "checks/checked.h"
#include "conclude/aliases.h"
#include "conclude/conclude.h"
#include "conclude/failed_tests.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "fingerprint/aliases.h"
#include "hang/hang.h"
#include "moment/ends.h"
#include "promise/promise.h"
#include "proof/proof.h"
#include "simulate/simulate.h"
#include "store/commit.h"
#include "store/passed.h"
#include "store/store.h"
#include "triage/known.h"
#include "triage/triage.h"
#include "util/io_error.h"
#include "util/text.h"
#include "verdict/grade_words.h"
#include "verdict/names.h"

const struct triage_kind_row triage_kinds[TRIAGE_KINDS] = {
    [TRIAGE_VIOLATION] = {"violation", "Raft violated", true},
    [TRIAGE_CRASH] = {"crash", "a node crashed", true},
    [TRIAGE_HANG] = {"hang", "hang", true},
    [TRIAGE_CHECK] = {"check", "the test failed", true},
    [TRIAGE_FAULT_RULE] = {"fault_rule", "a rule broken under faults", true},
    [TRIAGE_POSSIBLE] = {"possible", "a possible violation", false},
    [TRIAGE_RULE] = {"rule", "a rule broken, the test passed", false},
    [TRIAGE_BROKEN] = {"broken", "not judged", false},
    [TRIAGE_HEALTHY] = {"healthy", "healthy", false},
};

enum run_outcome run_outcome_of(enum triage_kind kind)
{
    if (triage_kinds[kind].failure)
        return RUN_FAILED;
    return kind == TRIAGE_HEALTHY || kind == TRIAGE_RULE ? RUN_PASSED : RUN_UNCHECKED;
}

size_t run_outcome_count(const size_t count[TRIAGE_KINDS], enum run_outcome outcome)
{
    size_t sum = 0;
    for (enum triage_kind kind = 0; kind < TRIAGE_KINDS; kind++)
        sum += run_outcome_of(kind) == outcome ? count[kind] : 0;
    return sum;
}

#define ALSO_MORE 32 /* room for "and 120 more" */

_Static_assert(TRIAGE_FAILURES == FAILURE_ITEMS + 2, "the run's own failure, each test, and those that are not listed");

/* A run while it is judged. */
struct judged {
    const struct run *run;
    struct conclusion *conclusion;
    const struct failure_item *item; /* the message of the failure in `out`; NULL: it has none */
    struct triage_result *out;
    const struct triage_watch *watcher; /* NULL: none */
    bool is_brief;                      /* The result needs no aliases. */
};

static void broken(struct triage_result *out, const char *why)
{
    out->kind = TRIAGE_BROKEN;
    snprintf(out->title, sizeof out->title, "%s", triage_kinds[TRIAGE_BROKEN].title);
    snprintf(out->note, sizeof out->note, "%s", why);
}

/* "PATH: what" without the path, which stands beside it. */
static void broken_by(struct triage_result *out, const char *path, const struct drd_error *e)
{
    const char *rest = text_after(e->message, path);
    broken(out, rest && text_starts(rest, ": ") ? rest + strlen(": ") : e->message);
}

/* Replaces what was found so far. A pending I/O error is the real cause of `e`. */
static void unreadable(struct triage_result *out, const char *path, struct drd_error *e)
{
    struct stat st;
    io_error_check(e);
    *out->fingerprint = *out->word = '\0';
    out->bytes = stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
    out->has_error = true;
    out->completion = COMPLETION_ASSUMED;
    broken_by(out, path, e);
}

static void read_facts(struct judged *j)
{
    struct triage_result *out = j->out;
    store_fact(j->run->store, "command", out->command, sizeof out->command);
    store_fact(j->run->store, "started", out->started, sizeof out->started);
    out->is_sample = passed_is_sample(j->run->store);
    out->is_overcharged = store_fact(j->run->store, SIMULATE_CHARGED_FACT, NULL, 0);
    for (size_t i = 0; i < j->run->processes; i++)
        out->events += j->run->process[i].events;
    commit_of_run(j->run->store, out->commit);
}

static void rule_tell(struct judged *j)
{
    const struct conclusion *c = j->conclusion;
    bool is_check = c->kind == CONCLUSION_CHECK || c->kind == CONCLUSION_HANG;
    const struct raft_break *b = is_check ? cause_rule(c->model, c->kind == CONCLUSION_CHECK) : c->verdict.cause.rule_break;
    if (b)
        verdict_event(&c->verdict, &b->at, j->out->rule_event, sizeof j->out->rule_event);
}

static void fingerprint_take_over(struct triage_result *out, const struct verdict_fingerprint *f)
{
    snprintf(out->fingerprint, sizeof out->fingerprint, "%d:%s", f->algorithm, f->value);
    text_copy(f->text, out->fingerprint_text, sizeof out->fingerprint_text);
    if (*f->second)
        snprintf(out->second, sizeof out->second, "%d:%s", f->algorithm, f->second);
    if (*f->symptom)
        snprintf(out->symptom, sizeof out->symptom, "%d:%s", f->algorithm, f->symptom);
}

static void fingerprint_tell(struct judged *j, const struct run *run)
{
    const struct verdict_fingerprint *f = &j->conclusion->verdict.fingerprint;
    struct verdict_fingerprint before;
    struct conclusion unprobed;
    struct triage_result *out = j->out;
    if (!f->algorithm)
        return;
    fingerprint_take_over(out, f);
    if (j->is_brief)
        return;

    aliases_find(j->conclusion, run);
    const bool is_difference = states_are_verdict(&j->conclusion->verdict); /* It has had no other name. */
    const bool is_probed = !is_difference && aliases_read_unprobed(&unprobed, j->conclusion, run);
    out->needs_probes = is_probed && !unprobed.verdict.fingerprint.algorithm;
    snprintf(out->aliases, sizeof out->aliases, "%s", j->conclusion->aliases);
    text_copy(j->conclusion->weak_aliases, out->weak_aliases, sizeof out->weak_aliases);
    if (!is_difference && !out->is_promise && !j->conclusion->verdict.exhaustion && fingerprint_before(is_probed ? &unprobed : j->conclusion, run, &before))
        snprintf(out->before, sizeof out->before, "%d:%s", before.algorithm, before.value);
    if (is_probed)
        conclusion_fini(&unprobed);
}

static void stop_take(struct triage_result *out, const struct summary *s)
{
    snprintf(out->node, sizeof out->node, "%s", s->node);
    snprintf(out->event, sizeof out->event, "%s", s->event);
}

static void summary_take(struct triage_result *out, const struct summary *s)
{
    snprintf(out->word, sizeof out->word, "%s", s->word);
    snprintf(out->title, sizeof out->title, "%s", s->title);
    snprintf(out->story, sizeof out->story, "%s", s->story);
    snprintf(out->cause, sizeof out->cause, "%s", s->cause);
    snprintf(out->reference, sizeof out->reference, "%s", s->reference);
    stop_take(out, s);
}

static void tell_failure(struct judged *j, const struct run *run)
{
    const struct verdict *v = &j->conclusion->verdict;
    struct triage_result *out = j->out;
    struct summary summary = {0};
    describer_of(v->claims.failure)->summary(&summary, j->conclusion, run);
    summary_take(out, &summary);

    out->is_autopsy = v->claims.failure == CLAIM_AUTOPSY;
    out->is_deadlock = v->claims.failure == CLAIM_DEADLOCK;
    out->is_promise = v->claims.failure == CLAIM_PROMISE;
    if (out->is_promise) {
        out->is_named_by_cause = v->is_service;
        out->is_loss = *v->promise->line->data;
        out->is_documented = v->promise->is_documented;
    }
}

/* The others that failed in this run: what they have in common, or not, is for people to see. */
static void tell_also(struct judged *j)
{
    const struct conclusion *c = j->conclusion;
    const struct failure_item *told = j->item;
    struct triage_result *out = j->out;
    if (told && told->line)
        snprintf(out->place, sizeof out->place, "%.255s:%u", told->file, told->line);
    text_copy(told ? told->message : "", out->message, sizeof out->message);
    out->is_data_race = told && told->race;
    const bool has_source = (told && (told->mark || told->statement.shape)) || c->crash_site.statement.shape;
    out->is_by_source = has_source && (out->kind == TRIAGE_CHECK || out->kind == TRIAGE_CRASH);
    uint64_t more = c->failure.more;
    for (size_t i = 0; i < c->failure.items; i++) {
        const struct failure_item *item = &c->failure.item[i];
        const size_t used = strlen(out->also), room = sizeof out->also - used;
        char line[600];
        if (item == told || !item->test[0])
            continue;
        account_item(item, line, sizeof line);
        if (strlen(line) + ALSO_MORE < room)
            snprintf(out->also + used, room, "%s%s", used ? "\n" : "", line);
        else
            more++;
    }
    if (more && *out->also)
        text_appendf(out->also, sizeof out->also, "\nand %" PRIu64 " more", more);
}

static void tell_waiting_test(const struct hangs *all, struct triage_result *out)
{
    out->is_cut_off = all && all->is_cut_off;
    const struct waiter *w = out->is_cut_off ? hangs_test(all) : NULL;
    if (!w)
        return;

    const struct replay_frame *f = &w->frame[waiter_own_frame(w)];
    const bool polls = w->is_timed || w->kind == WAIT_SLEEP || w->kind == WAIT_RUNS;
    if (polls || !f->line)
        text_copy(f->function, out->waits_at, sizeof out->waits_at);
    else
        snprintf(out->waits_at, sizeof out->waits_at, "%.255s:%u", text_base_name(f->file), f->line);
}

/* `watcher` may be NULL. */
static struct completion_query query_of(const struct triage_watch *watcher)
{
    if (watcher && watcher->question.test)
        return (struct completion_query){watcher->question.test, SKIPS_ALL};
    return (struct completion_query){"", watcher ? watcher->skips : SKIPS_UNPRINTED};
}

static enum completion completion_of(const struct judged *j, const struct run *run)
{
    const struct completion_query q = query_of(j->watcher);
    return completion_read(j->conclusion, run, &q);
}

static void record_tell(struct judged *j)
{
    const struct verdict *v = &j->conclusion->verdict;
    const struct gap *open = gaps_find_effect(&v->record.gaps, EFFECT_OPENS);
    size_t members = 0;
    j->out->judged = v->status != VERDICT_UNKNOWN;
    j->out->raft_seen = checked_seen(v);
    j->out->completion = v->record.completion;
    j->out->has_error = verdict_has_error(v);
    j->out->has_lost_source = verdict_has_lost_source(v);
    text_copy(open ? open->text : "", j->out->note, sizeof j->out->note);
    for (size_t i = 0; i < v->model->nodes; i++) {
        members += verdict_member(v, i);
        j->out->nodes += v->model->node[i].speaks;
    }
    const bool has_one_gap = gaps_count_effect(&v->record.gaps, EFFECT_OPENS) == 1;
    j->out->idle = has_one_gap && open->kind == GAP_NOTHING_COMPARED && !v->finding && members > 1;
}

static bool has_rule_as_cause(const struct judged *j)
{
    return *j->out->cause && j->conclusion->kind != CONCLUSION_HANG && j->conclusion->kind != CONCLUSION_CHECK;
}

static void classes_tell(struct judged *j)
{
    _Static_assert(RAFT_CLASS_COUNT <= 64, "a bit for each class");
    const struct raft_model *m = j->conclusion->model;
    const struct raft_break *cause = j->conclusion->verdict.cause.rule_break;
    if (!triage_is_of_raft(j->out->kind))
        return;
    j->out->raft_seen.causes = cause ? UINT64_C(1) << cause->class : 0;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (raft_break_grade(m, b) == GRADE_SEEN && !b->is_latent)
            j->out->raft_seen.others |= UINT64_C(1) << b->class;
    }
}

static void locate(struct judged *j)
{
    const struct raft_break *b = j->conclusion->verdict.cause.rule_break;
    struct triage_result *out = j->out;
    out->located = true;
    verdict_steps_read(&j->conclusion->verdict, j->run->store);
    if (!b || !has_rule_as_cause(j) || !verdict_source(&j->conclusion->verdict, j->run->store, NULL, NULL) || !j->conclusion->verdict.frames)
        return;
    struct raft_witness at;
    if (verdict_stop(&j->conclusion->verdict, &at)) { /* where that line is, not where the node was told */
        struct summary located;
        summary_stop_at(&located, &j->conclusion->verdict, &at);
        stop_take(out, &located);
    }
    const struct replay_frame *f = &j->conclusion->verdict.frame[verdict_frame_first(&j->conclusion->verdict)];
    if (!*f->function || !verdict_has_place(&j->conclusion->verdict))
        return;
    if (f->line)
        snprintf(out->location, sizeof out->location, "%s  %.100s:%u", f->function, text_base_name(f->file), f->line);
    else
        snprintf(out->location, sizeof out->location, "%s", f->function);
}

static void tell_proof(struct judged *j)
{
    const struct proof *p = has_rule_as_cause(j) ? j->conclusion->verdict.proof : NULL;
    char words[2 * PROOF_WORDS];
    if (!p)
        return;
    proof_words(p, words, sizeof words);
    snprintf(j->out->proof, sizeof j->out->proof, "%s%s", p->state == PROOF_PROVED ? "proved: " : "", words);
}

static void names_shorten(const struct short_names *names, const char *text, char *out, size_t size)
{
    char *shortened = short_names_apply(names, text);
    text_copy(shortened, out, size);
    free(shortened);
}

/* The headline of a violation may name events. */
static void story_name_steps(const struct verdict *v, struct triage_result *out)
{
    char *headline = verdict_headline_text(v, v->finding);
    char *shown = verdict_short_headline(v, v->finding);
    if (text_is(headline, out->story))
        names_shorten(&v->model->short_names, shown, out->shown.story, sizeof out->shown.story);
    free(headline);
    free(shown);
}

static void tell_shown(struct judged *j)
{
    const struct verdict *v = &j->conclusion->verdict;
    const struct short_names *names = &v->model->short_names;
    struct triage_result *out = j->out;
    names_shorten(names, out->story, out->shown.story, sizeof out->shown.story);
    names_shorten(names, out->cause, out->shown.cause, sizeof out->shown.cause);
    names_shorten(names, out->event, out->shown.event, sizeof out->shown.event);
    if (v->finding && v->steps)
        story_name_steps(v, out);

    struct raft_witness at;
    char stop[sizeof out->event];
    if (!verdict_stop(v, &at))
        return;
    verdict_event(v, &at, stop, sizeof stop);
    if (text_is(stop, out->event))
        verdict_stop_event(v, &at, out->shown.event, sizeof out->shown.event);
}

static void judge(struct judged *j, const struct run *run, bool where)
{
    static const enum triage_kind kinds[] = {
        [CONCLUSION_VIOLATION] = TRIAGE_VIOLATION, [CONCLUSION_CRASH] = TRIAGE_CRASH, [CONCLUSION_HANG] = TRIAGE_HANG,
        [CONCLUSION_CHECK] = TRIAGE_CHECK,         [CONCLUSION_RULE] = TRIAGE_RULE,   [CONCLUSION_HEALTHY] = TRIAGE_HEALTHY,
        [CONCLUSION_POSSIBLE] = TRIAGE_POSSIBLE,
    };
    struct triage_result *out = j->out;
    const struct conclusion *c = j->conclusion;
    j->item = c->item;
    out->exit_status = c->exit_status;
    out->red = conclusion_is_red(c) && (!c->verdict.has_inside_faults || c->verdict.promise);
    out->is_familiar = c->is_familiar;
    out->is_possible = verdict_doubts(&c->verdict);
    out->has_others = c->verdict.others;
    record_tell(j);
    if (c->kind == CONCLUSION_POSSIBLE) {
        text_copy(verdict_gap(&c->verdict, GAP_POSSIBLE), out->note, sizeof out->note);
    } else if (c->verdict.outcome == RUN_UNCHECKED) {
        broken(out, verdict_unchecked(&c->verdict));
        text_copy("not judged", out->word, sizeof out->word);
        return;
    }
    const bool is_failed_rule = c->kind == CONCLUSION_RULE && c->verdict.outcome == RUN_FAILED;
    out->kind = is_failed_rule ? TRIAGE_FAULT_RULE : kinds[c->kind];
    assert(run_outcome_of(out->kind) == c->verdict.outcome);
    if (c->item)
        snprintf(out->test, sizeof out->test, "%.159s", c->item->test);
    if (out->red)
        tell_also(j);
    tell_failure(j, run);
    const size_t used = strlen(out->story);
    if (used && c->verdict.lowered.result == LOWERING_DONE)
        text_copy(" (with lowered settings)", out->story + used, sizeof out->story - used);
    tell_waiting_test(c->verdict.hangs, out);
    fingerprint_tell(j, run);
    if (*out->fingerprint && c->kind != CONCLUSION_CRASH && !out->is_promise)
        rule_tell(j);
    classes_tell(j);
    tell_proof(j);
    if (where && !io_error_is_pending()) {
        locate(j);
        io_error_check(NULL); /* The place is only a hint. */
    }
    tell_shown(j);
}

static void other_tell(struct judged *j, const struct triage_result *first, const struct failed_test *test)
{
    struct triage_result *out = j->out;
    memset(out, 0, sizeof *out); /* The cache stores the padding too. */
    out->kind = TRIAGE_CHECK;
    out->is_other = out->has_others = out->located = true;
    out->red = !test->is_cut_off;
    out->judged = first->judged;
    out->raft_seen.reach = first->raft_seen.reach;
    out->raft_seen.need = first->raft_seen.need;
    out->is_overcharged = first->is_overcharged;
    out->exit_status = first->exit_status;
    out->events = first->events;
    out->bytes = first->bytes;
    memcpy(out->started, first->started, sizeof out->started);
    memcpy(out->command, first->command, sizeof out->command);
    memcpy(out->commit, first->commit, sizeof out->commit);
    if (test->may_follow)
        text_copy("it follows a violation, but DRD saw no link between the two", out->note, sizeof out->note);
    fingerprint_take_over(out, &test->fingerprint);
    text_copy(test->aliases, out->aliases, sizeof out->aliases);
    text_copy(test->weak_aliases, out->weak_aliases, sizeof out->weak_aliases);

    struct summary summary = {.word = "failed"};
    text_copy(test->fingerprint.text, summary.title, sizeof summary.title);
    if (*test->crash) {
        out->kind = TRIAGE_CRASH;
        out->red = first->red;
        summary.word = "crashed";
        text_copy(test->crash, summary.story, sizeof summary.story);
    }
    if (test->difference) {
        difference_summarize(&summary, test->difference);
        out->kind = TRIAGE_VIOLATION;
        out->red = first->red;
    }
    if (test->violation) {
        out->kind = TRIAGE_VIOLATION;
        out->red = first->red;
        out->needs_probes = first->needs_probes;
        out->raft_seen.need = checked_seen(test->violation).need;
        summary.word = first->word;
        violation_summarize(&summary, test->violation);
    }
    if (test->violation && verdict_doubts(test->violation)) {
        out->kind = TRIAGE_POSSIBLE;
        summary.word = triage_kinds[TRIAGE_POSSIBLE].id;
        grade_violation_text(&j->conclusion->verdict, test->violation->finding, out->note, sizeof out->note);
    }
    if (test->item) {
        j->item = test->item;
        text_copy(test->item->test, out->test, sizeof out->test);
        tell_also(j);
        if (!test->violation)
            check_summarize(&summary, j->conclusion, j->run, test->item, test->step && test->step->is_after_tests);
    }
    if (test->promise) {
        out->is_promise = out->is_named_by_cause = true;
        summary.word = first->word;
        snprintf(summary.title, sizeof summary.title, "broken promise: %s", test->promise->name);
        if (!test->item)
            text_copy(test->promise->text, summary.story, sizeof summary.story);
    }
    summary_take(out, &summary);
    tell_shown(j);
}

size_t triage_judge_others(const struct run *run, struct conclusion *conclusion,
                           struct triage_result out[TRIAGE_FAILURES])
{
    const struct verdict *v = &conclusion->verdict;
    struct judged j = {run, .conclusion = conclusion};
    for (size_t i = 0; i < v->others; i++) {
        j.out = &out[1 + i];
        other_tell(&j, out, &v->other[i]);
    }
    return 1 + v->others;
}

/* A search gets one result for a run, so that result carries the warnings about all its failures. */
static void warnings_collect(struct judged *j, const struct known *k, const struct triage_result *first)
{
    const struct verdict *v = &j->conclusion->verdict;
    struct triage_result shown = *j->out;
    *j->out = *first;
    for (size_t i = 0; i <= v->others; i++) {
        if (i && !*v->other[i - 1].weak_aliases)
            continue;
        if (i)
            other_tell(j, first, &v->other[i - 1]);
        char *warning = text_is(j->out->fingerprint, shown.fingerprint) ? NULL : known_warning(k, j->out);
        const size_t used = strlen(shown.other_warnings);
        if (warning && used + strlen(warning) + 1 < sizeof shown.other_warnings)
            stpcpy(stpcpy(shown.other_warnings + used, warning), "\n");
        free(warning);
    }
    *j->out = shown;
}

/* Replaces a known failure by the first other one that is new. */
static void known_skip(struct judged *j, const struct known *k)
{
    const struct verdict *v = &j->conclusion->verdict;
    const struct triage_result first = *j->out;
    for (size_t i = 0; i < v->others && known_covers(k, j->out->fingerprint, j->out->aliases); i++)
        other_tell(j, &first, &v->other[i]);
    if (known_covers(k, j->out->fingerprint, j->out->aliases))
        *j->out = first;
    warnings_collect(j, k, &first);
}

/* The result that the run would have if this were its only broken rule. False: the break is not certain. */
static bool break_tell(struct judged *j, const struct triage_result *first, const struct raft_break *b)
{
    struct verdict v = j->conclusion->verdict;
    struct failed_test test = {0};
    struct summary summary = {.word = "rule"};
    v.cause.rule_break = b;
    if (raft_break_grade(v.model, b) != GRADE_SEEN || b->is_latent || !fingerprint_raft(&v, &test.fingerprint))
        return false;
    other_tell(j, first, &test);
    j->out->raft_seen.need.situation = b->situation;
    break_summarize(&summary, &v, b);
    text_copy(summary.cause, summary.story, sizeof summary.story);
    summary_take(j->out, &summary);
    tell_shown(j);
    j->out->kind = TRIAGE_RULE;
    j->out->red = first->red;
    return true;
}

/* Lists the failure in j->out, and copies it to `chosen` if it is the one in question. */
static void answer_add(const struct judged *j, const struct triage_result *first, struct triage_result *chosen)
{
    const struct triage_result *r = j->out;
    struct triage_answer *a = j->watcher->answer;
    for (size_t i = 0; i < a->failures; i++) {
        if (text_is(a->failure[i].fingerprint, r->fingerprint))
            return;
    }
    if (text_is(r->fingerprint, j->watcher->question.fingerprint))
        *chosen = *r;

    /* A crash, or a further error of the same test, may be a part of the same bug. */
    const bool is_of_same_test = r->kind == TRIAGE_CHECK && text_is(r->test, first->test);
    const bool may_be_same_bug = r->is_other && (r->kind == TRIAGE_CRASH || is_of_same_test);
    if (may_be_same_bug || a->failures == TRIAGE_BESIDE)
        return;
    struct triage_name *name = &a->failure[a->failures++];
    name->kind = r->kind;
    name->situation = r->raft_seen.need.situation;
    text_copy(r->fingerprint, name->fingerprint, sizeof name->fingerprint);
    text_copy(r->title, name->title, sizeof name->title);
}

static bool has_test_passed(const struct judged *j, const struct run *run)
{
    const struct conclusion *c = j->conclusion;
    const char *test = j->watcher->question.test;
    if (!test || c->crashed || verdict_is_unplanned(&c->verdict) || c->failure.more)
        return false;
    if (!conclusion_is_red(c))
        return !c->exit_status && !completion_doubt(completion_of(j, run));
    for (size_t i = 0; i < c->failure.items; i++) {
        const char *failed = c->failure.item[i].test;
        if (text_is(failed, test) || text_is_below(failed, test))
            return false;
    }
    return *test && completion_of(j, run) == COMPLETION_SEEN;
}

/* j->out is the result so far, which known_skip may have changed from `first`. */
static void question_answer(struct judged *j, const struct run *run, const struct triage_result *first)
{
    const struct verdict *v = &j->conclusion->verdict;
    struct triage_result chosen = *j->out;
    *j->watcher->answer = (struct triage_answer){0};
    if (!*first->fingerprint)
        return;

    *j->out = *first;
    answer_add(j, first, &chosen);
    for (size_t i = 0; i < v->others; i++) {
        other_tell(j, first, &v->other[i]);
        answer_add(j, first, &chosen);
    }
    for (size_t i = 0; i < v->model->breaks; i++) {
        if (break_tell(j, first, &v->model->rule_break[i]))
            answer_add(j, first, &chosen);
    }
    *j->out = chosen;
    if (run_outcome_of(chosen.kind) == RUN_FAILED && !text_is(chosen.fingerprint, j->watcher->question.fingerprint))
        j->watcher->answer->has_test_passed = has_test_passed(j, run);
}

static void watcher_reset(void *context, struct raft_model *model)
{
    struct judged *j = context;
    (void)model;
    if (j->watcher->begin)
        j->watcher->begin(j->watcher->context, j->run->process, j->run->processes);
}

static void watcher_see(void *context, const struct raft_observation *seen)
{
    struct judged *j = context;
    if (j->watcher->fact)
        j->watcher->fact(j->watcher->context, seen->fact);
    if (j->watcher->step)
        j->watcher->step(j->watcher->context, seen->fact, seen->model);
}

static bool watcher_is_familiar(void *context, const struct conclusion *c)
{
    const struct triage_watch *watcher = context;
    const struct verdict_fingerprint *f = &c->verdict.fingerprint;
    char fingerprint[TRIAGE_FINGERPRINT];
    if (!f->algorithm || c->kind >= CONCLUSION_RULE) /* A replay may find a deadlock in a run that passed. */
        return false;
    snprintf(fingerprint, sizeof fingerprint, "%d:%s", f->algorithm, f->value);
    return watcher->is_familiar(watcher->context, fingerprint);
}

static void see_end(struct judged *j)
{
    uint64_t first = store_processes_begin(j->run->process, j->run->processes), end = j->conclusion->end;
    if (j->watcher->length)
        *j->watcher->length = end > first ? end - first : 0;
    if (j->watcher->end)
        j->watcher->end(j->watcher->context, j->conclusion->model, end);
}

static bool judged_conclude(struct judged *j, struct drd_error *e)
{
    const struct triage_watch *watcher = j->watcher;
    const struct completion_query query = query_of(watcher);
    struct conclusion_request request = {FOR_STATUS, .query = &query, .is_one_of_many = true};
    if (!watcher)
        return conclusion_read(j->conclusion, j->run, &request, e);

    const struct raft_observer observer = {j, watcher_reset, watcher_see};
    const struct conclusion_effort effort = {watcher->probing, watcher->is_familiar ? watcher_is_familiar : NULL,
                                             (void *)(uintptr_t)watcher};
    request.purpose = watcher->purpose;
    request.effort = &effort;
    request.observer = &observer;
    return conclusion_read(j->conclusion, j->run, &request, e);
}

/* `each`: `out` has room for all failed tests. Returns how many results there are. */
static size_t judge_store(const char *path, struct store *store, bool where, const struct triage_watch *watcher, bool each,
                          struct triage_result *out)
{
    size_t count = 1;
    struct drd_error e = { 0 };
    struct stat st;
    struct conclusion conclusion;
    const struct basis basis = basis_now();
    struct judged j = {run_of(store, &e), &conclusion, .out = out, .watcher = watcher};
    memset(out, 0, sizeof *out);
    out->bytes = stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
    if (j.run)
        read_facts(&j);
    if (j.run && passed_is_receipt(store)) {
        out->kind = TRIAGE_HEALTHY;
        out->is_receipt = true;
        text_copy(PASSED_RECEIPT_WORDS, out->note, sizeof out->note);
        return count;
    }

    const struct run *run = j.run;
    const bool good = run && judged_conclude(&j, &e);
    if (good && watcher)
        see_end(&j);
    if (good) {
        judge(&j, run, where);
        if (each)
            count = triage_judge_others(run, &conclusion, out);
        const struct triage_result first = *out;
        if (watcher && watcher->known)
            known_skip(&j, watcher->known);
        if (watcher && watcher->question.fingerprint)
            question_answer(&j, run, &first);
        conclusion_fini(&conclusion);
    }
    out->is_complete = basis_is_complete(basis);
    if (!good || io_error_is_pending()) {
        unreadable(out, path, &e);
        count = 1;
    }
    return count;
}

struct store *triage_open(const char *path, struct triage_result *out)
{
    struct drd_error e = { 0 };
    struct store *store = store_open(path, STORE_READ, &e);
    if (store)
        return store;
    memset(out, 0, sizeof *out);
    unreadable(out, path, &e);
    return NULL;
}

size_t triage_judge_each(const char *path, struct store *store, bool where, struct triage_result out[TRIAGE_FAILURES])
{
    return judge_store(path, store, where, NULL, true, out);
}

void triage_judge_watch(const char *path, const struct triage_watch *watch, struct triage_result *out)
{
    struct store *store = triage_open(path, out);
    if (store)
        judge_store(path, store, false, watch, false, out);
    store_close(store);
}

void triage_judge_store(struct store *store, const struct triage_watch *watch, struct triage_result *out)
{
    judge_store(store_path(store), store, false, watch, false, out);
}

static void conclusion_tell(struct judged *j, const char *path, bool where)
{
    struct stat st;
    j->out->bytes = stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
    read_facts(j);
    judge(j, j->run, where);
}

void triage_judge_read(const char *path, const struct run *run, struct conclusion *conclusion, bool where,
                       struct triage_result *out)
{
    memset(out, 0, sizeof *out);
    conclusion_tell(&(struct judged){run, conclusion, .out = out}, path, where);
}

void triage_judge_briefly(const char *path, const struct run *run, struct conclusion *conclusion, struct triage_result *out)
{
    memset(out, 0, sizeof *out);
    conclusion_tell(&(struct judged){run, conclusion, .out = out, .is_brief = true}, path, false);
}
