/* The instructions at which a thread can be held, and breakpoints on them. The recorder lists the lines of a program
 * or library when a process asks (record/schedule.c). A program without lines has libc's lock functions instead. */
#include "shim/holds.h"

#include <fcntl.h>
#include <link.h>
#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "shim/door.h"
#include "shim/emulate.h"

#define TABLES_MOST 16
#define ANSWER_PATIENCE 120 /* s */
#define SAMPLES 64
#define EMULATED_MOST 32 /* instructions between two points. So many cost half as much as a trap. */
#define TEST_HAS_BEGUN 64
#define TEST_IS_WATCHED 128
#define GO_SECOND_ARGUMENT 3 /* rbx, as DWARF numbers it */

static struct table {
    const struct schedule_lines *lines;
    uintptr_t base;
    uint8_t *users; /* of each point, with TEST_HAS_BEGUN and TEST_IS_WATCHED */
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
static struct function_point {
    uintptr_t at;
    uint8_t code, users;
} lock[LOCKS], runner, collector;
static struct function_point site[INSIDE_SITES] LARGE; /* those that are no line */
static unsigned sites;

static uintptr_t passing; /* Only one thread runs, and it is not interrupted while it passes a point. */

/* The text stays writable: mprotect(2) for each change would cost more than the trap. */
static void code_put(uintptr_t at, uint8_t code)
{
    preempt_avoid(at);
    if (!shim_copy((void *)at, &code, 1))
        return;
    RAW(SYS_mprotect, at & ~4095ul, 4096, PROT_READ | PROT_WRITE | PROT_EXEC);
    shim_copy((void *)at, &code, 1);
}

void *hold_memory(uintptr_t file, size_t size)
{
    const uintptr_t at = file + SCHEDULE_STEP / 2;
    const long mapped = RAW(SYS_mmap, at, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    return mapped == (long)at ? (void *)at : NULL;
}

static void user_add(uint8_t *users, enum point_user user, uintptr_t at)
{
    if (!(*users & POINT_FOR_ALL))
        code_put(at, (uint8_t)BREAKPOINT);
    *users |= user;
}

static void user_remove(uint8_t *users, enum point_user user, uintptr_t at, uint8_t code)
{
    if (!(*users & user))
        return;
    *users &= (uint8_t)~user;
    if (!(*users & POINT_FOR_ALL))
        code_put(at, code);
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

static void function_watch(struct function_point *f, uintptr_t at, enum point_user user)
{
    f->at = at;
    shim_copy(&f->code, (void *)at, 1);
    user_add(&f->users, user, at);
}

static void go_read(const struct schedule_go *go, uintptr_t base)
{
    program.go_preempt = go->preempt;
    program.go_locks = go->locks;
    program.go_id = go->id;
    program.effect = go->effect;
    if (go->stop)
        program.leaving = (struct goroutine_move){GOROUTINE_LEAVES, base + go->enter, base + go->exit, base + go->stop,
                                                  go->frame_size};

    program.has_tests = go->runner != 0;
    if (program.has_tests && (schedule->has_all_lines || schedule->has_delays))
        function_watch(&runner, base + go->runner, POINT_FOR_TESTS);
    if (go->collector && schedule->has_timed_loops)
        function_watch(&collector, base + go->collector, POINT_FOR_LOOPS);
}

/* One call is much cheaper than a fault and a call for each page. */
static void text_unprotect(const struct schedule_lines *lines, uintptr_t base)
{
    if (!lines->points)
        return;
    const uintptr_t start = (base + lines->point[0].address) & ~4095ul;
    const uintptr_t end = base + lines->point[lines->points - 1].address + 1;
    RAW(SYS_mprotect, start, end - start, PROT_READ | PROT_WRITE | PROT_EXEC);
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
    uint8_t *users = lines->points ? hold_memory((uintptr_t)lines, lines->points) : NULL;
    if (lines->points && !users)
        return 0;

    text_unprotect(lines, info->dlpi_addr);
    if (is_program) {
        program.is_go = lines->is_go;
        program.object = (uint32_t)(o - schedule->object);
        program.base = info->dlpi_addr;
        go_read(&lines->go, info->dlpi_addr);
    }
    program.points += schedule->has_all_lines ? lines->points : lines->sampled;
    program.lines += lines->lines;
    table[tables++] = (struct table){lines, info->dlpi_addr, users};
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

static const struct schedule_test *tests_of(const struct schedule_lines *lines)
{
    return (const struct schedule_test *)(indexes_of(lines) + lines->points);
}

/* The points of one bucket in all tables: for (struct cursor c = {.bucket = b}; cursor_next(&c);) */
struct cursor {
    uint32_t bucket;
    unsigned table;
    uint32_t done;
    const struct schedule_point *point;
    uint8_t *users;
    uintptr_t at;
};

static bool cursor_next(struct cursor *c)
{
    for (; c->table < tables; c->table++, c->done = 0) {
        const struct table *t = &table[c->table];
        const uint32_t next = t->lines->bucket[c->bucket] + c->done++;
        if (next >= t->lines->bucket[c->bucket + 1])
            continue;
        const uint32_t index = indexes_of(t->lines)[next];
        c->point = &t->lines->point[index];
        c->users = &t->users[index];
        c->at = t->base + c->point->address;
        return true;
    }
    return false;
}

bool points_have(uint32_t key)
{
    for (struct cursor c = {.bucket = schedule_bucket(key)}; cursor_next(&c);)
        if (c.point->key == key)
            return true;
    return false;
}

/* Most code of a large test program belongs to tests that do not run. */
static bool is_for_holds(const struct schedule_point *p, uint8_t users)
{
    if (!schedule->has_all_lines)
        return p->flags & POINT_SAMPLED;
    return !(p->flags & POINT_IN_TEST) || users & TEST_HAS_BEGUN || !program.has_tests;
}

/* A seed selects up to half of all points. One pass in the order of addresses is then much faster than the index. */
void points_set_buckets(const bool is_selected[SCHEDULE_BUCKETS])
{
    memcpy(bucket_is_set, is_selected, sizeof bucket_is_set);
    for (const struct table *t = table; t < table + tables; t++) {
        for (uint32_t i = 0; i < t->lines->points; i++) {
            const struct schedule_point *p = &t->lines->point[i];
            const bool is_wanted = is_selected[schedule_bucket(p->key)] && is_for_holds(p, t->users[i]);
            if (is_wanted)
                user_add(&t->users[i], POINT_FOR_HOLDS, t->base + p->address);
            else
                user_remove(&t->users[i], POINT_FOR_HOLDS, t->base + p->address, p->code);
        }
    }
}

void points_set_key(uint32_t key)
{
    bucket_is_set[schedule_bucket(key)] = true;
    for (struct cursor c = {.bucket = schedule_bucket(key)}; cursor_next(&c);)
        if (c.point->key == key)
            user_add(c.users, POINT_FOR_HOLDS, c.at);
}

void points_set_locks(void)
{
    for (size_t i = 0; i < LOCKS; i++)
        if (lock[i].at)
            user_add(&lock[i].users, POINT_FOR_HOLDS, lock[i].at);
}

void points_clear(void)
{
    for (uint32_t bucket = 0; bucket < SCHEDULE_BUCKETS && tables; bucket++) {
        for (struct cursor c = {.bucket = bucket}; bucket_is_set[bucket] && cursor_next(&c);)
            if (*c.users & POINT_FOR_HOLDS)
                user_remove(c.users, POINT_FOR_HOLDS, c.at, c.point->code);
        bucket_is_set[bucket] = false;
    }
    for (size_t i = 0; i < LOCKS; i++)
        user_remove(&lock[i].users, POINT_FOR_HOLDS, lock[i].at, lock[i].code);
}

void points_watch(uint32_t bucket, point_filter *is_wanted)
{
    for (struct cursor c = {.bucket = bucket}; cursor_next(&c);)
        if (is_wanted(c.point))
            user_add(c.users, POINT_FOR_SLEEPS, c.at);
}

/* ---- tests: they are in the first table ---- */

static const struct schedule_test *test_find(uintptr_t function)
{
    const struct schedule_test *test = tests_of(table->lines);
    for (uint32_t i = 0; i < table->lines->tests; i++)
        if (table->base + test[i].entry == function)
            return &test[i];
    return NULL;
}

uintptr_t points_test_begins(const ucontext_t *frame, bool *is_new)
{
    uint64_t registers[MAILBOX_REGISTERS];
    uintptr_t function = 0;
    registers_there(frame, registers);
    shim_copy(&function, (void *)registers[GO_SECOND_ARGUMENT], sizeof function);
    const struct schedule_test *begun = test_find(function);
    if (!begun)
        return 0;

    const struct schedule_test *all = tests_of(table->lines);
    *is_new = !begun->is_literal && begun->first < begun->end && !(table->users[begun->first] & TEST_HAS_BEGUN);
    for (const struct schedule_test *t = all; t < all + table->lines->tests && *is_new; t++)
        for (uint32_t i = t->first; t->key == begun->key && i < t->end; i++)
            table->users[i] |= TEST_HAS_BEGUN;
    return function;
}

/* A subtest's lines are those of its own function. They are watched already, as lines of its test. */
struct points_test points_watch_test(uintptr_t function, point_filter *is_wanted, uint64_t luck)
{
    const struct schedule_test *begun = test_find(function);
    const struct schedule_test *all = tests_of(table->lines);
    struct points_test test = {.is_subtest = begun->is_literal};
    uint32_t lines = 0;
    for (const struct schedule_test *t = all; t < all + table->lines->tests; t++) {
        const bool is_part = test.is_subtest ? t == begun : t->key == begun->key;
        for (uint32_t i = t->first; is_part && i < t->end; i++) {
            const struct schedule_point *p = &table->lines->point[i];
            if (!test.is_subtest && !(table->users[i] & TEST_IS_WATCHED) && is_wanted(p))
                user_add(&table->users[i], POINT_FOR_SLEEPS, table->base + p->address);
            table->users[i] |= TEST_IS_WATCHED;
            if (p->flags & POINT_TEST_LINE && p->flags & POINT_FIRST && splitmix_next(&luck) % ++lines == 0)
                test.line = p->line;
        }
    }
    return test;
}

/* ---- one point ---- */

static uint32_t points_before(const struct table *t, uintptr_t at)
{
    uint32_t low = 0;
    for (uint32_t high = t->lines->points; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        if (t->base + t->lines->point[middle].address < at)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct schedule_point *points_from(uint32_t address, const struct schedule_point **end)
{
    *end = table->lines->point + table->lines->points;
    return table->lines->point + points_before(table, table->base + address);
}

static bool line_find(const struct table *t, uintptr_t at, struct point *p)
{
    const struct schedule_lines *lines = t->lines;
    const uint32_t low = points_before(t, at);
    const struct schedule_point *found = &lines->point[low];
    if (low == lines->points || t->base + found->address != at)
        return false;

    *p = (struct point){at, found->code, found->flags, &t->users[low], found->key, found->line, true, ""};
    const char *file = (const char *)(tests_of(lines) + lines->tests) + found->file;
    char *end = p->place + sizeof p->place;
    text_append_int(text_append(text_append(p->place, end, file), end, ":"), end, found->line);
    return true;
}

static struct function_point *function_find(uintptr_t at)
{
    for (struct function_point *f = site; f < site + sites; f++)
        if (f->at == at)
            return f;
    if (at == runner.at)
        return &runner;
    return at == collector.at ? &collector : NULL;
}

void points_watch_site(uintptr_t at, enum point_user user)
{
    struct point p;
    struct function_point *f = function_find(at);
    if (f)
        user_add(&f->users, user, at);
    else if (line_find(table, at, &p))
        user_add(p.users, user, at);
    else if (sites < INSIDE_SITES)
        function_watch(&site[sites++], at, user);
}

bool point_find(const ucontext_t *frame, uintptr_t at, struct point *p)
{
    struct function_point *f = function_find(at);
    if (f) {
        *p = (struct point){.at = at, .code = f->code, .users = &f->users};
        return true;
    }
    for (const struct table *t = table; t < table + tables; t++)
        if (line_find(t, at, p))
            return true;

    for (size_t i = 0; i < LOCKS; i++) {
        uint64_t caller = 0;
        if (lock[i].at != at)
            continue;
        *p = (struct point){.at = at, .code = lock[i].code, .users = &lock[i].users};
        shim_copy(&caller, (void *)frame_stack(frame), sizeof caller);
        char *end = p->place + sizeof p->place;
        text_append_hex(text_append(text_append(p->place, end, lock_name[i]), end, "<0x"), end, caller, 12);
        p->key = schedule_key(p->place);
        return true;
    }
    return false;
}

void point_set(uintptr_t at)
{
    code_put(at, (uint8_t)BREAKPOINT);
}

void point_release(const struct point *p, enum point_user users)
{
    user_remove(p->users, users, p->at, p->code);
}

void point_pass(const struct point *p, ucontext_t *frame)
{
    if (!(*p->users & POINT_FOR_ALL) || (!(shim_slow & SLOW_EMULATE) && emulate_instruction(frame, p->code)))
        return;
    code_put(p->at, p->code);
    passing = p->at;
    self.passes = true;
    frame_step(frame, true);
}

static bool is_among_points(uintptr_t at)
{
    for (const struct table *t = table; t < table + tables; t++) {
        const uint32_t points = t->lines->points;
        if (points && at >= t->base + t->lines->point[0].address && at <= t->base + t->lines->point[points - 1].address)
            return true;
    }
    return false;
}

/* Many points are only a few instructions after the one before. */
bool point_approach(ucontext_t *frame, struct point *p)
{
    if (passing || shim_slow & SLOW_EMULATE)
        return false;
    for (int i = 0; i < EMULATED_MOST; i++) {
        const uintptr_t at = frame_pc(frame);
        uint8_t code;
        if (!is_among_points(at) || shim_copy(&code, (void *)at, 1))
            return false;
        if (code == (uint8_t)BREAKPOINT)
            return at != goroutine_stop() && point_find(frame, at, p) && *p->users & POINT_FOR_ALL;
        if (!emulate_instruction(frame, code))
            return false;
    }
    return false;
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
