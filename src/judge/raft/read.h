/* The one way to build the model of a run. Every analysis gets the same nodes and clusters from it.
 *
 * The layout of a run (which nodes share a process, and which form a cluster) is known only at its end. A run with one
 * cluster and one node per process takes one pass. Any other run is read again with its layout, and the observers start
 * over. */
#ifndef DRD_RAFT_READ_H
#define DRD_RAFT_READ_H

#include "raft/model.h"
#include "sources/unread.h"

/* One fact, after the model has taken it in. */
struct raft_observation {
    const struct raft_fact *fact;
    const struct raft_model *model;
    int node;       /* index into model->node; -1 for a client, the recorder, or a node's earlier incarnation */
    size_t cluster; /* index into model->cluster, if there is a node */
};

struct flow_at;

struct raft_observer {
    void *context;
    /* Called before every pass, with the empty model: forget the previous pass. May be NULL. */
    void (*reset)(void *context, struct raft_model *model);
    void (*see)(void *context, const struct raft_observation *seen);
};

/* Gets what is no fact. A redacted run has none of it. */
struct raft_tap {
    void *context;
    void (*event)(void *context, const struct trace_event *event); /* after its facts */
    /* Bytes have come over the network from the process `sender`. Their facts follow, if they can be decoded. */
    void (*arrival)(void *context, const struct flow_at *at, uint32_t sender);
    bool has_pipes; /* Bytes from a pipe arrive too. */
};

struct raft_reading {
    const struct run *run;
    const struct raft_observer *observer;
    size_t observers;

    /* All that follows is optional. */
    struct protocol_unread *unread; /* receives the traffic that no adapter could read */
    struct latencies *latencies;    /* with `unread`: receives the durations of requests */
    struct raft_keep keep;          /* log indexes whose details must outlast compaction of the model */
    bool skip_rules;                /* only the state is wanted */
    bool skip_deliveries;           /* see fact_is_delivery */
    /* An earlier model of the same run. Its layout is reused, so one pass is enough and nodes keep their indexes. */
    const struct raft_model *like;
    /* Leaves out the facts for which it returns false. Needs `like`. */
    bool (*accepts)(void *context, const struct raft_fact *fact);
    void *accepts_context;
    /* Gets each event after its facts, and ends the pass by returning false. Needs `like`, and a run with contents. */
    bool (*event)(void *context, const struct trace_event *event);
    void *event_context;
    struct raft_tap tap; /* needs `like` */
};

/* Returns the finished model, or NULL if the run is damaged. */
struct raft_model *raft_read(const struct raft_reading *reading, struct drd_error *e);

/* Gives one fact to the model and then to the observers. Tests call this to read facts without a run. */
void raft_read_fact(struct raft_model *model, const struct raft_observer *observer, size_t observers,
                    const struct raft_fact *fact);

#endif
