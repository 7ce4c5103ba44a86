/* Shared by the files of the family "commit". commit.c finds commits that lack a majority; minority.c classifies them.
 */
#ifndef DRD_RAFT_RULES_COMMIT_H
#define DRD_RAFT_RULES_COMMIT_H

#include "raft/rules/families.h"

/* Selects the servers that count as holding an index. */
struct count {
    const struct raft_node *node;
    uint64_t index, term;
    bool stale;         /* results of other terms count too */
    bool self;          /* the leader counts itself */
    const char *also;   /* id that counts too, whatever it acknowledged; NULL: none */
    uint64_t until;     /* order of the fact before which the index itself was acknowledged; 0: now */
    uint64_t responded; /* a peer that sent any response after this order counts too; 0: none does */
};

struct commits {
    struct each committer;     /* struct committer */
    struct each doubts;        /* rules/doubt.h */
    struct each stored;        /* uint64_t: the highest commit index that the node wrote to a file, in any life */
    struct each remembered;    /* uint64_t: the highest commit index that the node may have known in an earlier life */
    uint64_t known;            /* the commit index that the node may have known before the fact at hand */
    bool counts_too_few;       /* a leader committed when no response could have misled it */
    bool heartbeats_unbounded; /* a heartbeat's commit index exceeded what its receiver had responded to */
};

struct committer {
    uint64_t lower;               /* a leaderCommit below the commit index that the node had stated */
    struct raft_witness lower_at; /* the first AppendEntries with that leaderCommit */
    uint64_t could;               /* the commit index that the node may have known when it last led */
    uint64_t unsynced_term;       /* in which it counted its own unsynced copy, so far only in memory; 0: none */
    uint64_t raised[2]; /* orders of the last two facts that raised its commit index as leader, latest first */
};

/* commit.c */

bool count_includes(void *count, const char *id);
/* Whether the selected servers are a majority. `known` is false if the configuration was not seen. */
bool count_is_majority(struct step *s, struct count *c, bool *known);
/* Adds a break of the leader that committed `index`, at the event that let it count. */
struct raft_break *commit_broken(struct step *s, enum raft_class class, uint64_t index);
/* Whether the leader's entry is of an earlier term, and no entry of its own term is on a majority. */
bool commit_is_too_early(struct step *s, uint64_t index);
/* Reports T07, and returns true, if the entry is of an earlier term and no later entry protects it. */
bool commit_check_earlier_term(struct step *s, uint64_t index, bool majority);

/* minority.c: the leader at hand committed `index`, and no majority had acknowledged it. */
void minority_report(struct step *s, struct commits *all, uint64_t index);

/* heartbeat.c: the node at hand sends a heartbeat that carries only a commit index. */
void heartbeat_check(struct step *s, struct commits *all, const struct raft_message *m);

#endif
