/* Threads that wait for each other. */
#include <stdlib.h>

#include "describe/beside.h"
#include "describe/describe.h"
#include "hang/hang.h"
#include "screen/parts.h"
#include "sections/waits.h"
#include "util/alloc.h"
#include "util/text.h"

#define MEMBER_FRAMES 3

static void deadlock_title(struct diagnostic *d, const struct hang *h)
{
    const struct deadlock *deadlock = &h->deadlock;
    const char *noun = hang_noun(h);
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

static void deadlock_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    const struct hang *h = x->verdict->hangs->deadlock;
    deadlock_title(d, h);
    deadlock_members_describe(d, x);
    diagnostic_note(d, NOTE_EVIDENCE, "a replay shows these waits%s",
                    h->deadlock.kind == DEADLOCK_CHANNEL_CYCLE ? "; another goroutine could still use the channel"
                                                               : ", and nothing can end them");
    if (*claim->stop)
        d->stop_label = "stop at the deadlock";
    diagnostic_add_pause(d, x->verdict);
}

void deadlock_aside(struct diagnostic *d, const struct verdict *v)
{
    diagnostic_note(d, NOTE_ASIDE, "%s has a deadlock (see DEADLOCK)", v->hangs->deadlock->process->node);
}

static char *deadlock_headline(const struct hang *h)
{
    const struct deadlock *d = &h->deadlock;
    const char *node = h->process->node, *noun = hang_noun(h);
    if (d->kind == DEADLOCK_ABANDONED)
        return xasprintf("A %s of %s ended without releasing a lock.", noun, node);
    if (d->kind == DEADLOCK_ALL_WAIT)
        return xasprintf("Every %s of %s waits, and none is left to wake the others.", noun, node);
    const char *unless = d->kind == DEADLOCK_CHANNEL_CYCLE ? " Another goroutine could still use the channel." : "";
    if (d->members == 1)
        return xasprintf("A %s of %s waits for a lock that it holds itself.%s", noun, node, unless);
    return xasprintf("%zu %ss of %s wait for each other.%s", d->members, noun, node, unless);
}

static void deadlock_section(struct doc *d, struct explanation *x, const struct hang *h)
{
    char *headline = deadlock_headline(h);
    doc_section(d, SECTION_DEADLOCK);
    doc_say(d, DOC_PLAIN, h->deadlock.event, "%s", headline);
    free(headline);
    for (size_t i = 0; i < h->deadlock.members; i++)
        waiter_rows(d, x, h, h->deadlock.member[i], MEMBER_FRAMES);
}

void deadlock_sections(struct doc *d, struct explanation *x)
{
    const struct hangs *all = x->verdict->hangs;
    if (!all->deadlock)
        return;

    deadlock_section(d, x, all->deadlock);
    for (const struct hang *h = all->item; h < all->item + all->count; h++) {
        if (h->is_repeat)
            doc_line(d, "%s has the same deadlock.", h->process->node);
    }
    for (const struct hang *h = all->item; h < all->item + all->count; h++) {
        const bool is_shown = h == all->deadlock || h->is_repeat;
        if (h->deadlock.kind && !is_shown)
            deadlock_section(d, x, h);
    }
}

static void deadlock_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    (void)run;
    const struct hang *h = c->verdict.hangs->deadlock;
    char *headline = deadlock_headline(h);
    out->word = "deadlock";
    hang_title(h, out->title, sizeof out->title);
    text_copy(headline, out->story, sizeof out->story);
    text_copy(h->process->node, out->node, sizeof out->node);
    text_copy(h->deadlock.event, out->event, sizeof out->event);
    free(headline);
}

const struct describer deadlock_describer = {
    .screen = deadlock_screen,
    .summary = deadlock_summary,
};
