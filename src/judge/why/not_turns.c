/* The ways of branches that lead toward a goal or away from it, in its function and in all its callers. */
#include <limits.h>
#include <stdlib.h>

#include "source/syntax.h"
#include "util/alloc.h"
#include "util/heap.h"
#include "util/text.h"
#include "why/not.h"

#define UNREACHED UINT_MAX

struct mark {
    uint32_t entered, left; /* the times of a depth-first search from the function's entry */
    uint32_t flood;         /* 1 + the head of the loop for which it was last visited */
    uint32_t repeats;       /* 1 + the block to which it leads in order to repeat a loop around the site */
    unsigned distance;
    bool leads_there, is_guard;
    bool leads_ahead; /* to the site, without repeating any loop */
    bool retries;     /* It decides between the site and another round of a loop. */
};

/* The search for one site. */
struct approach {
    const struct routine *routine;
    const struct block *block;
    struct mark *mark;
    uint32_t *queue; /* with room for all blocks */
    uint32_t site;
};

static void times_set(const struct approach *a, uint32_t entry)
{
    uint32_t time = 0;
    size_t depth = 0;
    a->mark[entry].entered = ++time;
    for (a->queue[depth++] = entry; depth;) {
        const struct block *b = &a->block[a->queue[depth - 1]];
        uint32_t i = 0;
        while (i < b->nexts && a->mark[b->next[i]].entered)
            i++;
        if (i == b->nexts) {
            a->mark[a->queue[--depth]].left = ++time;
        } else {
            a->mark[b->next[i]].entered = ++time;
            a->queue[depth++] = b->next[i];
        }
    }
}

static bool goes_back(const struct approach *a, uint32_t from, uint32_t to)
{
    return a->mark[to].entered && a->mark[from].entered >= a->mark[to].entered &&
           a->mark[from].left <= a->mark[to].left;
}

/* The next round of a loop is about another message or peer, so a way to it does not lead to the site. A loop before
 * the site is only a detour. */
static void loop_cut(const struct approach *a, uint32_t head)
{
    const struct block_entries *entries = a->routine->entries;
    size_t count = 0;
    a->mark[head].flood = head + 1;
    for (size_t i = 0; i < entries[head].count; i++) {
        struct mark *m = &a->mark[entries[head].from[i]];
        if (entries[head].from[i] != head && goes_back(a, entries[head].from[i], head)) {
            m->flood = head + 1;
            a->queue[count++] = entries[head].from[i];
        }
    }
    const size_t ends = count;
    for (size_t at = 0; at < count; at++) {
        const struct block_entries *before = &entries[a->queue[at]];
        for (size_t i = 0; i < before->count; i++) {
            if (a->mark[before->from[i]].flood != head + 1)
                a->queue[count++] = before->from[i];
            a->mark[before->from[i]].flood = head + 1;
        }
    }
    for (size_t i = 0; i < ends && a->mark[a->site].flood == head + 1; i++)
        a->mark[a->queue[i]].repeats = head + 1;
}

/* Sets `leads_ahead`, for the ways that avoid one block. */
static void ahead_mark(const struct approach *a, uint32_t avoided)
{
    size_t count = 0;
    for (uint32_t b = 0; b < a->routine->blocks.count; b++)
        a->mark[b].leads_ahead = b == a->site;
    for (a->queue[count++] = a->site; count;) {
        const uint32_t to = a->queue[--count];
        for (size_t i = 0; i < a->routine->entries[to].count; i++) {
            const uint32_t from = a->routine->entries[to].from[i];
            if (from == avoided || a->mark[from].leads_ahead || goes_back(a, from, to))
                continue;
            a->mark[from].leads_ahead = true;
            a->queue[count++] = from;
        }
    }
}

static bool way_leads_ahead(const struct approach *a, uint32_t from, uint32_t to)
{
    return a->mark[to].leads_ahead && !goes_back(a, from, to);
}

/* Whether the source shows that the branch is a choice, or the condition for which a loop waits. The line is that of
 * its comparison. */
static bool is_choice(struct code *code, const struct approach *a, uint32_t b)
{
    const struct code_line *line;
    const uint32_t test = a->block[b].last - (a->block[b].last > a->block[b].first);
    for (size_t i = 0, count = code_lines_at(code, a->routine->insn[test].pc, &line); i < count; i++) {
        const char *text = code_text(code, &line[i]);
        if (syntax_is_loop(text))
            return !syntax_is_iteration(text);
        if (syntax_is_condition(text) || text_starts(text, "case "))
            return true;
    }
    return false;
}

/* A site before a `break` or a `return` is outside its loop. Its guards are the choices that all ways to it pass. */
static void retries_mark(struct code *code, const struct approach *a, uint32_t entry)
{
    ahead_mark(a, BLOCK_NONE);
    for (uint32_t b = 0; b < a->routine->blocks.count; b++) {
        bool has_other_way = false;
        for (uint32_t i = 0; i < a->block[b].nexts; i++)
            has_other_way |= !way_leads_ahead(a, b, a->block[b].next[i]);
        if (b == a->site || !a->mark[b].leads_ahead || !has_other_way || !is_choice(code, a, b))
            continue;
        ahead_mark(a, b);
        a->mark[b].retries = !a->mark[entry].leads_ahead;
        ahead_mark(a, BLOCK_NONE);
    }
}

static bool way_leads_there(const struct approach *a, uint32_t from, uint32_t to)
{
    return a->mark[to].leads_there && a->mark[from].repeats != to + 1 &&
           (!a->mark[from].retries || way_leads_ahead(a, from, to));
}

/* Puts the blocks that lead to the site into the queue, and returns their number. */
static size_t ways_list(const struct approach *a)
{
    size_t count = 0;
    a->mark[a->site].leads_there = true;
    a->queue[count++] = a->site;
    for (size_t at = 0; at < count; at++) {
        const struct block_entries *before = &a->routine->entries[a->queue[at]];
        for (size_t i = 0; i < before->count; i++) {
            struct mark *m = &a->mark[before->from[i]];
            if (m->leads_there || !way_leads_there(a, before->from[i], a->queue[at]))
                continue;
            m->leads_there = true;
            m->distance = UNREACHED;
            a->queue[count++] = before->from[i];
        }
    }
    return count;
}

/* A block's distance counts the guards after it. A check that can only panic is no guard. */
static void distances_set(const struct approach *a, size_t count)
{
    for (size_t at = 1; at < count; at++) {
        const struct block *b = &a->block[a->queue[at]];
        for (uint32_t i = 0; i < b->nexts; i++)
            a->mark[a->queue[at]].is_guard |=
                !way_leads_there(a, a->queue[at], b->next[i]) && !a->block[b->next[i]].is_doomed;
    }
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (size_t at = 1; at < count; at++) {
            const uint32_t b = a->queue[at];
            for (uint32_t i = 0; i < a->block[b].nexts; i++) {
                const struct mark *next = &a->mark[a->block[b].next[i]];
                if (!way_leads_there(a, b, a->block[b].next[i]) ||
                    (uint64_t)next->distance + next->is_guard >= a->mark[b].distance)
                    continue;
                a->mark[b].distance = next->distance + next->is_guard;
                has_changed = true;
            }
        }
    }
}

static void turn_keep(struct map *turns, uint64_t key, const struct turn *t)
{
    struct turn *known = map_get(turns, key);
    if (!known)
        map_put(turns, key, xmemdup(t, sizeof *t));
    else if (t->distance < known->distance)
        *known = *t;
}

static void branch_keep(const struct approach *a, uint32_t b, struct turn t, struct turns *out)
{
    const struct block *block = &a->block[b];
    t.distance += a->mark[b].distance;

    for (uint32_t i = 0; i < block->nexts; i++) {
        const struct insn *insn = a->routine->insn;
        const uint64_t key = map_pair_key(insn[block->last].pc, insn[a->block[block->next[i]].first].pc);
        t.retries = a->mark[b].retries && a->mark[block->next[i]].leads_there;
        if (!way_leads_there(a, b, block->next[i]))
            turn_keep(&out->away, key, &t);
        else if (a->mark[b].is_guard)
            turn_keep(&out->toward, key, &t);
    }
}

/* Returns the distance from the function's entry, or UNREACHED. */
static unsigned site_approach(const struct routines *all, struct routine *r, const struct turn *t, struct turns *out)
{
    const uint32_t entry = routine_block_at(all, r, r->function->from);
    struct approach a = {r, r->blocks.block, .site = routine_block_at(all, r, t->site)};
    a.mark = xcalloc(r->blocks.count, sizeof *a.mark);
    a.queue = xcalloc(r->blocks.count, sizeof *a.queue);
    times_set(&a, entry);
    for (uint32_t b = 0; b < r->blocks.count; b++)
        loop_cut(&a, b);
    retries_mark(all->code, &a, entry);

    const size_t count = ways_list(&a);
    distances_set(&a, count);
    for (size_t at = 1; at < count; at++)
        branch_keep(&a, a.queue[at], *t, out);
    const struct mark start = a.mark[entry];
    free(a.mark);
    free(a.queue);
    return start.leads_there ? t->distance + start.distance + start.is_guard : UNREACHED;
}

static bool is_nearer(const void *a, const void *b)
{
    const struct turn *x = a, *y = b;
    return x->distance != y->distance ? x->distance < y->distance : x->goal < y->goal;
}

struct sites_left {
    struct turn *heap;
    size_t count, room;
};

static void site_push(struct sites_left *left, struct turn t)
{
    ARRAY_GROW(left->heap, left->count + 1, left->room);
    heap_push(left->heap, &left->count, sizeof t, &t, is_nearer);
}

void turns_find(struct omission *o, struct turns *out)
{
    struct sites_left left = {0};
    struct map done = {0};
    *out = (struct turns){0};
    for (size_t i = 0; i < o->goals; i++)
        site_push(&left, (struct turn){o->goal[i].pc, &o->goal[i], .distance = o->goal[i].distance});
    while (left.count) {
        struct turn t;
        heap_pop(left.heap, &left.count, sizeof t, &t, is_nearer);
        struct routine *r = routine_at(o->routines, t.site);
        if (!r || map_get(&done, t.site))
            continue;

        map_put(&done, t.site, r);
        *ARRAY_ADD(out->site, out->sites) = t;
        const unsigned distance = site_approach(o->routines, r, &t, out);
        /* A wrapper that runs any function as a task has callers that mean other functions. */
        const struct insn *call = &r->insn[routine_insn_at(r, t.site)];
        const bool is_wrapper = r->starts_task && call->kind == INSN_CALL && !call->target && t.site != t.goal->pc;
        for (size_t i = 0; i < r->callers && distance != UNREACHED && !is_wrapper; i++)
            site_push(&left, (struct turn){r->caller[i], t.goal, distance, .callee = out->sites});
    }
    free(left.heap);
    map_fini(&done);
}
