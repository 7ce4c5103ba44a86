/* The lines of a guessed probe file that read the log, and the notes on what the file cannot read. */
#include <inttypes.h>

#include "guess/draft.h"

static void snapshot_write(const struct guess *g, const char *log, FILE *out)
{
    const struct learned *l = &g->learned;
    if (l->base && (l->base_term || l->has_dummy)) {
        fprintf(out, "    snapshot   %s", l->base->path);
        guess_shift_write(l->first_shift - !l->has_dummy, out);
    } else if (l->index && l->has_dummy) {
        fprintf(out, "    snapshot   %s[0].%s", log, l->index);
        guess_shift_write(l->index_shift, out);
    } else {
        return;
    }
    if (l->base_term)
        fprintf(out, ", %s\n", l->base_term->path);
    else
        fprintf(out, ", %s[0].%s  if len(%s) > 0\n", log, g->entry_term, log);
}

void guess_log_write(const struct guess *g, FILE *out)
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
        guess_shift_write(l->first_shift, out);
        if (l->slip)
            fprintf(out, " %c (%s == %" PRId64 ")", l->slip > 0 ? '-' : '+', l->base->path, l->first_base);
    } else if (l->index) {
        fprintf(out, "%s[-1].%s - len(%s)", log->path, l->index, log->path);
        guess_shift_write(l->index_shift + 1, out);
        fprintf(out, "  if len(%s) > 0", log->path);
    } else {
        fprintf(out, "%" PRId64, l->first_shift);
    }
    fprintf(out, "\n    entry      i, e.%s, %s%s\n", g->entry_term, *g->entry_content ? "e." : "\"\"",
            g->entry_content);
}

void guess_notes_write(const struct guess *g, FILE *out)
{
    const struct learned *l = &g->learned;
    if (!l->role)
        fputs("note elections: the guess saw no leader\n", out);
    if (!l->vote)
        fputs("note votes: the guess found no field that holds them\n", out);
    if (!l->has_log && layout_find(&g->layout, MEANS_LOG))
        fputs("note entries: the guess is unsure how they are numbered\n", out);
    else if (!l->has_log)
        fputs("note entries: the guess found no log\n", out);
    if (l->doubts_commit)
        fputs("note commits: the guess is unsure how they are numbered\n", out);
    else if (!l->commit)
        fputs("note commits: the guess found no commit index\n", out);
}
