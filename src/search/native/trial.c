#include "native/trial.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "util/text.h"

bool trial_run(const struct runner_test *t, double seconds, const volatile int *stop, struct trial *out)
{
    char *output = NULL;
    *out = (struct trial){0};
    const bool has_started = runner_test_run(t, seconds, stop, &out->end, &output);
    if (output && out->end.is_killed)
        symptom_read_hang(t, output, &out->symptom);
    else if (output && out->end.ending == TEST_FAILED)
        symptom_read(t, out->end.status, output, &out->symptom);
    free(output);

    out->symptom.is_stopped = out->end.ending == TEST_STOPPED;
    if (out->end.is_killed && *out->end.text)
        text_copy(out->end.text, out->symptom.text, sizeof out->symptom.text);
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
