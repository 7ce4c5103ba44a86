/* Guesses a probe file for a project's own Raft. Names suggest the node, and a replay shows what its fields mean. */
#include "guess/guess.h"

#include <stdlib.h>
#include <string.h>

#include "guess/draft.h"
#include "meaning/samples.h"
#include "guess/signature.h"
#include "probe/apply.h"
#include "util/alloc.h"
#include "util/text.h"

/* Changes of the nodes' state in the short part of a run. Five nodes commit about 70 entries in so many. */
#define SHORT_SAMPLES 1000

/* The runs that a guess learns from. */
struct lessons {
    const struct probe_request *run;
    size_t runs;
    bool *is_cut; /* NULL: the whole runs count. Otherwise it is set if their short part was not all. */
};

static const char *name_keep(const char *name, char out[GO_NAME])
{
    text_copy(name ? name : "", out, GO_NAME);
    return name ? out : NULL;
}

static const char *content_type(const struct layout *l)
{
    const struct layout_field *log = layout_find(l, MEANS_LOG);
    char *path = xstrdup(l->entry_content ? l->entry_content : "");
    struct type *t = log ? log->entry : NULL;
    for (char *rest = path, *name; t && (name = strsep(&rest, ".")) != NULL;) {
        uint64_t offset;
        const struct type_field *f = struct_of(t) ? type_field_find(struct_of(t), name, &offset) : NULL;
        t = f ? f->type : NULL;
    }
    free(path);
    return t ? t->name : "";
}

void guess_layout_keep(struct guess *g, const struct layout *l)
{
    g->layout = *l;
    g->layout.entry_term = name_keep(l->entry_term, g->entry_term);
    for (size_t i = 0; i < LAYOUT_INDEXES; i++)
        g->layout.entry_index[i] = name_keep(l->entry_index[i], g->entry_index[i]);
    g->layout.entry_content = name_keep(l->entry_content, g->entry_content);
    text_copy(content_type(l), g->content_type, sizeof g->content_type);
}

bool probe_guess_is_native(const struct probe_request *r)
{
    struct guess *g = xcalloc(1, sizeof *g);
    const bool is_other = guess_struct_name(g, r) || guess_rust_find(g, r);
    free(g);
    return !is_other;
}

bool probe_guess_struct(const struct probe_request *r, char *out, size_t size)
{
    struct guess *g = xcalloc(1, sizeof *g);
    const bool is_found = guess_struct_name(g, r) || guess_rust_find(g, r);
    if (g->rust.is_rust)
        text_copy(g->package, out, size);
    else if (is_found)
        snprintf(out, size, "%s.%s", text_base_name(g->package), g->type);
    free(g);
    return is_found || guess_native_name(r, out, size);
}

/* Fails without an error if no struct of Go or Rust looks like a node. */
static bool node_find(struct guess *g, const struct lessons *from, struct drd_error *e)
{
    struct drd_error why = {0};
    if (guess_survey(g, from->run, from->runs, &why) || (!*g->type && guess_rust_find(g, from->run)))
        return true;
    if (*why.message) {
        why.exit_code = DRD_EXIT_CANNOT;
        return error_copy(e, &why);
    }
    return *g->type && error_set(e, DRD_EXIT_NOTHING, "%.100s looks like a Raft node, but none ran", g->type);
}

static bool program_is_for(void *file, struct program *p)
{
    return probe_file_package(file, p, true) != NULL;
}

bool guess_replay(struct probe_file *file, const struct probe_request *r, struct table *table, struct nodes *n,
                  struct drd_error *e)
{
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    const struct probe_run run = {r->store, r->process, r->processes, r->is_implicit, .progress = r->progress};
    *n = (struct nodes){&run, &file, 1, mode, .sampled = table_add, .context = table};
    const bool has_nodes = probe_programs_each(r, program_is_for, file, wanted);
    size_t processes = 0;
    for (size_t i = 0; i < r->processes; i++)
        processes += wanted[i] && r->process[i].number; /* Process 0 holds the faults. */
    n->may_be_resident = processes == 1;
    if (processes != 1) /* The first processes would fill the table. */
        table->bytes_enough = 0;
    const bool is_replayed = !has_nodes || nodes_read(n, wanted, e);
    if (is_replayed && n->misfit.exit_code && !n->lives)
        *e = n->misfit;
    n->run = NULL;
    n->file = NULL;
    n->mode = NULL;
    free(wanted);
    free(mode);
    return is_replayed;
}

static void samples_read(struct samples *samples, struct probe_file *file, const struct probe_request *r, bool *is_cut,
                         struct drd_error *e)
{
    const size_t row = (samples->columns + 1) * sizeof(int64_t);
    struct table table = {.bytes_enough = is_cut ? SHORT_SAMPLES * row : 0};
    struct nodes n;
    guess_replay(file, r, &table, &n, e);
    if (is_cut)
        *is_cut |= table_has_enough(&table);
    samples_add(samples, &table, &n);
    table_fini(&table);
    nodes_fini(&n);
}

static bool guess_learn(struct guess *g, const void *lessons, struct drd_error *e)
{
    const struct lessons *from = lessons;
    char *draft = g->rust.is_rust ? guess_rust_draft_write(g) : guess_draft_write(g, &g->sampling);
    struct drd_error why = {0};
    struct probe_file *file = probe_file_parse("the guess", draft, &why);
    struct samples *samples = samples_create(&g->layout);
    for (size_t i = 0; i < from->runs && !*why.message; i++)
        samples_read(samples, file, &from->run[i], from->is_cut, &why);
    if (!*why.message)
        learn(samples, &g->learned);
    samples_destroy(samples);
    probe_file_free(file);
    free(draft);

    if (*why.message) {
        why.exit_code = DRD_EXIT_CANNOT;
        return error_copy(e, &why);
    }
    if (!g->learned.evidence)
        return error_set(e, DRD_EXIT_NOTHING, "%.100s looks like a Raft node, but none ran", g->type);
    if (g->layout.is_unnamed && !g->learned.role)
        return error_set(e, DRD_EXIT_NOTHING, "%.100s may be a Raft node, but no field behaved like a role", g->type);
    return g->learned.id || error_set(e, DRD_EXIT_NOTHING,
                                      "%.100s looks like a Raft node, but no field holds its id; write the probe "
                                      "file by hand (docs/probe-files.md)",
                                      g->type);
}

static bool file_guess(const struct lessons *from, char **text, struct drd_error *e)
{
    const struct probe_request *r = from->run;
    struct guess *g = xcalloc(1, sizeof *g);
    const bool is_usable = node_find(g, from, e) &&
                           (g->rust.is_rust ? guess_rust_learn(&g, r, guess_learn, from, e) : guess_learn(g, from, e));
    *text = NULL;
    if (is_usable) {
        guess_calls_find(g, r);
        if (guess_applies_learn(g, r, from->runs, from->is_cut && *from->is_cut, e))
            *text = guess_file_write(g);
        guess_applies_fini(g);
        guess_calls_fini(g);
    } else if (!*g->type && !guess_native(r, from->runs, text, e)) {
        error_set(e, DRD_EXIT_NOTHING,
                  "no program of this run has a struct that looks like a Raft node; DRD looks for a field with a name "
                  "like term, and needs -g for C and C++; if the name is different, write the probe file by hand "
                  "(docs/probe-files.md)");
    }
    free(g);
    return *text != NULL;
}

bool probe_guess(const struct probe_request *r, size_t runs, char **text, struct drd_error *e)
{
    return file_guess(&(struct lessons){.run = r, .runs = runs}, text, e);
}

bool probe_guess_is_complete(const char *text)
{
    struct probe_file *file = probe_file_parse("the guess", text, NULL);
    const bool is_complete =
        file && !file->note && block_find(&file->node, WORD_candidate) && probe_file_has(file, WORD_delivers);
    probe_file_free(file);
    return is_complete;
}

bool probe_guess_briefly(const struct probe_request *r, char **text, bool *is_short, struct drd_error *e)
{
    struct drd_error why = {0};
    *is_short = false;
    const bool is_guessed = file_guess(&(struct lessons){r, 1, is_short}, text, &why);
    const bool has_replay_failed = why.exit_code == DRD_EXIT_CANNOT;
    if (!*is_short || has_replay_failed)
        return is_guessed || error_copy(e, &why);
    if (is_guessed && probe_guess_is_complete(*text))
        return true;

    free(*text);
    *is_short = false;
    return probe_guess(r, 1, text, e);
}
