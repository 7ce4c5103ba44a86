/* Words that the kernel writes for futexes, beside any argument: those of mutexes that inherit priority, and of mutexes
 * whose owner ends. futex(2), set_robust_list(2); handle_futex_death in the kernel's kernel/futex/core.c. */
#include "shim/shim.h"

#include <linux/futex.h>

#include "shim/door.h"

#define ARRIVES_WITHIN 1000000000u /* ns */

/* The word that a call may have changed; NULL: none. */
static const uint32_t *word_written(const struct call *call)
{
    switch (call->arg[1] & FUTEX_CMD_MASK) {
    case FUTEX_LOCK_PI:
    case FUTEX_LOCK_PI2:
    case FUTEX_TRYLOCK_PI:
    case FUTEX_UNLOCK_PI: return (const uint32_t *)call->arg[0];
    case FUTEX_WAKE_OP:
    case FUTEX_CMP_REQUEUE_PI:
    case FUTEX_WAIT_REQUEUE_PI: return (const uint32_t *)call->arg[4];
    default: return NULL;
    }
}

const uint32_t *futex_locked(const struct call *call)
{
    const int operation = call->arg[1] & FUTEX_CMD_MASK;
    return operation == FUTEX_LOCK_PI || operation == FUTEX_LOCK_PI2 ? (const uint32_t *)call->arg[0] : NULL;
}

bool futex_wakes(const struct call *call)
{
    const int operation = call->arg[1] & FUTEX_CMD_MASK;
    return call->nr == SYS_futex && (operation == FUTEX_WAKE || operation == FUTEX_WAKE_BITSET);
}

/* Of a call that locks a mutex: who has it; -1: it is another call. */
static int64_t owner_of(const struct call *call)
{
    uint32_t value;
    if (!futex_locked(call) || shim_copy(&value, (void *)call->arg[0], sizeof value))
        return -1;
    return value & FUTEX_TID_MASK;
}

bool futex_is_free(const struct call *call)
{
    return owner_of(call) == 0;
}

bool futex_is_taken(const struct call *call)
{
    return owner_of(call) > 0 && !simulated;
}

/* The kernel says in the word that somebody waits, some time after the baton is given up. So it is said here, in both
 * worlds. */
void futex_begin(const struct call *call)
{
    if (futex_is_taken(call))
        __atomic_fetch_or((uint32_t *)call->arg[0], FUTEX_WAITERS, __ATOMIC_SEQ_CST);
}

/* A thread that has given up the baton to wait for this mutex may not be in the kernel yet. It would take a free one,
 * or say that it waits, while the program runs and no record sees it. So the word gets here what it is about to get. */
static void word_settle(const uint32_t *word)
{
    const struct timespec pause = {0, 20000};
    const uint64_t begin = monotonic_now();
    uint32_t value;
    while (loader_anybody_locks(word) && !shim_copy(&value, word, sizeof value) &&
           monotonic_now() - begin < ARRIVES_WITHIN) {
        if (value & FUTEX_TID_MASK) {
            __atomic_fetch_or((uint32_t *)(uintptr_t)word, FUTEX_WAITERS, __ATOMIC_SEQ_CST);
            return;
        }
        RAW(SYS_nanosleep, &pause, 0);
    }
}

void futex_note(const struct call *call)
{
    uint32_t value;
    const uint32_t *word = call->nr == SYS_futex ? word_written(call) : NULL;
    if (!word || simulated)
        return;
    word_settle(word);
    if (shim_copy(&value, word, sizeof value))
        return;
    uint8_t *p = stream_event(TRACE_MAPPED, 2, sizeof value);
    if (p)
        stream_publish(put_bytes(pack_int(p, (int64_t)(uintptr_t)word), &value, sizeof value));
}

/* The owner of this mutex ends. Where others wait for one that inherits priority, the kernel gives it to one of them,
 * whose call then says so. */
static void leave_mutex(const struct robust_list *entry, long offset)
{
    bool inherits = (uintptr_t)entry & 1;
    uint32_t *word = (uint32_t *)(((uintptr_t)entry & ~1ul) + (uintptr_t)offset), value, left;
    if (shim_copy(&value, word, sizeof value) || (value & FUTEX_TID_MASK) != self.tid ||
        (inherits && value & FUTEX_WAITERS))
        return;
    left = (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED;
    shim_copy(word, &left, sizeof left);
    if (value & FUTEX_WAITERS && shim_world == WORLD_LIVE)
        RAW(SYS_futex, word, FUTEX_WAKE, 1, 0, 0, 0);
}

/* Done here while the thread has the baton, in both worlds: the kernel would do it some time later. */
void robust_end(void)
{
    struct robust_list_head head;
    struct robust_list *entry;
    if (!self.robust || simulated || shim_copy(&head, self.robust, sizeof head))
        return;
    entry = head.list.next;
    for (int i = 0;
         i < 2048 /* ROBUST_LIST_LIMIT */ && (struct robust_list *)((uintptr_t)entry & ~1ul) != &self.robust->list;
         i++) {
        struct robust_list *next;
        if (shim_copy(&next, (void *)((uintptr_t)entry & ~1ul), sizeof next))
            return;
        if (entry != head.list_op_pending)
            leave_mutex(entry, head.futex_offset);
        entry = next;
    }
    if (head.list_op_pending)
        leave_mutex(head.list_op_pending, head.futex_offset);
}
