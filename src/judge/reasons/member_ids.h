/* Says which nodes the member ids in quoted texts stand for: "79a081ac23fcb36b is n3". */
#ifndef DRD_REASONS_MEMBER_IDS_H
#define DRD_REASONS_MEMBER_IDS_H

#include "raft/model.h"
#include "reasons/reason.h"

/* Adds a reason for each of the first ids in the text. They continue the reason before them. */
void member_ids_add(struct reasons *out, const struct raft_model *m, const char *text);
/* The same after each reason that quotes a log line, an error or an entry. */
void member_ids_resolve(struct reasons *all, const struct raft_model *m);

#endif
