/* Records that are computed from a replay and kept in the run, each beside an event: table `derived`. Chunks and event
 * numbers do not change. Secrets are masked in them, and a redacted run has none. */
#ifndef DRD_STORE_DERIVED_H
#define DRD_STORE_DERIVED_H

#include "store/store.h"

/* The numbers are stored. */
enum derived_kind {
    DERIVED_NONE = 0,       /* has no records: derived_replace then only sets the fact */
    DERIVED_FACT = 1,       /* a probed fact: protocol/probed.h */
    DERIVED_PLAIN_TEXT = 2, /* bytes of a connection before encryption; `position` is their offset */
    DERIVED_GENERIC = 3,    /* messages that were read by their field names: protocol/generic.h */
    DERIVED_STATE = 4,      /* a fact of a printed line: protocol/state.h */
    DERIVED_JOIN = 5,       /* the ids that two sources give a node: protocol/source_join.h */
    DERIVED_PLACE = 6,      /* where a change of a state line was made: protocol/state_places.h */
};

struct derived_record {
    uint32_t process;
    uint64_t sequence; /* It comes just before this event. */
    uint32_t channel;  /* by kind: which connection and direction, for example */
    uint64_t position;
    const uint8_t *data;
    size_t length;
};

/* Replaces all records of a kind, and sets the run's fact `key` to `value`, in one transaction. The records of a
 * process stand together, in its order. This works on a store that was opened for reading. If its file cannot be
 * written, records and fact last until the store is closed. */
bool derived_replace(struct store *s, enum derived_kind kind, const struct derived_record *record, size_t count,
                     const char *key, const char *value, struct drd_error *e);
bool derived_is_temporary(struct store *s); /* the file could not be written */

/* While the records are hidden, the run reads as it did before it had any. */
void derived_hide(struct store *s, bool is_hidden);
bool derived_is_hidden(const struct store *s);
bool derived_any(struct store *s); /* false while they are hidden */

struct derived;
struct derived *derived_open(struct store *s, enum derived_kind kind); /* NULL if the run has none */
void derived_close(struct derived *d);                                 /* accepts NULL */
/* The next record of the process, up to this event. 1: found, and valid until the next call; 0: none; -1: damaged. */
int derived_next(struct derived *d, uint32_t process, uint64_t sequence, struct derived_record *out);

#endif
