/* The results that DRD adds to a finished run: facts, rows, and records that stand beside an event (table `derived`).
 * Chunks and event numbers do not change. Secrets are masked in the records, and a redacted run has none. */
#ifndef DRD_STORE_DERIVED_H
#define DRD_STORE_DERIVED_H

#include "store/store.h"
#include "util/json.h"

/* The numbers are stored. */
enum derived_kind {
    DERIVED_NONE = 0,       /* a result without records */
    DERIVED_FACT = 1,       /* a probed fact: sources/probed.h */
    DERIVED_PLAIN_TEXT = 2, /* bytes of a connection before encryption; `position` is their offset */
    DERIVED_GENERIC = 3,    /* messages that were read by their field names: generic/generic.h */
    DERIVED_STATE = 4,      /* a fact of a printed line: printed/state.h */
    DERIVED_JOIN = 5,       /* the ids that two sources give a node: sources/source_join.h */
    DERIVED_PLACE = 6,      /* where a change of a state line was made: printed/state_places.h */
};

struct derived_record {
    uint32_t process;
    uint64_t sequence; /* It comes just before this event. */
    uint32_t channel;  /* by kind: which connection and direction, for example */
    uint64_t position;
    const uint8_t *data;
    size_t length;
};

/* They replace all records of their kind. The records of a process stand together, in its order. */
struct derived_records {
    enum derived_kind kind;
    const struct derived_record *record;
    size_t count;
};

struct derived_fact {
    const char *key;
    const char *value; /* NULL: the fact stays as it is */
};

struct derived_result {
    const char *name; /* for derived_aids; NULL: neither a source file nor debug information can improve the result */
    struct derived_records records[2];
    struct derived_fact fact[12];

    /* Rows of another table. `database` is "main" for the run's file, or "temp" for memory. */
    bool (*rows_write)(struct store *s, const char *database, const void *context);
    const void *context;
    const char *table, *columns; /* If given, the table is created, and its name alone finds the latest rows. */
    bool is_private;             /* The rows are for memory only. */
};

/* Writes the whole result in one transaction, also to a store that was opened for reading.
 *
 * The run's file gets the result only if DRD has lacked nothing since the store was opened (util/basis.h), and if no
 * probe file is on trial. Otherwise, or if the file cannot be written, this result and all later ones last until the
 * store is closed. */
bool derived_store(struct store *s, const struct derived_result *r, struct drd_error *e);
bool derived_fact_store(struct store *s, const char *key, const char *value);
bool derived_is_temporary(struct store *s); /* New results do not reach the file. */
/* The aids of a stored result, as basis_aids_text gave them, to be freed. replay/improve.h checks them. */
char *derived_aids(struct store *s, const char *name);

/* Begins a trial: later results stay in memory. derived_trial_accept then writes their records and facts after all. */
void derived_trial_begin(struct store *s);
bool derived_trial_accept(struct store *s); /* True: the file has got new records. */

/* A result that is one JSON value, after a `head` that may be "". */
struct derived_json {
    struct json_writer writer;
    char *text;
    size_t length;
};

struct json_writer *derived_json_begin(struct derived_json *d, const char *head);
char *derived_json_end(struct derived_json *d); /* The caller frees the text. */
/* Ends the value, and stores it as the fact `key`, which also names the result. */
void derived_json_store(struct derived_json *d, struct store *s, const char *key);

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
