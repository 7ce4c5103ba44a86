#include "checks/gaps.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

static const struct {
    const char *id;
    enum gap_effect effect;
    const char *prefix;
} kinds[GAP_KINDS] = {
#define GAP(name, id, effect, prefix) {id, effect, prefix},
#include "checks/gaps.def"
#undef GAP
};

const char *gap_id(const struct gap *gap)
{
    return kinds[gap->kind].id;
}

enum gap_effect gap_effect(const struct gap *gap)
{
    return kinds[gap->kind].effect;
}

static bool explains_missing_nodes(enum gap_kind kind)
{
    return kind > GAP_NO_RAFT && kind <= GAP_STATE_LINES;
}

void gaps_add(struct gaps *all, enum gap_kind kind, size_t cluster, const char *reason)
{
    assert(kind < GAP_KINDS);
    char *text = xasprintf("%s%s", kinds[kind].prefix, reason); /* The reason may be that of a gap in the list. */
    if (explains_missing_nodes(kind))
        gaps_remove(all, GAP_NO_RAFT);

    size_t at = all->count;
    while (at && all->item[at - 1].kind > kind)
        at--;
    all->item = array_resize(all->item, all->count + 1, sizeof *all->item);
    memmove(&all->item[at + 1], &all->item[at], (all->count - at) * sizeof *all->item);
    all->item[at] = (struct gap){kind, cluster, text, text + strlen(kinds[kind].prefix)};
    all->count++;
}

void gaps_remove(struct gaps *all, enum gap_kind kind)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (all->item[i].kind == kind)
            free(all->item[i].text);
        else
            all->item[kept++] = all->item[i];
    }
    all->count = kept;
}

void gaps_fini(struct gaps *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->item[i].text);
    free(all->item);
    *all = (struct gaps){0};
}

const struct gap *gaps_find(const struct gaps *all, enum gap_kind kind)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->item[i].kind == kind)
            return &all->item[i];
    }
    return NULL;
}

const struct gap *gaps_find_effect(const struct gaps *all, enum gap_effect least)
{
    for (size_t i = 0; i < all->count; i++) {
        if (gap_effect(&all->item[i]) >= least)
            return &all->item[i];
    }
    return NULL;
}

size_t gaps_count_effect(const struct gaps *all, enum gap_effect least)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++)
        count += gap_effect(&all->item[i]) >= least;
    return count;
}
