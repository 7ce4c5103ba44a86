/* A node and its log. Only log.c and node.probes know how the log is laid out. */
#ifndef OWN_RAFT_NODE_H
#define OWN_RAFT_NODE_H

#include "common.h"

struct log {
    int snapshot_index, snapshot_term;
    int count;
    struct entry entries[LOG_MOST];
};

struct node {
    int self;

    /* Persistent state. */
    int current_term;
    int voted_for;
    struct log log;

    /* Volatile state. */
    enum role role;
    int commit_index;
    unsigned votes; /* a bit for each voter */
    int next_index[NODES_MOST];
    int match_index[NODES_MOST];
    long election_due, heartbeat_due;
};

/* The last index that the snapshot covers, or 0. */
int log_base(const struct log *log);
int log_last(const struct log *log);
/* The index may be the base. */
int log_term(const struct log *log, int index);
struct entry log_entry(const struct log *log, int index);
void log_append(struct log *log, struct entry entry);
void log_truncate(struct log *log, int last_kept);
/* Later entries remain only if the log has the snapshot's last entry. */
void log_compact(struct log *log, int index, int term);

void node_save(const struct node *n);
void node_load(struct node *n, int number);
void node_tell_truth(const struct node *n);

void raft_start(struct node *n, int number);
/* Handles expired timers. Returns the milliseconds until the next timer expires. */
int raft_tick(struct node *n);
/* Handles the input that wire_wait found. */
void raft_receive(struct node *n);

#endif
