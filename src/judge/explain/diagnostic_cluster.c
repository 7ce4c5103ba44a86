/* The first screen for a cluster that was stuck, and the leads that may explain a failure without a cause. */
#include <string.h>

#include "explain/clues.h"
#include "explain/diagnostic.h"
#include "explain/explain.h"
#include "explain/stale_lead.h"
#include "explain/states.h"
#include "history/http_reads.h"
#include "util/text.h"

#define REASONS_MOST 5

/* Adds a note for each of the first lines, from the one after `line` on. */
static void reasons_describe(struct diagnostic *d, enum diagnostic_note_kind kind, const struct reasons *all,
                             struct reason_line line, size_t most)
{
    for (size_t count = 0; count < most && reasons_next_line(all, &line); count++)
        diagnostic_note(d, kind, "%s", line.text);
}

bool diagnostic_from_cluster(struct diagnostic *d, const struct verdict *v)
{
    const struct stall *s = stalls_failure(v->stalls);
    struct reason_line first = {0};
    char headline[REASON_TEXT];
    if (!s)
        return false;

    d->class = s->class;
    reasons_first_line(&s->headline, headline, sizeof headline);
    if (!reasons_next_line(&s->cause, &first)) {
        diagnostic_title(d, CLAIM_POSSIBLE, "%s", headline);
        return true;
    }
    diagnostic_title(d, CLAIM_SEEN, "%s", first.text);
    diagnostic_note(d, NOTE_HARM, "%s", headline);
    reasons_describe(d, NOTE_EVIDENCE, &s->cause, first, REASONS_MOST);
    return true;
}

static void account_leads(struct diagnostic *d, const struct account *a)
{
    bool is_files = false;
    for (const struct account_line *line = a->line; line < a->line + a->lines; line++) {
        is_files = line->section ? line->section == SECTION_FILES : is_files;
        if (is_files && *line->text)
            diagnostic_note(d, NOTE_POSSIBLE, "%s", line->text);
    }
    if (a->passing.is_before && *a->passing.text)
        diagnostic_note(d, NOTE_POSSIBLE, "%s", a->passing.text);
}

static void stale_read_describe(struct diagnostic *d, const struct stale_read *r)
{
    char value[HTTP_QUOTE];
    const size_t length = strcspn(r->read.value, "\n");
    diagnostic_note(d, NOTE_POSSIBLE, "a stale read: %s returned %s, and missed %s, which had been acknowledged",
                    r->read.request,
                    r->read.status == 404 ? "404" : text_quote(r->read.value, length, value, sizeof value),
                    r->missed_write.request);
}

void diagnostic_add_leads(struct diagnostic *d, const struct verdict *v)
{
    char text[SENTENCE_MAX];
    const struct raft_break *b = v->cause.rule_break;
    if (b && !v->finding)
        diagnostic_note(d, NOTE_POSSIBLE, "a broken rule of Raft [%s]: %s", raft_classes[b->class].id,
                        sentence_text(&b->says, text, sizeof text));
    if (v->stale_read)
        stale_read_describe(d, v->stale_read);
    if (v->states && v->states->count && !v->states->is_verdict) {
        states_headline(v->states->shown[0], text, sizeof text);
        diagnostic_note(d, NOTE_POSSIBLE, "%s", text);
    }
    account_leads(d, v->account);
    for (size_t i = 0; v->clues && i < CLUE_SECTIONS; i++)
        reasons_describe(d, NOTE_POSSIBLE, &v->clues->section[i], (struct reason_line){0}, 2);
}
