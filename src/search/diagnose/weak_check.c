#include "diagnose/weak_check.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "explore/recurrence.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/search.h"
#include "util/text.h"

#define CANDIDATES_MOST 8
#define USUAL_PAUSE (250 * MILLISECOND) /* A sweep that is to beat this pause uses only short ones. */
#define WEIGH_SECONDS 60

/* Of all runs with one failure, the one whose longest pause is the shortest. */
struct candidate {
    struct triage_result failure;
    uint64_t longest;
    char run[PATH_MAX];
};

struct candidates {
    const struct weak_check_options *options;
    struct candidate item[CANDIDATES_MOST];
    size_t count;
};

/* Subtests belong to their test. */
static bool is_same_test(const char *a, const char *b)
{
    const size_t length = strcspn(a, "/");
    return !*a || !*b || (length == strcspn(b, "/") && !strncmp(a, b, length));
}

static bool is_same_failure(const struct triage_result *a, const struct triage_result *b)
{
    return text_is(a->fingerprint, b->fingerprint) && recurrence_is_at_same_place(a, b);
}

/* The search ends at a failure whose pauses are short as they are. */
static bool candidate_add(void *context, const char *run, const struct triage_result *failure)
{
    struct candidates *all = context;
    const struct weak_check_options *o = all->options;
    if (!is_same_test(o->test, failure->test) || (o->is_known && o->is_known(o->hunt.context, failure)))
        return false;

    struct pause pause;
    pause_read(&pause, run);
    size_t i = 0;
    while (i < all->count && !is_same_failure(&all->item[i].failure, failure))
        i++;
    if (i == CANDIDATES_MOST || (i < all->count && all->item[i].longest <= pause.longest))
        return false;

    struct candidate found = {*failure, pause.longest, ""};
    snprintf(found.run, sizeof found.run, "%.4000s/weak-%zu.drd", o->hunt.scratch, i);
    if (rename(run, found.run))
        return false;
    all->item[i] = found;
    all->count = MAX(all->count, i + 1);
    return pause.kind == PAUSE_NONE || pause.kind == PAUSE_SHORT;
}

static void progress_pass(void *context, unsigned runs)
{
    const struct hunt *h = &((const struct candidates *)context)->options->hunt;
    if (h->progress)
        h->progress(h->context, runs);
}

static int by_pause(const void *left, const void *right)
{
    const struct candidate *a = left;
    const struct candidate *b = right;
    return NUMBER_ORDER(a->longest, b->longest);
}

static void candidate_weigh(const struct candidate *c, const struct hunt *h, struct weak_check *out)
{
    /* pause_find may take half as long again as it is given. */
    const double seconds = h->deadline > 0 ? (h->deadline - monotonic_seconds()) / 1.5 : WEIGH_SECONDS;
    const struct pause_options o = {.scratch = h->scratch,
                                    .jobs = h->jobs,
                                    .seconds = seconds > 0 ? (uint64_t)seconds : 0,
                                    .may_simulate = !*h->stop,
                                    .reduces_short = true,
                                    .stop = h->stop};
    struct pause pause;
    pause_find(&pause, c->run, &o);
    out->stalls += pause.kind == PAUSE_LONG;
    out->unweighed += pause.kind == PAUSE_UNKNOWN;
    if (pause.kind != PAUSE_NONE && pause.kind != PAUSE_SHORT)
        return;

    out->is_found = true;
    out->pause = pause;
    out->failure = c->failure;
    text_copy(c->run, out->run, sizeof out->run);
}

bool weak_check_find(const struct weak_check_options *o, struct weak_check *out, struct drd_error *e)
{
    struct candidates *all = xcalloc(1, sizeof *all);
    struct hunt hunt = o->hunt;
    all->options = o;
    hunt.shorter_than = USUAL_PAUSE;
    hunt.see = candidate_add;
    hunt.progress = progress_pass;
    hunt.context = all;
    *out = (struct weak_check){0};
    const bool is_good = hunt_run(&hunt, &out->runs, e);

    qsort(all->item, all->count, sizeof *all->item, by_pause);
    for (size_t i = 0; i < all->count; i++) {
        const struct candidate *c = &all->item[i];
        if (is_good && !out->is_found && i < o->weighings)
            candidate_weigh(c, &o->hunt, out);
        else
            out->unweighed++;
        if (!text_is(c->run, out->run))
            unlink(c->run);
    }
    free(all);
    return is_good;
}
