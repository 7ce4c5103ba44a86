/* Memory calls are executed in a replay too: the program must find the same bytes at the same addresses. What a mapped file
 * showed comes from the stream (mapped.c, objects.c), but for programs and libraries (images): those are checked by build-id before
 * the replay and mapped again. mmap(2), elf(5). */
#include "shim/shim.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shim/door.h"
#include "trace/handed.h"

static int mapping_fd;         /* the kernel's: the program's descriptor may be a simulated one */
static bool mapping_is_image; /* of the mmap under way; the baton is held */
static bool mapping_is_apart; /* what it shows stands in records of its own */

/* For another build, whose mappings may lie elsewhere. */
#define MOVED_MOST 64
static struct moved {
    uintptr_t at;
    size_t length;
    uintptr_t by;
} moved_mapping[MOVED_MOST] LARGE;
static unsigned moved_count;

/* A program or a library, and no object file that a linker reads. elf(5). */
static bool is_elf(int fd)
{
    uint8_t head[18];
    uint16_t type;
    if (RAW(SYS_pread64, fd, head, sizeof head, 0) != sizeof head || memcmp(head, ELFMAG, 4))
        return false;
    memcpy(&type, head + 16, sizeof type);
    return type == ET_EXEC || type == ET_DYN;
}

/* Files that were made in the run, as libraries that Java and Python unpack, are gone soon: what they hold is recorded, like a file's. */
static bool is_passing(int fd)
{
    struct stat st;
    if (simulated || stream.unkept || RAW(SYS_fstat, fd, &st))
        return false;
    uint64_t changed = (uint64_t)st.st_ctim.tv_sec * 1000000000u + (uint64_t)st.st_ctim.tv_nsec;
    return !st.st_nlink || changed >= stream.run->began;
}

/* The note of this owner and type in an image mapped at `base`; 0 if it has none within `size` bytes. elf(5). */
static size_t elf_note(const uint8_t *base, size_t size, const char *owner, uint32_t type, const uint8_t **found)
{
    const Elf64_Ehdr *head = (const void *)base;
    if (size < sizeof *head || head->e_phoff + head->e_phnum * sizeof(Elf64_Phdr) > size)
        return 0;
    const Elf64_Phdr *ph = (const void *)(base + head->e_phoff);
    for (int i = 0; i < head->e_phnum; i++) {
        if (ph[i].p_type != PT_NOTE || ph[i].p_offset + ph[i].p_filesz > size)
            continue;
        const uint8_t *at = base + ph[i].p_offset, *end = at + ph[i].p_filesz;
        while (at + sizeof(Elf64_Nhdr) <= end) {
            const Elf64_Nhdr *note = (const void *)at;
            const uint8_t *name = at + sizeof *note, *text = name + ((note->n_namesz + 3) & ~3u);
            if (note->n_type == type && note->n_namesz == 4 && !memcmp(name, owner, 4) && text + note->n_descsz <= end)
                return *found = text, note->n_descsz;
            at = text + ((note->n_descsz + 3) & ~3u);
        }
    }
    return 0;
}

size_t elf_build_id(const uint8_t *base, size_t size, const uint8_t **id)
{
    return elf_note(base, size, "GNU", NT_GNU_BUILD_ID, id);
}

bool elf_is_go(const uint8_t *base, size_t size)
{
    const uint8_t *id;
    return elf_note(base, size, "Go\0", 4, &id) > 0;
}

static void memory_image_note(const char *path, const struct stat *file, const void *base, size_t size)
{
    const uint8_t *id = NULL;
    size_t length = base ? elf_build_id(base, size, &id) : 0;
    if (base && elf_is_go(base, size))
        loader_has_go = true;
    if (base && stream.is_linking)
        linking_image(base, path);
    const bool is_late_library = base && !simulated && !stream.is_linking; /* start_complete sees to the others */
    const bool has_stamp = is_late_library && !length;
    if (is_late_library)
        library_hand_over(path, id, length);
    uint8_t *p = stream_event(TRACE_IMAGE, TRACE_IMAGE_FIELDS + has_stamp, strlen(path) + length);
    if (!p)
        return;
    p = pack_int(pack_int(put_text(p, path), (int64_t)(uintptr_t)base), (int64_t)size);
    p = put_bytes(p, id, length);
    stream_publish(has_stamp ? pack_int(p, (int64_t)handed_stamp(file)) : p);
}

/* The file that was mapped last: a library is mapped in four pieces or five. */
static struct {
    struct stat is;
    bool is_image;
    bool is_elf;
    unsigned linker_file; /* in the simulated world it has no descriptor that stays, but while ld.so has it open */
    char path[4096]; /* "": not asked yet */
} last;

static bool is_image(int fd, bool is_private)
{
    struct stat st;
    if (RAW(SYS_fstat, fd, &st))
        return false;
    bool is_same = st.st_dev == last.is.st_dev && st.st_ino == last.is.st_ino &&
                   st.st_ctim.tv_sec == last.is.st_ctim.tv_sec && st.st_ctim.tv_nsec == last.is.st_ctim.tv_nsec;
    if (!is_same) {
        last.is = st;
        last.is_elf = is_elf(fd);
        last.is_image = last.is_elf && !is_passing(fd);
        last.path[0] = 0;
    }
    if (last.is_elf)
        return last.is_image && is_private;
    return !stream.unkept && installed_is_data(fd, &st) && !is_passing(fd);
}

static void image_note(const struct call *call, long result, int fd)
{
    char link[32], *end = link + sizeof link;
    /* Before the program runs there is one thread, and the kernel knows the shorter way from the loader's own look. */
    text_append_int(text_append(link, end, stream.is_linking ? "/proc/self/fd/" : "/proc/thread-self/fd/"), end, fd);
    long n = last.path[0] && (!simulated || last.linker_file) ? 0 : reach_readlink(link, last.path, sizeof last.path - 1);
    if (n)
        last.path[n > 0 ? n : 0] = 0;
    bool head = (simulated || last.is_elf) && call->arg[5] == 0 && call->arg[2] & PROT_READ;
    memory_image_note(last.path, &last.is, head ? (void *)result : NULL, (size_t)call->arg[1]);
    cpuid_library_mapped(last.path, call, result);
}

/* How much of a file mapping is written down: up to the end of the file. */
size_t memory_mapping_length(const struct call *call, long result)
{
    struct stat st;
    (void)result;
    if (call->arg[3] & MAP_ANONYMOUS || mapping_is_image || mapping_is_apart || stream.unkept)
        return 0;
    if (RAW(SYS_fstat, mapping_fd, &st) || st.st_size <= call->arg[5])
        return 0;
    size_t left = (size_t)(st.st_size - call->arg[5]), whole = memory_pages((size_t)call->arg[1]);
    return left < whole ? left : whole;
}

static uintptr_t moved(uintptr_t recorded);

/* As the program did it, which may not be allowed to write there itself. */
void memory_mapped_apply(uint8_t *fields)
{
    size_t length;
    uint8_t *at = (uint8_t *)moved((uintptr_t)trace_int(&fields));
    const uint8_t *data = trace_blob(&fields, &length);
    long memory = data ? RAW(SYS_open, "/proc/thread-self/mem", O_RDWR | O_CLOEXEC, 0) : -1;
    if (memory >= 0)
        object_write((int)memory, data, length, (uint64_t)(uintptr_t)at);
    RAW(SYS_close, memory);
}

bool memory_maps_file(const struct call *call)
{
    return call->nr == SYS_mmap && !(call->arg[3] & MAP_ANONYMOUS);
}

/* Where another build finds its file mappings: at the recorded place if nothing of its own lies there. */
static uintptr_t place_of(const struct call *call, uintptr_t recorded)
{
    if (call->arg[3] & MAP_FIXED)
        return (uintptr_t)call->arg[0];
    for (int i = 0; i < 2; i++) {
        long at = RAW(SYS_mmap, i ? 0 : recorded, call->arg[1], PROT_NONE,
                      MAP_PRIVATE | MAP_ANONYMOUS | (i ? 0 : MAP_FIXED_NOREPLACE), -1, 0);
        if (at >= 0 || at < -4095)
            return (uintptr_t)at;
    }
    return recorded;
}

static void moved_note(const struct call *call, uintptr_t recorded, uintptr_t at)
{
    if (moved_count < MOVED_MOST)
        moved_mapping[moved_count++] = (struct moved){recorded, (size_t)call->arg[1], at - recorded};
}

static uintptr_t moved(uintptr_t recorded)
{
    for (unsigned i = moved_count; i-- > 0;)
        if (recorded >= moved_mapping[i].at && recorded - moved_mapping[i].at < moved_mapping[i].length)
            return recorded + moved_mapping[i].by;
    return recorded;
}

/* What the program reads from the file it is about to map, as a file that the kernel can map. */
static long content_open(int fd)
{
    static uint8_t block[65536] LARGE;
    long real = RAW(SYS_memfd_create, simulated_text(), 1), n;
    long at = 0;
    for (; real >= 0 && (n = program_read(fd, block, sizeof block, (uint64_t)at)) > 0; at += n)
        if (!mapped_is_zero(block, (size_t)n)) /* a hole takes no memory */
            RAW(SYS_pwrite64, real, block, n, at);
    RAW(SYS_ftruncate, real, at);
    return real;
}

/* The place is ours to choose. It is not used again: shmdt does not say how long it was. */
static long segment_attach(const struct call *call)
{
    const long *a = call->arg;
    struct shmid_ds segment;
    if (a[1] || RAW(SYS_shmctl, a[0], IPC_STAT, &segment))
        return RAW(SYS_shmat, a[0], a[1], a[2]);
    const struct call room = {.nr = SYS_mmap,
                              .arg = {0, (long)segment.shm_segsz, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0}};
    long at = loader_place(&room);
    return at < 0 && at >= -4095 ? at : RAW(SYS_shmat, a[0], at, a[2] | SHM_REMAP);
}

long memory_place(const struct call *call)
{
    return call->nr == SYS_shmat ? segment_attach(call) : loader_place(call);
}

static bool shown_note(int fd)
{
    const uint32_t process = linking_shown(fd);
    return process && stream_put(TRACE_SHOWN_BEFORE, 1, (int64_t)process);
}

/* The record of the call, and what belongs to it. `fd` is the kernel's. */
static void memory_note(const struct call *call, long result, int fd)
{
    bool worked = result >= 0 || result < -4095;
    bool maps = call->nr == SYS_mmap || call->nr == SYS_shmat;
    const bool maps_image = mapping_is_image;
    struct mapped_object object = {0};
    if (worked)
        mapped_moved(call, result);
    if (worked && maps_image)
        image_note(call, result, fd);
    else if (worked && maps)
        object = mapped_note(call, result, fd);
    mapping_is_image = maps_image; /* in the simulator, another thread may have mapped a file meanwhile */
    mapping_fd = fd;
    mapping_is_apart = object.is_apart;
    if (worked && stream.is_linking && !mapping_is_image && !mapping_is_apart && memory_maps_file(call))
        mapping_is_apart = shown_note(fd);
    live_note_mapping(call, result, object.is_there ? &object : NULL);
    mapped_contents(call, result, &object);
}

static bool is_linker_image(int fd)
{
    if (last.linker_file != linker_files) {
        last.linker_file = linker_files;
        last.is_image = is_elf(fd);
        last.path[0] = 0;
    }
    return last.is_image;
}

static bool is_host_image(int fd, bool is_private)
{
    struct stat st;
    if (is_elf(fd))
        return is_private;
    return !stream.unkept && !RAW(SYS_fstat, fd, &st) && installed_is_data(fd, &st);
}

/* A simulated file has no descriptor of the kernel's: a file of the host that nobody changed is opened, so is the memory in which
 * the simulator keeps a file that is mapped shared; another one's content is copied. */
static long simulated_map(struct call *call)
{
    const long *a = call->arg;
    bool together = (a[3] & MAP_TYPE) != MAP_PRIVATE;
    const int open = together || !stream.is_linking ? -1 : linker_file_host((int)a[4]);
    long way = open >= 0 ? 0 : simulated_ask(MAIL_MAP, a[4], together, 0);
    long fd = open >= 0 ? open : way < 0 ? way : way ? content_open((int)a[4])
                            : RAW(SYS_open, simulated_text(), (together && simulated_number() ? O_RDWR : O_RDONLY) | O_CLOEXEC, 0);
    if (fd < 0) {
        live_note(call, fd);
        return fd;
    }
    struct call real = *call;
    real.arg[4] = fd;
    if (open < 0)
        last.linker_file = 0;
    mapping_is_image = open >= 0 ? is_linker_image(open) : !way && is_host_image((int)fd, !together);
    long result = memory_place(&real);
    memory_note(call, result, (int)fd);
    if (open < 0)
        RAW(SYS_close, fd);
    return result;
}

/* System V memory of the simulated world lies in a file, as all that its processes share. shmop(2). */
static long simulated_attach_segment(const struct call *call)
{
    const long *a = call->arg;
    long length = simulated_ask(MAIL_SEGMENT, a[0], 0, 0);
    long fd = length < 0 ? length : RAW(SYS_open, simulated_text(), O_RDWR | O_CLOEXEC, 0);
    if (fd < 0) {
        live_note(call, fd);
        return fd;
    }
    int protection = PROT_READ | (a[2] & SHM_RDONLY ? 0 : PROT_WRITE) | (a[2] & SHM_EXEC ? PROT_EXEC : 0);
    int place = !a[1] ? 0 : a[2] & SHM_REMAP ? MAP_FIXED : MAP_FIXED_NOREPLACE;
    long at = a[2] & SHM_RND ? a[1] & -4096l : a[1];
    const struct call map = {.nr = SYS_mmap, .arg = {at, length, protection, MAP_SHARED | place, fd, 0}};
    long result = memory_place(&map);
    RAW(SYS_close, fd);
    mapping_is_image = false;
    if (result < 0 && result > -4096) {
        simulated_ask(SYS_shmdt, a[0], 0, 0);
        result = -EINVAL;
    }
    memory_note(call, result, -1);
    return result;
}

static long simulated_detach_segment(const struct call *call)
{
    const struct mapping *segment = mapped_segment((uintptr_t)call->arg[0]);
    long result = segment ? RAW(SYS_munmap, segment->at, (segment->length + 4095) & ~4095ul) : -EINVAL;
    if (segment)
        simulated_ask(SYS_shmdt, (long)segment->inode, 0, 0);
    memory_note(call, result, -1);
    return result;
}

static long memory_live(struct call *call)
{
    const long *a = call->arg;
    if (simulated && call->nr == SYS_shmat)
        return simulated_attach_segment(call);
    if (simulated && call->nr == SYS_shmdt)
        return simulated_detach_segment(call);
    bool file = memory_maps_file(call);
    if (simulated && file)
        return simulated_map(call);
    mapping_is_image = file && is_image((int)a[4], (a[3] & MAP_TYPE) == MAP_PRIVATE);
    long result = memory_place(call);
    memory_note(call, result, (int)a[4]);
    return result;
}

/* The file that the recorded process mapped. */
static long image_map(const char *path, const struct call *call, long at)
{
    static char below[sizeof stream.file->root + 4096] LARGE;
    const long *a = call->arg;
    text_append(text_append(below, below + sizeof below, stream.file->root), below + sizeof below, path);
    long fd = RAW(SYS_open, below, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0)
        return fd;
    const struct call mapping = {.nr = SYS_mmap, .arg = {at, a[1], a[2], MAP_PRIVATE | MAP_FIXED, fd, a[5]}};
    long result = memory_place(&mapping);
    RAW(SYS_close, fd);
    if (result == at)
        cpuid_library_mapped(path, call, at);
    return result;
}

/* Beyond the end of a file a private mapping faults, so it must be one of a file of the same length. */
static long private_map(const struct call *call, long at, const uint8_t *data, size_t length)
{
    const long *a = call->arg;
    long fd = RAW(SYS_memfd_create, "drd", 1);
    RAW(SYS_ftruncate, fd, a[2] & PROT_READ ? length : (size_t)a[1]);
    for (size_t done = 0; done < length;) {
        long n = RAW(SYS_pwrite64, fd, data + done, length - done, done);
        if (n <= 0)
            return RAW(SYS_close, fd), n;
        done += (size_t)n;
    }
    long result = RAW(SYS_mmap, at, a[1], a[2], MAP_PRIVATE | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    return result;
}

/* A shared one may grow with its file: all of it can be used. Some are mapped with a hundred times the room that they have (bbolt): no
 * memory is set aside for that. */
static long shared_map(const struct call *call, long at, const uint8_t *data, size_t length)
{
    const long *a = call->arg;
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE;
    long result = RAW(SYS_mmap, at, a[1], PROT_READ | PROT_WRITE, flags, -1, 0);
    if (result != at)
        return result;
    if (data)
        memcpy((void *)at, data, length);
    RAW(SYS_mprotect, at, a[1], a[2]);
    return at;
}

/* Of runs whose mappings name no object: each mapping has a copy of its own. */
static long file_map(const struct call *call, long at, const uint8_t *data, size_t length)
{
    return (call->arg[3] & MAP_TYPE) == MAP_PRIVATE ? private_map(call, at, data, length) : shared_map(call, at, data, length);
}

struct joined {
    uintptr_t at;
    int protection;
    bool is_shared;
};

static void joined_take(const struct map_line *line, void *context)
{
    struct joined *j = context;
    if (j->at >= line->from && j->at < line->to)
        *j = (struct joined){j->at, line->protection, line->is_shared};
}

/* The kernel had joined two mappings of one file, and took them for one: mremap(2) knows no other. Here they have copies of their own, which
 * stay two: so the memory is moved by hand. */
static long remap_joined(const long a[6], long recorded)
{
    const size_t old = memory_pages((size_t)a[1]), length = memory_pages((size_t)a[2]), kept = recorded == a[0] ? old : 0;
    struct joined j = {.at = (uintptr_t)a[0]};
    maps_each(joined_take, &j);
    if (j.is_shared || length <= old)
        return -EFAULT;
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
    long made = RAW(SYS_mmap, recorded + (long)kept, length - kept, PROT_READ | PROT_WRITE, flags, -1, 0);
    if ((unsigned long)made > -4096ul)
        return made;
    if (!kept) {
        RAW(SYS_mprotect, a[0], old, PROT_READ);
        for (size_t at = 0; at < old; at += 4096) /* behind the end of a file there is nothing */
            shim_copy((void *)(recorded + (long)at), (void *)(a[0] + (long)at), 4096);
        RAW(SYS_munmap, a[0], old);
    }
    RAW(SYS_mprotect, made, length - kept, j.protection);
    return recorded;
}

static long memory_again(const struct call *call, long recorded, const char *image, const uint8_t *data, size_t length)
{
    const long *a = call->arg;
    long keep = ~(long)(MAP_FIXED_NOREPLACE | MAP_32BIT), result;
    switch (call->nr) {
    case SYS_mmap:
        if (image)
            return image_map(image, call, recorded);
        if (!(a[3] & MAP_ANONYMOUS))
            return file_map(call, recorded, data, length);
        return RAW(SYS_mmap, recorded, a[1], a[2], (a[3] & keep) | MAP_FIXED, -1, 0);
    case SYS_mremap:
        result = recorded == a[0] ? RAW(SYS_mremap, a[0], a[1], a[2], 0)
                                  : RAW(SYS_mremap, a[0], a[1], a[2], a[3] | MREMAP_MAYMOVE | MREMAP_FIXED, recorded);
        return result == -EFAULT ? remap_joined(a, recorded) : result;
    case SYS_shmdt:
        object_detach((uintptr_t)a[0]);
        return 0;
    case SYS_brk: /* one that failed, because of a limit perhaps, answers where the heap ends */
        if (recorded != a[0] && !departure_watches())
            return recorded;
        return memory_place(call);
    default:
        return memory_place(call);
    }
}

static long object_again(const struct call *call, const struct object_next *object, long recorded, const uint8_t *data, size_t length)
{
    const long *a = call->arg;
    if (call->nr == SYS_mmap) {
        if (length && !object_write(object->fd, data, length, (uint64_t)a[5]))
            return -ENOSPC;
        return object_map(object, (uintptr_t)recorded, (size_t)a[1], (int)a[2], (int)a[3], object->is_anonymous ? 0 : (uint64_t)a[5]);
    }
    int protection = PROT_READ | (a[2] & SHM_RDONLY ? 0 : PROT_WRITE) | (a[2] & SHM_EXEC ? PROT_EXEC : 0);
    return object_map(object, (uintptr_t)recorded, (size_t)object->size, protection, MAP_SHARED, 0);
}

/* Some calls that fail have done a part of their work: up to a hole, all that was there (madvise(2), mprotect(2)). */
static bool is_done_in_part(const struct call *call)
{
    return call->nr == SYS_madvise || call->nr == SYS_mprotect || call->nr == SYS_pkey_mprotect;
}

/* Does the record at hand name the object that it maps? */
static bool has_object(const struct call *call)
{
    const struct call_shape *shape = call_shape(call->info);
    bool maps = call->nr == SYS_mmap || call->nr == SYS_shmat;
    return maps && (stream.at[0] & 15) >= 2 + shape->inputs + shape->outputs + TRACE_OBJECT_ELEMENTS;
}

/* The path of the image that is mapped next; NULL: it is none. */
static const char *image_announced(const struct call *call)
{
    static char image[4096] LARGE;
    size_t length;
    if (call->nr != SYS_mmap || trace_peek() != TRACE_IMAGE)
        return NULL;
    const bool has_stamp = (stream.at[0] & 15) > 1 + TRACE_IMAGE_FIELDS;
    uint8_t *p = trace_take(TRACE_IMAGE);
    const uint8_t *path = trace_blob(&p, &length);
    text_copy(image, length + 1 < sizeof image ? length + 1 : sizeof image, (const char *)path);
    trace_int(&p);
    trace_int(&p);
    trace_blob(&p, &length);
    if (has_stamp)
        trace_int(&p);
    trace_done(p);
    return image;
}

/* What another process has written down of the file that is mapped next: replay/linked.c has put it there. On the
 * machine where it was recorded the file itself does as well. */
static const uint8_t *shown_announced(const struct call *call, size_t *length)
{
    char path[sizeof stream.file->dir + 32], *end = path + sizeof path;
    struct stat st;
    if (call->nr != SYS_mmap || !stream.is_linking || trace_peek() != TRACE_SHOWN_BEFORE)
        return NULL;
    uint8_t *p = trace_take(TRACE_SHOWN_BEFORE);
    char *at = text_append(text_append(path, end, stream.file->dir), end, REPLAY_SHOWN);
    text_append_int(at, end, trace_int(&p));
    trace_done(p);
    long fd = RAW(SYS_open, path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0)
        fd = RAW(SYS_open, "/etc/ld.so.cache", O_RDONLY | O_CLOEXEC, 0);
    *length = RAW(SYS_fstat, fd, &st) ? 0 : (size_t)st.st_size;
    long data = RAW(SYS_mmap, 0, *length, PROT_READ, MAP_PRIVATE, fd, 0);
    RAW(SYS_close, fd);
    return data < 0 && data > -4096 ? NULL : (const uint8_t *)data;
}

static struct object_next object_taken(const struct call *call, uint8_t **p)
{
    bool is_file = memory_maps_file(call);
    struct object_next object = object_take(*p, is_file ? (uint64_t)call->arg[5] : 0, is_file ? (uint64_t)call->arg[1] : 1ul << 46);
    for (int i = 0; i < TRACE_OBJECT_ELEMENTS; i++)
        trace_int(p);
    return object;
}

static long memory_trace(struct call *call)
{
    size_t length = 0, shown_length;
    const uint8_t *data = NULL, *shown = shown_announced(call, &shown_length);
    const char *image = image_announced(call);
    struct object_next object = {0};
    uint8_t *p = trace_take((int)call->nr);
    inputs_compare(call, &p);
    long recorded = trace_int(&p);
    bool worked = recorded >= 0 || recorded < -4095;
    if (worked && call->nr == SYS_mmap)
        data = trace_blob(&p, &length);
    if (shown)
        data = shown, length = shown_length;
    bool is_object = worked && has_object(call);
    if (is_object)
        object = object_taken(call, &p);
    trace_done(p);
    if (!worked) {
        if (is_done_in_part(call))
            memory_place(call);
        return recorded;
    }
    if (departure_watches()) {
        uintptr_t at = place_of(call, (uintptr_t)recorded);
        moved_note(call, (uintptr_t)recorded, at);
        recorded = (long)at;
    }
    long result = is_object ? object_again(call, &object, recorded, data, length)
                                  : memory_again(call, recorded, image, data, length);
    if (shown)
        RAW(SYS_munmap, shown, shown_length);
    if (result != recorded)
        trace_failed("memory could not be laid out as recorded", (uint64_t)recorded, (uint64_t)result);
    return recorded;
}

long memory_call(struct call *call)
{
    const bool may_move = call->nr == SYS_mremap;
    overlays_end_at(may_move ? 0 : (uintptr_t)call->arg[0], may_move ? SIZE_MAX : (size_t)call->arg[1]);
    return shim_world == WORLD_TRACE ? memory_trace(call) : memory_live(call);
}
