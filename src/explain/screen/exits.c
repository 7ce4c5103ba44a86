/* Nodes that exited, on the first screen: how they ended, their files and their last lines. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "conclude/failed_tests.h"
#include "conclude/reproduce.h"
#include "log/quote.h"
#include "moment/last_steps.h"
#include "screen/parts.h"
#include "util/alloc.h"
#include "util/text.h"

#define NODE_LINES 3
#define ROWS_AFTER 6 /* for the heading of the last lines, "DRD found no cause" and the commands */
#define LEAD_ROWS 5
#define QUOTE_ROWS_LEAST 4
#define ROWS_BEFORE_PANIC 3
#define TWO_ROWS 140 /* bytes that fit two rows, if no word is very long */

static bool has_other_failures(const struct verdict *v)
{
    return v->others > 1 || (v->others == 1 && !failed_test_is_told(v, v->other));
}

void diagnostic_add_endings(struct diagnostic *d, const struct explanation *x)
{
    if (!x->failure.rows)
        return;

    const bool may_be_unnamed = x->account->exits->exits > 1 && !has_other_failures(x->verdict);
    const size_t end = doc_section_end(&x->failure, 0);
    size_t count = 0;
    for (size_t i = 1; i < end && count < NODE_LINES; i++) {
        const struct doc_row *row = &x->failure.row[i];
        const bool is_of_node = event_is_of_node(x->verdict, row->event) || (may_be_unnamed && *row->event);
        if (row->writer || !is_of_node)
            continue;
        if (!text_is(d->title, row->text))
            diagnostic_note(d, NOTE_HARM, "%s", row->text);
        count++;
    }
}

void diagnostic_add_files(struct diagnostic *d, const struct explanation *x, enum diagnostic_note_kind kind)
{
    bool is_files = false;
    for (size_t i = 0; i < x->failure.rows; i++) {
        const struct doc_row *row = &x->failure.row[i];
        is_files = row->section ? row->section == SECTION_FILES : is_files;
        if (is_files && *row->text)
            diagnostic_note(d, kind, "%s", row->text);
    }
}

/* A file has no link merely because it was read last. */
static bool has_linked_input(const struct exit_group *g)
{
    if (g->appliers)
        return true;
    if (!g->reader)
        return false;
    const struct exit_file *f = &g->reader->file;
    return f->is_named || f->is_changed_by_other || f->error;
}

/* That a node exited is often the cause of a stall, and its files may show why it did. */
void diagnostic_add_exit_files(struct diagnostic *d, const struct explanation *x)
{
    const struct exit_groups *exits = x->account->exits;
    for (size_t i = 0; exits && i < exits->count; i++) {
        if (has_linked_input(&exits->item[i])) {
            diagnostic_add_files(d, x, NOTE_POSSIBLE);
            return;
        }
    }
}

/* The table of the nodes needs room too. Beside a fatal error, so do the node's files. */
static size_t quote_rows(const struct diagnostic *d, const struct account *a)
{
    const bool has_reason = a->quoted && a->quoted->severity == INCIDENT_FATAL;
    const bool has_table = a->verdict->failed_cluster && d->evidence == CLAIM_POSSIBLE;
    size_t used = ROWS_AFTER + (has_reason || has_table ? LEAD_ROWS : 0);
    char *text = diagnostic_text(d);
    for (const char *p = text; *p; p++)
        used += *p == '\n';
    free(text);
    const size_t rows = DIAGNOSTIC_ROWS - MIN(used, DIAGNOSTIC_ROWS);
    return MAX(rows, QUOTE_ROWS_LEAST);
}

/* The screen has the panic's message and place already, and needs the room for the node's steps. */
static bool begins_quoted_panic(const struct account *a, const struct doc_row *line)
{
    const uint32_t process = line->writer->number;
    const bool is_quoted = a->crash.process == process && account_is_telling(a) && a->item->process == process;
    if (!is_quoted || last_steps_latest(a->verdict->last_steps, process) < 0)
        return false;
    return *a->item->message && strstr(line->text, a->item->message);
}

void diagnostic_add_last_lines(struct diagnostic *d, const struct explanation *x)
{
    const struct account *a = x->account;
    const struct doc_row *row = x->failure.row;
    size_t first = 0;
    while (first < x->failure.rows && !row[first].writer)
        first++;
    size_t end = first;
    while (end < x->failure.rows && row[end].writer && !begins_quoted_panic(a, &row[end]))
        end++;
    if (first == end)
        return;

    /* Each line gets one row, and the latest long lines get the spare rows. */
    const bool ends_at_panic = end < x->failure.rows && row[end].writer;
    const size_t rows = ends_at_panic ? ROWS_BEFORE_PANIC : quote_rows(d, a);
    first = MAX(first, end - MIN(end, rows));
    size_t wide = end;
    for (size_t spare = rows - (end - first); spare && wide > first;)
        spare -= strlen(row[--wide].text) > DIAGNOSTIC_COLUMNS;

    diagnostic_note(d, NOTE_HARM, "The last lines of %s:", row[first].writer->node);
    for (size_t i = first; i < end; i++) {
        char *text = xstrdup(row[i].text);
        log_quote_shorten(text, i < wide ? DIAGNOSTIC_COLUMNS : TWO_ROWS);
        diagnostic_note(d, NOTE_HARM, "%s", text);
        free(text);
    }
}
