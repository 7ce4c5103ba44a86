/* The clusters of a verdict, and how much of Raft was checked in them. */
#ifndef DRD_CHECKS_CHECKED_H
#define DRD_CHECKS_CHECKED_H

#include "verdict/verdict.h"

/* Returns the sorted names of a cluster's nodes. The caller frees the array. */
const char **checked_cluster_names(const struct verdict *v, size_t cluster, size_t *count);
/* Tools that only wrote a node's files are in clusters without members. */
size_t checked_cluster_members(const struct verdict *v, size_t cluster);
enum verdict_status checked_cluster_status(const struct verdict *v, size_t cluster);
/* Returns the clusters that have members, the worst verdict first. The caller frees the array. */
size_t *checked_clusters_sorted(const struct verdict *v, size_t *count);

/* All sets are bits of enum raft_sight. */
unsigned checked_node_sight(const struct verdict *v, size_t node);
unsigned checked_cluster_sight(const struct verdict *v, size_t cluster);
/* Whether the nodes' state comes from a source that the project can complete: its state lines, its marks, its probe
 * file, or a guess. */
bool checked_has_own_source(const struct verdict *v);
/* The parts of PARTS_ALL that such a source, or a shipped probe file, did not show; and the commands of a log. */
unsigned checked_parts_unread(const struct verdict *v);
/* Adds the gaps for those parts. The record must have its probe file by then. */
void checked_parts_note(struct verdict *v);
struct raft_reach checked_reach(const struct verdict *v);
/* What workers pass on of the record, without the classes of broken rules. */
struct raft_seen checked_seen(const struct verdict *v);

/* A node's log is seen if the node wrote or reported it. Messages only let DRD infer it. */
enum log_sight { LOG_UNKNOWN, LOG_INFERRED, LOG_SEEN };
enum log_sight checked_log_sight(const struct verdict *v, size_t node);
size_t checked_logs(const struct verdict *v, enum log_sight sight); /* counts the members */
bool checked_has_entries(const struct verdict *v);                  /* seen or inferred */
bool checked_saw_no_log(const struct verdict *v);                   /* although the run has a cluster */
bool checked_may_be_own_raft(const struct verdict *v);              /* No adapter or probe file knows it. */
bool checked_has_watchable_process(const struct verdict *v);        /* --watch-state has a hook for it. */
bool checked_may_be_watched(const struct verdict *v); /* likewise, and the run was made without that option */

#endif
