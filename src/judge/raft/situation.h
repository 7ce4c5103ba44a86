/* The situation of a rule: a node has to make the decision that the rule governs, and a wrong answer is possible.
 *
 * A run without a broken rule shows a cure only if that rule's situation came up in it. A bug often gives the right
 * answer in a part of its situation, such as a log that is shorter, but not a log that is older. So each situation has
 * up to four traits, and a state is one combination of them. Until its first wrong answer a faulty build behaves like
 * its true fix, so both reach the state of that answer equally often. All of this is plain data. */
#ifndef DRD_RAFT_SITUATION_H
#define DRD_RAFT_SITUATION_H

#include <stdbool.h>
#include <stdint.h>

enum situation_kind {
    SITUATION_NONE,
#define SITUATION(name, id, breaks, absent, answer) SITUATION_##name,
#include "raft/situations.def"
#undef SITUATION
    SITUATION_KINDS
};

#define SITUATIONS_MOST 32 /* Without padding, since the cache of triage stores every byte. */

struct situation {
    uint16_t kind;   /* enum situation_kind; SITUATION_NONE: DRD cannot recognize the situation */
    uint16_t states; /* a bit for each state. Saved cases hold these bits. */
};

/* What came up in a run. */
struct situations {
    uint16_t decided[SITUATIONS_MOST];  /* the states, by kind */
    uint16_t harmless[SITUATIONS_MOST]; /* the states in which a node may have decided wrongly, without harm */
    uint64_t broken;                    /* a bit for each kind in which a node broke the rule, or may have */
};

struct situation_row {
    const char *id, *breaks, *absent, *answer;
};
extern const struct situation_row situation_rows[SITUATION_KINDS];

struct raft_break;
enum situation_kind situation_of_break(const struct raft_break *b);
enum situation_kind situation_of_id(const char *id);
/* Whether a node decided the situation in one of the wanted states, rightly or not. */
bool situation_is_met(const struct situations *all, struct situation wanted);
bool situation_is_broken(const struct situations *all, struct situation wanted);
/* Whether a node may have decided wrongly in one of the wanted states, and DRD reports no rule because no harm came. */
bool situation_is_harmless(const struct situations *all, struct situation wanted);
void situations_add(struct situations *all, const struct situations *more);

#endif
