/* Guesses a probe file for a Raft in Go. Names choose the struct, and a replay shows what its fields mean. */
#include "guess/guess.h"

#include <stdlib.h>

#include "guess/draft.h"
#include "util/alloc.h"

#define LOCKS_TRIED 2

/* Keeps this way of sampling if it shows more than the earlier ones. */
static void sampling_try(struct guess *g, const struct probe_request *r, const bool *wanted, struct sampling sampling,
                         struct drd_error *e)
{
    const enum evidence enough = layout_find(&g->layout, MEANS_ROLE) ? SAW_ELECTION : SAW_TERMS;
    if (g->learned.evidence >= (sampling.kind == AFTER_METHOD ? SAW_TERMS : enough))
        return;

    char *draft = guess_draft_write(g, &sampling);
    struct drd_error why = {0};
    struct probe_file *file = probe_file_parse("the guess", draft, &why);
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    struct samples *samples = samples_create(&g->layout);
    const struct probe_run run = {r->store, r->process, r->processes, false, r->progress};
    struct nodes n = {&run, &file, 1, mode, .sampled = samples_add, .context = samples};
    struct learned learned = {0};
    if (file && nodes_read(&n, wanted, &why) && n.misfit.exit_code && !n.lives)
        why = n.misfit;
    if (!*why.message)
        learn(samples, &learned);
    else if (!*e->message)
        *e = why;
    if (learned.evidence > g->learned.evidence) {
        g->learned = learned;
        g->sampling = sampling;
    }
    nodes_fini(&n);
    samples_destroy(samples);
    probe_file_free(file);
    free(mode);
    free(draft);
}

static bool guess_learn(struct guess *g, const struct probe_request *r, const bool *wanted, struct drd_error *e)
{
    struct drd_error why = {0};
    const struct layout_field *lock = NULL;
    for (int i = 0; i < LOCKS_TRIED && (lock = layout_next(&g->layout, MEANS_LOCK, lock)) != NULL; i++)
        sampling_try(g, r, wanted, (struct sampling){AT_UNLOCK, lock}, &why);
    if (g->layout.has_channel)
        sampling_try(g, r, wanted, (struct sampling){AT_CHANNEL, NULL}, &why);
    sampling_try(g, r, wanted, (struct sampling){AFTER_METHOD, NULL}, &why);

    if (!g->learned.evidence && *why.message)
        return error_set(e, DRD_EXIT_CANNOT, "%s", why.message);
    if (!g->learned.evidence)
        return error_set(e, DRD_EXIT_NOTHING, "%.100s looks like a Raft node, but none ran", g->type);
    return g->learned.id || error_set(e, DRD_EXIT_NOTHING,
                                      "%.100s looks like a Raft node, but no field holds its id; write the probe "
                                      "file by hand (docs/probe-files.md)",
                                      g->type);
}

bool probe_guess(const struct probe_request *r, char **text, struct drd_error *e)
{
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    struct guess *g = guess_create(r, wanted);
    bool is_usable = g && guess_learn(g, r, wanted, e);
    *text = is_usable ? guess_file_write(g) : NULL;
    if (!g)
        error_set(e, DRD_EXIT_NOTHING,
                  "no Go program of this run has a struct that looks like a Raft node; write the probe file by hand "
                  "(docs/probe-files.md)");
    if (is_usable && g->learned.has_twins && !g->learned.group)
        is_usable = error_set(e, DRD_EXIT_CANNOT,
                              "several Raft groups with the same ids run at the same time; add a `group` line to the "
                              "file, and use it with --file");
    free(g);
    free(wanted);
    return is_usable;
}
