/* Keeps porcupine's histories in the run, and links a rejected one to the test's failure. */
#include "clients/checked.h"

#include <stdlib.h>

#include "clients/porcupine.h"
#include "store/derived.h"
#include "store/redact.h"
#include "tracer/tracer.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/secret_value.h"
#include "util/units.h"

#define CHECKED_FACT "checked_history"
#define CHECKED_VERSION 2
#define UNMASKED_VERSION 1 /* It may hold secrets, so a new replay replaces it if possible. */

/* These count only if a replay cannot tell the effect of a check, as when the test draws a rejected history before it
 * fails. Drawing takes well under a millisecond for each operation. */
#define REPORT_DELAY (100 * MILLISECOND)
#define REPORT_DELAY_PER_OPERATION MILLISECOND

/* ---- the stored form ---- */

static void operation_write(const struct operation *op, struct json_writer *j)
{
    jw_object(j);
    jw_put_uint(j, "kind", op->kind);
    jw_put_string(j, "client", op->client);
    jw_put_string(j, "key", op->key);
    jw_put_string(j, "value", op->value);
    jw_put_bool(j, "is_number", op->is_number);
    jw_put_string(j, "request", op->request);
    jw_put_string(j, "answer", op->answer);
    jw_put_uint(j, "start", op->start);
    jw_put_uint(j, "end", op->end);
    jw_put_uint(j, "process", op->ended.process);
    jw_put_uint(j, "sequence", op->ended.sequence);
    jw_end(j);
}

static void operation_parse(struct operations *all, const json_t *from)
{
    const uint64_t kind = jr_uint(from, "kind");
    const uint64_t end = jr_wide_uint(from, "end");
    operations_add(all, &(struct operation){
                            .source = OPERATION_OF_CHECKER,
                            .kind = kind <= OPERATION_DELETE ? (enum operation_kind)kind : OPERATION_OTHER,
                            .outcome = OPERATION_DONE,
                            .client = jr_text(from, "client"),
                            .key = jr_text(from, "key"),
                            .value = jr_text(from, "value"),
                            .is_number = jr_bool(from, "is_number"),
                            .request = jr_text(from, "request"),
                            .answer = jr_text(from, "answer"),
                            .start = jr_wide_uint(from, "start"),
                            .end = end,
                            .ended = {(uint32_t)jr_uint(from, "process"), jr_uint(from, "sequence"), end, 0},
                        });
}

static void unexplained_write(const struct unexplained *u, struct json_writer *j)
{
    jw_object(j);
    jw_put_uint(j, "process", u->process);
    jw_put_uint(j, "task", u->task);
    jw_put_uint(j, "checked", u->checked);
    jw_put_uint(j, "operations", u->operations);
    jw_put_uint(j, "effect", u->effect);
    jw_put_uint(j, "operation", u->operation);
    jw_put_uint(j, "source", u->source);
    jw_put_uint(j, "missed", u->missed);
    jw_put_string(j, "got", u->got);
    jw_put_string(j, "expected", u->expected);
    jw_put_uint(j, "asked", u->asked);
    jw_put_uint(j, "asked_store", u->asked_store);
    jw_put_uint(j, "answered", u->answered);
    jw_put_uint(j, "input", u->input);
    jw_put_uint(j, "output", u->output);
    jw_put_array(j, "members");
    for (size_t i = 0; i < UNEXPLAINED_MEMBERS; i++)
        jw_uint(j, u->member[i]);
    jw_end(j);
    jw_end(j);
}

/* A run may come from anybody, so an index is checked. */
static size_t index_parse(const struct checked *c, const json_t *from, const char *key)
{
    const uint64_t index = jr_wide_uint(from, key);
    return index < c->history.count ? index : NO_OPERATION;
}

static void unexplained_parse(struct checked *c, const json_t *from)
{
    const uint64_t effect = jr_uint(from, "effect");
    struct unexplained u = {.process = (uint32_t)jr_uint(from, "process"),
                            .task = jr_uint(from, "task"),
                            .checked = jr_wide_uint(from, "checked"),
                            .operations = jr_uint(from, "operations"),
                            .effect = effect < EFFECTS ? (enum check_effect)effect : EFFECT_UNTRIED,
                            .operation = index_parse(c, from, "operation"),
                            .source = index_parse(c, from, "source"),
                            .missed = index_parse(c, from, "missed"),
                            .asked = jr_uint(from, "asked"),
                            .asked_store = jr_uint(from, "asked_store"),
                            .answered = jr_uint(from, "answered"),
                            .input = jr_uint(from, "input"),
                            .output = jr_uint(from, "output")};
    jr_text_copy(from, "got", u.got, sizeof u.got);
    jr_text_copy(from, "expected", u.expected, sizeof u.expected);
    for (size_t i = 0; i < UNEXPLAINED_MEMBERS; i++)
        u.member[i] = (uint64_t)json_integer_value(json_array_get(json_object_get(from, "members"), i));
    if (u.operation != NO_OPERATION)
        *ARRAY_ADD(c->unexplained, c->count) = u;
}

static void checked_store(const struct checked *c, struct store *s)
{
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, "");
    jw_object(j);
    jw_put_uint(j, "version", CHECKED_VERSION);
    jw_put_array(j, "operations");
    for (size_t i = 0; i < c->history.count; i++)
        operation_write(&c->history.item[i], j);
    jw_end(j);
    jw_put_array(j, "unexplained");
    for (size_t i = 0; i < c->count; i++)
        unexplained_write(&c->unexplained[i], j);
    jw_end(j);
    jw_end(j);
    derived_json_store(&json, s, CHECKED_FACT);
}

/* Masks the named members of a stored object, which are about the given operation. */
static void members_mask(json_t *object, const char *const *names, const json_t *operation)
{
    const char *key = jr_text(operation, "key") ?: "";
    const bool is_secret = secret_is_path(key) || secret_is_path(jr_text(operation, "request") ?: "");
    for (; *names; names++) {
        const char *text = jr_text(object, *names);
        if (!text)
            continue;
        char *shown = is_secret ? xstrdup(SECRET_MASKED) : secret_value_shown(key, text);
        secret_text_hide(shown, strlen(shown));
        json_object_set_new(object, *names, json_string(shown));
        free(shown);
    }
}

static void stored_mask(const json_t *operations, const json_t *unexplained)
{
    for (size_t i = 0; i < json_array_size(unexplained); i++) {
        json_t *u = json_array_get(unexplained, i);
        const json_t *op = json_array_get(operations, jr_wide_uint(u, "operation"));
        members_mask(u, (const char *const[]){"got", "expected", NULL}, op);
    }
    for (size_t i = 0; i < json_array_size(operations); i++) {
        json_t *op = json_array_get(operations, i);
        members_mask(op, (const char *const[]){"value", "request", "answer", NULL}, op);
    }
}

static bool checked_load(struct checked *c, struct store *s, unsigned version)
{
    char *text = store_fact_text(s, CHECKED_FACT);
    json_t *stored = json_loads(text, 0, NULL);
    const json_t *operations = json_object_get(stored, "operations");
    const json_t *unexplained = json_object_get(stored, "unexplained");
    const bool has_version = jr_uint(stored, "version") == version;
    if (has_version && version == UNMASKED_VERSION)
        stored_mask(operations, unexplained);
    for (size_t i = 0; has_version && i < json_array_size(operations); i++)
        operation_parse(&c->history, json_array_get(operations, i));
    for (size_t i = 0; has_version && i < json_array_size(unexplained); i++)
        unexplained_parse(c, json_array_get(unexplained, i));
    json_decref(stored);
    free(text);
    return has_version;
}

/* ---- reading ---- */

static bool checked_replay(struct checked *out, const struct run *run, struct drd_error *e)
{
    bool has_replayed = false;
    bool is_whole = true; /* A run that is still being recorded may get more. */
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        const struct checked_process test = {run, p->number};
        if (!failure_is_go_test(p) || !porcupine_is_linked(&test))
            continue;
        if (!checked_add(out, &test, e))
            return false;
        has_replayed = true;
        is_whole &= p->complete;
    }
    out->is_stored = has_replayed && is_whole;
    if (out->is_stored)
        checked_store(out, run->store);
    return true;
}

bool checked_read(struct checked *out, const struct run *run, struct drd_error *e)
{
    *out = (struct checked){0};
    out->is_stored = checked_load(out, run->store, CHECKED_VERSION);
    if (out->is_stored)
        return true;

    const bool is_read = !store_has(run->store, STORE_STREAMS) || checked_replay(out, run, e);
    struct checked former = {0};
    if (out->is_stored || !checked_load(&former, run->store, UNMASKED_VERSION))
        return is_read;
    checked_fini(out);
    *out = former;
    return true;
}

void checked_fini(struct checked *c)
{
    operations_fini(&c->history);
    free(c->unexplained);
    *c = (struct checked){0};
}

/* The last rejection before the failure, or NULL. One in the failing goroutine wins, since tests may run in parallel.
 */
static struct unexplained *last_rejection(const struct checked *c, const struct moment *m)
{
    struct unexplained *last = NULL;
    for (size_t i = 0; i < c->count; i++) {
        struct unexplained *u = &c->unexplained[i];
        /* The time of a failure is that of the last event before it. */
        const bool is_before = u->process == m->at.process && u->checked <= m->at.time;
        const bool is_outranked = last && last->task == m->task && u->task != m->task;
        if (is_before && !is_outranked)
            last = u;
    }
    return last;
}

static bool has_led_to(const struct unexplained *u, const struct moment *m)
{
    if (u->effect == EFFECT_FAILS_TEST || u->effect == EFFECT_NONE)
        return u->effect == EFFECT_FAILS_TEST;
    const uint64_t delay = REPORT_DELAY + u->operations * REPORT_DELAY_PER_OPERATION;
    return u->task == m->task && m->at.time - u->checked <= delay;
}

void checked_conclude(struct conclusion *c, const struct run *run)
{
    if (!c->failure.failed || c->moment.source != MOMENT_CALL)
        return;

    struct checked *all = xmalloc(sizeof *all);
    const bool is_read = checked_read(all, run, &(struct drd_error){0});
    struct unexplained *u = is_read ? last_rejection(all, &c->moment) : NULL;
    if (u && u->effect == EFFECT_UNTRIED && store_has(run->store, STORE_STREAMS)) {
        const struct checked_process test = {run, u->process};
        u->effect = check_effect_try(&test, u, &c->moment);
        if (u->effect != EFFECT_UNTRIED && all->is_stored)
            checked_store(all, run->store);
    }
    all->subject = u && has_led_to(u, &c->moment) ? u : NULL;
    if (all->subject)
        c->verdict.checked = all;
    else
        checked_free(all);
}

void checked_free(struct checked *c)
{
    if (c)
        checked_fini(c);
    free(c);
}
