/* Which of the open calls decided that a statement runs? Setters and containers have conditions too, but those concern
 * only the written field and the arguments that say what to write. docs/dev/why.md has the rules. */
#ifndef DRD_WHY_DECIDER_H
#define DRD_WHY_DECIDER_H

#include "why/lines.h"
#include "why/state_words.h"

struct decider {
    struct call_level at;     /* all zeros if the statement has no line */
    size_t callees;           /* the calls between `at` and the statement */
    struct call_level helper; /* where an earlier callee of `at` made the condition or the value; or all zeros */
    bool has_decided;         /* False: no call did, and `at` only stands in. */
};

/* `statement` changes or tests `field`. Without `node`, only the address that it writes is known to be state.
 * `premise` is the field that should have prevented the decision. */
struct decider decider_find(struct why_graph *g, const struct origin *node, enum anchor_field field, uint32_t statement,
                            enum anchor_field premise);
/* The innermost call that has also used another field, and so is no setter. It stands in if no call decided. */
struct call_level decider_user(struct why_graph *g, const struct origin *node, enum anchor_field field,
                               uint32_t statement);
/* Whether an operation ran because of a test, after `since`, of the value that `source` made. */
bool is_guarded_by_value(const struct graph *g, uint32_t op, uint32_t source, uint32_t since);

#endif
