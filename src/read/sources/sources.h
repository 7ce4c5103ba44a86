/* Chooses among the sources of facts. Each source reports all that it saw, and only this module leaves a fact out.
 *
 *     question                               first choice                              otherwise
 *     term, vote, role, log, commit index    the state: a probe, marks, printed lines  inferred by the model
 *     what was sent and received             the wire: an adapter, the generic reader  a probe's messages
 *     what is durable                        the files                                 unknown
 *
 * State and wire name a node differently, so they are used together only if source_join.h has matched them. Otherwise
 * the state stands alone. Marks are written for the adapter beside them, and need no join with that. */
#ifndef DRD_SOURCES_SOURCES_H
#define DRD_SOURCES_SOURCES_H

#include "sources/source_hint.h"
#include "sources/sample_log.h"
#include "trace/reader.h"

/* ---- the run ---- */

/* A watched run without any line needs a reading too, which finds out why. */
bool sources_may_have_lines(struct store *s, const struct source_hint *hint);
/* Makes the passes that the hint calls for, and that the run has not had. True: the run must be read again. */
bool sources_derive(struct store *s, const struct source_hint *hint);
/* Sets the probed facts aside until the probe file changes. False: they are already, or no other source has nodes. */
bool sources_drop_probes(struct store *s);
/* The same if they would replace the wire, and not join it. */
bool sources_drop_unjoined_probes(struct store *s);
bool sources_are_joined(struct store *s); /* The model gets both the state and the wire. */
bool sources_use_probes(struct store *s);
bool sources_use_lines(struct store *s);
/* Whether the run has messages that were read by their field names, and no state. */
bool sources_lack_state(struct store *s);
/* What the generic reader, the printed lines and the join left unchecked, one line each; to be freed. */
char *sources_notes(struct store *s);
/* The mistakes in the printed lines, for words_free. NULL: there are none. */
char **sources_warnings(struct store *s);

/* Whether a shipped probe file adds this fact to a node that an adapter reads. The adapter reads the node's files too,
 * so only the state machine and the clients are news. */
static inline bool sources_adapter_lacks(const struct raft_fact *f, uint64_t applied)
{
    const bool is_jump = f->kind == RAFT_FACT_SNAPSHOT && f->index > applied;
    const bool is_of_client = f->message && f->message->type >= RAFT_CLIENT_REQUEST;
    return f->kind == RAFT_FACT_APPLY || is_jump || is_of_client;
}

/* ---- one walk ---- */

enum sources_scope {
    SOURCES_CHOSEN,
    SOURCES_TRAFFIC, /* no probes and no printed lines */
    SOURCES_ALL,     /* every fact as its source reports it */
};

struct sources;
struct sources *sources_create(struct fact_sink to, struct source_hint *hint); /* `hint` is filled in; may be NULL */
void sources_destroy(struct sources *all);
/* Adds the run's derived facts. Returns whether the walk is to report the generic reader's messages. */
bool sources_attach(struct sources *all, struct store *s, enum sources_scope scope);

/* Reports the probed and printed facts of an event. False: they are damaged. */
bool sources_see_event(struct sources *all, const struct trace_event *event);
void sources_see_fact(struct sources *all, struct raft_fact *fact); /* of an adapter, a mark or the generic reader */

#endif
