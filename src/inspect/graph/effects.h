/* What happens between two stretches: which data a system call takes, and which memory it changes. */
#ifndef DRD_GRAPH_EFFECTS_H
#define DRD_GRAPH_EFFECTS_H

#include "graph/graph.h"
#include "graph/link.h"

struct effects {
    struct machine_link *machine;
    struct stream *stream;
    uint64_t event;     /* the next one of the stream */
    struct map pending; /* the call that each thread is in */
    uint64_t heap_end;
    size_t changes; /* in the wire */
    bool is_all_changed, is_slow;

    struct graph_call *call;
    uint32_t *written;
    size_t calls, written_bytes, written_room;
};

bool effects_open(struct effects *f, struct machine_link *machine, const struct graph_request *r,
                  const struct stretch *first, struct drd_error *e);
void effects_close(struct effects *f);
/* The stretch has ended with a call, and the replay is about to make it. */
bool effects_call(struct effects *f, const struct stretch *s, const struct wire_result *end, struct drd_error *e);
/* Reads the events before a stretch, and puts their changes into the wire. */
bool effects_reach(struct effects *f, const struct stretch *s, struct drd_error *e);

#endif
