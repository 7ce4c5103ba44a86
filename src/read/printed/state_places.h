/* Where the changes of a state line were made: the key `at` of a printed line, or the write that a hook reported.
 * The run keeps one place for each such fact. */
#ifndef DRD_PRINTED_STATE_PLACES_H
#define DRD_PRINTED_STATE_PLACES_H

#include "flow/flow.h"
#include "printed/state_line.h"
#include "store/derived.h"
#include "util/map.h"

#define STATE_PLACES_FACT "state_places"

struct state_change {
    uint64_t shown; /* the event of the fact */
    uint64_t made;  /* the event of the line that has the stack */
    uint64_t term, index;
    uint64_t node;  /* map_text_key of the id */
    uint64_t stack; /* a key into state_changes.stacks; 0: the hook did not see the write */
    uint32_t kind;  /* enum raft_fact_kind */
    uint16_t role;
    uint16_t is_write; /* 0: the stack is that of a print */
};

/* All zeros is ready for the first fact. */
struct state_places {
    struct derived_record *record;
    size_t records;
    struct map stored; /* by process and stack: an earlier record has its text */
};

void state_places_add(struct state_places *all, const struct flow_at *at, const struct state_line *line,
                      const struct raft_fact *fact);
void state_places_fini(struct state_places *all);

/* The changes of one process, in its order. */
struct state_changes {
    struct state_change *item;
    size_t count;
    struct map stacks; /* their texts */
};

struct state_changes state_changes_load(struct store *s, uint32_t process);
void state_changes_fini(struct state_changes *all);

#endif
