/* The parts of the page about a failed command and a stuck cluster. */
#include <string.h>

#include "explain/stall.h"
#include "report/html.h"

static void put_event(const char *event, FILE *out)
{
    if (!*event)
        return;
    fputs(" <code class=\"at-event\">", out);
    html_put(out, event);
    fputs("</code>", out);
}

void report_text(const char *text, FILE *out)
{
    const char *open, *close;
    while ((open = strchr(text, '`')) && (close = strchr(open + 1, '`'))) {
        html_printf(out, "%.*s", (int)(open - text), text);
        fputs("<code>", out);
        html_printf(out, "%.*s", (int)(close - open - 1), open + 1);
        fputs("</code>", out);
        text = close + 1;
    }
    html_put(out, text);
}

static void put_item(const char *text, const char *event, FILE *out)
{
    fputs("<li>", out);
    report_text(text, out);
    put_event(event, out);
    fputs("</li>\n", out);
}

static bool shows_account(const struct verdict *v)
{
    return v->account && v->account->failed && (!v->finding || account_is_telling(v->account));
}

/* The line after the last one of the section that begins at `first`. */
static size_t section_end(const struct account *a, size_t first)
{
    size_t end = first + 1;
    while (end < a->lines && !*a->line[end].label)
        end++;
    return end;
}

void report_failure_lines(const struct verdict *v, FILE *out)
{
    const struct account *a = v->account;
    const size_t first = v->finding ? 0 : 1; /* without a violation, the first line is the page's heading */
    if (!shows_account(v) || !a->lines || first >= section_end(a, 0))
        return;

    fputs("<ul class=\"outcome\">\n", out);
    for (size_t i = first; i < section_end(a, 0); i++)
        put_item(a->line[i].text, a->line[i].event, out);
    fputs("</ul>\n", out);
}

static void put_stall(const struct verdict *v, const struct stall *s, FILE *out)
{
    char text[SENTENCE_MAX];
    const bool is_page_heading = !v->finding && !shows_account(v) && s == stalls_failure(v->stalls);
    if (is_page_heading && !s->class && !s->causes)
        return;

    fputs("<div class=\"card stall\"><h3>", out);
    html_put(out, is_page_heading ? "Cause" : sentence_text(&s->headline.says, text, sizeof text));
    fputs("</h3>\n", out);
    if (s->class) {
        fputs("<p class=\"hint\">", out);
        html_printf(out, "%s: %s", raft_classes[s->class].id, stall_title(s));
        fputs("</p>\n", out);
    }
    fputs(s->causes ? "<ul>\n" : "", out);
    for (size_t i = 0; i < s->causes; i++)
        put_item(sentence_text(&s->cause[i].says, text, sizeof text), s->cause[i].event, out);
    fputs(s->causes ? "</ul></div>\n" : "</div>\n", out);
}

/* A card for each heading, an item for each thread, and a line for each of its details. */
static void put_hangs(const struct hangs *all, FILE *out)
{
    for (size_t i = 0; all && i < all->lines; i++) {
        const struct hang_line *line = &all->line[i];
        const struct hang_line *next = i + 1 < all->lines ? line + 1 : NULL;
        if (*line->label)
            fprintf(out, "<div class=\"card\"><h3>%s ", strcmp(line->label, "DEADLOCK") ? "Waiting." : "Deadlock.");
        else
            fputs(line->indent ? "<br><code>" : "<li>", out);
        html_put(out, line->text);
        put_event(line->event, out);
        fputs(line->indent ? "</code>" : "", out);
        if (*line->label)
            fputs("</h3>\n<ul>\n", out);
        else if (!next || !next->indent)
            fputs("</li>\n", out);
        if (!next || *next->label)
            fputs("</ul></div>\n", out);
    }
}

static const char *title_of(const char *label)
{
    static const char *const titles[][2] = {{"FILES", "What happened to the files"},
                                            {"SOURCE", "Where in the program"},
                                            {"ASKED", "The last requests before the failure"},
                                            {"PASSING", "Difference from the passing run"}};
    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        if (!strcmp(label, titles[i][0]))
            return titles[i][1];
    }
    return label;
}

/* A card for each section of the account after the first: for those that name a cause, or for the others. */
static void put_sections(const struct verdict *v, bool wants_causes, FILE *out)
{
    const struct account *a = v->account;
    if (!shows_account(v))
        return;

    for (size_t first = section_end(a, 0); first < a->lines; first = section_end(a, first)) {
        const bool is_cause = !strcmp(a->line[first].label, "FILES");
        if (is_cause != wants_causes)
            continue;
        fprintf(out, "<div class=\"card\"><h3>%s</h3>\n<ul>\n", title_of(a->line[first].label));
        for (size_t i = first; i < section_end(a, first); i++)
            put_item(a->line[i].text, a->line[i].event, out);
        fputs("</ul></div>\n", out);
    }
}

static void put_causes(const struct verdict *v, FILE *out)
{
    for (size_t i = 0; v->stalls && i < v->stalls->count; i++)
        put_stall(v, &v->stalls->item[i], out);
    put_hangs(v->hangs, out);
    put_sections(v, true, out);
}

void report_causes(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    if (v->autopsy)
        report_autopsy_findings(v->autopsy, out);
    else if (!v->finding)
        put_causes(v, out);
}

void report_details(const struct report *r, size_t run, FILE *out)
{
    if (!r->run[run].verdict->finding)
        put_sections(r->run[run].verdict, false, out);
}

void report_effects(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    if (!v->finding)
        return;
    put_causes(v, out);
    put_sections(v, false, out);
}
