/* The stream of this process as a line of memory from STREAM_BASE on: in the live world the segments of the spool, mapped
 * one after the other; in the trace world the whole replay file. Record borders and segment borders do not meet. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include "shim/holds.h"
#include "shim/door.h"

struct stream stream OFTEN;

/* "DIR/PPPPPP.SSSSSS" */
static void segment_path(char *path, size_t size, const char *directory, uint32_t process, uint64_t segment)
{
    const uint32_t number[2] = {process, (uint32_t)segment};
    char *end = path + size, *at = text_append(path, end, directory);
    for (int k = 0; k < 2; k++) {
        char digits[8] = {k ? '.' : '/', 0};
        uint32_t n = number[k];
        for (int i = 6; i >= 1; i--, n /= 10)
            digits[i] = (char)('0' + n % 10);
        digits[7] = 0;
        at = text_append(at, end, digits);
    }
}

/* Room for a whole segment, so that nobody finds the memory full when he writes there. Pages that were written are mapped
 * sixteen at a time, as soon as one of them is read; others one by one, which takes longer than to write them. */
#define MAPPED_AT_ONCE 65536

static long segment_write(long fd)
{
    static const uint8_t nothing[4096];
    struct iovec v[SPOOL_SEGMENT / sizeof nothing];
    for (size_t i = 0; i < sizeof v / sizeof *v; i++)
        v[i] = (struct iovec){(void *)(uintptr_t)nothing, sizeof nothing};
    long n = RAW(SYS_pwritev, fd, v, sizeof v / sizeof *v, 0, 0);
    return n == SPOOL_SEGMENT ? 0 : n < 0 ? n : -ENOSPC;
}

static long segment_reserve(long fd)
{
    long error = RAW(SYS_fallocate, fd, 0, 0, SPOOL_SEGMENT);
    return error == -EOPNOTSUPP ? RAW(SYS_ftruncate, fd, SPOOL_SEGMENT) : error;
}

/* Most processes fill a few pages of their first segment, and to find memory for all of it delays each start.
 * So it is mapped whole, and gets its memory in steps: stream.limit says how far. MADV_POPULATE_WRITE of madvise(2) needs
 * no descriptor and no right that the process may have given up, and says EFAULT where a store would bring SIGBUS. */
#define FIRST_STEP 8192ul

static bool first_is_partial(void)
{
    return stream.limit > STREAM_BASE && stream.limit < STREAM_BASE + SPOOL_SEGMENT;
}

static long first_extend(void)
{
    const size_t more = stream.limit == STREAM_BASE ? FIRST_STEP : (size_t)(stream.limit - STREAM_BASE);
    const long error = RAW(SYS_madvise, stream.limit, more, MADV_POPULATE_WRITE);
    if (!error)
        stream.limit += more;
    return error == -EFAULT ? -ENOSPC : error;
}

static long segment_place(long fd, uint8_t *place)
{
    const long at = RAW(SYS_mmap, place, SPOOL_SEGMENT, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    return at == (long)place ? 0 : at;
}

/* False: it has to be reserved at once, as before Linux 5.14. */
static bool first_begin(long fd)
{
    return !RAW(SYS_ftruncate, fd, SPOOL_SEGMENT) && !segment_place(fd, STREAM_BASE) && !first_extend();
}

static long segment_unlink(const char *path)
{
    long at;
    const char *name = reach(path, &at);
    return RAW(SYS_unlinkat, at, name, 0);
}

static char first_path[600];

/* The spool has no room for its next step. The recorder looks there first: so that file goes before another record is
 * published. Until then both say the same. */
static long first_move(long fd)
{
    const long bytes = stream.limit - STREAM_BASE;
    long error = segment_reserve(fd);
    if (!error && RAW(SYS_pwrite64, fd, STREAM_BASE, bytes, 0) != bytes)
        error = -ENOSPC;
    if (!error)
        error = segment_unlink(first_path);
    return error == -ENOENT ? 0 : error; /* a second try */
}

/* Descriptors of the shim's own must not be seen among the program's: they are opened and closed within one call. */
static long segment_map(const char *directory, uint64_t segment)
{
    char path[600];
    segment_path(path, sizeof path, directory, stream.process, segment);
    long fd = reach_open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return fd;
    if (stream.at == STREAM_BASE && stream.limit == STREAM_BASE && directory != stream.run->overflow && first_begin(fd)) {
        text_copy(first_path, sizeof first_path, path);
        RAW(SYS_close, fd);
        return 0;
    }
    uint8_t *const place = STREAM_BASE + segment * SPOOL_SEGMENT;
    const bool is_written = segment && stream.at <= place; /* a process that goes on behind a replay has records in it */
    long error = first_is_partial() ? first_move(fd) : is_written ? segment_write(fd) : segment_reserve(fd);
    if (error)
        segment_unlink(path);
    else
        error = segment_place(fd, place);
    RAW(SYS_close, fd);
    if (error)
        return error;
    for (size_t i = 0; is_written && i < SPOOL_SEGMENT; i += MAPPED_AT_ONCE)
        (void)*(const volatile uint8_t *)(place + i);
    stream.limit = place + SPOOL_SEGMENT;
    return 0;
}

/* The limits that the program has set itself are no limits of the recording: getrlimit(2). */
static bool limit_lift(int resource, struct rlimit *before)
{
    const struct rlimit none = {RLIM_INFINITY, RLIM_INFINITY};
    struct rlimit most = {0};
    if (RAW(SYS_prlimit64, 0, resource, 0, before) || before->rlim_cur == RLIM_INFINITY)
        return false;
    most.rlim_cur = most.rlim_max = before->rlim_max;
    return !RAW(SYS_prlimit64, 0, resource, &none, 0) || !RAW(SYS_prlimit64, 0, resource, &most, 0);
}

/* What a process without a free descriptor lets another one do for it, which has its memory and descriptors of its own. */
static struct {
    const char *directory;
    uint64_t segment;
    long error;
} errand;

static void errand_run(struct birth *birth)
{
    (void)birth;
    RAW(SYS_close, 0);
    errand.error = segment_map(errand.directory, errand.segment);
    for (;;)
        RAW(SYS_exit, 0);
}

static long segment_map_elsewhere(const char *directory, uint64_t segment)
{
    struct birth birth = {.born = errand_run};
    void *slot = loader_thread_new(true);
    errand.directory = directory;
    errand.segment = segment;
    errand.error = -EMFILE;
    if (!slot)
        return -EMFILE;
    birth.gate_stack = loader_thread_stack(slot);
    long pid = shim_clone(CLONE_VM | CLONE_VFORK, birth.gate_stack, NULL, NULL, 0, &birth);
    if (pid > 0)
        RAW(SYS_wait4, pid, 0, __WALL, 0);
    loader_thread_end(slot);
    return errand.error;
}

/* Where this process may make files. */
static const char *spool_directory(void)
{
    static char own[600];
    char *end = own + sizeof own;
    if (!stream.slot->user)
        return environment_kept(SPOOL_ENV_DIR);
    text_append_int(text_append(text_append(own, end, environment_kept(SPOOL_ENV_DIR)), end, "/u"), end, stream.slot->user - 1);
    return own;
}

/* Before the process gives up its rights: afterwards it may make no files in the spool. setuid(2). */
uint32_t stream_user_comes(uint32_t user)
{
    char path[600], *end = path + sizeof path;
    struct stat now;
    if (RAW(SYS_geteuid) || !user || user == UINT32_MAX || stream.slot->user)
        return 0;
    text_append_int(text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, "/u"), end, user);
    long at;
    const char *name = reach(path, &at);
    RAW(SYS_mkdirat, at, name, 0700);
    RAW(SYS_fchownat, at, name, user, -1, 0);
    return !reach_stat(path, &now) && now.st_uid == user ? user + 1 : 0;
}

/* After limit_lift: could it do all that is needed? */
static bool size_is_free(void)
{
    struct rlimit now;
    return !RAW(SYS_prlimit64, 0, RLIMIT_FSIZE, 0, &now) && now.rlim_cur >= SPOOL_SEGMENT;
}

static long segment_make(const char *directory, uint64_t segment)
{
    struct rlimit size, other;
    bool is_small = !RAW(SYS_prlimit64, 0, RLIMIT_FSIZE, 0, &size) && size.rlim_cur < SPOOL_SEGMENT;
    if (is_small && (!limit_lift(RLIMIT_FSIZE, &size) || !size_is_free())) {
        RAW(SYS_prlimit64, 0, RLIMIT_FSIZE, &size, 0);
        return -EFBIG; /* the kernel would also end the program: SIGXFSZ */
    }
    long error = segment_map(directory, segment);
    if (error == -EMFILE)
        error = segment_map_elsewhere(directory, segment);
    if (error == -ENOMEM && limit_lift(RLIMIT_AS, &other)) {
        error = segment_map(directory, segment);
        RAW(SYS_prlimit64, 0, RLIMIT_AS, &other, 0);
    }
    if (is_small)
        RAW(SYS_prlimit64, 0, RLIMIT_FSIZE, &size, 0);
    return error;
}

static long spool_take_room(uint64_t segment)
{
    return first_is_partial() ? first_extend() : segment_make(spool_directory(), segment);
}

static bool is_full(long error)
{
    return error == -ENOSPC || error == -EDQUOT;
}

/* It holds a lock on the run's file for as long as it lives: record/spool.c. */
bool recorder_lives(void)
{
    char path[600], *end = path + sizeof path;
    text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, "/run");
    long fd = reach_open(path, O_RDONLY | O_CLOEXEC, 0);
    bool lives = fd < 0 || RAW(SYS_flock, fd, 1 | 4 /* LOCK_SH | LOCK_NB */) == -EWOULDBLOCK;
    if (fd >= 0)
        RAW(SYS_close, fd);
    return lives;
}

#define DRAINED_TRIES 50 /* ms after which a process that has nothing left to drain needs room elsewhere */
#define LIFE_TRIES 100    /* between two looks whether the recorder lives */

/* As with a pipe that is full: the process waits until the recorder has taken what is there. */
static long segment_await(uint64_t segment)
{
    const struct timespec pause = {0, 1000000};
    static uint64_t overflowed; /* the record that had no room, counted from 1 */
    struct spool_run *run = stream.run;
    long error = -ENOSPC;
    if (overflowed == stream.events + 1)
        return segment_make(run->overflow, segment);
    for (unsigned tries = 1, drained = 0; is_full(error) && !run->stopped; tries++) {
        __atomic_fetch_add(&run->starved, 1, __ATOMIC_SEQ_CST);
        RAW(SYS_nanosleep, &pause, 0);
        drained = stream.slot->drained == stream.slot->head ? drained + 1 : 0;
        error = spool_take_room(segment);
        if (is_full(error) && drained >= DRAINED_TRIES) {
            RAW(SYS_mkdir, run->overflow, 0700);
            overflowed = stream.events + 1;
            return segment_make(run->overflow, segment);
        }
        if (is_full(error) && tries % LIFE_TRIES == 0 && !recorder_lives())
            return error;
    }
    return error;
}

/* Those that may be used again stay mapped. A new one costs more than twice as much: its memory has to be found and cleared. */
static void stream_unmap_behind(void)
{
    const size_t kept = stream.run->starved == stream.starved ? SPOOL_POOL + 2 : 2;
    uint8_t *from = stream.mapped;
    while (stream.mapped + kept * SPOOL_SEGMENT <= stream.at)
        stream.mapped += SPOOL_SEGMENT;
    if (stream.mapped > from)
        RAW(SYS_munmap, from, stream.mapped - from);
    stream.starved = stream.run->starved;
}

/* The oldest segment that the recorder has done with becomes this one, with its memory: trace/spool.h. */
static bool segment_again(uint64_t segment)
{
    struct spool_process *slot = stream.slot;
    uint64_t oldest = slot->taken;
    uint8_t *at = STREAM_BASE + oldest * SPOOL_SEGMENT;
    char from[600], to[600];
    long from_at, to_at;
    if (slot->user || at < stream.mapped || oldest >= __atomic_load_n(&slot->stored, __ATOMIC_ACQUIRE) ||
        !__atomic_compare_exchange_n(&slot->taken, &oldest, oldest + 1, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
        return false;
    segment_path(from, sizeof from, spool_directory(), stream.process, oldest);
    segment_path(to, sizeof to, spool_directory(), stream.process, segment);
    const char *from_name = reach(from, &from_at), *to_name = reach(to, &to_at);
    if (RAW(SYS_renameat, from_at, from_name, to_at, to_name))
        return false;
    if (at > stream.mapped) /* of segments that the recorder has deleted */
        RAW(SYS_munmap, stream.mapped, at - stream.mapped);
    stream.mapped = at + SPOOL_SEGMENT;
    if (RAW(SYS_mremap, at, SPOOL_SEGMENT, SPOOL_SEGMENT, MREMAP_MAYMOVE | MREMAP_FIXED, stream.limit) != (long)stream.limit)
        return false;
    stream.limit += SPOOL_SEGMENT;
    return true;
}

bool stream_grow(size_t bytes)
{
    if (shim_world != WORLD_LIVE)
        return false;
    if (stream.is_linking)
        return linking_grow(bytes);
    if (stream.unkept)
        return loader_unkept_grow(bytes);
    struct spool_run *run = stream.run;
    /* Nobody empties the spool of a killed recorder. The first segment is small, and its steps are frequent. */
    if (run->stopped || (stream.limit > STREAM_BASE && !first_is_partial() && !simulated && !recorder_lives()))
        return stream_stop(SPOOL_REASON_STOPPED, 0), false;
    if (run->max_bytes && run->written_bytes >= run->max_bytes)
        return stream_stop(SPOOL_REASON_MAX_SIZE, 0), false;
    while (stream.at + bytes > stream.limit) {
        uint64_t segment = (uint64_t)(stream.limit - STREAM_BASE) / SPOOL_SEGMENT;
        long error = segment_again(segment) ? 0 : spool_take_room(segment);
        if (is_full(error) && !simulated)
            error = segment_await(segment);
        if (error) {
            return stream_stop(is_full(error) ? SPOOL_REASON_NO_SPACE : SPOOL_REASON_SYSTEM, (int)-error), false;
        }
    }
    stream_unmap_behind();
    return true;
}

bool stream_live_open(uint32_t process)
{
    if (stream.mapped && stream.limit > stream.mapped && !first_is_partial()) /* else the child's takes its place */
        RAW(SYS_munmap, stream.mapped, stream.limit - stream.mapped); /* the parent's, after fork */
    stream.process = process;
    stream.slot = &stream.run->process[process];
    stream.at = stream.limit = stream.mapped = STREAM_BASE;
    stream.events = stream.clock = stream.time = 0;
    stream.thread = self.number;
    repeated_forget();
    return stream_grow(4096);
}

bool stream_follow_on(uint64_t stamp)
{
    uint64_t bytes = (uint64_t)(stream.at - STREAM_BASE);
    RAW(SYS_munmap, STREAM_BASE, (bytes + 4095) & ~4095ul);
    stream.slot = &stream.run->process[stream.process];
    stream.limit = stream.mapped = STREAM_BASE + bytes / SPOOL_SEGMENT * SPOOL_SEGMENT;
    stream.time = stamp;
    return stream_grow(4096);
}

bool stream_trace_open(int fd)
{
    struct replay_file head;
    if (RAW(SYS_pread64, fd, &head, sizeof head, 0) != sizeof head || head.magic != REPLAY_MAGIC)
        return false;
    if (stream.file)
        RAW(SYS_munmap, REPLAY_BASE, stream.limit - (uint8_t *)REPLAY_BASE);
    long size = (long)((REPLAY_HEADER + head.bytes + 4095) & ~4095ul);
    long at = RAW(SYS_mmap, REPLAY_BASE, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    if (at != (long)REPLAY_BASE)
        return false;
    stream.file = REPLAY_BASE;
    stream.process = head.process;
    stream.at = stream.mapped = STREAM_BASE;
    stream.peeked.at = NULL;
    stream.limit = STREAM_BASE + head.bytes;
    stream.events = stream.clock = stream.time = 0;
    stream.thread = self.number;
    stream.file->pid = (uint32_t)RAW(SYS_getpid);
    stream.file->stop_here = (uint64_t)(uintptr_t)drd_stop_here;
    stream.file->state = REPLAY_RUNNING;
    return true;
}

/* Each record is written over the one before. */
void stream_unkept(void)
{
    static struct spool_process nobody;
    stream.unkept = true;
    stream.slot = &nobody;
    stream.at = stream.limit = stream.mapped = STREAM_BASE;
}

HOT void stream_publish(uint8_t *end)
{
    if (stream.unkept) {
        stream.events++;
    } else if (stream.is_linking) {
        stream.at = end;
        stream.linked++;
    } else {
        stream_publish_kept(end);
    }
}

/* If there is room left, the stream itself says that it ends here. */
static void put_incomplete(enum spool_reason reason)
{
    static const char *const words[] = {
        [SPOOL_REASON_NO_SPACE] = "no space", [SPOOL_REASON_MAX_SIZE] = "max-size", [SPOOL_REASON_STOPPED] = "stopped",
        [SPOOL_REASON_TRACED] = "traced",
        [SPOOL_REASON_SYSTEM] = "system", /* late signal: a replay never comes to a call after it */
    };
    if (stream.limit - stream.at < 64 || reason >= sizeof words / sizeof *words || !words[reason])
        return;
    stream_publish(put_text(pack_int(pack_array_header(stream.at, 2), TRACE_INCOMPLETE), words[reason]));
}

/* The node must not suffer: what is recorded stays, the rest goes on unrecorded, and the run says so. */
void stream_stop(enum spool_reason reason, int error)
{
    stream.slot->reason = reason;
    stream.slot->status = error;
    stream.slot->incomplete_event = stream.events;
    put_incomplete(reason);
    __atomic_store_n(&stream.slot->state, SPOOL_INCOMPLETE, __ATOMIC_RELEASE);
    if (stream.run->strict)
        RAW(SYS_exit_group, 125);
    stream_unkept(); /* see start_unkept */
    if (reason == SPOOL_REASON_STUCK)
        baton_open();
}

HOT uint8_t *put_text(uint8_t *p, const char *text)
{
    size_t n = strlen(text);
    p = pack_str_header(p, (uint32_t)n);
    memcpy(p, text, n);
    return p + n;
}

HOT uint8_t *put_bytes(uint8_t *p, const void *data, size_t length)
{
    p = pack_bin_header(p, (uint32_t)length);
    memcpy(p, data, length);
    return p + length;
}

/* Room for [code, fields...] with `data_bytes` of text and data; returns where the first field goes. */
HOT uint8_t *stream_event(enum trace_code code, unsigned fields, size_t data_bytes)
{
    if (shim_world != WORLD_LIVE || !stream_reserve(8 + fields * PACK_MAX + data_bytes))
        return NULL;
    return pack_int(pack_array_header(stream.at, fields + 1), code);
}

HOT bool stream_put(enum trace_code code, unsigned fields, ...)
{
    uint8_t *p = stream_event(code, fields, 0);
    if (!p)
        return false;
    va_list ap;
    va_start(ap, fields);
    for (unsigned i = 0; i < fields; i++)
        p = pack_int(p, va_arg(ap, int64_t));
    va_end(ap);
    stream_publish(p);
    return true;
}

static uint64_t time_known(void)
{
    return stream.time > stream.clock ? stream.time : stream.clock;
}

/* A stamp after a wait, where the program does not look at the clock often itself: enough to lay the streams of a run side
 * by side, and few bytes. */
HOT void stream_stamp(uint64_t interval)
{
    uint64_t now = monotonic_now(), known = time_known();
    if (now - known <= interval)
        return;
    uint64_t delta = now - stream.time;
    stream.time = now;
    stream_put(TRACE_TIME, 1, (int64_t)delta);
}

/* Half of the time that a simulated message takes at least, so that no effect seems to precede its cause. */
#define SIMULATED_LAG_MOST 50000 /* ns */

HOT void stream_stamp_simulated(enum stamp_place place)
{
    if (stream.is_linking || simulated->now <= time_known() + SIMULATED_LAG_MOST)
        return;
    const uint64_t delta = simulated->now - stream.time;
    if (stream_put(TRACE_TIME, place == STAMP_BETWEEN_CALLS ? 2 : 1, (int64_t)delta, (int64_t)1))
        stream.time += delta;
}
