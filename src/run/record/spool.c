#include "record/spool.h"
#include "record/identity.h"
#include "record/sweep.h"
#include "store/cpu.h"
#include "trace/slow.h"
#include "util/file.h"
#include "util/monotonic.h"
#include "util/text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* ---- the directory ---- */

static bool make_directory(struct spool *s, const char *base)
{
    int n = snprintf(s->dir, sizeof s->dir, "%s/" SPOOL_PREFIX "XXXXXX", base);
    if (n < 0 || n >= (int)sizeof s->dir) {
        errno = ENAMETOOLONG;
        return false;
    }
    if (!mkdtemp(s->dir)) /* 0700 */
        return false;
    chmod(s->dir, 0711); /* a process that becomes another user gets a directory in it. The files here are 0600 */
    return true;
}

static bool map_run(struct spool *s, int flags, struct drd_error *e)
{
    char path[420];
    struct stat st;
    snprintf(path, sizeof path, "%s/run", s->dir);
    s->lock = open(path, O_RDWR | O_CLOEXEC | flags, 0600);
    if (s->lock < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    if (flock(s->lock, LOCK_EX | LOCK_NB) < 0)
        return error_set(e, DRD_EXIT_CANNOT, "this run is still being recorded");
    if ((flags & O_CREAT) && ftruncate(s->lock, sizeof *s->run) < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    /* The previous release had no inboxes. A repair of its spool does not touch them. */
    const off_t least = offsetof(struct spool_run, has_inboxes);
    if (fstat(s->lock, &st) < 0 || st.st_size < least || st.st_size > (off_t)sizeof *s->run)
        return error_set(e, DRD_EXIT_CANNOT, "%s: this unfinished recording is from another version of DRD", path);
    void *at = mmap(NULL, sizeof *s->run, PROT_READ | PROT_WRITE, MAP_SHARED, s->lock, 0);
    if (at == MAP_FAILED)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    s->run = at;
    return true;
}

static bool reserve(const struct spool *s, const void *from, const void *to)
{
    return !posix_fallocate(s->lock, (const char *)from - (const char *)s->run, (const char *)to - (const char *)from);
}

/* So a full file system shows here, and not as SIGBUS in the recorder or a node. The two large tables get their memory as
 * they fill: shim/room.c. */
static bool reserve_run(struct spool *s, struct drd_error *e)
{
    const struct spool_run *run = s->run;
    if (reserve(s, run, &run->process[64]) && reserve(s, run->process + SPOOL_PROCESSES, run->common_page) &&
        reserve(s, run->common_page + SPOOL_PAGES, run + 1))
        return true;
    return error_set(e, DRD_EXIT_CANNOT, "%s: no space left for the recording buffer", s->dir);
}

/* If this fails, nothing may read the mapping: its pages may have no memory. */
static bool create_in(struct spool *s, const char *base, struct drd_error *e)
{
    if (!make_directory(s, base))
        return error_set_errno(e, DRD_EXIT_CANNOT, "DRD_SPOOL_BASE=%s: cannot create the recording buffer in this directory", base);
    if (map_run(s, O_CREAT | O_EXCL, e) && reserve_run(s, e))
        return true;
    spool_close(s);
    spool_remove(s);
    return false;
}

/* The nodes' own disks are the last choice: there the spool disturbs their fsync (p99 three times as long). */
static bool create_anywhere(struct spool *s, const char *run_file, struct drd_error *e)
{
    char path[PATH_MAX];
    const char *base = getenv("DRD_SPOOL_BASE"), *temporary = getenv("TMPDIR");
    if (base && *base)
        return create_in(s, realpath(base, path) ? path : base, e);
    if (create_in(s, "/dev/shm", NULL) || (temporary && *temporary == '/' && create_in(s, temporary, NULL)))
        return true;
    snprintf(path, sizeof path, "%s", run_file);
    if (create_in(s, dirname(path), NULL))
        return true;
    return error_set(e, DRD_EXIT_CANNOT, "cannot create the recording buffer: /dev/shm, $TMPDIR and the run's directory are full or not writable; set DRD_SPOOL_BASE");
}

bool spool_create(struct spool *s, const char *run_file, struct drd_error *e)
{
    memset(s, 0, sizeof *s);
    s->lock = -1;
    struct sweep sweep = {.except = run_file};
    sweep_all(&sweep);
    if (!create_anywhere(s, run_file, e)) {
        *s->dir = 0; /* A failed mkdtemp leaves a name that is not ours. */
        return false;
    }
    s->run->abi = SPOOL_ABI;
    s->run->next_process = 1;
    s->run->node_count = 1;
    s->run->recorder_pid = (uint32_t)getpid();
    s->run->began = clock_ns(CLOCK_REALTIME);
    snprintf(s->run->run_file, sizeof s->run->run_file, "%s", run_file);
    snprintf(s->run->overflow, sizeof s->run->overflow, "%.*s-spool", (int)sizeof s->run->overflow - 8, run_file);
    cpu_table_read(&s->run->cpuid);
    const char *features = getenv(CPU_ENV_FEATURES);
    if (!features || strcmp(features, "all"))
        cpu_table_restrict(&s->run->cpuid);
    s->run->slow = slow_paths(getenv(SLOW_VARIABLE));
    s->run->magic = SPOOL_MAGIC;
    return true;
}

bool spool_open(struct spool *s, const char *dir, struct drd_error *e)
{
    memset(s, 0, sizeof *s);
    s->lock = -1;
    snprintf(s->dir, sizeof s->dir, "%s", dir);
    if (map_run(s, 0, e)) {
        if (s->run->magic == SPOOL_MAGIC && s->run->abi == SPOOL_ABI)
            return true;
        error_set(e, DRD_EXIT_CANNOT, "%s: this unfinished recording is from another version of DRD", dir);
    }
    spool_close(s);
    return false;
}

#define AWAITED 500 /* times 10 ms */

bool spool_await(struct spool *s, const char *dir, struct drd_error *e)
{
    const struct timespec pause = {0, 10000000};
    for (int i = 0; i < AWAITED; i++) {
        errno = 0;
        if (spool_open(s, dir, NULL))
            return true;
        if (errno != EWOULDBLOCK)
            break;
        nanosleep(&pause, NULL);
    }
    return spool_open(s, dir, e);
}

void spool_close(struct spool *s)
{
    if (s->run)
        munmap(s->run, sizeof *s->run);
    if (s->lock >= 0)
        close(s->lock);
    s->run = NULL;
    s->lock = -1;
}

void spool_remove_directory(const char *path)
{
    DIR *dir = *path ? opendir(path) : NULL;
    struct dirent *entry;
    while (dir && (entry = readdir(dir)))
        if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..") && unlinkat(dirfd(dir), entry->d_name, 0)) {
            char inner[PATH_MAX];
            snprintf(inner, sizeof inner, "%s/%s", path, entry->d_name);
            spool_remove_directory(inner);
        }
    if (dir) {
        closedir(dir);
        rmdir(path);
    }
}

uint64_t spool_bytes(const char *path)
{
    DIR *dir = opendir(path);
    struct dirent *entry;
    struct stat st;
    uint64_t bytes = 0;
    while (dir && (entry = readdir(dir)))
        if (!fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) && S_ISREG(st.st_mode))
            bytes += (uint64_t)st.st_blocks * 512;
    if (dir)
        closedir(dir);
    return bytes;
}

void spool_remove(struct spool *s)
{
    if (s->run)
        spool_remove_directory(s->run->overflow);
    spool_remove_directory(s->dir);
    *s->dir = 0;
    spool_close(s);
}

/* ---- processes ---- */

uint32_t spool_count(const struct spool *s)
{
    uint32_t next = __atomic_load_n(&s->run->next_process, __ATOMIC_ACQUIRE);
    return next < SPOOL_PROCESSES ? next : SPOOL_PROCESSES;
}

struct spool_process *spool_slot(const struct spool *s, uint32_t process)
{
    return &s->run->process[process];
}

enum spool_state spool_state(const struct spool *s, uint32_t process)
{
    return __atomic_load_n(&s->run->process[process].state, __ATOMIC_ACQUIRE);
}

uint64_t spool_head(const struct spool *s, uint32_t process)
{
    return __atomic_load_n(&s->run->process[process].head, __ATOMIC_ACQUIRE);
}

/* As start.c of the shim does, for whom no shim does it. */
static uint32_t claim_node(struct spool *s, const char *name)
{
    struct spool_run *run = s->run;
    while (__atomic_exchange_n(&run->node_lock, 1, __ATOMIC_ACQUIRE))
        sched_yield();
    uint32_t node = spool_node(s, name);
    if (!node && run->node_count < SPOOL_NODES && strlen(name) < SPOOL_NAME) {
        node = run->node_count;
        snprintf(run->node[node], SPOOL_NAME, "%s", name);
        __atomic_store_n(&run->node_count, node + 1, __ATOMIC_RELEASE);
    }
    __atomic_store_n(&run->node_lock, 0, __ATOMIC_RELEASE);
    return node;
}

/* As room.c of the shim does. 0: there is none. */
static uint32_t claim_process(struct spool *s)
{
    struct spool_run *run = s->run;
    uint32_t number = __atomic_load_n(&run->next_process, __ATOMIC_ACQUIRE);
    do {
        if (number < SPOOL_PROCESSES && !reserve(s, run->process + number, run->process + number + 1)) {
            run->lacks_slots = SPOOL_REASON_NO_SPACE;
            return 0;
        }
    } while (!__atomic_compare_exchange_n(&run->next_process, &number, number + 1, false, __ATOMIC_SEQ_CST, __ATOMIC_ACQUIRE));
    return number < SPOOL_PROCESSES ? number : 0;
}

void spool_miss(struct spool *s, pid_t pid, const char *program, const char *node, enum spool_reason reason)
{
    uint32_t number = claim_process(s);
    if (!number)
        return;
    struct spool_process *slot = spool_slot(s, number);
    slot->pid = (uint32_t)pid;
    slot->pid_namespace = identity_namespace("self");
    slot->start = slot->reported = monotonic_ns();
    slot->node = node && *node ? claim_node(s, node) : 0;
    slot->reason = reason;
    snprintf(slot->name, sizeof slot->name, "%.*s", SPOOL_NAME - 1, text_base_name(program));
    __atomic_store_n(&slot->state, SPOOL_UNRECORDED, __ATOMIC_RELEASE);
}

/* ---- segments ---- */

static void segment_path(char path[600], const char *directory, uint32_t process, uint64_t segment)
{
    snprintf(path, 600, "%.512s/%06u.%06llu", directory, process, (unsigned long long)segment);
}

/* A segment is in the spool; or in the directory of the user that its process became; or beside the run. */
static bool place_of(const struct spool *s, uint32_t process, int place, char directory[512])
{
    const uint32_t user = s->run->process[process].user;
    if (place == 1 && user)
        snprintf(directory, 512, "%.490s/u%u", s->dir, user - 1);
    else
        snprintf(directory, 512, "%s", place == 2 ? s->run->overflow : s->dir);
    return place < 3;
}

static int segment_open(const struct spool *s, uint32_t process, uint64_t segment, int flags)
{
    char path[600], directory[512];
    int fd = -1;
    errno = ENOENT;
    for (int i = 0; fd < 0 && errno == ENOENT && place_of(s, process, i, directory); i++) {
        segment_path(path, directory, process, segment);
        fd = open(path, flags | O_CLOEXEC, 0600);
    }
    return fd;
}

bool spool_read(const struct spool *s, uint32_t process, uint64_t offset, uint8_t *out, size_t length, struct drd_error *e)
{
    while (length) {
        uint64_t within = offset % SPOOL_SEGMENT;
        size_t part = length < SPOOL_SEGMENT - within ? length : SPOOL_SEGMENT - within;
        int fd = segment_open(s, process, offset / SPOOL_SEGMENT, O_RDONLY);
        /* pread, not a mapping: nothing to undo, no SIGBUS where a file was cut, and memory that does not count as ours. */
        bool ok = fd >= 0 && file_read_at(fd, out, part, within);
        if (fd >= 0)
            close(fd);
        if (!ok)
            return error_set(e, DRD_EXIT_CANNOT, "%s: segment %llu of process %u cannot be read", s->dir,
                             (unsigned long long)(offset / SPOOL_SEGMENT), process);
        out += part;
        offset += part;
        length -= part;
    }
    return true;
}

bool spool_append(struct spool *s, uint32_t process, const uint8_t *data, size_t length, struct drd_error *e)
{
    uint64_t head = spool_head(s, process);
    while (length) {
        uint64_t within = head % SPOOL_SEGMENT;
        size_t part = length < SPOOL_SEGMENT - within ? length : SPOOL_SEGMENT - within;
        int fd = segment_open(s, process, head / SPOOL_SEGMENT, O_WRONLY | O_CREAT);
        ssize_t n = fd < 0 ? -1 : pwrite(fd, data, part, (off_t)within);
        if (fd >= 0)
            close(fd);
        if (n != (ssize_t)part)
            return error_set_errno(e, DRD_EXIT_CANNOT, "%s: cannot write", s->dir);
        data += part;
        head += part;
        length -= part;
    }
    __atomic_store_n(&s->run->process[process].head, head, __ATOMIC_RELEASE);
    return true;
}

static void segment_delete(const struct spool *s, uint32_t process, uint64_t segment)
{
    char path[600], directory[512];
    for (int i = 0; place_of(s, process, i, directory); i++) {
        segment_path(path, directory, process, segment);
        if (!unlink(path))
            return;
    }
}

void spool_discard(const struct spool *s, uint32_t process, uint64_t end, uint64_t kept)
{
    struct spool_process *slot = spool_slot(s, process);
    __atomic_store_n(&slot->stored, end, __ATOMIC_RELEASE);
    uint64_t next = __atomic_load_n(&slot->taken, __ATOMIC_ACQUIRE);
    while (next + kept < end)
        if (__atomic_compare_exchange_n(&slot->taken, &next, next + 1, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
            segment_delete(s, process, next++);
}

/* ---- nodes ---- */

uint32_t spool_node_count(const struct spool *s)
{
    uint32_t n = __atomic_load_n(&s->run->node_count, __ATOMIC_ACQUIRE);
    return n < SPOOL_NODES ? n : SPOOL_NODES;
}

uint32_t spool_node(const struct spool *s, const char *name)
{
    uint32_t count = spool_node_count(s);
    for (uint32_t i = 1; i < count; i++)
        if (!strncmp(s->run->node[i], name, SPOOL_NAME))
            return i;
    return 0;
}
