/* Triage's results in the user's cache (store/result_cache.h). An entry is the array of a run's results. */
#include "triage/triage.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "store/result_cache.h"

#define OF_TRIAGE "triage"
#define OF_OTHERS                                                                                                      \
    "brief" /* Other commands judge without aliases, or with shortcuts, so only drd ls uses this result. */

/* The entry has a checksum, and this very build has written it. */
static size_t results_get(const struct result_key *key, const char *question, struct triage_result *out, size_t room)
{
    struct buffer entry;
    if (!result_cache_get(key, question, &entry))
        return 0;
    const size_t count = MIN(entry.length / sizeof *out, room);
    memcpy(out, entry.data, count * sizeof *out);
    free(entry.data);
    return count;
}

size_t triage_cache_get(const char *cache, struct store *run, struct triage_result out[TRIAGE_FAILURES])
{
    const struct result_key key = result_key_of(cache, run);
    return results_get(&key, OF_TRIAGE, out, TRIAGE_FAILURES);
}

bool triage_cache_get_brief(const char *cache, struct store *run, struct triage_result *out)
{
    const struct result_key key = result_key_of(cache, run);
    return results_get(&key, OF_TRIAGE, out, 1) || results_get(&key, OF_OTHERS, out, 1);
}

void triage_cache_put(const char *cache, struct store *run, struct basis basis, const struct triage_result *result,
                      size_t count)
{
    const struct result_key key = result_key_of(cache, run);
    if (*result->word)
        result_cache_put(&key, OF_TRIAGE, basis, result, count * sizeof *result);
}

void triage_cache_put_listed(struct store *run, struct basis basis, const struct triage_result *result)
{
    const struct result_key key = result_key_of(result_cache_directory(), run);
    if (*result->word)
        result_cache_put(&key, OF_OTHERS, basis, result, sizeof *result);
}

/* The worker's inputs are gone with it. The entry only repeats what the search has printed. */
void triage_cache_put_brief(const char *path, const struct triage_result *result)
{
    assert(*result->fingerprint);
    struct store *run = result->is_complete ? store_open(path, STORE_READ, &(struct drd_error){}) : NULL;
    if (run)
        triage_cache_put_listed(run, basis_now(), result);
    store_close(run);
}
