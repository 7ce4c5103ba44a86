/* The origins that a run keeps, so that a question needs no replay with probes. docs/dev/trace-format.md has the table.
 */
#ifndef DRD_PROBE_ORIGINS_STORED_H
#define DRD_PROBE_ORIGINS_STORED_H

#include "probe/origins.h"
#include "util/buffer.h"

#define ORIGINS_VERSION 2 /* Raise it when the same facts get other origins, or when their encoding changes. */
#define ORIGINS_MAKER 48

/* What one replay found in one process: all origins between two events, and the lasting ones before. */
struct origins_span {
    const struct store_process *process;
    char maker[ORIGINS_MAKER]; /* the versions, and a digest of the probe files and the process */
    uint64_t from, until;
    bool has_counted_returns; /* A second replay has numbered the visits that the first could not. */
    bool is_in_file;          /* origins_stored_read has found it in the run's file. */
    struct origins origins;
};

/* Finds a span with this process and maker that covers `from` and `until`, and fills in the rest. Skips damaged ones.
 */
bool origins_stored_read(struct store *s, struct origins_span *span);
/* The span lasts until the store is closed. With `may_persist`, the run's file keeps it too, if that is writable. */
void origins_stored_write(struct store *s, const struct origins_span *span, bool may_persist);
/* The `rows_write` of the result that replaces the probed facts. */
bool origins_stored_drop(struct store *s, const char *database, const void *unused);

/* origins_encoding.c. The bytes have a checksum, which also covers the other members of the span. */
bool origins_encode(const struct origins_span *span, struct buffer *out); /* False: the span is too large. */
/* The bytes may be from a stranger. False: they are invalid, and the span has no origins. */
bool origins_decode(struct origins_span *span, const void *bytes, size_t length);

#endif
