/* The first screen for threads that wait: a deadlock, a leak, or a test that timed out. */
#include <inttypes.h>

#include "explain/diagnostic.h"
#include "explain/exit_groups.h"
#include "explain/explain.h"
#include "explain/reason.h"
#include "util/text.h"

static const char *noun_of(const struct hang *h, const struct waiter *w)
{
    if (w && w->unit == UNIT_TASK)
        return "task";
    return h->waits.is_go ? "goroutine" : "thread";
}

static const struct excerpt *excerpt_of(const struct hangs *all, const struct replay_frame *place)
{
    for (size_t i = 0; i < all->lines; i++) {
        if (all->line[i].place == place)
            return all->line[i].excerpt;
    }
    return NULL;
}

/* `reason` completes the label. */
static void waiter_describe(struct diagnostic *d, const struct hangs *all, const struct hang *h, const struct waiter *w,
                            const char *reason)
{
    const struct replay_frame *place = &w->frame[waiter_own_frame(w)];
    char label[DIAGNOSTIC_TEXT];
    snprintf(label, sizeof label, "%s %" PRIu64 " %s%s%s", noun_of(h, w), w->id,
             w->kind == WAIT_RUNS ? "runs" : "waits", waiter_words(w), reason);
    if (diagnostic_place(d, place, excerpt_of(all, place), "%s", label) || place->line)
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
        snprintf(out, size, " that %s %" PRIu64 " never released", noun_of(h, NULL), link->who);
    else if (link && link->role == ROLE_IS_JOINED)
        snprintf(out, size, ": %s %" PRIu64, noun_of(h, NULL), link->who);
    else if (link && verbs[link->role])
        snprintf(out, size, " that %s %" PRIu64 " %s", noun_of(h, NULL), link->who, verbs[link->role]);
}

static void deadlock_title(struct diagnostic *d, const struct hang *h)
{
    const struct deadlock *deadlock = &h->deadlock;
    const char *noun = noun_of(h, NULL);
    const char *node = h->process->node;
    if (deadlock->kind == DEADLOCK_ABANDONED)
        diagnostic_title(d, CLAIM_SEEN, "deadlock: a %s of %s ended without releasing a lock", noun, node);
    else if (deadlock->kind == DEADLOCK_ALL_WAIT)
        diagnostic_title(d, CLAIM_SEEN, "deadlock: every %s of %s waits", noun, node);
    else if (deadlock->members == 1)
        diagnostic_title(d, CLAIM_SEEN, "deadlock: a %s of %s waits for itself", noun, node);
    else
        diagnostic_title(d, CLAIM_SEEN, "deadlock: %zu %ss of %s wait for each other", deadlock->members, noun, node);
}

static void members_describe(struct diagnostic *d, const struct hangs *all)
{
    const struct hang *h = all->deadlock;
    for (size_t i = 0; i < h->deadlock.members; i++) {
        char reason[128];
        link_words(h, h->deadlock.member[i]->kind, deadlock_link(&h->deadlock, i), reason, sizeof reason);
        waiter_describe(d, all, h, h->deadlock.member[i], reason);
    }
    for (size_t i = 0; i < h->deadlock.members; i++) {
        const struct wait_link *link = deadlock_link(&h->deadlock, i);
        if (!link || (link->role != ROLE_HOLDS && link->role != ROLE_READS))
            continue;
        diagnostic_place(d, &link->frame, excerpt_of(all, &link->frame), "%s %" PRIu64 " took its lock here%s",
                         noun_of(h, NULL), link->who, link->has_ended ? ", and ended" : "");
    }
}

static void deadlock_describe(struct diagnostic *d, const struct hangs *all)
{
    deadlock_title(d, all->deadlock);
    members_describe(d, all);
    diagnostic_note(d, NOTE_EVIDENCE, "a replay shows these waits%s",
                    all->deadlock->deadlock.kind == DEADLOCK_CHANNEL_CYCLE
                        ? "; another goroutine could still use the channel"
                        : ", and nothing can end them");
    if (hangs_event(all)) {
        d->stop_label = "stop at the deadlock";
        text_copy(hangs_event(all), d->stop_event, sizeof d->stop_event);
    }
}

/* Returns the waiter that a section lists first, and sets `*h` to its process. NULL: there is no such section. */
static const struct waiter *first_waiter(const struct hangs *all, enum section section, const struct hang **h)
{
    const struct hang_line *line = all->line;
    const struct hang_line *end = all->line + all->lines;
    while (line < end && line->section != section)
        line++;
    while (line < end && line->role != EXCERPT_WAITER)
        line++;
    for (*h = all->item; line < end && *h < all->item + all->count; ++*h) {
        for (const struct waiter *w = (*h)->waits.waiter; w < (*h)->waits.waiter + (*h)->waits.waiters; w++) {
            if (line->place == &w->frame[waiter_own_frame(w)])
                return w;
        }
    }
    return NULL;
}

static bool leak_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct hang *h;
    const struct waiter *w = first_waiter(v->hangs, SECTION_LEAKED, &h);
    if (!w || !h->waits.is_leak)
        return false;

    diagnostic_title(d, CLAIM_SEEN, "a goroutine was leaked: it had not ended when the test checked");
    waiter_describe(d, v->hangs, h, w, "");
    diagnostic_place(d, &w->started, NULL, "it was started here");
    for (const struct wait_link *link = w->link; link < w->link + w->links; link++)
        diagnostic_place(d, &link->frame, excerpt_of(v->hangs, &link->frame),
                         "goroutine %" PRIu64 " could have woken it, but came here earlier", link->who);
    diagnostic_note(d, NOTE_EVIDENCE, "a replay shows it at the leak check%s",
                    w->has_no_waker ? "; no goroutine ever tried to wake it" : "");
    diagnostic_add_pause(d, v);
    return true;
}

bool diagnostic_from_waits(struct diagnostic *d, const struct verdict *v)
{
    const struct hangs *all = v->hangs;
    if (!all)
        return false;
    if (!all->deadlock || !all->names_failure)
        return leak_describe(d, v);
    deadlock_describe(d, all);
    diagnostic_add_pause(d, v);
    return true;
}

void diagnostic_add_waits(struct diagnostic *d, const struct verdict *v)
{
    const struct hangs *all = v->hangs;
    char text[DIAGNOSTIC_TEXT];
    if (!all)
        return;
    if (all->deadlock) {
        hang_title(all->deadlock, text, sizeof text);
        diagnostic_note(d, NOTE_POSSIBLE, "a %s", text);
        members_describe(d, all);
        return;
    }
    if (hangs_forsaken_text(all, text, sizeof text)) {
        diagnostic_note(d, NOTE_POSSIBLE, "%s", text);
        waiter_describe(d, all, all->blocked, all->forsaken, "");
        return;
    }

    const struct hang *h;
    const struct waiter *w = first_waiter(all, SECTION_WAITING, &h);
    const bool has_exits = v->account->exits && v->account->exits->count;
    if (!w || (has_exits && store_process_is_helper(h->process) && !w->links)) /* A client waits for that node. */
        return;
    const bool is_in_library = replay_frame_is_library(&w->frame[waiter_own_frame(w)]);
    if (d->places && is_in_library && !w->links && !all->is_cut_off) /* a logger or an idle worker */
        return;
    char waited[TEXT_MAX];
    link_words(h, w->kind, w->links ? w->link : NULL, text, sizeof text);
    const bool is_long = w->test == TEST_RUNS && waiter_has_waited_long(w, h->waits.time);
    if (!*text && is_long && waiter_duration_text(w, h->waits.time, waited, sizeof waited))
        snprintf(text, sizeof text, "; it runs the test, and has waited %s", waited);
    waiter_describe(d, all, h, w, text);
    if (w->links)
        diagnostic_place(d, &w->link->frame, excerpt_of(all, &w->link->frame), "%s %" PRIu64 " %s", noun_of(h, NULL),
                         w->link->who, wait_is_for_lock(w->kind) ? "took the lock here" : "used the channel here");
}
