/* The log entries that hold some names: where each came from, and what became of it. */
#ifndef DRD_RAFT_NAMED_ENTRIES_H
#define DRD_RAFT_NAMED_ENTRIES_H

#include "protocol/entry_names.h"
#include "raft/progress.h"

#define NAMED_ENTRIES_MOST 32 /* per name */

enum entry_fate { ENTRY_OPEN, ENTRY_COMMITTED, ENTRY_OVERWRITTEN };

struct named_entry {
    struct raft_entry entry;
    uint64_t names;
    size_t cluster;
    struct flow_at at;
    enum entry_fate fate;
};

struct named_entries {
    struct named_entry *item; /* in the order of their first appearance */
    size_t count;
    uint64_t common; /* These names are in more than NAMED_ENTRIES_MOST entries, so their entries are incomplete. */
};

/* Reads the run up to the time `until`, with the observers of `reading` replaced. Entries that were stored before the
 * run are left out. The caller frees `item`. False: the run is damaged. */
bool named_entries_read(struct named_entries *out, struct raft_reading reading, struct entry_names *names,
                        uint64_t until);

#endif
