/* A node that exited by itself, and that the test then missed. */
#include <assert.h>
#include <string.h>

#include "conclude/missed_exit.h"
#include "describe/describe.h"
#include "screen/parts.h"

static void damage_describe(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    char path[INCIDENT_TEXT + 4], damage[128] = "which another process had changed";
    const struct node_exit *reader = claim->exit.reader;
    if (exit_has_unrepaired_write(reader))
        snprintf(damage, sizeof damage, "whose last write failed (%s)", strerror(reader->file.error));
    diagnostic_title(d, CLAIM_SEEN, "%s does not start: it exits after reading %s, %s", *claim->exit.group->node,
                     incident_path(reader->file.path, path, sizeof path), damage);
    diagnostic_add_files(d, x, NOTE_EVIDENCE);
    d->stop_label = "stop at the read";
}

static void exit_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    const struct exit_group *g = claim->exit.group;
    if (claim->exit.reader) {
        damage_describe(d, x, claim);
    } else if (!account_is_by_node(x->account) && *g->last->message) {
        char text[DIAGNOSTIC_TEXT];
        exit_loop_text(g, text, sizeof text);
        diagnostic_title(d, x->verdict->promise ? CLAIM_SEEN : CLAIM_POSSIBLE, "%s", text);
    } else { /* The row after a broken promise has the exit, and quotes the node's last line. */
        assert(x->verdict->promise && x->failure.rows > 1);
        diagnostic_title(d, CLAIM_SEEN, "%s", x->failure.row[1].text);
    }
}

const struct describer exit_describer = {
    .screen = exit_screen,
    .may_need_delays = true,
};
