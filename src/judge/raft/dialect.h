/* How Raft libraries differ, in ways that no message or file shows. The rules use this to tell lawful behaviour from a
 * bug, and one class of bug from another. */
#ifndef DRD_RAFT_DIALECT_H
#define DRD_RAFT_DIALECT_H

#include <stdbool.h>

struct raft_dialect {
    const char *protocol; /* the name of the adapter */
    /* One thread handles RequestVote from the check to the vote, so no other request can come between them. */
    bool serial_votes;
    /* The log changes in memory some time before a write or a message shows the change. */
    bool shows_late;
    /* A follower answers AppendEntries that starts below its commit index with that index, and does not check it. */
    bool acknowledges_commit;
    /* The log file is a journal: writing an index again deletes all later entries. */
    bool write_truncates;
    /* The log is a table: entries stay until the node deletes them, even if an earlier index is overwritten. */
    bool needs_truncate;
    /* A follower bounds leaderCommit by the end of its log, not of the message. That is harmless if the entries match.
     */
    bool commits_to_log_end;
    /* A configuration takes effect when it is committed, not when it is appended. */
    bool commits_configuration;
    /* The application can set quorum sizes other than a majority. */
    bool custom_quorums;
    /* The members are taken to be the nodes that exchange messages, so the removal of a member is not seen. */
    bool infers_members;
    /* Messages are seen where a call begins and ends, not where the node acts on them. They are shown, but no rule uses
     * them. */
    bool unchecked_messages;
    /* A node without a vote acknowledges entries before it has synced them. */
    bool observers_skip_sync;
    /* Followers ask the leader for entries. The leader only answers, and sends no heartbeats. */
    bool followers_pull;
    /* A read without a key is the library's own check of leadership, which asks a majority and uses no lease. */
    bool verifies_leader;
    /* Term and vote are one record on disk, so a term that is written without a vote clears the vote. */
    bool stores_vote_with_term;
    /* A node that starts reports its snapshot and every entry that it loads, so it lacks the entries after those. */
    bool reports_loaded_log;
    /* A leader stores that it has won, and leads the same term again after a restart. */
    bool resumes_leading;
    /* A follower disregards RequestVote during a lease. The election timeouts do not show how long that is. */
    bool leases_leader;
};

/* Returns the dialect of a protocol. An unknown protocol, or NULL, has no flag set. */
const struct raft_dialect *raft_dialect_of(const char *protocol);

/* Returns the dialect that a probe file stated: see PROBED_DIALECT_FLAGS. */
struct raft_dialect raft_dialect_stated(unsigned flags);

#endif
