#include "native/trial.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "util/text.h"

bool trial_run(const struct runner_test *t, double seconds, const volatile int *stop, struct trial *out)
{
    char *output = NULL;
    *out = (struct trial){0};
    const bool has_started = runner_test_run(t, seconds, stop, &out->end, &output);
    if (output && (out->end.ending == TEST_FAILED || out->end.ending == TEST_STOPPED))
        symptom_read(t, out->end.status, output, &out->symptom);
    free(output);

    /* The output of a test that was killed does not say why. */
    if (out->end.is_killed) {
        out->symptom.is_timeout = true;
        text_copy(*out->end.text ? out->end.text : "it did not end", out->symptom.text, sizeof out->symptom.text);
        text_copy(out->end.place, out->symptom.place, sizeof out->symptom.place);
    }
    return has_started;
}

struct trial_usage trial_usage(void)
{
    struct rusage used = {0};
    getrusage(RUSAGE_CHILDREN, &used);
    const double seconds = (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                           (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
    return (struct trial_usage){seconds, (uint64_t)used.ru_maxrss * 1024};
}
