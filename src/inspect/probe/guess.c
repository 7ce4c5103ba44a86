/* Guesses a probe file for a Raft in Go. Names choose the struct, and a replay shows what its fields mean. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/apply.h"
#include "probe/learn.h"
#include "util/alloc.h"
#include "util/text.h"

#define LOCKS_TRIED 2
#define ALLOCATED_SCORE 60 /* A struct that is only part of another one has no births of its own. */

/* Where the state of a node is consistent. */
struct sampling {
    enum { AT_UNLOCK, AT_CHANNEL, AFTER_METHOD } kind;
    const struct layout_field *lock;
};

struct guess {
    struct layout_names names;
    struct layout layout; /* Its types are gone when the program is closed. */
    unsigned score;
    char type[GO_NAME], package[GO_NAME];
    char entry_term[GO_NAME], entry_index[LAYOUT_INDEXES][GO_NAME], entry_content[GO_NAME];
    bool is_allocated, is_vote_signed;
    char storage[GO_NAME]; /* the type of the node's storage, if a test can copy it; else "" */

    struct sampling sampling;
    struct learned learned;
};

/* ---- the struct ---- */

static bool is_promising(const struct go_types *types, uint64_t descriptor)
{
    struct go_field field;
    for (uint64_t i = 0; go_field_at(types, descriptor, i, &field); i++) {
        if (layout_name_is_promising(field.name))
            return true;
    }
    return false;
}

static const char *name_keep(const char *name, char out[GO_NAME])
{
    text_copy(name ? name : "", out, GO_NAME);
    return name ? out : NULL;
}

/* The test harness of MIT's labs crashes a node by taking a copy of its storage. The node itself may run on. */
static void storage_find(struct guess *g, struct program *p)
{
    const struct layout_field *f = layout_find(&g->layout, MEANS_STORAGE);
    const char *dot = f ? strchr(type_ready(f->type->element)->name, '.') : NULL;
    struct sites sites = {0};
    char *place = xasprintf("(*%s).Copy(s pointer, ...)", dot ? dot + 1 : "");
    if (dot)
        resolve_place(p, place, NULL, NULL, &sites);
    text_copy(sites.count ? dot + 1 : "", g->storage, sizeof g->storage);
    sites_fini(&sites);
    free(place);
}

static void struct_keep(struct guess *g, struct program *p, const struct layout *l)
{
    const struct layout_field *vote = layout_find(l, MEANS_VOTE);
    g->layout = *l;
    g->layout.entry_term = name_keep(l->entry_term, g->entry_term);
    for (size_t i = 0; i < LAYOUT_INDEXES; i++)
        g->layout.entry_index[i] = name_keep(l->entry_index[i], g->entry_index[i]);
    g->layout.entry_content = name_keep(l->entry_content, g->entry_content);
    g->is_vote_signed = vote && vote->type->kind == TYPE_INT;
    text_copy(strchr(l->type->name, '.') + 1, g->type, sizeof g->type);
    storage_find(g, p);
}

static bool program_see(void *context, struct program *p)
{
    struct guess *g = context;
    if (!p->go)
        return false;

    struct layout *l = xmalloc(sizeof *l);
    bool has_one = false;
    for (uint64_t at = 0; (at = go_struct_find(&p->types.go, NULL, at)) != 0;) {
        char package[GO_NAME];
        struct sites births = {0};
        unsigned score = is_promising(&p->types.go, at) ? layout_read(l, &g->names, type_of_go(&p->types, at)) : 0;
        if (!score || !strchr(l->type->name, '.') || !type_go_package(&p->types, at, package) ||
            !program_has_package(p->go, package))
            continue;
        has_one = true;
        if (score + ALLOCATED_SCORE > g->score)
            resolve_go_allocations(p, NULL, l->type, "", &births);
        score += births.count ? ALLOCATED_SCORE : 0;
        if (score > g->score) {
            g->score = score;
            g->is_allocated = births.count > 0;
            text_copy(package, g->package, sizeof g->package);
            struct_keep(g, p, l);
        }
        sites_fini(&births);
    }
    free(l);
    return has_one;
}

/* NULL if no program has such a struct. */
static struct guess *guess_create(const struct probe_request *r, bool *wanted)
{
    struct guess *g = xcalloc(1, sizeof *g);
    layout_names_init(&g->names);
    const bool is_found = probe_programs_each(r, program_see, g, wanted);
    layout_names_fini(&g->names);
    if (is_found)
        return g;
    free(g);
    return NULL;
}

bool probe_guess_struct(const struct probe_request *r, char *out, size_t size)
{
    struct guess *g = guess_create(r, NULL);
    const bool is_found = g != NULL;
    if (is_found)
        snprintf(out, size, "%s.%s", text_base_name(g->package), g->type);
    free(g);
    return is_found;
}

/* ---- the file ---- */

static void line_write(const char *word, const char *text, FILE *out)
{
    if (*text)
        fprintf(out, "    %-10s %s\n", word, text);
}

static void field_write(const char *word, const struct layout_field *f, FILE *out)
{
    line_write(word, f ? f->path : "", out);
}

static void shift_write(int64_t shift, FILE *out)
{
    if (shift)
        fprintf(out, " %c %" PRId64, shift < 0 ? '-' : '+', shift < 0 ? -shift : shift);
}

static void places_write(const struct guess *g, const struct sampling *s, FILE *out)
{
    const char *t = g->type;
    if (g->is_allocated)
        fputs("\nafter new\n", out);
    else
        fprintf(out, "\nat (*%s).*(n *%s, ...)\n", t, t);
    if (s->kind == AT_UNLOCK)
        fputs("at unlock\n", out);
    if (s->kind == AFTER_METHOD)
        fprintf(out, "after (*%s).*(n *%s, ...)\n    sample\n", t, t);
    if (s->kind == AT_CHANNEL)
        fprintf(out,
                "# No lock guards the state, so it is read whenever a method uses a channel.\n"
                "at (*%s).*(n *%s, ...)\n    let owner = n\n"
                "optional at runtime.chan*(...) in (*%s).*\n    of owner\n    sample\n"
                "optional at runtime.select*(...) in (*%s).*\n    of owner\n    sample\n",
                t, t, t, t);
}

/* This file only finds the nodes and samples them. Each has its address as its id. */
static char *draft_write(const struct guess *g, const struct sampling *s)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "package %s\nnode n *%s\n    id n + 0\n    term 1\n", g->package, g->type);
    field_write("lock", s->lock, out);
    places_write(g, s, out);
    fclose(out);
    return text;
}

static void vote_write(const struct guess *g, FILE *out)
{
    const struct layout_field *vote = g->learned.vote, *term = layout_find(&g->layout, MEANS_VOTE_TERM);
    const char *none = g->learned.no_vote;
    if (!vote) {
        fputs("    # No field was seen to hold the vote, so votes are not checked.\n", out);
        return;
    }
    fprintf(out, "    vote       %s%s", vote->kind == FIELD_OPTIONAL ? "*" : "", vote->path);
    if (term)
        fprintf(out, ", %s", term->path);
    if (vote->kind == FIELD_OPTIONAL)
        fprintf(out, "  if %s != nil", vote->path);
    else if (g->is_vote_signed && (!*none || *none == '-' || *none == '0'))
        fprintf(out, "  if %s %s 0", vote->path, *none == '0' ? ">" : ">=");
    else if (*none == '-') /* the highest value of an unsigned type */
        fprintf(out, "  if %s + %s != 0", vote->path, none + 1);
    else if (*none)
        fprintf(out, "  if %s != %s", vote->path, none);
    fputc('\n', out);
}

static void snapshot_write(const struct guess *g, const char *log, FILE *out)
{
    const struct learned *l = &g->learned;
    if (l->base && (l->base_term || l->has_dummy)) {
        fprintf(out, "    snapshot   %s", l->base->path);
        shift_write(l->first_shift - !l->has_dummy, out);
    } else if (l->index && l->has_dummy) {
        fprintf(out, "    snapshot   %s[0].%s", log, l->index);
        shift_write(l->index_shift, out);
    } else {
        return;
    }
    if (l->base_term)
        fprintf(out, ", %s\n", l->base_term->path);
    else
        fprintf(out, ", %s[0].%s  if len(%s) > 0\n", log, g->entry_term, log);
}

static void log_write(const struct guess *g, FILE *out)
{
    const struct learned *l = &g->learned;
    const struct layout_field *log = layout_find(&g->layout, MEANS_LOG);
    if (!l->has_log) {
        fprintf(out, "    # %s, so entries are not checked. Add `log` and `entry`.\n",
                log ? "The indices of the log could not be followed" : "No list of entries was found");
        return;
    }
    snapshot_write(g, log->path, out);
    fprintf(out, "    # The list, and the index of its element 0. Raft counts from 1.\n    log        %s, ", log->path);
    if (l->base) {
        fputs(l->base->path, out);
        shift_write(l->first_shift, out);
        if (l->slip)
            fprintf(out, " %c (%s == %" PRId64 ")", l->slip > 0 ? '-' : '+', l->base->path, l->first_base);
    } else if (l->index) {
        fprintf(out, "%s[-1].%s - len(%s)", log->path, l->index, log->path);
        shift_write(l->index_shift + 1, out);
        fprintf(out, "  if len(%s) > 0", log->path);
    } else {
        fprintf(out, "%" PRId64, l->first_shift);
    }
    fprintf(out, "\n    entry      i, e.%s, %s%s\n", g->entry_term, *g->entry_content ? "e." : "\"\"",
            g->entry_content);
}

static void commit_write(const struct guess *g, FILE *out)
{
    const struct learned *l = &g->learned;
    const struct layout_field *log = layout_find(&g->layout, MEANS_LOG);
    if (l->doubts_commit)
        fprintf(out, "    # %s does not behave like a commit index, so commits are not checked. Add `commit`.\n",
                layout_find(&g->layout, MEANS_COMMIT)->path);
    if (!l->commit)
        return;

    if (l->is_commit_relative)
        fputs("    # The field falls at each snapshot, so it counts from there.\n", out);
    fprintf(out, "    commit     %s", l->commit->path);
    if (l->is_commit_relative && l->base)
        fprintf(out, " + %s", l->base->path);
    else if (l->is_commit_relative)
        fprintf(out, " + %s[-1].%s - len(%s)", log->path, l->index, log->path);
    shift_write(l->commit_shift + l->relative_shift, out);
    if (l->is_commit_relative && !l->base)
        fprintf(out, "  if len(%s) > 0", log->path);
    fputc('\n', out);
}

static void end_write(const struct guess *g, FILE *out)
{
    const struct learned *l = &g->learned;
    if (l->stopped)
        fprintf(out, "    gone       if %s\n", l->stopped->path);
    if (l->running)
        fprintf(out, "    gone       if !%s\n", l->running->path);
    if (*l->dead)
        fprintf(out, "    gone       if %s == %s\n", l->role->path, l->dead);
    if (*g->storage)
        field_write("owns", layout_find(&g->layout, MEANS_STORAGE), out);
}

static char *file_write(const struct guess *g)
{
    const struct learned *l = &g->learned;
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out,
            "# Guessed from the names and values of fields. Check each line against your code (docs/probe-files.md).\n"
            "# Then delete the next line: until then DRD reports nothing as certain.\n"
            "guessed\npackage %s\n",
            g->package);
    if (l->doubts_commit || (!l->has_log && layout_find(&g->layout, MEANS_LOG)))
        fprintf(out, "note %s: the guess is unsure how they are numbered\n", l->has_log ? "commits" : "entries");
    fprintf(out, "\nnode n *%s\n", g->type);
    field_write("id", l->id, out);
    field_write("group", l->group, out);
    field_write("lock", g->sampling.lock, out);
    end_write(g, out);
    field_write("term", layout_find(&g->layout, MEANS_TERM), out);
    vote_write(g, out);
    if (l->role)
        fprintf(out, "    role       %s%s\n", l->role->path, l->role->kind == FIELD_BOOL ? " + 0" : "");
    else
        fputs("    # No leader was seen, so roles are not checked. Add `role`, `candidate` and `leader`.\n", out);
    line_write("candidate", l->candidate, out);
    line_write("leader", l->leader, out);
    log_write(g, out);
    commit_write(g, out);
    places_write(g, &g->sampling, out);
    if (*g->storage)
        fprintf(out, "# A test crashes a node by copying its storage.\nat *.(*%s).Copy(s pointer, ...)\n    gone\n",
                g->storage);
    fclose(out);
    return text;
}

/* ---- learning ---- */

/* Keeps this way of sampling if it shows more than the earlier ones. */
static void sampling_try(struct guess *g, const struct probe_request *r, const bool *wanted, struct sampling sampling,
                         struct drd_error *e)
{
    const enum evidence enough = layout_find(&g->layout, MEANS_ROLE) ? SAW_ELECTION : SAW_TERMS;
    if (g->learned.evidence >= (sampling.kind == AFTER_METHOD ? SAW_TERMS : enough))
        return;

    char *draft = draft_write(g, &sampling);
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
    *text = is_usable ? file_write(g) : NULL;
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
