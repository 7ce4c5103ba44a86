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

int why_node_named(const struct why *w, const char *name); /* -1: there is none, or the name is NULL */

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
    const struct why_subject *subject;
    const char *who;
    struct routines routines;
    struct why_answer *answer;
    const char *verb;  /* what a goal would do: "raise it"; may be NULL */
    const char *value; /* that is wanted; may be NULL */

    uint32_t since, from, until; /* operations; `since` is when it last happened, or 0 */
    uint32_t change;             /* the last one of a field, to any value */
    bool has_happened;           /* The field has the wanted value. */
    struct goal *goal;
    size_t goals;
    struct map goal_numbers; /* by pc, from 1 */
    struct map others;       /* the addresses of objects that stand for other peers */

    uint32_t *futile; /* the operations of goals that ran without the effect */
    size_t futiles;
    const char *futility; /* their remark */
};

/* not.c */
bool omission_owns(const struct omission *o, uint32_t op);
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
    uint64_t address;      /* 0: the graph has no access */
    unsigned size;
    uint32_t *access; /* by instruction of the graph: an operation that accessed the field, or 0 */

    const char *value; /* that is wanted; may be NULL */
    uint64_t number;
    bool has_number;
};

static inline uint64_t field_cut(const struct field *f, uint64_t value)
{
    return f->size && f->size < sizeof value ? value & ((1ull << 8 * f->size) - 1) : value;
}

/* Also finds the number for a value that is a name. Returns how many statements write any value. */
size_t not_writers_find(struct omission *o, struct field *f);

/* If a select of Go skipped a line, the statements that send on the channel of that case become goals. */
bool not_senders_add(struct omission *o, const struct code_line *skipped, unsigned distance);

/* not_facts.c */
bool not_raft_field(struct omission *o, const char *name, const char *value);
bool not_is_message(const char *word);
bool not_message(struct omission *o, const char *word, const char *peer, struct drd_error *e);
void not_arrivals_note(const struct omission *o);

/* not_rows.c: adds the rows. Returns the goal of the first, or NULL. */
const struct goal *not_rows_add(struct omission *o);

/* not_turns.c */
struct turn {
    uint64_t site;
    const struct goal *goal;
    unsigned distance; /* the guards that are left on the way to the goal */
};

/* By map_pair_key of a branch's pc and the next pc: the nearest site of those that the branch guards. */
struct turns {
    struct map away, toward;
};
void turns_find(struct omission *o, struct turns *out);

#endif
