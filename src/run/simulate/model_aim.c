/* Faults that aim at a workload's actions. A server is most vulnerable between two of its file operations, and such a
 * window may last microseconds of an action that takes seconds. So many of these faults count operations, not time. */
#include "simulate/model_draw.h"

#include <fcntl.h>

#include "simulate/fault.h"
#include "simulate/machine.h"
#include "simulate/tree.h"
#include "trace/numbers.h"
#include "util/text.h"

#define DELAY_LEAST 8000            /* ns */
#define ACTION_DOUBLINGS 14         /* of that: up to 65 ms after an action */
#define STEP_DOUBLINGS 10           /* up to 4 ms after a file operation, which outlasts a sync */
#define LOSS_FACTOR 3               /* Kills and power failures weigh this much more here. */
#define PATIENCE (50 * MILLISECOND) /* After that, a later action takes over a fault that still waits. */

static const struct {
    unsigned steps;
    unsigned doublings; /* of their number, from 1 */
} step_choice[] = {
    {FILE_STEP_WRITE | FILE_STEP_SYNC | FILE_STEP_NAME, 7},
    {FILE_STEP_SYNC | FILE_STEP_NAME, 5},
    {FILE_STEP_NAME, 3},
};

/* Every order of magnitude is about equally likely. The result is at least 1. */
static uint64_t scale_draw(struct chance *c, uint64_t least, unsigned doublings)
{
    const uint64_t most = least << chance_below(c, doublings);
    return most - chance_below(c, (most + 1) / 2);
}

static bool stops_node(enum model_kind kind)
{
    return kind == MODEL_KILL || kind == MODEL_CRASH || kind == MODEL_KILL_ALL || kind == MODEL_CRASH_ALL;
}

static bool interrupts_files(enum model_kind kind)
{
    const bool is_damage = kind == MODEL_FLIP || kind == MODEL_TRUNCATE;
    return stops_node(kind) || is_damage || kind == MODEL_FAIL || kind == MODEL_FULL;
}

bool model_aim_takes(struct machine *m)
{
    if (!m->workload.ready_at || m->aim.state != AIM_IS_IDLE || chance_below(&m->faults, 2))
        return false;
    m->aim.state = AIM_AWAITS_ACTION;
    return true;
}

void model_aim_cancel(struct machine *m)
{
    m->aim.state = AIM_IS_IDLE;
}

static void aim_fire(struct machine *m, uint64_t delay)
{
    m->aim.state = AIM_IS_IDLE;
    model_inject(m, m->aim.kind, delay, m->node[m->aim.node].name);
}

static void aim_fire_soon(struct machine *m)
{
    aim_fire(m, chance_below(&m->faults, 2) ? 1 : scale_draw(&m->faults, DELAY_LEAST, STEP_DOUBLINGS));
}

static void time_comes(struct machine *m, void *what)
{
    (void)what;
    if (m->aim.state == AIM_AWAITS_TIME && machine_now(m) >= m->aim.fires_at)
        aim_fire(m, 1);
}

/* The named node may be down, if the action restarts it. */
static uint32_t node_draw(struct machine *m, const char *named)
{
    const char *running[MACHINE_NODES];
    const size_t count = nodes_running(m, running);
    const uint32_t node = fault_node_find(m, named);
    if (node && (!count || chance_below(&m->faults, 4)))
        return node;
    return count ? fault_node_find(m, running[chance_below(&m->faults, count)]) : 0;
}

static enum model_kind aimed_kind_draw(struct machine *m)
{
    struct model model = m->model;
    for (enum model_kind kind = 0; kind < MODEL_KINDS; kind++)
        model.kind[kind].weight *= stops_node(kind) ? LOSS_FACTOR : 1;
    return model_kind_draw(m, &model);
}

/* `took` is how long the action lasted before; 0 if that is not known. */
static void aim_at(struct machine *m, const struct workload_line *line, uint64_t took)
{
    struct model_aim *aim = &m->aim;
    struct chance *c = &m->faults;
    aim->kind = aimed_kind_draw(m);
    aim->node = node_draw(m, line->node);
    aim->since = machine_now(m);
    text_copy(line->name, aim->name, sizeof aim->name);
    aim->state = AIM_AWAITS_ACTION;
    if (aim->kind == MODEL_KINDS || !aim->node)
        return;

    if (interrupts_files(aim->kind) && chance_below(c, 2)) {
        const size_t choice = chance_below(c, sizeof step_choice / sizeof *step_choice);
        aim->state = AIM_AWAITS_FILES;
        aim->steps = step_choice[choice].steps;
        aim->steps_left = scale_draw(c, 1, step_choice[choice].doublings);
    } else if (!chance_below(c, 6)) {
        aim->state = AIM_AWAITS_END;
    } else {
        const bool is_anywhere = took && !chance_below(c, 3);
        const uint64_t delay = is_anywhere ? 1 + chance_below(c, took) : scale_draw(c, DELAY_LEAST, ACTION_DOUBLINGS);
        aim->state = AIM_AWAITS_TIME;
        aim->fires_at = aim->since + delay;
        machine_due(m, aim->fires_at, time_comes, aim);
    }
}

/* If the table is full, the name replaces the action that began longest ago. */
static struct action_time *action_time_of(struct model_aim *aim, const char *name)
{
    struct action_time *oldest = aim->action;
    for (struct action_time *a = aim->action; a < aim->action + AIM_ACTIONS; a++) {
        if (text_is(a->name, name))
            return a;
        oldest = a->began < oldest->began ? a : oldest;
    }
    *oldest = (struct action_time){0};
    text_copy(name, oldest->name, sizeof oldest->name);
    return oldest;
}

void model_aim_line(struct machine *m, const struct workload_line *line)
{
    struct model_aim *aim = &m->aim;
    struct action_time *time = action_time_of(aim, line->name);
    const uint64_t now = machine_now(m);
    if (line->verb != WORKLOAD_ACTION) {
        time->took = time->began ? now - time->began : 0;
        if (aim->state == AIM_AWAITS_END && text_is(aim->name, line->name))
            aim_fire_soon(m);
        return;
    }

    time->began = now;
    const bool may_never_come = aim->state == AIM_AWAITS_END || aim->state == AIM_AWAITS_FILES;
    if (aim->state == AIM_AWAITS_ACTION || (may_never_come && now - aim->since > PATIENCE))
        aim_at(m, line, time->took);
}

static enum file_step open_step(int64_t flags)
{
    return flags & (O_CREAT | O_TRUNC) ? FILE_STEP_NAME : FILE_STEP_NONE;
}

static enum file_step write_step(const struct file *f)
{
    if (!f || f->kind != &file_regular)
        return FILE_STEP_NONE;
    return f->flags & (O_SYNC | O_DSYNC) ? FILE_STEP_WRITE | FILE_STEP_SYNC : FILE_STEP_WRITE;
}

static enum file_step file_step_of(const struct task *t)
{
    switch (t->nr) {
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2: return write_step(file_of(t, t->arg[0]));
    case SYS_io_submit:
    case SYS_fallocate: return FILE_STEP_WRITE;
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_syncfs:
    case SYS_sync: return FILE_STEP_SYNC;
    case SYS_open: return open_step(t->arg[1]);
    case SYS_openat: return open_step(t->arg[2]);
    case SYS_creat:
    case SYS_truncate:
    case SYS_ftruncate:
    case SYS_link:
    case SYS_linkat:
    case SYS_mkdir:
    case SYS_mkdirat:
    case SYS_rename:
    case SYS_renameat:
    case SYS_renameat2:
    case SYS_unlink:
    case SYS_unlinkat:
    case SYS_rmdir: return FILE_STEP_NAME;
    default: return FILE_STEP_NONE;
    }
}

enum file_step model_aim_step_of(const struct machine *m, const struct task *t)
{
    const bool counts = m->aim.state == AIM_AWAITS_FILES && t->process->node == m->aim.node;
    return counts ? file_step_of(t) & m->aim.steps : FILE_STEP_NONE;
}

void model_aim_step(struct machine *m)
{
    if (m->aim.state == AIM_AWAITS_FILES && !--m->aim.steps_left)
        aim_fire_soon(m);
}
