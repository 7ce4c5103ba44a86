/* What an ordinary walk notes about a run's sources, so that only the runs that need another pass pay for it. */
#ifndef DRD_SOURCES_SOURCE_HINT_H
#define DRD_SOURCES_SOURCE_HINT_H

#include <stdbool.h>

struct source_hint {
    bool has_words;          /* A message mentions terms or votes. */
    bool has_vote_call;      /* No adapter knew a gRPC method for votes. */
    bool has_other;          /* An adapter shows Raft, or marks name groups. The generic reader cannot add to those. */
    bool has_wire;           /* An adapter shows messages between processes. */
    bool has_delivery_marks; /* The JVM's agent has reported applies. */
    bool has_lines, has_marks, has_probed_state, has_probed_messages;
};

#endif
