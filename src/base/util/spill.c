#include "util/spill.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/temporary.h"

#define RESERVE (1ul << 36)    /* addresses for one array */
#define MEMORY (1ul << 19)     /* longer arrays lie in a file, but for their end */
#define STEP (2ul << 20)       /* by which they grow at most: one huge page, where there are such */
#define STEP_LEAST (1ul << 16)
#define PIECE (1ul << 16)      /* written at once: Linux 6.18 makes all that resident when one page of it is read */
#define RESIDENT (1ul << 20)   /* bytes that may be passed before a drop */

/* By a sixteenth or so, as that is what stays in memory. */
static size_t rounded(size_t bytes)
{
    size_t step = STEP_LEAST;
    while (step < STEP && step * 16 < bytes)
        step *= 2;
    return (bytes + step - 1) / step * step;
}

static bool write_all(int fd, const uint8_t *from, size_t length, size_t at)
{
    for (size_t done = 0; done < length;) {
        size_t piece = length - done < PIECE ? length - done : PIECE;
        ssize_t n = pwrite(fd, from + done, piece, (off_t)(at + done));
        if (n <= 0)
            return false;
        done += (size_t)n;
    }
    return true;
}

/* What is there so far becomes part of the file. A write in one piece and new pages behind it take a quarter of the time that
 * faults on new pages of a file would. False: there is no file or no room; it stays in memory, and so does what follows. */
static bool to_file(struct spill *s)
{
    uint8_t *from = (uint8_t *)s->base + s->filed;
    size_t length = s->capacity - s->filed;
    if (s->fd < 0 && !s->stays)
        s->fd = temporary_descriptor();
    s->stays = s->stays || s->fd < 0 || !write_all(s->fd, from, length, s->filed) ||
               (length && mmap(from, length, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, s->fd, (off_t)s->filed) == MAP_FAILED);
    if (!s->stays)
        s->filed = s->capacity;
    return !s->stays;
}

/* Much at once is filled in no order. Its blocks are asked for before they are written to: a disk that is full would be a
 * signal there. */
static bool extend_file(struct spill *s, size_t more)
{
    if (posix_fallocate(s->fd, (off_t)s->capacity, (off_t)more) ||
        mmap((uint8_t *)s->base + s->capacity, more, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, s->fd,
             (off_t)s->capacity) == MAP_FAILED)
        return false;
    s->filed = s->capacity + more;
    return true;
}

static bool extend(struct spill *s, size_t capacity)
{
    size_t more = capacity - s->capacity;
    if (capacity > MEMORY && to_file(s) && more > STEP && extend_file(s, more))
        return true;
    return !mprotect((uint8_t *)s->base + s->capacity, more, PROT_READ | PROT_WRITE);
}

/* Fewer where there are not so many to have: a run needs some dozens of arrays. There may be a limit (ulimit -v), and some
 * kernels for arm64 give a process 512 GiB of addresses in all, near whose end the stack lies. */
static bool addresses_reserve(struct spill *s)
{
    struct rlimit limit;
    size_t size = RESERVE, all = (size_t)__builtin_frame_address(0);
    if (all / 64 < size)
        size = all / 64 / STEP_LEAST * STEP_LEAST;
    if (!getrlimit(RLIMIT_AS, &limit) && limit.rlim_cur / 64 < size)
        size = limit.rlim_cur / 64 / STEP_LEAST * STEP_LEAST + STEP + STEP_LEAST;
    void *base = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED)
        return false;
    uintptr_t aligned = ((uintptr_t)base + STEP - 1) / STEP * STEP;
    *s = (struct spill){.base = (void *)aligned, .reserved = size - STEP, .addresses = base, .fd = -1};
    madvise(s->base, s->reserved, MADV_HUGEPAGE);
    return true;
}

void spill_reserve(struct spill *s, size_t bytes)
{
    if (bytes <= s->capacity)
        return;
    size_t capacity = rounded(bytes);
    bool has_addresses = s->base || addresses_reserve(s);
    if (!has_addresses || capacity > s->reserved || !extend(s, capacity))
        out_of_memory(bytes);
    s->capacity = capacity;
}

void spill_drop(const struct spill *s)
{
    if (s->filed)
        madvise(s->base, s->filed, MADV_DONTNEED); /* of a shared mapping of a file: it reads them back. madvise(2) */
}

void spill_pass(struct spill *s, size_t bytes)
{
    s->passed += bytes;
    if (s->passed < RESIDENT)
        return;
    spill_drop(s);
    s->passed = 0;
}

void spill_fini(struct spill *s)
{
    if (s->base)
        munmap(s->addresses, s->reserved + STEP);
    if (s->fd >= 0 && s->base)
        close(s->fd);
    *s = (struct spill)SPILL_INIT;
}
