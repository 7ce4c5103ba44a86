/* A simulated process that reached the memory limit. */
#include "describe/beside.h"
#include "describe/describe.h"
#include "promise/exhaustion.h"
#include "util/text.h"

static void exhaustion_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct exhaustion *found = x->verdict->exhaustion;
    diagnostic_title(d, CLAIM_POSSIBLE, "%s", found->headline);
    diagnostic_note(d, NOTE_HARM, "The simulator ended the run there.");
    diagnostic_note(d, NOTE_HELP, "if that much memory is normal, raise the setting \"memory\" in the plan");
    d->stop_label = found->process ? "stop at the allocation" : NULL;
}

static void exhaustion_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    out->word = "failed (crash)";
    exhaustion_title(c->verdict.exhaustion, out->title, sizeof out->title);
    text_copy(c->item->message, out->story, sizeof out->story);
    summary_stop_at_item(out, run, c->item);
}

const struct describer exhaustion_describer = {
    .screen = exhaustion_screen,
    .fills_screen = true,
    .summary = exhaustion_summary,
};
