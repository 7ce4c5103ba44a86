/* The content of one file, as the list of changes that a recording shows. The bytes of all changes are kept in one
 * temporary file, so memory does not grow with the amount of data. */
#ifndef DRD_CHECKOUT_FILEDATA_H
#define DRD_CHECKOUT_FILEDATA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "flow/unsynced.h"

#define FILEDATA_END ((uint64_t)INT64_MAX) /* the end of a range in a file of unknown size */

struct filedata_spill {
    int descriptor; /* negative: the bytes are not kept */
    uint64_t size;
    int error; /* errno of the first failed write */
};

struct filedata_range {
    uint64_t from, to;
};

/* When a change becomes durable: at once, or with a sync that covers the write with this number. */
struct filedata_when {
    bool is_durable;
    uint64_t number;
};

struct filedata_change {
    enum { FILEDATA_DATA, FILEDATA_ZEROS, FILEDATA_UNKNOWN, FILEDATA_RESIZE } kind;
    struct filedata_when when;
    struct filedata_range range; /* FILEDATA_RESIZE: `to` is the size */
    uint64_t spilled;            /* FILEDATA_DATA: where the bytes are */
};

/* What a list of changes adds up to. */
struct filedata_shape {
    uint64_t size;
    struct filedata_range *gap; /* ranges that the recording does not show, in no order */
    size_t gaps;
};

struct filedata {
    struct filedata_change *change;
    size_t changes;
    size_t settled; /* all changes before this one are durable */
    struct filedata_shape shape;
};

void filedata_fini(struct filedata *c);

void filedata_write(struct filedata *c, struct filedata_spill *spill, struct filedata_range range, const void *data,
                    struct filedata_when when);
void filedata_zero(struct filedata *c, struct filedata_range range, struct filedata_when when);
void filedata_forget(struct filedata *c, struct filedata_range range, struct filedata_when when);
void filedata_resize(struct filedata *c, uint64_t size, struct filedata_when when);
/* `from` may be `c` itself. */
void filedata_copy(struct filedata *c, uint64_t offset, const struct filedata *from, struct filedata_range range,
                   struct filedata_when when);
/* Fills the gaps in this range with bytes that a process read. */
void filedata_learn(struct filedata *c, struct filedata_spill *spill, struct filedata_range range, const uint8_t *data);

/* The file turns out to have been empty when the run began. */
void filedata_assume_empty(struct filedata *c);

void filedata_sync(struct filedata *c, uint64_t number, const struct unsynced_writes *unsynced); /* which may be NULL */
/* Removes the changes that are not durable. With `may_survive`, their ranges become gaps. */
void filedata_drop_unsynced(struct filedata *c, bool may_survive);

bool filedata_has_size(const struct filedata *c);
uint64_t filedata_missing(const struct filedata *c);  /* bytes in gaps, below the known size */
uint64_t filedata_unsynced(const struct filedata *c); /* bytes written and not durable */

/* Writes the content into an empty file. False: see errno. */
bool filedata_save(const struct filedata *c, const struct filedata_spill *spill, int descriptor);

#endif
