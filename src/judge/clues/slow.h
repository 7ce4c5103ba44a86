/* The request that took far longer than its kind, and what its server did meanwhile. See docs/no-leader.md. */
#ifndef DRD_CLUES_SLOW_H
#define DRD_CLUES_SLOW_H

#include "clues/clues.h"
#include "incident/work.h"
#include "protocol/latency.h"
#include "verdict/conclusion.h"

/* Fills the section CLUE_SLOW. It reads the run again only if a request was slow. */
void slow_explain(struct conclusion *c, const struct conclusion_run *run, struct clues *out);

/* ---- What the files slow*.c share ---- */

struct slow_request {
    struct conclusion *conclusion;
    const struct conclusion_run *run;
    const struct latency_kind *kind;
    struct latency_request request; /* It ends with its server, and at the failure. */
    uint64_t duration;
    const struct store_process *server;
    const struct progress_cluster *cluster; /* of the server; NULL: DRD knows none, or several */
    const struct work_period *work;
};

/* slow_meanwhile.c. Adds what the server and its peers did. Returns whether that lasted for half of the request. */
bool slow_add_work(const struct slow_request *s, struct reasons *out);
/* Adds an unusual request of another client. Returns whether both requests ended together. */
bool slow_add_other_request(const struct slow_request *s, struct reasons *out);
void slow_add_log_lines(const struct slow_request *s, struct reasons *out);

/* slow_raft.c */
const struct progress_cluster *slow_cluster_of(const struct conclusion *c, uint32_t process);
bool slow_waits_for_raft(const struct slow_request *s);                /* for an election or a commit */
void slow_add_raft(const struct slow_request *s, struct reasons *out); /* reads the run again */

#endif
