/* Lists the resident pages of the program's writable memory. mincore(2). */
#include "shim/preempt.h"

#include <sys/mman.h>

#include "shim/door.h"

#define PAGES_AT_ONCE 1024

struct walk {
    size_t end_bytes;
    bool (*take)(const uint64_t *page);
    bool omits_code;
    size_t taken;
    bool is_over;
    bool has_skipped;
};

static bool is_of_program(uintptr_t at)
{
    return !loader_owns(at) && !detour_has(at);
}

/* That code is writable while it has the jump. */
static bool has_site(uintptr_t page)
{
    return detour && detour->site - page < PAGE_BYTES;
}

/* A mapped file may end before its mapping does. */
static void page_offer(struct walk *w, uintptr_t at)
{
    uint64_t word;
    if (!is_of_program(at) || has_site(at) || shim_copy(&word, (void *)at, sizeof word))
        return;
    w->is_over = !w->take((const uint64_t *)at);
    w->taken++;
}

static void range_walk(struct walk *w, uintptr_t from, uintptr_t to)
{
    uint8_t resident[PAGES_AT_ONCE];
    for (uintptr_t at = from; at < to && !w->is_over; at += PAGES_AT_ONCE * PAGE_BYTES) {
        const size_t left = (to - at) / PAGE_BYTES;
        const size_t count = left < PAGES_AT_ONCE ? left : PAGES_AT_ONCE;
        if (RAW(SYS_mincore, at, count * PAGE_BYTES, resident)) {
            w->has_skipped = true;
            return;
        }
        for (size_t i = 0; i < count && !w->is_over; i++)
            if (resident[i] & 1)
                page_offer(w, at + i * PAGE_BYTES);
    }
}

/* The kernel writes to the ring of io_setup(2) at any moment. */
static void mapping_walk(const struct map_line *m, void *context)
{
    struct walk *w = context;
    const bool is_writable = (m->protection & (PROT_READ | PROT_WRITE)) == (PROT_READ | PROT_WRITE);
    const bool is_code = w->omits_code && m->protection & PROT_EXEC && m->inode && !m->is_shared;
    const bool is_first_stack = loader_first_stack - m->from < m->to - m->from;
    if (!is_writable || is_code || is_first_stack || !is_of_program(m->from) || text_starts(m->name, "/[aio]"))
        return;

    if (m->to - m->from <= 2 * w->end_bytes) {
        range_walk(w, m->from, m->to);
        return;
    }
    range_walk(w, m->from, m->from + w->end_bytes);
    range_walk(w, m->to - w->end_bytes, m->to);
    w->has_skipped = true;
}

static bool pages_walk(struct walk w)
{
    maps_each(mapping_walk, &w);
    return w.taken && !w.is_over && !w.has_skipped; /* No page is found if /proc is out of reach. */
}

bool pages_each(size_t end_bytes, bool (*take)(const uint64_t *page))
{
    return pages_walk((struct walk){.end_bytes = end_bytes, .take = take});
}

bool pages_each_but_code(bool (*take)(const uint64_t *page))
{
    return pages_walk((struct walk){.end_bytes = MAPPING_END_MOST, .take = take, .omits_code = true});
}

uint64_t page_digest(const uint64_t *word)
{
    uint64_t lane[4] = {0};
    for (size_t i = 0; i < PAGE_WORDS; i += 4) {
        lane[0] = digest_add(lane[0], word[i]);
        lane[1] = digest_add(lane[1], word[i + 1]);
        lane[2] = digest_add(lane[2], word[i + 2]);
        lane[3] = digest_add(lane[3], word[i + 3]);
    }
    return digest_add(digest_add(digest_add(digest_add(0, lane[0]), lane[1]), lane[2]), lane[3]);
}

bool memory_may_differ(uintptr_t from, size_t bytes)
{
    if (loader_has_signal_frame(from, bytes) || (from < loader_strings_end && from + bytes > loader_strings))
        return true;
    for (const struct thread *t = loader_thread_after(NULL); t; t = loader_thread_after(t))
        if (t != &self && t->call && outputs_may_cover(t->call, from, bytes))
            return true;
    return false;
}
