#include "record/ends.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/wait.h>

#include "record/identity.h"
#include "store/process_ends.h"

/* struct pidfd_info of Linux 6.15. Older headers lack it, and older kernels refuse the request. */
struct exit_query {
    uint64_t mask;
    uint32_t ids[13];
    int32_t status;
};
#define QUERY_REQUEST _IOWR(0xff, 11, struct exit_query)
#define QUERY_EXIT (1u << 3)

/* The status of a process that somebody has reaped, such as an orphan; -1: not known. */
static int reaped_status(int pidfd)
{
    struct exit_query query = {.mask = QUERY_EXIT};
    const bool is_answered = pidfd >= 0 && !ioctl(pidfd, QUERY_REQUEST, &query) && (query.mask & QUERY_EXIT);
    return is_answered ? query.status : -1;
}

/* The shim notes the fatal signals that pass through it. */
static int noted_status(const struct spool_process *slot)
{
    const int status = __atomic_load_n(&slot->status, __ATOMIC_ACQUIRE);
    return status > 0 ? status : -1;
}

/* A zombie can be reaped at any moment, so it is asked first. */
int ends_status_find(const struct lanes *l, uint32_t process)
{
    const struct spool_process *slot = spool_slot(l->spool, process);
    int status = identity_zombie_status(identity_find(slot));
    if (status <= 0)
        status = reaped_status(l->lane[process].pidfd);
    if (status <= 0)
        status = noted_status(slot);
    return status > 0 && WIFSIGNALED(status) ? status : -1;
}

/* A process that dumps core has ended, although that may take seconds. */
static bool has_ended(const struct lanes *l, uint32_t process)
{
    const struct spool_process *slot = spool_slot(l->spool, process);
    const enum spool_state state = spool_state(l->spool, process);
    if (state != SPOOL_RUNNING)
        return state == SPOOL_ENDED || state == SPOOL_EXECED;
    if (noted_status(slot) != -1 || (process < l->count && l->lane[process].phase == LANE_DONE))
        return true;
    const pid_t pid = identity_find(slot);
    return !pid || identity_zombie_status(pid) != -1;
}

void ends_mark(struct lanes *l)
{
    if (l->had_ended || l->spool->run->simulated)
        return;
    l->had_ended = calloc(SPOOL_PROCESSES, sizeof *l->had_ended);
    for (uint32_t i = 1; l->had_ended && i < spool_count(l->spool); i++)
        l->had_ended[i] = has_ended(l, i);
}

static bool is_unwaited(const struct lanes *l, uint32_t process)
{
    return l->lane[process].is_unwaited;
}

static bool is_survivor(const struct lanes *l, uint32_t process)
{
    return !l->had_ended[process];
}

static bool list_keep(const struct lanes *l, const char *fact, bool (*is_listed)(const struct lanes *, uint32_t),
                      struct drd_error *e)
{
    char *list = NULL;
    size_t size;
    FILE *out = open_memstream(&list, &size);
    for (uint32_t i = 1; out && i < l->count; i++) {
        if (l->lane[i].row.node && is_listed(l, i))
            fprintf(out, "%" PRIu32 " ", i);
    }
    const bool is_made = out && !fclose(out);
    const bool is_kept =
        is_made ? store_fact_set(l->store, fact, list, e) : error_set(e, DRD_EXIT_CANNOT, "out of memory");
    free(list);
    return is_kept;
}

bool ends_keep(const struct lanes *l, struct drd_error *e)
{
    if (l->spool->run->simulated)
        return true;
    return list_keep(l, UNWAITED_FACT, is_unwaited, e) &&
           (!l->had_ended || list_keep(l, SURVIVORS_FACT, is_survivor, e));
}
