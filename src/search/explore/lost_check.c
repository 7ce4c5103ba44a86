#include "explore/lost_check.h"

#include <unistd.h>

#include "store/pack.h"
#include "store/refs.h"
#include "util/text.h"

#define JUDGE_SECONDS 86400 /* The user waits for this check, and can interrupt it. */
#define LOOK_MS 1000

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

struct judgement {
    struct triage_result result;
    uint64_t length;
};

static void judge(void *path, int place, void *result)
{
    struct judgement *out = result;
    (void)place;
    triage_judge_watch(path, &(struct triage_watch){.length = &out->length}, &out->result);
}

void lost_check_judge(const char *path, struct triage_result *result, uint64_t *length)
{
    char run[PATH_MAX];
    struct drd_error e = {0};
    struct judgement out = {0};
    struct worker_end end = {0};
    text_copy(path, run, sizeof run);
    struct workers *w = watcher == getpid() ? workers_create(1, sizeof out, &e) : NULL;
    if (w && workers_start(w, 0, JUDGE_SECONDS, judge, run, &e)) {
        while (workers_running(w))
            workers_wait(w, LOOK_MS, &end);
        out = *(struct judgement *)workers_result(w, 0);
    } else {
        judge(run, 0, &out);
    }
    workers_destroy(w);

    *result = out.result;
    *length = out.length;
    if (end.status)
        triage_result_died(result, &end);
}
