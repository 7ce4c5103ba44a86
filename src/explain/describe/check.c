/* A command that failed: its check or its crash, and its error message. */
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "account/java_pause.h"
#include "conclude/failed_tests.h"
#include "conclude/reproduce.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "failure/node_list.h"
#include "program/helper.h"
#include "program/test_names.h"
#include "screen/diagnostic.h"
#include "screen/parts.h"
#include "sections/account.h"
#include "sections/raft.h"
#include "sections/waits.h"
#include "stall/stall.h"
#include "util/text.h"
#include "verdict/verdict.h"

/* ---- the first screen ---- */

const struct excerpt *failure_excerpt(const struct verdict *v, enum excerpt_role role, unsigned line)
{
    for (size_t i = 0; i < v->excerpts.count; i++) {
        const struct excerpt *x = v->excerpts.item[i];
        if (x->is_wanted && x->role == role && x->place.line == line)
            return x;
    }
    return NULL;
}

/* A Go helper without t.Helper prints its own line. Only the replay for the values has found its caller. */
static bool is_in_helper(const struct account *a, const struct excerpt *x)
{
    const bool is_check = !a->frames && a->item && a->item->kind == FAILURE_ASSERTION;
    return is_check && x->called_by && helper_kind(x->place.file, x->place.function) != HELPER_NONE;
}

static void context_describe(struct diagnostic *d, const struct replay_frame *frame, const struct excerpt *x,
                             const char *label)
{
    const size_t places = d->places;
    if (!x || !diagnostic_place(d, frame, x, "%s", "") || d->places == places)
        return;
    d->place[places].is_context = true;
    text_copy(label, d->place[places].label, sizeof d->place->label);
}

/* Returns whether the screen has the place now. */
static bool place_describe(struct diagnostic *d, const struct verdict *v, bool has_cause)
{
    const struct account *a = v->account;
    const struct replay_frame frame = account_place(a);
    const struct excerpt *x = failure_excerpt(v, EXCERPT_FAILURE, frame.line);
    const bool has_source = x && x->lines;
    if (has_cause && !has_source)
        return false;

    const char *label = has_cause ? "the failure" : "";
    const char *helper_label = "the helper that reported it";
    if (has_source && is_in_helper(a, x)) {
        const bool is_shown = diagnostic_place(d, &x->caller, x->called_by, "%s", label);
        context_describe(d, &x->place, x, helper_label);
        return is_shown;
    }

    /* The replay has found the function, and the path of the file. */
    const bool is_shown = diagnostic_place(d, has_source ? &x->place : &frame, x, "%s", label);
    if (a->skips)
        context_describe(d, a->skipped, failure_excerpt(v, EXCERPT_FAILURE, a->skipped->line), helper_label);
    if (x && x->test.line != x->place.line) /* The caller of a test is its runner. */
        context_describe(d, &x->caller, x->called_by, "called from here");
    return is_shown;
}

/* The failure may be in a helper or in the product, which the test calls in many places. */
static void test_line_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct account *a = v->account;
    const struct replay_frame place = account_place(a);
    const struct excerpt *x = failure_excerpt(v, EXCERPT_FAILURE, place.line);
    struct replay_frame test = x ? x->test : (struct replay_frame){0};
    if (!test.line && a->item && function_is_test(a->item->stack.test.function, a->item->test))
        test = replay_frame_at(a->item->stack.test.function, a->item->stack.test.file, a->item->stack.test.line);
    if (!test.line || test.line == place.line)
        return;

    for (struct diagnostic_place *p = d->place; p < d->place + d->places; p++) {
        if (p->frame.line == test.line && text_is(text_base_name(p->frame.file), text_base_name(test.file))) {
            p->is_test = true;
            return;
        }
    }
    if (d->evidence == CLAIM_POSSIBLE)
        diagnostic_note(d, NOTE_HARM, "The test was at %s:%u.", text_base_name(test.file), test.line);
    else
        diagnostic_note(d, NOTE_DETAIL, "the test was at %s:%u", text_base_name(test.file), test.line);
}

/* The process that crashed, if its stack says more than its output. NULL: there is none. */
static const struct store_process *placed_crash(const struct account *a)
{
    if (a->is_at_site)
        return store_process_find(a->verdict->process, a->verdict->processes, a->site->process);

    const struct failure_ending *crash = &a->failure->crash;
    if (!crash->process || !a->frames || a->visit.process != crash->process)
        return NULL;
    if (account_is_telling(a) && a->item->process == crash->process)
        return NULL;
    return store_process_find(a->verdict->process, a->verdict->processes, crash->process);
}

/* The node that failed, if it gave no error and the message is only its last line. Otherwise NULL. */
static const struct store_process *wordless_node(const struct account *a)
{
    if (!a->item || a->item->kind != FAILURE_LAST_LINE)
        return NULL;
    const struct store_process *p = store_process_find(a->verdict->process, a->verdict->processes, a->item->process);
    return p && !store_process_is_helper(p) ? p : NULL;
}

/* The sentence about the exit of a node whose last lines follow it; NULL if there is none. */
static const char *exit_before_lines(const struct doc *d, const struct store_process *node)
{
    for (size_t i = 1; node && i < d->rows; i++) {
        if (d->row[i].writer)
            return d->row[i].writer == node ? d->row[i - 1].text : NULL;
    }
    return NULL;
}

static bool is_panic(const struct account *a)
{
    return a->item && a->item->kind == FAILURE_PANIC && a->failure->command.end != FAILURE_END_TIMEOUT;
}

static void crash_words(const struct account *a, const struct store_process *p, char *out, size_t size)
{
    char how[TEXT_MAX + 16], signal[TEXT_MAX], place[300];
    const int status = a->failure->endings.status[p - a->verdict->process];
    if (WIFSIGNALED(status))
        snprintf(how, sizeof how, "crashed with %s", text_signal(WTERMSIG(status), signal, sizeof signal));
    else
        snprintf(how, sizeof how, "%s", a->has_faulted ? "crashed" : "failed");
    account_frame_text(a->frame, place, sizeof place);

    const char *message = a->is_at_site ? a->site->message : "";
    if (account_is_telling(a) && a->item->process == p->number && !*a->item->test)
        message = a->item->message;
    snprintf(out, size, "%s %s in %s%s%s", p->node, how, place, *message ? ": " : "", message);
}

/* The first frame with a line may be far from the crash, such as main. So the screen shows no source. */
static void missing_lines_describe(struct diagnostic *d, const struct account *a)
{
    const struct replay_frame *caller = a->frame;
    while (caller + 1 < a->frame + a->frames && text_is(caller->object, a->frame->object))
        caller++;
    diagnostic_note(d, NOTE_DETAIL, "%s has no debug information; install it, or rebuild with -g", a->frame->object);
    if (caller->line)
        diagnostic_note(d, NOTE_DETAIL, "%s called into %s at %s:%u", caller->function, a->frame->object,
                        text_base_name(caller->file), caller->line);
}

static void crash_notes_describe(struct diagnostic *d, const struct account *a)
{
    const struct failure_item *item = a->item;
    const bool is_by_other = account_is_telling(a) && *item->message && item->process != placed_crash(a)->number;
    /* The title of a test's crash has no message. GoogleTest catches no exception of another thread. */
    const bool is_quoted = is_by_other || (item && item->kind == FAILURE_EXCEPTION && *item->message);
    if (item && *item->test)
        diagnostic_note(d, NOTE_HARM, "%s failed%s%s", item->test, is_quoted ? ": " : "",
                        is_quoted ? item->message : "");
    else if (is_by_other)
        diagnostic_note(d, NOTE_HARM, "the command failed: %s", item->message);
    if (a->is_at_site && !a->frame->line)
        missing_lines_describe(d, a);
}

/* The last lines of such a crash are not about its reason. */
static bool ends_with_report(const struct account *a)
{
    return a->site && (*a->site->message || (a->is_at_site && a->skips));
}

static void failure_words(const struct explanation *x, bool has_place, char *out, size_t size)
{
    const struct account *a = x->account;
    const struct failure_item *item = a->item;
    if (placed_crash(a)) {
        crash_words(a, placed_crash(a), out, size);
        return;
    }
    if (!item || !*item->message || (a->is_stuck && !account_is_telling(a))) {
        account_title(a, out, size);
        return;
    }

    if (exit_before_lines(&x->failure, wordless_node(a))) {
        text_copy(exit_before_lines(&x->failure, wordless_node(a)), out, size);
        return;
    }
    if (wordless_node(a)) {
        snprintf(out, size, "%s ended; its last line was: %s", wordless_node(a)->node, item->message);
        return;
    }

    char place[300] = "";
    if (item->line && !has_place && !strstr(item->message, item->file))
        snprintf(place, sizeof place, " at %s:%u", text_base_name(item->file), item->line);
    const struct store_process *p = store_process_find(a->verdict->process, a->verdict->processes, item->process);
    const char *who = p && !store_process_is_helper(p) ? p->node : "the command";
    snprintf(out, size, "%s failed%s: %s", *item->test ? java_short_name(item->test, item->file) : who, place,
             item->message);
}

/* If a violation elsewhere names the run, the subject itself is among the other failures. */
static void others_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct failed_test *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < v->others; i++) {
        const bool is_subject = v->is_violation_apart && v->other[i].item == v->account->item;
        const bool is_aside = v->possible && v->other[i].violation;
        if (is_subject || is_aside || failed_test_is_told(v, &v->other[i]))
            continue;
        first = first ?: &v->other[i];
        count++;
    }
    if (!first)
        return;

    char *text = failed_test_text(first);
    diagnostic_note(d, NOTE_DETAIL, "the run has %zu other failure%s %s", count, count == 1 ? ":" : "s, such as", text);
    free(text);
}

bool failure_has_message(const struct verdict *v)
{
    const struct account *a = v->account;
    if (v->inside)
        return account_is_telling(a);
    return a->item && a->item->kind != FAILURE_LAST_LINE;
}

/* The sentence about the crash of a node, if the error message is not that node's and no stack places the crash. What
 * the command then reported is only a consequence. May be NULL. */
static const struct doc_row *unplaced_crash_row(const struct explanation *x)
{
    const struct account *a = x->account;
    if (x->verdict->claims.failure != CLAIM_CRASH || !a->node || placed_crash(a))
        return NULL;
    const struct store_process *writer =
        a->item ? store_process_find(a->verdict->process, a->verdict->processes, a->item->process) : NULL;
    if (writer && text_is(writer->node, a->node->node))
        return NULL;

    for (const struct account_ending *end = a->ending; end < a->ending + a->endings; end++) {
        for (size_t i = 1; end->process == a->node && i < x->failure.rows; i++) {
            if (text_is(x->failure.row[i].event, end->event))
                return &x->failure.row[i];
        }
    }
    return NULL;
}

void diagnostic_add_failure(struct diagnostic *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const struct account *a = x->account;
    const struct doc_row *death = *d->title ? NULL : unplaced_crash_row(x);
    if (death) {
        diagnostic_title(d, CLAIM_POSSIBLE, "%s", death->text);
        text_copy(death->event, d->stop_event, sizeof d->stop_event);
    }
    const bool has_title = *d->title;
    const bool has_lasting_break = d->class && v->cause.rule_break && v->cause.rule_break->is_lasting;
    const bool is_about_raft = verdict_violation(v) || v->inside || has_lasting_break;
    if (!a->failed || (is_about_raft && has_title && !failure_has_message(v)))
        return;

    char words[2 * DIAGNOSTIC_TEXT];
    const bool has_place = !wordless_node(a) || placed_crash(a);
    const bool wants_place = !has_title || !(is_about_raft || failure_race(a->failure, a->item) || v->checked);
    failure_words(x, has_place && wants_place && place_describe(d, v, has_title), words, sizeof words);
    if (has_title && (is_about_raft || states_are_verdict(v))) /* No events link a violation to a test's check. */
        diagnostic_note(d, NOTE_HARM, "Possibly as a result, %s", words);
    else if (has_title)
        diagnostic_note(d, NOTE_HARM, "%s", words);
    else
        diagnostic_title(d, CLAIM_POSSIBLE, "%s", words);
    test_line_describe(d, v);
    if (!placed_crash(a) || (a->exits && a->exits->exits > 1))
        diagnostic_add_endings(d, x);
    if (placed_crash(a))
        crash_notes_describe(d, a);
    if (!is_about_raft && !ends_with_report(a))
        diagnostic_add_last_lines(d, x);
    if (v->moment.source == MOMENT_UNKNOWN)
        diagnostic_note(d, NOTE_DETAIL,
                        "DRD could not find when the test failed, so it claims no cause from the end of the run");
    others_describe(d, v);
}

bool diagnostic_is_crash(const struct verdict *v)
{
    return v->account->failed && (placed_crash(v->account) || is_panic(v->account));
}

/* ---- the sections ---- */

size_t failure_details(const struct explanation *x)
{
    for (size_t i = 0; i < x->failure.rows; i++) {
        if (x->failure.row[i].section == SECTION_ASKED || x->failure.row[i].section == SECTION_PASSING)
            return i;
    }
    return x->failure.rows;
}

/* The rows of FAILED and of its SOURCE end before this row. */
static size_t failure_end(const struct doc *rows)
{
    const size_t end = doc_section_end(rows, 0);
    return end < rows->rows && rows->row[end].section == SECTION_SOURCE ? doc_section_end(rows, end) : end;
}

void command_sections(struct doc *d, const struct explanation *x)
{
    if (!account_has_failed(x->account)) {
        passed_sections(d, x);
        return;
    }

    /* A cause that reruns have confirmed takes the place of those that were only inferred from the run. */
    const bool has_tested_cause = x->account->diagnosis && diagnosis_has_cause(x->account->diagnosis);
    const struct verdict *v = x->verdict;
    const size_t end = failure_end(&x->failure);
    const size_t details = failure_details(x);
    doc_copy(d, &x->failure, 0, end);
    if (!has_tested_cause)
        stall_sections(d, v, v->clues);
    doc_copy(d, &x->blocked, 0, x->blocked.rows);
    doc_copy(d, &x->failure, end, details);
    if (!has_tested_cause)
        clue_sections(d, x, true);
    doc_section(d, SECTION_REPRODUCE);
    replay_row(d, x, reproduce_event(v));

    promise_leads_section(d, v->promise);
    states_lead_section(d, v);
    if (has_tested_cause) {
        if (stalls_failure(v->stalls) || !x->is_short)
            stall_sections(d, v, NULL);
        clue_sections(d, x, false);
    }
    doc_copy(d, &x->waiting, 0, x->waiting.rows);
    broken_rule_sections(d, x);
    timeline_section(d, &x->account->timeline);
    doc_copy(d, &x->failure, details, x->failure.rows);
    if (verdict_has_raft(v))
        verdict_section(d, x, DOC_PLAIN);
}

/* ---- the summary ---- */

void summary_stop_at_item(struct summary *out, const struct run *run, const struct failure_item *item)
{
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        if (p->number == item->process && *p->node) {
            text_copy(p->node, out->node, sizeof out->node);
            event_name(p, item->event, out->event, sizeof out->event);
        }
    }
}

void check_summarize(struct summary *out, const struct conclusion *c, const struct run *run,
                     const struct failure_item *item, bool is_after_tests)
{
    const char *said = item ? item->message : c->said;
    const char *when = is_after_tests ? " after its tests" : "";
    char phrase[PHRASE_MAX], program[120];
    node_list_phrase(run->process, run->processes, said, phrase);
    fingerprint_command(run->store, program, sizeof program);
    if (item && *item->test)
        snprintf(out->title, sizeof out->title, "%.100s: %.150s", item->test, *phrase ? phrase : "failed");
    else if (is_after_tests)
        snprintf(out->title, sizeof out->title, "%.80s exited with status %d%s%s%.120s", program, c->exit_status, when,
                 *phrase ? ": " : "", phrase);
    else
        snprintf(out->title, sizeof out->title, "%.100s exited with status %d%s%.120s", program, c->exit_status,
                 *phrase ? ": " : "", phrase);

    char command[256] = "", place[300] = "";
    store_fact(run->store, "command", command, sizeof command);
    if (item && item->line)
        snprintf(place, sizeof place, "%.255s:%u: ", item->file, item->line);
    snprintf(out->story, sizeof out->story, "%.160s exited with status %d%s%s%.100s%.200s", command, c->exit_status,
             when, *said ? ": " : "", place, said);
    if (item)
        summary_stop_at_item(out, run, item);

    char blocked[sizeof out->cause - 16];
    if (c->kind == CONCLUSION_CHECK && hangs_forsaken_text(c->verdict.hangs, blocked, sizeof blocked))
        snprintf(out->cause, sizeof out->cause, "possibly: %s", blocked);
}

static void check_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    out->word = "failed";
    const bool is_of_test = c->item && *c->item->test;
    if (c->crash_site.process && !is_of_test)
        crash_site_summarize(out, c, run);
    else
        check_summarize(out, c, run, conclusion_is_bystander(c, run, c->item) ? NULL : c->item, false);
}

const struct describer check_describer = {
    .summary = check_summary,
};
