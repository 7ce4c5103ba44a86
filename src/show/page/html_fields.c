/* The nodes' own fields, the histories of fields, and the buttons that open them. */
#include <inttypes.h>

#include "page/fields_parts.h"
#include "page/html.h"
#include "util/text.h"

#define OMISSIONS_NAMED 12

static void put_argument(const char *word, FILE *out)
{
    char quoted[PATH_MAX];
    if (*word)
        html_printf(out, " %s", text_shell_word(word, quoted, sizeof quoted));
}

void report_hint(const char *text, FILE *out)
{
    html_put_between(out, "<p class=\"hint\">", text, "</p>\n");
}

static void put_question(const struct report *r, size_t run, const struct page_value *v, FILE *out)
{
    fputs("drd why", out);
    put_argument(r->run[run].name, out);
    if (v->row) { /* A row's number refers to the previous answer, so the command asks the first question again. */
        html_put(out, " >/dev/null && drd why");
        put_argument(r->run[run].name, out);
        fprintf(out, " %zu", v->row);
    }
    put_argument(v->step, out);
    put_argument(v->name, out);
}

void report_value(const struct report *r, size_t run, const struct page_value *v, const char *text, FILE *out)
{
    fputs("<button type=\"button\" class=\"value\" data-command=\"", out);
    put_question(r, run, v, out);
    if (v->history)
        fprintf(out, "\" data-history=\"history-%zu-%zu", run, v->history);
    html_put_between(out, "\">", text, "</button>");
}

/* ---- the histories that the page lacks ---- */

/* A hint that lists them. It begins with the first. */
struct omissions {
    const struct page_value *first;
    size_t count;
    FILE *out;
};

/* False: the list is full, and the caller prints no name. */
static bool omission_begin(struct omissions *o, const struct page_value *v)
{
    if (!o->count++) {
        o->first = v;
        fputs("<p class=\"hint omitted\">Histories left out: ", o->out);
    } else if (o->count <= OMISSIONS_NAMED) {
        fputs("; ", o->out);
    }
    return o->count <= OMISSIONS_NAMED;
}

static void example_put(const struct report *r, size_t run, const struct page_value *v, FILE *out)
{
    fputs(" Click a value for the command that prints its history, such as <code>", out);
    put_question(r, run, v, out);
    fputs("</code>", out);
}

static void omissions_end(const struct omissions *o, const struct report *r, size_t run)
{
    if (!o->count)
        return;
    if (o->count > OMISSIONS_NAMED)
        fprintf(o->out, "; and %zu more that are not underlined", o->count - OMISSIONS_NAMED);
    fputs(r->run[run].fields.has_met_limit ? ". The report reached its limit of replays." : ".", o->out);
    example_put(r, run, o->first, o->out);
    fputs("</p>\n", o->out);
}

void report_why_omissions(const struct report *r, size_t run, FILE *out)
{
    const struct page_value *value = r->run[run].fields.why;
    struct omissions o = {.out = out};
    for (size_t i = 0; value && i < r->run[run].why->rows * NAMED_VALUES; i++) {
        if (value[i].is_left_out && omission_begin(&o, &value[i]))
            html_printf(out, "%s in row %zu", value[i].name, value[i].row);
    }
    omissions_end(&o, r, run);
}

/* "log of n1, n2" */
static void row_omission_put(struct omissions *o, const struct page_fields *f, size_t row)
{
    const struct page_value *cell = &f->cell[row * f->own->nodes];
    size_t named = 0;
    for (size_t node = 0; node < f->own->nodes; node++) {
        if (!cell[node].is_left_out)
            continue;
        if (!named && !omission_begin(o, &cell[node]))
            return;
        if (!named++)
            html_printf(o->out, "%s of %s", f->path[row], f->own->node[node].name);
        else
            html_printf(o->out, ", %s", f->own->node[node].name);
    }
}

static void table_omissions_put(const struct report *r, size_t run, FILE *out)
{
    const struct page_fields *f = &r->run[run].fields;
    struct omissions o = {.out = out};
    for (size_t row = 0; row < f->rows; row++)
        row_omission_put(&o, f, row);
    omissions_end(&o, r, run);
    if (f->differing >= f->rows)
        return;

    fputs("<p class=\"hint\">The report has no history of a field that is equal on all nodes.", out);
    if (!o.count)
        example_put(r, run, &f->cell[f->differing * f->own->nodes], out);
    fputs("</p>\n", out);
}

/* ---- the table ---- */

static void put_table(const struct report *r, size_t run, FILE *out)
{
    const struct page_fields *f = &r->run[run].fields;
    html_put_between(out, "<table class=\"fields\"><caption>", f->own->name, " at ");
    report_event_link(r, run, f->moment, out);
    fputs("</caption>\n<thead><tr><th scope=\"col\">field</th>", out);
    for (size_t node = 0; node < f->own->nodes; node++)
        html_put_between(out, "<th scope=\"col\">", f->own->node[node].name, "</th>");
    fputs("</tr></thead>\n<tbody>\n", out);

    for (size_t i = 0; i < f->rows; i++) {
        fputs(i < f->differing ? "<tr class=\"differs\">" : "<tr>", out);
        html_put_between(out, "<th scope=\"row\">", f->path[i], "</th>");
        for (size_t node = 0; node < f->own->nodes; node++) {
            const struct outline_row *field = outline_row_find(&f->own->node[node], f->path[i]);
            fputs(field ? "<td>" : "<td>-", out);
            if (field)
                report_value(r, run, &f->cell[i * f->own->nodes + node], field->value, out);
            fputs("</td>", out);
        }
        fputs("</tr>\n", out);
    }
    fputs("</tbody></table>\n", out);
    for (size_t i = 0; i < f->own->unreads; i++)
        html_put_between(out, "<p class=\"hint\">DRD did not find the struct of ", f->own->unread[i], ".</p>\n");
    table_omissions_put(r, run, out);
}

void report_fields(const struct report *r, size_t run, FILE *out)
{
    const struct page_fields *f = &r->run[run].fields;
    char moment[PATH_MAX];
    if (f->rows)
        put_table(r, run, out);
    if (f->is_too_long)
        fputs("<p class=\"hint\">This run is long, so the report lacks the nodes' fields.", out);
    else if (f->rows < f->paths)
        fprintf(out, "<p class=\"hint\">The table has %zu of %zu fields.", f->rows, f->paths);
    else
        return;

    snprintf(moment, sizeof moment, "%s@%s", r->run[run].name, f->moment);
    fputs(" To print all fields, run <code>drd show", out);
    put_argument(moment, out);
    fputs(" --fields</code></p>\n", out);
}

/* ---- histories ---- */

static void put_change(const struct report *r, size_t run, const struct why_access *c, FILE *out)
{
    char function[WHY_TEXT];
    html_put_between(out, "<li data-at=\"", c->step, "\">");
    if (*c->heading)
        report_hint(c->heading, out);
    if (c->skipped)
        fprintf(out, "<p class=\"hint\">... %" PRIu64 " more change%s</p>", c->skipped, text_plural(c->skipped));
    report_event_link(r, run, c->step, out);
    html_put_between(out, " <code>", c->change, "</code> ");
    if (!*c->place->file)
        fputs(c->visit.number ? "in a library" : "when DRD first saw it", out);
    for (size_t i = 0; i <= WHY_CALLERS && *c->place[i].file; i++)
        html_printf(out, "%s%s:%u, in %s", i ? " < " : "", text_base_name(c->place[i].file), c->place[i].line,
                    why_function_text(c->place[i].function, function));
    if (c->times > 1)
        html_printf(out, " [%" PRIu64 " changes from %s on]", c->times, c->first_step);
    fputs("</li>\n", out);
}

void report_histories(const struct report *r, size_t run, FILE *out)
{
    const struct page_fields *f = &r->run[run].fields;
    for (size_t i = 0; i < f->histories; i++) {
        const struct why_answer *a = &f->history[i].answer;
        fprintf(out, "<div class=\"history\" id=\"history-%zu-%zu\" hidden>", run, i + 1);
        html_put_between(out, "<h3>", a->history.field, "</h3>\n<ol>\n");
        for (size_t k = 0; k < a->history.rows; k++)
            put_change(r, run, &a->history.row[k], out);
        fputs("</ol>\n", out);
        if (*f->history[i].end)
            html_put_between(out, "<p class=\"hint\">Changes after ", f->history[i].end, " are left out.</p>\n");
        for (size_t k = 0; k < a->notes; k++)
            report_hint(a->note[k], out);
        if (a->is_cut)
            report_hint("With --all, the command lists each change.", out);
        fputs("</div>\n", out);
    }
}
