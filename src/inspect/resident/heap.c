#include "resident/heap.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include "hook/hook.h"

#define LARGE 0x20000 /* bytes from which a block gets room to grow. Pages that it does not use cost nothing. */
#define LARGE_STEP 4  /* in powers of two */
#define ORDER_LEAST 5

/* A block has 2^order bytes, with this head. */
struct block {
    size_t order;
    union {
        size_t size;        /* that was asked for */
        struct block *next; /* in a free list */
    };
};

static uintptr_t top;
static struct block *free_list[64];

void *heap_begin(size_t reserved)
{
    const long fd = hook_kernel_call(SYS_memfd_create, (long)"drd-probes", MFD_CLOEXEC, 0, 0, 0);
    if (fd < 0 || hook_kernel_call(SYS_ftruncate, fd, RESIDENT_ROOM, 0, 0, 0))
        hook_give_up();
    const long flags = MAP_SHARED | MAP_FIXED_NOREPLACE;
    if (hook_kernel_call(SYS_mmap, RESIDENT_HEAP, RESIDENT_ROOM, PROT_READ | PROT_WRITE, flags, fd) != RESIDENT_HEAP)
        hook_give_up();
    hook_drd_call(HOOK_OPEN_HEAP, (uint64_t)fd, 0);
    hook_kernel_call(SYS_close, fd, 0, 0, 0, 0);

    top = RESIDENT_HEAP + reserved - reserved % sizeof(struct block) + sizeof(struct block);
    return (void *)RESIDENT_HEAP;
}

static size_t order_for(size_t size)
{
    if (size >= RESIDENT_ROOM)
        hook_give_up();
    size_t order = ORDER_LEAST;
    while (((size_t)1 << order) < size + sizeof(struct block))
        order += ((size_t)1 << order) < LARGE ? 1 : LARGE_STEP;
    return order;
}

void *malloc(size_t size)
{
    const size_t order = order_for(size);
    struct block *b = free_list[order];
    if (b) {
        free_list[order] = b->next;
    } else {
        b = (struct block *)top;
        top += (size_t)1 << order;
        if (top > RESIDENT_HEAP + RESIDENT_ROOM)
            hook_give_up();
    }
    *b = (struct block){order, .size = size};
    return b + 1;
}

void free(void *memory)
{
    if (!memory)
        return;
    struct block *b = (struct block *)memory - 1;
    b->next = free_list[b->order];
    free_list[b->order] = b;
}

void *calloc(size_t count, size_t size)
{
    size_t bytes;
    if (__builtin_mul_overflow(count, size, &bytes))
        hook_give_up();
    return memset(malloc(bytes), 0, bytes);
}

void *realloc(void *old, size_t size)
{
    if (!old)
        return malloc(size);
    struct block *b = (struct block *)old - 1;
    if (size <= ((size_t)1 << b->order) - sizeof *b) {
        b->size = size;
        return old;
    }

    void *memory = memcpy(malloc(size), old, b->size);
    free(old);
    return memory;
}
