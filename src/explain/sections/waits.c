#include "sections/waits.h"

#include <inttypes.h>
#include <string.h>

#include "account/account.h"
#include "hang/hang.h"
#include "reasons/reason.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define DETAIL_INDENT 2
#define PLACE_MAX 420
#define MILLISECOND_NS UINT64_C(1000000)

static const char *const wait_words[WAIT_KINDS] = {
    [WAIT_RUNS] = "",
    [WAIT_OTHER] = "",
    [WAIT_SLEEP] = " in a sleep",
    [WAIT_IO] = " for I/O",
    [WAIT_SELECT] = " in a select",
    [WAIT_RECEIVE] = " to receive from a channel",
    [WAIT_CONDITION] = " on a condition variable",
    [WAIT_GROUP] = " for a WaitGroup",
    [WAIT_JOIN] = " for a thread to end",
    [WAIT_SEND] = " to send on a channel",
    [WAIT_MUTEX] = " for a mutex",
    [WAIT_READ_LOCK] = " for a read lock",
    [WAIT_WRITE_LOCK] = " for a write lock",
};

static const struct {
    const char *id, *words, *place;
} roles[WAIT_ROLES] = {
    [ROLE_HOLDS] = {"holds", "holds it", ", locked in "},
    [ROLE_READS] = {"reads", "holds a read lock", ", taken in "},
    [ROLE_WANTS_TO_WRITE] = {"wants_to_write", "waits ahead of it for the write lock", ", in "},
    [ROLE_IS_JOINED] = {"joined", "has not ended", ""},
    [ROLE_SENT] = {"sent", "sent on it before", ", in "},
    [ROLE_RECEIVED] = {"received", "received from it before", ", in "},
    [ROLE_TRIED_TO_SEND] = {"tried_to_send", "could have woken it: it sent or tried to send earlier", ", in "},
    [ROLE_TRIED_TO_RECEIVE] = {"tried_to_receive", "could have woken it: it received or tried to earlier", ", in "},
    [ROLE_SIGNALLED] = {"signalled", "could have woken it: it signalled earlier", ", in "},
};

static const struct {
    const char *id, *words;
} units[WAIT_UNITS] = {
    [UNIT_TASK] = {"task", "task"},
    [UNIT_BLOCK_ON] = {"block_on", "the main task of thread"},
};

static const char *const deadlock_ids[] = {NULL, "cycle", "channel_cycle", "abandoned_lock", "all_wait"};

const char *hang_noun(const struct hang *h)
{
    return h->waits.is_go ? "goroutine" : "thread";
}

static const char *place_text(const struct replay_frame *f, char out[PLACE_MAX])
{
    if (f->line)
        snprintf(out, PLACE_MAX, "%s  %s:%u", verdict_function_name(f).text, text_base_name(f->file), f->line);
    else
        snprintf(out, PLACE_MAX, "%s%s%s+0x%" PRIx64, f->function, *f->function ? "  " : "", f->object, f->offset);
    return out;
}

/* ---- rows ---- */

/* Shows the source below the last row. `who` is the thread or goroutine that was there, or NULL to show no values. */
static void place_show(struct doc *d, struct explanation *x, const struct hang *h, enum excerpt_role role,
                       const struct replay_frame *f, const uint64_t *who)
{
    struct excerpt_visit visit = {0};
    if (who)
        visit = (struct excerpt_visit){h->waits.process, *who + !h->waits.is_go, .event = h->waits.event};
    const struct excerpt *excerpt = excerpts_want(x->account->excerpts, role, f, &visit);
    *ARRAY_ADD(x->wait_source, x->wait_sources) = (struct wait_source){f, excerpt};
    doc_excerpt(d, excerpt);
}

/* The values of the last visit to the line are those of the link, unless the holder has come there again to wait. */
static const uint64_t *link_visitor(const struct hang *h, const struct wait_link *link)
{
    const struct waiter *holder = waiter_find(&h->waits, link->who);
    for (size_t i = 0; holder && i < holder->frames; i++)
        if (holder->frame[i].line == wait_link_place(link)->line)
            return NULL;
    return &link->who;
}

const char *waiter_words(const struct waiter *w)
{
    if (w->unit && w->kind == WAIT_JOIN)
        return " for a task to end";
    return w->unit && w->kind == WAIT_CONDITION ? " for a notification" : wait_words[w->kind];
}

static const char *no_waker_text(enum wait_kind kind)
{
    switch (kind) {
    case WAIT_SEND: return "no goroutine has tried to receive from the channel";
    case WAIT_RECEIVE: return "no goroutine has tried to send on the channel, or closed it";
    case WAIT_CONDITION: return "no goroutine has called Signal or Broadcast";
    default: return "no goroutine has used the other end of its channels, or closed them";
    }
}

/* A bound is rounded to the side on which it stays true. */
bool waiter_duration_text(const struct waiter *w, uint64_t now, char *out, size_t size)
{
    char span[REASON_WORD];
    *out = '\0';
    if (!w->since || w->since_time + MILLISECOND_NS > now)
        return false;

    uint64_t ns = now - w->since_time;
    const uint64_t step = ns < 1000 * MILLISECOND_NS ? MILLISECOND_NS : 100 * MILLISECOND_NS;
    if (w->is_at_least || w->is_at_most)
        ns = (ns + (w->is_at_most ? step - 1 : 0)) / step * step;
    snprintf(out, size, "%s%s%s", w->is_at_least ? "at least " : "", w->is_at_most ? "up to " : "",
             reason_duration_text(ns, span));
    return true;
}

void waiter_rows(struct doc *d, struct explanation *x, const struct hang *h, const struct waiter *w, size_t frames)
{
    char more[sizeof w->name + 48] = "", verb[REASON_WORD + 32], span[REASON_WORD + 16], place[PLACE_MAX];
    bool is_plural = w->count > 1;
    const int named = *w->name ? snprintf(more, sizeof more, " (%s)", w->name) : 0;
    if (is_plural)
        snprintf(more + named, sizeof more - (size_t)named, " and %" PRIu64 " more", w->count - 1);
    if (w->kind == WAIT_RUNS)
        snprintf(verb, sizeof verb, "%s running", is_plural ? "are" : "is");
    else if (waiter_duration_text(w, h->waits.time, span, sizeof span))
        snprintf(verb, sizeof verb, "%s waited %s", is_plural ? "have" : "has", span);
    else
        snprintf(verb, sizeof verb, "%s", is_plural ? "wait" : "waits");
    doc_line(d, "%s %" PRIu64 "%s %s%s%s", w->unit ? units[w->unit].words : hang_noun(h), w->id, more, verb,
             waiter_words(w), w->is_timed ? ", with a timeout" : "");

    /* A test often waits in a helper, and then its own line says more. */
    const size_t own = waiter_own_frame(w);
    for (size_t i = 0; i < w->frames && (i < frames || i <= own); i++) {
        doc_line(d, "%s %s", i ? "called by" : "in", place_text(&w->frame[i], place))->indent = DETAIL_INDENT;
        if (i == own)
            place_show(d, x, h, EXCERPT_WAITER, &w->frame[i], w->unit ? NULL : &w->id);
        else if (i > own && strstr(w->frame[i].function, ".Test"))
            place_show(d, x, h, EXCERPT_CALLER, &w->frame[i], NULL);
    }
    for (const struct wait_link *link = w->link; link < w->link + w->links; link++) {
        const struct replay_frame *at = wait_link_place(link);
        bool has_place = *at->object;
        doc_line(d, "%s %" PRIu64 " %s%s%s%s", hang_noun(h), link->who, link->has_ended ? "(ended) " : "",
                 roles[link->role].words, has_place ? roles[link->role].place : "",
                 has_place ? place_text(at, place) : "")
            ->indent = DETAIL_INDENT;
        if (has_place)
            place_show(d, x, h, EXCERPT_HOLDER, at, link_visitor(h, link));
    }
    if (w->has_no_waker)
        doc_line(d, "%s", no_waker_text(w->kind))->indent = DETAIL_INDENT;
    if (*w->started.object)
        doc_line(d, "started in %s", place_text(&w->started, place))->indent = DETAIL_INDENT;
}

bool hangs_forsaken_text(const struct hangs *all, char *out, size_t size)
{
    char place[PLACE_MAX];
    if (!all || !all->forsaken)
        return false;
    snprintf(out, size, "a goroutine of %s waits to send on a channel whose receivers have ended, in %s",
             all->blocked->process->node, place_text(&all->forsaken->frame[0], place));
    return true;
}

const struct excerpt *waiter_excerpt(const struct explanation *x, const struct replay_frame *place)
{
    for (size_t i = 0; i < x->wait_sources; i++) {
        if (x->wait_source[i].place == place)
            return x->wait_source[i].excerpt;
    }
    return NULL;
}

void waiter_list_rows(struct doc *d, struct explanation *x, const struct hang *h, const struct waiter_list *list,
                      size_t most)
{
    uint64_t more = 0;
    for (size_t i = 0; i < list->count; i++) {
        if (i < most)
            waiter_rows(d, x, h, list->item[i], WAITER_FRAMES_SHOWN);
        else
            more += list->item[i]->count;
    }
    if (more)
        doc_line(d, "and %" PRIu64 " more (drd explain --json)", more);
}

void blocked_section(struct doc *d, struct explanation *x, const struct hang *h)
{
    size_t shown = 0;
    doc_section(d, SECTION_WAITING);
    for (size_t i = 0; i < h->waits.waiters && shown < WAITERS_SHOWN / 2; i++) {
        const struct waiter *w = &h->waits.waiter[i];
        if (!waiter_is_forsaken(w, h->waits.time))
            continue;
        if (!shown++)
            doc_line(d, "In %s, all goroutines that received from a channel have ended, and a sender waits.",
                     h->process->node);
        waiter_rows(d, x, h, w, WAITER_FRAMES_SHOWN);
    }
}

void waiting_section(struct doc *d, struct explanation *x, const struct hang *h)
{
    if (h->is_repeat)
        return;

    doc_section(d, SECTION_WAITING);
    if (h->waiting.count) {
        doc_line(d, "In %s:", h->process->node);
        waiter_list_rows(d, x, h, &h->waiting, x->verdict->hangs->deadlock ? WAITERS_SHOWN / 2 : WAITERS_SHOWN);
        if (h->waits.has_unwatched)
            doc_line(d, "DRD inspected only %d of its locks and channels.", WATCHES_MOST);
    }
    const bool matters = h->waiting.count || h->is_awaited || h->waits.is_leak;
    if (*h->waits.note && matters)
        doc_line(d, "%s: %s", h->process->node, h->waits.note);
}

/* ---- JSON ---- */

static void json_place(struct json_writer *j, const struct replay_frame *f)
{
    jw_put_text(j, "function", f->function);
    jw_put_text(j, "file", f->file);
    jw_put_known(j, "line", f->line);
}

static void json_waiter(struct json_writer *j, const struct hang *h, const struct waiter *w)
{
    const bool has_waited = w->kind != WAIT_RUNS && w->since && h->waits.time > w->since_time;
    jw_object(j);
    if (w->unit)
        jw_put_string(j, "unit", units[w->unit].id);
    jw_put_uint(j, "id", w->id);
    if (*w->name)
        jw_put_string(j, "name", w->name);
    jw_put_uint(j, "count", w->count);
    jw_put_string(j, "wait", wait_kind_id(w->kind));
    jw_put_bool(j, "timed", w->is_timed);
    jw_put_known(j, "waited_ns", has_waited ? h->waits.time - w->since_time : 0);
    if (w->is_leaked) {
        jw_put_object(j, "leaked");
        json_place(j, &w->started);
        jw_put_bool(j, "no_waker", w->has_no_waker);
        jw_end(j);
    }
    jw_put_array(j, "stack");
    for (size_t i = 0; i < w->frames; i++) {
        jw_object(j);
        json_place(j, &w->frame[i]);
        jw_end(j);
    }
    jw_end(j);
    jw_put_array(j, "waits_for");
    for (const struct wait_link *link = w->link; link < w->link + w->links; link++) {
        jw_object(j);
        jw_put_uint(j, "id", link->who);
        jw_put_string(j, "role", roles[link->role].id);
        jw_put_bool(j, "ended", link->has_ended);
        json_place(j, wait_link_place(link));
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}

void hangs_json(const struct hangs *all, struct json_writer *j)
{
    if (!all || !all->count)
        return;
    jw_put_array(j, "hangs");
    for (const struct hang *h = all->item; h < all->item + all->count; h++) {
        jw_object(j);
        jw_put_string(j, "node", h->process->node);
        jw_put_string(j, "unit", hang_noun(h));
        jw_put_string(j, "deadlock", deadlock_ids[h->deadlock.kind]);
        jw_put_array(j, "deadlocked");
        for (size_t i = 0; i < h->deadlock.members; i++)
            jw_uint(j, h->deadlock.member[i]->id);
        jw_end(j);
        jw_put_array(j, "waiters");
        for (size_t i = 0; i < h->waits.waiters; i++)
            json_waiter(j, h, &h->waits.waiter[i]);
        jw_end(j);
        jw_put_text(j, "note", h->waits.note);
        jw_end(j);
    }
    jw_end(j);
}
