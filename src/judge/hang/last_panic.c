#include "hang/last_panic.h"

#include <linux/futex.h>
#include <stdlib.h>

#include "store/redact.h"
#include "trace/numbers.h"

struct panics panics_of(const struct run *run, uint32_t process, bool may_replay)
{
    return panics_read(run, process, may_replay && store_has(run->store, STORE_STREAMS));
}

/* Tasks on one thread can panic at one line. */
const struct rust_panic *panics_match(const struct panics *found, const struct failure *f,
                                      const struct failure_panic *printed)
{
    for (const struct rust_panic *p = found->item; p < found->item + found->count; p++) {
        size_t earlier = 0;
        if (!failure_panic_is(printed, p->tid, p->file, p->line))
            continue;
        for (const struct failure_panic *other = f->panic; other < printed; other++)
            earlier +=
                other->item.process == printed->item.process && failure_panic_is(other, p->tid, p->file, p->line);
        for (const struct rust_panic *same = p; same < found->item + found->count; same++)
            if (failure_panic_is(printed, same->tid, same->file, same->line) && !earlier--)
                return same;
        break;
    }
    return NULL;
}

const struct failure_panic *panics_last(const struct failure *f, const struct failure_item *item)
{
    const struct failure_panic *last = NULL;
    for (const struct failure_panic *p = NULL; item && (p = failure_next_panic(f, item, p));)
        last = p;
    return last;
}

static bool is_wait(const struct trace_event *event)
{
    const int64_t operation = event->argument[1] & FUTEX_CMD_MASK;
    if (event->call == SYS_futex)
        return operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET;
    return (event->call == SYS_epoll_wait || event->call == SYS_epoll_pwait) && event->argument[3] != 0;
}

bool panics_last_wait(const struct conclusion *c, const struct run *run, const struct failure_item *item,
                      uint64_t *event, uint64_t *time)
{
    const struct failure_panic *last = panics_last(&c->failure, item);
    struct panics found = last ? panics_of(run, item->process, true) : (struct panics){0};
    const struct rust_panic *p = last ? panics_match(&found, &c->failure, last) : NULL;
    struct stream *st = p ? stream_open(run->store, item->process, NULL) : NULL;
    struct trace_event seen;
    bool is_known = false;
    while (st && stream_next(st, &seen, NULL) == 1 && seen.sequence < p->event) {
        if (seen.thread == p->thread && is_wait(&seen)) {
            *event = seen.sequence;
            *time = p->time;
            is_known = true;
        }
    }
    stream_close(st);
    free(found.item);
    return is_known;
}
