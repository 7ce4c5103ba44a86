#include "explore/harm.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "protocol/protocol.h"
#include "raft/properties.h"
#include "raft/rule.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/text.h"

#define RUNS_PER_TRY 6 /* at least, for all rules together */
#define ALIKE_MOST 3   /* exposures of one rule in one run */
#define FIRST_TRIES 3u /* A power failure loses an unsynced write one time in three. */

/* ---- in one run ---- */

void exposure_finder_begin(struct exposure_finder *f, struct exposures *out, uint64_t from, uint64_t until)
{
    exposure_finder_fini(f);
    *f = (struct exposure_finder){.out = out, .from = from, .until = until};
    chance_init(&f->chance, from, 0);
    out->count = 0;
}

void exposure_finder_fini(struct exposure_finder *f)
{
    free(f->time);
    map_fini(&f->known);
}

static uint64_t rule_key(const char *name, unsigned number)
{
    return XXH3_64bits_withSeed(name, strlen(name), number) >> 16 | 1;
}

static void exposure_draw(struct exposure_finder *f, const struct exposure *x, struct exposure_source source)
{
    if (x->time < f->from || x->time >= f->until)
        return;

    size_t same[ALIKE_MOST], alike = 0;
    uint64_t seen = 1;
    for (size_t i = 0; i < f->out->count; i++) {
        if (f->out->exposure[i].rule != x->rule)
            continue;
        same[alike++] = i;
        seen = ++f->source[i].seen;
    }

    size_t place = f->out->count;
    if (alike < ALIKE_MOST && place < EXPOSURES_MOST) {
        f->out->count++;
    } else {
        const uint64_t drawn = chance_below(&f->chance, seen);
        if (drawn >= alike)
            return;
        place = same[drawn];
    }
    source.seen = seen;
    f->out->exposure[place] = *x;
    f->source[place] = source;
}

/* A new break may name an earlier event than the fact that shows it. A repeated one only counts that fact. */
static void break_see(struct exposure_finder *f, const struct raft_fact *fact, const struct raft_break *b)
{
    const uint64_t rule = rule_key(b->shape, b->class);
    const uint64_t words[] = {rule, b->at.process, b->at.sequence};
    const uint64_t key = XXH3_64bits(words, sizeof words);
    const uintptr_t known = (uintptr_t)map_get(&f->known, key);
    if (known > b->count || b->unrecorded)
        return;
    map_put(&f->known, key, (void *)(uintptr_t)(b->count + 1));

    struct exposure x = {.rule = rule, .time = fact->time, .needs_power = b->class == RAFT_T05 || b->class == RAFT_T03};
    struct exposure_source source = {.sequence = fact->sequence, .process = fact->process};
    if (!known && b->at.order < f->facts) {
        x.time = f->time[b->at.order];
        source = (struct exposure_source){.sequence = b->at.sequence, .process = b->at.process};
    }
    exposure_draw(f, &x, source);
}

void exposure_finder_see(struct exposure_finder *f, const struct raft_fact *fact, const struct raft_break *all,
                         size_t count)
{
    uint64_t digest = 0;
    *ARRAY_ADD(f->time, f->facts) = fact->time;
    for (size_t i = 0; i < count; i++)
        digest += all[i].count + all[i].at.order;
    for (size_t i = 0; i < count && digest != f->digest; i++)
        break_see(f, fact, &all[i]);
    f->digest = digest;
}

void exposure_finder_see_violation(struct exposure_finder *f, const struct raft_finding *possible)
{
    if (possible->order >= f->facts)
        return;
    const struct exposure x = {.rule = rule_key("violation", possible->property), .time = f->time[possible->order]};
    for (const struct raft_side *side = possible->side; side < possible->side + possible->sides; side++) {
        const struct raft_witness *w = side->witness;
        if (side->witnesses)
            exposure_draw(f, &x, (struct exposure_source){.sequence = w->sequence, .process = w->process});
    }
}

/* An event has the time that its process last knew. It has surely happened when the process knows a later time. */
static uint64_t time_after(struct store *s, const struct exposure_source *source, uint64_t time)
{
    struct trace_event event;
    struct stream *st = stream_open(s, source->process, NULL);
    uint64_t after = time + TACTIC_EARLY_NS;
    bool has_more = st && stream_seek(st, source->sequence, NULL) > 0;
    while (has_more && stream_next(st, &event, NULL) > 0) {
        has_more = event.sequence <= source->sequence || event.time <= time;
        if (!has_more && event.time < after)
            after = event.time;
    }
    stream_close(st);
    return after;
}

void exposure_finder_end(struct exposure_finder *f, struct store *s)
{
    const struct store_process *process = NULL;
    size_t processes = 0, count = 0;
    if (!f->out->count || !store_processes(s, &process, &processes, NULL)) {
        f->out->count = 0;
        return;
    }

    for (size_t i = 0; i < f->out->count; i++) {
        struct exposure x = f->out->exposure[i];
        const struct store_process *p = store_process_find(process, processes, f->source[i].process);
        if (!p || store_process_is_helper(p)) /* Faults can only name nodes that have a DRD_NODE. */
            continue;
        text_copy(p->node, x.node, sizeof x.node);
        x.time = time_after(s, &f->source[i], x.time) - store_processes_begin(process, processes);
        f->out->exposure[count++] = x;
    }
    f->out->count = count;
}

/* ---- in a search ---- */

static struct harm_rule *rule_of(struct harms *h, uint64_t rule)
{
    for (size_t i = 0; i < h->rules; i++)
        if (h->rule[i].rule == rule)
            return &h->rule[i];
    struct harm_rule *r = ARRAY_ADD(h->rule, h->rules);
    *r = (struct harm_rule){.rule = rule};
    return r;
}

static bool is_first_of_rule(const struct exposure *exposure, size_t index)
{
    for (size_t i = 0; i < index; i++)
        if (exposure[i].rule == exposure[index].rule)
            return false;
    return true;
}

void harms_learn(struct harms *h, uint64_t seed, const char *plan, const struct exposure *exposure, size_t count)
{
    for (size_t i = 0; plan && i < count && i < EXPOSURES_MOST; i++) {
        struct harm_rule *r = rule_of(h, exposure[i].rule);
        if (is_first_of_rule(exposure, i)) {
            free(r->plan);
            r->plan = xstrdup(plan);
            r->seed = seed;
            r->runs++;
            r->left.count = 0;
        }
        r->left.exposure[r->left.count++] = exposure[i];
    }
}

/* Another shard, or the search before --resume, may have started the run. */
void harms_note_ended(struct harms *h, uint64_t rule)
{
    struct harm_rule *r = rule_of(h, rule);
    if (++r->ended <= r->started)
        return;
    r->started = r->ended;
    r->left.count -= r->left.count > 0;
}

/* Some servers break a rule in every run. The tries grow with the square root of those runs, so new seeds prevail. */
static bool is_due(const struct harm_rule *r)
{
    const uint64_t later = r->started < FIRST_TRIES ? 0 : r->started - FIRST_TRIES + 1;
    return r->left.count && later * later < 2 * r->runs - 1;
}

bool harms_next(struct harms *h, const struct model *model, uint64_t number, struct chance *chance, struct aim_run *run)
{
    struct harm_rule *r = NULL;
    uint64_t started = 0;
    for (size_t i = 0; i < h->rules; i++) {
        started += h->rule[i].started;
        if (is_due(&h->rule[i]) && (!r || h->rule[i].started < r->started))
            r = &h->rule[i];
    }
    if (!r || started >= FIRST_TRIES + number / RUNS_PER_TRY)
        return false;

    /* A power failure may discard the wrong write itself, so most tries only kill. */
    const struct exposure *x = &r->left.exposure[--r->left.count];
    const bool prefers_kill = !x->needs_power && r->started % 3 != 2;
    r->started++;
    char *plan = tactic_strike_plan(x->node, x->time, prefers_kill, r->plan, model, chance);
    *run = (struct aim_run){HARM_TACTIC, r->seed, plan, .after = x->time, .harm_rule = r->rule};
    return plan != NULL;
}

void harms_fini(struct harms *h)
{
    for (size_t i = 0; i < h->rules; i++)
        free(h->rule[i].plan);
    free(h->rule);
    *h = (struct harms){0};
}
