/* The broken rule behind a violation, and the events that lead to it. cause/cause.h finds them. */
#ifndef DRD_VERDICT_CHAIN_H
#define DRD_VERDICT_CHAIN_H

#include "raft/properties.h"
#include "raft/rule.h"
#include "verdict/claim.h"

enum certainty {
    CERTAINTY_UNKNOWN, /* no break was found on which it depends */
    CERTAINTY_LIKELY,  /* one was found; `settle` says what would make it known */
    CERTAINTY_KNOWN,   /* all it rests on was seen */
    CERTAINTY_PROVED,  /* and re-executions showed that the violation hangs on it (proof.h) */
};

#define CHAIN_STEPS 12

/* What an apply took from outside. */
enum chain_took { CHAIN_TOOK_NOTHING, CHAIN_TOOK_DRAW, CHAIN_TOOK_DAY, CHAIN_TOOK_FILE, CHAIN_TOOK_OTHER };

struct chain_step {
    struct raft_witness at;
    bool timer;   /* an election timer fired: inputs.c finds the draw that had set it */
    bool applies; /* one of several that applied an entry to different states: inputs.c finds what came from outside
                     meanwhile */
    uint64_t waited,
        drawn;      /* inputs.c: the wait that timed out, and the draw of that timer or apply; CHAIN_NOTHING: none */
    uint64_t taken; /* inputs.c: where an apply read `took` */
    enum chain_took took;
    struct sentence says; /* it may begin with the node, as its subject */
};

#define CHAIN_NOTHING UINT64_MAX

struct cause {
    const struct raft_break *rule_break; /* NULL: unknown */
    const struct raft_break *former;     /* the cause by cause_former, for an alias; NULL: unknown */
    enum certainty certainty;
    enum claim_evidence evidence; /* that the break caused the violation, the crash or the failed check */
    bool explains_crash;          /* There is no violation, and a node crashed in the step at rule_break->in_hand. */
    struct sentence settle;       /* what would make a likely cause known; empty: nothing is open */
    struct chain_step step[CHAIN_STEPS];
    size_t steps;
};

#endif
