#include "util/large_pages.h"

#include <malloc.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#define LARGE (2u << 20)
#define ROOM (32u << 20)    /* what malloc asks the kernel for at a time; what is not used costs nothing */
#define BEFORE (160u << 10) /* in pages of 4 KB: a command that needs no more has no large page to clear */
#define BLOCK (140u << 10)  /* more than what is left of the heap that a program begins with */

void large_pages_use(void)
{
    static bool is_done;
    if (is_done)
        return;
    is_done = true;
    const uintptr_t end = (uintptr_t)sbrk(0);
    const uintptr_t start = end + ((0 - end - BEFORE) & (LARGE - 1));
    if (sbrk((intptr_t)(start - end)) == (void *)-1)
        return;
    mallopt(M_TOP_PAD, ROOM);
    mallopt(M_TRIM_THRESHOLD, 2 * ROOM);
    mallopt(M_MMAP_THRESHOLD, LARGE / 2);
    /* The heap grows, and nothing behind the block is touched before the kernel knows: it gives large pages only to
     * what has none. */
    void *volatile block = malloc(BLOCK);
    free(block);
    const uintptr_t large = start + BEFORE, now = (uintptr_t)sbrk(0);
    if (now > large)
        madvise((void *)large, now - large, MADV_HUGEPAGE);
}
