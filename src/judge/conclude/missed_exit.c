#include "conclude/missed_exit.h"

#include <ctype.h>
#include <string.h>

#include "promise/promise.h"
#include "stall/link.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/claim.h"
#include "verdict/verdict.h"

#define RESTART_PAUSE (2 * SECOND) /* of a supervisor, whose own life goes on */
#define STARTUP (30 * SECOND)
#define AT_ONCE (2 * SECOND) /* from the read of a file to the message of the exit */

static const struct store_process *speaker_of(const struct account *a)
{
    return a->item ? store_process_find(a->verdict->process, a->verdict->processes, a->item->process) : NULL;
}

/* Whether the test's last request was for this node, and got no answer. */
static bool is_asked_in_vain(const struct account *a, const char *node)
{
    return a->answers && !a->answer->is_answered && !strcmp(a->answer->node, node);
}

static bool has_exited(const struct account *a, const char *node)
{
    const struct incident *trouble = incidents_trouble(a->incidents, node, a->incidents->end - 1);
    return trouble && trouble->kind == INCIDENT_END;
}

/* Whether the member that an operator last began to replace is down too, and is not in the group. */
static bool lacks_replaced_member(const struct account *a, const struct exit_group *g)
{
    const char *node = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(a->incidents, i, INCIDENT_FAULT, NULL));) {
        struct fault f;
        if (i->fault == FAULT_OPERATE && fault_read(&f, i->detail, NULL))
            node = f.value == ACTION_REPLACE ? i->text : NULL;
    }
    for (size_t i = 0; node && i < g->nodes; i++) {
        if (text_is(g->node[i], node))
            return false;
    }
    return node && has_exited(a, node);
}

/* Whether the exit keeps down the node that a promise names, or else a majority. */
static bool breaks_promise(const struct account *a, const struct exit_group *g)
{
    const char *named = a->verdict->promise->line->node;
    size_t down = 0;
    for (size_t i = 0; i < g->nodes; i++)
        down += has_exited(a, g->node[i]) && (!*named || text_is(named, g->node[i]));
    if (*named)
        return down > 0;
    down += lacks_replaced_member(a, g);
    return down > 1 && 2 * down >= a->verdict->model->nodes;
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
    return link_reports_wait(a->item->message) && (g->count > 1 || text_has_token(a->item->message, *g->node));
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

bool exit_has_unrepaired_write(const struct node_exit *x)
{
    return x->file.error && !x->file.is_written_since && x->file.failed_write.time < x->process->start;
}

bool account_is_by_node(const struct account *a)
{
    const struct store_process *speaker = speaker_of(a);
    return speaker && !store_process_is_helper(speaker);
}

static bool is_about(const struct account *a, const struct exit_group *g)
{
    if (account_is_by_node(a))
        return is_of_one_server(g) && text_is(speaker_of(a)->node, *g->node);
    return is_missed(a, g);
}

static const struct exit_group *latest_missed(const struct account *a)
{
    const struct exit_group *latest = NULL;
    for (size_t i = 0; a->exits && i < a->exits->count; i++) {
        const struct exit_group *g = &a->exits->item[i];
        const bool is_earlier = latest && g->last < latest->last;
        if (g->last->stop_signal || is_earlier)
            continue;
        if (is_about(a, g))
            latest = g;
    }
    return latest;
}

/* The recorded chain: something damaged a file, a later start read that file, and it exited. */
static bool follows_damage(const struct account *a, const struct exit_group *g)
{
    if (!exits_after_read(g))
        return false;
    const struct exit_file *f = &g->reader->file;
    const bool names_changed_file = !account_is_by_node(a) && f->is_named && f->is_changed_by_other;
    return exit_has_unrepaired_write(g->reader) || names_changed_file;
}

bool exit_claim(const struct verdict *v, struct claim *out)
{
    const struct account *a = v->account;
    const struct exit_group *g = latest_missed(a);
    if (!g || !stays_down(a, g->last->process))
        return false;

    out->exit.group = g;
    if (follows_damage(a, g)) {
        out->exit.reader = g->reader;
        event_name(g->reader->process, g->reader->file.read.sequence, out->stop, sizeof out->stop);
        return true;
    }
    /* A node's own message, and a crash with a site, have a title with their source line. */
    const bool is_placed = a->site && a->site->process == g->first->process->number;
    const bool has_other_message = !account_is_by_node(a) && *g->last->message && !is_placed;
    return has_other_message || (v->promise && a->endings);
}
