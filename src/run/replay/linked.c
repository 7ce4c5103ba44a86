#include "replay/linked.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "trace/numbers.h"
#include "trace/reader.h"

/* The records of what ld.so did, one after the other. */
struct linked {
    const uint8_t *at, *end;
    uint32_t left;
    struct trace_state state;
};

static struct linked linked_open(const uint8_t *start, size_t length)
{
    struct linked l = {.end = start + length};
    struct unpack u;
    const uint8_t *p = unpack_next(start, l.end, &u); /* [TRACE_START, facts, records] */
    if (!p || u.type != UNPACK_ARRAY || u.count < 3 || !(p = unpack_skip(p, l.end)) || !(p = unpack_skip(p, l.end)) ||
        !(p = unpack_next(p, l.end, &u)) || u.type != UNPACK_ARRAY)
        return l;
    l.at = p;
    l.left = u.count;
    return l;
}

static bool linked_next(struct linked *l, struct trace_event *event)
{
    if (!l->left)
        return false;
    l->left--;
    l->at = trace_decode(l->at, l->end, &l->state, event);
    return l->at;
}

static void shown_write(const char *path, const struct trace_event *start)
{
    struct linked l = linked_open(start->raw.data, start->raw.length);
    struct trace_event event;
    while (linked_next(&l, &event)) {
        if (event.code != SYS_mmap || !event.output[0].length)
            continue;
        int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        const struct trace_bytes *data = &event.output[0];
        bool ok = fd >= 0 && write(fd, data->data, data->length) == (ssize_t)data->length;
        if (fd >= 0)
            close(fd);
        if (!ok)
            unlink(path);
        return;
    }
}

static void shown_stage(const struct stage *stage, struct store *s, uint32_t process)
{
    char path[sizeof stage->path + 32];
    struct drd_error ignored = {0};
    struct trace_event event;
    snprintf(path, sizeof path, "%s" REPLAY_SHOWN "%u", stage->path, process);
    if (!access(path, F_OK))
        return;
    struct stream *st = stream_open(s, process, &ignored);
    if (st && stream_next(st, &event, &ignored) > 0 && event.code == TRACE_START)
        shown_write(path, &event);
    stream_close(st);
}

void linked_stage(const struct stage *stage, struct store *s, const uint8_t *start, size_t length)
{
    struct linked l = linked_open(start, length);
    struct trace_event event;
    while (linked_next(&l, &event))
        if (event.code == TRACE_SHOWN_BEFORE)
            shown_stage(stage, s, (uint32_t)event.field[0]);
}
