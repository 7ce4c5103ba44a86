#include "patch/delay.h"

#include <stdlib.h>

#include "explain/diagnosis.h"
#include "patch/go_tree.h"
#include "source/files.h"
#include "util/alloc.h"
#include "util/text.h"

/* The wrapper of `go` or `defer` has no frame, but it is in the file of its caller. A hold in a system call has no line
 * of its own, and gets that of the nearest caller. */
static bool frame_find(const struct diagnosis_delay *d, struct diagnosis_frame *out, bool *is_wrapper)
{
    const char *colon = strrchr(d->place, ':');
    char name[sizeof d->place];
    *out = d->stack.frame[0];
    if (!colon || !d->stack.frames)
        return d->stack.frames > 0;

    snprintf(name, sizeof name, "%.*s", (int)(colon - d->place), d->place);
    out->line = (unsigned)strtoul(colon + 1, NULL, 10);
    *is_wrapper = out->line != d->stack.frame[0].line;
    return text_ends_path(out->path, name);
}

static void file_find(struct store *s, uint32_t process, const struct diagnosis_frame *frame, char out[PATH_MAX])
{
    const struct replay_frame place = diagnosis_place(frame);
    if (source_find(s, process, &place, out) == SOURCE_MISSING)
        text_copy(go_tree_is_cached(frame->path) ? frame->path : "", out, PATH_MAX);
}

static bool diagnosis_read(struct store *s, const struct diagnosis *d, struct lone_delay *out)
{
    static const char *const inner_names[] = {".func", ".gowrap", ".deferwrap", NULL};
    const struct diagnosis_delay *delay = d->delay;
    struct diagnosis_frame frame;
    bool is_wrapper = false;
    if (!d->is_go || d->delays != 1 || d->more_delays || !frame_find(delay, &frame, &is_wrapper))
        return false;

    *out = (struct lone_delay){.line = frame.line};
    out->origin = (struct variant_origin){.visit = delay->visit,
                                          .is_inside = is_wrapper || text_mentions_any(frame.function, inner_names),
                                          .ns = delay->ns,
                                          .needed = d->fails_ns};
    if (strchr(delay->place, ':'))
        text_copy(delay->place, out->place, sizeof out->place);
    else
        snprintf(out->place, sizeof out->place, "%s:%u", diagnosis_file(&frame), frame.line);
    file_find(s, delay->process, &frame, out->file);
    text_copy(delay->test_to.line ? delay->test_to.path : frame.path, out->test_file, sizeof out->test_file);
    return text_ends(frame.path, ".go");
}

bool lone_delay_read(const char *run, struct lone_delay *out)
{
    struct diagnosis *d = xcalloc(1, sizeof *d);
    struct store *s = store_open(run, STORE_READ, NULL);
    const bool is_read = s && diagnosis_load(s, d) && diagnosis_read(s, d, out);
    store_close(s);
    free(d);
    return is_read;
}
