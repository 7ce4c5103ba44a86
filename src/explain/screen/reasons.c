/* Reasons and quoted log lines as notes of the first screen. */
#include <sys/param.h>

#include "log/quote.h"
#include "screen/parts.h"
#include "verdict/names.h"

#define QUOTE_LONGEST 160 /* so that its end fits the rows of a note */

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
                        enum claim_evidence evidence, size_t most)
{
    struct reasons renamed;
    size_t count = 0;
    size_t title = SIZE_MAX;
    verdict_short_reasons(v, all, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line); count++) {
        if (evidence != CLAIM_POSSIBLE && !count)
            title = title_reason(&renamed, line.first);
        if (line.first == title)
            diagnostic_title(d, evidence, "%s", line.text);
        else if (count < most)
            diagnostic_note(d, evidence == CLAIM_POSSIBLE ? NOTE_POSSIBLE : NOTE_EVIDENCE, "%s", line.text);
    }
    reasons_fini(&renamed);
    d->names_nodes |= count > 0;
    return count;
}

void clue_shorten(const struct verdict *v, enum clue_section section, struct reasons *out)
{
    verdict_short_reasons(v, &v->clues->section[section], out);
    for (size_t i = 0; i < out->count; i++) {
        if (out->item[i].kind == REASON_SAID)
            log_quote_shorten((char *)out->item[i].text, QUOTE_LONGEST); /* `out` owns a copy */
    }
}

void said_describe(struct diagnostic *d, const struct verdict *v, size_t first, size_t end)
{
    struct reasons renamed;
    size_t count = 0;
    clue_shorten(v, CLUE_SAID, &renamed);
    for (struct reason_line line = {0}; count < MIN(end, v->clues->leads) && reasons_next_line(&renamed, &line);
         count++) {
        if (count >= first)
            diagnostic_note(d, NOTE_POSSIBLE, "%s", line.text);
    }
    reasons_fini(&renamed);
    d->names_nodes |= count > first;
}
