/* What the checks of an autopsy share. A set of nodes is a bit mask. */
#ifndef DRD_AUTOPSY_CHECK_H
#define DRD_AUTOPSY_CHECK_H

#include <inttypes.h>

#include "autopsy/autopsy.h"
#include "autopsy/disk.h"
#include "autopsy/finding.h"

#define NODE(i) (UINT64_C(1) << (i))
#define EACH_NODE(i, set)                                                                                              \
    for (size_t i = 0; i < AUTOPSY_NODES_MAX; i++)                                                                     \
        if ((set) & NODE(i))

struct finding {
    enum finding_kind kind;
    size_t node;
    uint64_t others;
    const char *file; /* of `node`, or NULL; finding_add copies it */
    uint64_t offset;
    uint64_t first, last; /* log indexes; 0: none */
    uint64_t revision;
    char *text;
};

/* How the logs of two nodes relate. */
struct log_pair {
    uint64_t equal_commands;
    uint64_t conflicts, first_conflict;     /* equal terms and different contents, or agreement after a difference */
    uint64_t differences, first_difference; /* different terms */
};

struct autopsy {
    struct disk *disk;
    size_t disks;
    struct log_pair *pair; /* disks * disks */
    uint64_t peers;        /* the nodes of the main cluster, each once */
    uint64_t unread;       /* nodes without Raft data that DRD can read; they are no peers */
    uint64_t explained;    /* nodes whose short log has a finding already */
    uint64_t best;         /* nodes with the most complete log */
    bool has_no_leader;    /* probably */
    struct finding *finding;
    size_t findings;
    char **words; /* that the functions below returned */
    size_t word_count;
};

void finding_add(struct autopsy *a, struct finding f, const char *format, ...) __attribute__((format(printf, 3, 4)));

bool autopsy_has_problem(const struct autopsy *a);

/* These texts last as long as the autopsy. */
const char *say(struct autopsy *a, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *say_nodes(struct autopsy *a, uint64_t set);                    /* "n1, n2 and n3" */
const char *say_indexes(struct autopsy *a, uint64_t first, uint64_t last); /* "index 5", "indexes 5 to 9" */
/* `one` for one node, `several` for more. */
const char *say_verb(uint64_t set, const char *one, const char *several);

/* `at_odds[i]` is the set of nodes that node i contradicts. Takes out the node that contradicts most others, and
 * returns those; 0: no contradiction is left. */
uint64_t odd_node_take(const struct autopsy *a, uint64_t at_odds[], size_t *node);
/* The peer with this id, or NULL. */
const struct disk *node_with_id(const struct autopsy *a, const char *id);
/* The peers that have a log. */
uint64_t nodes_with_logs(const struct autopsy *a);

/* printed_entry.c: a sentence on the entry whose bytes are in the node's fatal error, or "". Sets the indexes of `f`.
 */
const char *say_printed_entry(struct autopsy *a, struct disk *d, struct finding *f);
/* revisions.c: a sentence on the entries that `x` applied twice or skipped at `f->revision`, or "". Likewise. */
const char *say_shift(struct autopsy *a, struct disk *x, struct disk *y, struct finding *f);
/* check_databases.c: whether `x` has fewer revisions than `y`, although it has applied all entries of `y`. */
bool revisions_contradict(const struct disk *x, const struct disk *y);

/* check_tree.c: whether a name or a text suggests a password or a key. */
bool autopsy_may_be_secret(const char *text);

/* After all checks: the nodes with the most complete log, among those whose files can be restored. */
uint64_t best_sound_logs(const struct autopsy *a);

/* In the order in which they run. */
void logs_compare(struct autopsy *a);   /* check_logs.c */
void check_identity(struct autopsy *a); /* check_members.c; sets `peers` */
void check_files(struct autopsy *a);
void check_logs(struct autopsy *a); /* sets `best` */
void check_databases(struct autopsy *a);
void check_stored_members(struct autopsy *a); /* check_members.c */
void check_history(struct autopsy *a);
void check_members(struct autopsy *a);
void check_servers(struct autopsy *a); /* after their logs were read */

#endif
