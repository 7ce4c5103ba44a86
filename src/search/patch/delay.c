#include "patch/delay.h"

#include <stdlib.h>

#include "diagnose/visits.h"
#include "failure/failure.h"
#include "patch/go_tree.h"
#include "replay/allowance.h"
#include "source/files.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/text.h"

#define REPLAY_SECONDS 5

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

static struct delay_line *line_add(struct store *s, const struct diagnosis *d, const struct diagnosis_frame *frame,
                                   struct lone_delay *out)
{
    const struct replay_frame place = diagnosis_place(frame);
    struct delay_line *line = &out->line[out->lines++];
    *line = (struct delay_line){.number = frame->line, .origin = {.ns = d->delay->ns, .needed = d->fails_ns}};
    snprintf(line->place, sizeof line->place, "%s:%u", diagnosis_file(frame), frame->line);
    if (source_find(s, d->delay->process, &place, line->file) == SOURCE_MISSING)
        text_copy(go_tree_is_cached(frame->path) ? frame->path : "", line->file, sizeof line->file);
    return line;
}

/* The visit of a caller's line during which the delay began; 0 if it is not known. */
static uint32_t visit_count(const char *run, const struct diagnosis_delay *d, const struct diagnosis_frame *caller)
{
    struct subject *subject = xcalloc(1, sizeof *subject);
    struct review review;
    uint32_t visit = 0;
    const double outer = allowance_deadline_set(monotonic_seconds() + REPLAY_SECONDS);
    if (review_open(&review, subject, run, d->process)) {
        char place[SCHEDULE_PLACE];
        const struct run_hold *hold = review.hold;
        while (hold < review.hold + review.holds && !text_is(hold->place, d->place))
            hold++;
        lines_place(review.lines, caller->path, caller->line, place);
        if (hold < review.hold + review.holds)
            visit = visits_before(&review, schedule_key(place), hold->event);
        review_close(&review);
    }
    allowance_deadline_set(outer);
    lines_fini(&subject->lines);
    free(subject);
    return visit;
}

static uint64_t duration_read(struct store *s)
{
    const struct run *run = run_of(s, NULL);
    struct failure failure;
    uint64_t ns = 0;
    if (run && failure_read(&failure, run, NULL)) {
        ns = failure.duration;
        failure_fini(&failure);
    }
    return ns;
}

static bool is_lone(const struct diagnosis *d, struct diagnosis_frame *frame, bool *is_wrapper)
{
    const bool has_one = d->is_go && d->delays == 1 && !d->more_delays;
    return has_one && frame_find(d->delay, frame, is_wrapper) && text_ends(frame->path, ".go");
}

static void lines_read(struct store *s, const char *run, const struct diagnosis *d, struct lone_delay *out)
{
    static const char *const inner_names[] = {".func", ".gowrap", ".deferwrap", NULL};
    const struct diagnosis_delay *delay = d->delay;
    const struct diagnosis_frame *caller = &delay->stack.frame[diagnosis_users_frame(&delay->stack)];
    const bool has_own_line = strchr(delay->place, ':') != NULL;
    struct diagnosis_frame frame;
    bool is_wrapper = false;
    is_lone(d, &frame, &is_wrapper);

    *out = (struct lone_delay){.duration = duration_read(s)};
    text_copy(delay->test_to.line ? delay->test_to.path : frame.path, out->test_file, sizeof out->test_file);
    if (!has_own_line || (frame.is_dependency && !caller->is_dependency)) {
        struct variant_origin *origin = &line_add(s, d, caller, out)->origin;
        origin->is_in_call = true;
        origin->visit = visit_count(run, delay, caller);
    }
    if (has_own_line) {
        struct variant_origin *origin = &line_add(s, d, &frame, out)->origin;
        origin->is_inside = is_wrapper || text_mentions_any(frame.function, inner_names);
        origin->visit = delay->visit;
    }
}

bool lone_delay_read(const char *run, struct lone_delay *out)
{
    struct diagnosis_frame frame;
    bool is_wrapper;
    struct diagnosis *d = xcalloc(1, sizeof *d);
    struct store *s = store_open(run, STORE_READ, NULL);
    const bool is_read = s && diagnosis_load(s, d) && is_lone(d, &frame, &is_wrapper);
    if (is_read && out)
        lines_read(s, run, d, out);
    store_close(s);
    free(d);
    return is_read;
}
