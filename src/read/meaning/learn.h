/* Confirms the candidates of a Raft node by their values, in every language. No test asks that a rule of Raft holds,
 * because a bug would then hide the right field. */
#ifndef DRD_MEANING_LEARN_H
#define DRD_MEANING_LEARN_H

#include "meaning/candidates.h"

#define LEARNED_VALUE 80 /* bytes of a number, or of a string with its quotes */

/* The values of all fields, each time that one of them had changed. */
struct samples;
struct samples *samples_create(struct layout *l); /* Learning corrects the costs in the layout. */
void samples_destroy(struct samples *s);

/* How much of Raft the samples show. */
enum evidence { SAW_NOTHING, SAW_NODES, SAW_TERMS, SAW_LEADER, SAW_ELECTION };

/* A field is NULL, and a value is "", if the samples do not confirm one. */
struct learned {
    enum evidence evidence;
    const struct layout_field *id, *group, *term, *vote, *role, *members, *stopped, *running;
    bool has_id_0;
    const struct layout_field *leader_id; /* instead of `role`: a node leads if this field has its own id */
    bool has_twins;                       /* Nodes with the same id ran at the same time. */
    bool has_clusters;                    /* One process has several clusters with the same ids at the same time. */
    char no_vote[LEARNED_VALUE];
    char candidate[LEARNED_VALUE], leader[LEARNED_VALUE], dead[LEARNED_VALUE];

    /* Shifts are added to the program's numbers, since Raft counts entries from 1. */
    bool counts_from_zero; /* The index of the first entry, or the first commit index, shows that. */
    const struct layout_field *commit;
    int64_t commit_shift;
    bool is_commit_relative; /* It is a position in the list, which a snapshot shifts. */
    int64_t relative_shift;  /* takes away the first value of what is then added to it */
    bool doubts_commit;      /* No field behaved like a commit index. */
    bool has_log;
    bool has_entries;                                      /* A log grew in the runs. */
    const struct layout_field *last, *last_term, *log_map; /* They show the end of a log that is no list. */
    const char *index;                                     /* the field in which entries keep their index */
    int64_t index_shift;
    const struct layout_field *base, *base_term;
    int64_t first_shift;                    /* from `base`, or from 0, to the index of element 0 */
    int64_t first_base, slip;               /* While `base` has its first value, the shift is less by `slip`. */
    const struct layout_field *tail_offset; /* The list has only the entries from this index on. */
    int64_t initial_entries;                /* Each node makes them itself, before there is a leader. */
    const struct layout_field *named_base;  /* by its name, and not refuted by its values */
    bool has_seen_base;                     /* The runs had snapshots, and `base` followed them. */
    bool shares_process;                    /* The other nodes can fill in what a file does not read of a log. */
    bool has_dummy;                         /* Element 0 is no entry, or the last one of the snapshot. */
};

#endif
