#include "replay/site.h"

#include "trace/calls.h"
#include "trace/numbers.h"

#define DESCRIPTORS 4096 /* Higher descriptors count as inherited. */

enum descriptor { DESCRIPTOR_UNKNOWN, DESCRIPTOR_SOCKET, DESCRIPTOR_FILE };

static enum descriptor kind_of(const uint8_t *kind, int64_t fd)
{
    return fd >= 0 && fd < DESCRIPTORS ? kind[fd] : DESCRIPTOR_UNKNOWN;
}

static void kind_set(uint8_t *kind, int64_t fd, enum descriptor value)
{
    if (fd >= 0 && fd < DESCRIPTORS)
        kind[fd] = (uint8_t)value;
}

static void descriptors_follow(uint8_t *kind, const struct trace_event *event)
{
    switch (event->code) {
    case SYS_socket:
    case SYS_accept:
    case SYS_accept4: kind_set(kind, event->result, DESCRIPTOR_SOCKET); break;
    case SYS_open:
    case SYS_openat:
    case SYS_creat: kind_set(kind, event->result, DESCRIPTOR_FILE); break;
    case SYS_close: kind_set(kind, event->argument[0], DESCRIPTOR_UNKNOWN); break;
    default: break;
    }
}

static enum replay_site site_of(const uint8_t *kind, const struct trace_event *event)
{
    static const enum replay_site writes[] = {SITE_WRITE, SITE_SOCKET_WRITE, SITE_DISK_WRITE};
    static const enum replay_site reads[] = {SITE_READ, SITE_SOCKET_READ, SITE_DISK_READ};
    if (event->call < 0)
        return SITE_OTHER;
    if (call_syncs(event->call) || event->call == SYS_io_submit || event->call == SYS_io_getevents)
        return SITE_DISK_WRITE;

    int to = call_puts_to(event->call);
    if (to >= 0)
        return writes[kind_of(kind, event->argument[to])];
    int from = call_gets_from(event->call, event->argument);
    return from >= 0 ? reads[kind_of(kind, event->argument[from])] : SITE_OTHER;
}

bool replay_site_of(struct store *s, uint32_t process, uint64_t sequence, enum replay_site *site, struct drd_error *e)
{
    uint8_t kind[DESCRIPTORS] = {0};
    struct trace_event event;
    struct stream *stream = stream_open(s, process, e);
    int more = stream ? 1 : -1;
    while (more > 0 && (more = stream_next(stream, &event, e)) > 0 && event.sequence < sequence)
        descriptors_follow(kind, &event);

    *site = more > 0 ? site_of(kind, &event) : SITE_OTHER;
    stream_close(stream);
    return more >= 0;
}
