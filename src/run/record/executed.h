/* The programs that were executed, and their libraries, held open: a run does not replay without them. `go test`
 * deletes what it has built and tested: what is gone at the end is kept in the run, once by content (store/pack.h).
 * `make` and `apt upgrade` replace files later: what is still there is kept once for all runs (store/file_cache.h). */
#ifndef DRD_RECORD_EXECUTED_H
#define DRD_RECORD_EXECUTED_H

#include "record/spool.h"
#include "store/store.h"
#include "trace/reader.h"

#define EXECUTED_FAULTS 16

struct executed {
    int fd;
    char *path;
    char build_id[129]; /* hex; "" if it has none */
    uint64_t stamp;     /* of the file when it ran (trace/handed.h) */
    bool is_stamped;    /* the streams have that stamp */
    bool is_optional;   /* it goes into the cache if it can, and never into the run */
};

struct executed_list {
    struct executed *item;
    size_t count;
    char *fault[EXECUTED_FAULTS]; /* the text of each HANDED_FAULT */
    size_t faults;
    int socket; /* where the programs hand themselves over. -1: none */
};

bool executed_begin(struct executed_list *l, const struct spool *spool);
void executed_look(struct executed_list *l); /* takes what has come since */

/* Libraries, as the streams tell of them: in the first record, and TRACE_IMAGE. `began`: of the run, ns of
 * CLOCK_REALTIME. A search makes many simulated runs, so their files with a build-id are optional. */
void executed_start(struct executed_list *l, const struct trace_event *start, uint64_t began, bool is_simulated);
void executed_image(struct executed_list *l, const struct trace_event *image, uint64_t began, bool is_simulated);
/* What `more` holds, too: it is empty then. */
void executed_join(struct executed_list *l, struct executed_list *more);

/* A later `drd pack` will not know the secrets that the recorder has learned, so their files are noted now. */
bool executed_withhold(const struct executed_list *l, struct store *s, struct drd_error *e);
/* Within a transaction. */
bool executed_keep(struct executed_list *l, struct store *s, struct drd_error *e);
void executed_fini(struct executed_list *l);

#endif
