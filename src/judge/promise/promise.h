/* A promise that a workload reported as broken. It is the run's failure, whatever else went wrong. */
#ifndef DRD_PROMISE_PROMISE_H
#define DRD_PROMISE_PROMISE_H

#include "failure/workload.h"
#include "fingerprint/fingerprint.h"
#include "util/json.h"
#include "verdict/claim.h"

#define FAULTS_RATE_FACT "faults_rate" /* `RUNS FAILED`: the reruns of drd shrink with all remaining faults */

#define PROMISE_CLASS "PROMISE" /* the last part of its fingerprints */
#define PROMISE_KEY 64
#define PROMISE_LEADS 16
#define PROMISE_LEAD_TEXT 600

struct loss;
struct lost_entry;
struct promise_requests;

/* Something that led, or may have led, to the broken promise. */
struct promise_lead {
    enum claim_evidence evidence;
    char text[PROMISE_LEAD_TEXT]; /* holds text of the recorded programs */
    char event[96];               /* of a node; "" if there is none */
};

struct promise {
    const struct workload_line *line; /* of the conclusion's failure */
    const char *headline;             /* likewise */
    char key[PROMISE_KEY];            /* the first quoted word of its text; may be "" */
    char event[96];                   /* that reported it */
    uint64_t time;                    /* ns from the run's start to that event */
    bool is_documented;               /* The run fits the loss that line->setting documents. */
    struct loss *loss;                /* owned; NULL: the line names no data */
    struct lost_entry *entry;         /* owned; NULL: Raft shows nothing of that data */
    bool has_cut_entries;             /* No entry showed the data, but DRD read only the start of some. */
    const char *origin; /* a constant: the kind of loss after which promise_rename has named it; or NULL */
    struct verdict_fingerprint apart;        /* its own, if the run is named after a violation that has no link to it */
    bool is_about_progress;                  /* A stall or an exit can break it. */
    struct promise_requests *requests;       /* owned; from promise_explain; NULL: DRD found no write */
    struct promise_lead lead[PROMISE_LEADS]; /* likewise, the most telling first */
    size_t leads;
    bool is_reduced;        /* likewise: drd shrink could remove no more faults */
    char stop[96];          /* likewise: the event of a node at which a debugger should stop; may be "" */
    const char *stop_label; /* a constant */
};

/* NULL if no promise is broken. It replays nothing. */
struct promise *promise_read(const struct conclusion *c, const struct run *run);
void promise_free(struct promise *p); /* accepts NULL */

void promise_fingerprint(const struct promise *p, struct verdict_fingerprint *out);
/* A service has few promises and many ways to break them, so its cause names its failure. Needs the entry. */
void promise_rename(struct conclusion *c, const struct run *run);
/* The same words for all runs with that fingerprint. */
void promise_title(const struct promise *p, char *out, size_t size);
/* What the files show of the cause; may be "". */
void promise_cause(const struct promise *p, char *out, size_t size);

/* promise_evidence.c: fills in the leads of c->verdict.promise, if there is one. The verdict must have its account. */
void promise_explain(struct conclusion *c, const struct run *run);

#endif
