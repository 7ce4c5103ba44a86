/* Three nodes that report a short life by marks. The variable CHANGE names one thing that they do differently. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drd/drd.h>

#define NODES 3
#define ENTRIES 3
#define ROUND_US 50000

static bool is_changed(const char *name)
{
    const char *change = getenv("CHANGE");
    return change && strcmp(change, name) == 0;
}

static void report(uint64_t node, int kind, uint64_t a, uint64_t b, uint64_t c)
{
    drd_mark(drd_mark_of(node, kind), a, b, c, NULL, 0);
}

/* Marks get the time at which the process last read the clock. */
static void time_pass(unsigned us)
{
    struct timespec now;
    if (getenv("NO_CLOCK"))
        return;
    usleep(us);
    clock_gettime(CLOCK_MONOTONIC, &now);
}

static void elect(uint64_t leader)
{
    report(leader, DRD_MARK_TERM, 2, 0, 0);
    report(leader, DRD_MARK_ROLE, 2, DRD_CANDIDATE, 0);
    for (uint64_t node = 1; node <= NODES; node++) {
        report(node, DRD_MARK_TERM, 2, 0, 0);
        report(node, DRD_MARK_VOTE, 2, leader, 0);
    }
    report(leader, DRD_MARK_ROLE, 2, DRD_LEADER, 0);
}

static void replicate(uint64_t index)
{
    const uint64_t nodes = index == ENTRIES && is_changed("entry") ? NODES - 1 : NODES;
    for (uint64_t node = 1; node <= nodes; node++)
        report(node, DRD_MARK_APPEND, index, 2, index);
    for (uint64_t i = 0; i < nodes; i++) {
        const uint64_t node = i && is_changed("order") ? NODES + 1 - i : 1 + i;
        const bool is_last = node == NODES && index == ENTRIES;
        if (is_last && is_changed("term"))
            report(node, DRD_MARK_TERM, 3, 0, 0);
        report(node, DRD_MARK_COMMIT, index, 0, 0);
        if (is_last && is_changed("crash"))
            exit(3);
        if (!is_last || !is_changed("apply"))
            report(node, DRD_MARK_APPLY, index, 2, index);
    }
}

int main(void)
{
    for (uint64_t node = 1; node <= NODES; node++) {
        report(node, DRD_MARK_NODE, node, 0, 0);
        report(node, DRD_MARK_TERM, 1, 0, 0);
    }
    time_pass(ROUND_US);
    elect(is_changed("leader") ? 2 : 1);
    for (uint64_t index = 1; index <= ENTRIES; index++) {
        time_pass(is_changed("slow") ? 2 * ROUND_US : ROUND_US);
        replicate(index);
        if (is_changed("exit"))
            return 3;
    }
    time_pass(ROUND_US);
    if (!is_changed("snapshot"))
        report(2, DRD_MARK_SNAPSHOT, 2, 2, 2);
    time_pass(ROUND_US);
    return 0;
}
