/* Faults between the nodes inside one Go process. A probe file names the library's functions (probe/fault_sites.c), the
 * shim injects the faults (shim/inside.c), and the simulator applies those that concern connections
 * (simulate/inside.c).
 *
 * A fault begins at one visit of a line, as a sleep does. Nodes are numbered from 1, in the order in which they start.
 */
#ifndef DRD_TRACE_INSIDE_H
#define DRD_TRACE_INSIDE_H

#include <stdbool.h>
#include <stdint.h>

#define INSIDE_FACT "inside_faults" /* of a run: how many happened. A run without any lacks the fact. */
#define INSIDE_SITES_FILE "/sites." /* in the spool, with an index into schedule.object: struct inside_sites */
#define INSIDE_NODES 32             /* including 0, which is no node */
#define INSIDE_ACTIVE 8             /* faults at a time */
#define INSIDE_SITES 128
#define INSIDE_RANGES 1024
#define INSIDE_PATH_STEPS 6

enum inside_kind {
    INSIDE_NONE,
    INSIDE_STALL, /* The goroutine that runs the line sleeps. */
    INSIDE_PAUSE, /* The goroutines of the nodes `from` sleep at their next channel operation. */
    INSIDE_CUT,   /* Connections between `from` and `to` break, and new ones are refused. */
    INSIDE_HOLD,  /* Data on connections from `from` to `to` waits. */
    INSIDE_DROP,  /* Sends between `from` and `to` fail at once, */
    INSIDE_MUTE,  /* or only those from `from` to `to`, */
    INSIDE_LOSE,  /* or every other one between them. */
    INSIDE_KINDS
};

static inline const char *inside_kind_name(enum inside_kind kind)
{
    static const char *const name[INSIDE_KINDS] = {"", "stall", "pause", "cut", "hold", "drop", "mute", "lose"};
    return name[kind];
}

struct inside_fault {
    uint32_t kind;     /* enum inside_kind */
    uint32_t from, to; /* sets of nodes, a bit for each */
};

/* ---- the program ---- */

enum inside_role {
    INSIDE_RUNS,    /* The goroutine now belongs to the node `id`, and so will the goroutines that it starts. */
    INSIDE_SENDS,   /* A message goes to the node `id`; without one, to the goroutine's latest peer. */
    INSIDE_ELECTS,  /* An election begins. */
    INSIDE_LINGERS, /* A node is shut down. */
    INSIDE_GATE,    /* a channel operation */
    INSIDE_SPAWNED, /* The runtime has made a goroutine. This site is after a call, not at a function's entry. */
    INSIDE_SOCKET,  /* connect, listen or accept */
    INSIDE_LEADS,   /* The goroutine's node has won an election. */
};

/* How to read a node's id at a function's entry. Without steps it is in `word`, and a string's length is in `second`.
 * Otherwise the first offset is added to `word`, and each further one to the pointer at that address. */
struct inside_path {
    uint8_t size;         /* of an integer; 16: a string; 0: there is no id */
    uint8_t word, second; /* registers, as DWARF numbers them */
    uint8_t steps;
    int32_t offset[INSIDE_PATH_STEPS];
};

struct inside_site {
    uint32_t address; /* in the file */
    uint8_t role;     /* enum inside_role */
    uint8_t results;  /* INSIDE_SENDS: how many registers they take */
    bool has_error;   /* the last two are an error */
    struct inside_path id;
};

struct inside_sites {
    uint64_t least_timeout; /* ns; 0: the probe file states none */
    uint32_t error_table;   /* the itab of an error that has no fields */
    uint32_t running;       /* offset of runtime.m.curg */
    uint32_t sites, ranges;
    struct inside_site site[INSIDE_SITES];
    struct inside_range { /* code in which faults may begin, by address */
        uint32_t start, end;
    } range[INSIDE_RANGES];
};

/* ---- shared with the simulator ---- */

struct inside_shared {
    uint32_t is_wanted, has_seed;
    uint64_t seed;
    uint32_t faults;             /* that have begun */
    uint32_t caller;             /* the node whose goroutine reached INSIDE_SOCKET last */
    uint64_t ends_at;            /* If the command still runs then, it hangs. 0: not known. */
    uint64_t lasts_until;        /* The step `events` does not end the run before this time. */
    uint64_t ready_at;           /* A seed begins no fault before this time. The simulator sets it for a workload, */
    uint64_t action_at;          /* and also the start of the workload's latest action. */
    uint16_t port[INSIDE_NODES]; /* at the end of each node's id; 0: none */
    struct inside_active {
        struct inside_fault fault;
        uint64_t until;
    } active[INSIDE_ACTIVE];
};

#endif
