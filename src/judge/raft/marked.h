/* Clusters whose messages come from marks: see fact_is_marked_message. */
#ifndef DRD_RAFT_MARKED_H
#define DRD_RAFT_MARKED_H

#include "raft/model.h"

/* Marked messages are shown, but the model takes no entries and no acknowledgements from them. */
static inline bool raft_model_uses_messages(const struct raft_model *m)
{
    for (size_t i = 0; m->messages && i < m->clusters; i++) {
        if (m->cluster[i].protocol || !m->cluster[i].stated_dialect.unchecked_messages)
            return true;
    }
    return false;
}

#endif
