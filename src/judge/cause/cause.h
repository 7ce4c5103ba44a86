/* Why a property of Raft broke: the earliest break of a rule on which the violation depends, and the few events that lead
 * from what set the stage to the violation. */
#ifndef DRD_CAUSE_CAUSE_H
#define DRD_CAUSE_CAUSE_H

#include "verdict/chain.h"

struct store;
struct store_process;
struct drd_error;

/* The cause of a finding; without one (NULL) the first break of the run, as what it is. `precedes` says of each break
 * whether it happens before an event of the finding (cause_order); NULL: that is not known. */
void cause_find(struct cause *c, const struct raft_model *m, const struct raft_finding *f, const bool *precedes);
/* Makes a break the cause if a node of this process, which crashed, had its effect in hand. */
void cause_find_crash(struct cause *c, const struct raft_model *m, uint32_t process);
/* The cause if no log had ever matched again, as earlier releases assumed. NULL: unknown. */
const struct raft_break *cause_former(const struct raft_model *m, const struct raft_finding *f, const bool *precedes);
/* A broken rule came before the violation `f`, and no recorded events link the two. It must not be called the cause. */
bool cause_is_only_possible(const struct cause *c, const struct raft_finding *f);
/* There is no violation, and the failed check tested the value that the broken rule wrote. */
bool cause_explains_check(const struct cause *c, const struct raft_finding *f);
/* The first broken rule that is certain, and spoils something if it is to explain a harm. What is only likely, and did none, may be a
 * machine that was busy: it does not stand before what is in every run of one mistake. NULL: none. */
const struct raft_break *cause_rule(const struct raft_model *m, bool harmful);
/* Forget what did no harm by itself, and what no violation rests on. */
void cause_drop_harmless(struct raft_model *m);
/* Removes the reads that were confirmed wrongly and were not stale. They would distract from the failure of a run. */
void cause_drop_lucky_reads(struct raft_model *m);
/* before.c: walks the run once more, and fills in two flags for each break. `traced`: messages or connections lead from
 * it to the finding. `precedes`: they do, or its node talks in other ways. False: damaged run. */
bool cause_order(struct store *s, const struct raft_model *m, const struct raft_finding *f, bool *traced, bool *precedes,
                 struct drd_error *e);
/* Whether the violation depends on what the break spoiled. */
bool cause_depends(const struct raft_model *m, const struct raft_finding *f, const struct raft_break *b);
/* inputs.c: add to the steps what the recording knows beside Raft: the draw behind a timer, the clock or file read by an
 * apply. False: damaged run. */
bool inputs_add(struct cause *c, const struct run *run,
                struct drd_error *e);
/* chain.c: fill in the steps. */
void chain_build(struct cause *c, const struct raft_model *m, const struct raft_finding *f);
/* Adds what DRD did at an event, before the next step of that process. `node` is -1 if it is not known. */
void chain_insert(struct cause *c, uint32_t process, uint64_t event, int node, const struct sentence *says);

#endif
