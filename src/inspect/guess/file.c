/* Writes what was learned as a probe file. */
#include <inttypes.h>

#include "guess/draft.h"
#include "util/alloc.h"

static void line_write(const char *word, const char *text, FILE *out)
{
    if (*text)
        fprintf(out, "    %-10s %s\n", word, text);
}

void guess_field_write(const char *word, const struct layout_field *f, FILE *out)
{
    line_write(word, f ? f->path : "", out);
}

void guess_shift_write(int64_t shift, FILE *out)
{
    if (shift)
        fprintf(out, " %c %" PRId64, shift < 0 ? '-' : '+', shift < 0 ? -shift : shift);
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
    else if (vote->is_signed_vote && (!*none || *none == '-' || *none == '0'))
        fprintf(out, "  if %s %s 0", vote->path, *none == '0' ? ">" : ">=");
    else if (*none == '-') /* the highest value of an unsigned type */
        fprintf(out, "  if %s + %s != 0", vote->path, none + 1);
    else if (*none)
        fprintf(out, "  if %s != %s", vote->path, none);
    fputc('\n', out);
}

static void commit_write(const struct guess *g, FILE *out)
{
    const struct learned *l = &g->learned;
    const char *log = guess_list(g);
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
        fprintf(out, " + %s[-1].%s - len(%s)", log, l->index, log);
    guess_shift_write(l->commit_shift + l->relative_shift, out);
    if (l->is_commit_relative && !l->base)
        fprintf(out, "  if len(%s) > 0", log);
    fputc('\n', out);
}

static void end_write(const struct guess *g, FILE *out)
{
    const struct learned *l = &g->learned;
    /* A node that is only shut down still answers. Its state counts until the test has copied its storage. */
    const char *word = g->calls.has_crashes ? "stops" : "gone";
    if (l->stopped)
        fprintf(out, "    %-10s if %s\n", word, l->stopped->path);
    if (l->running)
        fprintf(out, "    %-10s if !%s\n", word, l->running->path);
    if (*l->dead)
        fprintf(out, "    %-10s if %s == %s\n", word, l->role->path, l->dead);
}

/* The caller of a method may change a log to which the node only points, and then reply. The next sample shows that
 * change too late, unless the nodes share a process and are sampled together. */
static void dialect_write(const struct guess *g, FILE *out)
{
    const struct layout_field *log = layout_find(&g->layout, MEANS_LOG);
    const bool is_unguarded = g->sampling.after_methods && !g->sampling.lock && !g->rust.is_rust;
    const bool is_late = is_unguarded && log && log->is_indirect && !g->learned.shares_process;
    if (g->calls.has_messages || is_late)
        fprintf(out, "dialect serial_votes, acknowledges_commit, commits_to_log_end%s%s\n",
                g->calls.has_messages ? ", unchecked_messages" : "", is_late ? ", shows_late" : "");
}

char *guess_file_write(const struct guess *g)
{
    const struct learned *l = &g->learned;
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out,
            "# Guessed from the names and values of fields. Check each line against your code (docs/probe-files.md).\n"
            "# Then delete the next line: until then DRD calls the file a guess.\n"
            "guessed\npackage %s\n",
            g->package);
    guess_notes_write(g, out);
    dialect_write(g, out);
    fprintf(out, "\nnode %s%s\n", g->native.is_global ? "" : LAYOUT_NODE " *", g->type);
    guess_field_write("id", l->id, out);
    guess_field_write("group", l->group, out);
    if (!l->group && (l->has_twins || g->calls.has_crashes))
        fputs("    batches\n", out);
    guess_field_write("lock", g->sampling.lock, out);
    end_write(g, out);
    guess_field_write("term", layout_find(&g->layout, MEANS_TERM), out);
    vote_write(g, out);
    if (l->role)
        fprintf(out, "    role       %s%s\n", l->role->path, l->role->kind == FIELD_BOOL ? " + 0" : "");
    else if (l->leader_id)
        fprintf(out, "    role       %s == %s ? 1 : 0\n    leader     1\n", l->leader_id->path, l->id->path);
    else
        fputs("    # No leader was seen, so roles are not checked. Add `role`, `candidate` and `leader`.\n", out);
    line_write("candidate", l->candidate, out);
    line_write("leader", l->leader, out);
    guess_log_write(g, out);
    commit_write(g, out);
    fputs(g->calls.node_lines ? g->calls.node_lines : "", out);
    fputs(g->applies.node_lines ? g->applies.node_lines : "", out);
    guess_places_write(g, &g->sampling, out);
    fputs(g->calls.places ? g->calls.places : "", out);
    fputs(g->applies.places ? g->applies.places : "", out);
    fclose(out);
    return text;
}
