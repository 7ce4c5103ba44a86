/* Named events: what a program, or a library in it, knows and the kernel does not. They inform; in a replay they must
 * come again at the same place. */
#include "shim/shim.h"

#include <drd/drd.h>

#include "shim/door.h"
#include "trace/java.h"

static bool recording(void)
{
    return self.armed && !process_vfork_child;
}

void event_draw(const char *source, int64_t value)
{
    if (!recording())
        return;
    if (departure_watches())
        departure_compare(TRACE_DRAW, pack_int(put_text(departure_event(TRACE_DRAW, 2), source), value),
                          "a different random value is reported");
    if (shim_world == WORLD_TRACE && trace_goes_on()) {
        uint8_t *p = trace_take(TRACE_DRAW);
        size_t length;
        trace_blob(&p, &length);
        trace_int(&p);
        trace_done(p);
        interrupt_expect();
        return;
    }
    uint8_t *p = stream_event(TRACE_DRAW, 2, 16);
    if (p)
        stream_publish(pack_int(put_text(p, source), value));
}

/* How much of a mark's text is kept. */
static size_t mark_length(const char *text, size_t length)
{
    if (!text)
        return 0;
    long size = length == DRD_MARK_STRING ? shim_string(text, DRD_MARK_TEXT_MAX) : 0;
    if (length == DRD_MARK_STRING)
        return size > 0 ? (size_t)size : 0;
    return length < DRD_MARK_TEXT_MAX ? length : DRD_MARK_TEXT_MAX;
}

/* Its fields; `length` bytes of text are there. Numbers are packed in place: marks are most of what some programs tell.
 */
static inline __attribute__((flatten)) uint8_t *mark_pack(uint8_t *p, int kind, uint64_t a, uint64_t b, uint64_t c,
                                                          const char *text, size_t length)
{
    p = pack_int(pack_int(pack_int(pack_int(p, kind), (int64_t)a), (int64_t)b), (int64_t)c);
    uint8_t *bytes = pack_bin_header(p, (uint32_t)length);
    if (length && shim_copy(bytes, text, length))
        return pack_bin_header(p, 0); /* a bad pointer of the node's */
    return bytes + length;
}

_Static_assert(EVENT_MARK_MOST >= 7 * PACK_MAX + DRD_MARK_TEXT_MAX, "a mark has room");

HOT void event_mark_write(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length)
{
    uint8_t *p = pack_int(pack_array_header(stream.at, 6), TRACE_MARK);
    stream_publish(mark_pack(p, kind, a, b, c, text, mark_length(text, length)));
}

static void mark_again(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length)
{
    if (departure_watches())
        departure_compare(TRACE_MARK,
                          mark_pack(departure_event(TRACE_MARK, 5), kind, a, b, c, text, mark_length(text, length)),
                          "a different mark is reported");
    trace_take(TRACE_MARK);
    trace_done((uint8_t *)(uintptr_t)unpack_skip(stream.at, stream.limit));
    interrupt_expect();
}

void event_mark(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length)
{
    if (!recording())
        return;
    if (shim_world == WORLD_TRACE && trace_goes_on())
        mark_again(kind, a, b, c, text, length);
    else if (shim_world == WORLD_LIVE && stream_reserve(EVENT_MARK_MOST))
        event_mark_write(kind, a, b, c, text, length);
}

/* How long it waits; where its callback lies is no matter. */
static void timer_compare(uint8_t *p, uint64_t timeout, uint64_t repeat)
{
    size_t length;
    char expected[32], got[32];
    trace_blob(&p, &length);
    int64_t recorded[2] = {trace_int(&p), trace_int(&p)};
    if (recorded[0] == (int64_t)(timeout * 1000000) && recorded[1] == (int64_t)(repeat * 1000000))
        return;
    bool first = recorded[0] != (int64_t)(timeout * 1000000);
    char *end = expected + sizeof expected;
    text_append(text_append_int(expected, end, recorded[!first] / 1000000), end, " ms");
    end = got + sizeof got;
    text_append(text_append_int(got, end, (int64_t)(first ? timeout : repeat)), end, " ms");
    trace_diverged(TRACE_TIMER, 8, first ? "a timer is set differently" : "a timer is repeated differently", expected,
                   got);
}

/* See door.h. */
static bool function_told(const struct call *call)
{
    const long *a = call->arg;
    switch (call->nr) {
    case FUNCTION_MARK:
        event_mark((int)a[0], (uint64_t)a[1], (uint64_t)a[2], (uint64_t)a[3], (const char *)a[4], (size_t)a[5]);
        return true;
    case FUNCTION_DRAW: event_draw((const char *)a[0], a[1]); return true;
    case FUNCTION_TIMER: event_timer((const void *)a[0], (uint64_t)a[1], (uint64_t)a[2]); return true;
    default: return false;
    }
}

HOT bool event_call(const struct call *call, long *result)
{
    const long *a = call->arg;
    if (function_told(call)) {
        *result = 0;
        return true;
    }
    uint64_t mark[6]; /* kind, a, b, c, text, length */
    if (call->nr != SYS_prctl || (uint32_t)a[0] != DRD_MARK_CALL)
        return false;
    *result = 0;
    if (!a[1]) /* asks whether anybody listens */
        return true;
    if (shim_copy(mark, (void *)a[1], sizeof mark))
        *result = -EFAULT;
    else
        event_mark((int)mark[0], mark[1], mark[2], mark[3], (const char *)mark[4], mark[5]);
    return true;
}

static void timer_again(uint64_t timeout, uint64_t repeat)
{
    uint8_t *p = trace_take(TRACE_TIMER);
    if (departure_watches())
        timer_compare(p, timeout, repeat);
    trace_done((uint8_t *)(uintptr_t)unpack_skip(stream.at, stream.limit));
    interrupt_expect();
}

HOT void event_timer(const void *callback, uint64_t timeout, uint64_t repeat)
{
    char name[32], *end = name + sizeof name;
    if (!recording())
        return;
    if (shim_world == WORLD_TRACE && trace_goes_on()) {
        timer_again(timeout, repeat);
        return;
    }
    uint8_t *p = stream_event(TRACE_TIMER, 4, 64);
    if (!p)
        return;
    text_append_hex(text_append(name, end, "0x"), end, (uint64_t)(uintptr_t)callback, 12);
    p = pack_int(put_text(p, "uv_timer"), (int64_t)(timeout * 1000000));
    stream_publish(put_text(pack_int(p, (int64_t)(repeat * 1000000)), name));
}
