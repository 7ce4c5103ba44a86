/* What the files that apply a probe file share: the nodes that were found, and the facts read so far. */
#ifndef DRD_PROBE_NODES_H
#define DRD_PROBE_NODES_H

#include "probe/file.h"
#include "probe/kin.h"
#include "probe/session.h"
#include "probe/tests.h"
#include "sources/sample_log.h"

/* One life of a node: a struct of the program, from `born` to `gone`. */
struct life {
    const struct store_process *process;
    uint64_t address, lock;
    uint64_t origin_address; /* the address that its latest origin has */
    struct type *type;       /* outside Go, where a file cannot name it */
    char id[RAFT_NODE_NAME];
    char name[RAFT_NODE_NAME];       /* from the file's `name`; "" if it has none */
    const struct life *moved_from;   /* the first life with that name, if that had another id */
    char group_name[RAFT_NODE_NAME]; /* from the file's `group` */
    struct test_scope test;          /* that made the node */
    uint64_t store;                  /* the address of the file's `store`, or a hash of its name; 0: not known */
    uint64_t creator;                /* Until another task samples it, this one may still be setting it up. */
    bool is_constructed;             /* Its constructor has returned. */
    uint32_t cluster;                /* counts the lines `cluster` before its birth; 0: its process had none */
    uint32_t batch;                  /* see batches.c; 0: none */
    uint64_t maker, start_term;      /* the task that made it, and its term then */
    bool has_successor;
    bool has_started_bare; /* Its first sample shows no more than a new node has after one message. */
    bool has_had_entries;
    bool has_company;   /* It was seen in a cluster with other nodes: see founders.h. */
    bool has_supporter; /* Another node of its process has voted for it. */
    bool is_announced, is_gone;
    bool may_return;  /* A guessed `gone if` has ended it. The program may start the same struct again. */
    bool is_stopped;  /* It has begun to shut down. */
    bool is_deleted;  /* It has deleted its stored state. */
    size_t replaced;  /* 1 + the number of facts when a later life took its id, before it was seen to end; else 0 */
    size_t abandoned; /* 1 + the number of the first fact that is dropped; else 0 */

    /* What was reported last. */
    uint64_t term, commit, applied, vote_term, stood, led;
    uint64_t highest_term;
    uint64_t led_before; /* of a node with a new id: the highest term that had a leader before it came */
    uint64_t sent_term;  /* the highest in a message */
    char vote[RAFT_NODE_NAME];
    char vote_field[RAFT_NODE_NAME]; /* at the last sample, even if that was not reported as a vote */
    int role;
    bool had_leader_value, had_candidate_value;
    size_t poll; /* 1 + the fact which says that it asks for pre-votes; 0: it does not */
    char *members;
    struct sample_log log;
    struct raft_entry *loaded; /* by `loads`, for its first sample */
    size_t loads;
    struct buffer raw_log; /* the bytes of `log` at the last sample */
    uint64_t raw_first, raw_count;
    uint64_t end_term;        /* the latest term for which it has a RAFT_FACT_LOG_END */
    uint64_t raw_led;         /* the term that it led then; else 0 */
    size_t partial_samples;   /* since all of a long log was read */
    bool has_skipped_log;     /* at its latest sample: see log_by_index_report */
    uint64_t lowest_received; /* the lowest index that a recent AppendEntries could write; 0: none */
    uint64_t expected;        /* the commit index in its latest message, if that is a heartbeat; else 0 */
    bool has_log_sample;
    bool is_loading;            /* The sample at hand is the first of its log. */
    bool has_released;          /* It has changed the command of an applied entry: see released.h. */
    uint64_t may_have_applied;  /* the highest index */
    uint64_t configuration;     /* the index of the latest entry that changes the members */
    size_t sent_facts;          /* how many facts there were at its latest sample before a send */
    struct sample_draft *draft; /* see call_samples.h; may be NULL */
    uint64_t log_end;           /* the index of `last` */
    uint64_t offered; /* the index of the latest snapshot that it delivered, which its state machine may refuse */
    size_t waiting;   /* deliveries that the next sample reports */
    size_t campaign;  /* the number of the fact from which it has only stood for elections; 0: it has done more */

    /* For clusters.c. Moments are numbers of facts. */
    uint64_t first_term, born, first_vote, last;
    uint64_t first_use;           /* 1 + the moment at which it first had a term or an entry; else 0 */
    uint64_t stopped;             /* 1 + the moment at which it began to shut down; else 0 */
    uint64_t followed;            /* 1 + the moment of its first commit as a follower; else 0 */
    uint64_t followed_term;       /* its term then */
    char (*peer)[RAFT_NODE_NAME]; /* named as members, or in messages */
    size_t peers;
    uint64_t made;           /* 1 + the moment at which its struct appeared. It may be `born` much later. */
    bool is_restarted;       /* The simulator has restarted it, or it has the files of an earlier life. */
    bool has_leader_waiting; /* It replaces a node that was shut down, and whose leader was not. */
    uint32_t group;
};

enum probe_mode {
    PROBE_ALL,     /* every fact */
    PROBE_APPLIES, /* only what adapters cannot see */
};

struct probed_fact {
    struct life *life;
    uint64_t event;
    size_t at, length;    /* in `encoded`; length 0: the fact is dropped */
    bool may_be_released; /* It is the first sample of an entry that the node may already have applied. */
};

/* A read or write of a client, from `read` or `write` to `done`. */
struct open_request {
    struct life *life;
    uint64_t number;
    bool is_read;
};

/* What a file reads. If a line of a file with `versions` does not fit, only its part is switched off. */
enum probe_check {
    CHECK_ALL = 1,
    CHECK_MESSAGES = 2,
    CHECK_LOG = 4,
    CHECK_MEMBERS = 8,
    CHECK_VOTES = 16,
    CHECK_ROLES = 32,
    CHECK_COMMITS = 64,
    CHECK_APPLIES = 128,
    CHECK_CLIENTS = 256,
    CHECK_SHUTDOWNS = 512,
    CHECK_SOURCE = 1024,
};

#define PLACES_WATCHED 256 /* by strays.h: the first places of a file */

struct action;
struct binding;
struct bound_place;

struct nodes {
    const struct probe_run *run;
    struct probe_file *const *file; /* A process gets the first that names one of its packages. */
    size_t files;
    const enum probe_mode *mode; /* by index of the process */

    /* Optional. */
    void (*sampled)(void *context, struct action *a);
    struct origins *origins; /* gets where each fact was read */
    void *context;
    const bool *is_accused; /* as in probe_request */
    bool needs_no_facts;    /* Only `has_test_writes` counts, so the replays end when that is decided. */
    bool may_be_resident;   /* There are no callbacks, and only one process is wanted. */

    /* Results. */
    struct life **life;
    size_t lives;
    struct kin kin; /* of `life` */
    struct probed_fact *fact;
    size_t facts;
    struct buffer encoded;
    uint64_t requests;
    uint32_t batches, clusters;
    bool has_test_writes;               /* see test_writes.h */
    bool has_vote_replies;              /* `grants` has seen a reply */
    const struct probe_file *applied;   /* the latest that fitted */
    const struct probe_file *tried;     /* the latest that was meant for a program */
    struct drd_error misfit;            /* of the first program that a file did not fit at all */
    struct buffer notes;                /* what was left unchecked, one line each */
    struct buffer unwatched;            /* the same for the parts of the run on which the probes gave up */
    struct buffer give_ups;             /* "PROCESS UNIT REASON" for each of those parts */
    uint8_t place_hits[PLACES_WATCHED]; /* see strays.c */

    bool was_resident; /* The process has read the facts itself. */

    struct binding *now; /* of the current process */
};

bool nodes_read(struct nodes *n, const bool *wanted, struct drd_error *e);
struct session_client nodes_client(struct nodes *n);
bool nodes_fact_is_kept(const struct nodes *n, size_t fact);
/* False if the fact is dropped, or is of another kind. */
bool nodes_fact_read(const struct nodes *n, const struct probed_fact *p, enum raft_fact_kind kind, struct raft_fact *f);
void nodes_fini(struct nodes *n);
__attribute__((format(printf, 2, 3))) void nodes_note(struct nodes *n, const char *format, ...);
/* Notes a part of the run that nothing has watched, so that a violation may hide in it. */
__attribute__((format(printf, 2, 3))) void nodes_give_up(struct nodes *n, const char *format, ...);
/* The same for the rest of a test, or else of a process. */
void nodes_give_up_test(struct nodes *n, const struct life *scope, bool is_rest, const char *reason);
__attribute__((format(printf, 2, 3))) void nodes_give_up_list(struct nodes *n, const char *format, ...); /* give_ups */
/* bind.c: the package by which the file is for this program; NULL if there is none. With `needs_nodes`, a program that
 * links the package but none of the file's types and functions does not count. */
const char *probe_file_package(const struct probe_file *f, struct program *p, bool needs_nodes);
enum probe_check probe_word_check(enum probe_word word);

/* A statement that is being executed. */
struct action {
    struct nodes *nodes;
    const struct probe_file *file;
    struct type *node_type; /* a pointer */
    enum probe_mode mode;
    struct hit *hit;
    struct life *life;
    bool is_at_call;       /* of call_samples.h */
    bool may_be_halfway;   /* That call is neither a send nor a wait. */
    bool is_aside;         /* The node is sampled at another node's hit. */
    struct life *replaced; /* The hit belongs to this life, which was taken to have ended. */
    struct local {
        const struct probe_name *name;
        struct value value;
    } local[8];
    size_t locals;
    size_t choice;                    /* 1 + the case of a select that may send the value at hand; 0: it is sent */
    uint64_t keeper;                  /* the address that `with` has named; 0: the task keeps the values of `let` */
    const struct statement *defining; /* the `let` of the node whose value is being computed */
    struct expr_scope scope;
    unsigned disabled;                 /* of enum probe_check */
    const struct statement *failed;    /* the innermost */
    const struct statement *statement; /* the innermost that is running; may be NULL */
};

typedef bool (*statement_fn)(struct action *a, const struct statement *s, void *context);

/* statements.c and sample.c. All return false if a value cannot be read; the reader has the problem. */
bool statement_each(struct action *a, const struct statement *s, statement_fn fn, void *context);
bool node_each(struct action *a, enum probe_word word, statement_fn fn, void *context);
bool action_name(struct action *a, const struct expr *x, char out[RAFT_NODE_NAME]);
bool action_sample(struct action *a);
void action_stop(struct action *a);
/* lives.c: ends the checks of the node's cluster, or without a node those of the current test. */
void action_abandon(struct action *a, size_t from_fact, const char *reason);
/* The address of an object, or a hash of a text. */
bool action_token(struct action *a, const struct expr *x, uint64_t *token, bool *is_text);
/* vote, grants, append, truncate, snapshot, apply, send and receive */
bool action_report(struct action *a, const struct statement *s, void *context);
/* read, write and done. `open` maps the address that identifies a request to its struct open_request. */
bool action_request(struct action *a, const struct statement *s, struct map *open);
void action_local(struct action *a, const struct probe_name *name, struct value v); /* scope.c; accepts no name */

/* made_up.c: after a sample with a guessed file. Ends the checks of a test that sets a state which Raft did not make.
 */
void made_up_check(struct action *a, size_t first_fact, bool is_first, bool has_begun_to_lead);
/* Before a node of a `cluster` begins to lead. Ends the checks if it needed no election: returns whether it did so. */
bool made_up_succession_check(struct action *a, size_t first_fact);
void made_up_finish(struct nodes *n); /* after the last hit */

/* unseen.c: the life at hand begins in this term. Drops the last facts of the node's previous life if it has lost their
 * term or vote, and no other node had heard of them. */
void unseen_facts_drop(struct action *a, uint64_t term, bool has_vote);

/* succession.c: sets each life's `is_restarted`, and the unit of each server. Call before clusters_assign. */
void succession_mark(struct nodes *n);
/* succession.c: whether a test's runner has changed a file that an accused process has read afterwards. */
bool succession_has_edits(struct nodes *n);
/* succession.c: ends the checks of each cluster at the start of such a process. Call after clusters_assign. */
void succession_edits_abandon(struct nodes *n);
/* clusters.c: sets each life's `group`, from 1. Returns how many there are. */
uint32_t clusters_assign(struct life **life, size_t count);

/* Whether its first sample shows no more than a new node has. */
bool life_has_started_empty(const struct life *l);
bool lives_share_test(const struct life *a, const struct life *b);
/* Whether two lives may be in one cluster, as far as their groups and tests say. */
bool lives_are_related(const struct life *a, const struct life *b);
bool life_has_ended_before(const struct life *old, const struct life *l);
/* Whether a life with the id of an earlier one certainly is another node: it has another store, in another test. */
bool life_is_elsewhere(const struct life *l, const struct life *earlier);
const char *life_cluster_name(const struct life *l); /* its group, or else its test */

#endif
