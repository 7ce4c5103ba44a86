/* Reasons as notes of the first screen. */
#include <assert.h>

#include "screen/parts.h"
#include "verdict/names.h"

/* Returns the reason that begins the title, or SIZE_MAX if the reasons begin with mere context. That a node was silent
 * is only a symptom, if another reason says why. */
static size_t title_reason(const struct reasons *all, size_t first)
{
    const bool is_symptom = reason_silent_node(&all->item[first]);
    for (struct reason_line line = {0}; is_symptom && reasons_next_line(all, &line);) {
        const struct reason *r = &all->item[line.first];
        if (r->explains == first + 1 && !r->is_likely && !reason_silent_node(r))
            return line.first;
    }
    return reason_is_context(&all->item[first]) ? SIZE_MAX : first;
}

size_t reasons_describe(struct diagnostic *d, const struct verdict *v, const struct reasons *all,
                        enum claim_evidence evidence)
{
    assert(evidence != CLAIM_POSSIBLE);
    struct reasons renamed;
    size_t count = 0;
    size_t title = SIZE_MAX;
    verdict_short_reasons(v, all, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line); count++) {
        if (!count)
            title = title_reason(&renamed, line.first);
        if (line.first == title)
            diagnostic_title(d, evidence, "%s", line.text);
        else if (count < REASONS_MOST)
            diagnostic_note(d, NOTE_EVIDENCE, "%s", line.text);
    }
    reasons_fini(&renamed);
    d->names_nodes |= count > 0;
    return count;
}
