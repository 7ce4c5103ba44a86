/* Why did something not happen? A question has goals: the instructions that would have done it. Each call that leads
 * to a goal is a site too, and a branch turns away if it takes a way from which its site cannot be reached. */
#ifndef DRD_WHY_NOT_H
#define DRD_WHY_NOT_H

#include "source/words.h"
#include "why/anchors.h"
#include "why/lines.h"
#include "why/not_code.h"

/* As why_not. Branches that turned away only before the event `from` come last. */
bool why_not_since(struct why *w, const struct why_subject *subject, uint64_t from, const char *const *word,
                   size_t words, struct why_answer *a, struct drd_error *e);

/* Several clusters of a run may use the same names. -1: there is no such node, or the name is NULL. */
int why_node_named(const struct why *w, size_t cluster, const char *name);

/* ---- the parts of an answer ---- */

struct goal {
    uint64_t pc;
    const struct code_line *line;
    unsigned hops;     /* queues between it and the effect */
    unsigned distance; /* guards after those queues */
};

struct omission {
    struct why_graph *why;
    const struct graph *graph;
    struct why_subject *subject;
    const char *who;
    struct routines *routines;
    struct why_answer *answer;
    const char *verb;  /* what a goal would do: "raise it"; may be NULL */
    const char *value; /* that is wanted; may be NULL */

    uint32_t since, from, until;      /* operations; `since` is when it last happened, or 0 */
    uint32_t change;                  /* the last one of a field, to any value */
    const struct raft_node *receiver; /* Optional: without a node, the subject is the cluster of this one. */
    bool is_of_message;               /* Another node may have filled in the field, in a struct of its own. */
    bool has_happened;                /* The field has the wanted value. */
    struct goal *goal;
    size_t goals;
    struct map goal_numbers; /* by pc, from 1 */
    struct map others;       /* the addresses of objects that stand for other peers */
    uint8_t *frame_objects;  /* by frame: which of the objects it used; may be NULL */

    uint32_t *futile; /* the operations of goals that ran without the effect */
    size_t futiles;
    const char *futility; /* their remark */
};

enum { USES_OWN_OBJECT = 1, USES_OTHER_OBJECT = 2 };

/* not.c */
bool omission_routines_read(struct omission *o, struct drd_error *e);
void omission_fini(struct omission *o);
void omission_goal_add(struct omission *o, uint64_t pc, const struct code_line *line, unsigned hops);
const struct goal *omission_goal_at(const struct omission *o, uint64_t pc); /* may be NULL */
void omission_title(struct omission *o, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* "its start", or the first event of the graph. */
const char *omission_start(const struct omission *o, char out[STEP_NAME_SIZE]);

/* Lists all executions of the goals as futile. */
void omission_runs_list(struct omission *o);
/* For goals whose every execution is the effect: sets `since`. */
void omission_last_run_find(struct omission *o);

/* not_values.c */
bool op_accesses_field(const struct graph *g, uint32_t op);
uint64_t op_object(const struct graph *g, uint32_t op); /* the address of the struct that it accesses */
/* The operation that made a value, before all copies. It stops at a load of a field if `ends_at_field` is set. */
uint32_t value_source(const struct graph *g, uint32_t label, bool ends_at_field);
/* The label of one of a branch's two operands. */
uint32_t branch_operand(const struct graph *g, uint32_t branch, size_t which);
/* If a branch tests a constant that a callee or an earlier line chose: the branch or comparison that did. Else 0. */
uint32_t branch_decider(const struct why_graph *g, uint32_t branch);
/* The latest access of a line to the field of this name, up to an operation; with NULL, to any that it names. Or 0. */
uint32_t line_field_find(const struct why_graph *g, uint32_t op, const struct code_line *line, const char *member);
#define TESTED_MOST 16
/* The loads of fields on which an operation depends, and perhaps its guards in the same call; the nearest first. */
size_t fields_tested(const struct graph *g, uint32_t op, bool with_guards, uint32_t out[TESTED_MOST]);

/* These set the goals, `since` and the title. False: the question matches no code. */

/* not_field.c. `value` may be NULL. */
const char *field_member(const char *name); /* its last part */
bool not_field_named(struct omission *o, const char *name, const char *value);
void not_field_at(struct omission *o, uint32_t access, const char *value, const char *if_unnamed);
/* An access to the node's field whose name fits, or 0. `word` is in its lines, or is NULL. */
uint32_t not_field_find(const struct omission *o, bool (*fits)(void *context, const char *name), void *context,
                        const char *word);

/* not_writers.c */
#define FIELD_NAME 128

struct field {
    char name[FIELD_NAME]; /* as the program has it; may be "" */
    const char *member;    /* its last part */
    const char *holder;    /* the type of its struct; may be NULL */
    uint64_t address;      /* 0: the graph has no access */
    unsigned size;
    uint32_t *access; /* by instruction of the graph: an operation that accessed the field, or 0 */

    const char *value; /* that is wanted; may be NULL */
    uint64_t offset;   /* in its struct */
    uint64_t current;  /* the value that it had at the access */
    uint64_t number;
    bool has_number;
};

static inline uint64_t field_cut(const struct field *f, uint64_t value)
{
    return f->size && f->size < sizeof value ? value & ((1ull << 8 * f->size) - 1) : value;
}

/* Also finds the number for a value that is a name. Returns how many statements write any value. */
size_t not_writers_find(struct omission *o, struct field *f);

bool line_assigns(const char *text, const char *variable);

/* not_owners.c */
/* Whether the subject accesses this field there, in any object. */
bool field_is_sibling(const struct omission *o, const struct field *f, uint32_t op);
/* Also sets `since` to when the object was made, if that matters. */
void omission_owners_find(struct omission *o, const struct field *f, uint32_t access);
bool omission_owns(const struct omission *o, uint32_t op);

/* not_senders.c. These add goals, and return whether there are new ones. */

/* The statements that send on the channel of a select's case. */
bool not_senders_add(struct omission *o, const struct code_line *skipped, unsigned distance);
/* The same for the channels on which a function waits before a site. */
bool not_wakers_add(struct omission *o, const struct routine *r, uint64_t site);
/* The name by which a switch chooses the case around a line. */
bool case_name_find(struct code *code, struct code_line line, char out[FIELD_NAME]);
/* The calls of a function by its name, or through a pointer to it. */
bool not_callers_add(struct omission *o, const struct routine *r, char name[FIELD_NAME]);
/* The statements that make a message of that kind. */
bool not_makers_add(struct omission *o, const char *name);

/* not_facts.c */
bool not_raft_field(struct omission *o, const char *name, const char *value);
bool not_is_message(const char *word);
bool not_message(struct omission *o, const char *word, const char *peer, struct drd_error *e);
void not_arrivals_note(const struct omission *o);

/* not_turns.c */
struct turn {
    uint64_t site;
    const struct goal *goal;
    unsigned distance; /* the guards that are left on the way to the goal */
    size_t callee;     /* 1 + the index in `turns.site` of the site in the function that this one calls; 0 at a goal */
    bool retries;      /* This way repeats a loop before the site. */
};

/* By map_pair_key of a branch's pc and the next pc: the nearest site of those that the branch guards. */
struct turns {
    struct map away, toward;
    struct turn *site; /* the nearest first */
    size_t sites;
};
void turns_find(struct omission *o, struct turns *out);

/* not_misses.c */
/* One way of a branch, or a goal that ran in vain. */
struct miss {
    struct turn turn; /* Its site is 0 for such a goal. */
    uint32_t op;      /* the latest */
    uint32_t decider; /* see branch_decider */
    uint64_t times;
    const struct code_line *line, *skipped;
    bool is_early;    /* It was before the time in question. */
    bool also_passed; /* At other times it led toward a goal, so it is not what blocks that way. */
    bool tests_type;  /* of a received message */
    bool is_dispatch; /* It chose among kinds of work. */
};

struct misses {
    struct omission *omission;
    struct turns turns;
    struct miss *miss;
    size_t count;
    struct map known;      /* 1 + an index */
    uint32_t *passed;      /* by instruction: the operation with which it last led toward a site */
    uint32_t *left;        /* by instruction: the operation with which it last ended a loop that had run */
    uint32_t *ever_passed; /* as `passed`, for any node */
    struct miss select;    /* the nearest; its op is 0 if there is none */
    size_t folded;         /* So many tests of a message's type follow the other misses. */
};

void misses_find(struct misses *m, struct omission *o);
void misses_fini(struct misses *m);

/* not_rows.c: adds the rows, and the trail from the nearest obstacle. Returns the goal of the first row, or NULL. */
const struct goal *not_rows_add(struct omission *o);

#endif
