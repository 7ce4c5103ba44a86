/* Questions to a replay: what did a step do, where did a value come from, and why did something not happen? */
#ifndef DRD_WHY_WHY_H
#define DRD_WHY_WHY_H

#include "why/answer.h"
#include "why/links.h"

/* The graph of one process, with the names of its values and the places of its facts. */
struct why_graph {
    struct why *why;
    struct graph *graph;
    struct namer *namer;
    struct anchors *anchors;
    struct why_graph *next;
    uint64_t reach;            /* the number of events that were requested */
    struct routines *routines; /* made at their first use */
    bool *tests_type;          /* by instruction: see not_misses.c; made at its first use */
    uint64_t searched;         /* operations, in all passes of `why not` */
};

#define WHY_WINDOWS 16
#define WHY_CACHE "/why" /* for file_cache_path. All commands share the graphs there. */

/* The events for which a graph was requested. */
struct why_window {
    uint32_t process;
    uint64_t from, until;
};

/* The caller sets the first group of fields, and zeroes the rest. */
struct why {
    struct store *store;
    struct step_names names;
    const char *also; /* see code_open */
    uint64_t events;  /* how far a graph reaches back; 0: the default */
    bool is_wide;     /* The default window was too small for this answer. */
    bool is_implicit;
    bool is_brief;                         /* Only the first rows are wanted, so a trail stays in its graph. */
    bool shows_all;                        /* The number of rows has no limit that a screen sets. */
    struct why_window window[WHY_WINDOWS]; /* of earlier questions, so that the cache has their graphs */
    size_t windows;
    struct why_window panic;     /* Rust takes seconds to print a backtrace, so a graph ends at `until` if it can. */
    struct field_budget *budget; /* of the replays that read fields; may be NULL */
    bool omits_readers;          /* of a history's last value */
    bool needs_fixed_home;       /* A history of a moved or temporary struct may have the writes of other objects. */

    struct map codes;        /* by process */
    struct map home_anchors; /* of node_homes.c */
    struct links *links;
    struct why_graph *graphs;
    struct map facts; /* of anchors.c, by process */
};

void why_fini(struct why *w);

/* All graphs of a process share its code, so their lines can be compared. It lasts until why_fini. */
struct code *why_code(struct why *w, uint32_t process, struct drd_error *e);
/* Returns a graph that covers the event and the time before it. TRACER_NO_EVENT is the end of the process. */
struct why_graph *why_graph_at(struct why *w, uint32_t process, uint64_t event, struct drd_error *e);

bool why_input_origin(const struct why_graph *g, uint32_t input, struct byte_origin *out); /* as links_origin */

/* Makes later graphs reach further back than `g`. False: they cannot. */
bool why_widen(const struct why_graph *g);

/* ---- rows.c ---- */

/* The innermost followed line of an operation, or else of its caller. May be NULL. A branch has the line of its
 * condition. */
const struct code_line *why_line_of(const struct why_graph *g, uint32_t op);
/* Appends a row with its step, source text and values. With a NULL line, it takes why_line_of. The result lasts until
 * the next row. */
struct why_row *why_row_add(struct why_answer *a, struct why_graph *g, enum why_role role, uint32_t op,
                            const struct code_line *line);
/* Adds the values of a further operation of the line, if it is a test or a store, or if the line names them. */
void why_row_extend(struct why_row *row, struct why_graph *g, uint32_t op, const struct code_line *line);
size_t why_row_number(const struct why_answer *a, const struct code_line *line); /* 0: no row shows it */
struct why_point why_point_of(const struct graph *g, uint32_t op);
uint32_t why_point_find(const struct graph *g, const struct why_point *p); /* 0: the graph lacks it */
/* The stack of an operation, in followed code. Returns the number of frames. */
size_t why_frames(const struct why_graph *g, uint32_t op, struct replay_frame *out, size_t most);

/* ---- The views. They add rows and notes. ---- */

#define WHY_STARTS 8

/* A client's request in one graph. */
struct why_request {
    uint32_t begin;     /* its first operation in the graph; 0: unknown */
    uint32_t delivered; /* the label of the answer, as the client has it */
};

/* What a trail explains: values, and the fact that a statement ran. */
struct why_start {
    struct why_graph *graph;
    uint32_t value[WHY_STARTS]; /* labels, the most telling first */
    size_t values;
    uint32_t statement; /* an operation, or the `control` of a moment, whose guards count; may be 0 */
    /* Optional: a line of `statement` or of a caller. It is the first row, and all that it used is followed. */
    const struct code_line *line;
    struct why_request request; /* Optional: the line served it. The ways of the request and its answer are minor. */
    bool is_asked;              /* The user chose that line. */
    bool is_unwanted;           /* Another value or way was expected, so what did not happen matters too. */
    const struct obstacles *obstacles; /* Optional: the trail goes on from what `why not` has found. */
    bool is_check;                     /* The line is a check of a test, so the test's other lines are folded. */
    uint32_t bound;                    /* Not 0: the line is the condition of a wait, which gave up at this branch. */
    bool is_decision;                  /* The line should not have run, so only its guards are followed. */
};

/* A check that waited for a field may need a wider graph. The trail then moves its start there. */
void why_trail(const struct why_start *start, struct why_answer *a);
/* The statement that made a value: the first row of its trail. Returns its operation, or 0. */
uint32_t why_maker(struct why_graph *g, uint32_t label);

/* The condition of the panic, assertion or exit that the process reported at this event. `place` is the line that its
 * message names, or NULL. */
bool why_failure_start(struct why *w, uint32_t process, uint64_t event, const struct replay_frame *place,
                       struct why_start *out, struct drd_error *e);

/* wait_loop.c. If the check failed because a loop gave up waiting, the start moves to that loop's condition. */
void why_wait_start(struct why_start *check);

/* Whom a question is about, and up to when. */
struct why_subject {
    int node; /* -1: the whole process */
    uint32_t process;
    uint64_t event;         /* TRACER_NO_EVENT: the end */
    struct step_at step;    /* its order is 0 if no step was named */
    struct why_point point; /* its process is 0 if no row was named */
};

/* not.c. The words are FIELD, FIELD=VALUE, MESSAGE [to PEER], FILE:LINE or FUNCTION. With a row and no words, it asks
 * why the field that the row tested did not change. Sets the title too. A question that matches no code is an error. */
bool why_not(struct why *w, const struct why_subject *subject, const char *const *word, size_t words,
             struct why_answer *a, struct drd_error *e);

#endif
