#include "explain/diagnostic_exit.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "explain/exit_groups.h"
#include "explain/explain.h"
#include "explain/last_steps.h"
#include "explain/link.h"
#include "explain/promise.h"
#include "log/quote.h"
#include "util/text.h"
#include "util/units.h"

#define RESTART_PAUSE (2 * SECOND) /* of a supervisor, whose own life goes on */
#define STARTUP (30 * SECOND)
#define AT_ONCE (2 * SECOND) /* from the read of a file to the message of the exit */
#define ROWS_AFTER 6         /* for the heading of the last lines, "DRD found no cause" and the commands */
#define LEAD_ROWS 5
#define QUOTE_ROWS_LEAST 4
#define ROWS_BEFORE_PANIC 3
#define TWO_ROWS 140 /* bytes that fit two rows, if no word is very long */

static bool names_node(const char *message, const char *node)
{
    for (const char *at = message; (at = strstr(at, node)); at++) {
        if ((at == message || !isalnum((unsigned char)at[-1])) && !isalnum((unsigned char)at[strlen(node)]))
            return true;
    }
    return false;
}

static const struct store_process *speaker_of(const struct account *a)
{
    return a->item ? store_process_find(a->verdict->process, a->verdict->processes, a->item->process) : NULL;
}

/* Whether the test's last request was for this node, and got no answer. */
static bool is_asked_in_vain(const struct account *a, const char *node)
{
    return a->answers && !a->answer->is_answered && !strcmp(a->answer->node, node);
}

/* Whether the exit keeps down the node that a promise names, or else a majority. */
static bool breaks_promise(const struct account *a, const struct exit_group *g)
{
    const char *named = a->verdict->promise->line->node;
    size_t down = 0;
    for (size_t i = 0; i < g->nodes; i++) {
        const struct incident *trouble = incidents_trouble(a->incidents, g->node[i], a->incidents->end - 1);
        down += trouble && trouble->kind == INCIDENT_END && (!*named || text_is(named, g->node[i]));
    }
    return *named ? down > 0 : down > 1 && 2 * down >= a->verdict->model->nodes;
}

static bool is_of_one_server(const struct exit_group *g)
{
    return g->nodes == 1 && g->last->is_server;
}

/* A test may remove a node on purpose, so one exit needs a closer link to the failure than a crash loop does. */
static bool is_missed(const struct account *a, const struct exit_group *g)
{
    if (a->verdict->promise)
        return breaks_promise(a, g);
    if (!is_of_one_server(g))
        return false;
    if (a->answers)
        return is_asked_in_vain(a, *g->node);
    if (!a->item)
        return false;
    return link_reports_wait(a->item->message) && (g->count > 1 || names_node(a->item->message, *g->node));
}

static bool stays_down(const struct account *a, const struct store_process *p)
{
    const struct incident *trouble = incidents_trouble(a->incidents, p->node, a->incidents->end - 1);
    return (trouble && trouble->kind == INCIDENT_END && trouble->process == p) ||
           p->end + RESTART_PAUSE > a->incidents->end;
}

/* Whether each start of the group read the same file, and exited at once. */
static bool exits_after_read(const struct exit_group *g)
{
    const struct node_exit *x = g->reader;
    if (!x || x->file.is_earlier || x->file.is_missing || g->readers < g->count)
        return false;
    return x->said.time < x->process->start + STARTUP && x->file.read.time + AT_ONCE > x->said.time;
}

static bool has_unrepaired_write(const struct node_exit *x)
{
    return x->file.error && !x->file.is_written_since && x->file.failed_write.time < x->process->start;
}

/* The recorded chain: something damaged a file, a later start read that file, and it exited. */
static void damage_describe(struct diagnostic *d, const struct account *a, const struct exit_group *g)
{
    char path[INCIDENT_TEXT + 4], damage[128] = "which another process had changed";
    const struct node_exit *x = g->reader;
    if (has_unrepaired_write(x))
        snprintf(damage, sizeof damage, "whose last write failed (%s)", strerror(x->file.error));
    diagnostic_title(d, CLAIM_SEEN, "%s does not start: it exits after reading %s, %s", *g->node,
                     incident_path(x->file.path, path, sizeof path), damage);
    diagnostic_add_files(d, a, NOTE_EVIDENCE);
    d->stop_label = "stop at the read";
    event_name(x->process, x->file.read.sequence, d->stop_event, sizeof d->stop_event);
}

void diagnostic_add_files(struct diagnostic *d, const struct account *a, enum diagnostic_note_kind kind)
{
    bool is_files = false;
    for (const struct account_line *line = a->line; line < a->line + a->lines; line++) {
        is_files = line->section ? line->section == SECTION_FILES : is_files;
        if (is_files && *line->text)
            diagnostic_note(d, kind, "%s", line->text);
    }
}

void diagnostic_from_exit(struct diagnostic *d, const struct account *a)
{
    const struct store_process *speaker = speaker_of(a);
    const bool is_by_node = speaker && !store_process_is_helper(speaker);
    const struct exit_group *latest = NULL;
    for (size_t i = 0; a->exits && i < a->exits->count; i++) {
        const struct exit_group *g = &a->exits->item[i];
        if (g->last->stop_signal || (latest && g->last < latest->last))
            continue;
        if (is_by_node ? is_of_one_server(g) && text_is(speaker->node, *g->node) : is_missed(a, g))
            latest = g;
    }
    if (!latest || !stays_down(a, latest->last->process))
        return;

    char text[DIAGNOSTIC_TEXT];
    const struct node_exit *x = exits_after_read(latest) ? latest->reader : NULL;
    const bool names_changed_file = x && !is_by_node && x->file.is_named && x->file.is_changed_by_other;
    if (x && (has_unrepaired_write(x) || names_changed_file)) {
        damage_describe(d, a, latest);
    } else if (!is_by_node && *latest->last->message) { /* A node's own message has a title with its source line. */
        exit_loop_text(latest, text, sizeof text);
        diagnostic_title(d, a->verdict->promise ? CLAIM_SEEN : CLAIM_POSSIBLE, "%s", text);
    } else if (a->verdict->promise) { /* The account quotes its last line. */
        diagnostic_title(d, CLAIM_SEEN, "%s", a->line[1].text);
    }
}

/* Beside a fatal error, the possible causes matter more than the lines before it. */
static size_t quote_rows(const struct diagnostic *d, const struct account *a)
{
    const bool has_reason = a->quoted && a->quoted->severity == INCIDENT_FATAL;
    size_t used = ROWS_AFTER + (has_reason ? LEAD_ROWS : 0);
    char *text = diagnostic_text(d);
    for (const char *p = text; *p; p++)
        used += *p == '\n';
    free(text);
    const size_t rows = DIAGNOSTIC_ROWS - MIN(used, DIAGNOSTIC_ROWS);
    return MAX(rows, QUOTE_ROWS_LEAST);
}

/* The screen has the panic's message and place already, and needs the room for the node's steps. */
static bool begins_quoted_panic(const struct account *a, const struct account_line *line)
{
    const uint32_t process = line->writer->number;
    const bool is_quoted = a->crash.process == process && account_is_telling(a) && a->item->process == process;
    if (!is_quoted || last_steps_latest(a->verdict->last_steps, process) < 0)
        return false;
    return *a->item->message && strstr(line->text, a->item->message);
}

void diagnostic_add_last_lines(struct diagnostic *d, const struct account *a)
{
    size_t first = 0;
    while (first < a->lines && !a->line[first].writer)
        first++;
    size_t end = first;
    while (end < a->lines && a->line[end].writer && !begins_quoted_panic(a, &a->line[end]))
        end++;
    if (first == end)
        return;

    /* Each line gets one row, and the latest long lines get the spare rows. */
    const bool ends_at_panic = end < a->lines && a->line[end].writer;
    const size_t rows = ends_at_panic ? ROWS_BEFORE_PANIC : quote_rows(d, a);
    first = MAX(first, end - MIN(end, rows));
    size_t wide = end;
    for (size_t spare = rows - (end - first); spare && wide > first;)
        spare -= strlen(a->line[--wide].text) > DIAGNOSTIC_COLUMNS;

    diagnostic_note(d, NOTE_HARM, "The last lines of %s:", a->line[first].writer->node);
    for (size_t i = first; i < end; i++) {
        char text[sizeof a->line->text];
        text_copy(a->line[i].text, text, sizeof text);
        log_quote_shorten(text, i < wide ? DIAGNOSTIC_COLUMNS : TWO_ROWS);
        diagnostic_note(d, NOTE_HARM, "%s", text);
    }
}
