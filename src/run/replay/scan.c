/* Over the whole of a staged stream, for the few records the driver itself must know of. A look at two bytes tells them, so
 * that the rest need not be decoded: the longest streams have tens of millions of records. */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replay/session.h"
#include "trace/msgpack.h"
#include "trace/record.h"

#define WINDOW (4ul << 20)

struct scan {
    struct replay *replay;
    uint64_t fork_end;
    struct drd_error *error;
};

/* Source: MessagePack; a small array is 0x90 | count, a small negative integer its low byte. */
static bool is_record(const uint8_t *p, const uint8_t *end, unsigned fields, int code)
{
    return end - p > 2 && p[0] == (0x90 | (fields + 1)) && p[1] == (uint8_t)code;
}

static void see_fork(struct scan *scan, const uint8_t *p, const uint8_t *end, uint64_t sequence)
{
    const struct replay *r = scan->replay;
    struct unpack child;
    if (!unpack_next(p + 2, end, &child) || child.type != UNPACK_INT || child.value <= 0)
        return;
    size_t i = replay_plan_index(r->process, r->count, (uint32_t)child.value);
    if (i < r->count && r->plan.needed[i])
        scan->fork_end = sequence + 1;
}

static bool see_image(struct scan *scan, const uint8_t *p, const uint8_t *end)
{
    char path[4096];
    struct unpack text, number, id;
    struct drd_error failure = { 0 };
    const bool has_stamp = is_record(p, end, TRACE_IMAGE_FIELDS + 1, TRACE_IMAGE);
    p = unpack_next(p + 2, end, &text);
    p = p ? unpack_next(p, end, &number) : NULL;
    p = p ? unpack_next(p, end, &number) : NULL;
    p = p ? unpack_next(p, end, &id) : NULL;
    if (!p || text.type != UNPACK_STR || text.length >= sizeof path || id.type != UNPACK_BIN ||
        id.length > BUILD_ID_MAX)
        return true;
    memcpy(path, text.data, text.length);
    path[text.length] = 0;
    struct build_id recorded = { .length = id.length };
    memcpy(recorded.byte, id.data, id.length);
    if (has_stamp && unpack_next(p, end, &number) && number.type == UNPACK_INT)
        recorded.stamp = (uint64_t)number.value;
    struct replay *r = scan->replay;
    if (session_library(r, path, &recorded, &failure))
        return true;
    if (r->options.force)
        return session_notice(r, failure.message), true;
    return error_copy(scan->error, &failure);
}

/* Give the pages before `p` back, a piece at a time: the memory that a replay takes must not grow with the run. */
static const uint8_t *drop_behind(const uint8_t *from, const uint8_t *p)
{
    size_t whole = (size_t)(p - from) / WINDOW * WINDOW;
    if (whole)
        madvise((void *)(uintptr_t)from, whole, MADV_DONTNEED);
    return from + whole;
}

static bool walk(struct scan *scan, const uint8_t *p, const uint8_t *end)
{
    const uint8_t *kept = p;
    for (uint64_t sequence = 0; p && p < end; sequence++) {
        kept = drop_behind(kept, p);
        if (is_record(p, end, 2, TRACE_FORK))
            see_fork(scan, p, end, sequence);
        const bool is_image = is_record(p, end, TRACE_IMAGE_FIELDS, TRACE_IMAGE) ||
                              is_record(p, end, TRACE_IMAGE_FIELDS + 1, TRACE_IMAGE);
        if (is_image && !see_image(scan, p, end))
            return false;
        p = unpack_skip(p, end);
    }
    return p || error_set(scan->error, DRD_EXIT_FATAL, "its recording contains invalid data");
}

bool session_scan(struct replay *r, size_t index, uint64_t *fork_end, struct drd_error *e)
{
    char path[sizeof r->stage.path + 32];
    struct scan scan = { .replay = r, .error = e };
    size_t length = REPLAY_HEADER + r->header[index]->bytes;
    root_choose(&r->root, r->store, r->process[index].number);
    stage_file(&r->stage, r->process[index].number, "", path, sizeof path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    uint8_t *map = fd < 0 ? MAP_FAILED : mmap(NULL, length, PROT_READ, MAP_SHARED, fd, 0);
    if (fd >= 0)
        close(fd);
    if (map == MAP_FAILED)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    bool ok = walk(&scan, map + REPLAY_HEADER, map + length);
    munmap(map, length);
    *fork_end = scan.fork_end;
    return ok;
}

bool session_scan_stored(struct replay *r, size_t index, struct drd_error *e)
{
    struct scan scan = { .replay = r, .error = e };
    struct trace_event event;
    root_choose(&r->root, r->store, r->process[index].number);
    struct stream *st = stream_open(r->store, r->process[index].number, e);
    bool ok = st != NULL;
    while (ok && stream_next(st, &event, NULL) > 0) {
        if (event.code == TRACE_IMAGE)
            ok = see_image(&scan, event.raw.data, event.raw.data + event.raw.length);
    }
    stream_close(st);
    return ok;
}
