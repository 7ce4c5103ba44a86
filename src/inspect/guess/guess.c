/* Guesses a probe file for a Raft in Go. Names choose the struct, and a replay shows what its fields mean. */
#include "guess/guess.h"

#include <stdlib.h>

#include "guess/draft.h"
#include "probe/apply.h"
#include "util/alloc.h"

#define LOCKS_TRIED 2

/* The runs that a guess learns from. */
struct lessons {
    const struct probe_request *run;
    size_t runs;
};

static bool program_is_for(void *file, struct program *p)
{
    return probe_file_package(file, p, true) != NULL;
}

static void samples_read(struct samples *samples, struct probe_file *file, const struct probe_request *r,
                         struct drd_error *e)
{
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    const struct probe_run run = {r->store, r->process, r->processes, r->is_implicit, r->progress};
    struct nodes n = {&run, &file, 1, mode, .sampled = samples_add, .context = samples};
    samples_next_run(samples);
    if (probe_programs_each(r, program_is_for, file, wanted) && nodes_read(&n, wanted, e) && n.misfit.exit_code &&
        !n.lives)
        *e = n.misfit;
    nodes_fini(&n);
    free(wanted);
    free(mode);
}

/* Keeps this way of sampling if it shows more than the earlier ones. */
static void sampling_try(struct guess *g, const struct lessons *from, struct sampling sampling, struct drd_error *e)
{
    const enum evidence enough = layout_find(&g->layout, MEANS_ROLE) ? SAW_ELECTION : SAW_TERMS;
    if (g->learned.evidence >= (sampling.kind == AFTER_METHOD ? SAW_TERMS : enough))
        return;

    char *draft = guess_draft_write(g, &sampling);
    struct drd_error why = {0};
    struct probe_file *file = probe_file_parse("the guess", draft, &why);
    struct samples *samples = samples_create(&g->layout);
    struct learned learned = {0};
    for (size_t i = 0; i < from->runs && !*why.message; i++)
        samples_read(samples, file, &from->run[i], &why);
    if (!*why.message)
        learn(samples, &learned);
    else if (!*e->message)
        *e = why;
    if (learned.evidence > g->learned.evidence) {
        g->learned = learned;
        g->sampling = sampling;
    }
    samples_destroy(samples);
    probe_file_free(file);
    free(draft);
}

static bool guess_learn(struct guess *g, const struct lessons *from, struct drd_error *e)
{
    struct drd_error why = {0};
    const struct layout_field *lock = NULL;
    for (int i = 0; i < LOCKS_TRIED && (lock = layout_next(&g->layout, MEANS_LOCK, lock)) != NULL; i++)
        sampling_try(g, from, (struct sampling){AT_UNLOCK, lock}, &why);
    if (g->layout.has_channel)
        sampling_try(g, from, (struct sampling){AT_CHANNEL, NULL}, &why);
    sampling_try(g, from, (struct sampling){AFTER_METHOD, NULL}, &why);

    if (!g->learned.evidence && *why.message)
        return error_set(e, DRD_EXIT_CANNOT, "%s", why.message);
    if (!g->learned.evidence)
        return error_set(e, DRD_EXIT_NOTHING, "%.100s looks like a Raft node, but none ran", g->type);
    return g->learned.id || error_set(e, DRD_EXIT_NOTHING,
                                      "%.100s looks like a Raft node, but no field holds its id; write the probe "
                                      "file by hand (docs/probe-files.md)",
                                      g->type);
}

bool probe_guess(const struct probe_request *r, size_t runs, char **text, struct drd_error *e)
{
    struct guess *g = guess_create(r);
    bool is_usable = g && guess_learn(g, &(struct lessons){r, runs}, e);
    *text = NULL;
    if (is_usable) {
        guess_calls_find(g, r);
        *text = guess_file_write(g);
        guess_calls_fini(g);
    }
    if (!g)
        error_set(e, DRD_EXIT_NOTHING,
                  "no Go program of this run has a struct that looks like a Raft node; write the probe file by hand "
                  "(docs/probe-files.md)");
    free(g);
    return is_usable;
}
