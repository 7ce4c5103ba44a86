/* Facts that probes read in a replay, as a walk gets them from the run's derived records.
 *
 * A probe file reads a node's whole state under the name "probe". Beside an adapter, a shipped file only adds what that
 * lacks, under the name "mark". sources/sources.h chooses which facts are used. */
#ifndef DRD_SOURCES_PROBED_H
#define DRD_SOURCES_PROBED_H

#include <string.h>

#include "protocol/protocol.h"

#define PROBED_ROLE_POLLS 1 /* the index of a follower's RAFT_FACT_ROLE, if the node asks for pre-votes */
#define PROBED_PROTOCOL "probe"
#define PROBED_FACT "probes"      /* of the run: the names of the files that were applied */
#define PROBED_GUESSED "guessed " /* begins that fact if nobody has checked the file */

/* The flags of raft/dialect.h that a probe file can set. A node's RAFT_FACT_NODE has them in `index`, one bit each in
 * this order, together with PROBED_DIALECT_STATED. */
#define PROBED_DIALECT_FLAGS(FLAG)                                                                                     \
    FLAG(serial_votes)                                                                                                 \
    FLAG(shows_late)                                                                                                   \
    FLAG(acknowledges_commit)                                                                                          \
    FLAG(write_truncates)                                                                                              \
    FLAG(needs_truncate)                                                                                               \
    FLAG(commits_to_log_end)                                                                                           \
    FLAG(commits_configuration)                                                                                        \
    FLAG(custom_quorums)                                                                                               \
    FLAG(unchecked_messages)                                                                                           \
    FLAG(reports_loaded_log)                                                                                           \
    FLAG(resumes_leading)                                                                                              \
    FLAG(leases_leader)                                                                                                \
    FLAG(stores_vote_with_term)
#define PROBED_FLAG_NUMBER(name) PROBED_FLAG_##name,
enum probed_flag { PROBED_DIALECT_FLAGS(PROBED_FLAG_NUMBER) };
#define PROBED_DIALECT_STATED (1u << 31)
#define PROBED_READS_SNAPSHOTS (1u << 30) /* Each sample has the snapshot's index and term, and no guess. */

/* The channel of a record. A fact's `position` is the version of its encoding. */
enum probed_channel {
    PROBED_STATED,
    PROBED_WHOLE, /* has no data: the probes read the whole state of this process */
};

static inline bool fact_is_probed(const struct raft_fact *f)
{
    return f->protocol && *f->protocol == *PROBED_PROTOCOL && !strcmp(f->protocol, PROBED_PROTOCOL);
}

#define PROBED_DELETED 1 /* `index` of a RAFT_FACT_STOP: the node also deletes its term, vote and log */

static inline bool fact_is_deletion(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_STOP && f->index == PROBED_DELETED;
}

/* A RAFT_FACT_APPLY that was seen where the node hands it to its state machine. Snapshots take the same way, as applies
 * without a term, so a snapshot in the log does not show how far the state machine is. `text` has the digest of the
 * entry's content in hex, which is 0 if it was not read. */
static inline bool fact_is_delivery(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_APPLY && f->text && (f->is_delivered || fact_is_probed(f));
}

struct probed;
struct probed *probed_open(struct store *s); /* NULL if the run has no such facts */
void probed_close(struct probed *p);         /* accepts NULL */
/* Reports the facts that precede this event. False if they are damaged. */
bool probed_tell(struct probed *p, const struct trace_event *event, raft_fact_fn fn, void *context);
/* Reports only the facts that name nodes, process by process, without their events. That needs no walk. */
void probed_nodes_tell(const struct run *run, raft_fact_fn fn, void *context);
/* Whether probes have read a node in one of these processes. */
bool probed_has_nodes(const struct run *run);
/* Whether the probe file was guessed, and nobody has checked it. */
bool probed_is_guessed(struct store *s);
bool probed_is_whole(const struct probed *p, uint32_t process);

/* RAFT_FACT_START and RAFT_FACT_NODE have the `name` of the probe file in entry.text. */

#endif
