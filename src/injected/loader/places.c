/* Which addresses the program gets: where it leaves the choice to the kernel, the choice is made here, and is the same
 * each time. What is free in the ranges of the address plan is kept as a list of gaps. mmap(2), mremap(2), brk(2). */
#include "loader/loader.h"

#include <sys/mman.h>

#define HUGE_PAGE (2ul << 20)
#define GAPS_MOST 16384

static struct gap {
    uintptr_t from, to;
} gaps[GAPS_MOST] LARGE; /* in ascending order */
static int gap_count;    /* 0: nothing was placed yet */
static uintptr_t break_now = BREAK_BEGIN;

/* Not where they are declared: their place in the file would be as long as in memory, and each run carries the file. */
static void gaps_begin(void)
{
    static const struct gap plan[] = {
        {LOW_BEGIN, LOW_END}, {HUGE_BEGIN, HUGE_END}, {IMAGES_BEGIN, IMAGES_END}, {ARENA_BEGIN, ARENA_END}};
    memcpy(gaps, plan, sizeof plan);
    gap_count = sizeof plan / sizeof *plan;
}

static void gap_insert(int at, uintptr_t from, uintptr_t to)
{
    if (gap_count == GAPS_MOST)
        return; /* these addresses are not used again */
    memmove(&gaps[at + 1], &gaps[at], (size_t)(gap_count++ - at) * sizeof *gaps);
    gaps[at] = (struct gap){from, to};
}

static void gap_remove(int at)
{
    memmove(&gaps[at], &gaps[at + 1], (size_t)(--gap_count - at) * sizeof *gaps);
}

/* The first gap that ends behind `from`. */
static int gap_behind(uintptr_t from)
{
    int low = 0, high = gap_count;
    while (low < high) {
        int middle = (low + high) / 2;
        if (gaps[middle].to <= from)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Something is there now. */
static void take(uintptr_t from, uintptr_t to)
{
    int i = gap_behind(from);
    while (i < gap_count && gaps[i].from < to) {
        struct gap g = gaps[i];
        if (from <= g.from && g.to <= to) {
            gap_remove(i);
            continue;
        }
        if (from <= g.from) {
            gaps[i].from = to;
        } else {
            gaps[i].to = from;
            if (to < g.to)
                gap_insert(i + 1, to, g.to);
        }
        i++;
    }
}

static bool is_planned(uintptr_t from, uintptr_t to)
{
    static const struct gap range[] = {
        {LOW_BEGIN, LOW_END}, {HUGE_BEGIN, HUGE_END}, {IMAGES_BEGIN, IMAGES_END}, {ARENA_BEGIN, ARENA_END}};
    for (size_t i = 0; i < sizeof range / sizeof *range; i++)
        if (from >= range[i].from && to <= range[i].to)
            return true;
    return false;
}

/* Nothing is there any more. */
static void give(uintptr_t from, uintptr_t to)
{
    if (!is_planned(from, to))
        return;
    take(from, to);
    int i = gap_behind(from);
    bool joins_before = i > 0 && gaps[i - 1].to == from && is_planned(gaps[i - 1].from, to);
    bool joins_behind = i < gap_count && gaps[i].from == to && is_planned(from, gaps[i].to);
    if (joins_before && joins_behind) {
        gaps[i - 1].to = gaps[i].to;
        gap_remove(i);
    } else if (joins_before) {
        gaps[i - 1].to = to;
    } else if (joins_behind) {
        gaps[i].from = from;
    } else {
        gap_insert(i, from, to);
    }
}

/* The highest place between `low` and `high`, as the kernel does it. Large mappings begin where a huge page can. 0:
 * there is none. */
static uintptr_t choose(size_t size, uintptr_t low, uintptr_t high)
{
    uintptr_t align = size >= HUGE_PAGE ? HUGE_PAGE : PAGE;
    for (int i = gap_count; i-- > 0 && gaps[i].to > low;) {
        if (gaps[i].from < low || gaps[i].to > high || gaps[i].to - gaps[i].from < size)
            continue;
        uintptr_t at = down(gaps[i].to - size, align);
        if (at < gaps[i].from)
            continue;
        take(at, at + size);
        return at;
    }
    return 0;
}

static uintptr_t choose_for(size_t size, int flags)
{
    bool is_image = !(flags & MAP_ANONYMOUS) && (flags & MAP_TYPE) == MAP_PRIVATE;
    uintptr_t at = 0;
    if (flags & MAP_32BIT)
        return choose(size, LOW_BEGIN, LOW_END);
    if (is_image)
        at = choose(size, IMAGES_BEGIN, IMAGES_END);
    if (!at)
        at = choose(size, ARENA_BEGIN, ARENA_END);
    return at ? at : choose(size, HUGE_BEGIN, HUGE_END);
}

/* ---- the calls ---- */

/* Where the program says it wants to be; -EEXIST: there is somebody. */
static long map_there(const long a[6], size_t size)
{
    bool must = a[3] & (MAP_FIXED | MAP_FIXED_NOREPLACE);
    if (!must && (!a[0] || !size))
        return -EEXIST;
    const bool is_library = a[3] & MAP_DENYWRITE; /* ld.so says so */
    const int populate = is_library && a[2] & PROT_WRITE && size <= DATA_AT_ONCE ? MAP_POPULATE : 0;
    long result = RAW(SYS_mmap, must ? a[0] : (long)down((uintptr_t)a[0], PAGE), a[1], a[2],
                      a[3] | populate | (must ? 0 : MAP_FIXED_NOREPLACE), a[4], a[5]);
    if (!has_failed(result))
        take((uintptr_t)result, (uintptr_t)result + size);
    return result;
}

/* For a library that is built for larger pages than there are, ld.so reserves room first. */
static bool is_reserved_for_image(const long a[6])
{
    return IMAGES_HAVE_LARGE_PAGES && a[2] == PROT_NONE && a[3] == (MAP_PRIVATE | MAP_ANONYMOUS);
}

static long map_anywhere(const long a[6], size_t size)
{
    const int flags = is_reserved_for_image(a) ? MAP_PRIVATE : (int)a[3];
    for (;;) {
        uintptr_t at = choose_for(size, flags);
        if (!at)
            return -ENOMEM;
        long result = RAW(SYS_mmap, at, a[1], a[2], a[3] | MAP_FIXED_NOREPLACE, a[4], a[5]);
        if (!has_failed(result))
            return result;
        if (result == -EEXIST) /* somebody else's, who did not ask: the place stays taken */
            continue;
        give(at, at + size);
        return result;
    }
}

static long map_call(const long a[6])
{
    size_t size = up((size_t)a[1], PAGE);
    long result = map_there(a, size);
    bool must = a[3] & (MAP_FIXED | MAP_FIXED_NOREPLACE);
    if (!must && (!size || size > HUGE_END - HUGE_BEGIN))
        return a[1] ? -ENOMEM : -EINVAL;
    if (has_failed(result) && !must)
        result = map_anywhere(a, size);
    if (has_failed(result))
        return result;
    sites_gone((uintptr_t)result, (uintptr_t)result + size);
    if ((a[2] & (PROT_WRITE | PROT_EXEC)) == PROT_EXEC && !(a[3] & MAP_ANONYMOUS) && (a[3] & MAP_TYPE) == MAP_PRIVATE)
        sites_mapped((uintptr_t)result, (uintptr_t)result + (size_t)a[1]);
    return result;
}

static long unmap_call(uintptr_t at, size_t length)
{
    long result = RAW(SYS_munmap, at, length);
    if (result)
        return result;
    sites_gone(at, at + up(length, PAGE));
    give(at, at + up(length, PAGE));
    return 0;
}

/* The kernel would move a mapping to a place of its own choice: it moves to one of ours. */
static long remap_call(const long a[6])
{
    size_t old = up((size_t)a[1], PAGE), size = up((size_t)a[2], PAGE);
    bool must = a[3] & MREMAP_FIXED;
    long result = must ? -ENOMEM : RAW(SYS_mremap, a[0], a[1], a[2], a[3] & ~(MREMAP_MAYMOVE | MREMAP_DONTUNMAP));
    bool moves = must || a[3] & MREMAP_DONTUNMAP || (result == -ENOMEM && a[3] & MREMAP_MAYMOVE);
    if (moves) {
        uintptr_t to = must ? (uintptr_t)a[4] : choose_for(size, MAP_ANONYMOUS);
        if (!to)
            return -ENOMEM;
        result = RAW(SYS_mremap, a[0], a[1], a[2], a[3] | MREMAP_FIXED, to);
        if (has_failed(result) && !must)
            give(to, to + size);
    }
    if (has_failed(result))
        return result;
    if (!(a[3] & MREMAP_DONTUNMAP)) {
        sites_gone((uintptr_t)a[0], (uintptr_t)a[0] + old);
        give((uintptr_t)a[0], (uintptr_t)a[0] + old);
    }
    take((uintptr_t)result, (uintptr_t)result + size);
    return result;
}

static long break_call(uintptr_t to)
{
    uintptr_t from = up(break_now, PAGE), end = up(to, PAGE);
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
    if (to < BREAK_BEGIN || to >= BREAK_END)
        return (long)break_now;
    if (end > from && has_failed(RAW(SYS_mmap, from, end - from, PROT_READ | PROT_WRITE, flags, -1, 0)))
        return (long)break_now;
    if (end < from)
        RAW(SYS_munmap, end, from - end);
    break_now = to;
    return (long)to;
}

static long place(const struct call *call)
{
    const long *a = call->arg;
    long result;
    switch (call->nr) {
    case SYS_mmap: return map_call(a);
    case SYS_munmap: return unmap_call((uintptr_t)a[0], (size_t)a[1]);
    case SYS_mremap: return remap_call(a);
    case SYS_brk: return break_call((uintptr_t)a[0]);
    case SYS_mprotect:
        result = RAW(SYS_mprotect, a[0], a[1], a[2]);
        if (!result && a[2] != (PROT_READ | PROT_EXEC)) /* text that the program may change, or want to read as it is */
            sites_gone((uintptr_t)a[0], (uintptr_t)a[0] + up((size_t)a[1], PAGE));
        return result;
    default: return RAW(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
    }
}

/* The lock is for when recording has ended, and with it the baton. */
long loader_place(const struct call *call)
{
    static volatile bool is_locked;
    while (__atomic_exchange_n(&is_locked, true, __ATOMIC_ACQUIRE))
        RAW(SYS_sched_yield);
    if (!gap_count)
        gaps_begin();
    long result = place(call);
    __atomic_store_n(&is_locked, false, __ATOMIC_RELEASE);
    return result;
}
