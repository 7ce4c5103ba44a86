/* Threads that wait, as places of the first screen. */
#include <inttypes.h>

#include "hang/hang.h"
#include "screen/diagnostic.h"
#include "screen/parts.h"
#include "sections/waits.h"
#include "verdict/verdict.h"

void waiter_describe(struct diagnostic *d, const struct explanation *x, const struct hang *h, const struct waiter *w,
                     const char *reason)
{
    const struct replay_frame *place = &w->frame[waiter_own_frame(w)];
    char label[DIAGNOSTIC_TEXT];
    snprintf(label, sizeof label, "%s %" PRIu64 " %s%s%s", w->unit == UNIT_TASK ? "task" : hang_noun(h), w->id,
             w->kind == WAIT_RUNS ? "runs" : "waits", waiter_words(w), reason);
    if (diagnostic_place(d, place, waiter_excerpt(x, place), "%s", label) || place->line)
        return;
    diagnostic_note(d, NOTE_DETAIL, "%s%s%s", label, *place->function ? ", in " : "",
                    verdict_function_name(place).text);
}

static void link_words(const struct hang *h, enum wait_kind kind, const struct wait_link *link, char *out, size_t size)
{
    static const char *const verbs[WAIT_ROLES] = {
        [ROLE_HOLDS] = "holds",
        [ROLE_READS] = "holds for reading",
        [ROLE_WANTS_TO_WRITE] = "waits to write-lock first",
        [ROLE_SENT] = "sent on",
        [ROLE_RECEIVED] = "received from",
    };
    *out = '\0';
    if (link && link->has_ended && wait_is_for_lock(kind))
        snprintf(out, size, " that %s %" PRIu64 " never released", hang_noun(h), link->who);
    else if (link && link->role == ROLE_IS_JOINED)
        snprintf(out, size, ": %s %" PRIu64, hang_noun(h), link->who);
    else if (link && verbs[link->role])
        snprintf(out, size, " that %s %" PRIu64 " %s", hang_noun(h), link->who, verbs[link->role]);
}

void deadlock_members_describe(struct diagnostic *d, const struct explanation *x)
{
    const struct hang *h = x->verdict->hangs->deadlock;
    for (size_t i = 0; i < h->deadlock.members; i++) {
        char reason[128];
        link_words(h, h->deadlock.member[i]->kind, deadlock_link(&h->deadlock, i), reason, sizeof reason);
        waiter_describe(d, x, h, h->deadlock.member[i], reason);
    }
    for (size_t i = 0; i < h->deadlock.members; i++) {
        const struct wait_link *link = deadlock_link(&h->deadlock, i);
        if (!link || (link->role != ROLE_HOLDS && link->role != ROLE_READS))
            continue;
        const struct replay_frame *place = wait_link_place(link);
        diagnostic_place(d, place, waiter_excerpt(x, place), "%s %" PRIu64 " took its lock here%s", hang_noun(h),
                         link->who, link->has_ended ? ", and ended" : "");
    }
}
