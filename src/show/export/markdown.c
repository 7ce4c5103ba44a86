/* The explanation for an issue tracker: CommonMark and GitHub's tables. Whatever came from nodes stays text. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "explain/explain.h"
#include "export/export.h"
#include "export/words.h"
#include "util/text.h"

/* Every ASCII punctuation character may be escaped by a backslash (CommonMark 2.4). '@' and '#' become entities: nobody is
 * mentioned and no issue is linked. */
static void put_text(FILE *out, const char *text)
{
    for (; *text; text++) {
        unsigned char c = (unsigned char)*text;
        if (c < 0x20 || c > 0x7e)
            putc('?', out);
        else if (strchr("<>&@#", c))
            fprintf(out, "&#%d;", c);
        else if (strchr("\\`*_{}[]()!|~$", c))
            fprintf(out, "\\%c", c);
        else
            putc(c, out);
    }
}

/* A code span holds anything but its own end; in a table it may not hold '|' either (GFM 4.10). */
static void put_code(FILE *out, const char *text)
{
    putc('`', out);
    for (; *text; text++)
        putc((unsigned char)*text < 0x20 || (unsigned char)*text > 0x7e || *text == '`' || *text == '|' ? '?' : *text, out);
    putc('`', out);
}

static void put_event(FILE *out, const struct verdict *v, const struct raft_witness *w)
{
    char event[RAFT_NODE_NAME + 32];
    verdict_event(v, w, event, sizeof event);
    put_code(out, event);
}

static void put_verdict(FILE *out, const struct verdict *v)
{
    char *headline = v->finding && !v->promise ? verdict_headline_text(v, v->finding) : NULL, title[1100] = "";
    account_title(v->account, title, sizeof title);
    if (v->unchecked && !*title)
        snprintf(title, sizeof title, "Not judged: %s", v->unchecked);
    fputs("**", out);
    if (headline && verdict_doubt(v))
        fprintf(out, "Unknown; if %s: ", verdict_doubt(v));
    if (headline)
        put_text(out, headline);
    else if (*title)
        put_text(out, title);
    else
        put_text(out, v->status == VERDICT_NONE ? "No property of Raft was violated"
                                                : "Unknown: no violation was found, but Raft was not fully checked");
    fputs(headline && !v->finding->seen ? " \\(inferred\\)**\n" : "**\n", out);
    free(headline);
}

/* A block of code in an item of a list, or at the top. */
static void put_excerpt(FILE *out, const struct excerpt *x, int indent)
{
    for (size_t i = 0; x && i < x->lines; i++) {
        char values[EXCERPT_VALUES_TEXT];
        fprintf(out, "%s%*s%5u | ", i ? "" : "\n", indent, "", x->line[i].number);
        text_plain(x->line[i].text, out);
        fputs(x->line[i].values ? "   [" : "", out);
        text_plain(excerpt_values_text(&x->line[i], values), out);
        fputs(x->line[i].values ? "]\n" : "\n", out);
    }
}

/* The rest of what is told of a command that failed. */
static void put_account(FILE *out, const struct verdict *v)
{
    const struct account *a = v->account;
    bool shown = a && a->failed && (!v->finding || account_is_telling(a));
    for (size_t i = v->finding ? 0 : 1; shown && i < a->lines; i++) {
        if (!*a->line[i].text) {
            put_excerpt(out, a->line[i].excerpt, 6);
            continue;
        }
        fprintf(out, "%s- ", i > 1 ? "" : "\n");
        if (a->line[i].section)
            fprintf(out, "%s: ", section_heading(a->line[i].section));
        put_text(out, a->line[i].text);
        if (a->line[i].event[0]) {
            fputs(" \\(", out);
            put_code(out, a->line[i].event);
            fputs("\\)", out);
        }
        putc('\n', out);
        put_excerpt(out, a->line[i].excerpt, 6);
    }
}

static void put_timeline(FILE *out, const struct verdict *v)
{
    const struct key_events *k = v->account && !v->finding ? &v->account->timeline : NULL;
    for (size_t i = 0; k && i < k->rows; i++) {
        fprintf(out, "%s%zu. %.2f s: ", i ? "" : "\nTimeline:\n\n", i + 1, (double)k->row[i].time / 1e9);
        put_text(out, k->row[i].text);
        putc('\n', out);
    }
}

static void put_source(FILE *out, const struct verdict *v)
{
    char frame[512];
    if (!v->frames)
        return;
    fputs("\n    ", out); /* a block of code */
    for (size_t i = verdict_frame_first(v), first = i; i < v->frames && i < first + 4; i++) {
        const struct replay_frame *f = &v->frame[i];
        if (f->line)
            snprintf(frame, sizeof frame, "%s  %s:%u", f->function, text_base_name(f->file), f->line);
        else
            snprintf(frame, sizeof frame, "%s+0x%" PRIx64, f->function[0] ? f->function : f->object, f->offset);
        fprintf(out, "%s%s", i > first ? " <- " : "", words_clean(frame));
    }
    putc('\n', out);
    put_excerpt(out, v->excerpt, 4);
    if (verdict_site_words(v))
        fprintf(out, "\nThis is the stack of the %s. The bug may be elsewhere.\n", verdict_site_words(v));
}

static void put_cause(FILE *out, const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    char text[SENTENCE_MAX];
    fprintf(out, "\n### %s\n\n", v->finding ? "Cause" : "Rule broken");
    if (!b) {
        fputs("Unknown: DRD saw no rule violation that leads to this.\n", out);
        return;
    }
    if (cause_is_only_possible(&v->cause, v->finding))
        fputs("Unknown. Possible: ", out);
    else if (v->cause.certainty == CERTAINTY_LIKELY)
        fputs("Likely: ", out);
    put_text(out, sentence_text(&b->says, text, sizeof text));
    fputs(" at ", out);
    put_event(out, v, &b->at);
    fputs(".\n\n> ", out);
    put_text(out, raft_classes[b->class].rule);
    fprintf(out, " (%s, ", raft_classes[b->class].id);
    put_text(out, raft_classes[b->class].reference);
    fputs(")\n", out);
    if (!sentence_is_empty(&v->cause.settle)) {
        fputs("\nNot certain: ", out);
        put_text(out, sentence_text(&v->cause.settle, text, sizeof text));
        putc('\n', out);
    }
    put_source(out, v);
}

static void put_chain(FILE *out, const struct verdict *v)
{
    char text[SENTENCE_MAX];
    if (!v->cause.steps)
        return;
    fputs("\n### What happened\n\n", out);
    for (size_t i = 0; i < v->cause.steps; i++) {
        fprintf(out, "%zu. ", i + 1);
        put_event(out, v, &v->cause.step[i].at);
        putc(' ', out);
        put_text(out, export_step(v, i, text, sizeof text));
        putc('\n', out);
    }
}

/* A line to copy: a shell must take what others named as one word each. */
static void put_word(FILE *out, const char *text)
{
    putc(' ', out);
    text_shell(text, out);
}

static void put_reproduce(FILE *out, const struct verdict *v, const char *run)
{
    struct raft_witness at, *w = &at;
    struct verdict_fingerprint f;
    char event[RAFT_NODE_NAME + 32];
    const bool has_stop = verdict_stop(v, w);
    if (!has_stop && v->account && v->account->failed && v->account->event[0]) {
        fputs("\n### Reproduce\n\n    drd replay", out);
        put_word(out, run);
        fputs(" --until", out);
        put_word(out, v->account->event);
        fputs(" --gdb\n", out);
    }
    if (!has_stop)
        return;
    verdict_event(v, w, event, sizeof event);
    fputs("\n### Reproduce\n\n    drd replay", out);
    put_word(out, run);
    fputs(" --node", out);
    put_word(out, v->model->node[w->node].name);
    fputs(" --until", out);
    put_word(out, event);
    fputs(" --gdb\n", out);
    if (verdict_fingerprint(v, &f))
        fprintf(out, "\nThe same bug elsewhere has the fingerprint `%d:%s`.\n", f.algorithm, f.value);
}

static void put_fact(FILE *out, const struct export_run *run, const char *key, const char *label)
{
    char value[512];
    if (!store_fact(run->store, key, value, sizeof value) || !*value)
        return;
    fprintf(out, "| %s | ", label);
    put_code(out, value);
    fputs(" |\n", out);
}

static void put_environment(FILE *out, const struct export_run *run)
{
    const struct verdict *v = run->verdict;
    char line[RAFT_NODE_NAME + 128];
    fputs("\n### Environment\n\n| | |\n| --- | --- |\n", out);
    put_fact(out, run, "command", "command");
    put_fact(out, run, "started", "recorded");
    put_fact(out, run, "host", "host");
    put_fact(out, run, "kernel", "kernel");
    put_fact(out, run, "drd_version", "drd");
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        bool member = false;
        for (size_t n = 0; n < v->model->nodes; n++)
            member |= verdict_member(v, n) && !strcmp(v->model->node[n].name, p->node);
        if (!member)
            continue;
        snprintf(line, sizeof line, "%.60s, process %" PRIu32 ", %" PRIu64 " events",
                 p->exe ? text_base_name(p->exe) : "?", p->number, p->events);
        fputs("| ", out);
        put_code(out, p->node);
        fputs(" | ", out);
        put_code(out, line);
        fputs(" |\n", out);
    }
    for (size_t i = 0; i < v->gaps; i++) {
        fputs(i ? "" : "\nNot seen:\n\n", out);
        fputs("- ", out);
        put_text(out, v->gap[i].text);
        putc('\n', out);
    }
}

static bool markdown_write(const struct export_run *run, FILE *out, struct export_result *result, struct drd_error *e)
{
    const struct verdict *v = run->verdict;
    (void)e;
    bool has_failed = v->account && v->account->failed;
    if (!v->model->nodes && !has_failed)
        return true;
    put_verdict(out, v);
    put_account(out, v);
    put_timeline(out, v);
    if (v->finding || v->cause.rule_break)
        put_cause(out, v);
    put_chain(out, v);
    put_reproduce(out, v, run->name);
    put_environment(out, run);
    result->events = 1;
    return true;
}

const struct export_format export_markdown = {
    .name = "markdown",
    .nothing = "no Raft in this run: DRD recognized no Raft message, log file or instrumentation",
    .verdict = true,
    .write = markdown_write,
};
