/* A stall of a cluster that had survived a violation. */
#include <stdlib.h>

#include "describe/beside.h"
#include "describe/describe.h"
#include "screen/parts.h"
#include "verdict/names.h"

static void outage_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    const struct verdict *v = x->verdict;
    char *headline = verdict_short_headline(v, v->finding);
    stall_describer.screen(d, x, claim);
    d->is_warning = false;
    diagnostic_note(d, NOTE_HARM, "Earlier, at %.1f s: %s. The cluster kept committing after that, until %.1f s.",
                    (double)v->violated / 1e9, headline, (double)v->worked_until / 1e9);
    free(headline);
}

const struct describer outage_describer = {
    .screen = outage_screen,
};
