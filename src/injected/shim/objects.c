/* Files, memfds and segments that the program had mapped, in a replay: a memfd for each, which is mapped wherever the
 * program had it. What others wrote to them comes from the record (mapped.c). Descriptors of the program are none of
 * this process, so only the hard RLIMIT_NOFILE limits their number.
 *
 * A forked child gets copies: both go on at once, and neither may see what the other does at another moment than when
 * it was recorded. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#define LOW_DESCRIPTORS 900 /* Those from here to REPLAY_FD_END stay free for the replay itself. */
#define NAME "/memfd:drd "
#define PAGE 4096ul
#define PAGES_AT_ONCE 512
#define PAGE_OF_FILE (1ull << 61)  /* /proc/self/pagemap: not yet a private copy */
#define PAGE_IS_THERE (3ull << 62) /* in memory or swapped out */

static struct object {
    uint32_t number; /* 0: nobody will ask for it again */
    int fd;
    uint64_t inode;
    bool is_shared; /* it was mapped so: stores of the program are in it */
    bool is_common; /* with a process that was forked: before it changes, it is copied */
    bool is_mapped;
} first_objects[MAPPED_FIRST] LARGE;
static struct object *object = first_objects;
static unsigned object_count;
static unsigned sweep_at = LOW_DESCRIPTORS; /* objects */

/* ---- those that are no longer mapped ---- */

/* Neighbours in memory were mostly mapped one after the other, so the search begins at the latest match. */
static void mapped_mark(const struct map_line *line, void *context)
{
    unsigned *latest = context;
    for (unsigned tried = 0; tried <= object_count && object_count && text_starts(line->name, NAME); tried++) {
        const unsigned distance = (tried + 1) / 2;
        const unsigned i = (tried % 2 ? *latest + distance : *latest + object_count - distance) % object_count;
        if (object[i].inode == line->inode) {
            object[i].is_mapped = true;
            *latest = i;
            return;
        }
    }
}

static void sweep(void)
{
    for (unsigned i = 0; i < object_count; i++)
        object[i].is_mapped = false;
    maps_each(mapped_mark, &(unsigned){0});
    for (unsigned i = object_count; i-- > 0;) {
        if (object[i].is_mapped)
            continue;
        RAW(SYS_close, object[i].fd);
        object[i] = object[--object_count];
    }
    sweep_at = 2 * object_count < LOW_DESCRIPTORS ? LOW_DESCRIPTORS : 2 * object_count;
}

/* ---- making and changing ---- */

static bool memory_file(struct object *o)
{
    struct stat st;
    long fd = RAW(SYS_memfd_create, "drd", 1 /* MFD_CLOEXEC */);
    if (fd >= LOW_DESCRIPTORS) {
        const long high = RAW(SYS_fcntl, fd, F_DUPFD_CLOEXEC, REPLAY_FD_END);
        RAW(SYS_close, fd);
        fd = high;
    }
    if (fd < 0 || RAW(SYS_fstat, fd, &st))
        return false;
    o->fd = (int)fd;
    o->inode = st.st_ino;
    return true;
}

static struct object *object_find(uint32_t number)
{
    for (unsigned i = 0; i < object_count; i++)
        if (object[i].number == number)
            return &object[i];
    return NULL;
}

static struct object *object_try(uint32_t number)
{
    struct object new = {.number = number};
    if (object_count == MAPPED_FIRST && object == first_objects)
        object = table_enlarge(first_objects, sizeof *object, OBJECTS_BASE) ?: first_objects;
    if (object_count == (object == first_objects ? MAPPED_FIRST : MAPPED_MOST) || !memory_file(&new))
        return NULL;
    object[object_count] = new;
    return &object[object_count++];
}

static struct object *object_add(uint32_t number)
{
    struct object *o = object_count < sweep_at ? object_try(number) : NULL;
    if (o)
        return o;
    sweep();
    return object_try(number);
}

bool object_write(int fd, const uint8_t *data, size_t length, uint64_t offset)
{
    for (size_t done = 0; done < length;) {
        long n = RAW(SYS_pwrite64, fd, data + done, length - done, offset + done);
        if (n <= 0)
            return false;
        done += (size_t)n;
    }
    return true;
}

static void empty(int fd, uint64_t from, uint64_t length)
{
    RAW(SYS_fallocate, fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, from, length);
}

/* ---- copies ---- */

/* What it holds, without its holes. */
static bool copy_data(int from, int to)
{
    static uint8_t block[65536] LARGE;
    struct stat st;
    if (RAW(SYS_fstat, from, &st) || RAW(SYS_ftruncate, to, st.st_size))
        return false;
    for (long at = 0; (at = RAW(SYS_lseek, from, at, SEEK_DATA)) >= 0;) {
        long end = RAW(SYS_lseek, from, at, SEEK_HOLE), n;
        for (; at < end; at += n)
            if ((n = RAW(SYS_pread64, from, block, end - at < (long)sizeof block ? end - at : (long)sizeof block,
                         at)) <= 0 ||
                !object_write(to, block, (size_t)n, (uint64_t)at))
                return false;
    }
    return true;
}

/* Pages of a private mapping that the program has written stay its own. */
static void private_pages_copy(const struct map_line *m, uint8_t *to)
{
    static uint64_t page[PAGES_AT_ONCE] LARGE;
    long pages = RAW(SYS_open, "/proc/thread-self/pagemap", O_RDONLY | O_CLOEXEC, 0);
    long memory = RAW(SYS_open, "/proc/thread-self/mem", O_RDONLY | O_CLOEXEC, 0);
    for (uintptr_t at = m->from; at < m->to;) {
        size_t count = (m->to - at) / PAGE < PAGES_AT_ONCE ? (m->to - at) / PAGE : PAGES_AT_ONCE;
        if (RAW(SYS_pread64, pages, page, count * 8, at / PAGE * 8) != (long)(count * 8))
            break;
        for (size_t i = 0; i < count; i++, at += PAGE)
            if (page[i] & PAGE_IS_THERE && !(page[i] & PAGE_OF_FILE))
                RAW(SYS_pread64, memory, to + (at - m->from), PAGE, at);
    }
    RAW(SYS_close, pages);
    RAW(SYS_close, memory);
}

static bool mapping_replace(const struct map_line *m, int fd)
{
    size_t length = m->to - m->from;
    if (m->is_shared)
        return RAW(SYS_mmap, m->from, length, m->protection, MAP_SHARED | MAP_FIXED, fd, m->offset) == (long)m->from;
    long at = RAW(SYS_mmap, 0, length, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, fd, m->offset);
    if (at < 0)
        return false;
    private_pages_copy(m, (uint8_t *)at);
    RAW(SYS_mprotect, at, length, m->protection);
    return RAW(SYS_mremap, at, length, length, MREMAP_MAYMOVE | MREMAP_FIXED, m->from) == (long)m->from;
}

/* Objects that become this process's alone. Finding their places reads all mappings, so many share one reading. */
#define BATCH 256

static struct batch {
    unsigned objects, places;
    struct object *object[BATCH];
    struct object copy[BATCH];
    struct map_line place[BATCH];
    int place_fd[BATCH];
} batch LARGE;

static void place_take(const struct map_line *line, void *context)
{
    (void)context;
    if (batch.places == BATCH || !text_starts(line->name, NAME))
        return;
    for (unsigned i = 0; i < batch.objects; i++) {
        if (batch.object[i]->inode == line->inode) {
            batch.place_fd[batch.places] = batch.copy[i].fd;
            batch.place[batch.places++] = *line;
            return;
        }
    }
}

static void batch_finish(void)
{
    for (bool has_more = batch.objects; has_more; has_more = batch.places == BATCH) {
        batch.places = 0;
        maps_each(place_take, NULL);
        for (unsigned i = 0; i < batch.places; i++) {
            if (!mapping_replace(&batch.place[i], batch.place_fd[i]))
                trace_failed("cannot map a copy of shared memory", batch.place[i].from, stream.events);
        }
    }
    for (unsigned i = 0; i < batch.objects; i++) {
        RAW(SYS_close, batch.object[i]->fd);
        *batch.object[i] = batch.copy[i];
    }
    batch.objects = 0;
}

static void batch_add(struct object *o)
{
    struct object copy = *o;
    copy.is_common = false;
    bool has_file = batch.objects < BATCH && memory_file(&copy);
    if (!has_file) { /* The batch is full, or has the last descriptors. */
        batch_finish();
        has_file = memory_file(&copy);
    }
    if (!has_file || !copy_data(o->fd, copy.fd))
        trace_failed("cannot copy shared memory", o->number, stream.events);
    batch.object[batch.objects] = o;
    batch.copy[batch.objects++] = copy;
}

static void must_own(struct object *o)
{
    batch_add(o);
    batch_finish();
}

/* ---- the calls ---- */

struct object_next object_take(uint8_t *fields, uint64_t from, uint64_t length)
{
    uint32_t number = (uint32_t)trace_int(&fields);
    int64_t size = trace_int(&fields), flags = trace_int(&fields);
    struct object *o = number ? object_find(number) : NULL;
    if (!number)
        return (struct object_next){.fd = -1, .size = size, .is_anonymous = true};
    if (!o && !(o = object_add(number)))
        trace_failed("too many mapped files; a replay needs a descriptor for each, so raise `ulimit -Hn`", number,
                     object_count);
    if (o->is_common)
        must_own(o);
    RAW(SYS_ftruncate, o->fd, size);
    empty(o->fd, from, length);
    return (struct object_next){o->fd, size, flags & TRACE_OBJECT_ANONYMOUS, flags & TRACE_OBJECT_WRITABLE};
}

struct writing {
    int fd;
    uint64_t offset, left;
};

static void piece_write(void *context, const void *data, size_t length)
{
    struct writing *w = context;
    const size_t n = length < w->left ? length : w->left;
    object_write(w->fd, data, n, w->offset);
    w->offset += n;
    w->left -= n;
}

void object_change(uint8_t *fields, const struct call *write)
{
    struct object *o = object_find((uint32_t)trace_int(&fields));
    int64_t size = trace_int(&fields);
    uint64_t offset = (uint64_t)trace_int(&fields), zeros = (uint64_t)trace_int(&fields);
    size_t length;
    const uint8_t *data = trace_blob(&fields, &length);
    if (!o)
        return;
    if (o->is_common)
        must_own(o);
    if (size >= 0)
        RAW(SYS_ftruncate, o->fd, size);
    if (!data) {
        if (!write)
            trace_failed("a change of a mapped file follows no write", 0, stream.events);
        inputs_each(write, piece_write, &(struct writing){o->fd, offset, zeros});
        return;
    }
    if (zeros)
        empty(o->fd, offset, zeros);
    object_write(o->fd, data, length, offset);
}

/* Through a descriptor like the program's: of one for reading alone, a shared mapping can never be made writable. */
static long map_for_reading(int fd, const long a[6])
{
    char path[40], *end = path + sizeof path;
    text_append_int(text_append(path, end, "/proc/thread-self/fd/"), end, fd);
    long other = RAW(SYS_open, path, O_RDONLY | O_CLOEXEC, 0);
    if (other < 0)
        return other;
    long result = RAW(SYS_mmap, a[0], a[1], a[2], a[3], other, a[5]);
    RAW(SYS_close, other);
    return result;
}

long object_map(const struct object_next *next, uintptr_t at, size_t length, int protection, int flags, uint64_t offset)
{
    bool is_shared = (flags & MAP_TYPE) != MAP_PRIVATE;
    int kept = flags & (MAP_NORESERVE | MAP_GROWSDOWN);
    const long a[6] = {(long)at, (long)length, protection, kept | MAP_FIXED | (is_shared ? MAP_SHARED : MAP_PRIVATE),
                       next->fd, (long)offset};
    if (next->fd < 0)
        return RAW(SYS_mmap, at, length, protection, a[3] | MAP_ANONYMOUS, -1, 0);
    for (unsigned i = 0; i < object_count; i++)
        if (object[i].fd == next->fd)
            object[i].is_shared |= is_shared;
    if (is_shared && !next->is_writable)
        return map_for_reading(next->fd, a);
    return RAW(SYS_mmap, a[0], a[1], a[2], a[3], a[4], a[5]);
}

struct detaching {
    uintptr_t at;
    uint64_t inode, length;
};

static void detached_find(const struct map_line *line, void *context)
{
    struct detaching *d = context;
    if (line->from == d->at && text_starts(line->name, NAME))
        d->inode = line->inode;
}

void object_detach(uintptr_t at)
{
    struct detaching d = {.at = at};
    struct stat st;
    maps_each(detached_find, &d);
    for (unsigned i = 0; i < object_count && d.inode; i++)
        if (object[i].inode == d.inode && !RAW(SYS_fstat, object[i].fd, &st))
            RAW(SYS_munmap, at, st.st_size);
}

/* ---- fork ---- */

static bool are_shared(void)
{
    for (unsigned i = 0; i < object_count; i++)
        if (object[i].is_shared)
            return true;
    return false;
}

void objects_fork(struct object_fork *f)
{
    if (object_count)
        sweep();
    if (!are_shared() || RAW(SYS_pipe2, f->pipe, O_CLOEXEC))
        f->pipe[0] = -1;
}

void objects_forked(struct object_fork *f, bool is_child)
{
    char byte;
    for (unsigned i = 0; i < object_count; i++) {
        if (!object[i].is_shared)
            object[i].is_common = true;
        else if (is_child)
            batch_add(&object[i]);
    }
    batch_finish();
    if (f->pipe[0] < 0)
        return;
    RAW(SYS_close, f->pipe[1]);
    if (!is_child) /* until the child is done, or gone */
        RAW(SYS_read, f->pipe[0], &byte, 1);
    RAW(SYS_close, f->pipe[0]);
}
