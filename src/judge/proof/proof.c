/* A proof in a run: fact "proof", one JSON object. */
#include "proof/proof.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "fingerprint/fingerprint.h"
#include "store/derived.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "verdict/verdict.h"

#define KEY "proof"
#define LENGTH_MOST (256 * 1024)

const char *const proof_state_names[PROOF_STATES] = {
    [PROOF_NONE] = "none", [PROOF_PROVED] = "proved", [PROOF_HOLDS] = "holds", [PROOF_OPEN] = "open"};

/* ---- writing ---- */

static void count_json(struct json_writer *j, const char *key, const struct proof_count *c)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", c->runs);
    jw_put_uint(j, "violated", c->same);
    jw_put_uint(j, "gone", c->gone);
    jw_put_uint(j, "other", c->other);
    jw_put_uint(j, "not_judged", c->open);
    jw_put_uint(j, "rule_broken", c->broke);
    jw_put_uint(j, "passed", c->passed);
    jw_end(j);
}

static void trials_json(struct json_writer *j, const struct proof *p)
{
    jw_put_array(j, "tried");
    for (size_t i = 0; i < p->trials; i++) {
        const struct proof_trial *t = &p->trial[i];
        jw_object(j);
        jw_put_text(j, "option", t->option);
        jw_put_string(j, "text", t->text);
        jw_put_bool(j, "decision", t->decision);
        count_json(j, "changed", &t->changed);
        count_json(j, "unchanged", &t->unchanged);
        jw_end(j);
    }
    jw_end(j);
}

static void points_json(struct json_writer *j, const struct proof *p)
{
    jw_put_array(j, "decided");
    for (size_t i = 0; i < p->points; i++) {
        jw_object(j);
        jw_put_uint(j, "step", p->point[i].step);
        jw_put_text(j, "event", p->point[i].event);
        count_json(j, "continuations", &p->point[i].count);
        jw_end(j);
    }
    jw_end(j);
}

void proof_json(const struct proof *p, struct json_writer *j)
{
    char words[2 * PROOF_WORDS];
    proof_words(p, words, sizeof words);
    jw_object(j);
    jw_put_string(j, "state", proof_state_names[p->state]);
    jw_put_string(j, "text", words);
    jw_put_uint(j, "times", p->times);
    jw_put_bool(j, "stopped", p->stopped);
    jw_put_string(j, "cause", p->cause);
    jw_put_string(j, "fingerprint", p->fingerprint);
    jw_key(j, "proving");
    if (p->state == PROOF_PROVED)
        jw_uint(j, p->proving);
    else
        jw_null(j);
    trials_json(j, p);
    points_json(j, p);
    jw_end(j);
}

bool proof_keep(struct store *s, const struct proof *p)
{
    struct derived_json json;
    proof_json(p, derived_json_begin(&json, ""));
    derived_json_store(&json, s, KEY);
    return !derived_is_temporary(s);
}

/* ---- reading: the file may be anybody's ---- */

static unsigned number(const json_t *object, const char *key)
{
    json_int_t value = json_integer_value(json_object_get(object, key));
    return value < 0 || value > 1000000 ? 0 : (unsigned)value;
}

static struct proof_count count_get(const json_t *object, const char *key)
{
    const json_t *c = json_object_get(object, key);
    return (struct proof_count){number(c, "runs"),       number(c, "violated"),    number(c, "gone"),  number(c, "other"),
                                number(c, "not_judged"), number(c, "rule_broken"), number(c, "passed")};
}

static void trials_get(struct proof *p, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list) && p->trials < PROOF_TRIALS; i++) {
        const json_t *one = json_array_get(list, i);
        struct proof_trial *t = &p->trial[p->trials++];
        jr_text_copy(one, "option", t->option, sizeof t->option);
        jr_text_copy(one, "text", t->text, sizeof t->text);
        t->decision = jr_bool(one, "decision");
        t->changed = count_get(one, "changed");
        t->unchanged = count_get(one, "unchanged");
    }
}

static void points_get(struct proof *p, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list) && p->points < PROOF_POINTS; i++) {
        const json_t *one = json_array_get(list, i);
        struct proof_point *point = &p->point[p->points++];
        point->step = number(one, "step");
        jr_text_copy(one, "event", point->event, sizeof point->event);
        point->count = count_get(one, "continuations");
    }
}

static enum proof_state state_get(const json_t *object)
{
    const char *name = json_string_value(json_object_get(object, "state"));
    for (int i = 0; name && i < PROOF_STATES; i++)
        if (!strcmp(name, proof_state_names[i]))
            return (enum proof_state)i;
    return PROOF_NONE;
}

static bool proof_get(struct proof *p, const char *text)
{
    json_t *object = json_loads(text, 0, NULL);
    p->state = state_get(object);
    p->times = number(object, "times");
    p->stopped = jr_bool(object, "stopped");
    jr_text_copy(object, "cause", p->cause, sizeof p->cause);
    jr_text_copy(object, "fingerprint", p->fingerprint, sizeof p->fingerprint);
    trials_get(p, json_object_get(object, "tried"));
    points_get(p, json_object_get(object, "decided"));
    p->proving = number(object, "proving");
    json_decref(object);
    return p->state != PROOF_NONE && (p->state != PROOF_PROVED || p->proving < p->trials);
}

/* With other rules, another event may be the cause: what was proved of the old one is not said of that. */
static bool is_about(const struct proof *p, const struct verdict *v)
{
    struct verdict_fingerprint f;
    char event[sizeof p->cause];
    const char *value = strchr(p->fingerprint, ':'); /* of a cause all algorithms since the third make one value */
    if (!v->cause.rule_break || !value || !fingerprint_raft(v, &f))
        return false;
    if (strcmp(value + 1, f.value) != 0) /* An earlier release named the cause by its own shape. */
        fingerprint_raft_by(v, v->cause.rule_break, &f);
    verdict_event(v, &v->cause.rule_break->at, event, sizeof event);
    return !strcmp(event, p->cause) && !strcmp(value + 1, f.value);
}

struct proof *proof_read(struct store *s, const struct verdict *v)
{
    struct proof *p = xcalloc(1, sizeof *p);
    char *text = xmalloc(LENGTH_MOST);
    bool good = store_fact(s, KEY, text, LENGTH_MOST) && proof_get(p, text) && is_about(p, v);
    free(text);
    if (good)
        return p;
    free(p);
    return NULL;
}

static unsigned runs_all(const struct proof *p)
{
    unsigned runs = 0;
    for (size_t i = 0; i < p->trials; i++)
        runs += p->trial[i].changed.runs;
    return runs;
}

void proof_words(const struct proof *p, char *out, size_t size)
{
    const struct proof_trial *t = p->state == PROOF_PROVED ? &p->trial[p->proving] : NULL;
    if (t)
        snprintf(out, size, "%s, tried in this run: gone in %u of %u runs; without that change it occurs in %u of %u", t->text, t->changed.gone,
                 t->changed.runs, t->unchanged.same, t->unchanged.runs);
    else if (p->state == PROOF_HOLDS)
        snprintf(out, size, "none: with each of %zu changes, one at a time, it still occurs (%u runs); other values and combinations were not tried",
                 p->trials, runs_all(p));
    else if (!p->trials)
        snprintf(out, size, "none: the chain has no input that can be changed");
    else
        snprintf(out, size, "none: %zu changes were tried one at a time; none removes the failure in all runs with every run checked",
                 p->trials);
}

void verdict_proof(struct verdict *v, struct proof *p)
{
    free(v->proof);
    v->proof = p;
    if (!p || p->state != PROOF_PROVED)
        return;
    v->cause.certainty = CERTAINTY_PROVED;
    v->cause.evidence = CLAIM_PROVED;
    v->cause.settle = (struct sentence){0};
}
