#include "native/symptom.h"

#include <stdlib.h>

#include "failure/phrase.h"
#include "runner/ending.h"
#include "runner/output.h"
#include "util/alloc.h"
#include "util/text.h"

void symptom_read(const struct runner_test *t, int status, const char *output, struct symptom *out)
{
    struct test_end end;
    char *copy = xstrdup(output);
    runner_ending_read(t, status, copy, &end);
    free(copy);
    *out = (struct symptom){.is_data_race = end.is_data_race, .is_timeout = end.is_timeout};
    text_copy(end.place, out->place, sizeof out->place);
    text_copy(end.text, out->text, sizeof out->text);
}

bool symptom_of_run(const struct runner_test *t, const char *run, struct symptom *out)
{
    struct run_output output;
    if (!output_read(run, &output))
        return false;
    symptom_read(t, output.status, output.text, out);
    free(output.text);
    return output.status != 0;
}

bool symptom_of_report(const struct runner_test *t, struct symptom *out)
{
    const struct failed_test *report = t->reports ? t->report[0] : NULL;
    if (!report || !report->output)
        return false;
    symptom_read(t, 1, report->output, out);
    return true;
}

bool symptom_is_same(const struct symptom *a, const struct symptom *b)
{
    char one[PHRASE_MAX];
    char other[PHRASE_MAX];
    phrase_make(NULL, 0, a->text, one, sizeof one);
    phrase_make(NULL, 0, b->text, other, sizeof other);
    return text_is(text_base_name(a->place), text_base_name(b->place)) && text_is(one, other);
}

enum symptom_match symptom_match(const struct symptom *reported, const struct symptom *seen)
{
    return symptom_is_same(reported, seen) ? MATCH_SAME : MATCH_NONE;
}

const char *symptom_check(const struct symptom *reported)
{
    return *reported->place ? reported->place : NULL;
}
