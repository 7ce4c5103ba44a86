#include "simulate/model_recovery.h"

#include <stdlib.h>
#include <string.h>

#include "simulate/start.h"
#include "simulate/tree_internal.h"
#include "util/alloc.h"
#include "util/map.h"

#define RECOVERY_LONGEST (10 * SECOND) /* A leader may send its snapshot seconds after the node has returned. */
#define BUDGET 8                       /* kills of a series, because each costs a start */
#define SNAPSHOT_BUDGET 16             /* The writes for one more lag would cost more than these starts. */
#define JVM_COST 3                     /* of one kill */
#define REPEATS_TRIED 2                /* Further turns of a loop over files are like the second. */
#define SYNCS_ROUTINE 4                /* A node that repeats a pair of syncs so often is serving writes. */
#define POWER_EVERY 3                  /* seeds */
#define SEEDS_ALIKE 4                  /* in a row begin at about the same step. */

/* A node catches up from its first message to a peer on. */
enum phase { PHASE_START, PHASE_CATCH_UP, PHASES };

/* Whether the operator has let the node lag, or has replaced it. */
enum absence { ABSENCE_BY_FAULT, ABSENCE_BY_OPERATOR, ABSENCES };

enum step_call { STEP_NAME, STEP_REMOVAL, STEP_TRUNCATION, STEP_SYNC };

/* Each phase and kind of absence has its own kills, so that restarts cannot use up those for a snapshot. */
struct series {
    int budget;
    uint64_t steps_to_skip;
    struct map tried;
};

/* What a node has done since it started, or since it returned from a partition or a pause. */
struct attempt {
    uint64_t until; /* machine_now; 0: no kill is wanted */
    enum phase phase;
    uint64_t last_step;
    bool has_just_synced;
    struct map repeats; /* of each step */
};

struct member {
    const struct process *server; /* NULL until the node has listened */
    uint64_t program;             /* of the server, as a key */
    enum absence absence, next_absence;
    bool is_away;
    struct attempt attempt;
};

struct recovery {
    struct series series[ABSENCES][PHASES];
    struct member member[MACHINE_NODES];
    struct map routine; /* steps */
};

/* ---- what the seed chooses ---- */

/* A kill may complete a recovery, whose later steps then never come. So other runs begin later. The number of steps is
 * not known, and each order of magnitude gets its turn. */
static uint64_t steps_to_skip(uint64_t seed)
{
    static const uint64_t least[] = {0, 4, 8, 2, 16, 1};
    const uint64_t steps = least[(seed - 1) / SEEDS_ALIKE % (sizeof least / sizeof *least)];
    return steps ? steps + chance_of_text(seed, "recovery") % steps : 0;
}

void recovery_begin(struct machine *m)
{
    /* Some failures need a recovery that nothing interrupts. A prime number of turns meets each action. */
    static const enum { NONE, OPERATED, ALL } turn[] = {OPERATED, NONE, ALL, OPERATED, ALL};
    const unsigned chosen = turn[m->options.seed % (sizeof turn / sizeof *turn)];
    if (chosen == NONE)
        return;

    m->recovery = xcalloc(1, sizeof *m->recovery);
    for (enum absence absence = 0; absence < ABSENCES; absence++) {
        for (enum phase phase = 0; phase < PHASES; phase++)
            m->recovery->series[absence][phase] =
                (struct series){.budget = chosen == ALL ? BUDGET : 0, .steps_to_skip = steps_to_skip(m->options.seed)};
    }
}

void recovery_fini(struct machine *m)
{
    struct recovery *r = m->recovery;
    if (!r)
        return;
    for (enum absence absence = 0; absence < ABSENCES; absence++) {
        for (enum phase phase = 0; phase < PHASES; phase++)
            map_fini(&r->series[absence][phase].tried);
    }
    for (size_t node = 0; node < MACHINE_NODES; node++)
        map_free(&r->member[node].attempt.repeats);
    map_fini(&r->routine);
    free(r);
    m->recovery = NULL;
}

static bool node_interrupt(struct machine *m, uint32_t node)
{
    const bool prefers_power = m->options.seed % POWER_EVERY == 1;
    if (model_interrupt(m, prefers_power ? MODEL_CRASH : MODEL_KILL, node))
        return true;
    return model_interrupt(m, prefers_power ? MODEL_KILL : MODEL_CRASH, node);
}

/* ---- which nodes recover ---- */

static struct member *member_of(const struct machine *m, uint32_t node)
{
    return m->recovery && node ? &m->recovery->member[node] : NULL;
}

static uint64_t program_of(const struct process *p)
{
    return map_text_key(p->program ?: "");
}

static bool has_server(const struct member *n)
{
    return n->server && n->server->state == PROCESS_ALIVE;
}

static void attempt_begin(const struct machine *m, struct member *n, enum phase phase)
{
    map_free(&n->attempt.repeats);
    n->attempt = (struct attempt){.until = machine_now(m) + RECOVERY_LONGEST, .phase = phase};
}

static void server_take(const struct machine *m, struct member *n, const struct process *p)
{
    if (n->server)
        attempt_begin(m, n, PHASE_START);
    n->server = p;
    n->program = program_of(p);
    n->absence = n->next_absence;
}

void recovery_note_program(struct machine *m, const struct process *p)
{
    struct member *n = member_of(m, p->node);
    if (n && !has_server(n) && n->program == program_of(p))
        server_take(m, n, p);
}

void recovery_note_listener(struct machine *m, const struct process *p)
{
    struct member *n = member_of(m, p->node);
    if (n && !has_server(n))
        server_take(m, n, p);
}

void recovery_note_message(struct machine *m, uint32_t from, uint32_t to)
{
    struct member *n = member_of(m, from);
    const bool is_starting = n && n->attempt.until && n->attempt.phase == PHASE_START;
    if (is_starting && to && to != from)
        attempt_begin(m, n, PHASE_CATCH_UP);
}

static void members_return(const struct machine *m)
{
    for (struct member *n = m->recovery->member; n < m->recovery->member + m->nodes; n++) {
        if (n->is_away && machine_now(m) >= n->attempt.until)
            attempt_begin(m, n, PHASE_CATCH_UP);
        n->is_away = false;
    }
}

static void operation_note(struct recovery *r, uint32_t operated)
{
    for (size_t node = 0; node < MACHINE_NODES; node++)
        r->member[node].absence = r->member[node].next_absence = ABSENCE_BY_FAULT;
    r->member[operated].next_absence = ABSENCE_BY_OPERATOR;
    r->series[ABSENCE_BY_OPERATOR][PHASE_CATCH_UP].budget = SNAPSHOT_BUDGET;
}

void recovery_note_fault(struct machine *m, const struct fault *f, const uint32_t *node)
{
    if (!m->recovery)
        return;
    const bool separates = f->kind == FAULT_CUT || f->kind == FAULT_CUT_ONE_WAY || f->kind == FAULT_PAUSE;
    for (int i = 0; separates && i < f->nodes; i++)
        m->recovery->member[node[i]].is_away = true;
    if (f->kind == FAULT_HEAL || f->kind == FAULT_RESUME)
        members_return(m);
    if (f->kind == FAULT_OPERATE && (f->value == ACTION_LAG || f->value == ACTION_REPLACE))
        operation_note(m->recovery, *node);
}

/* ---- steps ---- */

/* A word with a digit is an index, a term or a random name, which differs in the next attempt. */
static uint64_t name_shape(const char *name)
{
    static const char separators[] = ".-_";
    uint64_t shape = 0;
    while (*(name += strspn(name, separators))) {
        const size_t length = strcspn(name, separators);
        if (strcspn(name, "0123456789") >= length)
            shape = map_pair_key(shape, map_key(name, length));
        name += length;
    }
    return shape;
}

/* A step is known by its call, its file, the step before, and how often the attempt has had these three. Returns that
 * key, or 0 if the step is not worth a kill. */
static uint64_t step_count(struct recovery *r, struct attempt *a, enum step_call call, uint64_t shape)
{
    const uint64_t step = map_pair_key(call, shape);
    const uint64_t pair = map_pair_key(a->last_step, step);
    unsigned *repeats = map_get(&a->repeats, pair) ?: xcalloc(1, sizeof *repeats);
    map_put(&a->repeats, pair, repeats);
    ++*repeats;
    if (call == STEP_SYNC && a->has_just_synced && *repeats == SYNCS_ROUTINE)
        map_put(&r->routine, pair, r);
    a->last_step = step;
    a->has_just_synced = call == STEP_SYNC;
    return *repeats > REPEATS_TRIED || map_get(&r->routine, pair) ? 0 : map_pair_key(pair, *repeats);
}

/* A user's wrapper need not survive a kill, so only the program that listens counts. */
static bool is_server_step(const struct machine *m, uint32_t node, const struct inode *file)
{
    const struct member *n = member_of(m, node);
    if (!n || !has_server(n) || start_has_output(m, node, file))
        return false;
    if (!m->asking) /* An asynchronous sync has ended. */
        return true;
    for (int fd = 1; fd <= 2; fd++) {
        if (file_of(m->asking, fd) && file_of(m->asking, fd)->inode == file)
            return false;
    }
    return program_of(m->asking->process) == n->program;
}

/* `file` is the directory, if a name was removed. */
static void step_take(struct machine *m, uint32_t node, enum step_call call, uint64_t shape, struct inode *file)
{
    if (m->follow || m->settled || !is_server_step(m, node, file))
        return;
    struct member *n = member_of(m, node);
    struct series *s = &m->recovery->series[n->absence][n->attempt.phase];
    const uint64_t step = step_count(m->recovery, &n->attempt, call, shape);
    const bool is_new = step && !map_get(&s->tried, step);
    if (s->budget <= 0 || !is_new || machine_now(m) >= n->attempt.until)
        return;
    if (strstr(tree_path(m, file), "/hsperfdata_")) /* Each JVM makes this file for its counters. */
        return;

    if (s->steps_to_skip) {
        s->steps_to_skip--;
        map_put(&s->tried, step, s);
    } else if (node_interrupt(m, node)) {
        s->budget -= n->server->is_jvm ? JVM_COST : 1;
        n->attempt.until = 0;
        map_put(&s->tried, step, s);
    }
}

void recovery_note_name(struct machine *m, struct inode *directory, const char *name, struct inode *file)
{
    if (!m->recovery || !m->asking)
        return;
    if (file)
        file->name_shape = name_shape(name);
    step_take(m, m->asking->process->node, file ? STEP_NAME : STEP_REMOVAL, name_shape(name), file ?: directory);
}

void recovery_note_truncation(struct machine *m, struct inode *file)
{
    if (m->asking)
        step_take(m, m->asking->process->node, STEP_TRUNCATION, file->name_shape, file);
}

void recovery_note_sync(struct machine *m, uint32_t node, struct inode *file)
{
    step_take(m, node, STEP_SYNC, file->name_shape, file);
}
