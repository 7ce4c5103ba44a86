#include "account/panics.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "account/helpers.h"
#include "hang/hang.h"
#include "hang/last_panic.h"
#include "util/alloc.h"
#include "util/text.h"
#include "waits/panics.h"

#define PANICS_SHOWN 5
#define PANIC_STATUS 101 /* of a Rust program, and of its test harness */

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
static bool unprinted_choose(struct account *a, const struct run *run, bool may_replay)
{
    const struct store_process *process = store_process_find(run->process, run->processes, a->item->process);
    const int status = process ? a->failure->endings.status[process - run->process] : -1;
    if (!*a->item->test || a->item->line || a->frames || !WIFEXITED(status) || WEXITSTATUS(status) != PANIC_STATUS)
        return false;

    struct panics found = panics_of(run, process->number, may_replay);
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

bool panics_choose(struct account *a, const struct run *run, bool may_replay)
{
    const struct failure_panic *first = a->item ? failure_next_panic(a->failure, a->item, NULL) : NULL;
    if (!first)
        return a->item && unprinted_choose(a, run, may_replay);

    if (first->item.panic != a->item->panic) {
        a->reason = first->item;
        text_copy(a->item->test, a->reason.test, sizeof a->reason.test);
        a->item = &a->reason;
    }
    struct panics found = panics_of(run, first->item.process, may_replay);
    const struct rust_panic *p = panics_match(&found, a->failure, first);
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

static void printed_add(struct account *a, const struct run *run, bool may_replay)
{
    struct panics found = panics_of(run, a->item->process, may_replay);
    const struct failure_panic *first = failure_next_panic(a->failure, a->item, NULL);
    const struct failure_panic *last = panics_last(a->failure, a->item);
    for (const struct failure_panic *p = first; p; p = failure_next_panic(a->failure, a->item, p)) {
        const struct rust_panic *replayed = panics_match(&found, a->failure, p);
        const bool is_news =
            first != last || (replayed && strcmp(p->thread, a->item->test) != 0 && strcmp(p->thread, "main") != 0);
        if (is_news && (a->panics + 1 < PANICS_SHOWN || p == last))
            panic_add(a, a->item->process, p, replayed);
    }
    free(found.item);
}

static void unprinted_add(struct account *a, const struct run *run, uint32_t process, bool may_replay)
{
    struct panics found = panics_of(run, process, may_replay);
    const size_t skipped = found.count > PANICS_SHOWN ? found.count - PANICS_SHOWN : 0;
    for (size_t i = skipped; i < found.count; i++)
        panic_add(a, process, NULL, &found.item[i]);
    free(found.item);
}

void panics_find(struct account *a, const struct conclusion *c, const struct run *run, bool may_replay)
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
