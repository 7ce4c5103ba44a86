/* A digest of all the program's writable memory. It goes with an anchor that the recorder could not verify: a replay
 * that has the same registers and the same digest has stopped in the right round.
 *
 * A replay's memory may differ for harmless reasons, such as a masked secret. So another digest proves nothing. */
#include "shim/preempt.h"

#include "trace/address_plan.h"

#define PAGES_MOST 65536
#define PAGE_COST 500 /* ns */

static uint64_t sum;
static uint64_t pages_left;

static bool page_count(const uint64_t *)
{
    return pages_left-- > 0;
}

bool memory_digest_is_affordable(uint64_t ns)
{
    pages_left = ns / PAGE_COST < PAGES_MOST ? ns / PAGE_COST : PAGES_MOST;
    return pages_each_but_code(page_count);
}

/* The dynamic linker times itself, by reads of the counter that are not recorded. */
static bool is_of_linker(const uint64_t *page)
{
    return (uintptr_t)page >= INTERPRETER_PLACE && (uintptr_t)page < RUN_PLACE;
}

/* A page of zeros adds nothing, since it need not be resident in a replay. */
static bool page_add(const uint64_t *page)
{
    if (is_of_linker(page))
        return true;

    static uint64_t sure[PAGE_WORDS] LARGE;
    const bool has_exceptions = memory_may_differ((uintptr_t)page, PAGE_BYTES);
    for (size_t i = 0; has_exceptions && i < PAGE_WORDS; i++)
        sure[i] = memory_may_differ((uintptr_t)&page[i], sizeof *page) ? 0 : page[i];

    const uint64_t digest = page_digest(has_exceptions ? sure : page);
    if (digest)
        sum += digest_add(digest, (uintptr_t)page);
    return true;
}

uint64_t memory_digest(void)
{
    sum = 0;
    pages_each_but_code(page_add);
    return sum;
}
