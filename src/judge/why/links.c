#include "why/links.h"

#include <stdlib.h>

#include "flow/flow.h"
#include "util/alloc.h"
#include "util/text.h"

#define LINKS_BYTES_MOST (128u << 20) /* Later transfers are not linked. */
#define KEPT_BYTES_MOST 16384         /* of one write */

struct transfer {
    uint64_t stream; /* one direction of a connection, or a file under all its names */
    uint64_t offset, length;
    uint64_t event;
    uint64_t skipped; /* bytes of the same call before these */
    /* A read has its path. A write has its first bytes: a power failure or a mapping may have changed the file. */
    char *file;
    uint32_t process;
    bool is_write;
};

struct named_stream {
    uintptr_t stream;
    char path[];
};

struct links {
    struct transfer *transfer;
    size_t transfers, bytes;
    struct map streams; /* struct named_stream, by path */
    uintptr_t files;
};

static struct transfer *transfer_add(struct links *l, struct transfer t, const struct flow_at *at)
{
    const struct transfer *last = l->transfers ? &l->transfer[l->transfers - 1] : NULL;
    t.process = at->process;
    t.event = at->sequence;
    if (last && last->process == t.process && last->event == t.event)
        t.skipped = last->skipped + last->length;
    l->bytes += sizeof t;
    return memcpy(ARRAY_ADD(l->transfer, l->transfers), &t, sizeof t);
}

static void name_remove(struct links *l, const char *path)
{
    free(map_get(&l->streams, map_text_key(path)));
    map_remove(&l->streams, map_text_key(path));
}

static uintptr_t name_add(struct links *l, const char *path, uintptr_t stream)
{
    struct named_stream *name = xmalloc(sizeof *name + strlen(path) + 1);
    name->stream = stream;
    memcpy(name->path, path, strlen(path) + 1);
    name_remove(l, path);
    map_put(&l->streams, map_text_key(path), name);
    return stream;
}

static uintptr_t stream_of(struct links *l, const char *path)
{
    const struct named_stream *name = map_get(&l->streams, map_text_key(path));
    return name ? name->stream : name_add(l, path, ++l->files);
}

static void bytes_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    const uint64_t stream = map_pair_key(end->key, (unsigned)end->side ^ (unsigned)way);
    if (data)
        transfer_add(context, (struct transfer){stream, end->offset[way], length, .is_write = way == FLOW_SENT}, at);
}

static void write_see(void *context, const struct flow_write *w)
{
    struct links *l = context;
    if (w->read_only || !w->data)
        return;
    const size_t kept = w->length < KEPT_BYTES_MOST ? w->length : KEPT_BYTES_MOST;
    const struct transfer t = {stream_of(l, w->file->path), w->offset, w->length, .is_write = true};
    transfer_add(l, t, &w->begun)->file = xmemdup(w->data, kept);
    l->bytes += kept;
}

static void read_see(void *context, const struct flow_read *r)
{
    struct links *l = context;
    const struct transfer t = {stream_of(l, r->file->path), r->offset, .length = r->length};
    transfer_add(l, t, &r->at)->file = xstrdup(r->file->path);
    l->bytes += strlen(r->file->path);
}

static void removal_see(void *context, const char *path, const struct flow_at *at)
{
    (void)at;
    name_remove(context, path);
}

/* A snapshot often gets its name by a rename of its directory. */
static void rename_see(void *context, const char *from, const char *to, const struct flow_at *at)
{
    struct links *l = context;
    struct named_stream **moved = NULL;
    size_t count = 0;
    (void)at;
    for (size_t i = 0; i < l->streams.capacity; i++) {
        struct named_stream *name = l->streams.slot[i].value;
        if (name && text_starts(name->path, from) && strchr("/", name->path[strlen(from)]))
            *ARRAY_ADD(moved, count) = name;
    }
    if (!count)
        name_remove(l, to);
    for (size_t i = 0; i < count; i++)
        map_remove(&l->streams, map_text_key(moved[i]->path));
    for (size_t i = 0; i < count; i++) {
        char *path = xasprintf("%s%s", to, moved[i]->path + strlen(from));
        name_add(l, path, moved[i]->stream);
        free(path);
        free(moved[i]);
    }
    free((void *)moved);
}

static void resize_see(void *context, struct flow_file *file, uint64_t size, const struct flow_at *at)
{
    const struct transfer t = {stream_of(context, file->path), size, UINT64_MAX - size, .is_write = true};
    transfer_add(context, t, at)->process = 0;
}

struct links *links_read(struct store *s)
{
    struct links *l = xcalloc(1, sizeof *l);
    const struct flow_handler handler = {l,
                                         .bytes = bytes_see,
                                         .written = write_see,
                                         .read = read_see,
                                         .resized = resize_see,
                                         .renamed = rename_see,
                                         .removed = removal_see};
    struct drd_error ignored = {0};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(s, &ignored);
    struct trace_event event;
    while (timeline && l->bytes < LINKS_BYTES_MOST && timeline_next(timeline, &event, &ignored) > 0)
        flow_event(flow, &event);
    timeline_close(timeline);
    flow_destroy(flow);
    return l;
}

void links_free(struct links *l)
{
    if (!l)
        return;
    for (size_t i = 0; i < l->transfers; i++)
        free(l->transfer[i].file);
    free(l->transfer);
    map_free(&l->streams);
    free(l);
}

static bool has_read(const struct transfer *t, uint32_t process, const struct op *input)
{
    return !t->is_write && t->process == process && t->event == input->event && input->other - t->skipped < t->length;
}

bool links_origin(const struct links *l, uint32_t process, const struct op *input, struct byte_origin *out)
{
    size_t i = 0;
    while (i < l->transfers && !has_read(&l->transfer[i], process, input))
        i++;
    if (i == l->transfers)
        return false;

    const struct transfer *read = &l->transfer[i];
    const uint64_t offset = read->offset + input->other - read->skipped;
    *out = (struct byte_origin){.path = read->file};
    while (i--) {
        const struct transfer *t = &l->transfer[i];
        const uint64_t at = offset - t->offset;
        if (!t->is_write || t->stream != read->stream || at >= t->length)
            continue;
        if (!t->file || (at < KEPT_BYTES_MOST && (uint8_t)t->file[at] == (uint8_t)input->value))
            *out = (struct byte_origin){read->file, t->process, t->event, t->skipped + at};
        break;
    }
    return true;
}

uint32_t links_written_label(const struct graph *g, const struct byte_origin *origin)
{
    for (size_t i = 0; i < g->calls; i++) {
        if (g->call[i].event == origin->event && origin->offset < g->call[i].bytes)
            return g->written[g->call[i].first_byte + origin->offset];
    }
    return 0;
}
