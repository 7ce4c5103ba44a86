#include "native/trial.h"

#include <stdlib.h>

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
        text_copy(out->end.text, out->symptom.text, sizeof out->symptom.text);
        text_copy(out->end.place, out->symptom.place, sizeof out->symptom.place);
    }
    return has_started;
}
