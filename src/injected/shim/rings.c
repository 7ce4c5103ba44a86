/* io_setup(2) lays a ring into the program's memory, and its address is the number of the context. libaio looks there
 * whether anything has happened before it asks the kernel, and no record would show what it saw. It does so where it
 * finds the ring's magic number: that is taken away. In a replay and in the simulated world, where no kernel makes a
 * ring, a page of zeros stands in for it. */
#include "shim/shim.h"

#include <sys/mman.h>

#include "shim/door.h"

#define RING_PAGE 4096ul
#define RING_MAGIC 0xa10a10a1u /* this and the structure: fs/aio.c of the kernel */
struct ring {
    uint32_t id, count, head, tail, magic, compatible, incompatible, header;
    uint8_t event[][32];
};

/* The kernel has put it where it liked: it moves to a place of the plan. Its number moves with it. */
static struct ring *ring_move(struct ring *ring)
{
    const size_t size = (sizeof *ring + ring->count * sizeof *ring->event + RING_PAGE - 1) & ~(RING_PAGE - 1);
    const struct call room = {.nr = SYS_mmap, .arg = {0, (long)size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0}};
    long to = memory_place(&room);
    if (to < 0 && to > -4096)
        return ring;
    long moved = RAW(SYS_mremap, ring, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, to);
    return moved == to ? (struct ring *)to : ring;
}

void ring_made(const struct call *call)
{
    const bool is_real = shim_world == WORLD_LIVE && !simulated;
    struct ring *ring, head;
    if (shim_copy(&ring, (void *)call->arg[1], sizeof ring))
        return;
    if (!is_real) {
        RAW(SYS_mmap, ring, RING_PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1,
            0);
        return;
    }
    if (shim_copy(&head, ring, sizeof head) || head.magic != RING_MAGIC)
        return;
    ring = ring_move(ring);
    ring->magic = 0;
    shim_copy((void *)call->arg[1], &ring, sizeof ring);
}

void ring_gone(const struct call *call)
{
    if (shim_world != WORLD_LIVE || simulated)
        RAW(SYS_munmap, call->arg[0], RING_PAGE);
}
