/* The log entries that a node may have been applying at an event.
 *
 * Few servers show single applies. So these are the last entries that the node learned were committed. That alone does
 * not show that it was still applying them. */
#ifndef DRD_RAFT_APPLYING_H
#define DRD_RAFT_APPLYING_H

#include "protocol/protocol.h"

#define APPLYING_ENTRIES 8

struct applying {
    uint32_t process; /* the question: this process, */
    uint64_t until;   /* up to its event with this sequence number */

    uint64_t first, last;    /* 0: not known, or the node had shown that it applied all of them */
    uint64_t sequence, time; /* of the event at which it learned of `last` */
    bool is_known;           /* The process showed a commit index, and holds only one node. */
    uint64_t database;       /* the index that its stored database has; 0: none */
    /* From `first` on. The index is 0 if the entry was not seen. */
    struct raft_entry entry[APPLYING_ENTRIES];
};

/* Answers all questions in one pass over the run. False: the run is damaged. */
bool applying_find(struct applying *question, size_t count, struct store *s, struct drd_error *e);
/* NULL: it was not seen, or is not among the first ones. */
const struct raft_entry *applying_entry(const struct applying *a, uint64_t index);

/* The same in steps: give every fact of the run to a search, and then end it. */
struct applying_search *applying_search_begin(struct applying *question, size_t count);
void applying_search_see(void *search, const struct raft_fact *fact);
void applying_search_end(struct applying_search *search);

#endif
