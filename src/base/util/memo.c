#include "util/memo.h"

#include <assert.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <xxhash.h>

#include "util/io_error.h"

#define SLOTS 256
#define SETTLED_NS 50000000 /* The kernel takes a file's times from a clock that ticks every few milliseconds. */

/* A slot is written once. If another question has it, the answer is computed each time. */
static struct slot {
    uint64_t key;
    bool is_complete;
    uint8_t answer[MEMO_SIZE];
} *slots;

void memo_begin(void)
{
    memo_end();
    void *shared = mmap(NULL, SLOTS * sizeof *slots, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    slots = shared == MAP_FAILED ? NULL : shared;
}

void memo_end(void)
{
    if (slots)
        munmap(slots, SLOTS * sizeof *slots);
    slots = NULL;
}

static int64_t nanoseconds(struct timespec time)
{
    return time.tv_sec * INT64_C(1000000000) + time.tv_nsec;
}

uint64_t memo_key(uint64_t question, const struct stat *file)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (!question || nanoseconds(now) - nanoseconds(file->st_ctim) < SETTLED_NS)
        return 0;
    const uint64_t identity[] = {file->st_dev, file->st_ino, (uint64_t)file->st_size,
                                 (uint64_t)nanoseconds(file->st_ctim)};
    return XXH3_64bits_withSeed(identity, sizeof identity, question);
}

bool memo_get(uint64_t key, void *answer, size_t size)
{
    assert(size <= MEMO_SIZE);
    const struct slot *slot = slots && key ? &slots[key % SLOTS] : NULL;
    if (!slot || !__atomic_load_n(&slot->is_complete, __ATOMIC_ACQUIRE) || slot->key != key)
        return false;
    memcpy(answer, slot->answer, size);
    return true;
}

void memo_put(uint64_t key, const void *answer, size_t size)
{
    assert(size <= MEMO_SIZE);
    uint64_t none = 0;
    struct slot *slot = slots && key ? &slots[key % SLOTS] : NULL;
    if (!slot || io_error_is_pending())
        return;
    if (!__atomic_compare_exchange_n(&slot->key, &none, key, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED))
        return;
    memcpy(slot->answer, answer, size);
    __atomic_store_n(&slot->is_complete, true, __ATOMIC_RELEASE);
}
