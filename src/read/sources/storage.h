/* Which process of a node read the files that an earlier process of the same node left behind. This tells a restart
 * from a new node that only has the same name. It works for any file format. Two processes without DRD_NODE
 * may be one node if the writer had ended before the reader began. */
#ifndef DRD_SOURCES_STORAGE_H
#define DRD_SOURCES_STORAGE_H

#include "store/store.h"

struct storage_link {
    uint32_t writer, reader; /* process numbers */
};

struct storage_links {
    struct storage_link *link;
    size_t count;
    /* The `reader` has read or written a file that the writer had synced. That was state, and no pid file or log of
     * messages. A redacted run has none of these. */
    struct storage_link *heir;
    size_t heirs;
    /* The `writer` has changed another process's file in place, and the `reader` has read the result. */
    struct storage_link *edit;
    size_t edits;
    bool is_known; /* false for a redacted run that does not store its links */
};

/* Takes one pass over the run. Returns false if the run is damaged. */
bool storage_links_read(struct storage_links *links, struct store *run, struct drd_error *e);
/* Stores the links of `run` in its redacted copy, whose paths cannot be compared. */
bool storage_links_copy(struct store *run, struct store *redacted, struct drd_error *e);
void storage_links_fini(struct storage_links *links);

#endif
