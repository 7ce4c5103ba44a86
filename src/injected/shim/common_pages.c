/* What has changed in memory that processes share, page by page. The run's shared memory has sums of each page, block
 * by block, and when each block has changed (spool_page). Whoever gives up his turn brings them up to date; whoever
 * goes on records the blocks that are newer than what he knows. So a page that nobody has touched costs nothing,
 * however long the mapping. */
#include "shim/shim.h"

#include <fcntl.h>

#define PAGE 4096ul
#define BLOCK (PAGE / SPOOL_BLOCKS)
#define PAGES_AT_ONCE 512
#define SMALL (16 * PAGE)          /* of so few pages, each is looked at */
#define PAGE_IS_THERE (3ull << 62) /* in memory or swapped out: proc_pid_pagemap(5) */
#define PROBES 64

static uint8_t page[PAGE] LARGE; /* as it is at this moment */

uint32_t pages_clock(void)
{
    return __atomic_load_n(&stream.run->common_clock, __ATOMIC_SEQ_CST);
}

/* ---- sums ---- */

/* Never 0, which is that of a block that nobody has told of. */
static uint64_t sum_of(const uint8_t *block)
{
    uint64_t a = 1, b = 2, word[2];
    for (size_t i = 0; i < BLOCK; i += sizeof word) {
        memcpy(word, block + i, sizeof word);
        a = (a ^ word[0]) * 0x9e3779b97f4a7c15u;
        b = (b ^ word[1]) * 0xc2b2ae3d27d4eb4fu;
        a ^= a >> 32;
        b ^= b >> 32;
    }
    return (a * 31 + b) | 1;
}

/* Which object, which of those that had its place one after another, which page. */
static uint64_t key_of(uint32_t common, uint64_t number)
{
    return (uint64_t)stream.run->common[common].generation << 46 | (uint64_t)common << 36 | (number & 0xfffffffff);
}

static bool is_stale(uint64_t key)
{
    uint32_t common = key >> 36 & (SPOOL_COMMON - 1);
    return (key ^ key_of(common, 0)) >> 36;
}

/* All of a group is read once one of it has changed: pages_tell. */
static bool group_has_memory(uint32_t group)
{
    const struct spool_run *run = stream.run;
    return run->common_group[group] ||
           room_take(&run->common_page[group * SPOOL_GROUP], SPOOL_GROUP * sizeof *run->common_page);
}

/* Its place; NULL: it has none. A new one is taken with `makes`. */
static struct spool_page *page_find(uint64_t key, bool makes)
{
    struct spool_page *all = stream.run->common_page, *room = NULL;
    uint32_t first = (uint32_t)(key * 0x9e3779b97f4a7c15u >> 40);
    for (uint32_t i = 0; i < PROBES; i++) {
        struct spool_page *p = &all[(first + i) % SPOOL_PAGES];
        if (!group_has_memory((uint32_t)(p - all) / SPOOL_GROUP))
            break;
        if (p->key == key)
            return p;
        if (!room && (!p->key || is_stale(p->key)))
            room = p;
        if (!p->key)
            break;
    }
    if (!room || !makes)
        return NULL;
    memset(room, 0, sizeof *room);
    room->key = key;
    return room;
}

/* ---- telling the others ---- */

/* As it stands in `page`, its first `length` bytes. */
static void content_publish(uint32_t common, uint64_t number, size_t length, uint32_t *now)
{
    memset(page + length, 0, PAGE - length);
    struct spool_page *p = page_find(key_of(common, number), true);
    if (!p) {
        stream.run->common[common].is_lost = 1;
        return;
    }
    for (int i = 0; i < SPOOL_BLOCKS; i++) {
        uint64_t sum = sum_of(page + i * BLOCK);
        if (p->sum[i] == sum)
            continue;
        if (!*now)
            *now = __atomic_add_fetch(&stream.run->common_clock, 1, __ATOMIC_SEQ_CST);
        p->sum[i] = sum;
        p->changed[i] = p->latest = *now;
        stream.run->common_group[(p - stream.run->common_page) / SPOOL_GROUP] = *now;
    }
}

static void page_publish(const struct mapping *m, size_t at, uint32_t *now)
{
    size_t length = m->length - at < PAGE ? m->length - at : PAGE;
    if (!shim_copy(page, (const uint8_t *)m->at + at, length))
        content_publish(m->common, (m->offset + at) / PAGE, length, now);
}

/* Through another descriptor, where the program's is for writing alone. */
void pages_publish_file(uint32_t common, int fd, uint64_t from, uint64_t length)
{
    char path[40], *end = path + sizeof path;
    uint32_t now = 0;
    text_append_int(text_append(path, end, "/proc/thread-self/fd/"), end, fd);
    long own = simulated ? -1 : RAW(SYS_open, path, O_RDONLY | O_CLOEXEC, 0);
    for (uint64_t number = from / PAGE; number * PAGE < from + length; number++) {
        long n = own < 0 ? program_call(SYS_pread64, fd, (long)page, PAGE, (long)(number * PAGE))
                         : RAW(SYS_pread64, own, page, PAGE, number * PAGE);
        if (n > 0)
            content_publish(common, number, (size_t)n, &now);
    }
    if (own >= 0)
        RAW(SYS_close, own);
}

/* Pages that this process has never touched it has not written: proc_pid_pagemap(5). */
static bool own_pages_publish(const struct mapping *m, uint32_t *now)
{
    static uint64_t there[PAGES_AT_ONCE] LARGE;
    long table = RAW(SYS_open, "/proc/thread-self/pagemap", O_RDONLY | O_CLOEXEC, 0);
    if (table < 0)
        return false;
    size_t at = 0, length = (m->length + PAGE - 1) / PAGE * PAGE;
    while (at < length) {
        size_t count = (length - at) / PAGE < PAGES_AT_ONCE ? (length - at) / PAGE : PAGES_AT_ONCE;
        if (RAW(SYS_pread64, table, there, count * 8, (m->at + at) / PAGE * 8) != (long)(count * 8))
            break;
        for (size_t i = 0; i < count; i++, at += PAGE)
            if (there[i] & PAGE_IS_THERE)
                page_publish(m, at, now);
    }
    RAW(SYS_close, table);
    return at >= length;
}

/* Those that anybody has used; the others are empty, and would be made by a look at them. mincore(2). */
static void used_pages_publish(const struct mapping *m, uint32_t *now)
{
    static uint8_t used[PAGES_AT_ONCE];
    for (size_t at = 0; at < m->length;) {
        size_t left = (m->length - at + PAGE - 1) / PAGE, count = left < PAGES_AT_ONCE ? left : PAGES_AT_ONCE;
        bool is_told = !RAW(SYS_mincore, m->at + at, count * PAGE, used);
        for (size_t i = 0; i < count; i++, at += PAGE)
            if (!is_told || used[i] & 1)
                page_publish(m, at, now);
    }
}

void pages_publish(const struct mapping *m, bool all)
{
    uint32_t now = 0;
    if (all || m->length <= SMALL || !own_pages_publish(m, &now))
        used_pages_publish(m, &now);
}

/* ---- what the others told ---- */

/* A mapping that shows this page, and is behind it. */
static const struct mapping *shown_by(const struct spool_page *p, uint64_t offset)
{
    uint32_t common = p->key >> 36 & (SPOOL_COMMON - 1);
    for (unsigned i = 0; i < mapping_count; i++) {
        const struct mapping *m = &mapping_table[i];
        if (m->common == common && m->is_looked_at && m->known < p->latest && offset >= m->offset &&
            offset - m->offset < m->length)
            return m;
    }
    return NULL;
}

static void page_tell(const struct spool_page *p)
{
    uint64_t offset = (p->key & 0xfffffffff) * PAGE;
    const struct mapping *m = is_stale(p->key) ? NULL : shown_by(p, offset);
    if (!m)
        return;
    size_t at = (size_t)(offset - m->offset), length = m->length - at < PAGE ? m->length - at : PAGE;
    if (shim_copy(page, (const uint8_t *)m->at + at, length))
        return;
    for (size_t from = 0, to; from < length; from = to + BLOCK) {
        for (to = from; to < length && p->changed[to / BLOCK] > m->known;)
            to += BLOCK;
        size_t end = to < length ? to : length;
        if (end > from)
            mapped_content_note(m->object, offset + from, page + from, end - from);
    }
}

void pages_tell(uint32_t since)
{
    const struct spool_run *run = stream.run;
    for (uint32_t group = 0; group < SPOOL_PAGES / SPOOL_GROUP; group++) {
        if (run->common_group[group] <= since)
            continue;
        for (uint32_t i = 0; i < SPOOL_GROUP; i++)
            if (run->common_page[group * SPOOL_GROUP + i].latest > since)
                page_tell(&run->common_page[group * SPOOL_GROUP + i]);
    }
}
