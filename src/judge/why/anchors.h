/* Where the facts and steps of Raft are in a graph. */
#ifndef DRD_WHY_ANCHORS_H
#define DRD_WHY_ANCHORS_H

#include "why/why.h"

enum anchor_field {
    /* of the node */
    ANCHOR_TERM, /* or of its message */
    ANCHOR_VOTE,
    ANCHOR_ROLE,
    ANCHOR_COMMIT, /* or of its message */
    ANCHOR_APPLIED,
    ANCHOR_SNAPSHOT,
    ANCHOR_LOG,
    /* of a message */
    ANCHOR_TYPE,
    ANCHOR_PEER,
    ANCHOR_INDEX,
    ANCHOR_LOG_TERM,
    ANCHOR_SUCCESS,
    ANCHOR_FIELDS
};

struct fact_anchor {
    enum raft_fact_kind kind;
    enum raft_type type; /* of its message */
    int node, peer;      /* -1: not known */
    struct step_at at, step;
    struct graph_moment moment;
    uint32_t label[ANCHOR_FIELDS]; /* of the bytes from which each field was read; 0: not known */
    uint64_t value[ANCHOR_FIELDS];
};

/* Finds the facts between the request's events, and sets its taps. */
struct anchors *anchors_prepare(struct why *w, struct graph_request *r);
void anchors_bind(struct anchors *a, struct why_graph *g);
void anchors_free(struct anchors *a);     /* accepts NULL */
void why_facts_free(struct why_facts *f); /* accepts NULL */

size_t anchors_list(const struct why_graph *g, const struct fact_anchor **out); /* in their order */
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
