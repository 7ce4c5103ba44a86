/* A node that does what its events say. It has the fields that libraft.probes reads in an application of raft_step. */
#include <stddef.h>

enum { COMMAND = 1 };
enum { FOLLOWER = 1, CANDIDATE, LEADER };
enum { HAS_ENTRIES = 4 };
enum { RECORDS = 3 };

struct raft_entry {
    int term, type;
    struct {
        void *base;
        size_t len;
    } buf;
};

struct raft_event {
    enum { START = 1, ELECTION, APPEND, COMMIT, SNAPSHOT, RELABEL, COUNT, HEARTBEAT, LEARN, OVERRUN } type;
    int term, leader, index;
    struct raft_entry *entry;
    struct {
        int start_index, n_entries;
        struct raft_entry *entries;
    } start;
};

struct raft_update {
    int flags;
    struct {
        int index, n;
        struct raft_entry *batch;
    } entries;
    int leader_commit;
};

struct raft {
    int id, current_term, voted_for, state, commit_index, last_stored;
    int match_index[3];
    struct raft_update *update;
    struct raft_trail {
        struct record {
            int index, term;
        } *records;
        int size, front, back, offset;
        struct record snapshot;
    } trail;
    struct {
        struct {
            int id, role;
        } *servers;
        int n;
    } configuration;
    int configuration_index, configuration_uncommitted_index;

    /* These stay empty. */
    void *io;
    struct {
        struct raft_entry *entries;
        int size, front, back, offset;
        struct {
            int last_index, last_term;
        } snapshot;
    } log;
};

void raft_init(struct raft *r, int id);
int raft_step(struct raft *r, struct raft_event *event, struct raft_update *update);
void raft_append_fail(struct raft *r, int index, int status); /* With status 0, that is a bug. */
/* This has a bug: it makes the storage delete an entry that the leader has too. */
void raft_log_cut(struct raft *r, void (*store_cut)(struct raft_trail *));
void raft_close(struct raft *r);

/* The same mistake is the library's if a test calls this function. */
static inline void raft_commit_lower(struct raft *r)
{
    r->commit_index = 1;
}
