/* While ld.so maps libraries nothing of the program runs. What it does then is kept apart, and becomes a part of the
 * record of START: the first event after that is the first that the program or one of its libraries makes. So events
 * have the numbers by which plans and journals know them, however much ld.so has to do on the machine at hand. */
#include "loader/loader.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

/* Which files were mapped: there for as long as the records are, which stand behind. ld.so knows a library by the name
 * of a link, and a replay maps the file. */
#define NAMES_BYTES (256ul << 10)
#define RECORDS (LINKING_BASE + NAMES_BYTES)
#define STEP_BYTES (256ul << 10) /* no more than is needed: the program's limits count it, see setrlimit(2) */
struct linked_image {
    const void *base;
    size_t bytes; /* of this all */
    char path[];
};
static uint8_t *names_end;

void linking_image(const void *base, const char *path)
{
    struct linked_image *new = (void *)names_end;
    const size_t bytes = (sizeof *new + strlen(path) + 1 + 7) & ~7ul;
    if (names_end + bytes > RECORDS)
        return;
    new->base = base;
    new->bytes = bytes;
    memcpy(new->path, path, strlen(path) + 1);
    names_end += bytes;
}

const char *linking_path(const void *base, const char *name)
{
    for (const uint8_t *at = LINKING_BASE; at < names_end; at += ((const struct linked_image *)at)->bytes)
        if (((const struct linked_image *)at)->base == base)
            return ((const struct linked_image *)at)->path;
    return name;
}

/* The first file that this process has written down. */
static struct spool_file shown;

static bool is_same(const struct spool_file *a, const struct spool_file *b)
{
    return a->device == b->device && a->inode == b->inode && a->changed == b->changed && a->size == b->size;
}

uint32_t linking_shown(int fd)
{
    const struct spool_file *before = &stream.run->linker_cache;
    const uint32_t process = __atomic_load_n(&before->process, __ATOMIC_ACQUIRE);
    struct stat st;
    if (RAW(SYS_fstat, fd, &st))
        return 0;
    const struct spool_file now = {.device = st.st_dev,
                                   .inode = st.st_ino,
                                   .changed = (uint64_t)st.st_ctim.tv_sec * 1000000000u + (uint64_t)st.st_ctim.tv_nsec,
                                   .size = (uint64_t)st.st_size};
    if (process && is_same(&now, before))
        return process;
    if (!shown.size)
        shown = now;
    return 0;
}

/* Once it stands in the stream, others may refer to it. */
static void shown_tell(void)
{
    struct spool_file *to = &stream.run->linker_cache;
    if (!shown.size || __atomic_exchange_n(&to->is_claimed, 1, __ATOMIC_ACQ_REL))
        return;
    to->device = shown.device;
    to->inode = shown.inode;
    to->changed = shown.changed;
    to->size = shown.size;
    __atomic_store_n(&to->process, stream.process, __ATOMIC_RELEASE);
}

/* The stream as it was before, and goes on behind. */
static struct {
    uint8_t *at, *limit, *mapped;
} outer;

static void stream_leave(uint8_t *begin, uint8_t *end)
{
    outer.at = stream.at;
    outer.limit = stream.limit;
    outer.mapped = stream.mapped;
    stream.at = stream.mapped = begin;
    stream.limit = end;
    stream.is_linking = true;
    long_way_set(LONG_WAY_LINKING);
}

static void stream_return(void)
{
    stream.at = outer.at;
    stream.limit = outer.limit;
    stream.mapped = outer.mapped;
    stream.clock = 0; /* the clock of START, from which the first read counts */
    stream.is_linking = false;
    long_way_clear(LONG_WAY_LINKING);
}

static bool linking_map(uint8_t *at, size_t bytes)
{
    return RAW(SYS_mmap, at, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1,
               0) == (long)at;
}

void linking_begin(void)
{
    const bool has_room = linking_map(LINKING_BASE, NAMES_BYTES + STEP_BYTES);
    stream_leave(RECORDS, has_room ? RECORDS + STEP_BYTES : RECORDS);
    names_end = has_room ? LINKING_BASE : RECORDS;
    stream.linked = 0;
}

bool linking_grow(size_t bytes)
{
    const size_t more = up((size_t)(stream.at + bytes - stream.limit), STEP_BYTES);
    if (!linking_map(stream.limit, more))
        return false;
    stream.limit += more;
    return true;
}

/* libc asks for the limit of the stack while ld.so prepares it, before any constructor runs. */
bool linking_includes(const struct call *call)
{
    const long *a = call->arg;
    if (call->nr == SYS_exit_group)
        return false; /* a library is missing: the program has ended, and that is an event */
    return loader_called_by_linker(call) || (call->nr == SYS_prlimit64 && a[1] == RLIMIT_STACK && !a[2]);
}

void linking_end(void)
{
    linker_file_leave();
    const size_t bytes = (size_t)(stream.at - RECORDS), mapped = (size_t)(stream.limit - LINKING_BASE);
    stream_return();
    stream.slot->draft = 0;
    if (start_linked(RECORDS, bytes))
        shown_tell();
    names_end = NULL;
    RAW(SYS_munmap, LINKING_BASE, mapped);
}

void linking_again(const uint8_t *records, const uint8_t *end)
{
    if (records < end)
        stream_leave((uint8_t *)(uintptr_t)records, (uint8_t *)(uintptr_t)end);
}

void linking_is_over(void)
{
    stream_return();
}
