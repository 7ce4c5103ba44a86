/* `drd fault` in the simulated world: the same words at the same socket, whose other end is the machine itself. */
#include "simulate/machine.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "simulate/damage.h"
#include "simulate/disk.h"
#include "simulate/encounter.h"
#include "simulate/fault.h"
#include "simulate/model_recovery.h"
#include "simulate/process.h"
#include "simulate/socket.h"
#include "simulate/start.h"
#include "simulate/tree.h"
#include "store/fault.h"
#include "util/alloc.h"
#include "util/text.h"

uint32_t fault_node_find(const struct machine *m, const char *name)
{
    for (uint32_t i = 1; i < m->nodes; i++)
        if (!strcmp(m->node[i].name, name))
            return i;
    return 0;
}

uint32_t fault_node(struct machine *m, const char *name)
{
    uint32_t at = *name ? fault_node_find(m, name) : 0;
    if (at || !*name || m->nodes == MACHINE_NODES)
        return at;
    if (!m->nodes)
        m->nodes = 1; /* 0: those without a name */
    snprintf(m->node[m->nodes].name, sizeof m->node[0].name, "%s", name);
    return m->nodes++;
}

bool fault_is_cut(const struct machine *m, uint32_t a, uint32_t b)
{
    bool is_alone = m->alone[a] || m->alone[b];
    const bool is_cut = a && b && a != b && (m->cut[a][b] || (is_alone && !m->together[a][b]));
    if (is_cut)
        encounter_cut(m, a, b);
    return is_cut;
}

/* Does what a sends not come to b? */
bool fault_is_held(const struct machine *m, uint32_t a, uint32_t b)
{
    const bool is_held = a && b && m->held[a][b];
    if (is_held)
        encounter_cut(m, a, b);
    return is_held;
}

bool fault_is_paused(const struct machine *m, const struct process *p)
{
    return p->rests || p->stopped || (p->node && m->node[p->node].paused);
}

static void cuts_set(struct machine *m, const uint32_t *node, int count, bool on)
{
    if (!count) {
        memset(m->cut, 0, sizeof m->cut);
        memset(m->alone, 0, sizeof m->alone);
        memset(m->together, 0, sizeof m->together);
        memset(m->held, 0, sizeof m->held);
    }
    if (count == 1) {
        m->alone[node[0]] = on;
        for (uint32_t b = 0; b < MACHINE_NODES; b++)
            m->together[node[0]][b] = m->together[b][node[0]] = false;
        for (uint32_t b = 0; b < MACHINE_NODES && !on; b++)
            m->cut[node[0]][b] = m->cut[b][node[0]] = m->held[node[0]][b] = m->held[b][node[0]] = false;
    }
    for (int i = 0; i < count; i++)
        for (int j = 0; j < count; j++)
            if (i != j) {
                m->cut[node[i]][node[j]] = on;
                m->together[node[i]][node[j]] = !on;
                m->held[node[i]][node[j]] &= on;
            }
    socket_cut(m);
    sockets_let_go(m);
}

bool fault_node_runs(const struct machine *m, uint32_t node)
{
    for (const struct process *p = m->processes; p; p = p->next)
        if (p->node == node && p->state == PROCESS_ALIVE)
            return true;
    return false;
}

/* What the time of day of its processes is off by, for them to see. CLOCK_MONOTONIC is never set. */
static void clocks_tell(struct machine *m, uint32_t node)
{
    for (struct process *p = m->processes; p; p = p->next)
        if (p->node == node && p->state == PROCESS_ALIVE)
            m->box->process[p->home].realtime = m->node[node].off;
}

size_t nodes_running(const struct machine *m, const char *name[MACHINE_NODES])
{
    size_t count = 0;
    for (uint32_t i = 1; i < m->nodes; i++)
        if (fault_node_runs(m, i))
            name[count++] = m->node[i].name;
    return count;
}

static void node_kill(struct machine *m, uint32_t node)
{
    m->node[node].paused = false; /* who is started again is not stopped */
    for (struct process *p = m->processes; p; p = p->next)
        if (p->node == node && p->state == PROCESS_ALIVE)
            process_end(m, p, SIGKILL);
}

/* Power is lost: what runs there ends, and what was not made durable may be gone. */
static void node_crash(struct machine *m, uint32_t node)
{
    sockets_power_off(m, node);
    node_kill(m, node);
    tree_crash(m, node);
}

void fault_crash(struct machine *m, struct process *p)
{
    if (p->node)
        node_crash(m, p->node);
    else
        process_end(m, p, SIGKILL);
}

static void known(const struct machine *m, char *text, size_t size)
{
    *text = 0;
    for (uint32_t i = 1; i < m->nodes; i++)
        text_appendf(text, size, "%s%s", i > 1 ? ", " : "", m->node[i].name);
}

/* The numbers of the nodes that it names. False: the error says why not. */
static bool nodes_find(const struct machine *m, const struct fault *f, uint32_t node[FAULT_NODES], struct drd_error *e)
{
    const bool wants_running =
        f->kind == FAULT_KILL || f->kind == FAULT_PAUSE || f->kind == FAULT_RESUME || f->kind == FAULT_CRASH;
    const char *rest = f->names;
    char name[FAULT_NAME], names[600];
    for (int i = 0; i < f->nodes && fault_next_name(&rest, name, sizeof name); i++) {
        node[i] = fault_node_find(m, name);
        known(m, names, sizeof names);
        if (!node[i])
            return error_set(e, DRD_EXIT_FATAL, "no node %s; the nodes are %s", name, names);
        const bool is_running = fault_node_runs(m, node[i]);
        if (wants_running && !is_running)
            return error_set(e, DRD_EXIT_FATAL, "node %s is not running", name);
        const bool ends_it = f->kind == FAULT_KILL || f->kind == FAULT_CRASH;
        if (ends_it && servers_have(m, node[i]) && !servers_may_kill(m, node[i]))
            return error_set(e, DRD_EXIT_FATAL, "server %s could not be restarted; give it a DRD_NODE", name);
        if (f->kind == FAULT_DAMAGE && is_running)
            return error_set(e, DRD_EXIT_FATAL, "node %s is running; kill it before you damage its files", name);
        if (f->kind == FAULT_RESTART && is_running)
            return error_set(e, DRD_EXIT_FATAL, "node %s is running", name);
        if (f->kind == FAULT_RESTART && !m->node[node[i]].start)
            return error_set(e, DRD_EXIT_FATAL, "node %s was not started by a program of this run", name);
        if (!operator_allows(m, f, node[i], e))
            return false;
    }
    return true;
}

static void node_do(struct machine *m, const struct fault *f, uint32_t node)
{
    switch (f->kind) {
    case FAULT_KILL: node_kill(m, node); break;
    case FAULT_CRASH: node_crash(m, node); break;
    case FAULT_RESTART: process_restart(m, node); break;
    case FAULT_PAUSE: case FAULT_RESUME: m->node[node].paused = f->kind == FAULT_PAUSE; break;
    case FAULT_SKEW: m->node[node].off = f->value; clocks_tell(m, node); break;
    case FAULT_JUMP: m->node[node].off += f->value; clocks_tell(m, node); break;
    case FAULT_OPERATE: *ARRAY_ADD(m->operating.due, m->operating.dues) = *f; break;
    case FAULT_RENEW: m->node[node].operated.is_new = true; break;
    case FAULT_DISK: disk_set(m, node, f->disk, f->value); break;
    default: break;
    }
}

static void fault_do(struct machine *m, const struct fault *f, const uint32_t *node)
{
    for (int i = 0; i < f->nodes; i++)
        node_do(m, f, node[i]);
    switch (f->kind) {
    case FAULT_CUT: case FAULT_HEAL: cuts_set(m, node, f->nodes, f->kind == FAULT_CUT); break;
    case FAULT_CUT_ONE_WAY: sockets_hold(m, node[0], node[1]); break;
    case FAULT_RESET: sockets_reset(m, node[0], node[1]); break;
    case FAULT_LOSE: m->lose = (uint32_t)f->value; break;
    case FAULT_DUPLICATE: m->duplicate = (uint32_t)f->value; break;
    case FAULT_DELAY: m->network.least = (uint64_t)f->value; m->network.most = (uint64_t)f->most; break;
    case FAULT_LATE: m->network.late = (uint32_t)f->value; m->network.later = (uint64_t)f->most; break;
    default: break;
    }
}

/* The run has it in words: which, and whom or how. */
static void note(struct machine *m, const struct fault *f)
{
    char text[FAULT_TEXT], *word[2] = {text, NULL};
    if (!m->options.note)
        return;
    fault_text(f, text, sizeof text);
    word[1] = strchr(text, ' ');
    if (word[1])
        *word[1]++ = '\0';
    m->options.note(m->options.note_context, word[1] ? 2 : 1, word, machine_now(m));
}

bool fault_execute_exactly(struct machine *m, struct fault *f, struct drd_error *e)
{
    uint32_t node[FAULT_NODES];
    if (!nodes_find(m, f, node, e))
        return false;
    if (f->kind == FAULT_DAMAGE && !damage_do(m, node[0], f, e))
        return false;
    m->has_struck |= f->nodes || (m->datagrams && (f->kind == FAULT_LOSE || f->kind == FAULT_DUPLICATE));
    note(m, f);
    fault_do(m, f, node);
    recovery_note_fault(m, f, node);
    return true;
}

bool fault_execute(struct machine *m, const struct fault *f, struct drd_error *e)
{
    struct fault done = *f;
    return fault_execute_exactly(m, &done, e);
}

bool fault_can(const struct machine *m, const struct fault *f)
{
    uint32_t node[FAULT_NODES];
    return nodes_find(m, f, node, NULL);
}

bool fault_execute_words(struct machine *m, const char *words, struct drd_error *e)
{
    struct fault f;
    return fault_read(&f, words, e) && fault_execute(m, &f, e);
}

/* As faults_execute of the recorder. */
void fault_serve(struct machine *m, const char *line, char *answer, size_t size)
{
    struct drd_error e = {0};
    if (operator_question_serve(m, line, answer, size))
        return;
    if (fault_execute_words(m, line, &e))
        snprintf(answer, size, "ok\n");
    else
        snprintf(answer, size, "error %d %s\n", e.exit_code, e.message);
}
