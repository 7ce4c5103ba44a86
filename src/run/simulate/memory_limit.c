/* A process reaches the limit if it has allocated more, and has written to at least half as much.
 *
 * The first condition makes the end deterministic: a growing process ends at one of its allocations, which the shim
 * reports. The second one spares memory that is writable but unused, such as thread stacks and a JVM's initial heap.
 * Address space that Go and the JVM reserve is not writable, so it never counts. */
#include "simulate/memory_limit.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>
#include <uv.h>

#include "simulate/machine.h"
#include "simulate/process.h"
#include "util/file.h"
#include "util/text.h"

#define REPORT_EVERY (4u << 20) /* bytes that a process allocates */
#define TOUCHED_PER_NS 32       /* bytes; no thread uses fresh memory faster */
#define PAUSE_LEAST 500000      /* ns */
/* A process that allocates this many times the limit uses writable memory as address space, as sanitizers do. It may
 * write to the whole limit. */
#define SPARSE_FACTOR 16

struct memory_use {
    uint64_t allocated, touched;
};

static uint64_t memory_of_machine(void)
{
    const uint64_t total = uv_get_total_memory(), constrained = uv_get_constrained_memory();
    return constrained && constrained < total ? constrained : total;
}

void memory_limit_begin(struct machine *m)
{
    const struct plan_step *planned = plan_find(m->options.plan, PLAN_MEMORY);
    const uint64_t real = planned ? 0 : memory_of_machine();
    m->memory.is_planned = planned != NULL;
    m->memory.most = planned ? (uint64_t)planned->value : real ? real / 4 * 3 : UINT64_MAX;
    m->box->report_every = REPORT_EVERY;
}

/* Private memory only. The result is zero if the process is gone. */
static struct memory_use use_read(pid_t pid)
{
    char path[40];
    char text[256];
    uint64_t resident = 0, shared = 0, data = 0;
    snprintf(path, sizeof path, "/proc/%d/statm", (int)pid);
    file_head_read(path, text, sizeof text);
    const int fields = sscanf(text, "%*u %" SCNu64 " %" SCNu64 " %*u %*u %" SCNu64, &resident, &shared, &data);

    const uint64_t page = fields == 3 ? (uint64_t)getpagesize() : 0;
    return (struct memory_use){data * page, (resident - shared) * page};
}

/* The message has no measured size, so it is the same in every run. */
static void limit_reach(struct machine *m, const char *who, uint32_t process, uint64_t allocated)
{
    char most[TEXT_MAX];
    if (m->failure.exit_code)
        return;
    m->memory.is_reached = true;
    m->memory.process = process;
    m->memory.allocated = allocated;
    text_size(m->memory.most, most, sizeof most);
    if (m->memory.is_planned)
        error_set(&m->failure, DRD_EXIT_DIFFERS, "%s exceeded the memory limit of %s", who, most);
    else
        error_set(&m->failure, DRD_EXIT_CANNOT,
                  "%s used more than %s, which is most of this machine's memory; `memory SIZE` in a plan sets another "
                  "limit",
                  who, most);
}

bool memory_limit_allows(struct machine *m, const struct task *t, bool has_allocated)
{
    struct process *p = t->process;
    const bool is_due = p->suspicion.look_at && uv_hrtime() >= p->suspicion.look_at;
    if (!has_allocated && !is_due)
        return true;

    const uint64_t most = m->memory.most, now = uv_hrtime();
    const struct memory_use use = use_read(p->real);
    const bool needs_all = !m->memory.is_planned || use.allocated / SPARSE_FACTOR > most;
    if (has_allocated) /* Leases affect the run, so only a check at a fixed event may decide this. */
        p->suspicion.is_close = use.allocated > most && !needs_all;
    p->suspicion.look_at = 0;
    if (use.allocated <= most)
        return true;

    const uint64_t needed = needs_all ? most : most / 2;
    if (use.touched < needed) {
        p->suspicion.look_at = now + (needed - use.touched) / TOUCHED_PER_NS;
        return true;
    }

    char who[128];
    process_called(m, p, who, sizeof who);
    limit_reach(m, who, task_mail(m, t)->stream, use.allocated);
    return false;
}

long memory_limit_pause(const struct process *p, long longest)
{
    if (!p->suspicion.look_at)
        return longest;
    const uint64_t now = uv_hrtime();
    const uint64_t pause = p->suspicion.look_at > now + PAUSE_LEAST ? p->suspicion.look_at - now : PAUSE_LEAST;
    return pause < (uint64_t)longest ? (long)pause : longest;
}

void memory_limit_check_files(struct machine *m)
{
    if (m->memory.files <= m->memory.most || !m->asking || m->follow)
        return;
    char writer[128], who[192];
    process_called(m, m->asking->process, writer, sizeof writer);
    snprintf(who, sizeof who, "the simulated files, last written by %s,", writer);
    limit_reach(m, who, 0, m->memory.files);
}
