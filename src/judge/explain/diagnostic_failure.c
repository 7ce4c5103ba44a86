/* What the first screen says about the failure itself: the check, the crash or the data race, and its message. */
#include <stdlib.h>
#include <string.h>

#include "explain/diagnostic.h"
#include "explain/diagnostic_exit.h"
#include "explain/exit_groups.h"
#include "explain/explain.h"
#include "explain/java_pause.h"
#include "explain/promise.h"
#include "explain/reproduce.h"
#include "explain/states.h"
#include "program/helper.h"
#include "program/test_names.h"
#include "explain/failed_tests.h"
#include "util/text.h"

#define NODE_LINES 3

static const struct excerpt *excerpt_find(const struct verdict *v, enum excerpt_role role, unsigned line)
{
    for (size_t i = 0; i < v->excerpts.count; i++) {
        const struct excerpt *x = v->excerpts.item[i];
        if (x->is_wanted && x->role == role && x->place.line == line)
            return x;
    }
    return NULL;
}

bool diagnostic_from_race(struct diagnostic *d, const struct verdict *v)
{
    const struct failure_race *race = v->account->failed ? failure_race(v->account->failure, v->account->item) : NULL;
    if (!race)
        return false;

    diagnostic_title(d, CLAIM_SEEN, "data race: nothing orders these two accesses to the same memory");
    for (size_t i = 0; i < 2; i++) {
        const struct failure_access *access = &race->access[i];
        const struct replay_frame frame =
            replay_frame_at(access->place.function, access->place.file, access->place.line);
        diagnostic_place(d, &frame, excerpt_find(v, EXCERPT_ACCESS, frame.line), "%s%s by %s", i ? "earlier " : "",
                         access->what, access->who);
    }
    diagnostic_note(d, NOTE_EVIDENCE, "the race detector reported both accesses");
    return true;
}

static struct replay_frame failure_place(const struct account *a)
{
    if (a->frames)
        return a->frame[0];
    return a->item ? replay_frame_at(a->item->function, a->item->file, a->item->line) : (struct replay_frame){0};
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
    const struct replay_frame frame = failure_place(a);
    const struct excerpt *x = excerpt_find(v, EXCERPT_FAILURE, frame.line);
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
        context_describe(d, a->skipped, excerpt_find(v, EXCERPT_FAILURE, a->skipped->line), helper_label);
    if (x && x->test.line != x->place.line) /* The caller of a test is its runner. */
        context_describe(d, &x->caller, x->called_by, "called from here");
    return is_shown;
}

/* The failure may be in a helper or in the product, which the test calls in many places. */
static void test_line_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct account *a = v->account;
    const struct replay_frame place = failure_place(a);
    const struct excerpt *x = excerpt_find(v, EXCERPT_FAILURE, place.line);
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

/* The process that died of a signal without an error message of its own. NULL: there is none. */
static const struct store_process *silent_crash(const struct account *a)
{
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
static const char *exit_before_lines(const struct account *a, const struct store_process *node)
{
    for (size_t i = 1; node && i < a->lines; i++) {
        if (a->line[i].writer)
            return a->line[i].writer == node ? a->line[i - 1].text : NULL;
    }
    return NULL;
}

static bool is_panic(const struct account *a)
{
    return a->item && a->item->kind == FAILURE_PANIC && a->failure->command.end != FAILURE_END_TIMEOUT;
}

static void failure_words(const struct account *a, bool has_place, char *out, size_t size)
{
    const struct failure_item *item = a->item;
    char signal[TEXT_MAX];
    if (silent_crash(a)) {
        snprintf(out, size, "%s crashed with %s%s%s", silent_crash(a)->node,
                 text_signal(a->failure->crash.status, signal, sizeof signal), *a->frame->function ? " in " : "",
                 verdict_function_name(a->frame).text);
        return;
    }
    if (!item || !*item->message || (a->is_stuck && !account_is_telling(a))) {
        account_title(a, out, size);
        return;
    }

    if (exit_before_lines(a, wordless_node(a))) {
        text_copy(exit_before_lines(a, wordless_node(a)), out, size);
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

/* The later lines of FAILED say how a node ended, and which of its writes failed. */
static void nodes_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct account *a = v->account;
    size_t count = 0;
    for (size_t i = 1; i < a->lines && !a->line[i].section && count < NODE_LINES; i++) {
        const bool may_be_unnamed = a->exits && a->exits->exits > 1 && !v->others && *a->line[i].event;
        if (a->line[i].writer || (!event_is_of_node(v, a->line[i].event) && !may_be_unnamed))
            continue;
        if (!text_is(d->title, a->line[i].text))
            diagnostic_note(d, NOTE_HARM, "%s", a->line[i].text);
        count++;
    }
}

void diagnostic_add_failure(struct diagnostic *d, const struct verdict *v)
{
    const struct account *a = v->account;
    if (a->failed && !*d->title && (!v->promise || v->promise->is_about_progress))
        diagnostic_from_exit(d, a);
    if (v->promise) {
        diagnostic_add_promise(d, v);
        if (!v->promise->entry)
            nodes_describe(d, v);
        if (v->promise->is_about_progress && !a->quoted && !v->finding)
            diagnostic_add_last_lines(d, a);
        return;
    }
    const bool has_title = *d->title;
    const bool is_about_raft = v->finding || v->inside;
    if (!a->failed || (is_about_raft && has_title && !account_is_telling(a)))
        return;

    char words[2 * DIAGNOSTIC_TEXT];
    const bool has_place = !wordless_node(a) || silent_crash(a);
    const bool wants_place = !has_title || !(is_about_raft || failure_race(a->failure, a->item));
    failure_words(a, has_place && wants_place && place_describe(d, v, has_title), words, sizeof words);
    if (has_title && v->finding && v->is_after_failure)
        diagnostic_note(d, NOTE_HARM, "Before that, and for another reason, %s", words);
    else if (has_title && (is_about_raft || states_are_verdict(v))) /* No events link a violation to a test's check. */
        diagnostic_note(d, NOTE_HARM, "Possibly as a result, %s", words);
    else if (has_title)
        diagnostic_note(d, NOTE_HARM, "%s", words);
    else
        diagnostic_title(d, CLAIM_POSSIBLE, "%s", words);
    test_line_describe(d, v);
    if (!silent_crash(a))
        nodes_describe(d, v);
    else if (a->item && *a->item->test)
        diagnostic_note(d, NOTE_HARM, "%s failed: %s", a->item->test, a->item->message);
    if (!is_about_raft)
        diagnostic_add_last_lines(d, a);
    if (v->moment.source == MOMENT_UNKNOWN)
        diagnostic_note(d, NOTE_DETAIL,
                        "DRD could not find when the test failed, so it claims no cause from the end of the run");
    if (v->others && !v->is_after_failure) {
        char *text = failed_test_text(v->other);
        diagnostic_note(d, NOTE_DETAIL, "the run has %zu other failure%s %s", v->others,
                        v->others == 1 ? ":" : "s, such as", text);
        free(text);
    }
}

bool diagnostic_is_crash(const struct verdict *v)
{
    return v->account->failed && (silent_crash(v->account) || is_panic(v->account));
}
