#include "raft/dialect.h"

#include <string.h>

#include "sources/probed.h"

/* Sources. etcd: raft/node.go (run), raft/raft.go (handleAppendEntries), wal/wal.go (ReadAll).
 * hashicorp/raft: raft.go (processRPC, appendEntries, verifyLeader).
 * NuRaft: handle_commit.cxx (commit_conf), raft_params.hxx (custom_commit_quorum_size_). */
static const struct raft_dialect dialects[] = {
    {.protocol = "etcd",
     .serial_votes = true,
     .shows_late = true,
     .acknowledges_commit = true,
     .write_truncates = true,
     .stores_vote_with_term = true},
    {.protocol = "libraft", .stores_vote_with_term = true},
    {.protocol = "raftkv", .stores_vote_with_term = true},
    {.protocol = "hashicorp",
     .serial_votes = true,
     .needs_truncate = true,
     .commits_to_log_end = true,
     .verifies_leader = true},
    {.protocol = "probe", .serial_votes = true, .acknowledges_commit = true, .commits_to_log_end = true},
    {.protocol = "nuraft", .serial_votes = true, .commits_configuration = true, .custom_quorums = true},
    {.protocol = "generic", .serial_votes = true, .shows_late = true, .infers_members = true},
    {.protocol = "kraft", .serial_votes = true, .observers_skip_sync = true, .followers_pull = true},
};

const struct raft_dialect *raft_dialect_of(const char *protocol)
{
    static const struct raft_dialect plain = {.protocol = ""};
    for (size_t i = 0; protocol && i < sizeof dialects / sizeof *dialects; i++) {
        if (strcmp(dialects[i].protocol, protocol) == 0)
            return &dialects[i];
    }
    return &plain;
}

struct raft_dialect raft_dialect_stated(unsigned flags)
{
    struct raft_dialect d = {.protocol = PROBED_PROTOCOL};
    unsigned bit = 0;
#define FLAG_SET(name) d.name = flags >> bit++ & 1;
    PROBED_DIALECT_FLAGS(FLAG_SET)
    return d;
}
