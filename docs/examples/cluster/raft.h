/* A small Raft: elections and log replication, as in Figure 2 of the paper. It has no snapshots and no membership
 * changes. raft.c has the algorithm, and one bug. */
#pragma once

#include <stdbool.h>
#include <uv.h>

enum { NODES = 3, NOBODY = 0 }; /* The ids are 1 to NODES. */
enum { MAX_LOG = 64, MAX_COMMAND = 16 };

enum role { FOLLOWER, CANDIDATE, LEADER };

struct entry {
    int term;
    char command[MAX_COMMAND];
};

struct raft {
    int id;

    /* These are saved before the node sends anything that depends on them. */
    int current_term;
    int voted_for;
    struct entry log[MAX_LOG]; /* Indexes start at 1, so log[0] is a placeholder. */
    int last_index;

    enum role role;
    int commit_index;
    bool has_vote_of[NODES + 1];
    int next_index[NODES + 1];
    int match_index[NODES + 1];
    uv_timer_t timer; /* the election timeout, or a leader's next heartbeat */
};

struct message;
struct connection;

void raft_start(struct raft *r, int id);
void raft_receive(struct raft *r, const struct message *m, struct connection *origin);

/* storage.c: the file nID.state in the current directory */
void storage_load(struct raft *r);
void storage_save(const struct raft *r);

/* network.c: the socket nID.sock in the current directory. A message to a node that is down is lost. */
void network_listen(struct raft *r);
int network_connect(int id); /* returns a socket, or -1 */
void network_send(int to, const struct message *m);
void network_answer_later(struct connection *client, int index);
void network_answer_clients(const struct raft *r);
void network_drop(struct connection *c);
void network_drop_clients(void);
