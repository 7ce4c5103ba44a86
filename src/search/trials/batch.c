#include "trials/batch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store/store.h"
#include "trace/java.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define PREFIX "DRD trials "
#define TEST_WORDS 3 /* MAIN CLASS METHOD */

bool batch_is_possible(const struct runner_test *test)
{
    for (size_t i = 0; test->is_jvm && i < test->own_flags.count; i++)
        if (text_starts(test->own_flags.word[i], "-javaagent:"))
            return true;
    return false;
}

void batch_command(struct words *out, const struct runner_test *test, const struct batch_options *o)
{
    const size_t options = test->command.count - TEST_WORDS;
    for (size_t i = 0; i < options; i++)
        words_add(out, test->command.word[i]);
    words_add(out, "drd.Trials");
    words_take(out, xasprintf("seed=%" PRIu64, o->seed));
    words_take(out, xasprintf("runs=%" PRIu64, o->runs));
    words_take(out, xasprintf("slice=%.0f", o->slice * 1e9));
    words_take(out, xasprintf("limit=%.0f", o->limit * 1e9));
    words_take(out, xasprintf("hang=%.0f", (double)o->hang * 1e9));
    if (o->ends_if_swept)
        words_add(out, "sweep=once");
    if (o->note_ns)
        words_take(out, xasprintf("note=%" PRIu64, o->note_ns));
    if (o->check)
        words_take(out, xasprintf("check=%s", o->check));
    for (const struct batch_known *k = o->known; k < o->known + o->knowns; k++)
        words_take(out, xasprintf("known=%s=%" PRIu64, k->failure, k->ns));
    words_add_all(out, test->command.word + options);
}

/* ---- what the JVM reports ---- */

/* Returns 0 for a word that is missing, or is no number. */
static uint64_t number_take(char **rest, const char *separator)
{
    const char *word = strsep(rest, separator);
    return word ? strtoull(word, NULL, 10) : 0;
}

static void sleep_add(struct plan *plan, char *word)
{
    const char *place = strsep(&word, "/");
    const uint64_t first = number_take(&word, "/");
    const uint64_t last = number_take(&word, "/");
    const uint64_t ns = number_take(&word, "/");
    const bool has_visits = first && first <= last && last < UINT32_MAX;
    if (!has_visits || !ns || strlen(place) >= SCHEDULE_PLACE || !java_is_place(place))
        return;

    struct plan_step step = plan_sleep(place, (uint32_t)first, ns);
    step.sleep.last = last > first ? (uint32_t)last : 0;
    plan_add(plan, &step, &(struct drd_error){0});
}

static struct proposal proposal_read(const char *failure, char *rest)
{
    struct proposal p = {0};
    text_copy(text_is(failure, "-") ? "" : failure, p.failure, sizeof p.failure);
    plan_append(&p.plan, &(struct plan_step){.kind = PLAN_RANDOM, .value = (int64_t)number_take(&rest, " ")});
    while (rest)
        sleep_add(&p.plan, strsep(&rest, " "));
    return p;
}

void batch_take(struct batch *b, char *line, bool is_moment)
{
    const char *kind = strsep(&line, " ");
    const char *failure = strsep(&line, " ");
    if (!failure)
        return;

    const bool is_trial = text_is(kind, "trial");
    const bool is_reduced = text_is(kind, "reduced");
    b->trials += is_trial;
    b->passes += is_trial && text_is(failure, "-");
    if (is_trial && !text_is(failure, "-"))
        batch_failures_add(&b->failed, failure);
    b->is_unsuited |= text_is(kind, "end") && text_is(failure, "UNSUITED");
    b->is_swept |= text_is(kind, "end") && text_is(failure, "SWEPT");
    if (is_moment && (is_trial || text_is(kind, "rerun"))) {
        plan_fini(&b->at_moment.plan);
        b->at_moment = proposal_read(failure, line);
        b->has_moment = true;
    } else if ((is_reduced || text_is(kind, "found")) && b->proposals < BATCH_PROPOSALS) {
        b->proposal[b->proposals] = proposal_read(failure, line);
        b->proposal[b->proposals++].is_reduced = is_reduced;
    }
}

static bool is_write(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_write;
}

static void process_read(struct batch *b, struct store *run, uint32_t process, uint64_t moment)
{
    struct trace_event event;
    struct stream *st = stream_open(run, process, NULL);
    while (st && stream_next_wanted(st, &event, is_write, NULL, NULL) == 1) {
        const char *data = (const char *)event.input[1].data;
        const size_t length = event.call == SYS_write && data ? event.input[1].length : 0;
        if (length <= strlen(PREFIX) || memcmp(data, PREFIX, strlen(PREFIX)) != 0 || data[length - 1] != '\n')
            continue;
        char *line = xstrndup(data + strlen(PREFIX), length - strlen(PREFIX) - 1);
        batch_take(b, line, moment && !b->has_moment && event.time >= moment);
        free(line);
    }
    stream_close(st);
}

bool batch_read(struct batch *b, const char *path, uint64_t moment)
{
    RUN_SCOPED *run = run_open(path, NULL);
    const bool is_read = run;
    for (size_t i = 0; is_read && i < run->processes; i++)
        process_read(b, run->store, run->process[i].number,
                     moment ? store_processes_begin(run->process, run->processes) + moment : 0);
    return is_read;
}

void batch_fini(struct batch *b)
{
    for (size_t i = 0; i < b->proposals; i++)
        plan_fini(&b->proposal[i].plan);
    plan_fini(&b->at_moment.plan);
    *b = (struct batch){0};
}

/* ---- names of failures ---- */

bool proposal_is_shown(const struct proposal *p, const char *output)
{
    char *copy = xstrdup(p->failure);
    char *rest = copy;
    bool is_shown = strstr(output, strsep(&rest, "@")) != NULL;
    while (is_shown && rest) {
        char *frame = xasprintf("(%s)", strsep(&rest, "@"));
        is_shown = strstr(output, frame) != NULL;
        free(frame);
    }
    free(copy);
    return is_shown;
}

void batch_failures_add(struct batch_failures *all, const char *failure)
{
    for (size_t i = 0; i < all->count; i++)
        if (text_is(all->name[i], failure))
            return;
    if (all->count < BATCH_KNOWN)
        text_copy(failure, all->name[all->count++], BATCH_FAILURE);
}

void batch_failure_split(const char *failure, char kind[BATCH_FAILURE], char place[BATCH_FAILURE])
{
    char *copy = xstrdup(failure);
    char *rest = copy;
    const char *class = strsep(&rest, "@");
    const char *dot = text_is(class, BATCH_EXIT) ? NULL : strrchr(class, '.');
    text_copy(dot ? dot + 1 : class, kind, BATCH_FAILURE);
    text_copy(rest ? strsep(&rest, "@") : "", place, BATCH_FAILURE);
    free(copy);
}
