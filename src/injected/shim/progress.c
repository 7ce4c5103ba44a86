/* Finds the words of memory that tell two visits with equal registers apart: see anchor_search.c. Checksums of all
 * resident pages show which pages change, and samples of those pages show which words change. This reads all of the
 * process's writable memory twice, so it must stay rare. */
#include "shim/preempt.h"

#include <sys/mman.h>

#define PROGRESS_BASE 0x7eb400000000ul
#define PAGES_MOST (1u << 22)
#define PAGES_QUICK 4096 /* take a few ms. Programs have their globals at the lowest addresses. */
#define CHANGING_MOST 128

struct page {
    const uint64_t *at;
    uint64_t sum; /* after progress_find_pages: 1 if the page changed, else 0 */
};

struct changing_page {
    const uint64_t *at;
    uint64_t last[PAGE_WORDS];
    uint8_t ups[PAGE_WORDS], downs[PAGE_WORDS];
    unsigned chosen;
};

static struct table {
    uint32_t pages, pages_most, changing_pages;
    bool has_read_all;
    struct changing_page changing[CHANGING_MOST];
    struct page page[PAGES_MOST + 2]; /* from 1 on, so that each has two neighbours */
} *table;

static bool page_add(const uint64_t *at)
{
    table->page[++table->pages] = (struct page){at, page_digest(at)};
    return table->pages < table->pages_most;
}

bool progress_begin(bool is_thorough)
{
    progress_end();
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE;
    if (RAW(SYS_mmap, PROGRESS_BASE, sizeof *table, PROT_READ | PROT_WRITE, flags, -1, 0) != (long)PROGRESS_BASE)
        return false;

    table = (struct table *)PROGRESS_BASE;
    table->pages_most = is_thorough ? PAGES_MOST : PAGES_QUICK;
    table->has_read_all = pages_each(MAPPING_END_MOST, page_add);
    if (!table->pages) /* /proc is out of reach. */
        progress_end();
    return table;
}

bool progress_has_read_all(void)
{
    return table->has_read_all;
}

static void changing_add(bool are_inner)
{
    for (const struct page *p = table->page + 1; p <= table->page + table->pages; p++) {
        const bool is_inner = p[-1].sum && p[1].sum;
        if (!p->sum || is_inner != are_inner || table->changing_pages == CHANGING_MOST)
            continue;
        struct changing_page *c = &table->changing[table->changing_pages++];
        c->at = p->at;
        memcpy(c->last, p->at, PAGE_BYTES);
    }
}

/* The inner pages of a large array come last, since counters are rarely there. */
void progress_find_pages(void)
{
    for (struct page *p = table->page + 1; p <= table->page + table->pages; p++)
        p->sum = p->sum != page_digest(p->at);
    changing_add(false);
    changing_add(true);
}

void progress_sample(void)
{
    for (struct changing_page *c = table->changing; c < table->changing + table->changing_pages; c++) {
        for (size_t i = 0; i < PAGE_WORDS; i++) {
            c->ups[i] += c->at[i] > c->last[i];
            c->downs[i] += c->at[i] < c->last[i];
            c->last[i] = c->at[i];
        }
    }
}

/* A word that moves in one direction is best, since its values do not recur. The words should be on different pages. */
static unsigned score(const struct changing_page *c, size_t word)
{
    const unsigned changes = c->ups[word] + c->downs[word];
    const unsigned weight = c->ups[word] && c->downs[word] ? 64 : 3 * 64;
    return changes * weight / (2 + c->chosen);
}

/* 0: no word is left. */
static uintptr_t best_take(bool must_be_monotonic)
{
    struct changing_page *page = NULL;
    size_t word = 0;
    unsigned best = 0;
    for (struct changing_page *c = table->changing; c < table->changing + table->changing_pages; c++) {
        for (size_t i = 0; i < PAGE_WORDS; i++) {
            const bool is_excluded = !(c->ups[i] | c->downs[i]) || (must_be_monotonic && c->ups[i] && c->downs[i]);
            if (is_excluded || score(c, i) <= best)
                continue;
            best = score(c, i);
            page = c;
            word = i;
        }
    }
    if (!page)
        return 0;

    page->ups[word] = 0;
    page->downs[word] = 0;
    page->chosen++;
    return (uintptr_t)&page->at[word];
}

/* Half of the places are kept for monotonic words, or busy words would displace a slow counter of rounds. */
unsigned progress_choose(uint64_t address[ANCHOR_WORDS])
{
    unsigned count = 0;
    for (unsigned i = 0; i < ANCHOR_WORDS; i++) {
        const uintptr_t word = best_take(i % 2);
        if (word)
            address[count++] = word;
    }
    return count;
}

void progress_end(void)
{
    if (table)
        RAW(SYS_munmap, table, sizeof *table);
    table = NULL;
}
