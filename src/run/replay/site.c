#include "replay/site.h"

#include "store/descriptors.h"
#include "trace/calls.h"
#include "trace/numbers.h"

enum target { TARGET_OTHER, TARGET_SOCKET, TARGET_FILE };

static enum target target_of(const struct descriptors *descriptors, const struct trace_event *event, int argument)
{
    const struct open_file *file = descriptors_get(descriptors, descriptors_user(event), event->argument[argument]);
    if (file && file->kind == OPEN_SOCKET)
        return TARGET_SOCKET;
    return file && file->kind == OPEN_FILE ? TARGET_FILE : TARGET_OTHER;
}

static enum replay_site site_of(const struct descriptors *descriptors, const struct trace_event *event)
{
    static const enum replay_site writes[] = {SITE_WRITE, SITE_SOCKET_WRITE, SITE_DISK_WRITE};
    static const enum replay_site reads[] = {SITE_READ, SITE_SOCKET_READ, SITE_DISK_READ};
    if (event->call < 0)
        return SITE_OTHER;
    if (call_syncs(event->call) || event->call == SYS_io_submit || event->call == SYS_io_getevents)
        return SITE_DISK_WRITE;

    int to = call_puts_to(event->call);
    if (to >= 0)
        return writes[target_of(descriptors, event, to)];
    int from = call_gets_from(event->call, event->argument);
    return from >= 0 ? reads[target_of(descriptors, event, from)] : SITE_OTHER;
}

bool replay_site_of(struct store *s, uint32_t process, uint64_t sequence, enum replay_site *site, struct drd_error *e)
{
    struct descriptors *descriptors = descriptors_create(NULL);
    struct trace_event event;
    struct stream *stream = stream_open(s, process, e);
    int more = stream ? 1 : -1;
    while (more > 0 && (more = stream_next(stream, &event, e)) > 0 && event.sequence < sequence)
        descriptors_see(descriptors, &event);

    *site = more > 0 ? site_of(descriptors, &event) : SITE_OTHER;
    stream_close(stream);
    descriptors_destroy(descriptors);
    return more >= 0;
}
