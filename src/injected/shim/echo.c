/* What a replayed process prints: see enum replay_echo. Under a debugger each line says of which event it is:
 * "n1@4711| text". */
#include "shim/shim.h"

static long begun; /* the descriptor on which a line was begun and not ended; 0: none */

void echo_break(void)
{
    if (begun)
        RAW(SYS_write, REPLAY_FD + begun, "\n", 1);
    begun = 0;
}

static void put_prefix(long fd)
{
    const struct replay_file *f = stream.file;
    char text[sizeof f->echo_name + 32], *end = text + sizeof text;
    char *at = text_append(text_append(text, end, f->echo_name), end, "@");
    at = text_append(text_append_int(at, end, (int64_t)(f->echo_base + stream.events - 1)), end, "| ");
    RAW(SYS_write, REPLAY_FD + fd, text, at - text);
}

static void put_lines(long fd, const char *text, size_t length)
{
    if (begun && begun != fd)
        echo_break();
    for (size_t from = 0, to = 0; from < length; from = to) {
        while (to < length && text[to++] != '\n')
            ;
        if (!begun)
            put_prefix(fd);
        RAW(SYS_write, REPLAY_FD + fd, text + from, to - from);
        begun = text[to - 1] == '\n' ? 0 : fd;
    }
}

static void put_output(long fd, const void *bytes, size_t length)
{
    struct timespec ts = {0};
    if (stream.file->echo_name[0])
        put_lines(fd, bytes, length);
    else
        RAW(SYS_write, REPLAY_FD + fd, bytes, length);
    vdso_clock(CLOCK_MONOTONIC, &ts);
    uint64_t now = (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
    if (length)
        stream.file->echoed = (now & ~1ull) | (((const char *)bytes)[length - 1] != '\n');
}

/* 1 or 2, where this shall be printed; 0: nowhere. */
static int echo_where(long fd, enum trace_output leads)
{
    bool is_own = fd == 1 || fd == 2;
    switch (stream.file->echo) {
    case REPLAY_ECHO_NONE: return 0;
    case REPLAY_ECHO_SEEN: return leads == OUTPUT_FILE ? 0 : (int)leads;
    case REPLAY_ECHO_FILES: return leads != OUTPUT_FILE ? (int)leads : is_own ? (int)fd : 0;
    default: return is_own ? (int)fd : 0;
    }
}

static bool is_write(long nr)
{
    switch (nr) {
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_sendto: return true;
    default: return false;
    }
}

struct printing {
    int where;
    size_t left;
};

static void print(void *context, const void *data, size_t length)
{
    struct printing *p = context;
    size_t n = length < p->left ? length : p->left;
    if (n)
        put_output(p->where, data, n);
    p->left -= n;
}

void echo_call(const struct call *call, long result)
{
    struct printing p = {.left = result > 0 ? (size_t)result : 0};
    if (!p.left || !is_write(call->nr) || !(p.where = echo_where(call->arg[0], output_of(call->arg[0]))))
        return;
    inputs_each(call, print, &p);
}

void echo_copied(uint8_t *fields)
{
    size_t length;
    if (trace_int(&fields)) /* the content of an object */
        return;
    trace_int(&fields);
    int64_t to = trace_int(&fields);
    trace_int(&fields);
    const uint8_t *data = trace_blob(&fields, &length);
    int where = data ? echo_where(to, (enum trace_output)to) : 0;
    if (where)
        put_output(where, data, length);
}
