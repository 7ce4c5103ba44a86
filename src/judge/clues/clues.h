/* What may explain a failed or stuck cluster beside Raft's messages. Clues need no protocol, and they change neither
 * the kind of a failure nor its fingerprint. See docs/stalls.md. */
#ifndef DRD_CLUES_CLUES_H
#define DRD_CLUES_CLUES_H

#include "reasons/reason.h"
#include "verdict/claim.h"

struct conclusion;
struct run;

enum clue_section {
    CLUE_CAUSE,     /* if Raft shows no cause: what a node accessed when it crashed, or what held up its answer */
    CLUE_POSSIBLE,  /* the same without a link to the failure; or too few nodes are up */
    CLUE_SLOW,      /* the slow request that the failure is about, and what its server did meanwhile */
    CLUE_SAID,      /* what the nodes complained about, and their new lines */
    CLUE_WARNINGS,  /* all their other warnings, which continue CLUE_SAID */
    CLUE_ADDRESSES, /* addresses that are advertised or dialled, and that the right node does not listen on */
    CLUE_SECTIONS
};

struct clues {
    struct reasons section[CLUE_SECTIONS];
    bool is_slow_headline;                         /* The slow request failed the test. */
    size_t leads;                                  /* So many lines at the top of CLUE_SAID stand out. */
    size_t hidden[CLUE_SECTIONS];                  /* lines at the end of a section that a short report only counts */
    size_t templates_left_out, incidents_left_out; /* of a long run, to bound the memory */
};

/* Call it after the stalls and the account are made. NULL: there are none. */
struct clues *clues_find(struct conclusion *c, const struct run *run);
/* These accept NULL. */
bool clues_show_trouble(const struct clues *all); /* other than a slow request or log lines that are no leads */
void clues_free(struct clues *all);

#endif
