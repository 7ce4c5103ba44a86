/* Reasons from what a process was doing. They need no protocol. */
#ifndef DRD_REASONS_ACTIVITY_REASONS_H
#define DRD_REASONS_ACTIVITY_REASONS_H

#include "incident/activity.h"
#include "reasons/reason.h"

/* Adds the reason for any state but ACTIVITY_IDLE. It is hidden if the list has its incident already. */
void activity_add(struct reasons *out, const struct incidents *all, const struct activity *a);
/* Adds the injected fault, if there is one, that slowed or broke the node's disk at that time. */
void activity_add_disk_fault(struct reasons *out, const struct incidents *all, const char *node, uint64_t time);

/* Adds what the node was doing, then what the process that it waited for was doing, and so on. `explains` is as in
 * struct reason. False: the node was idle. */
bool activity_follow(struct reasons *out, const struct incidents *all, const char *node, struct activity_period period,
                     size_t explains);
/* Adds the programs that the test first ran between these times. */
void activity_add_suspects(struct reasons *out, const struct incidents *all, uint64_t from, uint64_t to);

#endif
