#include "simulate/model.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "simulate/chance.h"
#include "simulate/damage.h"
#include "simulate/fault.h"
#include "simulate/machine.h"
#include "simulate/steps.h"
#include "store/fault.h"
#include "util/alloc.h"
#include "util/args.h"

#define WORDS_MOST 8

static const char *const kind_word[MODEL_KINDS] = {"cut",  "cut-one-way", "reset",     "kill",      "crash",     "pause",
                                                   "skew", "jump",        "disk-slow", "disk-fail", "disk-full", "disk-lie",
                                                   "lose", "duplicate",   "damage-flip", "damage-truncate"};

/* A disk that fails, lies or damages files breaks what Raft builds on: only on demand. */
const struct model model_default = {
    .from = SECOND, .until = 30 * SECOND, .every = 2 * SECOND, .messages = 256, .vary = 50,
    .network = {.least = MILLISECOND / 10, .most = MILLISECOND, .later = 20 * MILLISECOND, .late = 250},
    .kind = {[MODEL_CUT] = {6, 2 * SECOND}, [MODEL_CUT_ONE_WAY] = {2, 2 * SECOND}, [MODEL_RESET] = {3, 0}, [MODEL_KILL] = {2, SECOND},
             [MODEL_CRASH] = {3, SECOND}, [MODEL_PAUSE] = {3, SECOND}, [MODEL_SKEW] = {1, 0}, [MODEL_JUMP] = {1, 0},
             [MODEL_SLOW] = {2, 2 * SECOND}, [MODEL_FAIL] = {0, SECOND}, [MODEL_FULL] = {0, SECOND}, [MODEL_LIE] = {0, 5 * SECOND},
             [MODEL_LOSE] = {2, 2 * SECOND}, [MODEL_DUPLICATE] = {1, 2 * SECOND}, [MODEL_FLIP] = {0, SECOND},
             [MODEL_TRUNCATE] = {0, SECOND}},
};

/* The first number without a unit is told: it means milliseconds, and few expect that. */
static void bare_note(struct model *m, const char *name, const char *word)
{
    bool is_bare = word && word[strspn(word, "0123456789.+")] == '\0' && strtod(word, NULL) > 0;
    if (is_bare && !*m->bare)
        snprintf(m->bare, sizeof m->bare, "%.40s %.40s is read as %.40s ms", name, word, word);
}

static bool time_word(struct model *m, char *const word[4], size_t at, uint64_t *ns, struct drd_error *e)
{
    int64_t value;
    if (!word[at] || !fault_duration(word[at], &value) || value < 0)
        return error_set(e, DRD_EXIT_USAGE, "%.64s: not a time such as 2s", word[at] ? word[at] : "(nothing)");
    bare_note(m, word[0], word[at]);
    *ns = (uint64_t)value;
    return true;
}

static bool number_word(const char *word, unsigned long most, const char *what, uint32_t *value, struct drd_error *e)
{
    char *end = NULL;
    unsigned long number = word ? strtoul(word, &end, 10) : 0;
    if (!word || end == word || *end || *word == '-' || number > most)
        return error_set(e, DRD_EXIT_USAGE, "%.64s: not %s from 0 to %lu", word ? word : "(nothing)", what, most);
    return *value = (uint32_t)number, true;
}

/* "delay LEAST MOST" and "late PERCENT MOST", which are faults too: the whole run has them. */
static bool network_read(struct model *m, char *const word[4], size_t count, struct drd_error *e)
{
    struct fault f;
    char words[200];
    snprintf(words, sizeof words, "%.60s%s%.60s%s%.60s", word[0], count > 1 ? " " : "", count > 1 ? word[1] : "",
             count > 2 ? " " : "", count > 2 ? word[2] : "");
    if (!fault_read(&f, words, e))
        return false;
    if (f.kind == FAULT_DELAY)
        bare_note(m, word[0], word[1]);
    bare_note(m, word[0], word[2]);
    if (f.kind == FAULT_DELAY)
        m->network.least = (uint64_t)f.value, m->network.most = (uint64_t)f.most;
    else
        m->network.late = (uint32_t)f.value, m->network.later = (uint64_t)f.most;
    return true;
}

/* "2 s" is one word, as "2s" is: a number, and what it counts. */
static size_t units_join(char *word[], size_t count)
{
    for (size_t i = 1; i + 1 < count; i++) {
        bool is_number = word[i][strspn(word[i], "0123456789.")] == '\0';
        if (!is_number || !(args_unit(word[i + 1]) > 0 || !strcmp(word[i + 1], "%")))
            continue;
        memmove(word[i] + strlen(word[i]), word[i + 1], strlen(word[i + 1]) + 1);
        for (size_t next = i + 1; next < count; next++)
            word[next] = next + 1 < count ? word[next + 1] : NULL;
        count--;
    }
    return count;
}

/* NAME = TIME, NAME = NUMBER, or FAULT = WEIGHT [TIME]. */
static bool line_read(struct model *m, char *line, struct drd_error *e)
{
    char *word[WORDS_MOST + 1] = {0}, *one;
    size_t count = 0, kind = 0;
    line[strcspn(line, "#")] = 0;
    while (count < WORDS_MOST && (one = strsep(&line, " \t\r=")))
        if (*one)
            word[count++] = one;
    if (!count)
        return true;
    count = units_join(word, count);
    uint64_t *time = !strcmp(word[0], "from") ? &m->from : !strcmp(word[0], "until") ? &m->until : !strcmp(word[0], "every") ? &m->every : NULL;
    const size_t most = time || !strcmp(word[0], "messages") || !strcmp(word[0], "vary") ? 2 : 3;
    if (count > most)
        return error_set(e, DRD_EXIT_USAGE, "%.64s: unexpected argument", word[most]);
    if (time)
        return time_word(m, word, 1, time, e) && (time != &m->every || *time || error_set(e, DRD_EXIT_USAGE, "%s: not a time between faults", word[1]));
    if (!strcmp(word[0], "messages"))
        return number_word(word[1], 1000000, "a number of messages", &m->messages, e);
    if (!strcmp(word[0], "vary"))
        return number_word(word[1], 99, "a percentage", &m->vary, e);
    if (!strcmp(word[0], "delay") || !strcmp(word[0], "late"))
        return network_read(m, word, count, e);
    while (kind < MODEL_KINDS && strcmp(word[0], kind_word[kind]))
        kind++;
    if (kind == MODEL_KINDS)
        return error_set(e, DRD_EXIT_USAGE, "%.64s: unknown keyword; expected from, until, every, messages, vary, "
                         "delay, late or a fault name", word[0]);
    if (!number_word(word[1], 1000, "a weight", &m->kind[kind].weight, e))
        return false;
    return !word[2] || time_word(m, word, 2, &m->kind[kind].lasts, e);
}

bool model_read(struct model *m, const char *text, struct drd_error *e)
{
    char *copy = xstrdup(text), *rest = copy, *line;
    bool ok = true;
    *m = model_default;
    for (unsigned number = 1; ok && (line = strsep(&rest, "\n")); number++)
        ok = line_read(m, line, e) || error_wrap(e, "line %u", number);
    free(copy);
    return ok;
}

/* ---- drawing ---- */

static void drawn(struct machine *m, uint64_t at, const struct fault *f)
{
    struct plan_step *s = xcalloc(1, sizeof *s);
    *s = (struct plan_step){.kind = PLAN_FAULT, .at = at, .fault = *f, .drawn = true};
    *ARRAY_ADD(m->drawn, m->drawns) = s;
    step_due(m, s);
}

static void heal_drawn(struct machine *m, uint64_t at)
{
    const struct fault all = fault_of(FAULT_HEAL, NULL, NULL);
    drawn(m, at, &all);
}

/* What happens, and what undoes it. */
struct stroke {
    struct fault fault, after;
    bool ends;
    struct fault damage; /* follows `fault` at once, if it names a node */
};

static void stroke_drawn(struct machine *m, const struct stroke *s, uint64_t at, uint64_t end)
{
    drawn(m, at, &s->fault);
    if (s->damage.nodes)
        drawn(m, at + 1, &s->damage);
    if (s->ends)
        drawn(m, s->damage.nodes ? end + 1 : end, &s->after);
}

/* Two nodes, or one and all others. Half of the time it is the only cut from now on, and half of the time its end is the end of all:
 * so a cut goes from one node to the next, which is how a cluster gets one leader after another with nothing said between them. */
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

/* A node outside the minority is only killed and restarted. */
static struct stroke damage_stroke(struct machine *m, const char *a, bool truncates)
{
    struct stroke s = {fault_of(FAULT_KILL, a, NULL), fault_of(FAULT_RESTART, a, NULL), .ends = true};
    if (!damage_admits(m, fault_node(m, a)))
        return s;
    s.damage = fault_of(FAULT_DAMAGE, a, NULL);
    s.damage.truncates = truncates;
    s.damage.value = (int64_t)chance_below(&m->faults, 1000000);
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
    case MODEL_KILL: return (struct stroke){fault_of(FAULT_KILL, a, NULL), fault_of(FAULT_RESTART, a, NULL), .ends = true};
    case MODEL_CRASH: return (struct stroke){fault_of(FAULT_CRASH, a, NULL), fault_of(FAULT_RESTART, a, NULL), .ends = true};
    case MODEL_PAUSE: return (struct stroke){fault_of(FAULT_PAUSE, a, NULL), fault_of(FAULT_RESUME, a, NULL), .ends = true};
    case MODEL_SKEW:
    case MODEL_JUMP:
        return of_value(kind == MODEL_SKEW ? FAULT_SKEW : FAULT_JUMP, a,
                        ((int64_t)chance_below(&m->faults, 4001) - 2000) * (int64_t)MILLISECOND, false);
    case MODEL_SLOW:
        return disk_stroke(a, FAULT_DISK_SLOW,
                           (int64_t)(chance_below(&m->faults, 2) ? 20 : 200) * (int64_t)MILLISECOND);
    case MODEL_FAIL: return disk_stroke(a, FAULT_DISK_FAIL, EIO);
    case MODEL_FULL: return disk_stroke(a, FAULT_DISK_FULL, 0);
    case MODEL_FLIP:
    case MODEL_TRUNCATE: return damage_stroke(m, a, kind == MODEL_TRUNCATE);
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

/* What happens to datagrams is none where nobody sends any to another node. */
static uint32_t weight_of(const struct machine *m, const struct model *model, int kind)
{
    const bool needs_datagrams = kind == MODEL_LOSE || kind == MODEL_DUPLICATE;
    return needs_datagrams && !m->datagrams ? 0 : model->kind[kind].weight;
}

static enum model_kind kind_draw(struct machine *m, const struct model *model)
{
    uint64_t all = 0, at;
    for (int k = 0; k < MODEL_KINDS; k++)
        all += weight_of(m, model, k);
    if (!all)
        return MODEL_KINDS;
    at = chance_below(&m->faults, all);
    for (int k = 0; k < MODEL_KINDS; k++) {
        if (at < weight_of(m, model, k))
            return (enum model_kind)k;
        at -= weight_of(m, model, k);
    }
    return MODEL_KINDS;
}

/* The one of that name, if it runs; else any. */
static size_t target_draw(struct machine *m, const char *const *running, size_t count, const char *target)
{
    size_t a = (size_t)chance_below(&m->faults, count);
    for (size_t i = 0; i < count; i++)
        if (!strcmp(running[i], target))
            return i;
    return a;
}

/* A fault at `at`: to that node, "" to any that runs. */
static void strike(struct machine *m, uint64_t at, const char *target)
{
    const struct model *model = &m->model;
    const char *running[MACHINE_NODES];
    size_t count = nodes_running(m, running), a = 0;
    enum model_kind kind = kind_draw(m, model);
    if (kind == MODEL_KINDS || count < 2)
        return;
    a = target_draw(m, running, count, target);
    size_t b = (a + 1 + (size_t)chance_below(&m->faults, count - 1)) % count;
    const struct stroke s = stroke_draw(m, kind, running[a], running[b]);
    if (kind == MODEL_CUT && chance_below(&m->faults, 2))
        heal_drawn(m, at);
    stroke_drawn(m, &s, at, s.ends ? at + 1 + about(&m->faults, model->kind[kind].lasts) : 0);
}

static void model_happens(struct machine *m, void *what);

/* The next one comes at a moment, or after some messages, few more often than many: what matters to a protocol is what was said last, and
 * to whom. It comes by time too where nothing is said for long. */
static void model_next(struct machine *m)
{
    const struct model *model = &m->model;
    uint64_t next = machine_now(m) - m->beginning + about(&m->faults, model->every);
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
    strike(m, machine_now(m) - m->beginning + 1, "");
    model_next(m);
}

/* Before the next call of who sent it, or about when it arrives. Mostly to the sender: a leader sends more than others, and what it has
 * told one of them only is what a cluster can lose. */
void model_sent(struct machine *m, uint32_t from, uint32_t to)
{
    uint64_t now = machine_now(m) - m->beginning;
    if (!m->model_messages || !from || !to || --m->model_messages || now >= m->model.until)
        return;
    uint64_t whom = chance_below(&m->faults, 4), soon = chance_below(&m->faults, 2) ? 1 : chance_below(&m->faults, 3 * MILLISECOND);
    strike(m, now + 1 + soon, whom == 3 ? "" : m->node[whom == 2 ? to : from].name);
    model_next(m);
}

static uint64_t scaled(uint64_t value, uint64_t halves)
{
    return value >> halves ? value >> halves : 1;
}

/* Runs that differ in which faults there are find more than runs with all of them: one kind can undo what another one needs. Groce et
 * al., Swarm Testing, ISSTA 2012. */
static void model_vary(struct machine *m)
{
    const struct model *all = m->options.model;
    struct model *model = &m->model;
    uint64_t left = 0, often = chance_below(&m->faults, 5), shorter = chance_below(&m->faults, 5);
    *model = *all;
    if (!model->vary)
        return;
    model->every = scaled(model->every, often);
    for (int k = 0; k < MODEL_LOSE; k++) {
        if (chance_below(&m->faults, 100) < model->vary)
            model->kind[k].weight = 0;
        left += model->kind[k].weight;
        model->kind[k].lasts = scaled(model->kind[k].lasts, shorter);
    }
    for (int k = 0; k < MODEL_LOSE && !left; k++)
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
        drawn(m, 0, &delay);
    if (n->late != usual->late || n->later != usual->later)
        drawn(m, 0, &late);
}

/* One fault, as long as the model's file says and up to three times that, and none before it is over: so long that the others can elect
 * somebody without the one that it struck. What was cut before is mostly healed, since they have to hear each other for that. */
static void strike_only(struct machine *m, uint64_t at, const char *target)
{
    struct model lasting = *m->options.model;
    const char *running[MACHINE_NODES];
    size_t count = nodes_running(m, running), a, b;
    for (int k = 0; k < MODEL_KINDS; k++)
        if (!lasting.kind[k].lasts)
            lasting.kind[k].weight = 0;
    enum model_kind kind = kind_draw(m, &lasting);
    if (kind == MODEL_KINDS || count < 2)
        return model_next(m);
    a = target_draw(m, running, count, target);
    b = (a + 1 + (size_t)chance_below(&m->faults, count - 1)) % count;
    const struct stroke s = stroke_draw(m, kind, running[a], running[b]);
    uint64_t lasts = lasting.kind[kind].lasts, end = at + 1 + (about(&m->faults, lasts) << chance_below(&m->faults, 2));
    if (end > m->model.until + lasts)
        end = m->model.until + lasts; /* as late as others: what waits for all to be well again need not wait longer */
    if (chance_below(&m->faults, 8))
        heal_drawn(m, at);
    stroke_drawn(m, &s, at, end);
    m->model_round++;
    m->model_messages = 0;
    if (end < m->model.until)
        machine_due(m, m->beginning + end, model_happens, (void *)(uintptr_t)m->model_round);
}

void model_strike(struct machine *m, uint64_t seed, const char *node)
{
    if (!m->options.model || machine_now(m) - m->beginning >= m->options.model->until)
        return;
    chance_init(&m->faults, seed, 0x73);
    model_vary(m);
    strike_only(m, machine_now(m) - m->beginning + 1, node);
}

void model_begin(struct machine *m)
{
    if (!m->options.model)
        return;
    chance_named(m, &m->faults, CHANCE_FAULTS, "", "");
    network_begin(m, &m->options.model->network);
    model_vary(m);
    m->model_round = 1;
    machine_due(m, m->beginning + m->model.from, model_happens, (void *)(uintptr_t)1);
}
