#include "conclude/states.h"

#include <inttypes.h>
#include <stdlib.h>

#include "conclude/failed_tests.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "store/redact.h"
#include "store/states_option.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define GAP_WORDS 320         /* bytes of a gap's sentence, without its path */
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
    c->item = NULL;
    *c->aliases = 0;
    states_fingerprint(v->states->shown[0], &v->fingerprint);
}

static bool can_replay(struct store *s)
{
    return store_has(s, STORE_STREAMS) && !store_is_unfinished(s);
}

static struct states_report *report_get(const struct run *run, bool is_asked, bool explains)
{
    struct own_probes own;
    own_probes_find(run->store, &own);
    struct allowance allowance = allowance_begin("the nodes' data", run->process, run->processes);
    allowance.limit *= is_asked ? ALLOWANCES_IF_ASKED : 1;
    const struct states_request request = {
        {run->store, run->process, run->processes, own.name, own.text, .progress = bar_step, .is_implicit = true},
        allowance,
        .explains = explains,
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

static void option_suggest(struct verdict *v, const struct run *run)
{
    const struct probe_request request = {.store = run->store, .process = run->process, .processes = run->processes};
    if (verdict_gap(v, GAP_STATES) && can_replay(run->store) && states_may_exist(&request))
        verdict_gap_set(v, GAP_STATES, "the nodes' data were not compared; `drd explain --states` does that");
}

const struct states_side *states_culprit(const struct states_difference *d)
{
    const struct states_side *first = &d->side[0];
    const struct states_side *second = &d->side[1];
    if (second->origin == STATES_OTHER_CLOCK)
        return first;
    if (second->origin != STATES_APPLIED || (second->is_outside && !first->is_outside))
        return second;
    return second->write.line && !first->write.line ? second : first;
}

enum claim_evidence states_evidence(const struct states_difference *d)
{
    const struct states_side *s = states_culprit(d);
    if (s->origin == STATES_STARTED)
        return CLAIM_POSSIBLE;
    if (s->origin != STATES_APPLIED || s->is_outside)
        return CLAIM_SEEN;
    return d->inputs && d->input->is_proved ? CLAIM_PROVED : CLAIM_POSSIBLE;
}

static void gap_text(enum states_gap_kind kind, const struct states_gap *gap, char *out, size_t size)
{
    char fields[STATES_PATH + 32] = "";
    snprintf(fields, sizeof fields, gap->count > 3 ? "%s and %" PRIu64 " more" : "%s", gap->detail, gap->count - 3);
    const char *const not_compared = "the nodes' data were not compared";
    switch (kind) {
    case STATES_NO_MACHINE:
        snprintf(out, size, "%s: no state machine was found. A probe file can name one (docs/different-data.md)",
                 not_compared);
        break;
    case STATES_NO_PAIR: snprintf(out, size, "%s: no two nodes applied the same entries", not_compared); break;
    case STATES_NO_REPLAY: snprintf(out, size, "some data were not compared: %s", gap->detail); break;
    case STATES_BAD_FILE: snprintf(out, size, "%s: %s", not_compared, gap->detail); break;
    case STATES_TOO_LARGE:
        snprintf(out, size,
                 "some data were not compared: the state of %s exceeds %d million values, %d MiB, or %d million keys "
                 "in a map",
                 gap->detail, STATES_VALUES_MOST / 1000000, STATES_MEBIBYTES_MOST, STATES_MAP_MOST / 1000000);
        break;
    case STATES_TOO_SLOW:
        snprintf(out, size, "some data were not compared: the replays reached their limit of %" PRIu64 " s",
                 gap->count);
        break;
    case STATES_SNAPSHOT_STUB:
        snprintf(out, size, "Snapshot is a stub: it saved nothing, so DRD cannot tell data from local fields. %s%s",
                 gap->count ? "These differ: " : "No field differs", fields);
        break;
    case STATES_SNAPSHOT_FAILS:
        snprintf(out, size, "whether these differences count, since Snapshot could not be called in a replay: %s",
                 fields);
        break;
    case STATES_LOST:
        snprintf(out, size, "whether the snapshot should hold %s: the nodes agreed until one restored it", fields);
        break;
    case STATES_DATABASE:
        snprintf(out, size, "an SQL database of %s: it is no SQLite file that the recording shows whole", gap->detail);
        break;
    default: snprintf(out, size, "differences in fields that the snapshot does not hold: %s", fields); break;
    }
}

static void states_gaps_add(struct verdict *v)
{
    const struct states_report *r = v->states->report;
    v->record.has_compared_data = r->indexes != 0;
    if (r->indexes)
        gaps_remove(&v->record.gaps, GAP_STATES);

    for (enum states_gap_kind kind = 0; kind < STATES_GAP_KINDS; kind++) {
        char text[GAP_WORDS + STATES_PATH];
        const bool is_decisive = v->states->is_asked && kind < STATES_SNAPSHOT_STUB && kind != STATES_NO_PAIR;
        if (!r->gap[kind].is_set || (!v->states->is_asked && kind <= STATES_NO_PAIR))
            continue;
        gap_text(kind, &r->gap[kind], text, sizeof text);
        verdict_gap_add(v, is_decisive ? GAP_DATA_UNCOMPARED : GAP_DATA_NOTE, "%s", text);
    }
}

static bool wants_lead(const struct conclusion *c, const struct run *run)
{
    return conclusion_is_red(c) && !derived_is_hidden(run->store);
}

static bool has_violation(const struct verdict *v)
{
    return v->status == VERDICT_VIOLATED || v->finding || v->autopsy;
}

bool states_lead_is_due(const struct conclusion *c, const struct run *run)
{
    if (c->verdict.states || !wants_lead(c, run) || has_violation(&c->verdict) || !can_replay(run->store))
        return false;

    struct own_probes own;
    own_probes_find(run->store, &own);
    const struct probe_request request = {run->store, run->process, run->processes,
                                          own.name,   own.text,     .is_implicit = true};
    const bool may_exist = states_may_exist(&request);
    free(own.text);
    return may_exist;
}

static void report_add(struct verdict *v, const struct run *run, bool is_asked, bool explains)
{
    struct states_report *report = has_violation(v) ? NULL : report_get(run, is_asked, explains);
    if (!report)
        return;

    v->states = xcalloc(1, sizeof *v->states);
    *v->states = (struct compared_states){.report = report, .is_asked = is_asked};
    for (size_t i = 0; i < report->differences; i++) {
        if (!is_known(NULL, &report->difference[i]))
            v->states->shown[v->states->count++] = &report->difference[i];
    }
    states_gaps_add(v);
}

void states_conclude(struct conclusion *c, const struct run *run, bool explains)
{
    struct verdict *v = &c->verdict;
    report_add(v, run, true, explains);
    if (v->states && v->states->count && !v->promise)
        verdict_take(c);
}

void states_lead_add(struct conclusion *c, const struct run *run)
{
    if (states_option_is_set(run->store))
        return;
    if (wants_lead(c, run))
        report_add(&c->verdict, run, false, true);
    else
        option_suggest(&c->verdict, run);
}

void states_free(struct compared_states *s)
{
    if (s)
        states_report_free(s->report);
    free(s);
}
