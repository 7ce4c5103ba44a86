#include "replay/silence.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "replay/allowance.h"
#include "util/file.h"
#include "util/monotonic.h"
#include "util/units.h"

/* Most silences are shorter, and a script may have thousands of processes to ask. */
#define BRIEF (200 * MILLISECOND)

static bool thread_can_run(const char *stat_path)
{
    char text[128];
    file_head_read(stat_path, text, sizeof text);
    const char *name_end = strrchr(text, ')');
    return name_end && !strncmp(name_end, ") R", 3);
}

static bool process_can_run(pid_t pid)
{
    char pattern[64];
    glob_t threads = {0};
    bool can_run = false;
    snprintf(pattern, sizeof pattern, "/proc/%d/task/*/stat", pid);
    const size_t count = glob(pattern, GLOB_NOSORT, NULL, &threads) ? 0 : threads.gl_pathc;
    for (size_t i = 0; i < count && !can_run; i++)
        can_run = thread_can_run(threads.gl_pathv[i]);
    globfree(&threads);
    return can_run;
}

static uint64_t used_by_all(const pid_t *pid, size_t pids)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < pids; i++)
        sum += allowance_used_by(pid[i]);
    return sum;
}

bool silence_is_hang(struct silence *s, uint64_t events, uint64_t patience, const pid_t *pid, size_t pids)
{
    const uint64_t now = monotonic_ns();
    if (!s->since || events != s->events)
        *s = (struct silence){.events = events, .since = now};
    if (!s->processor && now - s->since > BRIEF)
        s->processor = used_by_all(pid, pids);
    if (now - s->since <= patience)
        return false;
    if (used_by_all(pid, pids) + BRIEF >= s->processor + patience)
        return true;

    for (size_t i = 0; i < pids; i++) {
        if (process_can_run(pid[i]))
            return false;
    }
    return true;
}
