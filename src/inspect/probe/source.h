/* What source*.c and watch.c share. */
#ifndef DRD_PROBE_SOURCE_H
#define DRD_PROBE_SOURCE_H

#include "probe/nodes.h"
#include "probe/probe.h"
#include "replay/stack.h"

/* The probed fact that shows a decision. */
struct shown_fact {
    uint32_t process; /* 0: there is none */
    uint64_t event;
    enum raft_fact_kind kind;
    uint64_t key;       /* shown_fact_key */
    size_t number;      /* from 1, among the node's facts with this key at this event */
    bool is_lost;       /* It shows the change that a restart lost. */
    bool sends_entries; /* It is the sending of an AppendEntries. */
};

/* source.c. Fills in the stack of the thread that has the hit. */
void source_stack_take(struct stack *s, const struct hit *h);
/* Removes the innermost frames if they are those of atomics, strings or collections. */
void source_library_frames_drop(struct stack *s);
bool source_is_node(const struct probe_decision *d, const struct life *l);

/* source_fact.c */
struct shown_fact shown_fact_find(struct store *s, const struct probe_decision *d);
uint64_t shown_fact_key(const struct raft_fact *f);

/* source_change.c: finds the write that the fact shows, or else the place that reported the fact. `n` has the run and
 * the files. Leaves no frames if the replay does not report the fact. */
void source_change(const struct nodes *n, const struct probe_decision *d, const struct shown_fact *fact,
                   struct stack *out, struct probe_stop *stop);

/* watch.c: finds the write that made the decision, in a program without a probe file. Leaves no frames if it cannot. */
void source_watch(const struct probe_request *r, const struct probe_decision *d, struct stack *out);

#endif
