/* The explanation for an issue tracker: its title, its first screen, its sections, and where the run was recorded. */
#include <inttypes.h>
#include <stdlib.h>

#include "account/account.h"
#include "answer/answer.h"
#include "doc/escape.h"
#include "export/export.h"
#include "util/text.h"

static void detail_say(struct doc *d, const struct export_run *run, const char *key, const char *label)
{
    char value[512];
    if (store_fact(run->store, key, value, sizeof value) && *value)
        doc_line(d, "%s: %s", label, value);
}

static bool is_member(const struct verdict *v, const struct store_process *p)
{
    for (size_t i = 0; i < v->model->nodes; i++) {
        if (verdict_member(v, i) && raft_node_has_name(v->model, i, p->node))
            return true;
    }
    return false;
}

static void run_section(struct doc *d, const struct export_run *run)
{
    doc_section(d, SECTION_RUN);
    detail_say(d, run, "command", "command");
    detail_say(d, run, "started", "recorded");
    detail_say(d, run, "host", "host");
    detail_say(d, run, "kernel", "kernel");
    detail_say(d, run, "drd_version", "drd");

    const struct verdict *v = run->explanation->verdict;
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        if (is_member(v, p))
            doc_line(d, "%s: %s, process %" PRIu32 ", %" PRIu64 " events", p->node,
                     p->exe ? text_base_name(p->exe) : "?", p->number, p->events);
    }
}

static void screen_write(const struct explanation *x, FILE *out)
{
    /* The reader may have the programs for a replay, even if this machine does not. */
    struct diagnostic screen;
    const bool has_screen = diagnostic_make(&screen, x, !x->is_redacted);
    fputs("## ", out);
    markdown_prose(screen.title, out);
    fputc('\n', out);
    if (!has_screen)
        return;

    char *text = diagnostic_text(&screen);
    fputc('\n', out);
    escape_block(text, out);
    free(text);
}

static bool markdown_write(const struct export_run *run, FILE *out, struct export_result *result, struct drd_error *e)
{
    (void)e;
    const struct explanation *x = run->explanation;
    const bool has_subject = claims_cause(&x->verdict->claims) || x->account->failed;
    if (!has_subject && !x->verdict->model->nodes)
        return true;

    screen_write(x, out);
    struct doc d = explanation_document(x, NULL);
    run_section(&d, run);
    doc_markdown(&d, out);
    doc_fini(&d);
    result->events = 1;
    return true;
}

const struct export_format export_markdown = {
    .name = "markdown",
    .nothing = "no Raft in this run: DRD recognized no Raft message, log file or instrumentation",
    .verdict = true,
    .write = markdown_write,
};
