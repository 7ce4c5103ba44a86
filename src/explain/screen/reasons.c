/* Reasons as notes of the first screen. */
#include <assert.h>

#include "screen/parts.h"
#include "verdict/names.h"

/* What a node did wrong is not visible in its messages alone. These reasons are events that keep a correct node from
 * working. */
static bool is_evidence(const struct reason *r)
{
    if (r->is_hidden || r->is_likely)
        return false;
    return r->is_injected || r->source || r->kind == REASON_DEADLOCK;
}

/* A missing majority is a cause if evidence shows why its nodes are missing. */
static bool is_arithmetic(const struct reason *r)
{
    switch (r->kind) {
    case REASON_MINORITY:
    case REASON_ALONE:
    case REASON_REACHES_FEW:
    case REASON_FEW_REACHED:
    case REASON_FEW_STORED:
    case REASON_ALL_DOWN: return true;
    default: return false;
    }
}

/* Returns the reason that begins the title, or SIZE_MAX if no reason is a cause. That a node was silent is only a
 * symptom, and the evidence behind it is the title. */
static size_t title_reason(const struct reasons *all, size_t first)
{
    const struct reason *head = &all->item[first];
    if (is_evidence(head))
        return first;
    for (struct reason_line line = {0}; reasons_next_line(all, &line);) {
        const struct reason *r = &all->item[line.first];
        if (is_evidence(r) && is_arithmetic(head))
            return first;
        if (is_evidence(r) && r->explains == first + 1)
            return line.first;
    }
    return SIZE_MAX;
}

/* A full screen loses its last notes first. The user knows what the test has injected. */
static bool comes_first(const struct reason *r)
{
    return (is_evidence(r) && !r->is_injected) || is_arithmetic(r);
}

void reasons_describe(struct diagnostic *d, const struct verdict *v, const struct reasons *all,
                      enum claim_evidence evidence)
{
    assert(evidence != CLAIM_POSSIBLE);
    struct reasons renamed;
    struct reason_line first = {0};
    verdict_short_reasons(v, all, &renamed);
    const bool has_line = reasons_next_line(&renamed, &first);
    const bool is_clue = v->clues && all == &v->clues->section[CLUE_CAUSE]; /* A clue is a cause only with evidence. */
    const size_t title = is_clue || !has_line ? first.first : title_reason(&renamed, first.first);

    size_t count = 0;
    for (int is_first = 1; is_first >= 0; is_first--) {
        for (struct reason_line line = {0}; reasons_next_line(&renamed, &line);) {
            const struct reason *r = &renamed.item[line.first];
            if (comes_first(r) != is_first || reason_is_lawful(r))
                continue;
            if (line.first == title)
                diagnostic_title(d, evidence, "%s", line.text);
            else if (count < REASONS_MOST)
                diagnostic_note(d, NOTE_EVIDENCE, "%s", line.text);
            count++;
        }
    }
    reasons_fini(&renamed);
    d->names_nodes |= count > 0;
}
