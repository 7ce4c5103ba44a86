/* The messages of probe files, and the marks by which the JVM's agent reports them. Runs hold these numbers and names.
 *
 * The text of a mark is the kind, the numbers from `term` to `count`, and the peer, with blanks between them. */
#ifndef DRD_TRACE_MESSAGE_MARK_H
#define DRD_TRACE_MESSAGE_MARK_H

/* These follow enum drd_mark_kind, with room for more public marks. The text of MARK_MESSAGES_END is the reason. */
enum { MARK_SENT = 64, MARK_RECEIVED, MARK_MESSAGES_END };
/* A file with `restored` writes the first of these for DRD_MARK_APPLY. a: the index; b: the entry's term. */
enum { MARK_DELIVERED = MARK_MESSAGES_END + 1, MARK_RESTORED, MARK_APPLIES_END };
#define MARK_HAS_MESSAGES 0x100 /* in `c` of DRD_MARK_NODE */

/* name, enum raft_type, is a pre-vote, is a heartbeat. Each result follows its request. */
#define MESSAGE_KINDS(KIND)                                                                                            \
    KIND(RequestVote, RAFT_REQUEST_VOTE, false, false)                                                                 \
    KIND(RequestVoteResult, RAFT_REQUEST_VOTE_RESULT, false, false)                                                    \
    KIND(PreVote, RAFT_REQUEST_VOTE, true, false)                                                                      \
    KIND(PreVoteResult, RAFT_REQUEST_VOTE_RESULT, true, false)                                                         \
    KIND(AppendEntries, RAFT_APPEND_ENTRIES, false, false)                                                             \
    KIND(AppendEntriesResult, RAFT_APPEND_ENTRIES_RESULT, false, false)                                                \
    KIND(Heartbeat, RAFT_APPEND_ENTRIES, false, true)                                                                  \
    KIND(HeartbeatResult, RAFT_OTHER, false, false)                                                                    \
    KIND(InstallSnapshot, RAFT_INSTALL_SNAPSHOT, false, false)                                                         \
    KIND(InstallSnapshotResult, RAFT_INSTALL_SNAPSHOT_RESULT, false, false)                                            \
    KIND(TimeoutNow, RAFT_TIMEOUT_NOW, false, false)                                                                   \
    KIND(TimeoutNowResult, RAFT_OTHER, false, false)                                                                   \
    KIND(Other, RAFT_OTHER, false, false)
#define MESSAGE_KIND_ROW(name, ...) {#name, __VA_ARGS__},

enum marked_number {
    MARKED_TERM,
    MARKED_INDEX,
    MARKED_LOG_TERM,
    MARKED_COMMIT,
    MARKED_SUCCESS,
    MARKED_ASKED,
    MARKED_IGNORABLE,
    MARKED_QUEUED,
    MARKED_COUNT,
    MARKED_NUMBERS
};

#endif
