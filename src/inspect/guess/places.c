/* The places of a guessed probe file: where nodes are born, and where their state is read. */
#include "guess/draft.h"
#include "util/alloc.h"

static void sample_write(const struct sampling *s, FILE *out)
{
    if (s->busy)
        fprintf(out, "    sample  if !locked(%s)\n", s->busy->path);
    else
        fputs("    sample\n", out);
}

/* Go reuses the struct of a goroutine, so a loop that has ended must forget its node. */
static void loops_write(const char *t, const struct sampling *s, FILE *out)
{
    static const char *const operations[] = {"chan", "select"};
    fputs("# A goroutine changes the state in a loop, so the state is read when that goroutine uses a channel.\n", out);
    for (size_t i = 0; i < s->loops; i++) {
        fprintf(out, "at (*%s).%s(n *%s, ...)\n    let owner = n\n", t, s->loop[i], t);
        fprintf(out, "after (*%s).%s(n *%s, ...)\n    let owner = 0\n", t, s->loop[i], t);
    }
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++) {
        fprintf(out, "optional at runtime.%s*(...) in (*%s).*\n    of owner\n", operations[i], t);
        sample_write(s, out);
    }
}

void guess_places_write(const struct guess *g, const struct sampling *s, FILE *out)
{
    if (g->rust.is_rust)
        return guess_rust_places_write(g, out);
    if (g->native.is_native) {
        fputs(g->native.places, out);
        return;
    }

    const char *t = g->type;
    /* A new struct has no lock yet if it only points to one. Its first method then shows the lock. */
    const bool lacks_lock = s->is_born_early && s->lock && s->lock->is_indirect;
    fputs(g->is_allocated ? "\nafter new\n" : "\n", out);
    if (!g->is_allocated || lacks_lock)
        fprintf(out, "at (*%s).*(n *%s, ...)\n", t, t);
    if (s->lock)
        fputs("at unlock\n", out);
    if (s->after_methods) {
        fprintf(out, "# No lock guards all of the state.\nafter (*%s).*(n *%s, ...)\n", t, t);
        sample_write(s, out);
    }
    if (s->loops)
        loops_write(t, s, out);
}

char *guess_draft_write(const struct guess *g, const struct sampling *s)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "package %s\nnode n *%s\n    id n + 0\n    term 1\n", g->package, g->type);
    guess_field_write("lock", s->lock, out);
    samples_columns_write(&g->layout, out);
    guess_places_write(g, s, out);
    fclose(out);
    return text;
}
