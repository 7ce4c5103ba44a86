#include "cause/inside.h"

#include <stdlib.h>
#include <string.h>

#include "cause/shrunk.h"
#include "util/alloc.h"

enum field { KIND, LENGTH, PLACE, ROUND, VISIT, FAULT, FROM, TO }; /* of TRACE_HOLD */

bool inside_has_faults(struct store *s)
{
    return store_fact(s, INSIDE_FACT, NULL, 0);
}

static void place_copy(const struct trace_event *event, char out[SCHEDULE_PLACE])
{
    const struct trace_bytes *place = &event->field_bytes[PLACE];
    memset(out, 0, SCHEDULE_PLACE);
    if (place->data)
        memcpy(out, place->data, place->length < SCHEDULE_PLACE ? place->length : SCHEDULE_PLACE - 1);
}

static void node_add(struct inside_run *r, const struct trace_event *event)
{
    struct inside_node *n = ARRAY_ADD(r->node, r->nodes);
    *n = (struct inside_node){
        .process = event->process, .number = (uint32_t)event->field[VISIT], .event = event->sequence};
    place_copy(event, n->id);
}

static void fault_add(struct inside_run *r, const struct trace_event *event)
{
    const int64_t *field = event->field;
    if (event->fields <= TO || field[FAULT] <= INSIDE_NONE || field[FAULT] >= INSIDE_KINDS)
        return;

    struct inside_event *f = ARRAY_ADD(r->fault, r->faults);
    *f = (struct inside_event){.node = (uint32_t)field[ROUND], .event = event->sequence};
    place_copy(event, f->place);
    f->step = (struct schedule_sleep){.process = event->process,
                                      .key = schedule_key(f->place),
                                      .visit = (uint32_t)field[VISIT],
                                      .ns = (uint64_t)field[LENGTH],
                                      .fault = {(uint32_t)field[FAULT], (uint32_t)field[FROM], (uint32_t)field[TO]}};
}

struct inside_run *inside_read(struct store *s)
{
    const struct run *run = run_of(s, NULL);
    if (!inside_has_faults(s) || !run)
        return NULL;

    struct inside_run *r = xcalloc(1, sizeof *r);
    for (size_t i = 0; i < run->processes; i++) {
        struct trace_event event;
        struct stream *stream = stream_open(s, run->process[i].number, NULL);
        while (stream && stream_next(stream, &event, NULL) > 0) {
            if (event.code == TRACE_HOLD && event.field[KIND] == HOLD_NODE)
                node_add(r, &event);
            if (event.code == TRACE_HOLD && event.field[KIND] == HOLD_FAULT)
                fault_add(r, &event);
        }
        stream_close(stream);
    }
    r->are_needed = store_fact(s, HOLDS_NEEDED_FACT, NULL, 0);
    return r;
}

void inside_free(struct inside_run *r)
{
    if (!r)
        return;
    free(r->fault);
    free(r->node);
    free(r);
}
