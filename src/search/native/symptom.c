/* Reports, native runs and DRD's runs are all read here, so that the same output gives the same signs. */
#include "native/symptom_internal.h"

#include <stdlib.h>
#include <string.h>

#include "results/lines.h"
#include "runner/failed.h"
#include "runner/output.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"

#define REPORTS_MOST 200

void reading_add(struct reading *r, const struct sign *sign)
{
    struct symptom *s = r->out;
    for (size_t i = 0; i < s->signs; i++)
        if (sign_is_same(&s->sign[i], sign) && text_is(s->sign[i].test, sign->test))
            return;
    if (s->signs < SYMPTOM_SIGNS)
        s->sign[s->signs++] = *sign;
}

/* Sets the members that are for people. */
static void summarize(struct symptom *s)
{
    const struct sign *first = s->sign;
    if (first->at.line)
        snprintf(s->place, sizeof s->place, "%s:%u", first->at.file, first->at.line);
    text_copy(first->text, s->text, sizeof s->text);
    s->is_data_race = first->kind == SIGN_DATA_RACE;
    s->is_timeout = first->kind == SIGN_HANG;
}

static bool is_of_go(const struct runner_test *t, const char *output)
{
    static const char *const marks[] = {"--- FAIL: ", "\ngoroutine ", "panic: test timed out", NULL};
    return (output && text_has_any(output, marks)) || t->is_go;
}

/* ---- runs ---- */

static void go_output_read(struct reading *r, const char *output)
{
    const struct failed_test *test[REPORTS_MOST];
    struct failed_tests failed = {0};
    failed_parse_go_run(&failed, output);
    const size_t count = failed.count < REPORTS_MOST ? failed.count : REPORTS_MOST;
    for (size_t i = 0; i < count; i++)
        test[i] = &failed.test[i];
    go_signs_read(r, test, count);
    failed_fini(&failed);
    if (!r->out->signs) /* The crash belongs to no test that is known to have failed. */
        go_crash_read(r, "", output);
}

/* Subtests are independent, and so are a data race and a check. One of them may fail on this machine every time. A
 * message that may be a log does not hide the reported message either. */
static void reported_sign_prefer(const struct runner_test *t, struct symptom *s)
{
    struct symptom reported;
    enum symptom_match best = MATCH_NONE;
    const bool has_choice = s->signs > 1 && symptom_of_report(t, &reported);
    for (size_t i = 0; has_choice && i < s->signs; i++) {
        const struct sign sign = s->sign[i];
        for (size_t k = 0; k < reported.signs; k++) {
            const enum symptom_match match = sign_match(&reported.sign[k], &sign);
            if (match > best)
                s->sign[0] = sign;
            best = match > best ? match : best;
        }
    }
    s->signs = 1;
}

void symptom_read(const struct runner_test *t, int status, const char *output, struct symptom *out)
{
    struct reading r = {.test = t, .sources.directory = t->directory, .out = out};
    char *text = lines_restore(output, strlen(output));
    secret_hide(text, strlen(text)); /* A secret that is cut would pass the filter of DRD's output. */
    *out = (struct symptom){0};
    if (is_of_go(t, text))
        go_output_read(&r, text);
    if (!out->signs)
        other_signs_read(&r, text);
    if (!*out->sign->text && !out->sign->at.line) {
        snprintf(out->sign->text, sizeof out->sign->text, "exited with status %d", status);
        wording_make(out->sign->text, NULL, &out->sign->wording);
    }
    reported_sign_prefer(t, out);
    symptom_name(&r, status, text);
    free(text);
    sources_fini(&r.sources);
    summarize(out);
}

void symptom_read_hang(const struct runner_test *t, const char *output, struct symptom *out)
{
    struct reading r = {.test = t, .sources.directory = t->directory, .out = out};
    const char *dump = t->is_go ? strstr(output, "SIGQUIT: ") : NULL;
    *out = (struct symptom){0};
    if (dump)
        go_crash_read(&r, t->name, dump);
    symptom_name(&r, 0, NULL);
    sources_fini(&r.sources);
    summarize(out);
    text_copy(SYMPTOM_HANG, out->text, sizeof out->text);
    out->is_timeout = true;
    out->is_stopped = false;
}

bool symptom_of_run(const struct runner_test *t, const char *run, struct symptom *out)
{
    struct run_output output;
    *out = (struct symptom){0};
    if (!output_read(run, &output))
        return false;
    if (output.status)
        symptom_read(t, output.status, output.text, out);
    free(output.text);
    return output.status != 0;
}

/* ---- reports ---- */

bool symptom_of_report(const struct runner_test *t, struct symptom *out)
{
    struct reading r = {.test = t, .sources.directory = t->directory, .is_report = true, .out = out};
    *out = (struct symptom){0};
    bool is_go = false;
    for (size_t i = 0; i < t->reports; i++)
        is_go = is_go || is_of_go(t, t->report[i]->output);
    if (is_go)
        go_signs_read(&r, t->report, t->reports);

    const bool needs_other_reader = !out->signs;
    for (size_t i = 0; needs_other_reader && i < t->reports && i < REPORTS_MOST; i++) {
        const char *output = t->report[i]->output;
        char *text = output ? lines_restore(output, strlen(output)) : NULL;
        if (text)
            other_signs_read(&r, text);
        free(text);
    }
    sources_fini(&r.sources);

    summarize(out);
    const struct site *at = &out->sign->at;
    if (at->line && at->standing != STANDING_GONE && out->sign->kind != SIGN_DATA_RACE)
        snprintf(out->check, sizeof out->check, "%s:%u", at->file, at->now ? at->now : at->line);
    return out->signs > 0;
}

bool symptom_has_hang(const struct symptom *reported)
{
    for (size_t i = 0; i < reported->signs; i++)
        if (reported->sign[i].kind == SIGN_HANG)
            return true;
    return false;
}

const char *symptom_check(const struct symptom *reported)
{
    return *reported->check ? reported->check : NULL;
}
