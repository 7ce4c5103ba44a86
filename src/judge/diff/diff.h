/* Two runs, event by event: what is missing, extra and changed, node by node, and where they parted.
 *
 * The events of a node fall into lanes: its life, faults, elections, terms, log, commits, applies, clients, and the
 * messages of each peer in each direction. Inside a lane order matters; between lanes it differs from run to run. Lanes of
 * the same node are aligned (align.h), with names and terms matched first. */
#ifndef DRD_DIFF_DIFF_H
#define DRD_DIFF_DIFF_H

#include <stdio.h>

#include "diff/inputs.h"
#include "diff/run.h"
#include "util/json.h"

/* To go through before diff_drop: what they are about lies apart, and a look at a page brings its neighbours. */
#define DIFF_ITEMS 2048 /* of a lane; or indexes of the logs */
#define DIFF_GAPS 128

enum diff_field { DIFF_FIELD_TERM = 1, DIFF_FIELD_INDEX = 2, DIFF_FIELD_CONTENT = 4, DIFF_FIELD_PEER = 8 };

struct diff_options {
    const char *const *node; /* only these; none: all */
    size_t nodes;
    uint32_t ignored;        /* bits of enum diff_kind that are left out */
    unsigned fields;         /* of enum diff_field that are not compared */
    bool are_twins;          /* Nothing differs by chance, so every decision of a node matters. */
};

enum diff_match {
    DIFF_MATCHED = 1,
    DIFF_MOVED,        /* the other run has it too, before or behind what does not matter */
};

/* An event of a lane; of a range of indexes one item each. */
struct diff_item {
    uint64_t hash;
    uint32_t event;
    uint32_t step; /* index - event->index */
};

struct diff_list {
    struct diff_item *item;
    size_t count;
};

/* A stretch in which the lanes differ: a[from] to a[to - 1] against b. */
struct diff_gap {
    size_t from[2], to[2];
    bool matters;
};

struct diff_lane {
    char title[80];       /* "n3, elections" */
    size_t node[2];       /* in the runs; ALIGN_NONE: not there */
    struct diff_list list[2];
    struct diff_gap *gap;
    size_t gaps;
    uint64_t rank, since; /* of its first gap */
    bool matters;
};

struct diff_count {
    uint64_t missing, extra, changed;
};

/* The first difference that matters. */
struct diff_first {
    bool any;
    bool is_hidden; /* two entries read the same, and differ in bytes that DRD does not decode */
    const struct diff_lane *lane;
    const struct diff_event *event[2]; /* NULL: there is none on this side */
    uint32_t step[2];
    const struct diff_event *cause[2]; /* the message that both had received before, where it is the same; of a
                                           candidate: that of the other run; else NULL */
    const struct diff_event *after[2]; /* the last thing that its node did in both before; NULL: nothing */
    char why[400];
};

struct diff {
    struct diff_run *run[2];
    struct diff_options options;
    size_t *pair;             /* node of a: its counterpart in b, or ALIGN_NONE */
    size_t *back;             /* the reverse */
    struct diff_terms { uint64_t *term; size_t count; } terms[2];
    struct diff_lane *lane;   /* those with differences, by the order in which they begin */
    size_t lanes;
    bool has_long_gap; /* It exceeds ALIGN_WINDOW, and so may hide equal events. */
    uint8_t *matched[2];      /* by event, in `marks`: enum diff_match */
    uint32_t *rank[2];        /* matched events before each 256th, in `ranks` */
    struct spill items[2];    /* of struct diff_item, lane by lane */
    struct spill gaps;        /* of struct diff_gap, lane by lane */
    size_t gap_count;
    struct spill marks[2], ranks[2];
    struct diff_count matter, rest;
    uint64_t same;            /* items that are equal */
    struct diff_first first;
};

enum diff_problem { DIFF_COMPARABLE, DIFF_NO_RAFT, DIFF_NO_COMMON_NODE, DIFF_OTHER_PROGRAMS };

/* Whether it makes sense; `words` says why not. */
enum diff_problem diff_check(const struct diff_run *a, const struct diff_run *b, bool are_twins, char *words, size_t size);
/* The runs must outlive it. */
void diff_init(struct diff *d, struct diff_run *a, struct diff_run *b, const struct diff_options *options);
void diff_fini(struct diff *d);

/* parted.c: what to tell first, and why. */
void diff_first_find(struct diff *d);
/* How many pairs of entries at the beginning of a gap differ by chance. */
size_t diff_hidden_changes(const struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap);

/* --- parts --- */
uint64_t diff_rank(const struct diff *d, int side, uint32_t event);
uint64_t diff_since(const struct diff *d, int side, uint32_t event); /* time after the last event that is equal */
uint64_t diff_term_label(const struct diff *d, int side, uint64_t term);
uint64_t diff_peer_label(const struct diff *d, int side, uint16_t peer); /* equal for the nodes of a pair */
bool diff_matters(const struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap, int side, size_t at);
uint64_t diff_cluster_commit(const struct diff_run *r, size_t node); /* the highest commit index of its cluster */
/* At the end, the node's log lacks a committed entry, and in the other run it does not. */
bool diff_is_only_behind(const struct diff *d, int side, size_t node);
bool diff_event_is_wanted(const struct diff *d, const struct diff_run *r, const struct diff_event *event); /* by the options */
/* The same thing with another outcome. */
bool diff_is_change(const struct diff *d, const struct diff_item *a, const struct diff_item *b);
const struct diff_event *diff_event(const struct diff *d, int side, const struct diff_item *item);
/* As diff_run_drop, of all that it holds. */
void diff_drop(const struct diff *d);

/* What is equal in both runs if the event is. */
uint64_t diff_meaning_of(const struct diff *d, int side, const struct diff_event *event, uint32_t step);

/* terms.c */
void diff_terms_match(struct diff *d);

/* words.c: "votes for n2 in term 2"; first to last step. */
void diff_words(const struct diff_run *r, const struct diff_event *event, uint32_t first, uint32_t last, char *out,
                size_t size);

/* The same for one side of the first difference. The words of the two sides are never equal. */
void diff_first_words(const struct diff *d, int side, char *out, size_t size);

/* print.c, json.c */
struct diff_style {
    const char *strong, *bad, *good, *warn, *faint, *plain; /* escape sequences, or "" */
};
struct diff_name { /* of a run, for the head */
    const char *run, *command, *started, *version, *state;
};
struct diff_view {
    struct diff *diff;
    struct diff_name name[2];
    struct diff_style style;
    size_t context;
    size_t lines;          /* at most; 0: all */
    const struct inputs *inputs; /* of the same runs; NULL: not compared */
    size_t inputs_shown;
    bool omits_logs; /* at the end of the runs */
};
void diff_print(const struct diff_view *v, FILE *out);
size_t diff_print_inputs(const struct diff_view *v, FILE *out); /* Returns the number of lines. */
/* How many of the first differences are worth showing, up to rank `worst`. */
size_t diff_inputs_shown(const struct inputs *inputs, enum inputs_rank worst);
void diff_print_stat(const struct diff_view *v, FILE *out);
void diff_json(const struct diff *d, struct json_writer *j); /* members of an open object */

/* logs.c: the logs of nodes side by side. Returns the number of indexes at which they differ. */
struct diff_column {
    struct diff_run *run;
    size_t node;
    int side;
};
uint64_t diff_logs(const struct diff_column pair[2], size_t rows, size_t context, const struct diff_style *style, FILE *out);
/* The same for all nodes of both runs. Nodes of a run share a column if their logs are equal. */
void diff_all_logs(const struct diff *d, size_t rows, const struct diff_style *style, FILE *out);
uint64_t diff_logs_unseen(const struct diff_column pair[2]); /* counts the indexes that neither log showed */
/* Only the digest of this append has its whole command. */
bool diff_text_is_cut(const struct diff_run *r, const struct diff_event *entry);
/* Compares two appends of one index. Accepts NULL for either. */
bool diff_entries_are_equal(const struct diff_run *a_run, const struct diff_event *a, const struct diff_run *b_run,
                            const struct diff_event *b);
bool diff_has_unseen_log(const struct diff *d); /* of a node that has entries */

#endif
