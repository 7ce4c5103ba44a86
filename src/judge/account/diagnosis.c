/* A diagnosis as JSON. The run stores the same object that `drd explain --json` prints. */
#include "account/diagnosis.h"

#include <jansson.h>
#include <stdlib.h>

#include "store/derived.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"

static const char *const factor_name[FACTORS] = {"schedule", "random", "clock"};
static const char *const race_name[RACE_KINDS] = {"none", "read_too_early", "late_write", "late_read", "stale_read"};
static const char *const input_name[INPUT_KINDS] = {"none",      "random_bytes", "random_seed", "math_rand",
                                                    "map_order", "select",       "clock",       "full_second"};

bool diagnosis_is_same_line(const struct diagnosis_frame *a, const struct diagnosis_frame *b)
{
    const bool are_namesakes = *a->path && *b->path && strcmp(a->path, b->path) != 0;
    return a->line == b->line && !strcmp(a->file, b->file) && !are_namesakes;
}

bool diagnosis_has_cause(const struct diagnosis *d)
{
    const bool has_timer = d->timer.stack.frames && d->timer.longer_ns;
    return d->input.kind || d->wait.stack.frames || has_timer || d->race.kind || d->stale.kind;
}

size_t diagnosis_users_frame(const struct diagnosis_stack *s)
{
    for (size_t i = 0; i < s->frames; i++)
        if (diagnosis_is_users(&s->frame[i]))
            return i;
    for (size_t i = 0; i < s->frames; i++)
        if (!s->frame[i].is_dependency)
            return i;
    return 0;
}

const struct diagnosis_frame *diagnosis_reading_line(const struct diagnosis *d)
{
    const struct diagnosis_stack *read = &d->race.early;
    for (size_t i = 0; i < read->frames; i++)
        if (!strcmp(read->frame[i].function, d->wait.stack.frame[0].function))
            return &read->frame[i];
    return read->test.line ? &read->test : &read->frame[0];
}

const char *diagnosis_file(const struct diagnosis_frame *f)
{
    return *f->short_path ? f->short_path : f->file;
}

struct replay_frame diagnosis_place(const struct diagnosis_frame *f)
{
    struct replay_frame place = {.line = f->line};
    text_copy(f->function, place.function, sizeof place.function);
    text_copy(*f->path ? f->path : f->file, place.file, sizeof place.file);
    return place;
}

/* ---- evidence ---- */

enum claim_evidence diagnosis_evidence(struct rates rates)
{
    return rates_compare(rates) == RATES_PROVED ? CLAIM_PROVED : CLAIM_POSSIBLE;
}

bool diagnosis_run_needs_delay(const struct diagnosis *d, size_t index)
{
    const bool has_passed = d->delay[index].without.passed || (!index && d->survives_ns);

    /* Earlier releases stored no count. Their shrink had tried to remove each delay too, unless it was stopped. */
    const bool was_kept = !d->delay[index].without.runs && d->is_complete && !d->delay[index].sleeps;
    return has_passed || was_kept;
}

enum claim_evidence diagnosis_delay_evidence(const struct diagnosis *d, size_t index)
{
    return diagnosis_evidence(d->delay[index].rates);
}

bool diagnosis_proves_delays(const struct diagnosis *d)
{
    if (!d || d->more_delays)
        return false;
    for (size_t i = 0; i < d->delays; i++)
        if (diagnosis_delay_evidence(d, i) != CLAIM_PROVED)
            return false;
    return d->delays > 0;
}

enum claim_evidence diagnosis_wait_evidence(const struct diagnosis_wait *w)
{
    return diagnosis_evidence(w->rates);
}

enum claim_evidence diagnosis_timer_evidence(const struct diagnosis_timer *t)
{
    return diagnosis_evidence(t->rates);
}

enum claim_evidence diagnosis_input_evidence(const struct diagnosis_input *input)
{
    const bool is_guess = input->kind >= INPUT_MATH_RAND && input->kind <= INPUT_SELECT;
    return is_guess ? CLAIM_POSSIBLE : diagnosis_evidence(input->rates);
}

/* ---- writing ---- */

static void evidence_put(struct json_writer *j, enum claim_evidence evidence)
{
    jw_put_string(j, "evidence", claim_evidence_id(evidence));
}

static void frame_write(struct json_writer *j, const struct diagnosis_frame *f)
{
    jw_object(j);
    jw_put_string(j, "function", f->function);
    jw_put_string(j, "file", f->file);
    jw_put_uint(j, "line", f->line);
    if (f->is_dependency)
        jw_put_bool(j, "dependency", true);
    if (f->is_helper)
        jw_put_bool(j, "helper", true);
    if (*f->path)
        jw_put_string(j, "path", f->path);
    if (*f->short_path)
        jw_put_string(j, "short_path", f->short_path);
    jw_end(j);
}

static void frame_put(struct json_writer *j, const char *key, const struct diagnosis_frame *f)
{
    if (!f->line)
        return;
    jw_key(j, key);
    frame_write(j, f);
}

static void stack_write(struct json_writer *j, const struct diagnosis_stack *s)
{
    jw_object(j);
    jw_put_array(j, "frames");
    for (size_t i = 0; i < s->frames; i++)
        frame_write(j, &s->frame[i]);
    jw_end(j);
    jw_put_known(j, "task", s->task);
    frame_put(j, "test", &s->test);
    jw_end(j);
}

static void stack_put(struct json_writer *j, const char *key, const struct diagnosis_stack *s)
{
    if (!s->frames)
        return;
    jw_key(j, key);
    stack_write(j, s);
}

static void count_put(struct json_writer *j, const char *key, struct diagnosis_count count)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", count.runs);
    jw_put_uint(j, "passed", count.passed);
    jw_end(j);
}

static void rate_put(struct json_writer *j, const char *key, struct rate rate)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", rate.runs);
    jw_put_uint(j, "failed", rate.failed);
    jw_end(j);
}

static void rates_put(struct json_writer *j, struct rates rates)
{
    if (!rates.with.runs)
        return;
    jw_put_object(j, "rates");
    rate_put(j, "unchanged", rates.with);
    rate_put(j, "changed", rates.without);
    jw_put_bool(j, "complete", rates_compare(rates) != RATES_OPEN);
    jw_end(j);
}

static void delays_put(struct json_writer *j, const struct diagnosis *d)
{
    jw_put_array(j, "delays");
    for (const struct diagnosis_delay *delay = d->delay; delay < d->delay + d->delays; delay++) {
        jw_object(j);
        jw_put_string(j, "place", delay->place);
        jw_put_uint(j, "process", delay->process);
        jw_put_known(j, "visit", delay->visit);
        jw_put_uint(j, "ns", delay->ns);
        if (delay->sleeps)
            jw_put_uint(j, "sleeps", delay->sleeps);
        if (*delay->thread)
            jw_put_string(j, "thread", delay->thread);
        stack_put(j, "stack", &delay->stack);
        frame_put(j, "test_from", &delay->test_from);
        frame_put(j, "test_to", &delay->test_to);
        count_put(j, "without", delay->without);
        rates_put(j, delay->rates);
        evidence_put(j, diagnosis_delay_evidence(d, (size_t)(delay - d->delay)));
        jw_end(j);
    }
    jw_end(j);
    if (d->more_delays)
        jw_put_uint(j, "more_delays", d->more_delays);
    stack_put(j, "overtaker", &d->overtaker);
    if (d->fails_ns) {
        jw_put_uint(j, "survives_ns", d->survives_ns);
        jw_put_uint(j, "fails_ns", d->fails_ns);
    }
}

static void wait_put(struct json_writer *j, const struct diagnosis *d)
{
    if (d->wait.lines_tried) {
        jw_put_object(j, "wait");
        jw_put_uint(j, "lines_tried", d->wait.lines_tried);
        stack_put(j, "stack", &d->wait.stack);
        jw_put_uint(j, "ns", d->wait.ns);
        if (d->wait.is_during_delay)
            jw_put_bool(j, "during_delay", true);
        if (d->wait.is_outlasted)
            jw_put_bool(j, "outlasted", true);
        count_put(j, "with", d->wait.with);
        count_put(j, "without", d->wait.without);
        rates_put(j, d->wait.rates);
        if (d->wait.stack.frames)
            evidence_put(j, diagnosis_wait_evidence(&d->wait));
        else
            jw_put_bool(j, "exhaustive", d->wait.is_exhaustive);
        jw_end(j);
    }
    if (d->never.ns) {
        jw_put_object(j, d->never.is_awaited ? "never" : "longer_wait");
        frame_put(j, "frame", &d->never.frame);
        jw_put_uint(j, "ns", d->never.ns);
        jw_end(j);
    }
}

static void race_put(struct json_writer *j, const char *key, const struct diagnosis_race *race)
{
    if (!race->kind)
        return;
    jw_put_object(j, key);
    jw_put_string(j, "kind", race_name[race->kind]);
    evidence_put(j, race->evidence);
    if (*race->variable)
        jw_put_string(j, "variable", race->variable);
    stack_put(j, "early", &race->early);
    stack_put(j, "late", &race->late);
    jw_put_uint(j, "gap_ns", race->gap_ns);
    if (race->is_update)
        jw_put_bool(j, "update", true);
    if (race->before != race->after) {
        jw_put_uint(j, "before", race->before);
        jw_put_uint(j, "after", race->after);
    }
    jw_end(j);
}

static void causes_put(struct json_writer *j, const struct diagnosis *d)
{
    race_put(j, "race", &d->race);
    race_put(j, "stale", &d->stale);
    if (d->timer.stack.frames) {
        jw_put_object(j, "timer");
        stack_put(j, "stack", &d->timer.stack);
        jw_put_bool(j, "is_sleep", d->timer.is_sleep);
        jw_put_uint(j, "ns", d->timer.ns);
        jw_put_uint(j, "longer_ns", d->timer.longer_ns);
        jw_put_text(j, "runs", d->timer.runs);
        rates_put(j, d->timer.rates);
        evidence_put(j, diagnosis_timer_evidence(&d->timer));
        jw_end(j);
    }
    if (d->input.kind) {
        jw_put_object(j, "input");
        jw_put_string(j, "kind", input_name[d->input.kind]);
        rates_put(j, d->input.rates);
        evidence_put(j, diagnosis_input_evidence(&d->input));
        jw_put_array(j, "sites");
        for (size_t i = 0; i < d->input.sites; i++)
            stack_write(j, &d->input.site[i]);
        jw_end(j);
        jw_end(j);
    }
}

static void second_put(struct json_writer *j, const struct diagnosis_second *second)
{
    if (!*second->place)
        return;
    jw_put_object(j, "second_check");
    jw_put_string(j, "place", second->place);
    jw_put_string(j, "message", second->message);
    jw_put_uint(j, "pauses", second->pauses);
    jw_put_text(j, "pause_place", second->pause_place);
    jw_put_uint(j, "pause_ns", second->pause_ns);
    frame_put(j, "read", &second->read);
    if (second->read.line)
        jw_put_string(j, "read_evidence", claim_evidence_id(second->read_evidence));
    frame_put(j, "wait", &second->wait);
    rates_put(j, second->wait_rates);
    jw_end(j);
}

void diagnosis_json(const struct diagnosis *d, struct json_writer *j)
{
    jw_object(j);
    jw_put_bool(j, "complete", d->is_complete);
    jw_put_bool(j, "go", d->is_go);
    jw_put_bool(j, "from_recording", d->is_from_recording);
    jw_put_uint(j, "runs", d->runs);
    jw_put_object(j, "factors");
    for (size_t i = 0; i < FACTORS; i++)
        count_put(j, factor_name[i], d->factor[i]);
    jw_end(j);
    delays_put(j, d);
    wait_put(j, d);
    causes_put(j, d);
    second_put(j, &d->second);
    jw_end(j);
}

bool diagnosis_store(struct store *s, const struct diagnosis *d, struct drd_error *e)
{
    struct derived_json json;
    diagnosis_json(d, derived_json_begin(&json, ""));
    char *text = derived_json_end(&json);
    const bool is_stored = store_fact_set(s, DIAGNOSIS_FACT, text, e);
    free(text);
    return is_stored;
}

/* ---- reading: a missing member, or one of a wrong type, reads as empty ---- */

static uint64_t number_get(const json_t *object, const char *key)
{
    const json_int_t value = json_integer_value(json_object_get(object, key));
    return value > 0 ? (uint64_t)value : 0;
}

static unsigned kind_get(const json_t *object, const char *const *name, unsigned names)
{
    for (unsigned i = 0; i < names; i++)
        if (!strcmp(jr_text(object, "kind"), name[i]))
            return i;
    return 0;
}

static void frame_read(const json_t *object, struct diagnosis_frame *f)
{
    text_copy(jr_text(object, "function"), f->function, sizeof f->function);
    text_copy(jr_text(object, "file"), f->file, sizeof f->file);
    text_copy(jr_text(object, "path"), f->path, sizeof f->path);
    f->line = (unsigned)number_get(object, "line");
    f->is_dependency = jr_bool(object, "dependency");
    f->is_helper = jr_bool(object, "helper");
    text_copy(jr_text(object, "short_path"), f->short_path, sizeof f->short_path);
}

static void stack_read(const json_t *object, struct diagnosis_stack *s)
{
    const json_t *frames = json_object_get(object, "frames");
    for (; s->frames < json_array_size(frames) && s->frames < DIAGNOSIS_FRAMES; s->frames++)
        frame_read(json_array_get(frames, s->frames), &s->frame[s->frames]);
    frame_read(json_object_get(object, "test"), &s->test);
    s->task = number_get(object, "task");
}

static struct diagnosis_count count_get(const json_t *object, const char *key)
{
    const json_t *count = json_object_get(object, key);
    return (struct diagnosis_count){(unsigned)number_get(count, "runs"), (unsigned)number_get(count, "passed")};
}

static struct rate rate_get(const json_t *rates, const char *key)
{
    const uint64_t runs = number_get(json_object_get(rates, key), "runs");
    const uint64_t failed = number_get(json_object_get(rates, key), "failed");
    return failed <= runs && runs <= RATES_RUNS_MOST ? (struct rate){(unsigned)runs, (unsigned)failed}
                                                     : (struct rate){0};
}

static struct rates rates_get(const json_t *object)
{
    const json_t *rates = json_object_get(object, "rates");
    return (struct rates){rate_get(rates, "unchanged"), rate_get(rates, "changed")};
}

static void delays_read(const json_t *root, struct diagnosis *d)
{
    const json_t *delays = json_object_get(root, "delays");
    for (; d->delays < json_array_size(delays) && d->delays < DIAGNOSIS_DELAYS; d->delays++) {
        const json_t *object = json_array_get(delays, d->delays);
        struct diagnosis_delay *delay = &d->delay[d->delays];
        text_copy(jr_text(object, "place"), delay->place, sizeof delay->place);
        delay->process = (uint32_t)number_get(object, "process");
        delay->visit = (uint32_t)number_get(object, "visit");
        delay->ns = number_get(object, "ns");
        delay->sleeps = (unsigned)number_get(object, "sleeps");
        text_copy(jr_text(object, "thread"), delay->thread, sizeof delay->thread);
        stack_read(json_object_get(object, "stack"), &delay->stack);
        frame_read(json_object_get(object, "test_from"), &delay->test_from);
        frame_read(json_object_get(object, "test_to"), &delay->test_to);
        delay->without = count_get(object, "without");
        delay->rates = rates_get(object);
    }
    d->more_delays = number_get(root, "more_delays");
    stack_read(json_object_get(root, "overtaker"), &d->overtaker);
    d->survives_ns = number_get(root, "survives_ns");
    d->fails_ns = number_get(root, "fails_ns");
}

static void wait_read(const json_t *root, struct diagnosis *d)
{
    const json_t *wait = json_object_get(root, "wait");
    d->wait.lines_tried = (unsigned)number_get(wait, "lines_tried");
    stack_read(json_object_get(wait, "stack"), &d->wait.stack);
    d->wait.ns = number_get(wait, "ns");
    d->wait.with = count_get(wait, "with");
    d->wait.without = count_get(wait, "without");
    d->wait.rates = rates_get(wait);
    d->wait.is_during_delay = jr_bool(wait, "during_delay");
    d->wait.is_outlasted = jr_bool(wait, "outlasted");
    d->wait.is_exhaustive = jr_bool(wait, "exhaustive");

    d->never.is_awaited = json_object_get(root, "never") != NULL;
    const json_t *never = json_object_get(root, d->never.is_awaited ? "never" : "longer_wait");
    frame_read(json_object_get(never, "frame"), &d->never.frame);
    d->never.ns = number_get(never, "ns");
}

static enum claim_evidence seen_get(const json_t *object, const char *key)
{
    return strcmp(jr_text(object, key), claim_evidence_id(CLAIM_SEEN)) ? CLAIM_POSSIBLE : CLAIM_SEEN;
}

/* A race rests on the proof of its wait or delay. Earlier releases took one rerun for that proof. */
static void race_read(const json_t *object, const struct diagnosis *d, struct diagnosis_race *race)
{
    race->kind = kind_get(object, race_name, RACE_KINDS);
    const struct rates proof = race->kind == RACE_READ_TOO_EARLY ? d->wait.rates : d->delay[0].rates;
    race->evidence = diagnosis_evidence(proof) == CLAIM_PROVED ? seen_get(object, "evidence") : CLAIM_POSSIBLE;
    text_copy(jr_text(object, "variable"), race->variable, sizeof race->variable);
    stack_read(json_object_get(object, "early"), &race->early);
    stack_read(json_object_get(object, "late"), &race->late);
    race->gap_ns = number_get(object, "gap_ns");
    race->is_update = jr_bool(object, "update");
    race->before = (uint32_t)number_get(object, "before");
    race->after = (uint32_t)number_get(object, "after");
}

static void causes_read(const json_t *root, struct diagnosis *d)
{
    race_read(json_object_get(root, "race"), d, &d->race);
    race_read(json_object_get(root, "stale"), d, &d->stale);

    const json_t *timer = json_object_get(root, "timer");
    stack_read(json_object_get(timer, "stack"), &d->timer.stack);
    d->timer.is_sleep = jr_bool(timer, "is_sleep");
    d->timer.ns = number_get(timer, "ns");
    d->timer.longer_ns = number_get(timer, "longer_ns");
    d->timer.rates = rates_get(timer);
    text_copy(jr_text(timer, "runs"), d->timer.runs, sizeof d->timer.runs);

    const json_t *input = json_object_get(root, "input");
    const json_t *sites = json_object_get(input, "sites");
    d->input.kind = kind_get(input, input_name, INPUT_KINDS);
    d->input.rates = rates_get(input);
    for (; d->input.sites < json_array_size(sites) && d->input.sites < DIAGNOSIS_SITES; d->input.sites++)
        stack_read(json_array_get(sites, d->input.sites), &d->input.site[d->input.sites]);
}

static void second_read(const json_t *object, struct diagnosis_second *second)
{
    text_copy(jr_text(object, "place"), second->place, sizeof second->place);
    text_copy(jr_text(object, "message"), second->message, sizeof second->message);
    second->pauses = (unsigned)number_get(object, "pauses");
    text_copy(jr_text(object, "pause_place"), second->pause_place, sizeof second->pause_place);
    second->pause_ns = number_get(object, "pause_ns");
    frame_read(json_object_get(object, "read"), &second->read);
    second->read_evidence = seen_get(object, "read_evidence");
    frame_read(json_object_get(object, "wait"), &second->wait);
    second->wait_rates = rates_get(object);
}

bool diagnosis_parse(const char *json, struct diagnosis *d)
{
    json_t *root = json_loads(json, 0, NULL);
    const bool is_object = json_is_object(root);
    memset(d, 0, sizeof *d);
    d->is_complete = jr_bool(root, "complete");
    d->is_go = jr_bool(root, "go");
    d->is_from_recording = jr_bool(root, "from_recording");
    d->runs = (unsigned)number_get(root, "runs");
    for (size_t i = 0; i < FACTORS; i++)
        d->factor[i] = count_get(json_object_get(root, "factors"), factor_name[i]);
    delays_read(root, d);
    wait_read(root, d);
    causes_read(root, d);
    second_read(json_object_get(root, "second_check"), &d->second);
    json_decref(root);
    return is_object;
}

bool diagnosis_load(struct store *s, struct diagnosis *d)
{
    char *text = store_fact_text(s, DIAGNOSIS_FACT);
    const bool is_loaded = diagnosis_parse(text, d);
    free(text);
    return is_loaded;
}
