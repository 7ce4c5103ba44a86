/* The logs side by side as a table, as they were when the violation was complete: the page's script makes it follow the
   cursor. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "page/html.h"
#include "util/alloc.h"

#define ROWS_BEFORE 3
#define ROWS_SHOWN 8

/* The cells of some rows at one event, from the changes up to there. */
struct table {
    const struct scene *scene;
    uint64_t first, rows;
    struct scene_change cell[SCENE_LANES][ROWS_SHOWN];
};

static void table_fill(struct table *t, uint64_t order)
{
    const struct scene_log *log = &t->scene->log;
    for (size_t i = 0; i < log->changes; i++) {
        const struct scene_change *c = &log->change[i];
        uint64_t index = c->index;
        if (c->order <= order && index >= t->first && index < t->first + t->rows)
            t->cell[c->lane][index - t->first] = *c;
    }
}

static void cell_words(const struct scene *s, const struct scene_change *c, FILE *out)
{
    if (!c->order || c->cell.entry == SCENE_NO_ENTRY)
        return;
    const struct scene_entry *e = &s->log.entry[c->cell.entry];
    html_printf(out, "%s%" PRIu64 " %s", c->cell.is_inferred ? "~" : "", e->entry.term, *e->text ? e->text : "entry");
    if (c->cell.is_applied || c->cell.is_committed)
        fputs(c->cell.is_applied ? " (applied)" : " (committed)", out);
}

static void put_row(const struct table *t, uint64_t row, FILE *out)
{
    const struct scene *s = t->scene;
    bool divergent = t->first + row == s->log.divergent;
    fprintf(out, "<tr%s><th scope=\"row\">%s%" PRIu64 "</th>", divergent ? " class=\"divergent\"" : "",
            divergent ? "✗ " : "", t->first + row);
    for (size_t i = 0; i < s->lanes; i++) {
        if (s->lane[i].node < 0)
            continue;
        fputs("<td>", out);
        cell_words(s, &t->cell[i][row], out);
        fputs("</td>", out);
    }
    fputs("</tr>\n", out);
}

void report_logs(const struct report *r, size_t run, FILE *out)
{
    const struct scene *s = &r->run[run].scene;
    const struct raft_finding *f = scene_finding(s);
    if (!s->log.last)
        return;
    struct table *t = xcalloc(1, sizeof *t);
    uint64_t middle = s->log.divergent && s->log.divergent < s->log.last ? s->log.divergent : s->log.last;
    t->scene = s;
    t->first = middle > ROWS_BEFORE + s->log.first ? middle - ROWS_BEFORE : s->log.first;
    t->rows = s->log.last - t->first + 1 < ROWS_SHOWN ? s->log.last - t->first + 1 : ROWS_SHOWN;
    table_fill(t, f ? f->order : UINT64_MAX);
    fputs("<div class=\"wide\" tabindex=\"0\" role=\"group\" aria-label=\"Logs\">", out);
    fprintf(out, "<table class=\"logs\"><caption>Term and entry at each index, %s (~ inferred)</caption>\n"
            "<thead><tr><th scope=\"col\">index</th>", f ? "at the time of the violation" : "at the end of the run");
    for (size_t i = 0; i < s->lanes; i++) {
        if (s->lane[i].node < 0)
            continue;
        html_put_between(out, "<th scope=\"col\">", s->lane[i].name, "</th>");
    }
    fputs("</tr></thead>\n<tbody>\n", out);
    for (uint64_t i = 0; i < t->rows; i++)
        put_row(t, i, out);
    fputs("</tbody></table></div>\n", out);
    free(t);
}
