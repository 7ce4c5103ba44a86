/* Goroutines that had not ended when a test checked for leaks. */
#include <inttypes.h>

#include "describe/beside.h"
#include "describe/describe.h"
#include "hang/hang.h"
#include "screen/parts.h"
#include "sections/waits.h"
#include "util/text.h"

static void leak_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct hang_waiter *first = &x->verdict->hangs->leaked;
    const struct waiter *w = first->waiter;
    diagnostic_title(d, CLAIM_SEEN, "a goroutine was leaked: it had not ended when the test checked");
    waiter_describe(d, x, first->hang, w, "");
    diagnostic_place(d, &w->started, NULL, "it was started here");
    for (const struct wait_link *link = w->link; link < w->link + w->links; link++)
        diagnostic_place(d, &link->frame, waiter_excerpt(x, &link->frame),
                         "goroutine %" PRIu64 " could have woken it, but came here earlier", link->who);
    diagnostic_note(d, NOTE_EVIDENCE, "a replay shows it at the leak check%s",
                    w->has_no_waker ? "; no goroutine ever tried to wake it" : "");
    diagnostic_add_pause(d, x->verdict);
}

void leaked_section(struct doc *d, struct explanation *x, const struct hang *h)
{
    uint64_t total = 0;
    for (size_t i = 0; i < h->leaked.count; i++)
        total += h->leaked.item[i]->count;
    if (!total)
        return;

    doc_section(d, SECTION_WAITING);
    doc_line(d, "%" PRIu64 "%s goroutine%s of %s had not ended:", total, h->deadlock.kind ? " more" : "",
             text_plural(total), h->process->node);
    waiter_list_rows(d, x, h, &h->leaked, WAITERS_SHOWN);
}

const struct describer leak_describer = {
    .screen = leak_screen,
};
