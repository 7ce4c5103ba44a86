/* A summary of a job in GitHub's Markdown: a table of what there is, then each group. What does not fit is counted; what
 * comes first is what matters most. */
#include "answer/answer.h"
#include "doc/escape.h"
#include "triage/triage.h"

#include <stdlib.h>
#include <string.h>

#include "screen/diagnostic.h"
#include "triage/kind_title.h"
#include "util/alloc.h"
#include "util/text.h"

#define ROWS_MAX 100          /* of the table */
#define BROKEN_MAX 50
#define SCREENS_MAX 20
#define TAIL 2000             /* kept free for what ends the page */

static void cell(const char *text, FILE *out)
{
    fputs(" ", out);
    escape_markdown(text, out);
    fputs(" |", out);
}

static void put_sum(const struct triage *t, FILE *out)
{
    size_t fresh = triage_new(t);
    fprintf(out, "## drd triage: %zu new failure%s in %zu run%s\n\n", fresh, text_plural(fresh), t->runs,
            text_plural(t->runs));
    size_t autopsies = 0;
    for (size_t i = 0; i < t->runs; i++)
        autopsies += t->run[i].result.is_autopsy;
    if (autopsies)
        fprintf(out, TRIAGE_AUTOPSY_TITLE ": %zu", autopsies);
    for (size_t k = 0, shown = autopsies; k < TRIAGE_KINDS; k++) {
        const size_t count = t->count[k] - (k == TRIAGE_VIOLATION ? autopsies : 0);
        if (count)
            fprintf(out, "%s%s: %zu", shown++ ? ", " : "", triage_kinds[k].title, count);
    }
    fputs("\n\n", out);
}

static void put_table(const struct triage *t, FILE *out)
{
    char share[64];
    if (!t->groups)
        return;
    fputs("| | what | runs | fingerprint |\n| --- | --- | --- | --- |\n", out);
    for (size_t i = 0; i < t->groups && i < ROWS_MAX; i++) {
        const struct triage_group *g = &t->group[i];
        triage_share(t, g, share, sizeof share);
        fputs("|", out);
        cell(triage_state(t, g), out);
        cell(g->least->result.title, out);
        cell(share, out);
        cell(g->least->result.fingerprint, out);
        fputc('\n', out);
    }
    if (t->groups > ROWS_MAX)
        fprintf(out, "\n%zu more groups are not in this table.\n", t->groups - ROWS_MAX);
    fputc('\n', out);
}

static void item(const char *label, const char *text, bool code, FILE *out)
{
    if (!*text)
        return;
    fprintf(out, "- %s: ", label);
    if (code)
        escape_code(text, out);
    else
        escape_markdown(text, out);
    fputc('\n', out);
}

static void history_item(const char *label, const char *text, FILE *out)
{
    item(label, text, !strcmp(label, "Changes"), out);
}

static void put_group(const struct triage *t, const struct triage_group *g, FILE *out)
{
    const struct triage_result *r = &g->least->result;
    char text[2 * PATH_MAX];
    fputs("### ", out);
    escape_markdown(r->title, out);
    fprintf(out, " (%s)\n\n", triage_state(t, g));
    if (g->screen) {
        escape_block(g->screen, out);
        fputc('\n', out);
    }
    item("Kind", triage_kind_title(r), false, out);
    item("Run", r->shown.story, false, out);
    const char *rest = r->also;
    while (triage_also(&rest, text, sizeof text))
        item("Also failed", text, false, out);
    if (r->kind == TRIAGE_POSSIBLE)
        item("Note", r->note, false, out);
    item("Cause", r->shown.cause, false, out);
    item("Rule", r->reference, false, out);
    item("Source", r->location, true, out);
    item("Proof", triage_group_proof(g), false, out);
    triage_share(t, g, text, sizeof text);
    item("Seen", text, false, out);
    item("First", g->run[0]->result.started, false, out);
    item("Last", g->run[g->runs - 1]->result.started, false, out);
    triage_history_put(t, g, history_item, out);
    if (g->flaky)
        item("Flaky", "the same test also passes at the same commit", false, out);
    item("Smallest run", g->least->name, true, out);
    triage_reproduce(g->least, text, sizeof text);
    item("Reproduce", text, true, out);
    item("Fingerprint", r->fingerprint, true, out);
    if (g->warning)
        item("Warning", g->warning, false, out);
    fputc('\n', out);
}

static void put_broken(const struct triage *t, FILE *out)
{
    size_t shown = 0;
    if (!t->count[TRIAGE_BROKEN])
        return;
    fputs("### Not judged\n\n", out);
    for (size_t i = 0; i < t->runs && shown < BROKEN_MAX; i++) {
        if (t->run[i].result.kind != TRIAGE_BROKEN)
            continue;
        fputs("- ", out);
        escape_code(t->run[i].name, out);
        fputs(": ", out);
        escape_markdown(t->run[i].result.note, out);
        fputc('\n', out);
        shown++;
    }
    if (shown < t->count[TRIAGE_BROKEN])
        fprintf(out, "- and %zu more\n", t->count[TRIAGE_BROKEN] - shown);
    fputc('\n', out);
}

static void put_unused(const struct triage *t, FILE *out)
{
    if (!t->unuseds)
        return;
    fputs("### Unused known failures\n\n", out);
    for (size_t i = 0; i < t->unuseds; i++) {
        char *text = triage_unused_text(t, &t->unused[i]);
        item(t->unused[i].fingerprint, text, false, out);
        free(text);
    }
    fputc('\n', out);
}

/* Writes a part if it fits into what is left. */
static bool append(char *text, size_t size, size_t *left, FILE *out)
{
    bool fits = size <= *left;
    if (fits) {
        fwrite(text, 1, size, out);
        *left -= size;
    }
    free(text);
    return fits;
}

static bool append_part(const struct triage *t, const struct triage_group *g, void (*part)(const struct triage *, FILE *),
                        size_t *left, FILE *out)
{
    char *text = NULL;
    size_t size = 0;
    FILE *f = xopen_memstream(&text, &size);
    if (g)
        put_group(t, g, f);
    else
        part(t, f);
    fclose(f);
    return append(text, size, left, out);
}

void triage_screens_read(struct triage *t)
{
    struct diagnostic *d = xmalloc(sizeof *d);
    for (size_t i = 0; i < t->groups && i < SCREENS_MAX; i++) {
        struct triage_group *g = &t->group[i];
        const bool is_explained = !g->known && !g->least->result.is_other; /* A screen is about a run's first failure. */
        if (is_explained && diagnostic_read(d, g->least->path, g->least->name))
            g->screen = diagnostic_text(d);
    }
    free(d);
}

void triage_markdown(const struct triage *t, FILE *out)
{
    size_t left = TRIAGE_MARKDOWN_MAX - TAIL, shown = 0;
    append_part(t, NULL, put_sum, &left, out);
    append_part(t, NULL, put_table, &left, out);
    while (shown < t->groups && append_part(t, &t->group[shown], NULL, &left, out))
        shown++;
    append_part(t, NULL, put_broken, &left, out);
    append_part(t, NULL, put_unused, &left, out);
    if (shown < t->groups)
        fprintf(out, "%zu more group%s did not fit; drd triage --json lists all.\n", t->groups - shown,
                text_plural(t->groups - shown));
}
