/* What trail.c and trail_value.c share.
 *
 * A trail is a tree of leads, which grows in turns. The values of the question get a row in each turn. Each step aside,
 * to a second operand or to a guard, halves that pace. */
#ifndef DRD_WHY_TRAIL_H
#define DRD_WHY_TRAIL_H

#include "why/lines.h"

#define TRAIL_LEADS 6000
#define STEP_OPS 20000 /* What is older came before the step: the start of the node, its event loop or the test. */

enum lead_kind {
    LEAD_VALUE,  /* Where did this label come from? */
    LEAD_GUARDS, /* Why did this operation run? It may be a guard itself. */
    LEAD_ROW,
};

/* A place in the tree. */
struct strand {
    struct why_graph *graph;
    size_t parent; /* a lead; 0 is the question */
    unsigned turn;
    unsigned asides;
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
    bool is_shown, is_minor;
    struct why_row row;
};

struct trail {
    struct lead **lead;
    size_t leads;
    struct map followed; /* operations */
    struct map firsts;   /* by line: its earliest row */
    struct why_answer *answer;
    uint32_t first_message; /* an operation of the first graph; 0 if the question is about the time before it */
    bool stays_in_process;
    bool is_close_up; /* The question is about one line, so each function on the way of its values gets a row. */
    bool must_cross;  /* The user asked about this row, so one more process is replayed whatever it costs. */
};

struct strand strand_aside(struct strand s, unsigned steps);
uint32_t strand_use(const struct trail *t, const struct strand *s); /* the operation of the row above it, or 0 */
void trail_lead_add(struct trail *t, enum lead_kind kind, struct strand s, uint32_t label);
/* Moves the strand below the new row. A minor row only passes the value on, and is shown if there is room. */
struct lead *trail_row_add(struct trail *t, struct strand *s, enum why_role role, uint32_t op,
                           const struct code_line *line, bool is_minor);
/* True only for the first call with these arguments. */
bool trail_claim(struct trail *t, const struct strand *s, enum lead_kind kind, uint32_t op);
/* Adds a lead for each value that a line took from other lines. */
void trail_line_follow(struct trail *t, struct strand s, uint32_t op, const struct code_line *line);

void trail_value_follow(struct trail *t, struct strand s, uint32_t label);

#endif
