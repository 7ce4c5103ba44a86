/* Finds the words of memory that a thread has changed since a snapshot.
 *
 * The rounds of a long loop may differ only in a counter that changes once a second. Nobody can wait that long to see
 * which word it is, but a snapshot from the start of the computation shows it at once. Only changed words are listed,
 * because other memory may differ in a replay: it holds masked secrets, and the paths of libraries. */
#include "shim/preempt.h"

#include <sys/mman.h>

#define CHANGES_BASE 0x7eb480000000ul
#define PAGES_MOST 8192         /* take about 20 ms to copy */
#define MAPPING_END (8ul << 20) /* If not all pages fit: counters are rarely in the middle of a large mapping. */

static struct snapshot {
    uint32_t pages, changed_pages;
    uint32_t compared; /* The pages before this one have lower addresses than the page in hand. */
    size_t end_bytes;  /* for pages_each */
    bool is_complete;
    const uint64_t *at[PAGES_MOST];
    struct changed_page changed[PAGES_MOST];
    _Alignas(PAGE_BYTES) uint64_t copy[PAGES_MOST + 1][PAGE_WORDS]; /* The last page stays zero. */
} *snapshot;

static bool page_count(const uint64_t *page)
{
    (void)page;
    return ++snapshot->pages < PAGES_MOST;
}

static bool page_copy(const uint64_t *page)
{
    snapshot->at[snapshot->pages] = page;
    memcpy(snapshot->copy[snapshot->pages], page, PAGE_BYTES);
    return ++snapshot->pages < PAGES_MOST;
}

bool changes_begin(void)
{
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE;
    changes_end();
    if (RAW(SYS_mmap, CHANGES_BASE, sizeof *snapshot, PROT_READ | PROT_WRITE, flags, -1, 0) != (long)CHANGES_BASE)
        return false;

    snapshot = (struct snapshot *)CHANGES_BASE;
    pages_each(MAPPING_END_MOST, page_count);
    snapshot->end_bytes = snapshot->pages < PAGES_MOST ? MAPPING_END_MOST : MAPPING_END;
    snapshot->pages = 0;
    snapshot->is_complete = pages_each(snapshot->end_bytes, page_copy);
    return true;
}

bool changes_cover_all(void)
{
    return snapshot && snapshot->is_complete;
}

/* A page that was not resident held zeros. NULL: the snapshot ended before this page. */
static const uint64_t *copy_of(const uint64_t *page)
{
    while (snapshot->compared < snapshot->pages && snapshot->at[snapshot->compared] < page)
        snapshot->compared++;
    if (snapshot->compared == PAGES_MOST)
        return NULL;
    return snapshot->copy[snapshot->at[snapshot->compared] == page ? snapshot->compared : PAGES_MOST];
}

static bool is_same_page(const uint64_t *a, const uint64_t *b)
{
    uint64_t difference = 0;
    for (size_t i = 0; i < PAGE_WORDS; i++)
        difference |= a[i] ^ b[i];
    return !difference;
}

static bool page_compare(const uint64_t *page)
{
    const uint64_t *copy = copy_of(page);
    if (!copy)
        return false;
    if (is_same_page(page, copy))
        return true;

    const bool has_exceptions = memory_may_differ((uintptr_t)page, PAGE_BYTES);
    struct changed_page *c = &snapshot->changed[snapshot->changed_pages++];
    *c = (struct changed_page){.address = (uintptr_t)page};
    for (size_t i = 0; i < PAGE_WORDS; i++) {
        if (page[i] == copy[i] || (has_exceptions && memory_may_differ((uintptr_t)&page[i], sizeof *page)))
            continue;
        c->is_changed[i / 8] |= (uint8_t)(1u << i % 8);
    }
    return snapshot->changed_pages < PAGES_MOST;
}

bool changes_list(const struct changed_page **page, uint32_t *pages)
{
    *page = NULL;
    *pages = 0;
    if (!snapshot)
        return false;

    snapshot->compared = 0;
    snapshot->changed_pages = 0;
    const bool has_compared_all = pages_each(snapshot->end_bytes, page_compare);
    *page = snapshot->changed;
    *pages = snapshot->changed_pages;
    return snapshot->is_complete && has_compared_all;
}

void changes_end(void)
{
    if (snapshot)
        RAW(SYS_munmap, snapshot, sizeof *snapshot);
    snapshot = NULL;
}
