/* What each node was while the run went on: leader of which term, how much committed. */
#ifndef DRD_MOMENT_ROLES_H
#define DRD_MOMENT_ROLES_H

#include "raft/read.h"

/* From a moment on, until the next one of the same node. */
struct role {
    uint64_t time; /* of the latest fact so far */
    uint64_t term, commit;
    uint32_t node; /* of the model that was watched */
    uint8_t role;  /* index of role_names */
};

struct roles {
    struct role *item; /* as they came */
    size_t count;
    uint64_t time;
    struct role_node *node;
    size_t nodes;
};

extern const char *const role_names[4];

struct raft_observer roles_observer(struct roles *r);
/* What the node of that name was when all up to `time` had happened. NULL: it had not spoken. */
const struct role *roles_find(const struct roles *r, const char *node, uint64_t time);
void roles_fini(struct roles *r);

#endif
