/* bytes RUN.drd: lists the connections of a run and the files that were written.
 * bytes RUN.drd NUMBER: what passed that connection, both directions as the end that opened it saw them.
 * bytes RUN.drd PATH: what was written to that file. Both in the form of tests/fuzz/protocol_input.h, for tests of an
 * adapter. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sources/walk.h"
#include "store/store.h"

#define KEPT (1u << 20) /* of each direction */

struct wanted {
    uint64_t number;  /* of the connection; 0: none */
    const char *path; /* of the file; NULL: none */
    uint8_t *bytes[2];
    size_t length[2];
};

static void take(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                 const struct flow_at *at)
{
    (void)at;
    struct wanted *w = context;
    (void)at;
    if (!w->number || end->connection->id != w->number || end->side != FLOW_CONNECTED || !data)
        return;
    size_t room = KEPT - w->length[way], used = length < room ? length : room;
    memcpy(w->bytes[way] + w->length[way], data, used);
    w->length[way] += used;
}

static void write_put(const struct flow_write *write)
{
    uint32_t length = (uint32_t)write->length;
    fwrite(&write->offset, sizeof write->offset, 1, stdout);
    fwrite(&length, sizeof length, 1, stdout);
    fwrite(write->data, 1, length, stdout);
}

/* The first write to a file is told where files are listed. */
static void written(void *context, const struct flow_write *write)
{
    const struct wanted *w = context;
    if (w->path && write->data && !strcmp(w->path, write->file->path))
        write_put(write);
    else if (!w->path && !w->number && write->file->writes == write->number && !write->offset)
        printf("process %" PRIu32 " writes %s\n", write->done.process, write->file->path);
}

static void list(void *context, struct flow_end *end, const struct flow_at *at)
{
    const struct wanted *w = context;
    char address[FLOW_ADDRESS_MAX + 16] = "";
    if (w->number || w->path || !end->connection || end->side != FLOW_CONNECTED)
        return;
    flow_address_text(&end->peer, address, sizeof address);
    printf("%" PRIu64 " process %" PRIu32 " to %s: %" PRIu64 " bytes sent, %" PRIu64 " received\n", end->connection->id,
           at->process, address, end->offset[FLOW_SENT], end->offset[FLOW_RECEIVED]);
}

static bool walk_run(struct store *s, const struct walk_listener *listener, struct drd_error *e)
{
    struct trace_event event;
    struct walk *w = walk_create(listener);
    struct timeline *t = timeline_open(s, e);
    int more = w && t ? 1 : -1;
    while (more > 0 && (more = timeline_next(t, &event, e)) > 0)
        if (walk_wants(event.code))
            walk_event(w, &event);
    timeline_close(t);
    walk_destroy(w);
    return more == 0;
}

int main(int argc, char **argv)
{
    struct drd_error error = {0};
    struct wanted w = {.number = argc == 3 ? strtoull(argv[2], NULL, 10) : 0, .bytes = {malloc(KEPT), malloc(KEPT)}};
    const struct walk_listener listener = {.context = &w, .bytes = take, .closed = list, .written = written};
    w.path = argc == 3 && !w.number ? argv[2] : NULL;
    if (w.path)
        fwrite("o", 1, 2, stdout); /* with its NUL: each write at once */
    struct store *s = argc >= 2 ? store_open(argv[1], STORE_READ, &error) : NULL;
    bool good = s && w.bytes[0] && w.bytes[1] && walk_run(s, &listener, &error);
    uint32_t sent = (uint32_t)w.length[FLOW_SENT];
    if (!good)
        fprintf(stderr, "bytes: %s\n", argc < 2 ? "usage: bytes RUN.drd [NUMBER|PATH]" : error.message);
    if (good && w.number) {
        fwrite("b", 1, 2, stdout); /* with its NUL: all at once */
        fwrite(&sent, sizeof sent, 1, stdout);
        fwrite(w.bytes[FLOW_SENT], 1, sent, stdout);
        fwrite(w.bytes[FLOW_RECEIVED], 1, w.length[FLOW_RECEIVED], stdout);
    }
    free(w.bytes[0]);
    free(w.bytes[1]);
    store_close(s);
    return !good;
}
