/* Threads that wait, as places of the first screen. */
#include <inttypes.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "hang/hang.h"
#include "screen/diagnostic.h"
#include "screen/parts.h"
#include "sections/waits.h"
#include "stall/stuck.h"
#include "util/text.h"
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
        diagnostic_place(d, &link->frame, waiter_excerpt(x, &link->frame), "%s %" PRIu64 " took its lock here%s",
                         hang_noun(h), link->who, link->has_ended ? ", and ended" : "");
    }
}

void diagnostic_add_waits(struct diagnostic *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const struct hangs *all = v->hangs;
    char text[DIAGNOSTIC_TEXT];
    if (!all)
        return;

    const bool is_hang_forsaken = all->forsaken && (all->forsaken->test == TEST_RUNS || !all->waiting.waiter);
    if (is_hang_forsaken && all->is_cut_off) {
        waiter_describe(d, x, all->blocked, all->forsaken, " whose receivers have ended");
        return;
    }

    const struct hang *h = all->waiting.hang;
    const struct waiter *w = all->waiting.waiter;
    const bool has_exits = v->account->exits && v->account->exits->count;
    if (!w || (has_exits && store_process_is_helper(h->process) && !w->links)) /* A client waits for that node. */
        return;
    const bool is_of_failure =
        h->is_awaited || all->is_cut_off || h->process == stuck_process(v) || waiter_heads_lock_queue(h, w);
    if (!is_of_failure)
        return;
    const bool is_in_library = replay_frame_is_library(&w->frame[waiter_own_frame(w)]);
    if (d->places && is_in_library && !w->links && !all->is_cut_off) /* a logger or an idle worker */
        return;
    char waited[TEXT_MAX];
    link_words(h, w->kind, w->links ? w->link : NULL, text, sizeof text);
    const bool is_long = w->test == TEST_RUNS && waiter_has_waited_long(w, h->waits.time);
    if (!*text && is_long && waiter_duration_text(w, h->waits.time, waited, sizeof waited))
        snprintf(text, sizeof text, "; it runs the test, and has waited %s", waited);
    waiter_describe(d, x, h, w, text);
    if (waiter_heads_lock_queue(h, w))
        diagnostic_note(d, NOTE_HARM, "At the failure, thread \"%s\" held a lock for which \"%s\" waited.",
                        waiter_lock_holder(h, w)->name, w->name);
    if (w->links)
        diagnostic_place(d, &w->link->frame, waiter_excerpt(x, &w->link->frame), "%s %" PRIu64 " %s", hang_noun(h),
                         w->link->who, wait_is_for_lock(w->kind) ? "took the lock here" : "used the channel here");
}
