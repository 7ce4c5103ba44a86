#include "explore/lost_check.h"

#include <unistd.h>

#include "store/pack.h"
#include "store/refs.h"
#include "util/text.h"

static pid_t watcher;
static struct drd_error crash; /* no exit code: there was none */

void lost_check_watch(void)
{
    watcher = getpid();
    crash = (struct drd_error){0};
}

/* A copy counts as a run from elsewhere, which is right if a downloaded run chose its command. */
static bool run_keep(const char *path, struct refs_entry *entry)
{
    struct store *run = store_open(path, STORE_READ, NULL);
    struct store *copy = run && refs_new(entry, NULL) ? pack_copy(run, entry->path, NULL) : NULL;
    const bool is_kept = copy != NULL;
    store_close(copy);
    store_close(run);
    return is_kept;
}

void lost_check_see(const char *path, const struct worker_end *end)
{
    if (watcher != getpid() || crash.exit_code || end->is_stopped || !end->status)
        return;

    struct triage_result result;
    struct refs_entry entry;
    triage_result_died(&result, end);
    if (run_keep(path, &entry))
        error_set(&crash, DRD_EXIT_CANNOT, "kept the run %.250s: %.200s", entry.path, result.note);
    else
        error_set(&crash, DRD_EXIT_CANNOT, "a run could not be kept: %.200s", result.note);
}

bool lost_check_is_absent(struct drd_error *e)
{
    return !crash.exit_code || error_set(e, crash.exit_code, "%s", crash.message);
}
