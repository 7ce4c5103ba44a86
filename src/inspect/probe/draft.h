/* Samples that can be taken back, because the node may have been in the middle of a change.
 *
 * A half-made state shows as a contradiction between two samples: an entry is replaced, or a vote changes within a
 * term. If the thread that made the first change also made the second, and did not send or wait in between, both are
 * one change. The first sample is then withdrawn. A sample that the next one only extends stays, and keeps its time. */
#ifndef DRD_PROBE_DRAFT_H
#define DRD_PROBE_DRAFT_H

#include "probe/entry_memo.h"
#include "values/read_words.h"

/* A life as it was before some samples. */
struct life_mark {
    bool is_set;
    struct life life; /* It owns its `members`. */
    size_t facts;
    struct known_entry *entry; /* a copy of its log, made before the first entry is lost */
    bool is_contradicted;      /* by the samples since then, or those contradict each other */
};

struct sample_draft {
    struct life_mark settled; /* before the unfinished change, if there is one */
    struct life_mark latest;  /* before the sample at hand */
    struct map writers;       /* the threads that may be making that change */
    bool was_sent;            /* The process has sent something since the latest change. */
    unsigned sleeps;          /* of the writers since then */
    bool is_identified;
    bool is_readable; /* at its latest sample */
    size_t failures;  /* unreadable samples in a row, at sends */
    struct drd_error failure;
    struct kept_words words;    /* of its latest sample, unless that was withdrawn */
    struct entry_memo *entries; /* may be NULL */
};

/* Whether the life's next facts could still be withdrawn. */
static inline bool draft_is_open(const struct life *l)
{
    return l->draft && l->draft->settled.is_set;
}

void draft_sample_begin(struct action *a);
void draft_see(struct life *l, const struct raft_fact *f); /* before each fact of the sample */
/* Makes the sample at hand a part of the unfinished change. */
void draft_sample_keep(struct life *l);
/* Drops the life's facts since the mark, and restores what it had reported then. */
void draft_withdraw(struct nodes *n, struct life *l, struct life_mark *mark);
void draft_settle(struct sample_draft *d);  /* The change is finished, and its facts stay. */
void draft_destroy(struct sample_draft *d); /* accepts NULL */

#endif
