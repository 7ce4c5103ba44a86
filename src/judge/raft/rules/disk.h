/* What the two files of the family "disk" share: what the files of a node hold, and held before it started again. */
#ifndef DRD_RAFT_RULES_DISK_H
#define DRD_RAFT_RULES_DISK_H

#include "raft/parts.h"
#include "raft/rule.h"

/* A term and the vote in it. */
struct ballot {
    uint64_t term;
    char vote[RAFT_NODE_NAME]; /* "" none */
    struct raft_witness at;    /* how is RAFT_HOW_NONE: not seen */
};

/* Votes that were durable, latest last: a result may have waited in a queue while the node went on to later terms. */
#define BALLOTS_KEPT 16

struct place {
    uint64_t index, term;
    struct raft_witness at;
};

/* What the files of a node hold, and what they held before it started again. */
struct disk {
    bool terms, votes;         /* files with terms, with votes were seen: what is not there is not durable */
    struct ballot durable;
    struct ballot written;     /* the same, as written last */
    uint64_t highest;          /* term that was ever on stable storage */
    uint64_t given_up;         /* the latest term that it went back from to follow the leader that it heard; 0: none */
    struct ballot heard;       /* the first message of the highest term that it heard of */
    struct ballot history[BALLOTS_KEPT];
    size_t ballots;
    struct ballot shown;       /* the highest term the node showed as its own, in any way, and its vote in it */
    /* Since the latest start: */
    bool restarted, loading;   /* loading: nothing was said or written yet */
    bool read_terms, read_log; /* it read such files back */
    struct ballot before;      /* `durable` when it started */
    struct ballot said;        /* `shown` when it started */
    struct ballot loaded;
    struct place last_before;  /* durable end of its log when it started; index 0: none known */
    struct place last_loaded;
    uint64_t snapshot_loaded;
    bool rewritten;            /* it wrote entries or truncated since */
    struct ballot carried;     /* a vote for itself that may be the one of an earlier term; term 0: none */
    struct raft_witness carried_heard;
    struct raft_witness start; /* first fact of this incarnation */
    struct raft_witness loaded_at; /* the last fact that it read back */
    uint64_t brought;          /* highest index of the entries it was sent since */
    uint64_t snapshot;         /* last index of the latest snapshot on its disk */
    struct place compacted;    /* its log begins after this index, by a snapshot it was sent that is not on its disk */
    uint64_t acknowledged;     /* highest index of an open T05 */
    uint64_t forgotten;        /* the term that it was in before, and did not know after its start; 0: none, or it did harm */
    uint64_t ended;            /* the last index of its log when it started, and the event that shows it */
    struct raft_witness ended_at;
    uint64_t relied_on;        /* the last of its entries that was known to be committed then */
    uint64_t committed;        /* what it had committed when it started, and the event that shows it */
    struct raft_witness committed_at;
    struct place held;         /* with reports_loaded_log: the most up-to-date end that its log had in an earlier life */
    bool is_deleted;           /* It has deleted its state, so its next life has nothing to remember (rules/deleted.c). */
    struct place cut;          /* by a mark it says that its log ends before that; at.how is RAFT_HOW_NONE: it does not */
};

static inline bool on_file(const struct raft_fact *f)
{
    return f->written || f->durable;
}

/* rules/restart.c */

void restart_begins(struct step *s, struct disk *d);           /* keep what is kept; before the model forgets its own */
void restart_loads(struct step *s, struct disk *d);            /* the fact was read back from the log's files */
void restart_loaded(struct step *s, struct disk *d);           /* all was, if that is not known already */
void restart_forgets(struct step *s, const struct disk *d);    /* it deletes what it read back? */
void restart_forces(struct step *s, const struct disk *d);     /* it writes a configuration that no leader gave it? */
void restart_announces(struct step *s, struct disk *d, const struct raft_message *m); /* RequestVote: the end of its log */
void restart_term(struct step *s, struct disk *d, uint64_t term); /* the term that it says or writes */
void restart_vote(struct step *s, struct disk *d, uint64_t term, const char *candidate);
/* It is in `term`, and may do something there that others rely on. */
void restart_recovers(struct step *s, struct disk *d, uint64_t term, bool binds);
void restart_states_log(struct step *s, struct disk *d);       /* a mark tells of its log */
void restart_leads(struct step *s, const struct disk *d, const struct raft_message *m);
void restart_elects(struct step *s, const struct disk *d, const struct raft_message *m);
void restart_votes(struct step *s, struct disk *d);            /* with the log that it has now */
/* It says that its log reaches up to `index`: whether that can only be from before. */
bool restart_brought_back(struct step *s, const struct disk *d, const struct raft_message *m, uint64_t index);

#endif
