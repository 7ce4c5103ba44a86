/* Processes in which several nodes run, as in the tests of most Raft libraries.
 *
 * Whether a process does is known when the run has been read: its nodes stated different ids, or it sent itself a
 * message. The run is then read once more, and each fact goes to the node that showed it (raft_fact.self). */
#ifndef DRD_RAFT_SHARED_H
#define DRD_RAFT_SHARED_H

#include "protocol/protocol.h"
#include "util/map.h"

struct raft_member {
    uint32_t process;
    uint32_t group;    /* as raft_fact has it */
    char protocol[16]; /* in which it stated its id */
    char id[RAFT_NODE_NAME];
    uint64_t term;      /* the highest that it spoke of as its own */
    bool is_anew;       /* it went back to an earlier one: it was started again in the process, or another test began */
    bool is_restarting; /* a mark reported its restart, and it has shown no term since */
    bool starts_empty;  /* its first term after such a restart was that of a new node */

    /* Events of its process. */
    uint64_t restarted; /* its latest restart */
    uint64_t emptied;   /* with `starts_empty`: the first restart that was empty */
};

struct raft_shared {
    struct raft_member *member; /* all that were seen, shared or not */
    size_t members;
    struct map member_index; /* for raft_shared_see; a copy has none */
    uint32_t *process;       /* in which more than one node runs */
    size_t processes;
    bool has_several_protocols; /* among all members */
    uint64_t nobodys;           /* facts of such a process that do not say whose they are: not used */
    uint32_t nobodys_process;
};

void raft_shared_see(struct raft_shared *s, const struct raft_fact *fact);
bool raft_shared_is(const struct raft_shared *s, uint32_t process);
/* Whether its nodes have ids in more than one protocol: which belong together is not known. */
bool raft_shared_mixed(const struct raft_shared *s, uint32_t process);
/* What leaves open whose facts they are, in processes that hold several nodes. NULL: nothing. */
const char *raft_shared_doubt(const struct raft_shared *s, uint32_t *process);
/* Whether the member may have been replaced by a node of the next test. */
bool raft_shared_is_doubtful(const struct raft_shared *s, const struct raft_member *m);
/* Whether both have the same processes and members, and no member has shown a term. */
bool raft_shared_is_same(const struct raft_shared *a, const struct raft_shared *b);
void raft_shared_copy(struct raft_shared *to, const struct raft_shared *from); /* for another pass */
void raft_shared_fini(struct raft_shared *s);

#endif
