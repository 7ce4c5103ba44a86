/* Where the facts and steps of Raft are in a graph. */
#ifndef DRD_WHY_ANCHORS_H
#define DRD_WHY_ANCHORS_H

#include "probe/origins.h"
#include "protocol/message_bytes.h"
#include "why/why.h"

enum anchor_source { ANCHOR_OF_PROBE, ANCHOR_OF_MARK, ANCHOR_OF_SOCKET, ANCHOR_OF_WRITE, ANCHOR_OF_OTHER };

/* If the run's facts are from the wire, probes add what only memory shows. Those facts have no order and no step. */
struct fact_anchor {
    enum raft_fact_kind kind;
    enum raft_type type; /* of its message */
    int node, peer;      /* -1: not known */
    struct step_at at, step;
    struct graph_moment moment;
    uint32_t label[ANCHOR_FIELDS]; /* of the bytes from which each field was read; 0: not known */
    uint64_t value[ANCHOR_FIELDS];
    enum anchor_source source;
    uint64_t key, self;          /* as in struct origin */
    const struct origin *origin; /* may be NULL */
};

/* All facts of a process, without moments and labels. This needs no graph. */
size_t anchors_facts(struct why *w, uint32_t process, const struct fact_anchor **out);

/* Reads the facts of these processes in one pass, for later calls of anchors_facts. */
void anchors_facts_prepare(struct why *w, const uint32_t *process, size_t processes);

/* Finds the facts between the request's events, and sets its taps. */
struct anchors *anchors_prepare(struct why *w, struct graph_request *r);
void anchors_bind(struct anchors *a, struct why_graph *g, const struct graph_request *r);
void anchors_free(struct anchors *a); /* accepts NULL */
void why_facts_free(struct map *facts);

size_t anchors_list(const struct why_graph *g, const struct fact_anchor **out); /* in their order */
/* Makes a graph for the fact with this order, and finds it there. May return NULL. */
const struct fact_anchor *anchors_find(struct why *w, const struct step_at *at, struct why_graph **g,
                                       struct drd_error *e);
/* Also finds a field of a message on a socket, which reads the run again. `entry` is an index, or 0 for any. */
uint32_t anchors_label(struct why_graph *g, const struct fact_anchor *f, enum anchor_field field, uint64_t entry);
/* The labels of the bytes of a message that was sent on a socket. Returns their number. */
size_t anchors_sent_bytes(const struct why_graph *g, const struct fact_anchor *f, const uint32_t **label);
/* The label of the change that a fact shows. It skips later writes of the same value, and appends after a truncation.
 */
uint32_t anchors_change(const struct graph *g, const struct fact_anchor *f);
/* The last change of a probed field up to an operation, also if no fact shows it; or 0. */
uint32_t anchors_last_write(const struct why_graph *g, int node, enum anchor_field field, uint32_t before);
/* Fills in the start for a field, or with ANCHOR_FIELDS for the fact itself. Returns the statement that made the value;
 * or else, without `is_made`, the statement that showed the fact; or 0. */
uint32_t anchors_start(struct why_start *start, const struct fact_anchor *f, enum anchor_field field, uint64_t entry,
                       bool *is_made);
uint32_t anchors_write_start(struct why_start *start, uint32_t write, enum anchor_field field); /* returns `write` */

/* The node for which an operation ran, or -1. It is fast enough to ask for each operation. */
int anchors_node_of(struct why_graph *g, uint32_t op);
/* The name of the operation's step. Outside any step, it is the name of the next event. */
const char *anchors_step_name(struct why_graph *g, uint32_t op, char out[STEP_NAME_SIZE]);

/* The operations from `first` to `last` that are in a frame or in its callees. */
struct why_span {
    uint32_t frame, first, last;
};

#define WHY_SPANS 4

/* The code that handled a step, which is named by its first fact. Tasks may hand a step on, so it has several spans. */
size_t anchors_step_spans(struct why_graph *g, const struct step_at *step, struct why_span out[WHY_SPANS]);

/* The start for a field of the subject's step, or else for the node's latest change of it. The names are those of
 * `drd show`: term, vote, role, commit, prevLogTerm and so on. False without an error: Raft has no such name. */
bool anchors_field_start(struct why *w, const struct why_subject *subject, const char *name, struct why_start *out,
                         char title[WHY_TEXT], struct drd_error *e);

#endif
