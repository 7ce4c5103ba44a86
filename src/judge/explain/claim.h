/* How DRD knows that something caused a failure. Only a claim that is proved or seen is called a cause. */
#ifndef DRD_EXPLAIN_CLAIM_H
#define DRD_EXPLAIN_CLAIM_H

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

#endif
