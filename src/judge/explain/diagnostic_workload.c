/* The first screen for a broken promise, for the memory limit, and for a workload that checked nothing. */
#include "explain/diagnostic.h"
#include "explain/exhaustion.h"
#include "explain/explain.h"
#include "explain/incident_words.h"
#include "explain/lost_entry.h"
#include "explain/promise.h"
#include "explain/refusal.h"
#include "util/text.h"

void diagnostic_add_promise(struct diagnostic *d, const struct verdict *v)
{
    static const enum diagnostic_note_kind kinds[] = {
        [CLAIM_POSSIBLE] = NOTE_POSSIBLE, [CLAIM_SEEN] = NOTE_EVIDENCE, [CLAIM_PROVED] = NOTE_PROOF};
    const struct promise *p = v->promise;
    const char *node = p->line->node;
    const bool has_title = *d->title && !text_starts(d->title, p->headline);
    const bool shows_violation = v->finding && d->stop_label;
    const bool is_unlinked = shows_violation && !lost_entry_follows_violation(p->entry, v);
    char time[TEXT_MAX];
    if (!*d->title)
        diagnostic_title(d, CLAIM_POSSIBLE, "%s", p->headline); /* It names the failure, and no cause. */
    diagnostic_note(d, NOTE_HARM, "%s workload found the promise \"%s\" broken%s%s at %s%s%s",
                    is_unlinked ? "Possibly as a result, the" : "The", p->line->name, *node ? " on " : "", node,
                    incident_seconds(p->time, time, sizeof time), has_title ? ": " : ".", has_title ? p->headline : "");
    if (p->is_documented)
        diagnostic_note(d, NOTE_HARM,
                        "The server's setting %s documents this loss: a power failure discards what was not synced.",
                        p->line->setting);
    for (size_t i = 0; i < p->leads; i++) {
        if (p->lead[i].evidence != CLAIM_POSSIBLE || !d->class || is_unlinked)
            diagnostic_note(d, kinds[p->lead[i].evidence], "%s", p->lead[i].text);
    }
    if (v->finding && !shows_violation)
        diagnostic_note(d, NOTE_DETAIL, "this run also violates %s", raft_property_names[v->finding->property].name);
    if (*p->line->setting && !p->is_documented)
        diagnostic_note(d, NOTE_DETAIL, "the setting %s documents only the loss of unsynced data in a power failure",
                        p->line->setting);
    if (!*d->stop_event)
        d->stop_label = *p->stop ? p->stop_label : NULL;
}

bool diagnostic_from_exhaustion(struct diagnostic *d, const struct verdict *v)
{
    const struct exhaustion *x = v->exhaustion;
    if (!x || v->finding)
        return false;
    diagnostic_title(d, CLAIM_POSSIBLE, "%s", x->headline);
    diagnostic_note(d, NOTE_HARM, "The simulator ended the run there.");
    for (size_t i = 0; i < x->faults; i++)
        diagnostic_note(d, NOTE_POSSIBLE, "%s", x->fault[i].text);
    diagnostic_note(d, NOTE_HELP, "if that much memory is normal, raise the setting \"memory\" in the plan");
    d->stop_label = x->process ? "stop at the allocation" : NULL;
    return true;
}

bool diagnostic_from_unchecked(struct diagnostic *d, const struct verdict *v)
{
    if (!v->unchecked || v->account->failed || v->finding)
        return false;
    d->is_warning = true;
    diagnostic_title(d, CLAIM_POSSIBLE, "not judged: %s", v->unchecked);
    diagnostic_note(d, NOTE_HARM, "The run has neither passed nor failed.");
    return true;
}

void diagnostic_add_refusals(struct diagnostic *d, const struct verdict *v)
{
    for (size_t i = 0; v->refusals && i < v->refusals->count; i++)
        diagnostic_note(d, NOTE_DETAIL, "%s stopped after a fault had damaged its files, which is no crash",
                        v->refusals->process[i]->node);
}
