/* Each recorder has a stream with the faults of `drd fault`. A run has one such stream, that of process 0. */
#include <stdio.h>
#include <stdlib.h>

#include "merge/records.h"
#include "merge/state.h"
#include "store/fault.h"
#include "util/alloc.h"
#include "util/search.h"

struct merged_fault {
    uint64_t time;
    size_t order;
    char *what, *nodes;
};

static char *field_text(const struct trace_event *event, int field)
{
    const struct trace_bytes bytes = event->field_bytes[field];
    return bytes.data ? xstrndup((const char *)bytes.data, bytes.length) : xstrdup("");
}

static char *nodes_renamed(const struct recording *r, const struct trace_event *fault)
{
    char *recorded = field_text(fault, 2), *text = NULL;
    const char *rest = recorded;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (char word[FAULT_NAME]; fault_next_name(&rest, word, sizeof word);) {
        const char *name = names_node(r, word, strlen(word));
        fprintf(out, "%s%s", ftell(out) > 0 ? " " : "", name ? name : word);
    }
    fclose(out);
    free(recorded);
    return text;
}

bool merged_faults_add(struct merged_faults *all, const struct recording *r, struct store *in, struct drd_error *e)
{
    struct trace_event event;
    struct stream *from = stream_open(in, 0, e);
    int more = from ? 1 : -1;
    while (more > 0 && (more = stream_next(from, &event, e)) > 0) {
        if (event.code != TRACE_FAULT)
            continue;
        const struct merged_fault fault = {host_time(&r->host.clock, event.time), all->count, field_text(&event, 0),
                                           nodes_renamed(r, &event)};
        *ARRAY_ADD(all->item, all->count) = fault;
    }
    stream_close(from);
    return more == 0;
}

static int by_time(const void *left, const void *right)
{
    const struct merged_fault *a = left, *b = right;
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    return NUMBER_ORDER(a->order, b->order);
}

static void put_start(struct buffer *stream, uint64_t time)
{
    record_add_array(stream, 2);
    record_add_int(stream, TRACE_START);
    record_add_map(stream, 3);
    record_add_text(stream, "how");
    record_add_text(stream, "recorder");
    record_add_text(stream, "parent");
    record_add_int(stream, 0);
    record_add_text(stream, "monotonic");
    record_add_int(stream, (int64_t)time);
}

static void put_fault(struct buffer *stream, const struct merged_fault *fault, uint64_t previous_time)
{
    record_add_array(stream, 2);
    record_add_int(stream, TRACE_TIME);
    record_add_int(stream, (int64_t)(fault->time - previous_time));
    record_add_array(stream, 4);
    record_add_int(stream, TRACE_FAULT);
    record_add_text(stream, fault->what);
    record_add_int(stream, -1);
    record_add_text(stream, fault->nodes);
}

bool merged_faults_write(struct merged_faults *all, struct store *out, struct drd_error *e)
{
    if (!all->count)
        return true;
    qsort(all->item, all->count, sizeof *all->item, by_time);

    struct buffer stream = {0};
    put_start(&stream, all->item[0].time);
    for (size_t i = 0; i < all->count; i++)
        put_fault(&stream, &all->item[i], all->item[i ? i - 1 : 0].time);

    char name[] = "drd";
    const struct store_process row = {.node = name,
                                      .exe = name,
                                      .incarnation = 1,
                                      .start = all->item[0].time,
                                      .end = all->item[all->count - 1].time,
                                      .status = -1,
                                      .events = 1 + 2 * all->count,
                                      .bytes = stream.length,
                                      .complete = true};
    const bool ok = store_chunk_append(out, 0, &(struct trace_state){0}, stream.data, stream.length, row.events, e) &&
                    store_process_put(out, &row, e);
    free(stream.data);
    return ok;
}

void merged_faults_fini(struct merged_faults *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->item[i].what);
        free(all->item[i].nodes);
    }
    free(all->item);
}
