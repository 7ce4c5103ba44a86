/* What the program has mapped of files and of memory that can be shared, as it is recorded: which object a mapping
 * shows, and what changes in that object otherwise than through the program's own stores. A replay has one copy of each
 * object (objects.c), so it does not matter how often and where it is mapped. mmap(2), shmat(2), proc_pid_mem(5). */
#include "shim/shim.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/falloc.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "shim/descriptors.h"

#define BLOCK 65536ul
#define APART_MIN (1l << 20)  /* bytes: a sparse file of this length is written down piece by piece */
#define OWN_MEMORY UINT32_MAX /* object: the memory of this process, open as a file */
#define SEGMENTS UINT64_MAX   /* device: System V segments, by their number */

static struct mapping first_mappings[MAPPED_FIRST] LARGE;
struct mapping *mapping_table = first_mappings;
unsigned mapping_count OFTEN;
static unsigned mapping_next;
static uint32_t objects_named;
static uint32_t generation = 1; /* raised with each new object: descriptors are looked at anew */
static uint8_t block[BLOCK] LARGE;

/* ---- which object ---- */

static uint32_t object_find(uint64_t device, uint64_t inode)
{
    for (unsigned i = 0; i < mapping_count; i++)
        if (mapping_table[i].device == device && mapping_table[i].inode == inode)
            return mapping_table[i].object;
    return 0;
}

void *table_enlarge(const void *table, size_t row_size, uintptr_t place)
{
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED;
    if (RAW(SYS_mmap, place, MAPPED_MOST * row_size, PROT_READ | PROT_WRITE, flags, -1, 0) != (long)place)
        return NULL;
    return memcpy((void *)place, table, MAPPED_FIRST * row_size);
}

/* A mapping that is unmapped in parts stays in the table. So if the table is full, the oldest are taken to be gone. */
static unsigned mapping_place(void)
{
    if (mapping_count == MAPPED_FIRST && mapping_table == first_mappings)
        mapping_table = table_enlarge(first_mappings, sizeof *mapping_table, MAPPINGS_BASE) ?: first_mappings;
    const unsigned room = mapping_table == first_mappings ? MAPPED_FIRST : MAPPED_MOST;
    return mapping_count < room ? mapping_count++ : mapping_next++ % room;
}

/* Returns its object, which gets a number if it has none. */
static uint32_t mapping_add(struct mapping m, bool is_shared)
{
    if (!m.object) {
        m.object = ++objects_named;
        generation++;
    }
    const unsigned i = mapping_place();
    mapping_table[i] = m;
    if (is_shared)
        common_mapped(&mapping_table[i]);
    return m.object;
}

void mapped_writer_add(uint64_t device, uint64_t inode)
{
    mapping_add((struct mapping){.device = device, .inode = inode, .is_writable = true}, true);
}

/* The object that is open as this descriptor, if it is mapped; else 0. */
HOT uint32_t mapped_object_of(int fd)
{
    struct stat st;
    uint32_t *unmapped = process_vfork_child ? NULL : descriptor_unmapped(fd); /* its descriptors are not ours */
    if (unmapped && *unmapped == generation)
        return 0;
    bool is_file = !program_call(SYS_fstat, fd, (long)&st, 0, 0) && S_ISREG(st.st_mode);
    uint32_t object = is_file ? object_find(st.st_dev, st.st_ino) : 0;
    if (!object && unmapped)
        *unmapped = generation;
    return object;
}

/* ---- what it holds ---- */

/* `hole`: so many bytes from `offset` on are zeros now, except for `length` bytes of data. */
static void content_note(uint32_t object, int64_t size, uint64_t offset, uint64_t hole, const void *data, size_t length)
{
    uint8_t *p = stream_event(TRACE_CONTENT, 5, length);
    if (!p)
        return;
    p = pack_int(pack_int(p, object), size);
    p = pack_bin_header(pack_int(pack_int(p, (int64_t)offset), (int64_t)hole), (uint32_t)length);
    memcpy(p, data, length);
    stream_publish(p + length);
}

void mapped_content_note(uint32_t object, uint64_t offset, const void *data, size_t length)
{
    content_note(object, -1, offset, 0, data, length);
}

bool mapped_is_zero(const uint8_t *data, size_t length)
{
    return !length || (!data[0] && !memcmp(data, data + 1, length - 1));
}

/* From where the object is mapped: for descriptors that may not be read. */
static long content_read_memory(uint32_t object, uint64_t offset, size_t length)
{
    for (unsigned i = 0; i < mapping_count; i++) {
        const struct mapping *m = &mapping_table[i];
        if (m->object != object || offset < m->offset || offset - m->offset >= m->length)
            continue;
        size_t there = m->length - (size_t)(offset - m->offset), n = there < length ? there : length;
        if (!shim_copy(block, (const uint8_t *)m->at + (offset - m->offset), n))
            return (long)n;
    }
    return 0;
}

static long content_read(uint32_t object, int fd, uint64_t offset, size_t length)
{
    long n = program_read(fd, block, length, offset);
    return n == -EBADF ? content_read_memory(object, offset, length) : n;
}

/* The next place with data: lseek(2). The position is the program's, and is put back. */
static uint64_t data_next(int fd, uint64_t from, uint64_t to)
{
    long place = program_call(SYS_lseek, fd, 0, SEEK_CUR, 0);
    long next = program_call(SYS_lseek, fd, (long)from, SEEK_DATA, 0);
    program_call(SYS_lseek, fd, place, SEEK_SET, 0);
    return next == -ENXIO ? to : next < 0 ? from : (uint64_t)next;
}

/* All of this range, as it is; `empties`: there was something else before. */
static void range_note(uint32_t object, int fd, uint64_t from, uint64_t to, bool is_sparse, bool empties)
{
    long n = 1;
    if (empties)
        content_note(object, -1, from, to - from, NULL, 0);
    while (n > 0 && from < to) {
        if (is_sparse && (from = data_next(fd, from, to)) >= to)
            return;
        n = content_read(object, fd, from, to - from < BLOCK ? to - from : BLOCK);
        if (n > 0 && !mapped_is_zero(block, (size_t)n))
            content_note(object, -1, from, 0, block, (size_t)n);
        from += n > 0 ? (uint64_t)n : 0;
    }
}

/* What there is from `address` on, up to the end of the object. Of a segment only the pages that somebody has used: to
 * look at the others would make them (mincore(2)). */
static void memory_note(uint32_t object, uintptr_t address, size_t length, uint64_t offset, bool used_alone)
{
    static uint8_t used[BLOCK / 4096];
    for (size_t at = 0; at < length; at += BLOCK) {
        size_t n = length - at < BLOCK ? length - at : BLOCK;
        bool is_told = used_alone && !RAW(SYS_mincore, address + at, n, used);
        for (size_t page = 0; page < n; page += 4096) {
            size_t part = n - page < 4096 ? n - page : 4096;
            if (is_told && !(used[page / 4096] & 1))
                continue;
            if (shim_copy(block, (const uint8_t *)address + at + page, part))
                return;
            if (!mapped_is_zero(block, part))
                content_note(object, -1, offset + at + page, 0, block, part);
        }
    }
}

/* ---- mappings ---- */

static bool is_writable(int fd)
{
    long flags = RAW(SYS_fcntl, fd, F_GETFL, 0);
    return flags >= 0 && (flags & O_ACCMODE) == O_RDWR;
}

static struct mapped_object segment_note(const struct call *call, long result)
{
    struct shmid_ds segment = {0};
    uint64_t number = (uint64_t)call->arg[0];
    program_call(SYS_shmctl, (long)number, IPC_STAT, (long)&segment, 0);
    size_t length = segment.shm_segsz;
    uint32_t object = mapping_add((struct mapping){.device = SEGMENTS,
                                                   .inode = number,
                                                   .object = object_find(SEGMENTS, number),
                                                   .at = (uintptr_t)result,
                                                   .length = length,
                                                   .is_writable = !(call->arg[2] & SHM_RDONLY)},
                                  true);
    return (struct mapped_object){
        .is_there = true, .is_apart = true, .number = object, .size = (int64_t)length, .flags = TRACE_OBJECT_WRITABLE};
}

/* Memory without a file; where it is private, nobody need know more of it. */
static struct mapped_object anonymous_note(const struct call *call, long result)
{
    size_t length = (size_t)call->arg[1];
    struct mapped_object object = {.size = (int64_t)length, .flags = TRACE_OBJECT_WRITABLE | TRACE_OBJECT_ANONYMOUS};
    object.is_there = (call->arg[3] & MAP_TYPE) != MAP_PRIVATE;
    if (object.is_there)
        object.number =
            mapping_add((struct mapping){.at = (uintptr_t)result, .length = length, .is_writable = true}, true);
    return object;
}

struct mapped_object mapped_note(const struct call *call, long result, int fd)
{
    const long *a = call->arg;
    struct stat st, real;
    if (stream.unkept)
        return (struct mapped_object){0};
    if (call->nr == SYS_shmat)
        return segment_note(call, result);
    if (a[3] & MAP_ANONYMOUS)
        return anonymous_note(call, result);
    bool is_copy = simulated && (a[3] & MAP_TYPE) == MAP_PRIVATE; /* in that world, nothing that changes later shows */
    if (is_copy || program_call(SYS_fstat, (int)a[4], (long)&st, 0, 0) || RAW(SYS_fstat, fd, &real))
        return (struct mapped_object){0};
    struct mapped_object object = {
        .is_there = true, .size = a[1], .flags = TRACE_OBJECT_WRITABLE | TRACE_OBJECT_ANONYMOUS};
    if (!S_ISREG(real.st_mode)) /* /dev/zero gives memory; what another device shows nobody knows */
        return object;
    uint64_t from = (uint64_t)a[5], size = (uint64_t)real.st_size, length = memory_pages((size_t)a[1]);
    uint64_t there = from >= size ? 0 : size - from < length ? size - from : length;
    object.size = real.st_size;
    object.flags = is_writable(fd) ? TRACE_OBJECT_WRITABLE : 0;
    object.number = mapping_add((struct mapping){.device = st.st_dev,
                                                 .inode = st.st_ino,
                                                 .object = object_find(st.st_dev, st.st_ino),
                                                 .at = (uintptr_t)result,
                                                 .length = length,
                                                 .offset = from,
                                                 .is_writable = object.flags & TRACE_OBJECT_WRITABLE}, /* mprotect(2) */
                                (a[3] & MAP_TYPE) != MAP_PRIVATE);
    object.is_sparse = there >= APART_MIN && (uint64_t)real.st_blocks * 512 < there / 2;
    object.is_apart = object.is_sparse || !(a[2] & PROT_READ);
    return object;
}

void mapped_contents(const struct call *call, long result, const struct mapped_object *object)
{
    uint64_t size = (uint64_t)object->size, from = (uint64_t)call->arg[5], length = memory_pages((size_t)call->arg[1]);
    if (!object->is_apart)
        return;
    if (call->nr == SYS_shmat)
        memory_note(object->number, (uintptr_t)result, size, 0, true);
    else if (from < size)
        range_note(object->number, (int)call->arg[4], from, size - from < length ? size : from + length,
                   object->is_sparse, false);
}

static void mapping_remove(unsigned i)
{
    common_unmapped(&mapping_table[i]);
    mapping_table[i] = mapping_table[--mapping_count];
}

static void mapping_gone(uintptr_t from, size_t length)
{
    for (unsigned i = mapping_count; i-- > 0;)
        if (mapping_table[i].object != OWN_MEMORY && mapping_table[i].at >= from &&
            mapping_table[i].at + mapping_table[i].length <= from + length)
            mapping_remove(i);
}

/* mremap(2): it may be longer now, and show more of its object; or be there twice. */
static void mapping_remapped(const long a[6], uintptr_t to)
{
    uintptr_t from = (uintptr_t)a[0];
    size_t before = (size_t)a[1], length = (size_t)a[2];
    struct mapping m = {0};
    for (unsigned i = 0; i < mapping_count && !m.object; i++)
        if (mapping_table[i].object != OWN_MEMORY && from >= mapping_table[i].at &&
            from - mapping_table[i].at < mapping_table[i].length)
            m = mapping_table[i];
    if (before && !(a[3] & MREMAP_DONTUNMAP))
        mapping_gone(from, before);
    if (a[3] & MREMAP_FIXED)
        mapping_gone(to, length);
    if (!m.object)
        return;
    m.offset += from - m.at;
    m.at = to;
    m.length = length;
    mapping_add(m, m.common);
    if (length > before && before)
        memory_note(m.object, to + before, length - before, m.offset + before, false);
}

const struct mapping *mapped_segment(uintptr_t at)
{
    for (unsigned i = 0; i < mapping_count; i++)
        if (mapping_table[i].device == SEGMENTS && mapping_table[i].at == at)
            return &mapping_table[i];
    return NULL;
}

static void segment_gone(uintptr_t at)
{
    for (unsigned i = mapping_count; i-- > 0;)
        if (mapping_table[i].device == SEGMENTS && mapping_table[i].at == at)
            mapping_remove(i);
}

void mapped_moved(const struct call *call, long result)
{
    const long *a = call->arg;
    if (!mapping_count)
        return;
    switch (call->nr) {
    case SYS_munmap: mapping_gone((uintptr_t)a[0], ((size_t)a[1] + 4095) & ~4095ul); break;
    case SYS_mremap: mapping_remapped(a, (uintptr_t)result); break;
    case SYS_shmdt: segment_gone((uintptr_t)a[0]); break;
    case SYS_mmap:
        if (a[3] & MAP_FIXED)
            mapping_gone((uintptr_t)result, ((size_t)a[1] + 4095) & ~4095ul);
        break;
    }
}

/* ---- files that change ---- */

/* Does any mapping show some of this range? What none shows is told when it is mapped. */
static bool is_shown(uint32_t object, uint64_t from, uint64_t to)
{
    for (unsigned i = 0; i < mapping_count; i++)
        if (mapping_table[i].object == object && from < mapping_table[i].offset + mapping_table[i].length &&
            to > mapping_table[i].offset)
            return true;
    return false;
}

struct taking {
    uint8_t *to;
    size_t left;
};

static void take(void *context, const void *data, size_t length)
{
    struct taking *t = context;
    size_t n = length < t->left ? length : t->left;
    if (shim_copy(t->to, data, n))
        memset(t->to, 0, n);
    t->to += n;
    t->left -= n;
}

/* The file that is the memory of the process: what is written there is at that address, whether it may be written or
 * not. */
static void own_memory_written(const struct call *call, uint64_t address, size_t length)
{
    uint8_t *p = stream_event(TRACE_MAPPED, 2, length);
    if (!p)
        return;
    struct taking t = {pack_bin_header(pack_int(p, (int64_t)address), (uint32_t)length), length};
    inputs_each(call, take, &t);
    stream_publish(t.to);
}

/* Is it /proc/self/mem, by whatever name? Those of other processes are not looked at. */
static bool is_own_memory(int fd)
{
    char link[40], target[64] = "", own[32], *end = link + sizeof link;
    text_append_int(text_append(link, end, "/proc/thread-self/fd/"), end, fd);
    long n = reach_readlink(link, target, sizeof target - 1);
    target[n > 0 ? n : 0] = 0;
    end = own + sizeof own;
    text_append(text_append_int(text_append(own, end, "/proc/"), end, RAW(SYS_getpid)), end, "/");
    return text_starts(target, own) && text_equal(text_base_name(target), "mem");
}

static void written(const struct call *call, long length)
{
    int fd = (int)call->arg[0];
    uint32_t object = length > 0 && mapping_count ? mapped_object_of(fd) : 0;
    bool is_placed =
        call->nr != SYS_write && call->nr != SYS_writev && !(call->nr == SYS_pwritev2 && call->arg[3] == -1);
    bool may_be_common = length > 0 && common_may_be(fd);
    if (!object && !may_be_common)
        return;
    uint64_t offset =
        is_placed ? (uint64_t)call->arg[3] : (uint64_t)(program_call(SYS_lseek, fd, 0, SEEK_CUR, 0) - length);
    if (may_be_common && object != OWN_MEMORY)
        common_written(fd, offset, (uint64_t)length);
    if (!object)
        return;
    if (object == OWN_MEMORY) {
        if (is_own_memory(fd)) /* after a fork it is the parent's */
            own_memory_written(call, offset, (size_t)length);
        return;
    }
    overlays_end_in(object, offset, offset + (uint64_t)length);
    if (!is_shown(object, offset, offset + (uint64_t)length))
        return;
    uint8_t *p = stream_event(TRACE_CONTENT, 5, 0); /* the call's own record has the data */
    if (!p)
        return;
    p = pack_int(pack_int(p, object), -1);
    p = pack_int(pack_int(p, (int64_t)offset), length);
    *p = 0xc0; /* nil */
    stream_publish(p + 1);
}

HOT bool mapped_may_be(int fd)
{
    const uint32_t *unmapped = descriptor_unmapped(fd);
    return RARELY(!unmapped) || RARELY(mapping_count && *unmapped != generation) || common_may_be(fd);
}

/* `length` bytes came into the file from another, at *place or where its position was. */
static void filled(int fd, const long *place, long length)
{
    uint32_t object = length > 0 && mapping_count ? mapped_object_of(fd) : 0;
    bool may_be_common = length > 0 && common_may_be(fd);
    int64_t end;
    if (object == OWN_MEMORY || (!object && !may_be_common))
        return;
    if (!place || shim_copy(&end, place, sizeof end))
        end = program_call(SYS_lseek, fd, 0, SEEK_CUR, 0);
    if (may_be_common)
        common_written(fd, (uint64_t)(end - length), (uint64_t)length);
    overlays_end_in(object, (uint64_t)(end - length), (uint64_t)end);
    if (object && is_shown(object, (uint64_t)(end - length), (uint64_t)end))
        range_note(object, fd, (uint64_t)(end - length), (uint64_t)end, false, true);
}

static void resized(uint32_t object, int64_t size)
{
    if (object && object != OWN_MEMORY)
        content_note(object, size, 0, 0, NULL, 0);
}

static void truncated_by_name(long directory, const char *path, int64_t size)
{
    struct stat st;
    if (!program_call(SYS_newfstatat, directory, (long)path, (long)&st, 0))
        resized(object_find(st.st_dev, st.st_ino), size);
}

static void allocated(const struct call *call)
{
    const long *a = call->arg;
    uint32_t object = mapped_object_of((int)a[0]);
    struct stat st;
    if (!object || object == OWN_MEMORY || program_call(SYS_fstat, (int)a[0], (long)&st, 0, 0))
        return;
    if (a[1] & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) {
        resized(object, st.st_size);
        range_note(object, (int)a[0], 0, (uint64_t)st.st_size, false, true);
    } else {
        bool empties = a[1] & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE);
        content_note(object, st.st_size, (uint64_t)a[2], empties ? (uint64_t)a[3] : 0, NULL, 0);
    }
}

/* io_getevents(2): writes that have ended. */
static void completed(const struct io_event *event, long count)
{
    struct io_event one;
    struct iocb cb;
    for (long i = 0; i < count; i++) {
        if (shim_copy(&one, event + i, sizeof one) || one.res <= 0 || shim_copy(&cb, (void *)one.obj, sizeof cb) ||
            (cb.aio_lio_opcode != IOCB_CMD_PWRITE && cb.aio_lio_opcode != IOCB_CMD_PWRITEV))
            continue;
        uint32_t object = mapping_count ? mapped_object_of((int)cb.aio_fildes) : 0;
        if (common_may_be((int)cb.aio_fildes))
            common_written((int)cb.aio_fildes, (uint64_t)cb.aio_offset, (uint64_t)one.res);
        if (object && object != OWN_MEMORY)
            range_note(object, (int)cb.aio_fildes, (uint64_t)cb.aio_offset, (uint64_t)(cb.aio_offset + one.res), false,
                       true);
    }
}

static void opened(long directory, const char *path, long flags, long fd)
{
    struct stat st;
    long length = shim_string(path, 4096);
    if (flags & O_TRUNC && mapping_count)
        truncated_by_name(directory, path, 0);
    if (length < 3 || simulated || !text_equal(path + length - 3, "mem") || !is_own_memory((int)fd) ||
        RAW(SYS_fstat, fd, &st))
        return;
    if (!object_find(st.st_dev, st.st_ino))
        mapping_add((struct mapping){.device = st.st_dev, .inode = st.st_ino, .object = OWN_MEMORY}, false);
    generation++;
}

HOT void mapped_changed(const struct call *call, long result)
{
    const long *a = call->arg;
    if (result < 0 || stream.unkept)
        return;
    switch (call->nr) {
    case SYS_open: opened(AT_FDCWD, (const char *)a[0], a[1], result); return;
    case SYS_openat: opened(a[0], (const char *)a[1], a[2], result); return;
    case SYS_creat: opened(AT_FDCWD, (const char *)a[0], O_TRUNC, result); return;
    case SYS_sendfile: outputs_filled((int)a[0], (int)a[1], (const long *)a[2], result); break;
    case SYS_copy_file_range:
    case SYS_splice: outputs_filled((int)a[2], (int)a[0], (const long *)a[1], result); break;
    }
    switch (call->nr) {
    case SYS_write:
    case SYS_pwrite64:
    case SYS_writev:
    case SYS_pwritev:
    case SYS_pwritev2: written(call, result); return;
    case SYS_sendfile: filled((int)a[0], NULL, result); return;
    case SYS_copy_file_range:
    case SYS_splice: filled((int)a[2], (const long *)a[3], result); return;
    case SYS_io_getevents:
    case SYS_io_pgetevents: completed((const struct io_event *)a[3], result); return;
    }
    if (!mapping_count)
        return;
    switch (call->nr) {
    case SYS_ftruncate: resized(mapped_object_of((int)a[0]), a[1]); return;
    case SYS_truncate: truncated_by_name(AT_FDCWD, (const char *)a[0], a[1]); return;
    case SYS_fallocate: allocated(call); return;
    }
}
