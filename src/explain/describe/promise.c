/* A promise that a workload reported as broken. */
#include <string.h>

#include "account/account.h"
#include "conclude/reproduce.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "screen/parts.h"
#include "util/text.h"

static void promise_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct promise *p = v->promise;
    const char *node = p->line->node;
    const bool has_title = *d->title && !text_starts(d->title, p->headline);
    const bool shows_violation = claims_cause_kind(&v->claims) == CLAIM_VIOLATION;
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
        if (p->lead[i].evidence != CLAIM_POSSIBLE)
            diagnostic_note(d, p->lead[i].evidence == CLAIM_PROVED ? NOTE_PROOF : NOTE_EVIDENCE, "%s", p->lead[i].text);
    }
    if (loss_value_is_cut(p->loss))
        diagnostic_note(d, NOTE_HARM, "DRD followed only the first %zu bytes of data=, which other values may share.",
                        strlen(p->loss->value));
    if (p->has_cut_entries)
        diagnostic_note(d, NOTE_DETAIL, "DRD cannot tell which entry had the value: it read only the start of some");
    if (*p->line->setting && !p->is_documented)
        diagnostic_note(d, NOTE_DETAIL, "the setting %s documents only the loss of unsynced data in a power failure",
                        p->line->setting);
    if (!*d->stop_event)
        d->stop_label = *p->stop ? p->stop_label : NULL;
}

static void promise_failure(struct diagnostic *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    promise_describe(d, v);
    if (!v->promise->entry)
        diagnostic_add_endings(d, x);
    const bool has_reason = x->account->quoted || v->finding;
    if (v->promise->is_about_progress && !has_reason)
        diagnostic_add_last_lines(d, x);
    diagnostic_add_write(d, v);
}

void promise_leads_section(struct doc *d, const struct promise *p)
{
    doc_section(d, SECTION_POSSIBLE);
    for (size_t i = 0; p && i < p->leads; i++) {
        if (p->lead[i].evidence == CLAIM_POSSIBLE)
            doc_say(d, DOC_PLAIN, p->lead[i].event, "%s", p->lead[i].text);
    }
}

static void lead_json(enum claim_evidence evidence, const char *text, const char *event, struct json_writer *j)
{
    jw_object(j);
    jw_put_string(j, "evidence", claim_evidence_id(evidence));
    jw_put_string(j, "text", text);
    jw_put_text(j, "event", event);
    jw_end(j);
}

void promise_json(const struct promise *p, const struct diagnostic *d, struct json_writer *j)
{
    if (!p)
        return;
    jw_put_object(j, "promise");
    jw_put_string(j, "name", p->line->name);
    jw_put_string(j, "text", p->headline);
    jw_put_text(j, "node", p->line->node);
    jw_put_text(j, "setting", p->line->setting);
    jw_put_bool(j, "documented", p->is_documented);
    jw_put_string(j, "event", p->event);
    jw_put_uint(j, "time_ns", p->time);
    loss_json(p->loss, j);
    jw_put_array(j, "leads");
    if (d && !text_starts(d->title, p->headline))
        lead_json(d->evidence, d->title, *d->stop_event ? d->stop_event : p->stop, j);
    for (const struct promise_lead *lead = p->lead; lead < p->lead + p->leads; lead++)
        lead_json(lead->evidence, lead->text, lead->event, j);
    jw_end(j);
    jw_end(j);
}

static void promise_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    const struct promise *p = c->verdict.promise;
    out->word = "promise broken";
    promise_title(p, out->title, sizeof out->title);
    if (p->is_documented || !diagnostic_loss_title(&c->verdict, out->cause, sizeof out->cause))
        promise_cause(p, out->cause, sizeof out->cause);
    text_copy(c->item->message, out->story, sizeof out->story);
    summary_stop_at_item(out, run, c->item);
    if (p->loss && event_is_of_node(&c->verdict, p->loss->stop)) {
        snprintf(out->node, sizeof out->node, "%.*s", (int)strcspn(p->loss->stop, "@"), p->loss->stop);
        text_copy(p->loss->stop, out->event, sizeof out->event);
    }
}

const struct describer promise_describer = {
    .summary = promise_summary,
    .failure = promise_failure,
    .badge = "Promise broken",
};
