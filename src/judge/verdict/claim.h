/* What DRD has found in a run. Claims hold no words. conclude/choice.c ranks them, and other code reads the result. */
#ifndef DRD_VERDICT_CLAIM_H
#define DRD_VERDICT_CLAIM_H

#include <stddef.h>

#define CLAIM_EVENT 96

/* How DRD knows that something caused a failure. Only what is proved or seen is called a cause. */
enum claim_evidence {
    CLAIM_POSSIBLE, /* anything else, such as an event shortly before the failure */
    CLAIM_SEEN,     /* It is in the recording, and a chain of recorded events links it to the failure. */
    CLAIM_PROVED,   /* Reruns fail less often without it (util/rates.h), or the text says "in this run". */
};

/* The same word in text and in JSON. */
static inline const char *claim_evidence_id(enum claim_evidence evidence)
{
    static const char *const ids[] = {"possible", "seen", "proved"};
    return ids[evidence];
}

enum claim_kind {
#define CLAIM(name, file) CLAIM_##name,
#include "verdict/claims.def"
#undef CLAIM
    CLAIM_KINDS
};

struct claim {
    enum claim_kind kind;
    char stop[CLAIM_EVENT]; /* the event at which a replay stops, in every format; "": at the failure */
    union {
        const struct stall *stall; /* CLAIM_STALL and CLAIM_OUTAGE */
        struct {
            const struct exit_group *group;
            const struct node_exit *reader; /* It exited after it read a damaged file; may be NULL. */
        } exit;
    };
};

/* It holds no pointer to itself, because verdicts are copied. */
struct claims {
    enum claim_kind failure;        /* gives the run its kind and its fingerprint; CLAIM_NONE: the run is healthy */
    struct claim item[CLAIM_KINDS]; /* what may explain the run, the best first; none without an account */
    size_t count;
};

void claims_add(struct claims *all, const struct claim *claim);
/* The claim that gives the title. NULL: there is none, and the failure itself is the title. */
const struct claim *claims_cause(const struct claims *all);
enum claim_kind claims_cause_kind(const struct claims *all);                     /* CLAIM_NONE if there is no cause */
const struct claim *claims_find(const struct claims *all, enum claim_kind kind); /* may be NULL */

#endif
