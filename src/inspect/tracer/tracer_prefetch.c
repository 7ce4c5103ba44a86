/* Reads the memory of a process with hooks without a system call. Each stop reads nearly the same memory as the stops
 * before it, so the process copies those lines into the mailbox before it stops. A copy takes about 30 ns, and a read
 * of /proc/PID/mem about 2 us. */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "tracer/hooks.h"

#define IDLE_STOPS 64 /* So many copies that nobody reads cost as much as one system call. */
#define READ_MOST (8 * HOOK_LINE)

/* Returns the line's place; HOOK_LINES if there is no room for it. */
static size_t line_use(struct prefetch *p, uint64_t address)
{
    size_t i = 0;
    while (i < p->count && p->address[i] != address)
        i++;
    if (i == HOOK_LINES)
        return i;

    p->count = MAX(p->count, i + 1);
    p->address[i] = address;
    p->used_at[i] = p->stops;
    return i;
}

bool prefetch_read(struct hooks *h, uint64_t address, void *to, size_t size)
{
    struct prefetch *p = &h->prefetch;
    if (!h->hits || size > READ_MOST) /* The reads before the first hit are for planting. */
        return false;

    const struct hook_prefetch *shared = &h->mailbox->prefetch;
    bool is_whole = true;
    for (size_t done = 0, length; done < size; done += length) {
        const size_t offset = (address + done) % HOOK_LINE;
        const size_t i = line_use(p, address + done - offset);
        length = MIN(HOOK_LINE - offset, size - done);
        is_whole = is_whole && i < p->made && shared->is_readable[i];
        if (is_whole)
            memcpy((uint8_t *)to + done, shared->line[i] + offset, length);
    }
    return is_whole;
}

void prefetch_request(struct hooks *h)
{
    struct prefetch *p = &h->prefetch;
    struct hook_prefetch *shared = &h->mailbox->prefetch;
    size_t kept = 0;
    assert(p->made <= p->count && p->count <= HOOK_LINES);
    for (size_t i = 0; i < p->count; i++) {
        const bool has_faulted = i < p->made && !shared->is_readable[i]; /* Each fault costs a signal. */
        if (has_faulted || p->stops - p->used_at[i] > IDLE_STOPS)
            continue;
        shared->address[kept] = p->address[kept] = p->address[i];
        p->used_at[kept++] = p->used_at[i];
    }
    shared->count = p->count = kept;
    p->made = 0;
    p->stops++;
}
