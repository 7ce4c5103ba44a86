#include <stdlib.h>
#include <string.h>

#include "answer/answer.h"
#include "autopsy/report.h"
#include "cause/cause.h"
#include "cause/inside.h"
#include "conclude/failed_tests.h"
#include "describe/beside.h"
#include "promise/exhaustion.h"
#include "proof/proof.h"
#include "screen/diagnostic.h"
#include "sections/raft.h"
#include "sections/tests.h"
#include "sections/waits.h"
#include "verdict/names.h"
#include "verdict/data_words.h"
#include "verdict/verdict.h"

static void json_entry(struct json_writer *j, const struct raft_variant *e)
{
    jw_object(j);
    if (e) {
        jw_put_uint(j, "index", e->index);
        jw_put_uint(j, "term", e->term);
        jw_put_text(j, "text", e->text);
        jw_put_digest(j, "digest", e->digest);
    }
    jw_end(j);
}

static void json_event(struct json_writer *j, const struct verdict *v, const struct raft_side *side, size_t number,
                       const struct raft_witness *w)
{
    char event[RAFT_NODE_NAME + 32];
    verdict_event(v, w, event, sizeof event);
    jw_object(j);
    jw_put_string(j, "event", event);
    verdict_step_json(v, w, "step", j);
    jw_put_string(j, "node", verdict_node(v, side, w));
    jw_put_uint(j, "side", number);
    jw_put_bool(j, "seen", raft_witness_seen(w));
    jw_put_string(j, "text", verdict_how(w));
    jw_end(j);
}

/* All nodes on any side, each once. */
static void json_nodes(struct json_writer *j, const struct verdict *v, const struct raft_finding *f)
{
    const char *named[RAFT_SIDES * RAFT_SIDE_WITNESSES];
    size_t count = 0;
    jw_put_array(j, "nodes");
    for (size_t i = 0; i < f->sides; i++) {
        for (size_t w = 0; w < f->side[i].witnesses; w++) {
            const char *name = verdict_node(v, &f->side[i], &f->side[i].witness[w]);
            size_t known = 0;
            while (known < count && strcmp(named[known], name) != 0)
                known++;
            if (known < count)
                continue;
            named[count++] = name;
            jw_string(j, name);
        }
    }
    jw_end(j);
}

/* What a finding is, inside an object that is open. */
static void json_finding(struct json_writer *j, const struct verdict *v, const struct raft_finding *f)
{
    jw_put_string(j, "property", raft_property_names[f->property].name);
    jw_put_string(j, "reference", raft_property_names[f->property].reference);
    char *text = verdict_headline_text(v, f);
    jw_put_string(j, "text", text);
    free(text);
    jw_put_bool(j, "seen", raft_finding_grade(v->model, f) == GRADE_SEEN);
    jw_put_known(j, "index", f->index);
    jw_put_known(j, "term", f->term);
    json_nodes(j, v, f);
    data_json(j, v, f);
    jw_put_array(j, "entries");
    for (size_t i = 0; i < f->sides; i++)
        json_entry(j, f->side[i].variant);
    jw_end(j);
    jw_put_array(j, "events");
    for (size_t i = 0; i < f->sides; i++) {
        for (size_t w = 0; w < f->side[i].witnesses; w++)
            json_event(j, v, &f->side[i], i, &f->side[i].witness[w]);
    }
    jw_end(j);
}

/* The first problem of an autopsy, with the members that every violation has. */
static void json_autopsy_problem(struct json_writer *j, const struct autopsy_report *r)
{
    jw_put_string(j, "property", "Data Directories");
    jw_put_string(j, "reference", "docs/drd-autopsy.md");
    jw_put_string(j, "text", r->text);
    jw_put_bool(j, "seen", true);
    jw_put_known(j, "index", 0);
    jw_put_known(j, "term", 0);
    jw_put_array(j, "nodes");
    jw_string(j, r->node);
    jw_end(j);
    jw_put_array(j, "entries");
    jw_end(j);

    char event[RAFT_NODE_NAME + 32];
    snprintf(event, sizeof event, "%.63s@0", r->node);
    jw_put_array(j, "events");
    jw_object(j);
    jw_put_string(j, "event", event);
    jw_put_string(j, "node", r->node);
    jw_put_uint(j, "side", 0);
    jw_put_bool(j, "seen", true);
    jw_put_string(j, "text", "its files show it");
    jw_end(j);
    jw_end(j);
}

/* A possible violation gives way to a difference in the data, which was seen. May return NULL. */
static const struct raft_finding *first_finding(const struct verdict *v)
{
    return v->possible && v->status != VERDICT_VIOLATED ? v->possible->finding : v->finding;
}

static void json_verdict(struct json_writer *j, const struct verdict *v)
{
    jw_put_object(j, "verdict");
    jw_put_string(j, "status", verdict_status_names[v->status]);
    if (first_finding(v)) /* The member is promised for each violation, also if that is not the failure. */
        json_finding(j, v, first_finding(v));
    else if (v->claims.failure == CLAIM_DIFFERENCE)
        states_verdict_json(v, j);
    else if (v->claims.failure == CLAIM_AUTOPSY)
        json_autopsy_problem(j, v->autopsy);
    jw_end(j);
    if (v->autopsy) {
        jw_put_object(j, "autopsy");
        autopsy_report_json(v->autopsy, j);
        jw_end(j);
    }
}

/* Null where nothing is said. */
static void json_sentence(struct json_writer *j, const char *key, const struct sentence *s)
{
    char text[SENTENCE_MAX];
    jw_put_string(j, key, sentence_is_empty(s) ? NULL : sentence_text(s, text, sizeof text));
}

/* The same in pieces, each with what it is: [{"node": "n1"}, {"text": " leads term "}, {"term": 4}] */
static void json_parts(struct json_writer *j, const struct sentence *s)
{
    jw_put_array(j, "parts");
    for (size_t i = 0; i < s->parts; i++) {
        const enum sentence_kind kind = s->part[i].kind;
        char number[24];
        size_t length;
        const char *words = sentence_words(s, i, number, &length);
        jw_object(j);
        jw_key(j, sentence_kind_names[kind]);
        if (kind == SENTENCE_TERM || kind == SENTENCE_INDEX || kind == SENTENCE_NUMBER)
            jw_uint(j, s->part[i].number);
        else
            jw_bytes(j, words, length);
        jw_end(j);
    }
    jw_end(j);
}

static void json_class(struct json_writer *j, const struct verdict *v, const struct raft_break *b)
{
    char event[RAFT_NODE_NAME + 32];
    verdict_event(v, &b->at, event, sizeof event);
    jw_put_string(j, "class", raft_classes[b->class].id);
    jw_put_string(j, "title", raft_classes[b->class].title);
    jw_put_string(j, "rule", raft_classes[b->class].rule);
    jw_put_string(j, "reference", raft_classes[b->class].reference);
    jw_put_string(j, "node", b->unrecorded ? b->peer : v->model->node[b->at.node].name);
    jw_put_string(j, "event", event);
    verdict_step_json(v, &b->at, "step", j);
    json_sentence(j, "text", &b->says);
    if (*b->library)
        jw_put_string(j, "library", b->library);
}

/* The second class that fits the same events. Left out if there is none. */
static void json_alternative(struct json_writer *j, const struct raft_break *b)
{
    if (!b || !b->other)
        return;
    jw_put_object(j, "alternative");
    jw_put_string(j, "class", raft_classes[b->other].id);
    jw_put_string(j, "title", raft_classes[b->other].title);
    jw_put_string(j, "text", b->other_why);
    jw_end(j);
}

static void json_chain(struct json_writer *j, const struct verdict *v)
{
    char event[RAFT_NODE_NAME + 32];
    jw_put_array(j, "chain");
    for (size_t i = 0; i < v->cause.steps; i++) {
        const struct chain_step *step = &v->cause.step[i];
        verdict_event(v, &step->at, event, sizeof event);
        jw_object(j);
        jw_put_uint(j, "step", i + 1);
        jw_put_string(j, "node", v->model->node[step->at.node].name);
        jw_put_string(j, "event", event);
        verdict_step_json(v, &step->at, "step_name", j);
        json_sentence(j, "text", &step->says);
        json_parts(j, &step->says);
        jw_end(j);
    }
    jw_end(j);
}

static void json_stack(struct json_writer *j, const char *key, const struct replay_frame *frame, size_t frames)
{
    char offset[32];
    jw_put_array(j, key);
    for (size_t i = 0; i < frames; i++) {
        const struct replay_frame *f = &frame[i];
        snprintf(offset, sizeof offset, "0x%lx", (unsigned long)f->offset);
        jw_object(j);
        jw_put_string(j, "function", f->function);
        jw_put_text(j, "file", f->file);
        jw_put_known(j, "line", f->line);
        jw_put_string(j, "object", f->object);
        jw_put_string(j, "offset", f->offset ? offset : NULL);
        jw_end(j);
    }
    jw_end(j);
}

static void json_frames(struct json_writer *j, const struct verdict *v)
{
    json_stack(j, "frames", v->frame, v->frames);
    if (v->frames && v->detail.callees)
        json_stack(j, "callees", v->detail.callee, v->detail.callees);
    jw_put_text(j, "frames_note", v->frames_note);
    jw_put_string(j, "frames_site", verdict_site_id(v));
}

static void json_possible_cause(struct json_writer *j, const struct verdict *v)
{
    jw_put_object(j, "possible_cause");
    json_class(j, v, v->cause.rule_break);
    json_sentence(j, "settle", &v->cause.settle);
    json_alternative(j, v->cause.rule_break);
    json_frames(j, v);
    jw_end(j);
}

static void json_cause(struct json_writer *j, const struct verdict *v)
{
    static const char *const certainty[] = {
        [CERTAINTY_UNKNOWN] = "unknown", [CERTAINTY_LIKELY] = "likely", [CERTAINTY_KNOWN] = "known",
        [CERTAINTY_PROVED] = "proved"};
    static const char *const absent[] = {"class", "title", "rule", "reference", "node", "event", "text"};
    jw_put_object(j, "cause");
    if (v->cause.rule_break)
        json_class(j, v, v->cause.rule_break);
    for (size_t i = 0; !v->cause.rule_break && i < sizeof absent / sizeof *absent; i++)
        jw_put_string(j, absent[i], NULL);
    jw_put_string(j, "certainty", certainty[v->cause.certainty]);
    const bool explains_failure = (v->finding && v->cause.rule_break) || v->cause.explains_crash ||
                                  cause_explains_check(&v->cause, v->finding);
    jw_put_string(j, "evidence", explains_failure ? claim_evidence_id(v->cause.evidence) : NULL);
    json_sentence(j, "settle", &v->cause.settle);
    json_alternative(j, v->cause.rule_break);
    json_frames(j, v);
    jw_end(j);
}

/* A broken rule that is only a possible cause has a member of its own, and "cause" is unknown. */
static void json_causes(struct json_writer *j, const struct verdict *v)
{
    static const struct verdict unexplained;
    const bool is_only_possible = cause_is_only_possible(&v->cause, v->finding);
    json_cause(j, is_only_possible ? &unexplained : v);
    if (is_only_possible)
        json_possible_cause(j, v);
    json_chain(j, v);
}

/* Breaks of rules on which the violation does not depend, or that nothing came of. */
static void json_breaks(struct json_writer *j, const struct verdict *v)
{
    jw_put_array(j, "rule_breaks");
    for (size_t i = 0; i < v->model->breaks; i++) {
        const struct raft_break *b = &v->model->rule_break[i];
        if (b == v->cause.rule_break)
            continue;
        jw_object(j);
        json_class(j, v, b);
        jw_put_bool(j, "likely", raft_break_grade(v->model, b) != GRADE_SEEN);
        json_alternative(j, b);
        jw_put_uint(j, "times", b->count);
        jw_end(j);
    }
    jw_end(j);
}

static void json_also(struct json_writer *j, const struct verdict *v)
{
    jw_put_array(j, "also_seen");
    for (size_t i = 0; i < v->model->findings; i++) {
        if (&v->model->finding[i] == first_finding(v))
            continue;
        jw_object(j);
        json_finding(j, v, &v->model->finding[i]);
        jw_end(j);
    }
    jw_end(j);
}

static void json_gaps(struct json_writer *j, const struct verdict *v)
{
    jw_put_array(j, "not_seen");
    for (size_t i = 0; i < v->record.gaps.count; i++)
        jw_string(j, v->record.gaps.item[i].text);
    jw_end(j);
}

static void json_fingerprint(struct json_writer *j, const struct verdict *v)
{
    struct verdict_fingerprint f;
    jw_key(j, "fingerprint");
    if (!verdict_fingerprint(v, &f)) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_int(j, "algorithm", f.algorithm);
    jw_put_string(j, "value", f.value);
    jw_put_string(j, "text", f.text);
    jw_end(j);
}

static void json_others(struct json_writer *j, const struct verdict *v)
{
    if (!v->others)
        return;

    jw_put_array(j, "other_failures");
    for (const struct failed_test *t = v->other; t < v->other + v->others; t++) {
        char name[FINGERPRINT_NAMES];
        char *text = failed_test_text(t);
        snprintf(name, sizeof name, "%d:%s", t->fingerprint.algorithm, t->fingerprint.value);
        jw_object(j);
        jw_put_string(j, "fingerprint", name);
        jw_put_string(j, "text", text);
        jw_put_text(j, "event", t->event);
        jw_end(j);
        free(text);
    }
    jw_end(j);
}

void explanation_json(const struct explanation *x, const struct diagnostic *d, struct json_writer *j)
{
    const struct verdict *v = x->verdict;
    jw_object(j);
    jw_put_string(j, "schema", "drd.explain/1");
    jw_put_int(j, "format", 1);
    jw_put_string(j, "run", x->run);
    json_verdict(j, v);
    if (d)
        diagnostic_json(d, j);
    promise_json(v->promise, d, j);
    exhaustion_json(v->exhaustion, j);
    jw_put_string(j, "outcome", run_outcome_ids[v->outcome]);
    if (v->outcome == RUN_UNCHECKED || verdict_is_unplanned(v))
        jw_put_string(j, "unchecked", verdict_unchecked(v));
    jw_key(j, "failure");
    account_json(x, j);
    if (v->is_after_failure)
        jw_put_bool(j, "after_failure", true);
    stalls_json(v->stalls, j);
    clues_json(v->clues, j);
    inside_json(v, j);
    lowered_json(&v->lowered, j);
    hangs_json(v->hangs, j);
    excerpts_json(&v->excerpts, j);
    states_json(v, j);
    json_causes(j, v);
    if (v->proof) {
        jw_key(j, "proof");
        proof_json(v->proof, j);
    }
    json_also(j, v);
    json_breaks(j, v);
    json_fingerprint(j, v);
    json_others(j, v);
    json_gaps(j, v);
    missing_json(&v->record.missing, j);
    verdict_checked_json(v, j);
    tests_json(v, j);
    record_json(v, j);
    jw_end(j);
}
