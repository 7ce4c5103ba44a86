/* What DRD's operator did in a failed run. */
#include <stdlib.h>

#include "account/account.h"
#include "reasons/incident_words.h"
#include "screen/parts.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/verdict.h"

/* The result is to be freed. */
static char *actions_list(const struct past_actions *all, bool are_needed)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    const char *separator = "";
    for (size_t i = 0; i < all->count; i++) {
        const struct past_action *a = &all->item[i];
        char words[INCIDENT_WORDS];
        char time[TEXT_MAX];
        if (are_needed != (a->reruns > 0))
            continue;
        fprintf(out, "%s%s at %s", separator, action_words(&a->step, words),
                incident_seconds(a->time, time, sizeof time));
        separator = ", and ";
    }
    fclose(out);
    return text;
}

void diagnostic_add_actions(struct diagnostic *d, const struct verdict *v)
{
    const struct past_actions *all = &v->account->actions;
    char *needed = actions_list(all, true);
    char *others = actions_list(all, false);
    if (*needed && !v->promise) /* A promise lists them with its needed faults. */
        diagnostic_note(d, NOTE_HARM, "In reruns, the failure needed %s.", needed);
    if (*others)
        diagnostic_note(d, NOTE_HARM, "In this run, DRD began %s.", others);
    free(needed);
    free(others);
}
