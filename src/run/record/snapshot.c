#include "record/snapshot.h"

#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "record/cut.h"
#include "record/repair.h"
#include "store/live.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/units.h"

#define PATIENCE (8 * SECOND) /* for a fresh cut, and for the recorder's exit */
#define FRESH_SECONDS 3
#define POLL_US 50000
#define ROOM_FACTOR 4 /* for the copy and its SQL tables; the recorder may need the same disk */

/* ---- the temporary directories ---- */

static struct place {
    char *directory;
    pid_t owner;
} *places;
static size_t place_count;

static void places_remove(void)
{
    for (size_t i = 0; i < place_count; i++) {
        if (places[i].owner == getpid())
            temporary_tree_remove(places[i].directory);
    }
}

static void janitor_run(int watched, const char *directory)
{
    char nothing;
    setsid();
    dup2(watched, 0);
    if (syscall(SYS_close_range, 1, ~0u, 0)) {
        for (int fd = 1; fd < 1024; fd++)
            close(fd);
    }
    while (read(0, &nothing, 1) > 0)
        ;
    temporary_tree_remove(directory);
}

/* `drd log | head` dies of SIGPIPE, and the copy may have gigabytes. So a process waits for the end of a pipe, and then
 * removes it. That process is a grandchild, because replays wait for any child. */
static void janitor_start(const char *directory)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC))
        return;
    const pid_t child = fork();
    if (!child) {
        close(ends[1]);
        if (!fork())
            janitor_run(ends[0], directory);
        _exit(0);
    }
    close(ends[0]);
    if (child > 0)
        waitpid(child, NULL, 0);
}

static char *directory_make(const char *base, uint64_t bytes)
{
    struct statvfs disk;
    if (statvfs(base, &disk) || (uint64_t)disk.f_bavail * disk.f_frsize < bytes)
        return NULL;
    char *directory = xasprintf("%s/drd-snapshot-XXXXXX", base);
    if (mkdtemp(directory))
        return directory;
    free(directory);
    return NULL;
}

static const char *place_make(const char *path, struct drd_error *e)
{
    char run[PATH_MAX], size[TEXT_MAX];
    struct stat st;
    const uint64_t bytes = stat(path, &st) ? 0 : (uint64_t)st.st_size * ROOM_FACTOR;
    text_copy(path, run, sizeof run);
    const char *const bases[] = {temporary_directory(), dirname(run)};
    char *directory = NULL;
    for (size_t i = 0; !directory && i < sizeof bases / sizeof *bases; i++)
        directory = directory_make(bases[i], bytes);
    if (!directory) {
        error_set(e, DRD_EXIT_FATAL,
                  "%s: being recorded, and its temporary copy needs %s; set TMPDIR to a directory with that much space",
                  path, text_size(bytes, size, sizeof size));
        return NULL;
    }

    if (!place_count)
        atexit(places_remove);
    *ARRAY_ADD(places, place_count) = (struct place){directory, getpid()};
    janitor_start(directory);
    return directory;
}

/* ---- the copy ---- */

/* The wall time of the latest cut, in ms. 0: there is none. */
static int64_t cut_time(const char *path)
{
    struct store *s = live_peek(path);
    char *text = s ? store_fact_text(s, LIVE_CUT_FACT) : NULL;
    const int64_t wall = text ? strtoll(text, NULL, 10) : 0;
    free(text);
    store_close(s);
    return wall;
}

/* A recorder under load makes a cut only on request. If it does not answer, an older cut has to do. */
static void cut_await(const char *path)
{
    const int64_t oldest = ((int64_t)time(NULL) - FRESH_SECONDS) * 1000;
    const uint64_t deadline = monotonic_ns() + PATIENCE;
    const int request = live_want(path);
    while (live_is_shared(path) && cut_time(path) < oldest && monotonic_ns() < deadline)
        usleep(POLL_US);
    if (request >= 0)
        close(request);
}

/* The recorder may have finished the run while it was copied. */
static bool copy_finish(const char *path, struct snapshot *out, struct drd_error *e)
{
    struct run_summary summary = {0};
    struct store *s = store_open(path, STORE_WRITE, e);
    bool ok = s != NULL;
    if (ok && store_is_unfinished(s)) {
        *out = (struct snapshot){.is_taken = true, .started = store_fact_time(s, "started")};
        ok = store_begin(s, e) && cut_apply(s, &out->until, e) &&
             repair_close(s, "it was still being recorded", &summary, e) &&
             finish_fact_time_at(s, LIVE_COPY_FACT, out->until, e) && finish_fact_time_at(s, "ended", out->until, e) &&
             store_commit(s, e);
    }
    store_close(s);
    return ok;
}

bool snapshot_take(const char *path, struct snapshot *out, struct drd_error *e)
{
    *out = (struct snapshot){0};
    if (live_is_copied(path) || !live_is_shared(path))
        return true;

    cut_await(path);
    if (!live_is_shared(path))
        return true;

    const char *directory = place_make(path, e);
    if (!directory)
        return false;
    char *copy = xasprintf("%s/run.drd", directory);
    const enum live_copy result = live_copy(path, copy, e);
    free(copy);
    return result == LIVE_ENDED || (result == LIVE_COPIED && copy_finish(path, out, e));
}
