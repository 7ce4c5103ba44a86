#include "raft/dialect.h"

#include <string.h>

/* Sources. etcd: raft/node.go (run), raft/raft.go (handleAppendEntries), wal/wal.go (ReadAll).
 * hashicorp/raft: raft.go (processRPC, appendEntries).
 * NuRaft: handle_commit.cxx (commit_conf), raft_params.hxx (custom_commit_quorum_size_). */
static const struct raft_dialect dialects[] = {
    {.protocol = "etcd",
     .serial_votes = true,
     .shows_late = true,
     .acknowledges_commit = true,
     .write_truncates = true},
    {.protocol = "hashicorp", .serial_votes = true, .needs_truncate = true, .commits_to_log_end = true},
    {.protocol = "probe", .serial_votes = true, .acknowledges_commit = true, .commits_to_log_end = true},
    {.protocol = "nuraft", .serial_votes = true, .commits_configuration = true, .custom_quorums = true},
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
