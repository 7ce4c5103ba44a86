/* What the parts of the comparison share. */
#ifndef DRD_STATES_CHECK_H
#define DRD_STATES_CHECK_H

#include "probe/file.h"
#include "states/compare.h"
#include "states/states.h"
#include "values/resolve.h"

#define REPLICA_FUNCTIONS 5

/* An entry that a replica applied. */
struct applied_entry {
    uint64_t index, digest;
    uint64_t appended; /* ns, by the leader's clock; 0: not known */
};

/* A place in a replay at which a replica's state is that of an index. */
struct moment {
    uint64_t index;
    uint64_t first; /* of an apply: the index of its first entry */
    uint64_t term;  /* of a snapshot; 0: not known */
    enum states_origin origin;
    uint64_t event, pc, task;
    bool is_wanted;
    struct image *image; /* only during a pass */
};

/* One state machine, from its start to its end. A node that restarts has several. */
struct replica {
    char name[RAFT_NODE_NAME];
    char id[RAFT_NODE_NAME], group[RAFT_NODE_NAME];
    const char *type; /* the name of the state machine's type */
    const struct store_process *process;
    const struct driver *driver;
    struct moment *moment;
    size_t moments;
    struct applied_entry *entry;
    size_t entries;
    size_t values, values_copied; /* in its largest image; in all images of the first replay */
    size_t too_large_from;        /* the number of moments from which on no image is tried; 0: none */
    bool has_own_storage;         /* It started without a restore, so it may have loaded its state from elsewhere. */

    bool is_compared;
    struct replica *original; /* not NULL: it exists only in a rehearsal of that replica, and has one moment */

    /* clusters.c */
    size_t cluster;
    uint64_t resumes_at; /* the last index of the node's earlier replicas */

    /* During a replay: */
    struct replica_position {
        bool is_inside;        /* an apply or a restore */
        bool is_always_inside; /* The beginning of an apply is not known, so all that its task does counts. */
        uint64_t object;       /* the library's Raft, or the first argument of the apply */
        uint64_t task, returns_to;
        int call; /* the driver's name for the function that it is in */
        uint64_t function[REPLICA_FUNCTIONS];
        struct moment next;
        struct moment before; /* A driver may see a start or a restore only when the next apply begins. */
        bool has_restored;    /* and its index is not known yet */
        bool has_lost_count;
        bool is_before_apply; /* `before` has come, and not `next`. */
        size_t reached;       /* moments */
    } now;

    /* driver_file.c */
    const struct state_section *section;
    struct type *object_type;
    bool counts_commands; /* Its indexes are no indexes of the log. */
};

/* What the cursor and its driver knew at an event of the first replay. A later replay can go there without a stop. */
struct waypoint {
    const struct store_process *process;
    uint64_t event;
    struct replica **replica; /* those that had begun */
    struct replica_position *position;
    size_t replicas;
    uint64_t *breakpoint;
    size_t breakpoints;
};

/* A program, which stays open for all replays because images point to its types. */
struct binary {
    struct program *program;
    uint64_t key;
    const struct driver *driver; /* NULL: it has no state machine */
    struct map itabs;
    struct sites clocks;       /* inputs.c */
    struct state_sites *sites; /* driver_file.c */
};

enum anchor_status { ANCHOR_UNTRIED, ANCHOR_UNSAVED, ANCHOR_SAVED };

/* A field that differs somewhere: see compare.h. */
struct anchor {
    struct path path; /* of one instance */
    struct anchor *outer;
    struct replica *replica; /* at whose moment that instance is not empty */
    size_t moment;
    enum anchor_status status;
    uint64_t first_index; /* at which it differed */
    unsigned trials;
    bool is_needed; /* It has a difference that was not there from the start. */
    bool is_collection;
    bool is_foreign; /* It is inside a struct of a library. */
};

struct finding_side {
    struct replica *replica;
    size_t moment;
    char value[STATES_VALUE];
    bool is_missing;
    uint64_t digest, number;
    bool is_map;      /* The address is that of a pointer to the word. */
    uint64_t address; /* that a write of the value touches; 0: not known */
    unsigned size;
    bool is_byte_slice; /* Its bytes can also change in place. */
    uint32_t byte;      /* the first one that differs */
};

/* The earliest difference of a kind that has been seen. */
struct finding {
    char kind[STATES_PATH];
    struct path path;
    struct anchor *anchor;
    uint64_t index;
    size_t number; /* in the order of discovery */
    struct finding_side side[2];
    bool is_initial; /* The nodes started with it. */
    enum item_file file;
    bool is_rehearsed;
};

/* An index at which two or more replicas of a cluster have a moment. */
struct meeting {
    size_t cluster;
    uint64_t index;
    struct attendee {
        struct replica *replica;
        size_t moment;
    } *attendee;
    size_t attendees;
    bool is_wanted, is_done, is_compared;
};

struct check {
    const struct states_request *request;
    struct states_report *report;
    struct probe_file *file; /* with `state` sections; may be NULL */
    struct allowance allowance;
    bool is_listing; /* the first replay of each process, which finds the replicas and their moments */
    bool is_cut_short, is_interrupted;
    struct arena arena;

    struct binary **binary;
    size_t binaries;
    struct map binary_of; /* by the number of a process */
    struct replica **replica;
    size_t replicas;
    struct waypoint *waypoint; /* those of one process are in the order of their events */
    size_t waypoints;
    struct meeting *meeting; /* by cluster and index */
    size_t meetings;
    size_t values_held;

    struct anchor **anchor;
    size_t anchors;
    struct finding **finding;
    size_t findings;
    struct map anchor_of, finding_of, initial_paths, tried_moments;
    unsigned failed_calls;
    bool has_called_snapshot, has_stub;
};

/* check.c. The first detail of a kind stays. */
void check_gap(struct check *c, enum states_gap_kind kind, uint64_t count, const char *detail);
bool finding_is_accused(const struct finding *f);

/* clusters.c: decides which replicas have the same log, and lists their meetings. */
void meetings_find(struct check *c);

/* findings.c: compares the images of a meeting. */
void meeting_compare(struct check *c, struct meeting *m);

/* trial.c: finds out which anchors the application's snapshot holds. */
void anchors_try(struct check *c);
/* Calls the snapshot function once, if no trial has, to see whether it is a stub. */
void snapshot_check(struct check *c);
/* Whether the replica's snapshot has the same bytes after its first apply, at this moment, and after its last apply. */
bool snapshot_is_constant(struct check *c, const struct replica *r, size_t moment);

/* rehearsal.c: adds the findings that another clock or a restore would cause. */
void rehearsals_run(struct check *c);

/* cause.c: finds who wrote the value on each side, and what that apply read. */
void finding_explain(struct check *c, const struct finding *f, struct states_difference *out);

#endif
