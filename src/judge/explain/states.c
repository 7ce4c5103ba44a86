#include "explain/states.h"

#include <stdlib.h>

#include "explain/failed_tests.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "store/redact.h"
#include "store/states_option.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define ALLOWANCES_IF_ASKED 5 /* The user then waits for this answer, and not for a lead. */

static struct {
    bool (*is_known)(const void *context, const char *fingerprint);
    const void *context;
} silence;

static struct progress bar = {.what = "comparing states"};

static void bar_step(uint64_t done, uint64_t total)
{
    progress_step(&bar, done, total);
}

void states_silence(bool (*is_known)(const void *context, const char *fingerprint), const void *context)
{
    silence.is_known = is_known;
    silence.context = context;
}

void states_fingerprint(const struct states_difference *d, struct verdict_fingerprint *out)
{
    char text[STATES_PATH + 16];
    snprintf(text, sizeof text, "data differ; %s", d->kind);
    fingerprint_make(text, "T24", out);
}

static bool is_known(const void *context, const struct states_difference *d)
{
    struct verdict_fingerprint f;
    char name[sizeof f.value + 16];
    (void)context;
    states_fingerprint(d, &f);
    snprintf(name, sizeof name, "%d:%s", f.algorithm, f.value);
    return silence.is_known && silence.is_known(silence.context, name);
}

bool states_are_verdict(const struct verdict *v)
{
    return v->states && v->states->is_verdict;
}

static void other_add(struct verdict *v, const struct failed_test *other)
{
    if (v->others <= FAILURE_ITEMS)
        *ARRAY_ADD(v->other, v->others) = *other;
}

/* Each further kind is a failure of its own, and so is a failed test. A known difference then hides neither. */
static void verdict_take(struct conclusion *c)
{
    struct verdict *v = &c->verdict;
    if (v->fingerprint.algorithm && c->kind != CONCLUSION_RULE) {
        struct failed_test former = {.item = c->item, .fingerprint = v->fingerprint};
        text_copy(c->aliases, former.aliases, sizeof former.aliases);
        other_add(v, &former);
    }
    for (size_t i = 1; i < v->states->count; i++) {
        struct failed_test kind = {.difference = v->states->shown[i]};
        states_fingerprint(kind.difference, &kind.fingerprint);
        other_add(v, &kind);
    }

    v->states->is_verdict = true;
    v->status = VERDICT_VIOLATED;
    c->kind = CONCLUSION_VIOLATION;
    c->item = NULL;
    *c->aliases = 0;
    states_fingerprint(v->states->shown[0], &v->fingerprint);
}

/* The values of its variables are not read: only those that differ are shown. */
static void excerpt_want(struct verdict *v)
{
    const struct states_difference *d = v->states->shown[0];
    const struct states_line *line = d->inputs ? &d->input->at : &states_culprit(d)->write;
    const struct replay_frame place = replay_frame_at(line->function, line->file, line->line);
    const struct excerpt_visit visit = {.process = states_culprit(d)->process};
    struct excerpt *x = excerpts_want(&v->excerpts, EXCERPT_CAUSE, &place, &visit);
    if (x)
        x->has_replayed = true;
    v->states->excerpt = x;
}

static bool can_replay(struct store *s)
{
    return store_has(s, STORE_STREAMS) && !store_is_unfinished(s);
}

static struct states_report *report_get(const struct conclusion_run *run, unsigned wanted, bool is_asked)
{
    struct own_probes own;
    own_probes_find(run->store, &own);
    struct allowance allowance = allowance_begin("the nodes' data", run->process, run->processes);
    allowance.limit *= is_asked ? ALLOWANCES_IF_ASKED : 1;
    const struct states_request request = {
        {run->store, run->process, run->processes, own.name, own.text,
         .progress = wanted & CONCLUSION_QUIET ? NULL : bar_step, .is_implicit = true},
        allowance,
        .explains = wanted & CONCLUSION_SOURCE,
        .rehearses = states_option_is_carried(run->store),
        .is_known = is_known,
    };
    struct states_report *report = NULL;
    if (can_replay(run->store) && (is_asked || states_may_exist(&request.run))) {
        report = states_check(&request);
    } else if (is_asked) {
        report = xcalloc(1, sizeof *report);
        report->gap[STATES_NO_REPLAY] = (struct states_gap){true, 0, "the run is redacted or unfinished"};
    }
    progress_finish(&bar);
    free(own.text);
    return report;
}

static void option_suggest(struct verdict *v, const struct conclusion_run *run)
{
    const struct probe_request request = {.store = run->store, .process = run->process, .processes = run->processes};
    for (size_t i = 0; i < v->gaps; i++) {
        if (v->gap[i].is_about_states && can_replay(run->store) && states_may_exist(&request))
            text_copy("the nodes' data were not compared; `drd explain --states` does that", v->gap[i].text,
                      sizeof v->gap[i].text);
    }
}

void states_conclude(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    struct verdict *v = &c->verdict;
    const bool is_asked = states_option_is_set(run->store);
    const bool is_shown = (wanted & CONCLUSION_ACCOUNT) && (wanted & CONCLUSION_SOURCE);
    const bool wants_lead = is_shown && conclusion_is_red(c) && !derived_is_hidden(run->store);
    if (is_shown && !is_asked && !wants_lead)
        option_suggest(v, run);
    if (v->status == VERDICT_VIOLATED || v->finding || v->autopsy || (!is_asked && !wants_lead))
        return;
    struct states_report *report = report_get(run, wanted, is_asked);
    if (!report)
        return;

    v->states = xcalloc(1, sizeof *v->states);
    *v->states = (struct compared_states){.report = report, .is_asked = is_asked};
    for (size_t i = 0; i < report->differences; i++) {
        if (!is_known(NULL, &report->difference[i]))
            v->states->shown[v->states->count++] = &report->difference[i];
    }
    states_gaps_add(v);
    if (v->states->count && (wanted & CONCLUSION_SOURCE))
        excerpt_want(v);
    if (is_asked && v->states->count && !v->promise)
        verdict_take(c);
}

void states_free(struct compared_states *s)
{
    if (s)
        states_report_free(s->report);
    free(s);
}
