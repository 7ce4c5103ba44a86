#include "simulate/settings.h"

#include "simulate/machine.h"
#include "simulate/spin.h"

#define SKEW_DOUBLINGS 7 /* of a second */

static void random_begins(struct machine *m, void *what)
{
    m->random = what;
    for (struct process *p = m->processes; p; p = p->next)
        chance_init(&p->numbers, (uint64_t)m->random->value, p->numbers.state);
}

/* A resumed recording has the loader of its own release, which may still ask for these corrections. */
static void retired_fields_set(struct mailbox *box)
{
    box->decodes_counter = box->notes_java_locks = box->paces_work = box->keeps_faults = 1;
    box->spares_workload = box->stamps_waits = box->counts_calls = box->reads_java_applies = 1;
}

void settings_begin(struct machine *m)
{
    const struct plan *plan = m->options.plan;
    const struct plan_step *start = plan_find(plan, PLAN_START);
    const struct plan_step *limit = plan_find(plan, PLAN_LIMIT);
    if (start && !m->options.follow) /* A resumed recording has its own time of day. */
        m->box->epoch += (uint64_t)start->value;
    m->limit = limit ? (uint64_t)limit->value : 0;
    m->has_inside = !m->options.follow && plan_has_inside(plan);
    m->inside_events = plan_find(plan, PLAN_EVENTS) ? (uint64_t)plan_find(plan, PLAN_EVENTS)->value : 0;
    m->has_timed_loops = plan_find(plan, PLAN_LOOPS) != NULL;
    m->box->times_counter = plan_find(plan, PLAN_COUNTER) != NULL;
    retired_fields_set(m->box);
    m->box->polls_briefly = plan_find(plan, PLAN_POLLS) != NULL;
    m->box->polls_gap = m->box->polls_briefly ? SPIN_POLLS_GAP : 0;
    m->workload.is_awaited = plan_find(plan, PLAN_WORKLOAD) != NULL;
    m->orders_turns = plan_find(plan, PLAN_TURNS) != NULL;
    m->times_jvm = plan_find(plan, PLAN_JVM) != NULL;
    m->shows_built = plan_find(plan, PLAN_BUILT) != NULL;

    m->schedule = plan_find(plan, PLAN_SCHEDULE);
    if (m->schedule)
        chance_seeded(&m->turns, (uint64_t)m->schedule->value, STREAM_TURNS);
    m->files = plan_find(plan, PLAN_FILES);
    if (m->files)
        chance_seeded(&m->file_times, (uint64_t)m->files->value, STREAM_FILE_TIMES);

    for (size_t i = 0; plan && i < plan->count; i++) {
        struct plan_step *s = &plan->step[i];
        if (s->kind == PLAN_RANDOM && s->at)
            machine_due(m, m->beginning + s->at, random_begins, s);
        else if (s->kind == PLAN_RANDOM)
            m->random = s;
    }
}

void settings_skew(struct machine *m, uint32_t node)
{
    const struct plan_step *skews = plan_find(m->options.plan, PLAN_SKEWS);
    if (!skews || node <= m->servers.nodes || m->node[node].off)
        return;

    const uint64_t luck = schedule_draw((uint64_t)skews->value, node - m->servers.nodes, 0);
    const uint64_t least = SECOND << (luck >> 1 & 0xff) % SKEW_DOUBLINGS;
    const int64_t size = (int64_t)(least + (luck >> 16) % least);
    m->node[node].off = luck & 1 ? size : -size;
}

bool settings_is_overdue(struct machine *m, struct drd_error *e)
{
    const bool command_runs = m->root && m->root->state == PROCESS_ALIVE;
    if (!m->limit || !command_runs || machine_now(m) - m->beginning < m->limit)
        return false;

    m->is_overdue = true; /* The message is part of a fingerprint: do not reword it. */
    error_set(e, DRD_EXIT_TIMEOUT, "the command was still running after %.9g s of simulated time",
              (double)m->limit / (double)SECOND);
    return true;
}
