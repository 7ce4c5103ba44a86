/* Compares each state line of a node with its previous line, and keeps the difference as facts.
 *
 * A line shows that changes have happened, but not in which order, and it may show a step that is only half done. So
 * the facts get an order that Raft allows, and a fact is withdrawn if it turns out that no other node could know it. */
#ifndef DRD_PRINTED_STATE_NODE_H
#define DRD_PRINTED_STATE_NODE_H

#include "flow/flow.h"
#include "printed/state_places.h"
#include "printed/state_survey.h"
#include "store/derived.h"

/* Set `survey` and `do_all_print`, and leave the rest zero. */
struct state_nodes {
    const struct state_survey *survey;
    bool do_all_print;             /* STATE_ALL_PRINT */
    struct derived_record *record; /* one for each fact, in the order of the lines. Length 0: it is withdrawn */
    size_t records;
    struct state_places places;
    uint64_t lines; /* so far */

    struct map lives;        /* by process and id */
    struct map latest;       /* the latest life of each id */
    struct map reigns;       /* by id and term, and by term alone: who has led so far */
    struct map sent;         /* by process: `records` when it last sent something */
    struct map thread_sent;  /* the same by process and thread, in a watched run */
    struct map send_times;   /* by process: when it last sent something, in a watched run */
    uint64_t led, committed; /* the highest term and index, of any node */
};

/* The line has been renumbered. */
void state_nodes_see(struct state_nodes *all, const struct flow_at *at, const struct state_line *line);
void state_nodes_see_send(struct state_nodes *all, uint32_t process);
void state_nodes_see_watched_send(struct state_nodes *all, const struct flow_at *at);
void state_nodes_fini(struct state_nodes *all);

#endif
