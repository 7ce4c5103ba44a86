/* A slow request. It is what failed the test, and what its server did meanwhile is only a possible reason for that. */
#include "describe/describe.h"
#include "screen/parts.h"
#include "verdict/names.h"

static void slow_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    const struct verdict *v = x->verdict;
    struct reasons renamed;
    verdict_short_reasons(v, &v->clues->section[CLUE_SLOW], &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line);) {
        const enum reason_kind kind = renamed.item[line.first].kind;
        if (!line.first)
            diagnostic_title(d, CLAIM_SEEN, "%s", line.text);
        else if (kind != REASON_SAID) /* A log line has only its time in common with the request. */
            diagnostic_note(d, NOTE_POSSIBLE, "%s", line.text);
    }
    if (*claim->stop)
        d->stop_label = "stop at the request";
    reasons_fini(&renamed);
    d->names_nodes = true;
    diagnostic_add_exit_files(d, x);
}

const struct describer slow_describer = {
    .screen = slow_screen,
    .may_need_delays = true,
};
