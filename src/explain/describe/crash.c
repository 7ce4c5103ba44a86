/* A node that died. Its first screen and its sections are those of any command that failed (check.c). */
#include "account/account.h"
#include "describe/beside.h"
#include "failure/node_list.h"
#include "moment/ends.h"
#include "util/text.h"

void crash_site_summarize(struct summary *out, const struct conclusion *c, const struct run *run)
{
    const struct crash_site *site = &c->crash_site;
    const struct store_process *p = store_process_find(run->process, run->processes, site->process);
    const bool has_error = c->item && c->item->process == p->number && c->item->kind != FAILURE_LAST_LINE;
    const char *said = !*site->message && has_error ? c->item->message : site->message;
    char status[32], phrase[PHRASE_MAX], place[300];
    ends_status(c->failure.endings.status[p - run->process], status, sizeof status);
    node_list_phrase(run->process, run->processes, said, phrase);
    account_frame_text(&site->place, place, sizeof place);

    snprintf(out->title, sizeof out->title, "%.40s ended with %s in %.60s%s%.100s", text_base_name(p->exe), status,
             place, *phrase ? ": " : "", phrase);
    snprintf(out->story, sizeof out->story, "%.60s ended with %s in %.100s%s%.300s", p->node, status, place,
             *said ? ": " : "", said);
    text_copy(p->node, out->node, sizeof out->node);
    event_name(p, *site->message ? site->message_event : p->events - 1, out->event, sizeof out->event);
}

static void crash_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    out->word = "failed (crash)";
    if (c->crash_site.process) {
        crash_site_summarize(out, c, run);
        return;
    }

    const struct store_process *p = c->crashed;
    const char *said = c->item ? c->item->message : c->said;
    char status[32], phrase[PHRASE_MAX], place[300] = "", file[300] = "";
    ends_status(c->crash_status, status, sizeof status);
    node_list_phrase(run->process, run->processes, said, phrase);
    if (c->item && c->item->line) {
        snprintf(place, sizeof place, "%.255s:%u: ", c->item->file, c->item->line);
        snprintf(file, sizeof file, "%.80s:N: ", text_base_name(c->item->file)); /* Lines move between builds. */
    }

    snprintf(out->title, sizeof out->title, "%.60s ended with %s%s%.50s%.80s", text_base_name(p->exe), status,
             *phrase ? ": " : "", file, phrase);
    snprintf(out->story, sizeof out->story, "%s ended with %s%s%.100s%.300s", p->node, status, *said ? ": " : "", place,
             said);
    text_copy(p->node, out->node, sizeof out->node);
    if (p->events)
        event_name(p, p->events - 1, out->event, sizeof out->event);
}

const struct describer crash_describer = {
    .summary = crash_summary,
};
