/* A node that died. Its first screen and its sections are those of any command that failed (check.c). */
#include "describe/describe.h"
#include "failure/node_list.h"
#include "util/text.h"
#include "verdict/ends.h"

static void crash_summary(struct summary *out, const struct conclusion *c, const struct conclusion_run *run)
{
    const struct store_process *p = c->crashed;
    const char *said = c->item ? c->item->message : c->said;
    char status[32], phrase[PHRASE_MAX], place[300] = "", file[300] = "";
    ends_status(c->crash_status, status, sizeof status);
    node_list_phrase(run->process, run->processes, said, phrase);
    if (c->item && c->item->line) {
        snprintf(place, sizeof place, "%.255s:%u: ", c->item->file, c->item->line);
        snprintf(file, sizeof file, "%.80s:N: ", text_base_name(c->item->file)); /* Lines move between builds. */
    }

    out->word = "failed (crash)";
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
