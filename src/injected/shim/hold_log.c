/* Writes the log of visits (trace/visit_log.h). shim/hold_sleep.c counts them. */
#include "shim/holds.h"

#include <fcntl.h>
#include <sys/mman.h>

#include "shim/door.h"
#include "trace/visit_log.h"

#define LOG_BASE (SCHEDULE_BASE + 20 * SCHEDULE_STEP) /* after the tables of lines */
#define G_STACK_HIGH 8                                /* offset of runtime.g.stack.hi */
/* Each visit costs a trap. A line is given up when its visits times all visits reach this. So a small program's line is
 * counted 10,000 times or more, and after half a million visits a line is still counted 2,000 times. */
#define EFFORT (UINT64_C(1) << 30)
#define VISITS_CROWDED 4 /* of a line, when the log is nearly full */
#define CALLS_MOST 200000

static struct visit_log *shared;
static struct {
    const struct points_program *program;
    struct logged_visit *last; /* of this process */
    uint64_t events;           /* at that visit */
    uint32_t calls;
} state;

bool visit_log_begin(const struct points_program *program)
{
    const long fd = simulated && *schedule->visit_log ? reach_open(schedule->visit_log, O_RDWR | O_CLOEXEC, 0) : -1;
    if (fd < 0)
        return false;
    const long at = RAW(SYS_mmap, LOG_BASE, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    if (at != (long)LOG_BASE)
        return false;

    shared = (struct visit_log *)LOG_BASE;
    state = (__typeof__(state)){.program = program};
    for (const struct schedule_effect *e = program->effect; e && e < program->effect + SCHEDULE_EFFECTS; e++)
        if (e->address)
            points_watch_site(program->base + e->address, POINT_FOR_LOG);
    return true;
}

bool visit_log_wants(uint32_t visits)
{
    const bool is_crowded = shared->visits > VISIT_LOG_VISITS / 4 * 3;
    return is_crowded ? visits < VISITS_CROWDED : (uint64_t)visits * shared->visits < EFFORT;
}

static uint32_t goroutine_id(uintptr_t goroutine)
{
    uint32_t id = 0;
    if (goroutine && state.program->go_id)
        shim_copy(&id, (void *)(goroutine + state.program->go_id), sizeof id);
    return id;
}

static uint32_t stack_depth(const ucontext_t *frame, uintptr_t goroutine)
{
    uintptr_t high = frame_stack(frame);
    if (goroutine)
        shim_copy(&high, (void *)(goroutine + G_STACK_HIGH), sizeof high);
    return (uint32_t)(high - frame_stack(frame));
}

void visit_log_add(const struct point *p, const struct hold *h, bool can_leave, uint32_t *line)
{
    const bool is_go = state.program->is_go;
    if (shared->visits >= VISIT_LOG_VISITS || (!*line && shared->lines >= VISIT_LOG_LINES))
        return;
    if (!*line) {
        struct logged_line *added = &shared->line[shared->lines];
        added->process = stream.process;
        text_copy(added->place, sizeof added->place, p->place);
        *line = ++shared->lines;
    }

    /* Without Go's runtime, a thread needs a system call to wake another. */
    if (!is_go && state.last && state.events != stream.events)
        state.last->flags |= VISIT_WAKES;
    state.events = stream.events;

    const uintptr_t goroutine = is_go ? hold_goroutine(h->frame) : 0;
    const unsigned flags = (can_leave || !is_go ? VISIT_CAN_SLEEP : 0) |
                           (p->flags & POINT_TEST_LINE ? VISIT_IN_TEST : 0) |
                           (p->flags & POINT_RELEASES ? VISIT_RELEASES : 0);
    state.last = &shared->visit[shared->visits++];
    *state.last = (struct logged_visit){*line - 1, h->visit, is_go ? goroutine_id(goroutine) : self.number, flags,
                                        stack_depth(h->frame, goroutine)};
}

/* The runtime wakes a goroutine on the system stack, whose id is 0. */
static void effect_add(const ucontext_t *frame, unsigned flag)
{
    const uint32_t id = goroutine_id(hold_goroutine(frame));
    if (state.last && (!id || id == state.last->task))
        state.last->flags |= flag;
}

void visit_log_pass(const struct point *p, const ucontext_t *frame)
{
    if (p->flags & POINT_RELEASES)
        effect_add(frame, VISIT_RELEASES);
}

void visit_log_call(const struct point *p, const ucontext_t *frame)
{
    const struct points_program *program = state.program;
    for (const struct schedule_effect *e = program->effect; e < program->effect + SCHEDULE_EFFECTS; e++)
        if (program->base + e->address == p->at)
            effect_add(frame, e->flag);
    if (++state.calls > CALLS_MOST)
        point_release(p, POINT_FOR_LOG);
}
