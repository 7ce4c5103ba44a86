#include "replay/mapped.h"

#include <limits.h>
#include <string.h>

#include "trace/record.h"

void mapped_at_start(const struct trace_event *start, mapped_fn fn, void *context)
{
    struct manifest m;
    struct drd_error ignored = {0};
    if (!manifest_parse(&m, start->raw.data, start->raw.length, &ignored))
        return;
    for (size_t i = 0; i < m.objects; i++) {
        const struct manifest_object *o = &m.object[i];
        fn(context, o->path[0] ? o->path : m.program, (uint64_t)o->base, &o->id); /* the loader calls the program "" */
    }
    manifest_fini(&m);
}

void mapped_later(const struct trace_event *event, mapped_fn fn, void *context)
{
    char path[PATH_MAX];
    struct trace_bytes name = event->field_bytes[0], id = event->field_bytes[3];
    struct build_id recorded = {.length = id.length};
    if (event->code != TRACE_IMAGE || !name.data || name.length >= sizeof path || id.length > BUILD_ID_MAX)
        return;
    memcpy(path, name.data, name.length);
    path[name.length] = '\0';
    if (event->fields > TRACE_IMAGE_FIELDS)
        recorded.stamp = (uint64_t)event->field[TRACE_IMAGE_FIELDS];
    if (id.length)
        memcpy(recorded.byte, id.data, id.length);
    fn(context, path, (uint64_t)event->field[1], &recorded);
}

static bool wants_no_call(const void *context, int32_t call)
{
    (void)context;
    (void)call;
    return false;
}

void mapped_of_process(struct store *s, const struct store_process *p, mapped_fn at_start, mapped_fn later,
                       void *context)
{
    struct trace_event event;
    struct stream *stream = stream_open(s, p->number, NULL);
    if (stream && !p->forked && stream_next(stream, &event, NULL) > 0)
        mapped_at_start(&event, at_start, context);
    while (stream && stream_next_wanted(stream, &event, wants_no_call, NULL, NULL) > 0)
        mapped_later(&event, later, context);
    stream_close(stream);
}
