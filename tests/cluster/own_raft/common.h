/* What the servers share with the program that tests them.
 *
 * Nodes are numbered from 0, and entries from 1. Other ids and indexes exist only in messages and in printed lines. */
#ifndef OWN_RAFT_COMMON_H
#define OWN_RAFT_COMMON_H

#include <stdbool.h>

#define NODES_MOST 5
#define LOG_MOST 64
#define NOBODY (-1)

#define HEARTBEAT_MS 20
#define ELECTION_MS 50 /* A timeout is between this and twice this. */

/* The descriptors that a server inherits. It reads orders from standard input. */
#define TRUTH_FD 3
#define PIPE_FROM(peer) (4 + 2 * (peer))
#define PIPE_TO(peer) (5 + 2 * (peer))

enum role { FOLLOWER, CANDIDATE, LEADER };
enum occasion { AT_START, AT_SAVE, AT_SEND, AT_COMMIT };
enum order_kind { ORDER_PROPOSE, ORDER_CAMPAIGN, ORDER_REACH };

struct entry {
    int term;
    char command[8];
};

struct order {
    enum order_kind kind;
    unsigned value; /* the number of a command, or a bit for each node that messages can reach */
};

/* A server's real state. It travels as a raw struct, which DRD cannot interpret. */
struct truth {
    int node, pid, term, role, commit;
    int snapshot_term, first, count;
    struct entry entries[LOG_MOST];
};

void truth_begin(int node, int term, int role, int commit, int snapshot_index, int snapshot_term);
void truth_add(struct entry entry);
/* Sends the state to the test, if it has changed. */
void truth_tell(void);

/* Ends the process if a call failed that cannot fail in the simulator. */
void must(bool succeeded, const char *what);
long now_ms(void);
int random_below(int limit);

/* Settings are environment variables. settings.py lists them. */
bool setting_is(const char *name, const char *value);
int node_count(void);

const char *id_of(int node);
bool ids_are_numbers(void);
int port_of(int node);
/* Added to an index before it is sent or printed. */
int index_shift(void);

#endif
