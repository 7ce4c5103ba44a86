/* See shim/inside.h. Two things are done to the program: a goroutine sleeps, or a function that sends returns at once.
 * Both have records, so a replay needs nothing of this file. */
#include "shim/inside.h"

#include <fcntl.h>

#include "shim/door.h"

#define MILLISECOND UINT64_C(1000000)
#define OWNERS 32768
#define PROBES 32
#define STRING_SIZE 16
#define G_THREAD 48                     /* offset of runtime.g.m */
#define GO_RESULT 0                     /* rax, as DWARF numbers it */
#define TIMEOUT_LEAST (5 * MILLISECOND) /* An election that comes sooner was started by the test. */
#define TIMEOUT_USUAL (100 * MILLISECOND)
#define TIMEOUT_MOST (10000 * MILLISECOND)
#define QUIET_FAULTS 4 /* long faults without an election, after which the timeout is doubled */
#define DOUBLINGS_MOST 4
#define RECENT_TIMEOUTS 8
#define LEAST_TIMEOUTS 12 /* for which a run goes on after its first fault */
#define HANG_TIMEOUTS 150 /* after inside_view.began_at */

/* Go reuses the memory of a goroutine, and INSIDE_SPAWNED then replaces its entry. */
struct owner {
    uintptr_t goroutine;
    uint8_t node, peer;
};

static struct tables {
    struct inside_sites sites;
    struct owner owner[OWNERS];
    struct node {
        char id[SCHEDULE_PLACE];
        uint64_t seen_at;
    } node[INSIDE_NODES];
    uint64_t policy[]; /* for inside_choice.c */
} *tables;

static struct inside_view view;
static struct {
    uint32_t started; /* nodes */
    uint64_t first_start;
    uint32_t quiet_faults, doublings;
    uint32_t sends; /* under INSIDE_LOSE */
} state;

/* ---- beginning ---- */

static bool sites_read(uint32_t object)
{
    char path[600];
    char *end = path + sizeof path;
    char *at = text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, INSIDE_SITES_FILE);
    text_append_int(at, end, object);
    const long fd = reach_open(path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0)
        return false;

    tables = hold_memory(SCHEDULE_BASE + SCHEDULE_STEP / 4, sizeof *tables + choice_memory());
    const bool is_read = tables && RAW(SYS_read, fd, &tables->sites, sizeof tables->sites) == sizeof tables->sites;
    RAW(SYS_close, fd);
    return is_read;
}

static void sites_watch(bool are_gates)
{
    for (const struct inside_site *s = view.sites->site; s < view.sites->site + view.sites->sites; s++)
        if ((s->role == INSIDE_GATE) == are_gates && s->role != INSIDE_LINGERS)
            points_watch_site(view.base + s->address, POINT_FOR_INSIDE);
}

/* A process with a name is a node itself, and the simulator's faults apply to it. */
bool inside_begin(const struct points_program *program)
{
    const bool is_possible = simulated && schedule->inside.is_wanted && program->leaving.stop && !stream.slot->node;
    if (!is_possible || !sites_read(program->object))
        return false;

    view = (struct inside_view){.sites = &tables->sites, .base = program->base};
    state = (__typeof__(state)){0};
    sites_watch(false);
    if (schedule->inside.has_seed)
        choice_begin(&view, tables->policy);
    return true;
}

/* ---- nodes and their goroutines ---- */

static struct owner *owner_find(uintptr_t goroutine, bool may_add)
{
    for (unsigned i = 0; goroutine && i < PROBES; i++) {
        struct owner *o = &tables->owner[((goroutine * 0x9e3779b97f4a7c15u >> 40) + i) % OWNERS];
        if (!o->goroutine && may_add)
            o->goroutine = goroutine;
        if (o->goroutine == goroutine)
            return o;
        if (!o->goroutine)
            break;
    }
    return NULL;
}

uint8_t inside_node_of(uintptr_t goroutine)
{
    const struct owner *o = owner_find(goroutine, false);
    return o ? o->node : 0;
}

static uint64_t word_at(uint64_t address)
{
    uint64_t word = 0;
    return shim_copy(&word, (void *)address, sizeof word) ? 0 : word;
}

/* Writes the id as the facts of probes have it. It is empty if a pointer on the way is nil. */
static void id_read(const struct inside_path *path, const ucontext_t *frame, char id[SCHEDULE_PLACE])
{
    uint64_t registers[MAILBOX_REGISTERS];
    registers_there(frame, registers);
    uint64_t value[2] = {registers[path->word], registers[path->second]};
    memset(id, 0, SCHEDULE_PLACE);
    for (unsigned i = 0; i < path->steps; i++) {
        const uint64_t address = value[0] + (uint64_t)(int64_t)path->offset[i];
        value[0] = 0;
        if (shim_copy(value, (void *)address, i + 1 < path->steps ? sizeof *value : path->size))
            return;
    }

    if (path->size == STRING_SIZE)
        shim_copy(id, (void *)value[0], value[1] < SCHEDULE_PLACE ? value[1] : SCHEDULE_PLACE - 1);
    else
        text_append_int(id, id + SCHEDULE_PLACE, (int64_t)(value[0] & UINT64_MAX >> (64 - 8 * path->size)));
}

static uint8_t node_find(const char *id)
{
    for (uint8_t n = 1; *id && n < INSIDE_NODES; n++)
        if (!memcmp(tables->node[n].id, id, SCHEDULE_PLACE))
            return n;
    return 0;
}

static uint16_t port_of(const char *id)
{
    unsigned port = 0;
    bool is_port = false;
    for (; *id; id++) {
        const bool is_digit = *id >= '0' && *id <= '9';
        is_port = *id == ':' || (is_port && is_digit && port <= UINT16_MAX);
        port = is_digit ? port * 10 + (unsigned)(*id - '0') : 0;
    }
    return is_port && port <= UINT16_MAX ? (uint16_t)port : 0;
}

static void clock_restart(void)
{
    view.began_at = hold_now();
    if (schedule->inside.ends_at)
        schedule->inside.ends_at = view.began_at + HANG_TIMEOUTS * view.timeout;
}

/* A node that is restarted keeps its number. In a long series of clusters, the oldest numbers are used again. */
static void node_add(const char *id, const struct hold *arrival)
{
    const uint8_t n = (uint8_t)(1 + state.started % (INSIDE_NODES - 1));
    if (!state.started++)
        state.first_start = hold_now();
    memcpy(tables->node[n].id, id, SCHEDULE_PLACE);
    schedule->inside.port[n] = port_of(id);
    view.nodes |= 1u << n;
    clock_restart();

    struct hold h = *arrival;
    h.kind = HOLD_NODE;
    h.place = id;
    h.round = 0;
    h.visit = n;
    hold_make(&h);
}

static bool node_runs(const struct inside_site *s, const struct hold *arrival)
{
    char id[SCHEDULE_PLACE];
    id_read(&s->id, arrival->frame, id);
    const uint8_t n = node_find(id);
    if (*id && !n) {
        node_add(id, arrival);
        return true;
    }

    struct owner *o = n ? owner_find(hold_goroutine(arrival->frame), true) : NULL;
    if (o && o->node != n)
        *o = (struct owner){o->goroutine, n, 0};
    tables->node[n].seen_at = hold_now();
    return false;
}

/* The runtime is on its thread's own stack here. A timer starts goroutines that have no parent. */
static void goroutine_spawned(const ucontext_t *frame)
{
    uint64_t registers[MAILBOX_REGISTERS];
    registers_there(frame, registers);
    const uintptr_t thread = word_at(hold_goroutine(frame) + G_THREAD);
    const struct owner *parent = owner_find(word_at(thread + view.sites->running), false);
    struct owner *child = owner_find(registers[GO_RESULT], parent != NULL);
    if (child)
        *child = (struct owner){child->goroutine, parent ? parent->node : 0, parent ? parent->peer : 0};
}

static void election_begins(void)
{
    state.quiet_faults = 0;
    if (view.timeout || !state.started)
        return;

    const uint64_t waited = hold_now() - state.first_start;
    view.timeout = waited < TIMEOUT_LEAST ? TIMEOUT_USUAL : waited;
    if (view.timeout < view.sites->least_timeout)
        view.timeout = view.sites->least_timeout;
    if (view.timeout > TIMEOUT_MOST)
        view.timeout = TIMEOUT_MOST;
    clock_restart();
}

/* ---- faults in force ---- */

static bool is_in_force(const struct inside_active *a)
{
    return a->until > hold_now();
}

static bool has(uint32_t set, uint8_t node)
{
    return set >> node & 1;
}

/* A message without a known peer is for all other nodes. */
static bool goes(uint32_t from, uint32_t to, uint8_t node, uint8_t peer)
{
    return has(from, node) && (peer ? has(to, peer) : !(view.nodes & ~from & ~to));
}

static bool is_dropped(const struct owner *o)
{
    for (const struct inside_active *a = schedule->inside.active; a < schedule->inside.active + INSIDE_ACTIVE; a++) {
        const struct inside_fault *f = &a->fault;
        if (!is_in_force(a) || f->kind < INSIDE_DROP)
            continue;
        const bool is_reverse = f->kind != INSIDE_MUTE && o->peer && goes(f->to, f->from, o->node, o->peer);
        if (!is_reverse && !goes(f->from, f->to, o->node, o->peer))
            continue;
        /* A strict alternation would hit the same kind of message each time. */
        if (f->kind != INSIDE_LOSE || schedule_draw(0, 0, state.sends++) % 2)
            return true;
    }
    return false;
}

static bool node_sends(const struct inside_site *s, const struct hold *arrival)
{
    struct owner *o = owner_find(hold_goroutine(arrival->frame), false);
    if (!o || !o->node)
        return false;
    if (s->id.size) {
        char id[SCHEDULE_PLACE];
        id_read(&s->id, arrival->frame, id);
        o->peer = node_find(id);
    }
    if ((s->id.size && !o->peer) || o->peer == o->node)
        return false;

    view.has_sends = true;
    tables->node[o->node].seen_at = tables->node[o->peer].seen_at = hold_now();
    if (!is_dropped(o))
        return false;

    struct hold h = *arrival;
    h.kind = HOLD_DROPPED;
    h.round = o->node;
    h.visit = o->peer;
    h.move = (struct goroutine_move){.kind = GOROUTINE_SKIPS,
                                     .enter = s->has_error ? view.base + view.sites->error_table : 0,
                                     .frame_size = s->results};
    hold_make(&h);
    return true;
}

static bool gate_reached(const struct point *p, const struct hold *arrival)
{
    const uint8_t node = inside_node_of(hold_goroutine(arrival->frame));
    uint64_t until = 0;
    bool is_any_paused = false;
    for (const struct inside_active *a = schedule->inside.active; a < schedule->inside.active + INSIDE_ACTIVE; a++) {
        if (a->fault.kind != INSIDE_PAUSE || !is_in_force(a))
            continue;
        is_any_paused = true;
        if (has(a->fault.from, node) && a->until > until)
            until = a->until;
    }
    if (!is_any_paused)
        point_release(p, POINT_FOR_INSIDE);
    if (!until)
        return false;

    struct hold h = *arrival;
    h.kind = HOLD_PAUSED;
    h.ns = until - hold_now();
    h.round = 0;
    h.visit = node;
    return sleeps_now(p, &h);
}

static bool site_reached(const struct inside_site *s, const struct point *p, const struct hold *arrival)
{
    switch (s->role) {
    case INSIDE_RUNS: return node_runs(s, arrival);
    case INSIDE_SENDS: return node_sends(s, arrival);
    case INSIDE_GATE: return gate_reached(p, arrival);
    case INSIDE_ELECTS: election_begins(); break;
    case INSIDE_LEADS:
        view.leader = inside_node_of(hold_goroutine(arrival->frame));
        view.leads_since = hold_now();
        break;
    case INSIDE_SPAWNED: goroutine_spawned(arrival->frame); break;
    case INSIDE_SOCKET:
        schedule->inside.caller = inside_node_of(hold_goroutine(arrival->frame));
        view.has_sockets |= schedule->inside.caller != 0;
        break;
    default: break;
    }
    return false;
}

bool inside_trapped(const struct point *p, const struct hold *arrival)
{
    if (!view.sites) /* The point is that of lower.c. */
        return false;
    for (const struct inside_site *s = view.sites->site; s < view.sites->site + view.sites->sites; s++)
        if (view.base + s->address == p->at && site_reached(s, p, arrival))
            return true;
    return false;
}

/* The first election may have come early. Faults that isolate a node and cause no election show that. */
static void timeout_check(const struct inside_fault *fault, uint64_t ns)
{
    const bool isolates = fault->kind != INSIDE_STALL && fault->kind != INSIDE_LOSE;
    if (!isolates || ns < 2 * view.timeout || ++state.quiet_faults <= QUIET_FAULTS || state.doublings == DOUBLINGS_MOST)
        return;
    state.quiet_faults = 0;
    state.doublings++;
    view.timeout *= 2;
}

void inside_fault_begins(const struct inside_fault *fault, uint64_t ns)
{
    struct inside_shared *shared = &schedule->inside;
    struct inside_active *earliest = shared->active;
    for (struct inside_active *a = shared->active; a < shared->active + INSIDE_ACTIVE; a++)
        if (a->until < earliest->until)
            earliest = a;
    *earliest = (struct inside_active){*fault, hold_now() + ns};
    if (!shared->faults++)
        shared->lasts_until = hold_now() + LEAST_TIMEOUTS * view.timeout;

    timeout_check(fault, ns);
    if (view.timeout)
        shared->ends_at = view.began_at + HANG_TIMEOUTS * view.timeout;
    if (fault->kind == INSIDE_PAUSE)
        sites_watch(true);
}

uint64_t inside_choose(const struct point *p, uintptr_t goroutine, uint32_t visit, struct inside_fault *fault)
{
    const uint8_t node = inside_node_of(goroutine);
    tables->node[node].seen_at = hold_now();
    if (hold_now() < schedule->inside.ready_at)
        return 0;
    if (view.began_at < schedule->inside.ready_at)
        clock_restart();

    view.recent = view.active = 0;
    for (uint8_t n = 1; n < INSIDE_NODES; n++)
        if (has(view.nodes, n) && tables->node[n].seen_at + RECENT_TIMEOUTS * view.timeout > hold_now())
            view.recent |= 1u << n;
    for (unsigned i = 0; i < INSIDE_ACTIVE; i++)
        view.active += is_in_force(&schedule->inside.active[i]);
    return choice_make(&view, p, node, visit, fault);
}
