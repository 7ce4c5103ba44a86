/* What the files trail*.c share.
 *
 * A trail is a tree of leads, which grows in turns. The values of the question get a row in each turn. Each step aside,
 * to a second operand or to a guard, halves that pace. */
#ifndef DRD_WHY_TRAIL_H
#define DRD_WHY_TRAIL_H

#include "why/obstacles.h"

#define TRAIL_LEADS 6000
#define MINOR_ASIDES 3
#define POLLED_NODES 5
#define STEP_OPS 20000 /* What is older came before the step: the start of the node, its event loop or the test. */

enum lead_kind {
    LEAD_VALUE,     /* Where did this label come from? */
    LEAD_GUARDS,    /* Why did this operation run? It may be a guard itself. */
    LEAD_OBSTACLES, /* Why did the field that this operation loaded not change? */
    LEAD_EARLIER,   /* What last changed it, outside the graph? */
    LEAD_ROW,
};

/* A place in the tree. */
struct strand {
    struct why_graph *graph;
    size_t parent; /* a lead; 0 is the question */
    unsigned turn;
    unsigned asides;
    bool is_unwanted; /* as in why_start */
    uint32_t test;    /* the comparison that the value failed, or 0 */
    struct wait_period period;
    bool has_copy;         /* It has passed a copy of a struct, and further copies are minor. */
    bool is_history;       /* It has passed a store, so it follows an older copy of the value. */
    enum why_role crossed; /* WHY_SENT or WHY_SAVED, until the first row in the writer; else WHY_RAN */
};

struct lead {
    enum lead_kind kind;
    struct strand at;
    uint32_t label;
    bool is_done;
    size_t number, first_child, sibling;
    unsigned rank; /* among its siblings: the main value is printed first, and guards last */

    enum why_role role;
    const struct code_line *line;
    char *remark; /* may be NULL */
    bool is_shown, is_minor, is_folded;
    uint64_t times;
    unsigned earlier_row; /* Not 0: the answer had a row for its line before the trail began. */
    struct why_row row;
};

#define TRAIL_OPEN_ENDS TRACER_WATCHPOINTS

/* A trail grows again when a replay has found what happened before its graph. This outlasts each attempt. */
struct trail_memory {
    struct map obstacles; /* by graph and operation */
    struct open_end {
        struct why_graph *graph;
        uint32_t load;
        struct why_access change; /* the last one; its process is 0 if that is not known */
        bool is_followed;
        bool is_setting; /* It was the only change. */
    } end[TRAIL_OPEN_ENDS];
    size_t ends;
    unsigned earlier_graphs;
};

struct trail {
    struct lead **lead;
    size_t leads;
    struct map followed; /* operations */
    struct map firsts;   /* by line: its earliest row */
    struct why_answer *answer;
    size_t first_note;           /* that the trail added */
    struct trail_memory *memory; /* NULL: the trail only follows what its graph shows. */
    struct map codecs;           /* frames that turn a value into bytes, or back */
    bool folds_tests;
    const char *test_file; /* that has the failed check; may be NULL */
    uint32_t bound;        /* as in why_start */
    bool has_obstacle;
    bool has_waited;            /* The check was made again and again, while time passed. */
    bool has_ended;             /* before the screen was full */
    bool is_open;               /* An unwanted value is older than the graph. */
    uint32_t first_message;     /* an operation of the first graph; 0 if the question is about the time before it */
    struct why_request request; /* in the first graph */
    bool stays_in_process;
    bool is_close_up; /* The question is about one line, so each function on the way of its values gets a row. */
    bool must_cross;  /* The user asked about this row, so one more process is replayed whatever it costs. */
};

struct strand strand_aside(struct strand s, unsigned steps);
struct strand strand_plain(struct strand s);                        /* Its value is not unwanted. */
uint32_t strand_use(const struct trail *t, const struct strand *s); /* the operation of the row above it, or 0 */
void trail_lead_add(struct trail *t, enum lead_kind kind, struct strand s, uint32_t label);
/* Moves the strand below the new row. A minor row only passes the value on, and is shown if there is room. */
struct lead *trail_row_add(struct trail *t, struct strand *s, enum why_role role, uint32_t op,
                           const struct code_line *line, bool is_minor);
bool trail_is_of_test(const struct trail *t, const struct code_line *line);
bool trail_is_in_codec(const struct trail *t, const struct strand *s, uint32_t op);
bool trail_is_bound(const struct trail *t, const struct strand *s, uint32_t branch); /* in any round */
/* True only for the first call with these arguments. */
bool trail_claim(struct trail *t, const struct strand *s, enum lead_kind kind, uint64_t what);
/* Adds a lead for each value that a line took from other lines. */
void trail_line_follow(struct trail *t, struct strand s, uint32_t op, const struct code_line *line);

void trail_value_follow(struct trail *t, struct strand s, uint32_t label);

/* trail_guards.c */
void trail_guards_follow(struct trail *t, struct strand s, uint32_t from);
/* Of `a || b` with `a` false and `b` true, only `b` decided. Both are branches. */
bool branch_is_outvoted(const struct why_graph *g, uint32_t earlier, uint32_t last);
/* The previous execution of its instruction in the same call, or 0. */
uint32_t op_previous_round(const struct graph *g, uint32_t op);
/* Whether the check was repeated, or ran because a loop had just given up. */
bool check_has_polled(const struct graph *g, uint32_t check);

/* trail_obstacles.c */
void trail_obstacles_add(struct trail *t, struct strand s, const struct obstacles *all);
void trail_obstacles_follow(struct trail *t, struct strand s, uint32_t load);

/* trail_earlier.c */
void trail_earlier_follow(struct trail *t, struct strand s, uint32_t load);
/* Finds the last changes of the fields that shown rows have read. False: the trail cannot go on from any. */
bool trail_ends_replay(const struct trail *t);
bool trail_end_has_changed(const struct trail *t, const struct strand *s, uint32_t load); /* after its first value */
/* Says where the trail stops, and how to see the history of that field. */
void trail_end_note(const struct trail *t);

#endif
