#include "conclude/guessing.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "guess/guess.h"
#include "guess/series.h"
#include "probe/file.h"
#include "replay/improve.h"
#include "sources/probed.h"
#include "sources/sources.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define SHARED_FACT "guess_shared"   /* of the run: "yes" if its guess was learned from other runs too */
#define PROBLEM_FACT "guess_problem" /* of the run: PROBLEM_VERSION, and why no guess was possible */
#define PROBLEM_VERSION "1 "         /* Raise it when the guess reads more kinds of Raft. */
#define ACCUSED_BY_NOTES UINT_MAX    /* differs from all numbers of accusation_of */
#define REFUSAL OWN_PROBES_NAME " is empty, so DRD did not guess"
#define BREAK_DOUBT "the probe file was guessed: check it, and delete its line `guessed`"

char *guessing_shared_text(struct store *s)
{
    char is_shared[sizeof "yes"] = "";
    char name[sizeof OWN_PROBES_GUESS + 1] = "";
    store_fact(s, SHARED_FACT, is_shared, sizeof is_shared);
    store_fact(s, OWN_PROBES_NAME_FACT, name, sizeof name);
    return text_is(is_shared, "yes") && text_is(name, OWN_PROBES_GUESS) ? store_fact_text(s, OWN_PROBES_FACT) : NULL;
}

/* A failed guess takes several replays, which the next command should not repeat. */
static bool problem_load(struct store *s, struct drd_error *why)
{
    char *stored = store_fact_text(s, PROBLEM_FACT);
    const bool is_current = text_starts(stored, PROBLEM_VERSION) && !result_can_improve(s, PROBLEM_FACT, NULL);
    if (is_current)
        error_set(why, DRD_EXIT_NOTHING, "%s", stored + strlen(PROBLEM_VERSION));
    free(stored);
    return is_current;
}

static void problem_store(struct store *s, const struct drd_error *why)
{
    char text[sizeof PROBLEM_VERSION + sizeof why->message];
    snprintf(text, sizeof text, PROBLEM_VERSION "%s", why->message);
    if (why->exit_code == DRD_EXIT_NOTHING) /* Other errors may be due to this machine. */
        derived_store(s, &(struct derived_result){PROBLEM_FACT, .fact = {{PROBLEM_FACT, text}}}, NULL);
}

static bool guess_apply(struct probe_request r, const struct series_guess *g, struct probe_summary *summary,
                        struct drd_error *e)
{
    r.name = OWN_PROBES_GUESS;
    r.text = g->text;
    const bool is_current = store_fact(r.store, PROBED_FACT, NULL, 0) && !probe_is_stale(&r);
    if (!g->text || (!is_current && !probe_apply(&r, summary, e)))
        return false;
    derived_fact_store(r.store, SHARED_FACT, g->runs > 1 || g->is_of_build ? "yes" : "no");
    return !is_current;
}

/* `accusation` 0: the borrowed file does not fit the run. */
static bool guess_review(const struct probe_request *r, unsigned accusation, struct drd_error *e)
{
    struct series_guess g = guess_series_review(r, accusation);
    const bool is_applied = guess_apply(*r, &g, &(struct probe_summary){0}, e);
    free(g.text);
    return is_applied;
}

static bool is_for_native(const char *text)
{
    struct probe_file *file = probe_file_parse(OWN_PROBES_GUESS, text, NULL);
    const bool is_native = file && probe_file_samples_at_calls(file);
    probe_file_free(file);
    return is_native;
}

bool guessing_lacks_native_state(const struct probe_request *r)
{
    return sources_lack_state(r->store) && probe_guess_is_native(r);
}

bool guessing_lacks_entries(struct store *s)
{
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    struct probe_file *file = probe_file_parse(OWN_PROBES_GUESS, text, NULL);
    const bool lacks_log = file && !block_find(&file->node, WORD_log);
    const bool lacks_entries = lacks_log && !probe_file_has(file, WORD_delivers) && !probe_file_has(file, WORD_receive);
    probe_file_free(file);
    free(text);
    return lacks_entries;
}

/* To be freed. */
static char *first_notes(struct store *s)
{
    char *unwatched = probe_notes(s, PROBE_NOTES_UNWATCHED);
    if (*unwatched)
        return unwatched;
    free(unwatched);
    return probe_notes(s, PROBE_NOTES_OTHER);
}

/* A complete file has no note of its own, so a note says that the probes gave up somewhere in the run. */
static bool has_notes(struct store *s)
{
    char *notes = first_notes(s);
    const bool has = *notes != '\0';
    free(notes);
    return has;
}

static bool guess_try(const struct probe_request *r, bool has_passed, struct guessing *state)
{
    if (problem_load(r->store, &state->why))
        return false;

    struct series_guess g = guess_series_get(r, has_passed, &state->why);
    struct probe_summary summary = {0};
    const bool is_applied = guess_apply(*r, &g, &summary, &state->why);
    state->is_first_native = is_applied && is_for_native(g.text);
    if (!g.text)
        problem_store(r->store, &state->why);
    free(g.text);
    state->is_borrowed = is_applied && g.is_borrowed;
    const bool is_unproven = g.is_short || g.is_of_build;
    if (is_applied && is_unproven && (has_notes(r->store) || !summary.nodes))
        guess_review(r, ACCUSED_BY_NOTES, NULL);
    return is_applied || (g.is_borrowed && guess_review(r, 0, &state->why));
}

/* A number for the violation and the broken rule that would be reported; 0: there is none. */
static unsigned accusation_of(const struct verdict *v)
{
    const unsigned property = v->finding ? 1 + v->finding->property : 0;
    return property * RAFT_CLASS_COUNT + (v->cause.rule_break ? v->cause.rule_break->class : 0);
}

static bool is_refused(struct store *s)
{
    struct own_probes own;
    own_probes_find(s, &own);
    free(own.text);
    return own.is_empty;
}

static void unread_note(struct verdict *v, const char *why)
{
    if (!v->model->nodes)
        verdict_gap_set(v, GAP_NODES_MISSED, why);
}

bool guessing_extend(struct conclusion *c, const struct probe_request *r, bool is_needed, struct guessing *state)
{
    if (state->is_borrowed) {
        state->is_borrowed = state->is_first_native = false;
        return accusation_of(&c->verdict) && guess_review(r, accusation_of(&c->verdict), NULL);
    }
    if (!is_needed || store_fact(r->store, PROBED_FACT, NULL, 0))
        return false;

    if (is_refused(r->store)) {
        if (!probe_guess_is_native(r))
            unread_note(&c->verdict, REFUSAL);
        return false;
    }

    const bool is_first = !state->has_tried;
    state->has_tried = true;
    if (is_first && guess_try(r, c->kind == CONCLUSION_HEALTHY, state))
        return true;
    /* Many programs in C have such names, and a guess that fails must not change their answer. */
    if (state->why.exit_code && probe_guess_is_native(r))
        return false;
    if (state->why.exit_code == DRD_EXIT_CANNOT)
        c->probe_error = state->why;
    if (*state->why.message)
        unread_note(&c->verdict, state->why.message);
    return false;
}

bool guessing_renew(struct conclusion *c, const struct probe_request *r, struct guessing *state)
{
    if (state->has_tried || !result_can_improve(r->store, PROBED_FACT, NULL))
        return false;
    struct own_probes own;
    own_probes_find(r->store, &own);
    const bool uses_guess = own.text && strstr(own.name, OWN_PROBES_GUESS);
    free(own.text);
    if (!uses_guess)
        return false;

    state->has_tried = true;
    const bool is_applied = guess_try(r, c->kind == CONCLUSION_HEALTHY, state);
    state->is_first_native = false;
    return is_applied;
}

bool guessing_hide(struct conclusion *c, struct store *s, struct guessing *state)
{
    if (state->has_hidden)
        unread_note(&c->verdict, REFUSAL);
    if (!probed_is_guessed(s) || !is_refused(s) || !sources_use_probes(s))
        return false;
    derived_hide(s, true);
    state->has_hidden = true;
    return true;
}

bool guessing_may_extend(const struct probe_request *r)
{
    char name[RAFT_NODE_NAME];
    struct drd_error why = {0};
    return !is_refused(r->store) && !problem_load(r->store, &why) && probe_guess_struct(r, name, sizeof name);
}

/* A guess may be all that is behind a broken rule without harm. So that rule must not name a test's failure. */
static void breaks_doubt(struct conclusion *c)
{
    struct verdict *v = &c->verdict;
    for (size_t i = 0; i < c->model->breaks; i++) {
        if (!c->model->rule_break[i].doubts)
            break_likely(&c->model->rule_break[i], DOUBT_GUESS, BREAK_DOUBT);
    }
    if (!v->cause.rule_break)
        return;
    v->cause.certainty = CERTAINTY_LIKELY;
    v->cause.settle = (struct sentence){0};
    sentence_say(&v->cause.settle, BREAK_DOUBT);
}

/* The first note of the probes says why they left all nodes out. */
static void nodeless_note(struct verdict *v, struct store *s)
{
    char *notes = first_notes(s);
    char *why = *notes ? xstrndup(notes, strcspn(notes, "\n")) : xasprintf("no %s ran", v->record.guessed);
    unread_note(v, why);
    free(why);
    free(notes);
}

void guessing_note(struct conclusion *c, struct store *s)
{
    struct verdict *v = &c->verdict;
    if (!probed_is_guessed(s))
        return;
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    const bool is_in_vain = !c->model->nodes && is_for_native(text);
    if (!is_in_vain)
        probe_text_node_type(text, v->record.guessed, sizeof v->record.guessed);
    free(text);
    v->record.probes = is_in_vain ? PROBES_NONE : PROBES_GUESSED;
    if (is_in_vain)
        return;
    if (!c->model->nodes)
        nodeless_note(v, s);
    if (!v->finding && conclusion_is_red(c))
        breaks_doubt(c);
    verdict_gap_add(v, GAP_GUESSED,
                    "whether DRD guessed the fields of %s right: `drd probe --guess > " OWN_PROBES_NAME
                    "` keeps the guess for you to correct, and an empty file switches it off",
                    v->record.guessed);
}
