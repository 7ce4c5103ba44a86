/* The user's cache of results: (run, question) -> bytes. A result is there and not in the run if it depends on this
 * machine or this build of DRD, or if a stranger's run must not supply it.
 *
 * A run is known by its content alone. An entry is used only by the build that wrote it, and only while its inputs stay
 * the same (util/basis.h). A cache that cannot be read or written costs time, and nothing else. */
#ifndef DRD_STORE_RESULT_CACHE_H
#define DRD_STORE_RESULT_CACHE_H

#include "store/store.h"
#include "util/basis.h"
#include "util/buffer.h"

#define RESULT_CACHE_DAYS 30       /* since an entry's last use */
#define RESULT_CACHE_ENTRIES 10000 /* in one directory */

struct result_key {
    const char *directory; /* NULL: nothing is cached */
    uint64_t subject[2];   /* a digest of what the questions are about */
};

/* "$XDG_CACHE_HOME/drd/triage" or "~/.cache/drd/triage". NULL: neither variable is set. */
const char *result_cache_directory(void);

/* Includes the probe file and the options that all commands share. Judging adds facts to a run, so a writer makes the
 * key afterwards. `directory` may be NULL. */
struct result_key result_key_of(const char *directory, struct store *run);

/* The caller frees `out->data`, which a 0 follows. The result's inputs pass to the results that are being made. */
bool result_cache_get(const struct result_key *key, const char *question, struct buffer *out);
/* Does nothing unless the basis is complete. */
void result_cache_put(const struct result_key *key, const char *question, struct basis basis, const void *data,
                      size_t length);

/* Deletes the entries that are too old at `now`, and the least recently used beyond `most`. The writer calls it. */
void result_cache_prune(const char *directory, int64_t now, size_t most);

#endif
