/* What servers call often beside read, write and poll: see quick.c. */
#include "shim/quick.h"

#include <linux/futex.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "shim/door.h"

/* A call that was made, with its result behind `elements` others. */
static long finish(uint8_t *p, unsigned elements, long result)
{
    stream.at[0] = (uint8_t)(0x90 | (elements + 1));
    stream_publish(quick_int(p, result));
    return result;
}

static long quick_numbers(const struct call *call)
{
    const long *a = call->arg;
    long result = PROGRAM(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
    if (call->nr == SYS_lseek)
        return finish(quick_int(quick_int(quick_begin(call->nr, call->arg), a[1]), (int32_t)a[2]), 4, result);
    return finish(quick_int(quick_int(quick_int(stream.at + 1, call->nr), (int32_t)a[1]), (int32_t)a[2]), 3, result);
}

/* People ask how long each of these took. */
static long quick_sync(struct call *call)
{
    bool is_over;
    stream_stamp(0);
    long result = quick_wait(call, 0, &is_over);
    if (is_over)
        return result;
    if (quick_has_room(0))
        return finish(quick_begin(call->nr, call->arg), 2, result);
    live_note(call, result);
    return result;
}

/* As a rule nobody has come. */
static long quick_accept(struct call *call)
{
    const long *a = call->arg;
    if (a[1] && a[2])
        shim_copy(&call->capacity, (void *)a[2], sizeof call->capacity);
    long result = PROGRAM(call->nr, a[0], a[1], a[2], a[3]);
    if (result >= 0) {
        live_note(call, result);
        descriptors_note(call, result);
        return result;
    }
    const bool has_flags = call->nr == SYS_accept4;
    return finish(has_flags ? quick_int(quick_begin(call->nr, call->arg), (int32_t)a[3])
                            : quick_begin(call->nr, call->arg),
                  2 + has_flags, result);
}

static bool quick_epoll_ctl(struct call *call, long *result)
{
    const long *a = call->arg;
    const struct iovec event = {(void *)a[3], EPOLL_EVENT_BYTES};
    uint8_t *p = quick_int(quick_int(quick_begin(call->nr, call->arg), (int32_t)a[1]), (int32_t)a[2]);
    if (a[3])
        p = quick_gather(p, &event, 1);
    else
        *p++ = 0xc0;
    if (p)
        *result = quick_send(call, false, p, 5);
    return p;
}

/* A message of data alone: nobody is named, and no descriptors go with it. */
static bool is_plain_message(const struct call *call, struct msghdr *m, struct iovec v[VECTORS_MOST])
{
    return !shim_copy(m, (void *)call->arg[1], sizeof *m) && !m->msg_name && !m->msg_control && !m->msg_controllen &&
           m->msg_iovlen <= VECTORS_MOST && !shim_copy(v, m->msg_iov, m->msg_iovlen * sizeof *v);
}

static bool quick_sendmsg(struct call *call, bool waits, long *result)
{
    struct msghdr m;
    struct iovec v[VECTORS_MOST];
    if (!is_plain_message(call, &m, v))
        return false;
    stream_stamp(STAMP_INTERVAL);
    uint8_t *p = quick_has_room(0) ? quick_gather(quick_begin(call->nr, call->arg), v, m.msg_iovlen) : NULL;
    if (p)
        *result = quick_send(call, waits, quick_int(p, (int32_t)call->arg[2]), 4);
    return p;
}

/* Header and data, as arguments.c has them. NULL: they are not all there. */
static uint8_t *put_message(uint8_t *p, const struct call *call, const struct iovec *v, size_t count, size_t length)
{
    struct msghdr m;
    if (shim_copy(&m, (void *)call->arg[1], sizeof m) || m.msg_controllen)
        return NULL;
    const uint32_t head[3] = {0, 0, (uint32_t)m.msg_flags};
    p = pack_bin_header(p, (uint32_t)(sizeof head + length));
    memcpy(p, head, sizeof head);
    p += sizeof head;
    for (size_t i = 0; i < count && length; i++) {
        const size_t n = v[i].iov_len < length ? v[i].iov_len : length;
        if (shim_copy(p, v[i].iov_base, n))
            return NULL;
        p += n;
        length -= n;
    }
    return length ? NULL : p;
}

static bool quick_recvmsg(struct call *call, bool waits, long *result)
{
    const long *a = call->arg;
    struct msghdr m;
    struct iovec v[VECTORS_MOST];
    bool is_over = false;
    if (a[2] & MSG_TRUNC || !is_plain_message(call, &m, v))
        return false;
    *result = waits ? quick_wait(call, STAMP_INTERVAL, &is_over) : PROGRAM(call->nr, a[0], a[1], a[2]);
    if (is_over)
        return true;
    uint8_t *p = NULL;
    if (quick_has_room(*result > 0 ? (size_t)*result : 0))
        p = quick_int(quick_int(quick_begin(call->nr, call->arg), (int32_t)a[2]), *result);
    if (p && *result >= 0)
        p = put_message(p, call, v, m.msg_iovlen, (size_t)*result);
    if (p) {
        stream.at[0] = *result < 0 ? 0x90 | 4 : 0x90 | 5;
        stream_publish(p);
    } else {
        live_note(call, *result);
    }
    return true;
}

/* May it go the short way? */
static bool is_quick_other(const struct call *call, bool *waits)
{
    const long *a = call->arg;
    *waits = false;
    switch (call->nr) {
    case SYS_lseek:
    case SYS_epoll_ctl:
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_getrusage: break;
    case SYS_futex:
        if ((a[1] & FUTEX_CMD_MASK) != FUTEX_WAKE)
            return false;
        break;
    case SYS_accept:
    case SYS_accept4:
        if (descriptor_waits(a[0]) != WAITS_NEVER)
            return false;
        break;
    case SYS_sendmsg:
    case SYS_recvmsg:
        *waits = descriptor_waits(a[0]) != WAITS_NEVER;
        if (!a[1] ||
            (*waits && (descriptor_waits(a[0]) == WAITS_UNKNOWN || (call->nr == SYS_sendmsg && baton_threads > 1))))
            return false;
        break;
    default: return false;
    }
    return quick_can_wait() && quick_has_room(0);
}

bool quick_other(struct call *call, long *result)
{
    bool waits;
    if (!is_quick_other(call, &waits))
        return false;
    quick_enter(call, call->nr);
    switch (call->nr) {
    case SYS_fsync:
    case SYS_fdatasync: *result = quick_sync(call); return true;
    case SYS_accept:
    case SYS_accept4: *result = quick_accept(call); return true;
    case SYS_epoll_ctl: return quick_epoll_ctl(call, result);
    case SYS_sendmsg: return quick_sendmsg(call, waits, result);
    case SYS_recvmsg: return quick_recvmsg(call, waits, result);
    case SYS_lseek:
    case SYS_futex: *result = quick_numbers(call); return true;
    }
    *result = live_call(call);
    return true;
}
