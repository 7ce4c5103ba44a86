/* The clusters of a verdict, and how much of Raft was checked in them. */
#ifndef DRD_VERDICT_CHECKED_H
#define DRD_VERDICT_CHECKED_H

#include "verdict/verdict.h"

#define PARTS_COMPARED (PART_LEADERS | PART_VOTES | PART_LOGS)

/* Returns the sorted names of a cluster's nodes. The caller frees the array. */
const char **checked_cluster_names(const struct verdict *v, size_t cluster, size_t *count);
/* Tools that only wrote a node's files are in clusters without members. */
size_t checked_cluster_members(const struct verdict *v, size_t cluster);
enum verdict_status checked_cluster_status(const struct verdict *v, size_t cluster);
/* Returns the clusters that have members, the worst verdict first. The caller frees the array. */
size_t *checked_clusters_sorted(const struct verdict *v, size_t *count);
/* A probe file may lack a line, or the line may name the wrong field. */
unsigned checked_parts_unread(const struct verdict *v);

/* A node's log is seen if the node wrote or reported it. Messages only let DRD infer it. */
enum log_sight { LOG_UNKNOWN, LOG_INFERRED, LOG_SEEN };
enum log_sight checked_log_sight(const struct verdict *v, size_t node);
size_t checked_logs(const struct verdict *v, enum log_sight sight); /* counts the members */
bool checked_has_entries(const struct verdict *v);                  /* seen or inferred */
bool checked_saw_no_log(const struct verdict *v);                   /* although the run has a cluster */
bool checked_may_be_own_raft(const struct verdict *v);              /* No adapter or probe file knows it. */

#endif
