/* The places of a guessed probe file: where nodes are born, and where their state is read. */
#include "guess/draft.h"
#include "util/alloc.h"

void guess_places_write(const struct guess *g, const struct sampling *s, FILE *out)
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

char *guess_draft_write(const struct guess *g, const struct sampling *s)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "package %s\nnode n *%s\n    id n + 0\n    term 1\n", g->package, g->type);
    guess_field_write("lock", s->lock, out);
    guess_places_write(g, s, out);
    fclose(out);
    return text;
}
