/* The parts of the page about a failed command and a stuck cluster. */
#include <inttypes.h>
#include <string.h>

#include "explain/stall.h"
#include "explain/states.h"
#include "explain/clues.h"
#include "explain/failed_tests.h"
#include "report/html.h"
#include "util/text.h"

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

static void put_line(const struct account_line *line, FILE *out)
{
    if (!*line->text && !(line->excerpt && line->excerpt->lines))
        return;

    fputs(*line->text ? "<li>" : "<li class=\"bare\">", out);
    report_text(line->text, out);
    put_event(line->event, out);
    report_source(line->excerpt, out);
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
    while (end < a->lines && !a->line[end].section)
        end++;
    return end;
}

static void put_stall(const struct stall *s, FILE *out)
{
    char text[SENTENCE_MAX];
    fputs("<div class=\"card stall\"><h3>", out);
    html_put(out, reasons_first_line(&s->headline, text, sizeof text));
    fputs("</h3>\n", out);
    if (s->class) {
        fputs("<p class=\"hint\">", out);
        html_printf(out, "%s: %s", raft_classes[s->class].id, stall_title(s));
        fputs("</p>\n", out);
    }
    if (s->evidence == CLAIM_POSSIBLE && s->cause.count)
        fputs("<p class=\"hint\">Only possible: no recorded events link this to the failure.</p>\n", out);
    fputs(s->cause.count ? "<ul>\n" : "", out);
    for (struct reason_line line = {0}; reasons_next_line(&s->cause, &line);)
        put_item(line.text, line.event, out);
    fputs(s->cause.count ? "</ul></div>\n" : "</div>\n", out);
}

/* A card for each heading, an item for each thread, and a line for each of its details. */
static void put_hangs(const struct hangs *all, FILE *out)
{
    for (size_t i = 0; all && i < all->lines; i++) {
        const struct hang_line *line = &all->line[i];
        const struct hang_line *next = i + 1 < all->lines ? line + 1 : NULL;
        if (line->section)
            fprintf(out, "<div class=\"card\"><h3>%s. ", section_title(line->section));
        else
            fputs(line->indent ? "<div><code>" : "<li>", out);
        html_put(out, line->text);
        put_event(line->event, out);
        fputs(line->indent ? "</code></div>" : "", out);
        report_source(line->excerpt, out);
        if (line->section)
            fputs("</h3>\n<ul>\n", out);
        else if (!next || !next->indent)
            fputs("</li>\n", out);
        if (!next || next->section)
            fputs("</ul></div>\n", out);
    }
}

/* A card for each section of the account: for those that name a cause, or for the others. */
static void put_sections(const struct verdict *v, bool wants_causes, FILE *out)
{
    const struct account *a = v->account;
    if (!shows_account(v))
        return;

    for (size_t first = 0; first < a->lines; first = section_end(a, first)) {
        const bool is_cause = a->line[first].section == SECTION_FILES;
        if (is_cause != wants_causes)
            continue;
        fprintf(out, "<div class=\"card\"><h3>%s</h3>\n<ul>\n", section_title(a->line[first].section));
        for (size_t i = first; i < section_end(a, first); i++)
            put_line(&a->line[i], out);
        fputs("</ul></div>\n", out);
    }
}

static void put_clues(const struct clues *all, FILE *out)
{
    for (size_t i = 0; all && i < CLUE_SECTIONS; i++) {
        if (!all->section[i].count)
            continue;
        fprintf(out, "<div class=\"card\"><h3>%s</h3>\n<ul>\n", clue_names[i].title);
        for (struct reason_line line = {0}; reasons_next_line(&all->section[i], &line);)
            put_item(line.text, line.event, out);
        fputs("</ul></div>\n", out);
    }
}

static void put_differences(const struct verdict *v, FILE *out)
{
    char text[SENTENCE_MAX];
    for (size_t i = 0; v->states && i < v->states->count; i++) {
        fprintf(out, "<div class=\"card problem\"><h3>%s</h3>\n<ul>\n",
                v->states->is_verdict ? "Different data" : "A lead: different data");
        states_headline(v->states->shown[i], text, sizeof text);
        put_item(text, "", out);
        states_cause(v->states->shown[i], text, sizeof text);
        if (*text)
            put_item(text, "", out);
        fputs("</ul>", out);
        report_source(i ? NULL : v->states->excerpt, out);
        fputs("</div>\n", out);
    }
}

static void put_causes(const struct verdict *v, FILE *out)
{
    put_differences(v, out);
    for (size_t i = 0; v->stalls && i < v->stalls->count; i++)
        put_stall(&v->stalls->item[i], out);
    put_hangs(v->hangs, out);
    put_clues(v->clues, out);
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

static void put_test(const struct report_run *run, const struct failure_item *item, FILE *out)
{
    const struct verdict *v = run->verdict;
    const struct raft_witness at = {.process = item->process, .sequence = item->event};
    char event[RAFT_NODE_NAME + 64];
    verdict_event(v, &at, event, sizeof event);

    fputs("<li><strong>", out);
    html_put(out, item->test);
    fputs("</strong> ", out);
    if (item->line)
        html_printf(out, "%s:%u: ", text_base_name(item->file), item->line);
    html_put(out, item->message);
    if (item == v->account->item)
        fputs("<span class=\"tag\">explained here</span>", out);
    for (const struct failed_test *t = v->other; t < v->other + v->others; t++) {
        if (t->item != item)
            continue;
        fputs(" <span class=\"badge\">", out);
        html_printf(out, "%d:%s", t->fingerprint.algorithm, t->fingerprint.value);
        fputs("</span>", out);
    }

    if (item->process) {
        fputs("<br><code>drd replay ", out);
        report_word(run->name, out);
        fputs(" --until ", out);
        report_word(event, out);
        fputs(" --gdb</code>", out);
    }
    fputs("</li>\n", out);
}

void report_tests(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    const struct failure *f = v->account ? v->account->failure : NULL;
    size_t others = 0;
    for (size_t i = 0; f && i < f->items; i++)
        others += *f->item[i].test && &f->item[i] != v->account->item;
    if (!others)
        return;

    fputs("<ul class=\"tests\">\n", out);
    for (size_t i = 0; i < f->items; i++) {
        if (*f->item[i].test)
            put_test(&r->run[run], &f->item[i], out);
    }
    if (f->more)
        fprintf(out, "<li>and %" PRIu64 " more</li>\n", f->more);
    fputs("</ul>\n", out);
}
