#include "store/payloads.h"

#include <sys/param.h>

#include "trace/numbers.h"
#include "util/bytes.h"

/* The record may have fewer bytes, as with MSG_TRUNC. */
static struct trace_bytes bytes_take(struct trace_bytes record, size_t *at, size_t length)
{
    const struct trace_bytes taken = {record.data + *at, MIN(length, record.length - *at)};
    *at += taken.length;
    return taken;
}

static uint32_t number_take(struct trace_bytes record, size_t *at)
{
    const struct trace_bytes number = bytes_take(record, at, sizeof(uint32_t));
    return number.length == sizeof(uint32_t) ? le32(number.data) : 0;
}

/* See SPECIAL_MSG_OUT. */
static void header_take(struct trace_bytes record, struct payload *p)
{
    const uint32_t name = number_take(record, &p->at);
    const uint32_t control = number_take(record, &p->at);
    number_take(record, &p->at); /* the flags */
    p->peer = bytes_take(record, &p->at, name);
    bytes_take(record, &p->at, control);
}

bool payload_next(const struct trace_event *event, struct payload *p)
{
    const struct trace_bytes record = call_puts_to(event->call) == 0 ? event->input[1] : event->output[1];
    const bool is_several = event->call == SYS_sendmmsg || event->call == SYS_recvmmsg;
    const int64_t result = event->complete ? event->result : INT64_MAX;
    if (!record.data || p->at == record.length || p->count >= (is_several ? result : MIN(result, 1)))
        return false;

    const size_t length = is_several ? number_take(record, &p->at) : (size_t)result;
    switch (event->call) {
    case SYS_sendto: p->peer = event->input[4]; break;
    case SYS_recvfrom: p->peer = event->output[4]; break;
    case SYS_recvmsg:
    case SYS_recvmmsg: header_take(record, p); break;
    case SYS_read:
    case SYS_readv:
    case SYS_write:
    case SYS_writev:
    case SYS_sendmsg:
    case SYS_sendmmsg: break;
    default: return false;
    }
    p->data = bytes_take(record, &p->at, length);
    p->count++;
    return true;
}
