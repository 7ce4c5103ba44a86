/* Any bytes as the lines of a hook, as a probe file for the hooks, and as a stack. */
#include <stdlib.h>
#include <string.h>

#include "cause/stack_text.h"
#include "printed/watch_guess.h"
#include "printed/watch_steps.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "watch/option.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void step_check(void *context, const struct flow_at *at, struct state_line *line, bool is_usable)
{
    (void)context;
    if (!at->process || (is_usable && !*line->id))
        abort();
}

/* The first byte of a line chooses its process and its thread. A line without JSON is a call. */
static void lines_read(const char *text, struct watch_guess *g, struct watch_steps *steps)
{
    for (uint64_t number = 1; *text; number++) {
        const size_t length = strcspn(text, "\n");
        const unsigned choice = (unsigned char)*text;
        const struct flow_at at = {1 + choice % 4, number, number * 20000000, choice / 4 % 2};
        json_t *line = length ? state_json_load(text + 1, length - 1) : NULL;
        json_t *state = line && steps ? watch_guess_apply(g, at.process, line, "name") : NULL;
        if (line && !steps)
            watch_guess_see(g, at.process, line);
        if (state)
            watch_steps_see(steps, &at, line, state);
        if (!line && steps)
            watch_steps_see_call(steps, &at, (enum output_call)(length % 3));
        json_decref(line);
        text += length + (text[length] != '\0');
    }
}

static void hook_read(const char *text, bool is_given)
{
    struct watch_guess *g = watch_guess_create(is_given);
    struct watch_steps steps = {.step = step_check};
    lines_read(text, g, NULL);
    if (watch_guess_finish(g)) {
        char class[16], *file = watch_guess_file(g);
        watch_file_class(file, class, sizeof class);
        free(file);
        lines_read(text, g, &steps);
        watch_steps_finish(&steps);
    }
    watch_guess_destroy(g);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = size ? xstrndup((const char *)data, size) : xstrdup("");
    hook_read(text, false);
    hook_read(text, true);

    struct replay_frame frame[4];
    stack_text_read(text, frame, sizeof frame / sizeof *frame);

    struct drd_error e = {0};
    char *setting = own_probes_is_watched(text) ? watch_file_read("file", text, &e) : xstrdup("");
    if (!setting && !*e.message)
        abort();
    free(setting);
    free(text);
    return 0;
}
