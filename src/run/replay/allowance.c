#include "replay/allowance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "util/basis.h"
#include "util/monotonic.h"
#include "util/text.h"
#include "util/units.h"

/* A plain replay takes at most as long as its recording, and about 4 s per million events of etcd. A question may take
 * several replays. */
#define LIMIT_LEAST (60 * SECOND)
#define LIMIT_PER_LENGTH 4
#define LIMIT_PER_EVENT (20 * SECOND / 1000000)
#define CHOSEN_MOST 1e6 /* seconds */

static double users_deadline;

static struct {
    char questions[ALLOWANCE_TEXT / 2];
    uint64_t limit;
} cuts;

double allowance_deadline_set(double deadline)
{
    const double previous = users_deadline;
    users_deadline = deadline;
    return previous;
}

bool allowance_is_overdue(void)
{
    return users_deadline > 0 && monotonic_seconds() >= users_deadline;
}

uint64_t allowance_used_by(pid_t pid)
{
    clockid_t clock;
    return pid > 0 && !clock_getcpuclockid(pid, &clock) ? clock_ns(clock) : 0;
}

static uint64_t used_by_ended_children(void)
{
    struct rusage usage = {0};
    getrusage(RUSAGE_CHILDREN, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * SECOND +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1000;
}

/* 0: the variable is not set, or is invalid. */
static uint64_t chosen_limit(void)
{
    char *end;
    const double seconds = strtod(getenv(ALLOWANCE_VARIABLE) ?: "", &end);
    return !*end && seconds > 0 && seconds <= CHOSEN_MOST ? (uint64_t)(seconds * SECOND) : 0;
}

bool allowance_variable_check(struct drd_error *e)
{
    const char *text = getenv(ALLOWANCE_VARIABLE);
    if (!text || !*text || chosen_limit())
        return true;
    return error_set(e, DRD_EXIT_USAGE, ALLOWANCE_VARIABLE " expects seconds above 0 and up to %.0f, such as 600",
                     CHOSEN_MOST);
}

static uint64_t limit_of_run(const struct store_process *process, size_t processes)
{
    uint64_t length = 0;
    uint64_t events = 0;
    for (size_t i = 0; i < processes; i++) {
        if (process[i].end > process[i].start)
            length = MAX(length, process[i].end - process[i].start);
        events += process[i].events;
    }
    return (LIMIT_LEAST + LIMIT_PER_LENGTH * length + LIMIT_PER_EVENT * events) / SECOND * SECOND;
}

struct allowance allowance_begin(const char *question, const struct store_process *process, size_t processes)
{
    return (struct allowance){.question = question,
                              .limit = chosen_limit() ?: limit_of_run(process, processes),
                              .processor = allowance_used_by(getpid()),
                              .children = used_by_ended_children()};
}

static void cut_note(const struct allowance *a)
{
    if (!strstr(cuts.questions, a->question))
        text_appendf(cuts.questions, sizeof cuts.questions, "%s%s", *cuts.questions ? ", " : "", a->question);
    cuts.limit = a->limit;
    basis_lack();
}

bool allowance_is_spent(struct allowance *a, uint64_t reading)
{
    if (allowance_is_overdue()) {
        basis_lack();
        return true;
    }
    if (!a->limit)
        return false;

    /* The readings lack earlier replays. The children's time lacks the processes that drd has not waited for. */
    a->replayed += reading > a->latest ? reading - a->latest : 0;
    a->latest = reading;
    const uint64_t by_children = used_by_ended_children() - a->children + reading;
    if (allowance_used_by(getpid()) - a->processor + MAX(a->replayed, by_children) < a->limit)
        return false;
    cut_note(a);
    return true;
}

void allowance_cuts_text(char out[ALLOWANCE_TEXT])
{
    *out = '\0';
    if (*cuts.questions)
        snprintf(out, ALLOWANCE_TEXT,
                 ALLOWANCE_VARIABLE " (%g s of processor time) was reached, so DRD did not finish reading %s",
                 (double)cuts.limit / SECOND, cuts.questions);
}

void allowance_cuts_clear(void)
{
    *cuts.questions = '\0';
}
