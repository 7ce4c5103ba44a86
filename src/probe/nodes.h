/* What the files that apply a probe file share: the nodes that were found, and the facts read so far. */
#ifndef DRD_PROBE_NODES_H
#define DRD_PROBE_NODES_H

#include "probe/file.h"
#include "probe/session.h"

struct known_entry {
    uint64_t index, term, digest;
};

/* One life of a node: a struct of the program, from `born` to `gone`. */
struct life {
    const struct store_process *process;
    uint64_t address, lock;
    struct type *type; /* outside Go, where a file cannot name it */
    char id[RAFT_NODE_NAME];
    char group_name[RAFT_NODE_NAME]; /* from the file's `group`, or the Go test that made the node */
    uint64_t creator;                /* Until another task samples it, this one may still be setting it up. */
    bool is_constructed;             /* Its constructor has returned. */
    bool is_announced, is_gone;
    bool is_replaced; /* by a later life with the same id, before it was seen to end */

    /* What was reported last. */
    uint64_t term, commit, snapshot, applied, vote_term, stood, led;
    uint64_t sent_term; /* the highest in a message */
    char vote[RAFT_NODE_NAME];
    int role;
    bool had_leader_value;
    char *members;
    struct known_entry *log; /* ascending */
    size_t entries, room;
    struct buffer raw_log; /* the bytes of `log` at the last sample */
    uint64_t raw_first;
    size_t campaign; /* the number of the fact from which it has only stood for elections; 0: it has done more */

    /* For clusters.c. Moments are numbers of facts. */
    uint64_t first_term, born, first_vote, last;
    char (*peer)[RAFT_NODE_NAME]; /* named as members, or in messages */
    size_t peers;
    uint32_t group;
};

enum probe_mode {
    PROBE_ALL,       /* every fact */
    PROBE_APPLIES,   /* only what adapters cannot see */
    PROBE_DECISIONS, /* no facts: for SOURCE */
};

struct probed_fact {
    struct life *life;
    uint64_t event;
    size_t at, length; /* in `encoded` */
};

/* A read or write of a client, from `read` or `write` to `done`. */
struct open_request {
    struct life *life;
    uint64_t number;
    bool is_read;
};

struct action;
struct binding;
struct bound_place;

struct nodes {
    const struct probe_run *run;
    struct probe_file *const *file; /* A process gets the first that names one of its packages. */
    size_t files;
    const enum probe_mode *mode; /* by index of the process */

    /* Optional. `decided` may end the replay of the process by returning false. */
    bool (*decided)(void *context, struct life *l, enum decision kind, uint64_t value, struct hit *h);
    bool (*is_watched)(void *context, const struct life *l);
    void (*sampled)(void *context, struct action *a);
    void *context;
    enum decision watched;

    /* Results. */
    struct life **life;
    size_t lives;
    struct probed_fact *fact;
    size_t facts;
    struct buffer encoded;
    uint64_t requests;
    const struct probe_file *applied; /* the latest that fitted */

    struct binding *now; /* of the current process */
};

bool nodes_read(struct nodes *n, const bool *wanted, struct drd_error *e);
void nodes_fini(struct nodes *n);

/* A statement that is being executed. */
struct action {
    struct nodes *nodes;
    const struct probe_file *file;
    struct type *node_type; /* a pointer */
    enum probe_mode mode;
    struct hit *hit;
    struct life *life;
    struct local {
        const char *name;
        struct value value;
    } local[8];
    size_t locals;
    struct expr_scope scope;
    unsigned line; /* of the statement that failed */
};

typedef bool (*statement_fn)(struct action *a, const struct statement *s, void *context);

/* statements.c. All return false if a value cannot be read; the reader has the problem. */
bool statement_each(struct action *a, const struct statement *s, statement_fn fn, void *context);
bool node_each(struct action *a, enum probe_word word, statement_fn fn, void *context);
bool action_name(struct action *a, const struct expr *x, char out[RAFT_NODE_NAME]);
bool action_sample(struct action *a);
/* vote, append, truncate, snapshot, apply, send and receive */
bool action_report(struct action *a, const struct statement *s, void *context);
/* read, write and done. `open` maps the address that identifies a request to its struct open_request. */
bool action_request(struct action *a, const struct statement *s, struct map *open);
void action_local(struct action *a, const char *name, struct value v);

/* clusters.c: sets each life's `group`, from 1. Returns how many there are. */
uint32_t clusters_assign(struct life **life, size_t count);

#endif
