/* The waits of a stall as rows of the first screen, each with the thread that it waits for. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "screen/parts.h"
#include "sections/waits.h"
#include "util/text.h"
#include "verdict/names.h"

#define PARTNERS_MOST 2 /* below one waiter */
#define WAITS_KEPT 2    /* They stay longer than the table of nodes. */

struct listing {
    struct diagnostic *out;
    const struct waiter *shown[DIAGNOSTIC_WAITS];
    size_t showns;
    size_t waits; /* without their partners */
};

static bool is_shown(const struct listing *l, const struct waiter *w)
{
    for (size_t i = 0; i < l->showns; i++) {
        if (l->shown[i] == w)
            return true;
    }
    return false;
}

static void waiter_name(const struct hang *h, const struct waiter *w, char out[DIAGNOSTIC_CELL])
{
    if (w->test == TEST_RUNS || w->unit == UNIT_BLOCK_ON)
        text_copy(w->test == TEST_RUNS ? "the test" : "the main task", out, DIAGNOSTIC_CELL);
    else if (*w->name)
        snprintf(out, DIAGNOSTIC_CELL, "thread \"%s\"", w->name);
    else if (!w->unit && !w->id)
        text_copy("the main thread", out, DIAGNOSTIC_CELL);
    else
        snprintf(out, DIAGNOSTIC_CELL, "%s %" PRIu64, w->unit ? "task" : hang_noun(h), w->id);
}

/* A partner that has woken up during the wait of `waiter`, and sleeps again, polls. `waiter` may be NULL. */
static void conduct_words(const struct hang *h, const struct waiter *w, const struct waiter *waiter, char *out,
                          size_t size)
{
    char span[DIAGNOSTIC_CELL];
    const bool has_woken = waiter && waiter->since && w->since_time > waiter->since_time &&
                           w->since_time - waiter->since_time > (h->waits.time - waiter->since_time) / 2;
    const char *words = waiter_offers_send(w) ? " to send, in a select" : waiter_words(w);
    if (w->kind == WAIT_RUNS && waiter_has_waited_long(w, h->waits.time) &&
        waiter_duration_text(w, h->waits.time, span, sizeof span))
        snprintf(out, size, "has run for %s without a system call", span);
    else if (w->kind == WAIT_RUNS)
        text_copy("is running", out, size);
    else if (has_woken && (w->kind == WAIT_SLEEP || w->is_timed))
        text_copy("polls", out, size);
    else if (waiter_duration_text(w, h->waits.time, span, sizeof span))
        snprintf(out, size, "has waited %s%s", span, words);
    else
        snprintf(out, size, "waits%s", words);
}

static void stack_add(struct listing *l, struct diagnostic_fact *f, const struct waiter *w)
{
    const size_t first = frames_skip_system(w->frame, w->frames);
    struct replay_frame called[1 + WAIT_CALLERS] = {w->frame[first]};
    memcpy(called + 1, w->caller, sizeof w->caller);
    if (w->callers && replay_frame_is_library(called))
        diagnostic_fact_place(f, called, 1 + w->callers);
    else
        diagnostic_fact_place(f, w->frame + first, w->frames - first);
    assert(l->showns < DIAGNOSTIC_WAITS);
    l->shown[l->showns++] = w;
}

/* The holder of a lock, or the last user of a channel. NULL: DRD knows none. */
static const struct wait_link *partner_link(const struct waiter *w)
{
    return !w->links ? NULL : &w->link[wait_is_for_lock(w->kind) ? 0 : w->links - 1];
}

static const char *partner_words(const struct wait_link *link)
{
    switch (link->role) {
    case ROLE_HOLDS: return "its holder";
    case ROLE_READS: return "a reader";
    case ROLE_WANTS_TO_WRITE: return "the writer ahead";
    case ROLE_SENT: return "its last sender";
    case ROLE_RECEIVED: return "its last receiver";
    default: return "that thread";
    }
}

/* Returns the partner if it got a row of its own, so that its wait can be followed too. */
static const struct waiter *partner_add(struct listing *l, const struct hang *h, const struct waiter *w,
                                        enum diagnostic_need need)
{
    const struct wait_link *link = partner_link(w);
    const struct waiter *partner = link->has_ended ? NULL : waiter_find(&h->waits, link->who);
    const struct replay_frame *used = wait_link_place(link);
    const char *deed = wait_is_for_lock(w->kind) ? "took the lock" : "used the channel";
    char name[DIAGNOSTIC_CELL], conduct[2 * DIAGNOSTIC_CELL];
    if (!partner || !partner->frames) {
        struct diagnostic_fact *f = diagnostic_fact(l->out, FACT_WAIT, need, "", "%s %s", partner_words(link),
                                                    link->has_ended ? "has ended" : deed);
        diagnostic_fact_place(f, used, *used->object != '\0');
        return NULL;
    }

    waiter_name(h, partner, name);
    if (is_shown(l, partner)) {
        diagnostic_fact(l->out, FACT_WAIT, need, "", "%s is %s", partner_words(link), name);
        return NULL;
    }
    conduct_words(h, partner, w, conduct, sizeof conduct);
    stack_add(l, diagnostic_fact(l->out, FACT_WAIT, need, "", "%s, %s, %s", partner_words(link), name, conduct),
              partner);
    if (used->line && link->role <= ROLE_READS)
        diagnostic_fact_place(diagnostic_fact(l->out, FACT_WAIT, NEED_IMPORTANT, "", "it %s", deed), used, 1);
    return partner;
}

static void wait_add(struct listing *l, const struct verdict *v, const struct stalled_wait *s)
{
    static const enum diagnostic_need needs[] = {[STALLED_IDLE] = NEED_SPARE,
                                                 [STALLED_SINCE] = NEED_IMPORTANT,
                                                 [STALLED_PRINCIPAL] = NEED_KEY,
                                                 [STALLED_BLOCKED] = NEED_KEY};
    const struct waiter *w = s->waiter;
    const bool is_first = l->waits < WAITS_KEPT && s->rank >= (l->waits ? STALLED_BLOCKED : STALLED_SINCE);
    const enum diagnostic_need need = is_first ? NEED_LAST : needs[s->rank];
    l->waits++;
    char name[DIAGNOSTIC_CELL], conduct[2 * DIAGNOSTIC_CELL], others[TEXT_MAX + 16] = "";
    waiter_name(s->hang, w, name);
    conduct_words(s->hang, w, NULL, conduct, sizeof conduct);
    if (w->count > 1)
        snprintf(others, sizeof others, ", with %" PRIu64 " more", w->count - 1);
    const bool is_only_process = v->hangs->count == 1 && store_process_is_helper(s->hang->process);
    const char *node = is_only_process ? "-" : verdict_short_name(v, s->hang->process->node);
    stack_add(l, diagnostic_fact(l->out, FACT_WAIT, need, node, "%s %s%s", name, conduct, others), w);
    for (size_t i = 0; w && partner_link(w) && i < PARTNERS_MOST; i++)
        w = partner_add(l, s->hang, w, need);
}

/* The source of the first wait is shown if there is room. */
static void source_add(struct diagnostic *d, const struct explanation *x, const struct waiter *w)
{
    const struct replay_frame *frame = &w->frame[waiter_own_frame(w)];
    const struct excerpt *excerpt = waiter_excerpt(x, frame);
    const size_t known = d->places;
    if (excerpt && excerpt->lines && diagnostic_place(d, frame, excerpt, "%s", "") && d->places > known)
        d->place[known].is_context = true;
}

void diagnostic_add_waits(struct diagnostic *d, const struct explanation *x)
{
    const struct hangs *all = x->verdict->hangs;
    const bool has_exits = x->account->exits && x->account->exits->count;
    struct listing l = {.out = d};
    for (size_t i = 0; all && i < all->stalleds; i++) {
        const struct stalled_wait *s = &all->stalled[i];
        const bool awaits_exited_node = has_exits && store_process_is_helper(s->hang->process) && !s->waiter->links;
        if (is_shown(&l, s->waiter) || awaits_exited_node)
            continue;
        if (diagnostic_fact_count(d, FACT_WAIT) + 1 + 2 * PARTNERS_MOST > DIAGNOSTIC_WAITS) {
            d->left_out[FACT_WAIT]++;
            continue;
        }
        if (!l.showns && s->rank > STALLED_IDLE)
            source_add(d, x, s->waiter);
        wait_add(&l, x->verdict, s);
    }
}
