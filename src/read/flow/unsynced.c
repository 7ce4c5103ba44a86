#include "flow/unsynced.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"

#define PAGE UINT64_C(4096)
#define WRITES_MOST                                                                                                    \
    1024 /* Nobody syncs a log for people. A write that is forgotten counts as covered by the next sync. */

static void list_add(struct unsynced_list *l, struct unsynced_write w)
{
    assert(w.from < w.to);
    ARRAY_GROW(l->write, l->count + 1, l->capacity);
    l->write[l->count++] = w;
}

static void list_limit(struct unsynced_list *l)
{
    if (l->count <= WRITES_MOST)
        return;
    memmove(l->write, l->write + l->count - WRITES_MOST / 2, WRITES_MOST / 2 * sizeof *l->write);
    l->count = WRITES_MOST / 2;
}

/* Takes the range out of each write. The parts go to `taken`, unless that is NULL. */
static void list_cut(struct unsynced_list *l, struct unsynced_write range, struct unsynced_list *taken)
{
    for (size_t i = l->count; i-- > 0;) {
        const struct unsynced_write w = l->write[i];
        if (w.to <= range.from || w.from >= range.to)
            continue;

        l->write[i] = l->write[--l->count];
        if (w.from < range.from)
            list_add(l, (struct unsynced_write){w.number, w.from, range.from});
        if (w.to > range.to)
            list_add(l, (struct unsynced_write){w.number, range.to, w.to});
        if (taken)
            list_add(taken, (struct unsynced_write){w.number, MAX(w.from, range.from), MIN(w.to, range.to)});
    }
}

static struct unsynced_write pages_of(struct unsynced_write w)
{
    return (struct unsynced_write){.from = w.from - w.from % PAGE, .to = roundup(w.to, PAGE)};
}

void unsynced_fini(struct unsynced_writes *u)
{
    free(u->dirty.write);
    free(u->lost.write);
    *u = (struct unsynced_writes){0};
}

void unsynced_see_write(struct unsynced_writes *u, struct unsynced_write w, bool is_durable)
{
    if (w.from >= w.to || w.to > UINT64_MAX - PAGE) /* The offset in a damaged run may be anything. */
        return;
    list_cut(&u->lost, pages_of(w), is_durable ? NULL : &u->dirty);
    if (!is_durable)
        list_add(&u->dirty, w);
    list_limit(&u->dirty);
}

void unsynced_see_resize(struct unsynced_writes *u, uint64_t size)
{
    const struct unsynced_write rest = {.from = size, .to = UINT64_MAX};
    list_cut(&u->dirty, rest, NULL);
    list_cut(&u->lost, rest, NULL);
    if (size % PAGE) /* ext4 clears the rest of the last page, which makes it dirty. */
        list_cut(&u->lost, (struct unsynced_write){.from = size - size % PAGE, .to = size}, &u->dirty);
}

void unsynced_see_sync(struct unsynced_writes *u, uint64_t number, bool has_failed)
{
    size_t kept = 0;
    for (size_t i = 0; i < u->dirty.count; i++) {
        if (u->dirty.write[i].number > number)
            u->dirty.write[kept++] = u->dirty.write[i];
        else if (has_failed)
            list_add(&u->lost, u->dirty.write[i]);
    }
    u->dirty.count = kept;

    /* The writes that came during a failed sync have made their pages dirty again. */
    for (size_t i = 0; has_failed && i < kept; i++)
        list_cut(&u->lost, pages_of(u->dirty.write[i]), &u->dirty);
    list_limit(&u->lost);
}

bool unsynced_write_is_lost(const struct unsynced_writes *u, uint64_t number)
{
    for (size_t i = 0; u && i < u->lost.count; i++) {
        if (u->lost.write[i].number == number)
            return true;
    }
    return false;
}

bool unsynced_range_is_lost(const struct unsynced_writes *u, uint64_t from, uint64_t to)
{
    for (size_t i = 0; u && i < u->lost.count; i++) {
        if (u->lost.write[i].from < to && from < u->lost.write[i].to)
            return true;
    }
    return false;
}

uint64_t unsynced_lost_bytes(const struct unsynced_writes *u, uint64_t after)
{
    uint64_t sum = 0;
    for (size_t i = 0; u && i < u->lost.count; i++) {
        if (u->lost.write[i].number > after)
            sum += u->lost.write[i].to - u->lost.write[i].from;
    }
    return sum;
}
