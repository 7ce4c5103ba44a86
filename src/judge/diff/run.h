/* A run as a list of Raft events in causal order, without what differs by chance. The model (raft/model.h) and its
 * steps know the nodes and their state. An event is a change of that state.
 *
 * Heartbeats, retries, and other messages that only repeat their sender's state are no events. So a run has a few
 * events for each entry, however its messages were batched. */
#ifndef DRD_DIFF_RUN_H
#define DRD_DIFF_RUN_H

#include "diff/diverged.h"
#include "raft/read.h"
#include "util/spill.h"

enum diff_kind {
    DIFF_START,
    DIFF_EXIT,
    DIFF_FAULT,
    DIFF_WRITE_FAILED,
    DIFF_RECOVERED, /* what a restarted node read back */
    DIFF_TERM,
    DIFF_CANDIDATE,
    DIFF_VOTE,
    DIFF_REFUSAL,
    DIFF_LEADER,
    DIFF_FOLLOWER,
    DIFF_APPEND,
    DIFF_TRUNCATE,
    DIFF_SNAPSHOT,
    DIFF_MEMBERS, /* a snapshot's configuration, or an older configuration again */
    DIFF_COMMIT,
    DIFF_APPLY,
    DIFF_REQUEST,
    DIFF_RESULT,
    DIFF_ACK,     /* of entries that are not on disk or were not sent; a refusal of entries that match */
    DIFF_SEND,    /* entries that are not in the sender's log, or that were acknowledged */
    DIFF_MESSAGE, /* votes, snapshots, refusals, TimeoutNow, and a leader's first AppendEntries */
    DIFF_KINDS
};

extern const char *const diff_kind_names[DIFF_KINDS];

enum diff_flag {
    DIFF_SENT = 1,
    DIFF_SUCCESS = 2,
    DIFF_PRE_VOTE = 4,
    DIFF_AHEAD = 8,   /* It relies on something that is not on disk yet. */
    DIFF_BEYOND = 16, /* ack, append: more than the node was sent; truncate: another file replaced the log */
    DIFF_BACK = 32,   /* The index or term is lower than before. */
    DIFF_READ = 64,
};

#define DIFF_NO_PEER UINT16_MAX
#define DIFF_BLOCK 512    /* entries of a log that are stored together */
#define DIFF_STRIDE 32768 /* events or indexes to go through before diff_run_drop */
#define DIFF_RANDOM_ID 8  /* characters of a UUID, or of a hash */
#define DIFF_STATE 's'    /* the type of an apply that only reports a digest, and of a recovered snapshot */

struct diff_event {
    uint64_t sequence;
    uint64_t term, index;
    uint64_t last;    /* commit, apply: the last index; messages: the term of the last entry; results: the match */
    uint64_t content; /* a digest of the entry, the state or the value */
    uint64_t trigger; /* the event of the message that the node received last; UINT64_MAX: none */
    uint64_t trigger_term;
    uint64_t order, step; /* of its fact, and of the first fact of its step; 0: it has no step */
    uint32_t skipped;     /* as diff_run had it then */
    uint32_t trigger_part;
    uint32_t process;
    uint32_t text;                     /* for diff_run_text; 0: "" */
    uint32_t time;                     /* in 0.1 ms since the run began */
    uint32_t again;                    /* A mark repeats it this many events later. 0: none does. */
    uint16_t node, peer, trigger_peer; /* in diff_run.node */
    uint8_t kind, type, flags, trigger_type;
    bool is_inferred; /* Only a later message or sample showed it, so a run may lack it by chance. */
    bool is_unseen;   /* append, truncate: the messages only imply it */
    bool is_received; /* snapshot: the node lacked its entries, so it has not taken the snapshot itself */
    bool is_at_start; /* The node has only loaded this state. */
};

/* What the model does not keep of a node's present life. */
struct diff_life {
    struct diff_event next; /* has the trigger of its next event */
    struct pages latest;    /* for gather_update */
    bool has_process_start; /* That counts as the start which a probe reports next. */
    bool has_loaded, has_acted;
    uint64_t snapshot_step;
    uint64_t loaded_hash, loaded_last;
    uint64_t leader_term, offered; /* the latest leader, and the last index that its messages brought or named */
    uint64_t cut; /* 1 + the index of a truncation that a mark has reported, and the file has yet to show */
};

struct diff_node {
    char name[RAFT_NODE_NAME]; /* without anything random */
    const char *program;
    const char *self;        /* its id, if it shares a process; else "" */
    uint32_t group;          /* as raft_fact has it */
    int member;              /* in raft_model.node; -1: the test, or a peer that was not recorded */
    bool raft;               /* It has shown something of Raft. */
    bool has_loose_messages; /* Probes read its messages outside its lock, so they say nothing about its state. */

    /* How far its events have come. Unlike the model, they outlast compaction and restarts. */
    uint64_t starts, term, last, base, commit, applied, members;
    uint64_t synced_term, synced_vote, synced_snapshot; /* 0: no file shows them */
    struct pages log;                                   /* the numbers of its blocks in diff_run.logs */
    struct diff_life life;
};

struct diff_run {
    const struct raft_model *model;
    const struct store_process *process;
    size_t processes;
    struct diff_node *node; /* the model's nodes, then `outside`, then other peers */
    size_t nodes;
    size_t outside;           /* stands for the test, with its faults */
    struct diff_event *event; /* in `all` */
    size_t events, text_size, blocks;
    struct spill all, texts, logs;
    uint64_t facts, messages; /* A message counts at both of its ends. */
    uint32_t skipped;         /* facts that are not compared, and so do not count in `facts` */
    uint64_t probes;          /* a hash of the guessed or the user's probe file */
    uint32_t kinds;           /* a bit for each kind of event that it has */
    bool shows_logs;          /* by files, marks or probes */
    bool has_contents;        /* of entries */
    bool has_all_facts;       /* The caller sets this for twins that probes have read alike. */
    bool has_long_names;      /* The caller sets this for JSON. */

    /* The caller takes these from the run's conclusion. */
    const struct step_index *step_index;
    uint64_t raft_messages;

    struct index_watch watch[2]; /* The caller sets these to the indexes at which A and B diverged. */

    struct steps *steps;
    struct store_process *by_end; /* shallow copies */
    size_t ended;
    uint64_t begin;
    bool reports_commits; /* Marks or probes report the commit index, so it need not be inferred. */
};

/* The processes and the finished model must outlive the run. */
void diff_run_init(struct diff_run *r, const struct store_process *process, size_t processes,
                   const struct raft_model *model);
void diff_run_fini(struct diff_run *r);
bool diff_run_read(struct diff_run *r, struct store *s, struct drd_error *e); /* false if the run is damaged */
/* The parts of diff_run_read. A pass shows the facts that are compared to an observer, such as diff_run_see. */
bool diff_run_pass(const struct diff_run *r, struct store *s, struct raft_observer observer, struct drd_error *e);
void diff_run_see(void *run, const struct raft_observation *seen);
void diff_run_finish(struct diff_run *r);

/* The short name of a node; "" for DIFF_NO_PEER. */
const char *diff_run_name(const struct diff_run *r, size_t node);
/* The latest node of this name, or r->nodes. */
size_t diff_run_node(const struct diff_run *r, const char *name);
/* The node that `node` means by this id or name, or r->nodes. */
size_t diff_run_peer(const struct diff_run *r, size_t node, const char *id);
/* Whether this is the name of the node, or of the process that it is in. */
bool diff_node_is(const struct diff_node *n, const char *name);
bool diff_run_has_raft(const struct diff_run *r);

const char *diff_run_text(const struct diff_run *r, const struct diff_event *event);
/* The name that `drd log` gives to the step of an event. False: it is in no step. */
bool diff_run_step_name(const struct diff_run *r, const struct diff_event *event, char *out, size_t size);
/* The name of an event in the process of `of`. Except in JSON, `of` itself and its trigger are named as steps. */
void diff_run_event_name(const struct diff_run *r, const struct diff_event *of, uint64_t sequence, char *out,
                         size_t size);
/* The event that appended what the node's log holds at an index. NULL: nothing, or it was not seen. */
const struct diff_event *diff_run_entry(struct diff_run *r, size_t node, uint64_t index);
/* Whether DRD only inferred the node's log, or this entry of it, at the end of the run. */
bool diff_run_infers_log(const struct diff_run *r, size_t node);
bool diff_run_infers_entry(const struct diff_run *r, size_t node, uint64_t index);
/* Lets the pages that were read leave memory. A loop over the events calls this now and then. */
void diff_run_drop(const struct diff_run *r);

#endif
