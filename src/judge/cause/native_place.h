/* The place of a decision in C and C++. Such a node is sampled at its system calls, and its containers and encoders are
 * the project's own code, so neither the sample nor the last write of a value is the place. */
#ifndef DRD_CAUSE_NATIVE_PLACE_H
#define DRD_CAUSE_NATIVE_PLACE_H

#include "verdict/verdict.h"
#include "why/decider.h"

struct rule_place {
    uint32_t op;    /* the statement; 0: there is none */
    size_t callees; /* so many of its innermost frames only carried the decision out */
    enum decision_place kind;
    bool is_native;
    enum decision_relation relation;
    struct call_level related;
};

/* These fill in `start`, which has its graph. `f` is the fact that shows the decision. */

struct rule_place native_write_place(struct why_start *start, const struct fact_anchor *f, enum anchor_field field,
                                     uint32_t write, enum raft_class broken);
/* No fact shows a change of the field. The place is where the fact's step changed or tested it. */
struct rule_place native_step_place(struct why_start *start, const struct fact_anchor *f, enum anchor_field field,
                                    enum raft_class broken);
/* The node has kept an entry that conflicts with its leader's, and no message shows the step. The place is where that
 * step, before its write, found the term of an entry different from a given term. */
struct rule_place native_conflict_place(struct why_start *start, const struct fact_anchor *f, uint32_t write);
/* A follower has committed `index` before its leader, and no message shows why. If it compared its commit index with
 * such a number from another node of its process, the place is where that node stored the number. */
struct rule_place native_sender_place(struct why_start *start, const struct fact_anchor *f, uint32_t write,
                                      uint64_t index);
/* The process `restarted` lacks a sampled change. `start` may move to its graph. */
struct rule_place native_loss_place(struct why_start *start, const struct fact_anchor *lost, uint32_t restarted);
/* Where a field of a sent message got its value. */
struct rule_place native_message_place(struct why_start *start, const struct fact_anchor *f, enum anchor_field field,
                                       uint64_t entry);

#endif
