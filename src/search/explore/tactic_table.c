#include "explore/tactic.h"

#define LEAD SIDE_LEAD
#define PIVOT SIDE_PIVOT
#define REST SIDE_REST
#define ALLIES SIDE_ALLIES
#define CALM_ENTRY (OPENING_ENTRY | OPENING_CALM)
#define LONG_CONFLICT (OPENING_ENTRY | OPENING_REST_CONFLICTS | OPENING_REST_LONGER)

/* clang-format off */
#define LINK(wait, side, other) {wait, MOVE_LINK, side, other, 0}
#define CUT(wait, side, other) {wait, MOVE_CUT, side, other, 0}
#define HOLD(wait, side, other) {wait, MOVE_HOLD, side, other, 0}
#define RESET(wait, side, other) {wait, MOVE_RESET, side, other, 0}
#define DO(wait, kind, side) {wait, MOVE_##kind, side, side, 0}
#define SLOW(wait, side, sync) {wait, MOVE_SLOW_DISK, side, side, sync}
#define REPAIR(wait) {wait, MOVE_REPAIR, LEAD, LEAD, 0}

/* The pivot alone gets the message of the opening. It can answer, but does not learn what came of its answer. */
#define ONLY_PIVOT_ANSWERS LINK(0, LEAD, PIVOT), DO(0, DELIVER, PIVOT), HOLD(0, LEAD, PIVOT)

const struct tactic tactics[TACTICS] = {
    /* A partitioned leader accepts writes. It must not commit them, and must give them up when it returns. */
    {"isolate-leader", CALM_ENTRY, {LINK(0, PIVOT, REST), REPAIR(44)}},
    /* The leader has broken a rule without harm. It is lost before it can make up for that. */
    {"isolate-culprit", OPENING_LEAD_ERRS, {LINK(0, PIVOT, REST), REPAIR(48)}},
    /* A follower has broken a rule without harm. It loses what it has not synced, and then the leader is lost. */
    {"crash-culprit", OPENING_PIVOT_ERRS,
     {SLOW(0, PIVOT, 4), ONLY_PIVOT_ANSWERS, DO(2, CRASH, PIVOT), DO(0, MEND_DISK, PIVOT), LINK(0, PIVOT, REST),
      DO(0, RESTART, PIVOT), REPAIR(48)}},
    /* The only follower with a committed entry has a power failure, and then meets a node that lacks the entry. */
    {"crash-after-ack", CALM_ENTRY,
     {ONLY_PIVOT_ANSWERS, DO(2, CRASH, PIVOT), LINK(0, PIVOT, REST), DO(5, RESTART, PIVOT), REPAIR(48)}},
    /* The only follower cannot write, so it must not acknowledge. */
    {"fail-write", CALM_ENTRY,
     {LINK(0, LEAD, PIVOT), DO(0, FAIL_DISK, PIVOT), DO(4, CRASH, PIVOT), DO(0, MEND_DISK, PIVOT), LINK(0, PIVOT, REST),
      DO(0, RESTART, PIVOT), REPAIR(48)}},
    /* A leader sleeps through an election, and wakes up among its clients. */
    {"pause-leader", CALM_ENTRY,
     {DO(0, PAUSE, LEAD), LINK(0, PIVOT, REST), DO(36, RESUME, LEAD), DO(5, LINK_ALL, LEAD), REPAIR(8)}},
    /* The new leader is lost too, and its follower meets the old leader, whose log is longer. */
    {"meet-long-log", LONG_CONFLICT, {LINK(0, LEAD, PIVOT), LINK(2, PIVOT, REST), REPAIR(56)}},
    /* The whole cluster has a power failure right after a commit. Then all three sides can win an election. */
    {"crash-all", CALM_ENTRY,
     {DO(1, CRASH, LEAD), DO(0, CRASH, PIVOT), DO(0, CRASH, REST), REPAIR(1)}},
    /* A voter restarts, and a second candidate asks for its vote in the same term. */
    {"crash-after-vote", OPENING_VOTE | OPENING_REST_RIVALS,
     {ONLY_PIVOT_ANSWERS, DO(0, PAUSE, REST), DO(2, CRASH, PIVOT), LINK(0, PIVOT, REST), DO(0, RESTART, PIVOT),
      DO(3, RESUME, REST), REPAIR(40)}},
    /* As crash-after-ack, but the power fails before the sync ends. The pivot must not have acknowledged. */
    {"crash-during-sync", CALM_ENTRY,
     {SLOW(0, PIVOT, 4), ONLY_PIVOT_ANSWERS, DO(2, CRASH, PIVOT), DO(0, MEND_DISK, PIVOT), LINK(0, PIVOT, REST),
      DO(0, RESTART, PIVOT), REPAIR(48)}},
    /* The leader's messages arrive after its successor has committed. */
    {"delay-leader", CALM_ENTRY, {HOLD(0, LEAD, PIVOT), HOLD(0, LEAD, REST), REPAIR(44)}},
    /* A second candidate asks in the same term. The winner is left with an entry that nobody else has. */
    {"ask-twice", OPENING_VOTE | OPENING_REST_RIVALS,
     {ONLY_PIVOT_ANSWERS, LINK(2, PIVOT, REST), REPAIR(56)}},
    /* Requests queue up at a sleeping leader. It appends them when it is partitioned, and so gets a long tail. */
    {"queue-at-leader", CALM_ENTRY,
     {DO(0, PAUSE, LEAD), LINK(0, PIVOT, REST), DO(0, PAUSE, PIVOT), DO(0, PAUSE, REST), DO(44, RESUME, LEAD),
      DO(1, RESUME, PIVOT), DO(0, RESUME, REST), REPAIR(44)}},
    /* A leader gets a long tail while its followers answer only heartbeats. Then they continue without it. */
    {"stall-followers", CALM_ENTRY,
     {SLOW(0, PIVOT, 48), SLOW(0, REST, 48), DO(24, CRASH, PIVOT), DO(0, CRASH, REST), LINK(0, PIVOT, REST),
      DO(0, MEND_DISK, PIVOT), DO(0, MEND_DISK, REST), DO(0, RESTART, PIVOT), DO(0, RESTART, REST), REPAIR(44)}},
    /* As meet-long-log. The long log also covers entries that the new leader has committed. */
    {"meet-long-tail", LONG_CONFLICT | OPENING_LONG_TAIL, {LINK(0, LEAD, PIVOT), LINK(4, PIVOT, REST), REPAIR(56)}},
    /* A lagging voter loses elections and restarts. Then the leader is lost. */
    {"restart-laggard", CALM_ENTRY,
     {LINK(0, LEAD, PIVOT), DO(32, CRASH, REST), DO(0, RESTART, REST), DO(7, CRASH, PIVOT), LINK(0, PIVOT, REST),
      DO(0, RESTART, PIVOT), REPAIR(40)}},
    /* The successor does not know that its last entry is committed, and its own first commit takes long. */
    {"slow-succession", CALM_ENTRY,
     {ONLY_PIVOT_ANSWERS, LINK(2, PIVOT, REST), SLOW(0, REST, 4), REPAIR(56)}},
    /* A leader has sent an entry and loses it in a power failure. The cluster continues without the receiver. */
    {"crash-leader", CALM_ENTRY, {DO(0, CRASH, LEAD), LINK(0, LEAD, REST), DO(0, RESTART, LEAD), REPAIR(48)}},
    /* As meet-long-log, but the restart lets the node with the long log ask for votes first. */
    {"vote-on-long-log", LONG_CONFLICT,
     {LINK(0, LEAD, PIVOT), DO(2, CRASH, PIVOT), LINK(0, PIVOT, REST), DO(8, RESTART, PIVOT), REPAIR(48)}},
    /* A follower applies late, and gets entries twice because its answers are lost. */
    {"resend-to-slow", CALM_ENTRY, {SLOW(0, PIVOT, 4), RESET(16, LEAD, PIVOT), REPAIR(8)}},
    /* A node with a conflicting log is briefly the leader's only follower. */
    {"rely-on-conflict", OPENING_ENTRY | OPENING_REST_CONFLICTS,
     {SLOW(0, REST, 2), LINK(0, LEAD, REST), LINK(10, PIVOT, REST), DO(0, MEND_DISK, REST), REPAIR(48)}},
    /* The followers hear neither the leader nor each other, so both ask the old leader for its vote. */
    {"split-followers", CALM_ENTRY, {CUT(1, PIVOT, REST), HOLD(0, LEAD, PIVOT), HOLD(0, LEAD, REST), REPAIR(48)}},
    /* A winner keeps its first entry to itself, and the old leader returns with more entries than fit a message. */
    {"strand-winner", OPENING_VOTE | OPENING_LONG_TAIL, {ONLY_PIVOT_ANSWERS, LINK(2, PIVOT, REST), REPAIR(72)}},
    /* Figure 8 of the Raft paper: an old entry reaches a majority, and then a node with a later term returns. */
    {"lose-old-entry", OPENING_ENTRY | OPENING_OLD_ENTRY, {ONLY_PIVOT_ANSWERS, LINK(2, PIVOT, REST), REPAIR(48)}},
    /* A node restarts from a log or snapshot that it has just repaired. */
    {"crash-after-repair", OPENING_REPAIR,
     {LINK(0, LEAD, PIVOT), DO(2, CRASH, PIVOT), LINK(0, PIVOT, REST), DO(0, RESTART, PIVOT), REPAIR(48)}},
    /* A lagging voter has lost many elections when the leader is lost. */
    {"meet-laggard", CALM_ENTRY, {LINK(0, LEAD, PIVOT), LINK(36, PIVOT, REST), REPAIR(48)}},
    /* A deposed leader restarts from what it stored while it was partitioned. */
    {"restart-deposed", OPENING_ENTRY | OPENING_REST_CONFLICTS,
     {DO(4, CRASH, REST), DO(0, RESTART, REST), REPAIR(4)}},
    /* A long tail is replaced by a few entries, which the leader commits with that node alone. */
    {"repair-long-tail", LONG_CONFLICT | OPENING_LONG_TAIL, {LINK(0, LEAD, REST), REPAIR(48)}},
    /* As crash-after-repair. Nothing of the old tail may return. */
    {"crash-after-truncation", OPENING_REPAIR | OPENING_LONG_TAIL,
     {LINK(0, LEAD, PIVOT), DO(2, CRASH, PIVOT), LINK(0, PIVOT, REST), DO(0, RESTART, PIVOT), REPAIR(48)}},
    /* A follower is away for so long that it needs a snapshot. */
    {"outrun-follower", CALM_ENTRY, {DO(0, PAUSE, REST), LINK(0, LEAD, PIVOT), REPAIR(112)}},
    /* The followers answer only heartbeats for a long time, so all that the leader wants from them piles up. It steps
     * down and wins the next election. Nothing of its last term may linger. */
    {"pile-up", CALM_ENTRY,
     {SLOW(0, PIVOT, TACTIC_LONG), SLOW(0, REST, TACTIC_LONG), SLOW(0, ALLIES, TACTIC_LONG),
      HOLD(TACTIC_LONG, LEAD, PIVOT), HOLD(0, LEAD, REST), DO(20, CRASH, PIVOT), DO(0, CRASH, REST), DO(0, CRASH, ALLIES),
      DO(0, MEND_DISK, PIVOT), DO(0, MEND_DISK, ALLIES), LINK(0, LEAD, PIVOT), DO(0, RESTART, PIVOT),
      DO(0, RESTART, ALLIES), REPAIR(48)}},
    /* A node with a conflicting log is away until the others have compacted theirs, so a snapshot must repair it. How
     * long that takes depends on the rate of writes, not on the election timeout. */
    {"outrun-conflict", OPENING_ENTRY | OPENING_REST_CONFLICTS,
     {LINK(0, LEAD, PIVOT), DO(TACTIC_LONG, LINK_ALL, LEAD), REPAIR(0)}},
};
/* clang-format on */
