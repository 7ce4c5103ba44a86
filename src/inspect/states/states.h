/* Compares the state machines of a run's nodes at equal indexes, in replays. docs/dev/states.md explains the method.
 * The rest of DRD needs only this header. */
#ifndef DRD_STATES_STATES_H
#define DRD_STATES_STATES_H

#include "probe/probe.h"
#include "replay/allowance.h"
#include "util/json.h"

#define STATES_PATH 240
#define STATES_VALUE 100
#define STATES_INPUTS 6
#define STATES_KINDS_MOST 32

struct states_line {
    char function[128];
    char file[256];
    unsigned line; /* 0: not known */
};

enum states_input_kind {
    STATES_RANDOM,
    STATES_MAP_ORDER,
    STATES_LOCAL_FIELD, /* a field that differs between the nodes, and that the snapshot does not hold */
    STATES_ENVIRONMENT, /* a variable, a file or the host's name */
    STATES_CLOCK,
    STATES_INPUT_KINDS
};

/* Something that an apply read and that is not in the log. */
struct states_input {
    enum states_input_kind kind;
    struct states_line at;
    bool is_proved; /* Changing it in a replay changed the value. */
    /* Of a local field: */
    char path[STATES_PATH];
    char value[2][STATES_VALUE];
    bool is_lost_by_restore;
};

enum states_origin {
    STATES_APPLIED,
    STATES_RESTORED,
    STATES_STARTED,
    /* The second side can be the first node again, in a replay in which DRD: */
    STATES_OTHER_CLOCK,   /* shifted the clock during the apply */
    STATES_TRIAL_RESTORE, /* restored the node's own snapshot after the apply */
    STATES_ORIGINS
};

struct states_side {
    char node[RAFT_NODE_NAME];
    char event[96];           /* the first one after the write; without a write, after the index */
    char value[STATES_VALUE]; /* masked; "" if the node lacks the key */
    uint32_t process;
    enum states_origin origin;
    struct states_line write;
    bool is_outside; /* The write was not part of an apply. */
};

struct states_difference {
    uint64_t index;
    char path[STATES_PATH]; /* launches["nightly"].Time */
    char kind[STATES_PATH]; /* the same in all runs with this bug: nomad.FSM launches[].Time */
    struct states_side side[2];
    bool is_count;     /* `index` is the number of commands, since the log index is not known. */
    bool is_first;     /* The states were equal at the last index before it that both nodes stopped at. */
    bool is_explained; /* The writes and inputs were looked for. */
    struct states_input input[STATES_INPUTS];
    size_t inputs;
};

static inline bool states_come_from_apply(const struct states_difference *d)
{
    const enum states_origin second = d->side[1].origin;
    return d->side[0].origin == STATES_APPLIED && (second == STATES_APPLIED || second == STATES_OTHER_CLOCK);
}

enum states_gap_kind {
    STATES_NO_MACHINE,     /* no state machine was found */
    STATES_NO_PAIR,        /* no two of them reached the same index */
    STATES_NO_REPLAY,      /* `detail` says why */
    STATES_BAD_FILE,       /* `detail` says which line does not fit the program */
    STATES_TOO_LARGE,      /* `detail` is the node */
    STATES_TOO_SLOW,       /* `count` is the limit in seconds */
    STATES_SNAPSHOT_STUB,  /* `count` fields differ; `detail` names some */
    STATES_SNAPSHOT_FAILS, /* the same */
    STATES_DATABASE,       /* `detail` is the node */
    STATES_LOST,           /* collections that were equal until a restore, and that the snapshot lacks; as for a stub */
    STATES_UNSAVED,        /* the same */
    STATES_GAP_KINDS
};

struct states_gap {
    bool is_set;
    uint64_t count;
    char detail[STATES_PATH];
};

/* A type that a guess left out of the comparison. */
struct states_skip {
    char type[STATES_PATH]; /* with its import path or crate */
    uint64_t count;         /* the most values in one state */
    bool is_tree;           /* Its elements were compared in order, and only the links between them were skipped. */
};

struct states_report {
    struct states_difference *difference; /* one per kind, by index */
    size_t differences;
    uint64_t nodes, indexes; /* that were compared */
    uint64_t common_indexes; /* that could have been */
    bool is_explained;       /* as in the request */
    struct states_gap gap[STATES_GAP_KINDS];
    struct states_skip *skip; /* by name */
    size_t skips;
};

struct states_request {
    struct probe_request run; /* `text` is the user's probe file, or NULL */
    struct allowance allowance;
    bool explains;  /* Also finds the cause, and whether the snapshot function is a stub. */
    bool rehearses; /* Also tries another clock and a restore in replays. */
    /* Whether the user knows this kind already. The first other kinds are explained. May be NULL. */
    bool (*is_known)(const void *context, const struct states_difference *d);
    const void *context;
};

#define STATES_VALUES_MOST 4000000 /* in one state */
#define STATES_MAP_MOST 1000000    /* entries */
#define STATES_MEBIBYTES_MOST 256

/* Whether a program of the run has a state machine that DRD can find. This does not replay. */
bool states_may_exist(const struct probe_request *r);
/* Returns the report that the run has stored, or else replays and stores a new one. */
struct states_report *states_check(const struct states_request *r);
void states_report_free(struct states_report *report); /* accepts NULL */

/* report.c: the members of an open object. */
void states_report_json(const struct states_report *report, struct json_writer *j);
void states_difference_json(const struct states_difference *d, struct json_writer *j);
/* Reads {"differences": [...], ...} as those functions write it. NULL if it is no such text. */
struct states_report *states_report_parse(const char *text);

#endif
