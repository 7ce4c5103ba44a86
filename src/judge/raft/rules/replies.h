/* The replies by which a leader can confirm a read (T21): who sent the latest ones, and when. */
#ifndef DRD_RAFT_RULES_REPLIES_H
#define DRD_RAFT_RULES_REPLIES_H

#include "raft/parts.h"
#include "raft/rule.h"
#include "util/map.h"

/* A reply to AppendEntries, a heartbeat or a snapshot. */
struct reply {
    struct raft_witness sent, received; /* how is RAFT_HOW_NONE if that end was not seen */
    uint64_t sent_time;                 /* ns */
};

struct replies {
    struct reply_sent *on_way; /* by the lower bits of the id */
    struct map latest;         /* by leader and peer */
};

/* The reply that gave a read its majority, although it proves nothing. */
struct miscount {
    const struct reply *reply; /* NULL: there is none */
    char peer[RAFT_NODE_NAME];
    bool is_voter; /* Then it sent the reply before the read arrived. */
};

void replies_see(struct step *s, struct replies *all); /* takes a fact with a message */
void replies_fini(struct replies *all);

/* Whether a majority has sent replies after the fact `asked`, which the node at hand has received. */
bool replies_confirm(const struct step *s, const struct replies *all, const struct raft_members *members,
                     uint64_t asked);
/* For a read without such a majority. */
struct miscount replies_miscount(const struct step *s, const struct replies *all, const struct raft_members *members,
                                 uint64_t asked);

/* Reports T21 for a node that has confirmed the read itself. */
void miscount_report(struct step *s, const struct miscount *wrong, const struct raft_letter *asked, bool is_stale);
/* Adds the two ends of the reply to a break's reasons. Accepts NULL, and a miscount without a reply. */
void miscount_reasons(const struct step *s, const struct miscount *wrong, struct raft_break *b);

#endif
