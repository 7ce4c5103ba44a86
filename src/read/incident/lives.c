/* Starts and ends of servers, and the signals that caused them. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "incident/collector.h"
#include "trace/numbers.h"
#include "trace/start.h"
#include "util/alloc.h"
#include "util/text.h"

const struct store_process *collector_process(const struct collector *c, uint32_t number)
{
    return number ? store_process_find(c->process, c->processes, number) : NULL;
}

struct process_state *collector_state(const struct collector *c, const struct store_process *p)
{
    return &c->state[p - c->process];
}

bool collector_is_server(const struct collector *c, const struct store_process *p)
{
    return p && p->number && (!store_process_is_helper(p) || collector_state(c, p)->life->listens);
}

bool collector_is_command(const struct collector *c, const struct store_process *p)
{
    while (p && p->same_pid && p->parent && p->parent < p->number)
        p = collector_process(c, p->parent);
    return p && p->number && !p->parent;
}

/* These signals end a process at its last event. */
static bool is_own_signal(int status)
{
    return trace_is_crash(status) || status == SIGPIPE;
}

bool collector_has_died(const struct collector *c, const struct store_process *p)
{
    const struct process_state *state = collector_state(c, p);
    const bool is_killed = state->status != -1 && WIFSIGNALED(state->status);
    const bool may_be_asked = state->life->signal.number || c->unaddressed_count || c->stops_early;
    return is_own_signal(state->status) || (is_killed && p->has_ended_early && !may_be_asked);
}

/* The `end` of a process that was killed while it waited is the time of its last event, so `end` alone proves nothing.
 */
bool collector_is_gone(const struct collector *c, const struct store_process *p, uint64_t time)
{
    const struct process_state *state = collector_state(c, p);
    const struct life *life = state->life;
    if (state->has_exited || life->is_faulted || life->is_replaced || life->signal.number == SIGKILL)
        return true;
    return p->end && p->end <= time && (life->signal.number || is_own_signal(state->status));
}

/* A holder that the test killed afterwards is still the best answer. */
const struct store_process *collector_holder(const struct collector *c, const struct store_process *p,
                                             int64_t descriptor, enum flow_holding what)
{
    const struct store_process *killed = NULL;
    for (const struct store_process *q = c->process; q < c->process + c->processes; q++) {
        if (q == p || !flow_holds(c->flow, q->number, what, p->number, descriptor))
            continue;
        if (!collector_is_gone(c, q, c->event ? c->event->time : INCIDENT_NEVER))
            return q;
        if (!c->event && !collector_state(c, q)->life->is_replaced)
            killed = q;
    }
    return killed;
}

/* A node's program can replace itself, or put itself in the background and exit with status 0. */
static bool takes_over(const struct store_process *main, const struct store_process *p)
{
    if (p->same_pid && p->parent == main->number)
        return true;
    return main->status == 0 && main->end && (!p->end || p->end > main->end + CLOCK_SLACK);
}

void lives_init(struct collector *c)
{
    struct map by_name = {0};
    c->state = xcalloc(c->processes + 1, sizeof *c->state);
    c->life = xcalloc(c->processes + 1, sizeof *c->life);
    for (size_t i = 0; i < c->processes; i++) {
        const struct store_process *p = &c->process[i];
        const uint64_t key = map_pair_key(map_text_key(p->node), p->number ? p->incarnation : UINT64_MAX);
        struct life *life = map_get(&by_name, key);
        if (!life) {
            life = &c->life[c->lives++];
            *life = (struct life){.first = p, .main = p};
            map_put(&by_name, key, life);
        } else if (takes_over(life->main, p)) {
            life->main = p;
        }
        c->state[i] = (struct process_state){.life = life, .status = p->status};
        if (p->is_unwaited && p->has_ended_late) /* It ran for as long as the command did. */
            c->state[i].status = -1;
    }
    map_fini(&by_name);
}

/* A pid means something only on the host of the process that names it. */
static uint64_t pid_key(const struct store_process *p, int64_t pid)
{
    return (uint64_t)p->host << 32 | (uint32_t)pid;
}

static void add_word(void *context, const char *word)
{
    char *line = context;
    text_appendf(line, INCIDENT_TEXT, "%s%s", *line ? " " : "", *line ? word : text_base_name(word));
}

static void see_program(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    const uint64_t key = map_pair_key(INCIDENT_PROGRAM, map_text_key(p->exe));
    struct incident *i = records_fold(c, INCIDENT_PROGRAM, p, key, &at);
    char line[INCIDENT_TEXT] = "";
    if (at.time <= i->at.time + MILLISECONDS(1000))
        trace_each_word(event, "argv", add_word, line);
    if (*line)
        text_copy(line, i->text, sizeof i->text);
}

static void see_start(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    struct life *life = collector_state(c, p)->life;
    struct unpack pid;
    if (trace_map_find(event->field_bytes[0], "pid", &pid) &&
        pid.type == UNPACK_INT) /* the simulator has its own pids */
        map_put(&c->by_pid, pid_key(p, pid.value), collector_state(c, p));
    if (!p->forked && p->exe && store_process_is_helper(p))
        see_program(c, p, event);
    if (life->has_started)
        return;
    life->has_started = true;
    if (store_process_is_helper(p))
        return;

    for (struct life *earlier = c->life; p->incarnation > 1 && earlier < life; earlier++)
        earlier->is_replaced |= !strcmp(earlier->first->node, p->node);
    const struct flow_at at = flow_at(event);
    struct incident *i = records_add(c, INCIDENT_START, life->main, &at);
    i->shape = p->incarnation > 1;
    if (p->incarnation > 1 && files_see_restart(c, life))
        i->data = INCIDENT_DATA_REMOVED;
    faults_see_restart(c, event->time);
    teardown_cancel(c);
}

static bool asks_to_end(int64_t signal)
{
    return signal == SIGKILL || signal == SIGTERM || signal == SIGINT || signal == SIGQUIT || signal == SIGABRT;
}

static void see_pause(struct collector *c, const struct life *life, const struct sent_signal *signal)
{
    const uint64_t key = records_key(c, INCIDENT_PAUSE, life->main, 0);
    if (signal->number == SIGCONT) {
        records_close(c, key, signal->at.time);
        return;
    }
    if (records_find(c, key))
        return;

    struct incident *i = records_fold(c, INCIDENT_PAUSE, life->main, key, &signal->at);
    i->other = signal->sender;
    i->signal = signal->number;
    c->disturbed = signal->at.time;
}

static void see_signal(struct collector *c, int64_t pid, const struct sent_signal *signal)
{
    const bool is_pause = signal->number == SIGSTOP || signal->number == SIGCONT;
    struct process_state *target = map_get(&c->by_pid, pid_key(signal->sender, pid < 0 ? -pid : pid));
    const bool mimics_crash = target && trace_is_crash(target->status) && WTERMSIG(target->status) == signal->number;
    if (!is_pause && !asks_to_end(signal->number) && !mimics_crash)
        return;

    if (target && signal->number == SIGSTOP)
        target->stopped = signal->at.time;
    const bool is_server = target && collector_is_server(c, target->life->main);
    if (pid <= 0 && !is_server && !is_pause && c->unaddressed_count < INCIDENTS_KEPT) {
        *ARRAY_ADD(c->unaddressed, c->unaddressed_count) = *signal;
        teardown_see_stop(c, signal->at.time);
    }
    if (!is_server || target->life == collector_state(c, signal->sender)->life)
        return;

    struct life *life = target->life;
    const bool had_ended =
        life->main->end + CLOCK_SLACK < signal->at.time && collector_is_gone(c, life->main, signal->at.time);
    if (had_ended)
        return;
    if (is_pause) {
        see_pause(c, life, signal);
        return;
    }
    teardown_see_stop(c, signal->at.time);
    c->disturbed = signal->at.time;
    if (!life->signal.number || (signal->number == SIGKILL && life->signal.number != SIGKILL))
        life->signal = *signal;
}

void lives_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    int64_t pid, number;
    int status;
    if (event->code == TRACE_START) {
        see_start(c, p, event);
        settings_see_start(c, p, event);
    } else if (event->code == TRACE_END && event->sequence + 1 >= p->events) { /* not the child of a vfork */
        collector_state(c, p)->has_exited = true;
        if (!collector_is_server(c, p))
            settings_forget(c, p);
    } else if (event->complete && event->result == 0 && trace_signals(event, &pid, &number)) {
        if (event->call == SYS_pidfd_send_signal)
            pid = flow_lookup(c->flow, p->number, event->argument[0]).pid;
        see_signal(c, pid, &(struct sent_signal){(int)number, p, flow_at(event)});
    } else if (trace_waited(event, &pid, &status)) {
        struct process_state *child = map_get(&c->by_pid, pid_key(p, pid));
        if (child && child->status == -1)
            child->status = status;
        if (child)
            child->is_reaped = true;
    }
}

static uint64_t next_start(const struct collector *c, const struct life *life)
{
    for (const struct life *later = life + 1; later < c->life + c->lives; later++) {
        if (!strcmp(later->first->node, life->first->node))
            return later->first->start;
    }
    return INCIDENT_NEVER;
}

/* A signal to a group or a pidfd does not name its target. It ended a server that died of such a signal, and whose
 * last event came before it. */
static void find_unaddressed(struct collector *c, struct life *life, int status)
{
    const uint64_t restart = next_start(c, life);
    for (size_t i = 0; i < c->unaddressed_count && !life->signal.number; i++) {
        const struct sent_signal *signal = &c->unaddressed[i];
        if (signal->sender->host != life->main->host)
            continue;
        const bool fits = status == -1 || (WIFSIGNALED(status) && WTERMSIG(status) == signal->number);
        const bool is_in_time = signal->at.time + CLOCK_SLACK >= life->main->end && signal->at.time <= restart;
        const bool is_certain = status != -1 || restart != INCIDENT_NEVER;
        if (fits && is_in_time && is_certain && collector_state(c, signal->sender)->life != life)
            life->signal = *signal;
    }
}

/* In a merged run, a signal from outside can end one host while the others go on. */
static bool was_stopped_early(const struct store_process *p, int status, uint64_t end)
{
    return p->host && status != -1 && WIFSIGNALED(status) && p->end + MILLISECONDS(2000) < end;
}

static void add_end(struct collector *c, struct life *life, uint64_t end)
{
    const struct store_process *p = life->main;
    const int status = collector_state(c, p)->status;
    if (!p->end || life->is_faulted)
        return;
    find_unaddressed(c, life, status);

    /* Without a signal, a process that never exited was ended by the recorder, after the command. */
    const bool has_died = collector_has_died(c, p);
    const bool is_own = collector_state(c, p)->is_reaped || (status != -1 && WIFEXITED(status)) || has_died;
    const uint64_t restart = next_start(c, life);
    const bool was_seen = life->is_replaced || collector_state(c, p)->has_exited || collector_state(c, p)->is_reaped ||
                          has_died; /* else it ended after the reading stopped */
    if (!life->signal.number && !(was_seen && (is_own || life->is_replaced)) && !was_stopped_early(p, status, end))
        return;

    const struct flow_at last = {.process = p->number, .sequence = p->events ? p->events - 1 : 0, .time = p->end};
    struct incident *i = records_add(c, INCIDENT_END, p, life->signal.number ? &life->signal.at : &last);
    if (last.time > i->at.time)
        i->last = last;
    i->status = status;
    i->signal = life->signal.number;
    i->was_told_to_stop = collector_state(c, p)->stop.number != 0;
    i->other = life->signal.sender;
    i->until = restart;
    i->shape = i->signal ? (uint64_t)i->signal << 16 : (uint64_t)status;
    records_close(c, records_key(c, INCIDENT_PAUSE, p, 0), i->at.time);
}

/* An unnamed process that failed before it could listen is a server if its program listened in another process. */
static bool runs_server_program(const struct collector *c, const struct map *programs, const struct store_process *p)
{
    const int status = collector_state(c, p)->status;
    return status > 0 && !p->forked && p->exe && map_get(programs, map_text_key(p->exe));
}

void lives_finish(struct collector *c, uint64_t end)
{
    struct map programs = {0};
    for (struct life *life = c->life; life < c->life + c->lives; life++) {
        if (life->accepts_others && life->main->exe && store_process_is_helper(life->main))
            map_put(&programs, map_text_key(life->main->exe), life);
    }
    for (struct life *life = c->life; life < c->life + c->lives; life++) {
        const bool talks_to_itself = store_process_is_helper(life->main) && life->accepts && !life->accepts_others;
        const bool is_server = collector_is_server(c, life->main) && !talks_to_itself;
        life->is_server = is_server || runs_server_program(c, &programs, life->main);
        if (life->has_started && life->is_server)
            add_end(c, life, end);
    }
    map_fini(&programs);

    struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_START, n)); n++) {
        const struct life *life = collector_state(c, i->process)->life;
        if (life->has_old_files && !life->reads_old_files && life->syncs_new_files)
            i->data = INCIDENT_DATA_UNREAD;
        i->shape = map_pair_key(i->shape, i->data);
    }
}
