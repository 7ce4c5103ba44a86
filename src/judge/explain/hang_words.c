/* DEADLOCK and WAITING, as lines for the terminal and the page, and as JSON. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "explain/explain.h"
#include "explain/hang.h"
#include "explain/places.h"
#include "explain/reason.h"
#include "waits/java_dump.h"
#include "util/alloc.h"
#include "util/text.h"

#define WAITING_SHOWN 6 /* stacks for each process; half as many beside a deadlock */
#define PLACE_MAX 420
#define MILLISECOND_NS UINT64_C(1000000)

static const struct {
    const char *id, *words;
} kinds[WAIT_KINDS] = {
    [WAIT_RUNS] = {"running", ""},
    [WAIT_OTHER] = {"other", ""},
    [WAIT_SLEEP] = {"sleep", " in a sleep"},
    [WAIT_IO] = {"io", " for I/O"},
    [WAIT_SELECT] = {"select", " in a select"},
    [WAIT_RECEIVE] = {"receive", " to receive from a channel"},
    [WAIT_CONDITION] = {"condition", " on a condition variable"},
    [WAIT_GROUP] = {"wait_group", " for a WaitGroup"},
    [WAIT_JOIN] = {"join", " for a thread to end"},
    [WAIT_SEND] = {"send", " to send on a channel"},
    [WAIT_MUTEX] = {"mutex", " for a mutex"},
    [WAIT_READ_LOCK] = {"read_lock", " for a read lock"},
    [WAIT_WRITE_LOCK] = {"write_lock", " for a write lock"},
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

const char *wait_kind_id(enum wait_kind kind)
{
    return kinds[kind].id;
}

static const char *noun_of(const struct hang *h)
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

void hang_title(const struct hang *h, char *out, size_t size)
{
    const struct deadlock *d = &h->deadlock;
    const struct function_name name[] = {verdict_function_name(&d->member[0]->frame[0]),
                                         verdict_function_name(&d->member[d->members > 1]->frame[0])};
    const bool is_reversed = strcmp(name[0].text, name[1].text) > 0;
    const char *first = name[is_reversed].text;
    const char *second = name[!is_reversed].text;
    bool has_two = *first && strcmp(first, second) != 0;
    snprintf(out, size, "deadlock%s%s%s%s", *first ? " in " : "", first, has_two ? " and " : "", has_two ? second : "");
}

/* ---- lines ---- */

/* Takes `text` over. */
static struct hang_line *line_add(struct hangs *all, enum section section, unsigned indent, char *text)
{
    struct hang_line *line = ARRAY_ADD(all->line, all->lines);
    *line = (struct hang_line){.section = section, .indent = indent};
    line->text = text;
    return line;
}

/* Shows the source below the last line. `who` is the thread or goroutine that was there, or NULL to show no values. */
static void place_show(struct hangs *all, const struct hang *h, enum excerpt_role role, const struct replay_frame *f,
                       const uint64_t *who)
{
    struct hang_line *line = &all->line[all->lines - 1];
    line->place = f;
    line->role = role;
    if (who)
        line->visit = (struct excerpt_visit){h->waits.process, *who + !h->waits.is_go, .event = h->waits.event};
}

size_t waiter_own_frame(const struct waiter *w)
{
    for (size_t i = 0; i < w->frames; i++)
        if (!replay_frame_is_library(&w->frame[i]))
            return i;
    return 0;
}

/* The values of the last visit to the line are those of the link, unless the holder has come there again to wait. */
static const uint64_t *link_visitor(const struct hang *h, const struct wait_link *link)
{
    const struct waiter *holder = waiter_find(&h->waits, link->who);
    for (size_t i = 0; holder && i < holder->frames; i++)
        if (holder->frame[i].line == link->frame.line)
            return NULL;
    return &link->who;
}

const char *waiter_words(const struct waiter *w)
{
    if (w->unit && w->kind == WAIT_JOIN)
        return " for a task to end";
    return w->unit && w->kind == WAIT_CONDITION ? " for a notification" : kinds[w->kind].words;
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

static void say_waiter(struct hangs *all, const struct hang *h, const struct waiter *w, size_t frames)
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
    line_add(all, SECTION_CONTINUED, 0,
             xasprintf("%s %" PRIu64 "%s %s%s%s", w->unit ? units[w->unit].words : noun_of(h), w->id, more, verb,
                       waiter_words(w), w->is_timed ? ", with a timeout" : ""));

    /* A test often waits in a helper, and then its own line says more. */
    const size_t own = waiter_own_frame(w);
    for (size_t i = 0; i < w->frames && (i < frames || i <= own); i++) {
        line_add(all, SECTION_CONTINUED, 2,
                 xasprintf("%s %s", i ? "called by" : "in", place_text(&w->frame[i], place)));
        if (i == own)
            place_show(all, h, EXCERPT_WAITER, &w->frame[i], w->unit ? NULL : &w->id);
        else if (i > own && strstr(w->frame[i].function, ".Test"))
            place_show(all, h, EXCERPT_CALLER, &w->frame[i], NULL);
    }
    for (const struct wait_link *link = w->link; link < w->link + w->links; link++) {
        bool has_place = *link->frame.object;
        line_add(all, SECTION_CONTINUED, 2,
                 xasprintf("%s %" PRIu64 " %s%s%s%s", noun_of(h), link->who, link->has_ended ? "(ended) " : "",
                           roles[link->role].words, has_place ? roles[link->role].place : "",
                           has_place ? place_text(&link->frame, place) : ""));
        if (has_place)
            place_show(all, h, EXCERPT_HOLDER, &link->frame, link_visitor(h, link));
    }
    if (w->has_no_waker)
        line_add(all, SECTION_CONTINUED, 2, xstrdup(no_waker_text(w->kind)));
    if (*w->started.object)
        line_add(all, SECTION_CONTINUED, 2, xasprintf("started in %s", place_text(&w->started, place)));
}

static char *deadlock_headline(const struct hang *h)
{
    const struct deadlock *d = &h->deadlock;
    const char *node = h->process->node, *noun = noun_of(h);
    if (d->kind == DEADLOCK_ABANDONED)
        return xasprintf("A %s of %s ended without releasing a lock.", noun, node);
    if (d->kind == DEADLOCK_ALL_WAIT)
        return xasprintf("Every %s of %s waits, and none is left to wake the others.", noun, node);
    const char *unless = d->kind == DEADLOCK_CHANNEL_CYCLE ? " Another goroutine could still use the channel." : "";
    if (d->members == 1)
        return xasprintf("A %s of %s waits for a lock that it holds itself.%s", noun, node, unless);
    return xasprintf("%zu %ss of %s wait for each other.%s", d->members, noun, node, unless);
}

static void say_deadlock(struct hangs *all, const struct hang *h)
{
    const struct deadlock *d = &h->deadlock;
    struct hang_line *line = line_add(all, SECTION_DEADLOCK, 0, deadlock_headline(h));
    /* Goroutines were seen to wait after that event. A thread is in its wait at that event. */
    bool is_after = h->waits.is_go && d->since + 1 < h->waits.event;
    if (d->since)
        event_name(h->process, d->since + is_after, line->event, sizeof line->event);
    for (size_t i = 0; i < d->members; i++)
        say_waiter(all, h, d->member[i], 3);
}

static bool is_blocked_by(const struct hang *h, const struct waiter *w, const struct waiter *holder)
{
    for (size_t i = 0; i < w->links; i++)
        if (w->link[i].who == holder->id && !holder->unit)
            return wait_is_for_lock(w->kind) && waiter_has_waited_long(w, h->waits.time);
    return false;
}

static bool is_deadlocked(const struct hang *h, const struct waiter *w)
{
    for (size_t i = 0; i < h->deadlock.members; i++)
        if (h->deadlock.member[i] == w)
            return true;
    return false;
}

/* Goroutines that wait for another goroutine come first. The others may only be slow. */
static void say_leaked(struct hangs *all, const struct hang *h)
{
    uint64_t total = 0;
    for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++)
        total += w->is_leaked && !is_deadlocked(h, w) ? w->count : 0;
    if (!total)
        return;

    line_add(all, SECTION_LEAKED, 0,
             xasprintf("%" PRIu64 "%s goroutine%s of %s had not ended:", total, h->deadlock.kind ? " more" : "",
                       total == 1 ? "" : "s", h->process->node));
    size_t shown = 0;
    for (int kind = WAIT_KINDS - 1; kind >= 0; kind--) {
        for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
            if ((int)w->kind != kind || !w->is_leaked || is_deadlocked(h, w) || shown++ >= WAITING_SHOWN)
                continue;
            say_waiter(all, h, w, 2);
            total -= w->count;
        }
    }
    if (total)
        line_add(all, SECTION_CONTINUED, 0, xasprintf("and %" PRIu64 " more (drd explain --json)", total));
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

static void say_forsaken(struct hangs *all, const struct hang *h)
{
    size_t shown = 0;
    for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
        if (!waiter_is_forsaken(w, h->waits.time) || shown++ >= WAITING_SHOWN / 2)
            continue;
        if (shown == 1)
            line_add(all, SECTION_BLOCKED, 0,
                     xasprintf("In %s, all goroutines that received from a channel have ended, and a sender waits.",
                               h->process->node));
        say_waiter(all, h, w, 2);
    }
}

/* Higher is shown first, and 0 is not shown. */
static unsigned rank_of(const struct hangs *all, const struct hang *h, const struct waiter *w)
{
    const bool is_rust_harness = strstr(w->frame[0].file, "library/test/src/") && replay_frame_is_library(w->frame);
    if (is_deadlocked(h, w) || w->is_leaked || is_rust_harness || w->test == TEST_AWAITS_OTHERS ||
        (all->forsaken && waiter_is_forsaken(w, h->waits.time)))
        return 0;
    if (wait_is_for_lock(w->kind) && (h->deadlock.kind || waiter_has_waited_long(w, h->waits.time)))
        return WAIT_KINDS + 3;
    for (size_t i = 0; i < h->waits.waiters; i++)
        if (is_blocked_by(h, &h->waits.waiter[i], w))
            return WAIT_KINDS + 2;
    if (h->is_awaited && (w->unit == UNIT_BLOCK_ON || w->test == TEST_RUNS))
        return WAIT_KINDS + 1;
    for (size_t i = 0; i < w->frames && h->is_awaited; i++)
        if (strstr(w->frame[i].function, ".Test") || java_is_test(&w->frame[i]))
            return WAIT_KINDS + 1;
    return h->is_awaited && w->frames ? 1 + w->kind : 0;
}

static void say_waiting(struct hangs *all, const struct hang *h)
{
    unsigned *rank = xcalloc(h->waits.waiters + 1, sizeof *rank);
    for (size_t i = 0; i < h->waits.waiters; i++)
        rank[i] = rank_of(all, h, &h->waits.waiter[i]);

    size_t shown = 0;
    uint64_t more = 0;
    for (unsigned wanted = WAIT_KINDS + 3; wanted > 0; wanted--) {
        for (size_t i = 0; i < h->waits.waiters; i++) {
            if (rank[i] != wanted)
                continue;
            if (!shown)
                line_add(all, SECTION_WAITING, 0, xasprintf("In %s:", h->process->node));
            if (shown++ < (all->deadlock ? WAITING_SHOWN / 2 : WAITING_SHOWN))
                say_waiter(all, h, &h->waits.waiter[i], 2);
            else
                more += h->waits.waiter[i].count;
        }
    }
    free(rank);
    if (more)
        line_add(all, SECTION_CONTINUED, 0, xasprintf("and %" PRIu64 " more (drd explain --json)", more));
    if (shown && h->waits.has_unwatched)
        line_add(all, SECTION_CONTINUED, 0,
                 xasprintf("DRD inspected only %d of its locks and channels.", WATCHES_MOST));
    if (*h->waits.note && (shown || h->is_awaited || h->waits.is_leak))
        line_add(all, shown ? SECTION_CONTINUED : SECTION_WAITING, 0,
                 xasprintf("%s: %s", h->process->node, h->waits.note));
}

/* Whether it has the same deadlock as the process that is shown first. */
static bool is_repeat(const struct hangs *all, const struct hang *h)
{
    return h->deadlock.kind && h != all->deadlock && !strcmp(h->deadlock.name.text, all->deadlock->deadlock.name.text);
}

void hangs_say(struct hangs *all)
{
    const struct hang *end = all->item + all->count;
    if (all->deadlock)
        say_deadlock(all, all->deadlock);
    for (const struct hang *h = all->item; h < end; h++)
        if (is_repeat(all, h))
            line_add(all, SECTION_CONTINUED, 0, xasprintf("%s has the same deadlock.", h->process->node));
    for (const struct hang *h = all->item; h < end; h++)
        if (h->deadlock.kind && h != all->deadlock && !is_repeat(all, h))
            say_deadlock(all, h);
    for (const struct hang *h = all->item; all->forsaken && h < end; h++)
        say_forsaken(all, h);
    for (const struct hang *h = all->item; h < end; h++)
        say_leaked(all, h);
    for (const struct hang *h = all->item; h < end; h++)
        if (!is_repeat(all, h))
            say_waiting(all, h);
}

const char *hangs_event(const struct hangs *all)
{
    return all && all->names_failure && *all->line[0].event ? all->line[0].event : NULL;
}

void hangs_print(const struct hangs *all, enum section section, const struct verdict_style *style, FILE *out)
{
    bool is_wanted = false;
    for (size_t i = 0; all && i < all->lines; i++) {
        const struct hang_line *line = &all->line[i];
        if (line->section)
            is_wanted = (line->section == SECTION_WAITING) == (section == SECTION_WAITING);
        if (!is_wanted)
            continue;
        verdict_label(line->section, style, out);
        fprintf(out, "%*s", (int)line->indent, "");
        text_plain(line->text, out);
        if (*line->event) {
            fprintf(out, "  %s", style->faint);
            text_plain(line->event, out);
            fputs(style->plain, out);
        }
        fputc('\n', out);
        place_print_excerpt(line->excerpt, style, out);
    }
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
    jw_object(j);
    if (w->unit)
        jw_put_string(j, "unit", units[w->unit].id);
    jw_put_uint(j, "id", w->id);
    if (*w->name)
        jw_put_string(j, "name", w->name);
    jw_put_uint(j, "count", w->count);
    jw_put_string(j, "wait", kinds[w->kind].id);
    jw_put_bool(j, "timed", w->is_timed);
    jw_put_known(j, "waited_ns", w->since && h->waits.time > w->since_time ? h->waits.time - w->since_time : 0);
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
        json_place(j, &link->frame);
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
        jw_put_string(j, "unit", noun_of(h));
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
