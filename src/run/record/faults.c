#include "record/faults.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "record/identity.h"
#include "store/fault.h"
#include "trace/msgpack.h"
#include "util/monotonic.h"
#include "util/text.h"

/* ---- the recorder's own stream ---- */

static uint8_t *put_text(uint8_t *p, const char *text)
{
    size_t length = strlen(text);
    p = pack_str_header(p, (uint32_t)length);
    memcpy(p, text, length);
    return p + length;
}

static bool append(struct faults *f, const uint8_t *data, const uint8_t *end, uint64_t records, struct drd_error *e)
{
    if (!spool_append(f->lanes->spool, 0, data, (size_t)(end - data), e))
        return false;
    spool_slot(f->lanes->spool, 0)->events += records;
    return true;
}

static bool start_stream(struct faults *f, uint64_t began, struct drd_error *e)
{
    uint8_t record[256], *p = record;
    struct spool_process *slot = spool_slot(f->lanes->spool, 0);
    if (f->started)
        return true;
    slot->pid = (uint32_t)getpid();
    slot->start = f->stamp = began ? began : clock_ns(CLOCK_MONOTONIC);
    snprintf(slot->name, sizeof slot->name, "drd");
    p = pack_map_header(pack_int(pack_array_header(p, 2), TRACE_START), 5);
    p = put_text(put_text(p, "how"), "recorder");
    p = pack_int(put_text(p, "parent"), 0);
    p = pack_int(put_text(p, "pid"), began ? 1 : getpid());
    p = pack_uint(put_text(p, "monotonic"), slot->start);
    p = pack_uint(put_text(p, "realtime"), began ? began : clock_ns(CLOCK_REALTIME));
    if (!append(f, record, p, 1, e))
        return false;
    __atomic_store_n(&slot->state, SPOOL_RUNNING, __ATOMIC_RELEASE);
    f->started = true;
    return f->lanes->lane[0].phase != LANE_WAITING || lane_adopt(f->lanes, 0, e);
}

bool faults_note(struct faults *f, int count, char **word, uint64_t at, struct drd_error *e)
{
    uint8_t record[2048], *p = record;
    char names[1024] = "";
    for (int i = 1; i < count; i++)
        text_appendf(names, sizeof names, "%s%s", i > 1 ? " " : "", word[i]);
    if (!start_stream(f, at, e))
        return false;
    uint64_t time = at ? at : clock_ns(CLOCK_MONOTONIC);
    p = pack_uint(pack_int(pack_array_header(p, 2), TRACE_TIME), time - f->stamp);
    f->stamp = time;
    p = put_text(pack_int(pack_array_header(p, 4), TRACE_FAULT), word[0]);
    p = put_text(pack_int(p, -1), names);
    return append(f, record, p, 2, e);
}

/* ---- who is meant ---- */

static bool unknown_node(const struct spool *s, const char *name, struct drd_error *e)
{
    char known[300] = "";
    for (uint32_t i = 1; i < spool_node_count(s); i++)
        text_appendf(known, sizeof known, "%s%.*s", i > 1 ? ", " : "", SPOOL_NAME, s->run->node[i]);
    return error_set(e, DRD_EXIT_FATAL, "no node %.64s; %s%s", name,
                     *known ? "the nodes are " : "no process has a DRD_NODE yet", known);
}

static void set_bit(uint64_t *bits, uint32_t bit, bool on)
{
    if (on)
        __atomic_or_fetch(&bits[bit / 64], 1ull << bit % 64, __ATOMIC_RELAXED);
    else
        __atomic_and_fetch(&bits[bit / 64], ~(1ull << bit % 64), __ATOMIC_RELAXED);
}

static bool get_bit(const uint64_t *bits, uint32_t bit)
{
    return bits[bit / 64] >> bit % 64 & 1;
}

/* The drain runs behind the nodes: on a busy machine a process may be there that it has not come to. */
static bool is_unfinished(const struct faults *f, uint32_t process)
{
    const struct lanes *l = f->lanes;
    enum lane_phase phase = process < l->count ? l->lane[process].phase : LANE_WAITING;
    return (phase == LANE_ACTIVE || phase == LANE_WAITING) && spool_slot(l->spool, process)->pid;
}

bool faults_is_running(const struct faults *f, uint32_t process)
{
    return is_unfinished(f, process) && spool_state(f->lanes->spool, process) == SPOOL_RUNNING;
}

/* NULL stands for all processes. */
static bool is_of(const struct spool_process *slot, const uint64_t *nodes)
{
    return !nodes || (slot->node < SPOOL_NODES && get_bit(nodes, slot->node));
}

/* Send a signal to every living process of the nodes in `nodes`. Returns how many there were. A process that is still loading
 * its libraries needs no kick, since it has no connections. */
static unsigned for_each(const struct faults *f, const uint64_t *nodes, int signo, int value)
{
    unsigned count = 0;
    for (uint32_t i = 1; i < spool_count(f->lanes->spool); i++) {
        const struct spool_process *slot = spool_slot(f->lanes->spool, i);
        const enum spool_state state = spool_state(f->lanes->spool, i);
        const bool is_meant = state == SPOOL_RUNNING || (state == SPOOL_STARTING && value != SPOOL_KICK);
        if (is_meant && is_of(slot, nodes) && is_unfinished(f, i) && !(slot->killed & SPOOL_KILL_SENT))
            count += identity_signal(slot, signo, value);
    }
    return count;
}

/* ---- kill ---- */

static bool is_killable(enum spool_state state)
{
    return state == SPOOL_EXPECTED || state == SPOOL_STARTING || state == SPOOL_RUNNING;
}

/* All marks come before the first signal, so a node that the test restarts at once has none. A process that has ended is marked
 * too, since its last child may not have shown itself yet. */
void faults_kill(const struct faults *f, const uint64_t *nodes)
{
    const struct spool *s = f->lanes->spool;
    const uint32_t mark = nodes ? SPOOL_KILL_NODE : SPOOL_KILL_ALL;
    for (uint32_t i = 1; i < spool_count(s); i++) {
        const enum spool_state state = spool_state(s, i);
        const bool may_have_children = is_killable(state) || state == SPOOL_ENDED || state == SPOOL_EXECED;
        if (may_have_children && is_of(spool_slot(s, i), nodes))
            __atomic_or_fetch(&spool_slot(s, i)->killed, mark, __ATOMIC_SEQ_CST);
    }

    for (uint32_t i = 1; i < spool_count(s); i++) {
        struct spool_process *slot = spool_slot(s, i);
        const bool is_marked = slot->killed & mark && is_of(slot, nodes);
        if (is_marked && is_killable(spool_state(s, i)) && is_unfinished(f, i) && identity_signal(slot, SIGKILL, 0))
            __atomic_or_fetch(&slot->killed, SPOOL_KILL_SENT, __ATOMIC_SEQ_CST);
    }
}

/* This asks the kernel, since the drain may notice the end only seconds later. */
static bool is_dying(const struct faults *f, uint32_t process)
{
    const struct spool_process *slot = spool_slot(f->lanes->spool, process);
    if (!(slot->killed & SPOOL_KILL_SENT) || !is_unfinished(f, process))
        return false;

    pid_t pid;
    struct pollfd end = {.fd = identity_open(slot, &pid), .events = POLLIN};
    if (end.fd < 0)
        return pid != 0;
    const bool has_ended = poll(&end, 1, 0) == 1;
    close(end.fd);
    return !has_ended;
}

/* ---- cut and heal ---- */

static void set_pair(struct spool_run *run, uint32_t a, uint32_t b, bool on)
{
    if (a == b)
        return;
    set_bit(run->cut[a], b, on);
    set_bit(run->cut[b], a, on);
}

/* One node from all others, also from nodes that come later; but not from programs without DRD_NODE: clients go on. */
static void set_alone(struct spool_run *run, uint32_t a, bool on)
{
    for (uint32_t b = 1; b < SPOOL_NODES; b++)
        set_pair(run, a, b, on);
}

static void edit_cuts(struct spool_run *run, const uint32_t *node, int count, bool on)
{
    if (count == 0)
        for (uint32_t a = 0; a < SPOOL_NODES; a++)
            for (uint32_t i = 0; i < SPOOL_NODES / 64; i++)
                __atomic_store_n(&run->cut[a][i], 0, __ATOMIC_RELAXED);
    else if (count == 1)
        set_alone(run, node[0], on);
    for (int i = 0; i < count; i++)
        for (int j = i + 1; j < count; j++)
            set_pair(run, node[i], node[j], on);
}

static void change_cuts(struct faults *f, const uint32_t *node, int count, enum fault_kind kind, struct fault_wait *wait)
{
    struct spool_run *run = f->lanes->spool->run;
    if (kind == FAULT_CUT_ONE_WAY)
        set_bit(run->cut[node[0]], node[1], node[0] != node[1]);
    else
        edit_cuts(run, node, count, kind == FAULT_CUT);
    wait->generation = __atomic_add_fetch(&run->cut_generation, 1, __ATOMIC_RELEASE);
    memset(wait->affected, count > 1 ? 0 : 0xff, sizeof wait->affected);
    for (int i = 0; i < count; i++)
        set_bit(wait->affected, node[i], true);
    set_bit(wait->affected, 0, false);
    for_each(f, wait->affected, SIGURG, SPOOL_KICK);
}

bool faults_settled(const struct faults *f, const struct fault_wait *wait)
{
    for (uint32_t i = 1; (wait->generation || wait->gone) && i < spool_count(f->lanes->spool); i++) {
        const struct spool_process *slot = spool_slot(f->lanes->spool, i);
        if (!is_of(slot, wait->affected))
            continue;
        if (wait->gone && is_dying(f, i))
            return false;
        if (wait->gone || !faults_is_running(f, i) || slot->killed & SPOOL_KILL_SENT || f->paused[slot->node])
            continue;
        uint32_t seen = __atomic_load_n(&slot->cut_seen, __ATOMIC_ACQUIRE);
        if ((int32_t)(seen - wait->generation) < 0 && identity_find(slot))
            return false;
    }
    return true;
}

/* ---- signals ---- */

static bool all_running(const struct faults *f, const uint32_t *node, int count, char **word, struct drd_error *e)
{
    for (int i = 0; i < count; i++) {
        uint64_t one[SPOOL_NODES / 64] = {0};
        set_bit(one, node[i], true);
        if (!for_each(f, one, 0, 0))
            return error_set(e, DRD_EXIT_FATAL, "node %.64s is not running", word[i + 1]);
    }
    return true;
}

static void signal_nodes(struct faults *f, const uint32_t *node, int count, int signo, struct fault_wait *wait)
{
    for (int i = 0; i < count; i++) {
        set_bit(wait->affected, node[i], true);
        f->paused[node[i]] = signo == SIGSTOP;
    }
    wait->gone = signo == SIGKILL; /* whoever starts the node again finds its ports and locks free */
    if (wait->gone)
        faults_kill(f, wait->affected);
    else
        for_each(f, wait->affected, signo, 0);
}

static int signal_of(const char *word)
{
    return !strcmp(word, "kill") ? SIGKILL : !strcmp(word, "pause") ? SIGSTOP : !strcmp(word, "resume") ? SIGCONT : 0;
}

bool faults_execute(struct faults *f, int count, char **word, struct fault_wait *wait, struct drd_error *e)
{
    uint32_t node[SPOOL_NODES];
    int names = count - 1, signo = count ? signal_of(word[0]) : 0;
    const enum fault_kind kind = count ? fault_kind_of(word[0], strlen(word[0])) : FAULT_KINDS;
    const bool cut = kind == FAULT_CUT || kind == FAULT_CUT_ONE_WAY, heal = kind == FAULT_HEAL;
    memset(wait, 0, sizeof *wait);
    if (!cut && !heal && !signo)
        return error_set(e, DRD_EXIT_USAGE, "%s: not a fault; expected cut, cut-one-way, heal, kill, pause or resume", count ? word[0] : "nothing");
    if (kind == FAULT_CUT_ONE_WAY && names != 2)
        return error_set(e, DRD_EXIT_USAGE, "%s takes two node names", word[0]);
    if (names >= SPOOL_NODES || (!heal && !names))
        return error_set(e, DRD_EXIT_USAGE, "%s takes a node name", word[0]);
    for (int i = 0; i < names; i++)
        if (!(node[i] = spool_node(f->lanes->spool, word[i + 1])))
            return unknown_node(f->lanes->spool, word[i + 1], e);
    if ((signo && !all_running(f, node, names, word, e)) || !faults_note(f, count, word, 0, e))
        return false;
    if (signo)
        signal_nodes(f, node, names, signo, wait);
    else
        change_cuts(f, node, names, kind, wait);
    return true;
}
