#include "printed/generations.h"

#include <assert.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/search.h"

/* One node that starts empty has lost its state. */
#define LOSSES_LEAST 2

struct progress {
    uint64_t term;
    int64_t commit, snapshot;
    size_t entries;
};

struct printer {
    struct progress first, latest;
    uint64_t first_line, line; /* the numbers of its first and its latest line */
};

struct printing_process {
    struct map printers; /* by id */
    uint64_t *beginning; /* the first line of each generation but the first */
    size_t beginnings;

    /* A generation may have begun. That is certain when the next one may begin, or when the run ends. */
    uint64_t open_line;
    size_t losses;     /* since then; 0: none is open */
    bool is_announced; /* A runner has shown its beginning. */

    uint32_t test;
    bool has_progress;  /* A node has printed another state than its first. */
    uint64_t newcomers; /* 1 + the line from which only new nodes have printed; 0: another node has printed since */
};

static struct progress progress_of(const struct state_line *line)
{
    return (struct progress){line->term, line->commit, line->snapshot, line->entries};
}

static bool has_lost(const struct printer *p, const struct progress *now)
{
    return now->term < p->latest.term || now->commit < p->latest.commit;
}

/* A program that prints nothing in term 0 may print its first line in any term. */
static bool is_like_first(const struct printer *p, const struct progress *now)
{
    const bool has_first_term = now->term <= p->first.term || (p->first.term && now->term < p->latest.term);
    const bool has_first_log = now->entries <= p->first.entries && now->snapshot <= p->first.snapshot;
    return has_first_term && has_first_log && now->commit <= p->first.commit;
}

static void generation_open(struct printing_process *own, uint64_t line)
{
    if (own->losses >= LOSSES_LEAST)
        *ARRAY_ADD(own->beginning, own->beginnings) = own->open_line;
    own->open_line = line;
    own->losses = 1;
    own->is_announced = false;
}

static struct printing_process *process_get(struct generations *all, uint32_t process)
{
    struct printing_process *own = map_get(&all->processes, process);
    if (!own) {
        own = xcalloc(1, sizeof *own);
        map_put(&all->processes, process, own);
    }
    return own;
}

void generations_see_test(struct generations *all, uint32_t process, uint32_t test)
{
    struct printing_process *own = process_get(all, process);
    assert(test);
    if (own->test && own->test != test) {
        generation_open(own, all->lines);
        own->losses = LOSSES_LEAST;
        own->is_announced = true;
    }
    own->test = test;
}

void generations_see(struct generations *all, uint32_t process, const struct state_line *line)
{
    const uint64_t number = all->lines++;
    struct printing_process *own = process_get(all, process);
    struct progress now = progress_of(line);
    struct printer *p = map_get(&own->printers, map_text_key(line->id));
    if (!p) {
        map_put(&own->printers, map_text_key(line->id),
                xmemdup(&(struct printer){now, now, number, number}, sizeof *p));
        if (!own->newcomers && own->has_progress)
            own->newcomers = number + 1;
        return;
    }
    now.term = line->has[STATE_TERM] ? now.term : p->latest.term;
    now.commit = line->has[STATE_COMMIT] ? now.commit : p->latest.commit;

    const bool is_first_since = own->losses && p->line < own->open_line;
    const bool goes_on = !is_like_first(p, &now) && !(own->is_announced && has_lost(p, &now));
    if (is_first_since && goes_on)
        own->losses = 0;
    else if (is_first_since)
        own->losses += has_lost(p, &now);
    else if (has_lost(p, &now) && is_like_first(p, &now))
        generation_open(own, own->newcomers ? own->newcomers - 1 : number); /* The next test may have more nodes. */
    own->has_progress |= !is_like_first(p, &now);
    if (p->first_line + 1 < own->newcomers || !is_like_first(p, &now))
        own->newcomers = 0;
    p->latest = now;
    p->line = number;
}

uint32_t generations_find(const struct generations *all, uint32_t process, uint64_t line)
{
    const struct printing_process *own = map_get(&all->processes, process);
    const bool has_last = own && own->losses >= LOSSES_LEAST;
    if (!own || (!own->beginnings && !has_last))
        return 0;
    const size_t begun = COUNT_BEFORE(i, own->beginnings, own->beginning[i] <= line);
    return (uint32_t)(1 + begun + (has_last && own->open_line <= line));
}

void generations_fini(struct generations *all)
{
    for (size_t i = 0; i < all->processes.capacity; i++) {
        struct printing_process *own = all->processes.slot[i].value;
        if (own) {
            map_free(&own->printers);
            free(own->beginning);
        }
    }
    map_free(&all->processes);
}
