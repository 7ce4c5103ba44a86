/* The instructions at which a thread can be held, and breakpoints on them. The recorder lists the lines of a program
 * or library when a process asks (record/schedule.c). A program without lines has libc's lock functions instead. */
#include "shim/holds.h"

#include <fcntl.h>
#include <link.h>
#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "shim/door.h"

#define TABLES_MOST 16
#define ANSWER_PATIENCE 120 /* s */
#define SAMPLES 64

static struct table {
    const struct schedule_lines *lines;
    uintptr_t base;
} table[TABLES_MOST];
static unsigned tables;
static struct points_program program;
static bool bucket_is_set[SCHEDULE_BUCKETS] LARGE;

static const char *const lock_name[] = {
    "pthread_mutex_lock",
    "pthread_mutex_trylock",
    "pthread_mutex_unlock",
    "pthread_cond_wait",
    "pthread_cond_timedwait",
    "pthread_cond_signal",
    "pthread_cond_broadcast",
    "pthread_rwlock_rdlock",
    "pthread_rwlock_wrlock",
    "pthread_rwlock_unlock",
    "pthread_spin_lock",
    "sem_wait",
    "sem_trywait",
    "sem_post",
};
#define LOCKS (sizeof lock_name / sizeof *lock_name)
static struct lock {
    uintptr_t at;
    uint8_t code;
} lock[LOCKS];

static uintptr_t passing; /* Only one thread runs, and it is not interrupted while it passes a point. */

/* The text stays writable: mprotect(2) for each change would cost more than the trap. */
static void code_put(uintptr_t at, uint8_t code)
{
    if (!shim_copy((void *)at, &code, 1))
        return;
    RAW(SYS_mprotect, at & ~4095ul, 4096, PROT_READ | PROT_WRITE | PROT_EXEC);
    shim_copy((void *)at, &code, 1);
}

/* ---- asking for lines ---- */

static struct schedule_object *object_request(const char *path)
{
    struct stat st;
    if (strlen(path) >= sizeof schedule->object->path || RAW(SYS_stat, path, &st))
        return NULL;
    const uint64_t changed = (uint64_t)st.st_ctim.tv_sec * 1000000000u + (uint64_t)st.st_ctim.tv_nsec;
    const uint64_t identity = schedule_draw(st.st_dev, st.st_ino, changed);
    for (uint32_t i = 0; i < schedule->objects && i < SCHEDULE_OBJECTS; i++)
        if (schedule->object[i].identity == identity)
            return &schedule->object[i];

    const uint32_t number = __atomic_fetch_add(&schedule->objects, 1, __ATOMIC_SEQ_CST);
    if (number >= SCHEDULE_OBJECTS)
        return NULL;
    struct schedule_object *o = &schedule->object[number];
    o->identity = identity;
    text_copy(o->path, sizeof o->path, path);
    __atomic_store_n(&o->is_named, 1, __ATOMIC_RELEASE);
    __atomic_fetch_add(&schedule->requests, 1, __ATOMIC_SEQ_CST);
    RAW(SYS_futex, &schedule->requests, FUTEX_WAKE, 1, 0, 0, 0);
    return o;
}

static const struct schedule_lines *lines_map(struct schedule_object *o)
{
    const struct timespec second = {1, 0};
    for (int waited = 0; !__atomic_load_n(&o->is_answered, __ATOMIC_ACQUIRE);) {
        waited += RAW(SYS_futex, &o->is_answered, FUTEX_WAIT, 0, &second, 0, 0) == -ETIMEDOUT;
        if (waited == ANSWER_PATIENCE || stream.run->stopped)
            return NULL;
    }

    char path[600];
    char *end = path + sizeof path;
    char *at = text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, SCHEDULE_LINES);
    text_append_int(at, end, o - schedule->object);
    const long fd = reach_open(path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0)
        return NULL;
    const long size = RAW(SYS_lseek, fd, 0, 2 /* SEEK_END */);
    const uintptr_t place = SCHEDULE_BASE + (1 + tables) * SCHEDULE_STEP;
    const long mapped = RAW(SYS_mmap, place, size, PROT_READ, MAP_PRIVATE | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    return mapped == (long)place ? (const struct schedule_lines *)place : NULL;
}

/* The file at that path may have been replaced since it was mapped. */
static bool lines_fit(const struct schedule_lines *lines, uintptr_t base)
{
    for (uint32_t i = 0; i < lines->points; i += 1 + lines->points / SAMPLES) {
        uint8_t code;
        if (shim_copy(&code, (void *)(base + lines->point[i].address), 1) || code != lines->point[i].code)
            return false;
    }
    return true;
}

static int object_visit(struct dl_phdr_info *info, size_t size, void *context)
{
    const bool is_program = !*info->dlpi_name;
    const char *path = is_program ? context : info->dlpi_name;
    const bool is_system = text_starts(path, "/lib") || text_starts(path, "/usr/lib");
    (void)size;
    if (!is_program && (is_system || text_starts(text_base_name(path), "drd_loader")))
        return 0;

    struct schedule_object *o = object_request(path);
    const struct schedule_lines *lines = o ? lines_map(o) : NULL;
    if (!lines || !lines_fit(lines, info->dlpi_addr))
        return 0;
    if (is_program) {
        program.is_go = lines->is_go;
        program.go_preempt = lines->go_preempt;
    }
    program.points += lines->points;
    table[tables++] = (struct table){lines, info->dlpi_addr};
    return tables == TABLES_MOST;
}

const struct points_program *points_load(void)
{
    static bool is_loaded;
    if (is_loaded || !CAN_STEP)
        return &program;
    is_loaded = true;
    dl_iterate_phdr(object_visit, (void *)(uintptr_t)loader_program_path());

    for (size_t i = 0; i < LOCKS && !program.points && !program.is_go; i++) {
        lock[i].at = (uintptr_t)loader_function(lock_name[i]);
        shim_copy(&lock[i].code, (void *)lock[i].at, 1);
    }
    return &program;
}

/* ---- breakpoints ---- */

static const uint32_t *indexes_of(const struct schedule_lines *lines)
{
    return (const uint32_t *)(lines->point + lines->points);
}

void points_set_bucket(uint32_t bucket, bool is_set)
{
    if (!is_set && !bucket_is_set[bucket])
        return;
    bucket_is_set[bucket] = is_set;
    for (const struct table *t = table; t < table + tables; t++) {
        for (uint32_t i = t->lines->bucket[bucket]; i < t->lines->bucket[bucket + 1]; i++) {
            const struct schedule_point *p = &t->lines->point[indexes_of(t->lines)[i]];
            code_put(t->base + p->address, is_set ? (uint8_t)BREAKPOINT : p->code);
        }
    }
}

void points_set_locks(void)
{
    for (size_t i = 0; i < LOCKS; i++)
        if (lock[i].at)
            code_put(lock[i].at, (uint8_t)BREAKPOINT);
}

void points_clear(void)
{
    for (uint32_t bucket = 0; bucket < SCHEDULE_BUCKETS && tables; bucket++)
        points_set_bucket(bucket, false);
    for (size_t i = 0; i < LOCKS; i++)
        if (lock[i].at)
            code_put(lock[i].at, lock[i].code);
}

static bool line_find(const struct table *t, uintptr_t at, struct point *p)
{
    const struct schedule_lines *lines = t->lines;
    uint32_t low = 0;
    for (uint32_t high = lines->points; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        if (t->base + lines->point[middle].address < at)
            low = middle + 1;
        else
            high = middle;
    }
    const struct schedule_point *found = &lines->point[low];
    if (low == lines->points || t->base + found->address != at)
        return false;

    *p = (struct point){.at = at, .code = found->code, .key = found->key, .is_line = true};
    const char *file = (const char *)(indexes_of(lines) + lines->points) + found->file;
    char *end = p->place + sizeof p->place;
    text_append_int(text_append(text_append(p->place, end, file), end, ":"), end, found->line);
    return true;
}

bool point_find(const ucontext_t *frame, uintptr_t at, struct point *p)
{
    for (const struct table *t = table; t < table + tables; t++)
        if (line_find(t, at, p))
            return true;

    for (size_t i = 0; i < LOCKS; i++) {
        uint64_t caller = 0;
        if (lock[i].at != at)
            continue;
        *p = (struct point){.at = at, .code = lock[i].code};
        shim_copy(&caller, (void *)frame_stack(frame), sizeof caller);
        char *end = p->place + sizeof p->place;
        text_append_hex(text_append(text_append(p->place, end, lock_name[i]), end, "<0x"), end, caller, 12);
        p->key = schedule_key(p->place);
        return true;
    }
    return false;
}

void point_clear(const struct point *p)
{
    code_put(p->at, p->code);
}

void point_pass(const struct point *p, ucontext_t *frame)
{
    if (*(const uint8_t *)p->at == p->code) /* It was cleared during a hold. */
        return;
    point_clear(p);
    passing = p->at;
    self.passes = true;
    frame_step(frame, true);
}

bool point_is_passed(ucontext_t *frame)
{
    if (!passing)
        return false;
    code_put(passing, (uint8_t)BREAKPOINT);
    passing = 0;
    self.passes = false;
    frame_step(frame, false);
    return true;
}
