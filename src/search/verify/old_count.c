/* The run's fact is one JSON object. The shrunk plan and the other failures are in it as the text of a saved case. */
#include "verify/old_count.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "store/store.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/json_read.h"
#include "util/text.h"
#include "util/version.h"

#define FACT "verify_count"

static const char *const series_names[SERIES_KINDS] = {
    [SERIES_PLAIN] = "plain", [SERIES_SEED] = "seed", [SERIES_SCHEDULE] = "schedule", [SERIES_SHORT] = "short"};
static const char *const clock_names[OLD_CLOCKS] = {
    [OLD_CLOCK_UNTRIED] = "untried", [OLD_CLOCK_NEEDED] = "needed", [OLD_CLOCK_NEEDLESS] = "needless"};

unsigned old_series_length(const struct old_series *s)
{
    return (unsigned)strlen(s->outcome);
}

unsigned old_series_count(const struct old_series *s, unsigned variants, enum old_outcome outcome)
{
    unsigned count = 0;
    for (unsigned i = 0; i < variants && s->outcome[i]; i++)
        count += s->outcome[i] == (char)outcome;
    return count;
}

struct rate old_series_rate(const struct old_series *s, unsigned first, unsigned last, bool counts_alike)
{
    struct rate rate = {0};
    const unsigned length = old_series_length(s);
    for (unsigned i = first; i < last && i < length; i++) {
        rate.runs += s->outcome[i] != OLD_UNJUDGED;
        rate.failed += s->outcome[i] == OLD_FAILED || (counts_alike && s->outcome[i] == OLD_ALIKE);
    }
    return rate;
}

/* ---- reading ---- */

static void series_read(struct old_series *s, const json_t *object)
{
    jr_text_copy(object, "outcomes", s->outcome, sizeof s->outcome);
    s->failed_ns = jr_uint(object, "failed_ns");
    for (enum old_clock clock = 0; clock < OLD_CLOCKS; clock++)
        if (text_is(jr_text(object, "clock"), clock_names[clock]))
            s->clock = clock;
}

static void count_read(struct old_count *c, const json_t *root, uint64_t delay)
{
    if (!case_parse(&c->base, jr_text(root, "case"), &(struct drd_error){0})) {
        case_fini(&c->base);
        return;
    }

    const bool has_same_delay = jr_uint(root, "delay_ns") == delay;
    c->is_shrunk = has_same_delay && jr_bool(root, "shrunk");
    for (enum series kind = 0; kind < SERIES_KINDS; kind++)
        if (kind == SERIES_PLAIN || kind == SERIES_SHORT || c->is_shrunk)
            series_read(&c->series[kind], json_object_get(root, series_names[kind]));
}

void old_count_load(struct old_count *c, const char *run, uint64_t delay)
{
    struct store *s = store_open(run, STORE_READ, NULL);
    char *text = s ? store_fact_text(s, FACT) : NULL;
    json_t *root = text ? json_loads(text, 0, NULL) : NULL;
    if (text_is(jr_text(root, "made_by"), version_full()))
        count_read(c, root, delay);
    json_decref(root);
    free(text);
    store_close(s);
}

/* ---- writing ---- */

/* The run has its command already, with the secrets masked. */
static void case_put(struct json_writer *j, const struct verify_case *c)
{
    struct verify_case bare = *c;
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    bare.command = (struct words){0};
    words_add(&bare.command, "omitted");
    case_print(&bare, out);
    fclose(out);
    jw_put_string(j, "case", text);
    words_fini(&bare.command);
    free(text);
}

static void series_put(struct json_writer *j, const char *name, const struct old_series *s)
{
    jw_put_object(j, name);
    jw_put_string(j, "outcomes", s->outcome);
    jw_put_bool(j, "complete", old_series_rate(s, 1, CASE_RUNS_MOST, true).failed >= STOPPING_FAILURES);
    jw_put_uint(j, "failed_ns", s->failed_ns);
    jw_put_string(j, "clock", clock_names[s->clock]);
    jw_end(j);
}

void old_count_store(const struct old_count *c, const char *run, uint64_t delay)
{
    char *text = NULL;
    size_t size;
    struct json_writer j;
    FILE *out = xopen_memstream(&text, &size);
    jw_init(&j, out);
    jw_object(&j);
    jw_put_string(&j, "made_by", version_full());
    jw_put_uint(&j, "delay_ns", delay);
    jw_put_bool(&j, "shrunk", c->is_shrunk);
    case_put(&j, &c->base);
    for (enum series kind = 0; kind < SERIES_KINDS; kind++)
        series_put(&j, series_names[kind], &c->series[kind]);
    jw_end(&j);
    fclose(out);

    struct drd_error ignored = {0};
    struct store *s = store_open(run, STORE_WRITE, &ignored);
    if (s)
        store_fact_set(s, FACT, text, &ignored);
    store_close(s);
    free(text);
}
