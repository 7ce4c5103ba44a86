/* Whether a program runs Raft, if only names say so: the fields of a guessed probe file, or those of the generic
 * reader's messages. Multi-Paxos, Viewstamped Replication, Zab and a bully election have such names too, and break
 * Raft's rules when they work correctly.
 *
 * Either of two behaviours confirms Raft:
 *
 * - A request continues a log by naming the index and the term of its last entry.
 * - Leaders get their terms by campaigns. A node begins the next term by itself, others follow it, and then it leads.
 *   The followers were seen to vote for it, or they hold the entries of its term. A campaign that got a vote counts
 *   even if it failed.
 *
 * As in Zab, a leader may begin a term, or a winner may have support before it stands. Both count against Raft.
 * A campaign proves nothing in a cluster whose new leader takes over the entries of earlier leaders, as in Paxos.
 *
 * No test asks that a rule of Raft holds, because a bug would then hide the Raft. One program runs all these clusters,
 * so a campaign in one of them counts for all. */
#ifndef DRD_RAFT_LIKENESS_H
#define DRD_RAFT_LIKENESS_H

#include "raft/read.h"

struct raft_conduct;

/* `is_guessed`: the run's probed facts come from a guessed file. `are_lines_guessed`: the same for its state lines. */
struct raft_conduct *raft_conduct_create(bool is_guessed, bool are_lines_guessed);
void raft_conduct_destroy(struct raft_conduct *all); /* accepts NULL */
void raft_conduct_see(struct raft_conduct *all, const struct raft_observation *seen);
/* Sets the likeness of each cluster of the finished model. No fact may follow. */
void raft_likeness_set(struct raft_conduct *all, struct raft_model *m);

#endif
