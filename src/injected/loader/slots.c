/* A slot for each thread of the program. A thread's own slot is its own affair until it ends; giving one away is done
 * by whoever has the baton. sigaltstack(2). */
#include "loader/loader.h"

#include <sys/mman.h>

#define SLOTS_MOST 4096

static uint32_t slot_count;

static struct slot *slot_at(uint32_t i)
{
    return (struct slot *)(SLOTS_PLACE + (uintptr_t)i * SLOT_BYTES);
}

struct slot *slot_number(uint32_t i)
{
    return i < slot_count ? slot_at(i) : NULL;
}

struct slot *slot_of(uint32_t tid)
{
    for (uint32_t i = 0; i < slot_count; i++)
        if (slot_at(i)->is_used && slot_at(i)->state.tid == tid)
            return slot_at(i);
    return NULL;
}

struct thread *loader_thread_of(uint32_t tid)
{
    struct slot *s = slot_of(tid);
    return s ? &s->state : NULL;
}

struct thread *loader_thread_after(const struct thread *thread)
{
    const uint32_t first = thread ? (uint32_t)(((uintptr_t)thread - SLOTS_PLACE) / SLOT_BYTES) + 1 : 0;
    for (uint32_t i = first; i < slot_count; i++)
        if (slot_at(i)->is_used)
            return &slot_at(i)->state;
    return NULL;
}

bool loader_anybody_locks(const uint32_t *mutex)
{
    for (uint32_t i = 0; i < slot_count; i++)
        if (slot_at(i)->is_used && __atomic_load_n(&slot_at(i)->state.locks, __ATOMIC_ACQUIRE) == mutex)
            return true;
    return false;
}

static struct slot *slot_map(void)
{
    struct slot *s = slot_at(slot_count);
    if (slot_count == SLOTS_MOST)
        return NULL;
    long at =
        RAW(SYS_mmap, s, SLOT_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    if (at != (long)s)
        return NULL;
    slot_count++;
    return s;
}

struct slot *slot_new(void)
{
    struct slot *s = NULL;
    for (uint32_t i = 0; i < slot_count && !s; i++)
        if (!slot_at(i)->is_used)
            s = slot_at(i);
    if (!s && !(s = slot_map()))
        return NULL;
    *s = (struct slot){
        .thread = &s->state,
        .top = (uintptr_t)s + SLOT_BYTES - 8, /* the nine words of site_enter then leave it as a call needs it */
        .is_used = true,
        .is_alive = 1,
        .alternate = {.ss_flags = SS_DISABLE},
    };
    return s;
}

void *loader_thread_new(bool copy)
{
    struct slot *s = slot_new();
    if (baton_threads == 1)
        sites_shared();
    if (s && copy) {
        s->state = self;
        s->alternate = slot_here()->alternate;
    }
    return s;
}

uintptr_t loader_thread_stack(void *slot)
{
    return (uintptr_t)(slot ? slot : slot_here()) + SLOT_BYTES;
}

void loader_thread_begin(void *slot)
{
    struct slot *s = slot;
    stack_t stack = {.ss_sp = s + 1, .ss_size = SLOT_BYTES - sizeof *s};
    thread_self_set(s);
    RAW(SYS_sigaltstack, &stack, 0);
}

void loader_thread_end(void *slot)
{
    struct slot *s = slot ? slot : slot_here();
    s->is_used = false;
}

/* Only the thread that forked lives in the child. */
void loader_forked(void)
{
    for (uint32_t i = 0; i < slot_count; i++)
        slot_at(i)->is_used = slot_at(i) == slot_here();
}

stack_t *loader_signal_stack(void)
{
    return &slot_here()->alternate;
}
