#include "explain/panics.h"

#include <linux/futex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "explain/helpers.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"
#include "waits/panics.h"

#define PANICS_SHOWN 5
#define PANIC_STATUS 101 /* of a Rust program, and of its test harness */

static struct panics found_in(const struct conclusion_run *run, uint32_t process, bool may_replay)
{
    return panics_read(run->store, run->process, run->processes, process,
                       may_replay && store_has(run->store, STORE_STREAMS));
}

/* The panic of the replay that was printed like this; NULL if there is none. Tasks on one thread can panic at one line.
 */
static const struct rust_panic *match(const struct panics *found, const struct failure *f,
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

static bool is_in_test(const struct rust_panic *p, const char *test)
{
    for (size_t i = 0; i < p->frames; i++) {
        const char *path = strstr(p->frame[i].function, "::"); /* A test's name lacks its crate. */
        if (path && text_starts(path + 2, test) && strchr(":", path[2 + strlen(test)]))
            return true;
    }
    return false;
}

/* A hook that the program has set prints a panic in its own way, or not at all. The test's last panic ended it. */
static bool unprinted_choose(struct account *a, const struct conclusion_run *run, bool may_replay)
{
    const struct store_process *process = store_process_find(run->process, run->processes, a->item->process);
    const int status = process ? a->failure->endings.status[process - run->process] : -1;
    if (!*a->item->test || a->item->line || a->frames || !WIFEXITED(status) || WEXITSTATUS(status) != PANIC_STATUS)
        return false;

    struct panics found = found_in(run, process->number, may_replay);
    const struct rust_panic *p = found.count == 1 && a->failure->items == 1 ? found.item : NULL;
    for (size_t i = 0; i < found.count; i++)
        p = is_in_test(&found.item[i], a->item->test) ? &found.item[i] : p;
    if (p) {
        a->reason = *a->item;
        a->reason.line = p->line;
        text_copy(p->file, a->reason.file, sizeof a->reason.file);
        if (*p->message && text_is(a->item->message, a->item->test))
            text_copy(p->message, a->reason.message, sizeof a->reason.message);
        a->item = &a->reason;
        helpers_take(a, p->frame, p->frames);
        a->visit = (struct excerpt_visit){process->number, p->thread + 1, .event = p->event};
    }
    free(found.item);
    return found.count > 0;
}

bool panics_choose(struct account *a, const struct conclusion_run *run, bool may_replay)
{
    const struct failure_panic *first = a->item ? failure_next_panic(a->failure, a->item, NULL) : NULL;
    if (!first)
        return a->item && unprinted_choose(a, run, may_replay);

    if (first->item.panic != a->item->panic) {
        a->reason = first->item;
        text_copy(a->item->test, a->reason.test, sizeof a->reason.test);
        a->item = &a->reason;
    }
    struct panics found = found_in(run, first->item.process, may_replay);
    const struct rust_panic *p = match(&found, a->failure, first);
    if (p && !a->frames)
        helpers_take(a, p->frame, p->frames);
    if (p)
        a->visit = (struct excerpt_visit){first->item.process, p->thread + 1, .event = p->event};
    free(found.item);
    return true;
}

/* One of `printed` and `replayed` may be NULL. */
static void panic_add(struct account *a, uint32_t process, const struct failure_panic *printed,
                      const struct rust_panic *replayed)
{
    struct account_panic *p = ARRAY_ADD(a->panic, a->panics);
    *p = (struct account_panic){printed, .is_replayed = replayed, .process = process};
    if (replayed)
        p->replayed = *replayed;
}

static void printed_add(struct account *a, const struct conclusion_run *run, bool may_replay)
{
    struct panics found = found_in(run, a->item->process, may_replay);
    const struct failure_panic *first = failure_next_panic(a->failure, a->item, NULL);
    const struct failure_panic *last = panics_last(a->failure, a->item);
    for (const struct failure_panic *p = first; p; p = failure_next_panic(a->failure, a->item, p)) {
        const struct rust_panic *replayed = match(&found, a->failure, p);
        const bool is_news =
            first != last || (replayed && strcmp(p->thread, a->item->test) != 0 && strcmp(p->thread, "main") != 0);
        if (is_news && (a->panics + 1 < PANICS_SHOWN || p == last))
            panic_add(a, a->item->process, p, replayed);
    }
    free(found.item);
}

static void unprinted_add(struct account *a, const struct conclusion_run *run, uint32_t process, bool may_replay)
{
    struct panics found = found_in(run, process, may_replay);
    const size_t skipped = found.count > PANICS_SHOWN ? found.count - PANICS_SHOWN : 0;
    for (size_t i = skipped; i < found.count; i++)
        panic_add(a, process, NULL, &found.item[i]);
    free(found.item);
}

void panics_find(struct account *a, const struct conclusion *c, const struct conclusion_run *run, bool may_replay)
{
    if (a->item && a->item->panic) {
        printed_add(a, run, may_replay);
        return;
    }

    const struct hangs *all = c->verdict.hangs;
    for (size_t i = 0; all && i < all->count; i++)
        if (all->item[i].is_awaited && all->item[i].waits.is_rust)
            unprinted_add(a, run, all->item[i].process->number, may_replay);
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

bool panics_last_wait(const struct conclusion *c, const struct conclusion_run *run, const struct failure_item *item,
                      uint64_t *event, uint64_t *time)
{
    const struct failure_panic *last = panics_last(&c->failure, item);
    struct panics found = last ? found_in(run, item->process, true) : (struct panics){0};
    const struct rust_panic *p = last ? match(&found, &c->failure, last) : NULL;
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
