#include "raft/needs.h"

#include <assert.h>

#define ALTERNATIVES_MOST 6

/* A leader's commits are checked against the logs of its followers (rules/stated.c). An apply shows a commit too. */
#define LEADER_LOG (SIGHT_ROLES | SIGHT_LOG)
#define LEADER_COMMITS (LEADER_LOG | SIGHT_COMMITS)
#define LEADER_APPLIES (LEADER_LOG | SIGHT_APPLIES)

/* A row ends at its first 0. An alternative that includes another one names the facts of further rules. The
 * alternatives that a node can print come first, because they are the easiest to supply. */
typedef unsigned alternatives[ALTERNATIVES_MOST];

static const alternatives class_needs[RAFT_CLASS_COUNT] = {
    [RAFT_T01] = {SIGHT_VOTES, SIGHT_MESSAGES},
    [RAFT_T02] = {SIGHT_ROLES | SIGHT_VOTES, SIGHT_MESSAGES, SIGHT_MESSAGES | SIGHT_MEMBERS},
    [RAFT_T03] = {SIGHT_MESSAGES | SIGHT_LOG, SIGHT_MESSAGES | SIGHT_DISK},
    [RAFT_T04] = {SIGHT_VOTES | SIGHT_LOG, SIGHT_MESSAGES},
    [RAFT_T05] = {SIGHT_MESSAGES | SIGHT_DISK, SIGHT_CLIENTS | SIGHT_DISK},
    [RAFT_T06] = {SIGHT_MESSAGES, SIGHT_MESSAGES | SIGHT_TERMS, LEADER_LOG | SIGHT_VOTES | SIGHT_DISK},
    [RAFT_T07] = {LEADER_COMMITS, LEADER_APPLIES, SIGHT_MESSAGES},
    [RAFT_T08] = {SIGHT_COMMITS, LEADER_COMMITS, LEADER_APPLIES, SIGHT_MESSAGES},
    [RAFT_T09] = {LEADER_COMMITS, LEADER_APPLIES, SIGHT_MESSAGES, SIGHT_MESSAGES | SIGHT_MEMBERS},
    [RAFT_T10] = {LEADER_LOG, SIGHT_MESSAGES, SIGHT_MESSAGES | SIGHT_LOG},
    [RAFT_T11] = {LEADER_LOG | SIGHT_COMMANDS, SIGHT_MESSAGES},
    [RAFT_T12] = {SIGHT_MESSAGES},
    [RAFT_T13] = {SIGHT_MESSAGES},
    [RAFT_T14] = {SIGHT_VOTES | SIGHT_LOG, SIGHT_MESSAGES, SIGHT_DISK},
    [RAFT_T15] = {SIGHT_TERMS, SIGHT_VOTES, SIGHT_MESSAGES, SIGHT_DISK},
    [RAFT_T16] = {SIGHT_LOG | SIGHT_COMMITS, SIGHT_MESSAGES, SIGHT_DISK, SIGHT_LOG | SIGHT_APPLIES,
                  SIGHT_MESSAGES | SIGHT_APPLIES | SIGHT_STATES},
    [RAFT_T17] = {LEADER_LOG, SIGHT_LOG | SIGHT_COMMITS, SIGHT_MESSAGES},
    [RAFT_T18] = {LEADER_LOG | SIGHT_COMMANDS, SIGHT_MESSAGES},
    [RAFT_T19] = {SIGHT_MEMBERS | SIGHT_ROLES, SIGHT_MEMBERS | SIGHT_MESSAGES},
    [RAFT_T20] = {LEADER_LOG, LEADER_LOG | SIGHT_COMMANDS, SIGHT_MESSAGES},
    [RAFT_T21] = {SIGHT_CLIENTS, SIGHT_CLIENTS | SIGHT_MESSAGES},
    [RAFT_T22] = {SIGHT_MESSAGES},
    [RAFT_T23] = {SIGHT_APPLIES, SIGHT_CLIENTS, SIGHT_APPLIES | SIGHT_STATES},
    [RAFT_T24] = {SIGHT_APPLIES | SIGHT_STATES},
    [RAFT_T25] = {SIGHT_DISK},

    /* The cause of a stall is in the messages that did not arrive, or were refused. */
    [RAFT_L01] = {SIGHT_MESSAGES},
    [RAFT_L02] = {SIGHT_MESSAGES},
    [RAFT_L03] = {SIGHT_MESSAGES},
    [RAFT_L04] = {SIGHT_MESSAGES},
    [RAFT_L05] = {SIGHT_MESSAGES},
    [RAFT_L06] = {SIGHT_MESSAGES},
    [RAFT_L07] = {SIGHT_MESSAGES},
    [RAFT_L08] = {SIGHT_MESSAGES | SIGHT_MEMBERS},
    [RAFT_L09] = {SIGHT_MESSAGES},
    [RAFT_L10] = {SIGHT_MESSAGES},
    [RAFT_L11] = {SIGHT_MESSAGES},
    [RAFT_L12] = {SIGHT_MESSAGES},
    [RAFT_L13] = {SIGHT_MESSAGES},
    [RAFT_L14] = {SIGHT_MESSAGES},
    [RAFT_L15] = {SIGHT_MESSAGES},
    [RAFT_L16] = {SIGHT_MESSAGES | SIGHT_MEMBERS},
    [RAFT_L17] = {0}, /* Threads show a deadlock, and no fact of Raft does. */
};

/* Without commands, two entries differ only if their terms do. */
static const alternatives property_needs[RAFT_PROPERTY_COUNT] = {
    [RAFT_STATE_MACHINE_SAFETY] = {SIGHT_LOG | SIGHT_COMMITS, SIGHT_APPLIES, SIGHT_MESSAGES,
                                   SIGHT_LOG | SIGHT_COMMITS | SIGHT_COMMANDS},
    [RAFT_LEADER_COMPLETENESS] = {LEADER_COMMITS | SIGHT_TERMS, SIGHT_ROLES | SIGHT_APPLIES | SIGHT_TERMS,
                                  SIGHT_MESSAGES, LEADER_COMMITS | SIGHT_TERMS | SIGHT_COMMANDS},
    [RAFT_ELECTION_SAFETY] = {SIGHT_ROLES, SIGHT_MESSAGES},
    [RAFT_LOG_MATCHING] = {SIGHT_LOG, SIGHT_APPLIES, SIGHT_MESSAGES, SIGHT_LOG | SIGHT_COMMANDS},
    [RAFT_LEADER_APPEND_ONLY] = {LEADER_LOG, SIGHT_MESSAGES, LEADER_LOG | SIGHT_COMMANDS},
    [RAFT_STATE_DETERMINISM] = {SIGHT_APPLIES | SIGHT_STATES},
    [RAFT_APPLIED_IN_ORDER] = {SIGHT_APPLIES},
    [RAFT_EXACTLY_ONCE] = {SIGHT_CLIENTS, SIGHT_CLIENTS | SIGHT_APPLIES | SIGHT_STATES},
    [RAFT_LINEARIZABLE_READS] = {SIGHT_CLIENTS},
    [RAFT_COMMIT_MONOTONIC] = {SIGHT_COMMITS},
    [RAFT_TERM_MONOTONIC] = {SIGHT_TERMS, SIGHT_MESSAGES},
};

static bool is_nearer(unsigned one, unsigned other, unsigned seen)
{
    const int common = __builtin_popcount(one & seen), other_common = __builtin_popcount(other & seen);
    if (common != other_common)
        return common > other_common;
    return __builtin_popcount(one) < __builtin_popcount(other);
}

static unsigned alternatives_lack(const alternatives needs, unsigned seen)
{
    assert(seen < 1u << SIGHTS);
    unsigned nearest = needs[0];
    for (size_t i = 0; i < ALTERNATIVES_MOST && needs[i]; i++) {
        if (!(needs[i] & ~seen))
            return 0;
        if (is_nearer(needs[i], nearest, seen))
            nearest = needs[i];
    }
    return nearest & ~seen;
}

static unsigned alternatives_join(const alternatives needs)
{
    unsigned all = 0;
    for (size_t i = 0; i < ALTERNATIVES_MOST; i++)
        all |= needs[i];
    return all;
}

unsigned raft_class_lacks(enum raft_class class, unsigned seen)
{
    assert(class < RAFT_CLASS_COUNT);
    return alternatives_lack(class_needs[class], seen);
}

unsigned raft_class_facts(enum raft_class class)
{
    assert(class < RAFT_CLASS_COUNT);
    return alternatives_join(class_needs[class]);
}

unsigned raft_property_lacks(enum raft_property property, unsigned seen)
{
    assert(property < RAFT_PROPERTY_COUNT);
    return alternatives_lack(property_needs[property], seen);
}

unsigned raft_property_facts(enum raft_property property)
{
    assert(property < RAFT_PROPERTY_COUNT);
    return alternatives_join(property_needs[property]);
}
