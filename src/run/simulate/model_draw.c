#include "simulate/model_draw.h"

#include <errno.h>
#include <string.h>

#include "simulate/chance.h"
#include "simulate/damage.h"
#include "simulate/fault.h"
#include "simulate/machine.h"
#include "simulate/model_recovery.h"
#include "simulate/steps.h"
#include "store/fault.h"
#include "store/fault_stall.h"
#include "util/alloc.h"

#define INTERRUPTION (20 * MILLISECOND) /* Its peers have seen by then that the connections of a node are closed. */

void model_step_add(struct machine *m, uint64_t at, const struct fault *f)
{
    struct plan_step *s = xcalloc(1, sizeof *s);
    *s = (struct plan_step){.kind = PLAN_FAULT, .at = at, .fault = *f, .drawn = true};
    *ARRAY_ADD(m->drawn, m->drawns) = s;
    step_due(m, s);
}

static void heal_drawn(struct machine *m, uint64_t at)
{
    const struct fault all = fault_of(FAULT_HEAL, NULL, NULL);
    model_step_add(m, at, &all);
}

/* What happens, and what undoes it. */
struct stroke {
    struct fault fault, after;
    bool ends;
    struct fault damage;              /* follows `fault` at once, if it names a node */
    const char *other[MACHINE_NODES]; /* further nodes that get `fault` and `after` at the same times */
    size_t others;
};

static void stroke_drawn(struct machine *m, const struct stroke *s, uint64_t at, uint64_t end)
{
    model_step_add(m, at, &s->fault);
    if (s->damage.nodes)
        model_step_add(m, at + 1, &s->damage);
    if (s->ends)
        model_step_add(m, s->damage.nodes ? end + 1 : end, &s->after);

    /* Each node has its own steps, so a shrunk plan can drop some, and a node that runs again fails only its restart.
     */
    for (size_t i = 0; i < s->others; i++) {
        const struct fault fault = fault_of(s->fault.kind, s->other[i], NULL);
        const struct fault after = fault_of(s->after.kind, s->other[i], NULL);
        model_step_add(m, at, &fault);
        model_step_add(m, end, &after);
    }
}

/* Two nodes, or one and all others. Half of the time it is the only cut from now on, and half of the time its end is
 * the end of all: so a cut goes from one node to the next, which is how a cluster gets one leader after another with
 * nothing said between them. */
static struct stroke cut_draw(struct machine *m, const char *a, const char *b)
{
    const bool alone = chance_below(&m->faults, 3) > 0, all = chance_below(&m->faults, 2);
    const char *other = alone ? NULL : b;
    return (struct stroke){fault_of(FAULT_CUT, a, other),
                           all ? fault_of(FAULT_HEAL, NULL, NULL) : fault_of(FAULT_HEAL, a, other), .ends = true};
}

static struct stroke disk_stroke(const char *a, enum fault_disk disk, int64_t value)
{
    struct stroke s = {fault_of(FAULT_DISK, a, NULL), fault_of(FAULT_DISK, a, NULL), .ends = true};
    s.fault.disk = disk;
    s.fault.value = value;
    return s;
}

static struct stroke of_value(enum fault_kind kind, const char *a, int64_t value, bool ends)
{
    struct stroke s = {fault_of(kind, a, NULL), fault_of(kind, a, NULL), .ends = ends};
    s.fault.value = value;
    return s;
}

/* `patterns` has blanks between them. One that fits no file now is chosen only if all are such. */
static void pattern_draw(struct machine *m, uint32_t node, const char *patterns, struct fault *damage)
{
    struct fault tried = *damage;
    uint64_t fitting = 0;
    while (fault_next_name(&patterns, tried.file, sizeof tried.file)) {
        const bool fits = damage_has_file(m, node, &tried);
        fitting += fits;
        if (fits ? !chance_below(&m->faults, fitting) : !fitting)
            *damage = tried;
    }
}

/* A node outside the minority is only killed and restarted. */
static struct stroke damage_stroke(struct machine *m, const char *a, enum model_kind kind)
{
    struct stroke s = {fault_of(FAULT_KILL, a, NULL), fault_of(FAULT_RESTART, a, NULL), .ends = true};
    if (!damage_admits(m, fault_node(m, a)))
        return s;
    s.damage = fault_of(FAULT_DAMAGE, a, NULL);
    s.damage.truncates = kind == MODEL_TRUNCATE;
    s.damage.value = (int64_t)chance_below(&m->faults, 1000000);
    pattern_draw(m, fault_node(m, a), m->model.kind[kind].files, &s.damage);
    return s;
}

/* What happens to node a (and b). */
static struct stroke stroke_draw(struct machine *m, enum model_kind kind, const char *a, const char *b)
{
    switch (kind) {
    case MODEL_CUT: return cut_draw(m, a, b);
    case MODEL_CUT_ONE_WAY:
        return (struct stroke){fault_of(FAULT_CUT_ONE_WAY, a, b), fault_of(FAULT_HEAL, NULL, NULL), .ends = true};
    case MODEL_RESET: return (struct stroke){.fault = fault_of(FAULT_RESET, a, b)};
    case MODEL_KILL_ALL:
    case MODEL_KILL:
        return (struct stroke){fault_of(FAULT_KILL, a, NULL), fault_of(FAULT_RESTART, a, NULL), .ends = true};
    case MODEL_CRASH_ALL:
    case MODEL_CRASH:
        return (struct stroke){fault_of(FAULT_CRASH, a, NULL), fault_of(FAULT_RESTART, a, NULL), .ends = true};
    case MODEL_PAUSE:
        return (struct stroke){fault_of(FAULT_PAUSE, a, NULL), fault_of(FAULT_RESUME, a, NULL), .ends = true};
    case MODEL_SKEW:
    case MODEL_JUMP:
        return of_value(kind == MODEL_SKEW ? FAULT_SKEW : FAULT_JUMP, a,
                        ((int64_t)chance_below(&m->faults, 4001) - 2000) * (int64_t)MILLISECOND, false);
    case MODEL_SLOW:
        return disk_stroke(a, FAULT_DISK_SLOW,
                           (int64_t)(chance_below(&m->faults, 2) ? 20 : 200) * (int64_t)MILLISECOND);
    case MODEL_STALL: return disk_stroke(a, FAULT_DISK_SLOW, FAULT_STALL_DELAY);
    case MODEL_FAIL: return disk_stroke(a, FAULT_DISK_FAIL, EIO);
    case MODEL_FULL: return disk_stroke(a, FAULT_DISK_FULL, 0);
    case MODEL_FLIP:
    case MODEL_TRUNCATE: return damage_stroke(m, a, kind);
    case MODEL_LIE: return disk_stroke(a, FAULT_DISK_LIE, 0);
    default:
        return of_value(kind == MODEL_LOSE ? FAULT_LOSE : FAULT_DUPLICATE, NULL,
                        1 + (int64_t)chance_below(&m->faults, 50), true);
    }
}

/* Half to one and a half times the mean. */
static uint64_t about(struct chance *c, uint64_t mean)
{
    return mean / 2 + chance_below(c, mean + 1);
}

static bool needs_peer(enum model_kind kind)
{
    return kind == MODEL_CUT || kind == MODEL_CUT_ONE_WAY || kind == MODEL_RESET;
}

/* The running nodes, and those among them that may get a kind of fault. */
struct targets {
    const char *running[MACHINE_NODES];
    size_t runnings;
    size_t allowed[MACHINE_NODES]; /* indexes of `running` */
    size_t alloweds;
};

static bool kills(enum model_kind kind)
{
    const bool damages = kind == MODEL_FLIP || kind == MODEL_TRUNCATE;
    return damages || kind == MODEL_KILL || kind == MODEL_CRASH || kind == MODEL_KILL_ALL || kind == MODEL_CRASH_ALL;
}

/* Without a workload, the last running node of a cluster is spared. A run that has only one node is no cluster. */
static bool has_single_node(const struct machine *m)
{
    const uint32_t withdrawn = m->servers.are_named ? 0 : m->servers.nodes;
    return m->nodes == withdrawn + 2 && !workload_output_applies(&m->workload);
}

static void targets_find(const struct machine *m, enum model_kind kind, struct targets *t)
{
    t->runnings = nodes_running(m, t->running);
    t->alloweds = 0;
    const bool needs_two = needs_peer(kind) || !(workload_output_applies(&m->workload) || has_single_node(m));
    if (needs_two && t->runnings < 2)
        return;
    if (has_single_node(m) && kills(kind) && !servers_may_kill(m, m->nodes - 1))
        return;
    for (size_t i = 0; i < t->runnings; i++) {
        if (model_allows(m->options.model, kind, t->running[i]))
            t->allowed[t->alloweds++] = i;
    }
}

/* Faults of datagrams need datagrams. */
static uint32_t weight_of(const struct machine *m, const struct model *model, enum model_kind kind)
{
    const bool needs_datagrams = kind == MODEL_LOSE || kind == MODEL_DUPLICATE;
    return needs_datagrams && !m->datagrams ? 0 : model->kind[kind].weight;
}

static enum model_kind kind_draw(struct machine *m, const struct model *model)
{
    uint64_t all = 0, weight[MODEL_KINDS];
    for (enum model_kind k = 0; k < MODEL_KINDS; k++)
        all += weight[k] = weight_of(m, model, k);
    if (!all)
        return MODEL_KINDS;

    enum model_kind kind = 0;
    for (uint64_t at = chance_below(&m->faults, all); at >= weight[kind]; kind++)
        at -= weight[kind];
    return kind;
}

/* Draws among the kinds that have a target now. */
static enum model_kind possible_kind_draw(struct machine *m, const struct model *model)
{
    struct model possible = *model;
    for (enum model_kind kind = 0; kind < MODEL_KINDS; kind++) {
        struct targets t;
        targets_find(m, kind, &t);
        if (!t.alloweds)
            possible.kind[kind].weight = 0;
    }
    return kind_draw(m, &possible);
}

/* `vary` may have left only kinds without a target, such as partitions for a single node. */
enum model_kind model_kind_draw(struct machine *m, const struct model *model)
{
    const enum model_kind kind = possible_kind_draw(m, model);
    return kind == MODEL_KINDS ? possible_kind_draw(m, m->options.model) : kind;
}

/* The fault is on `target` if that node may get it, and else on any that may. False: there is none. */
static bool stroke_aim(struct machine *m, enum model_kind kind, const char *target, struct stroke *s)
{
    struct targets t;
    if (kind == MODEL_KINDS)
        return false;
    targets_find(m, kind, &t);
    if (!t.alloweds)
        return false;

    size_t a = t.allowed[chance_below(&m->faults, t.alloweds)];
    for (size_t i = 0; i < t.alloweds; i++) {
        if (!strcmp(t.running[t.allowed[i]], target))
            a = t.allowed[i];
    }
    const size_t b = (a + 1 + (size_t)chance_below(&m->faults, t.runnings - 1)) % t.runnings;
    *s = stroke_draw(m, kind, t.running[a], t.running[b]);
    for (size_t i = 0; (kind == MODEL_KILL_ALL || kind == MODEL_CRASH_ALL) && i < t.alloweds; i++) {
        if (t.allowed[i] != a)
            s->other[s->others++] = t.running[t.allowed[i]];
    }
    return true;
}

/* Since the beginning, as the times of a plan are. */
static uint64_t elapsed(const struct machine *m)
{
    return machine_now(m) - m->beginning;
}

static void strike_with(struct machine *m, enum model_kind kind, uint64_t at, const char *target)
{
    struct stroke s;
    if (!stroke_aim(m, kind, target, &s))
        return;
    if (kind == MODEL_CUT && chance_below(&m->faults, 2))
        heal_drawn(m, at);
    stroke_drawn(m, &s, at, s.ends ? at + 1 + about(&m->faults, m->model.kind[kind].lasts) : 0);
}

void model_inject(struct machine *m, enum model_kind kind, uint64_t delay, const char *target)
{
    if (elapsed(m) < m->model.until)
        strike_with(m, kind, elapsed(m) + delay, target);
}

/* A fault at `at`: to that node, "" to any that runs. */
static void strike(struct machine *m, uint64_t at, const char *target)
{
    if (!model_aim_takes(m))
        strike_with(m, model_kind_draw(m, &m->model), at, target);
}

static void model_happens(struct machine *m, void *what);

/* The next one comes at a moment, or after some messages, few more often than many: what matters to a protocol is what
 * was said last, and to whom. It comes by time too where nothing is said for long. */
static void model_next(struct machine *m)
{
    const struct model *model = &m->model;
    uint64_t next = elapsed(m) + about(&m->faults, model->every);
    m->model_round++;
    m->model_messages = 0;
    if (model->messages && chance_below(&m->faults, 2)) {
        uint64_t most = 1;
        while (most < model->messages && chance_below(&m->faults, 8))
            most *= 2;
        m->model_messages = 1 + chance_below(&m->faults, most);
        next += model->every;
    }
    if (next < model->until)
        machine_due(m, m->beginning + next, model_happens, (void *)(uintptr_t)m->model_round);
}

static void model_happens(struct machine *m, void *what)
{
    if ((uintptr_t)what != m->model_round)
        return; /* it came after messages */
    strike(m, elapsed(m) + 1, "");
    model_next(m);
}

bool model_hides(const struct machine *m, const struct due *due)
{
    return due->happen == model_happens || due->what == &m->aim;
}

/* Before the next call of who sent it, or about when it arrives. Mostly to the sender: a leader sends more than others,
 * and what it has told one of them only is what a cluster can lose. */
void model_sent(struct machine *m, uint32_t from, uint32_t to)
{
    recovery_note_message(m, from, to);
    uint64_t now = elapsed(m);
    const bool counts = (from && to) || m->workload.ready_at; /* A server's answer to a client is a promise. */
    if (!m->model_messages || !counts || --m->model_messages || now >= m->model.until)
        return;
    uint64_t whom = chance_below(&m->faults, 4),
             soon = chance_below(&m->faults, 2) ? 1 : chance_below(&m->faults, 3 * MILLISECOND);
    strike(m, now + 1 + soon, whom == 3 ? "" : m->node[whom == 2 ? to : from].name);
    model_next(m);
}

static uint64_t scaled(uint64_t value, uint64_t halves)
{
    return value >> halves ? value >> halves : 1;
}

/* A kind that a model does not use draws no random number, so older models keep their runs. */
static bool is_varied(const struct model *model, int kind)
{
    return kind < MODEL_LOSE || (kind >= MODEL_KILL_ALL && model->kind[kind].weight);
}

/* Runs that differ in which faults there are find more than runs with all of them: one kind can undo what another one
 * needs. Groce et al., Swarm Testing, ISSTA 2012. */
static void model_vary(struct machine *m)
{
    const struct model *all = m->options.model;
    struct model *model = &m->model;
    uint64_t left = 0, often = chance_below(&m->faults, 5), shorter = chance_below(&m->faults, 5);
    *model = *all;
    model->until += m->model_origin;
    if (!model->vary)
        return;
    model->every = scaled(model->every, often);
    for (int k = 0; k < MODEL_KINDS; k++) {
        if (!is_varied(all, k))
            continue;
        if (chance_below(&m->faults, 100) < model->vary)
            model->kind[k].weight = 0;
        left += model->kind[k].weight;
        model->kind[k].lasts = scaled(model->kind[k].lasts, shorter);
    }
    for (int k = 0; k < MODEL_KINDS && !left; k++)
        model->kind[k].weight = all->kind[k].weight;
    model->messages = (uint32_t)scaled(model->messages, chance_below(&m->faults, 7));
    if (all->messages == 0)
        model->messages = 0;
    int most = (int)kind_draw(m, model); /* in half of the runs it is mostly one kind, again and again */
    if (most < MODEL_KINDS && chance_below(&m->faults, 2))
        model->kind[most].weight *= 10;
}

/* Is a step of the plan as any other, so that it is kept in the run, and can be left out. */
static void network_begin(struct machine *m, const struct model_network *n)
{
    const struct model_network *usual = &model_default.network;
    const struct fault delay = {.kind = FAULT_DELAY, .value = (int64_t)n->least, .most = (int64_t)n->most};
    const struct fault late = {.kind = FAULT_LATE, .value = n->late, .most = (int64_t)n->later};
    if (n->least != usual->least || n->most != usual->most)
        model_step_add(m, 0, &delay);
    if (n->late != usual->late || n->later != usual->later)
        model_step_add(m, 0, &late);
}

/* One fault, as long as the model's file says and up to three times that, and none before it is over: so long that the
 * others can elect somebody without the one that it struck. What was cut before is mostly healed, since they have to
 * hear each other for that. */
static void strike_only(struct machine *m, uint64_t at, const char *target)
{
    struct model lasting = *m->options.model;
    for (int k = 0; k < MODEL_KINDS; k++)
        if (!lasting.kind[k].lasts)
            lasting.kind[k].weight = 0;
    enum model_kind kind = possible_kind_draw(m, &lasting);
    struct stroke s;
    if (!stroke_aim(m, kind, target, &s)) {
        model_next(m);
        return;
    }
    uint64_t lasts = lasting.kind[kind].lasts, end = at + 1 + (about(&m->faults, lasts) << chance_below(&m->faults, 2));
    if (end > m->model.until + lasts)
        end = m->model.until + lasts; /* as late as others: what waits for all to be well again need not wait longer */
    if (chance_below(&m->faults, 8))
        heal_drawn(m, at);
    stroke_drawn(m, &s, at, end);
    m->model_round++;
    m->model_messages = 0;
    model_aim_cancel(m);
    if (end < m->model.until)
        machine_due(m, m->beginning + end, model_happens, (void *)(uintptr_t)m->model_round);
}

static bool awaits_ready(const struct machine *m)
{
    return m->workload.is_awaited && !m->workload.ready_at;
}

static bool is_target(const struct machine *m, enum model_kind kind, const char *name)
{
    struct targets t;
    targets_find(m, kind, &t);
    for (size_t i = 0; i < t.alloweds; i++) {
        if (!strcmp(t.running[t.allowed[i]], name))
            return true;
    }
    return false;
}

bool model_interrupt(struct machine *m, enum model_kind kind, uint32_t node)
{
    const uint64_t now = elapsed(m);
    const bool has_faults = !awaits_ready(m) && now >= m->model_origin + m->model.from && now < m->model.until;
    if (!has_faults || !m->model.kind[kind].weight || !is_target(m, kind, m->node[node].name))
        return false;
    const struct stroke s = stroke_draw(m, kind, m->node[node].name, NULL);
    if (!m->node[node].start || !fault_can(m, &s.fault))
        return false;
    stroke_drawn(m, &s, now + 1, now + INTERRUPTION);
    return true;
}

void model_strike(struct machine *m, uint64_t seed, const char *node)
{
    if (!m->options.model || awaits_ready(m) || elapsed(m) >= m->model.until)
        return;
    chance_seeded(&m->faults, seed, STREAM_STRIKE);
    model_vary(m);
    strike_only(m, elapsed(m) + 1, node);
}

void model_begin(struct machine *m)
{
    if (!m->options.model)
        return;
    chance_named(m, &m->faults, CHANCE_FAULTS, "", "");
    network_begin(m, &m->options.model->network);
    model_vary(m);
    recovery_begin(m);
    m->model_round = 1;
    if (!awaits_ready(m))
        machine_due(m, m->beginning + m->model.from, model_happens, (void *)(uintptr_t)1);
}

void model_ready(struct machine *m)
{
    if (!m->options.model)
        return;
    if (m->model_round > 1 && m->drawns && m->options.warn)
        m->options.warn(
            "faults began before \"DRD ready\"; to make them wait, give --model a file with \"from ready\"");

    m->model_origin = elapsed(m);
    m->model.until = m->model_origin + m->options.model->until;
    m->model_round++;
    m->model_messages = 0;
    const uint64_t first = elapsed(m) + m->model.from + 1 + chance_below(&m->faults, m->model.every);
    if (first < m->model.until)
        machine_due(m, m->beginning + first, model_happens, (void *)(uintptr_t)m->model_round);
}

void model_suspend(struct machine *m)
{
    m->model.until = elapsed(m);
    m->model_round++;
    m->model_messages = 0;
    model_aim_cancel(m);
}

void model_extend(struct machine *m, uint64_t ns)
{
    if (!m->options.model || elapsed(m) + ns <= m->model.until)
        return;
    m->model.until = elapsed(m) + ns;
    model_next(m);
}
