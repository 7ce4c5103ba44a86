#include "steps/step_index.h"

#include <assert.h>
#include <stdlib.h>

#include "sources/probed.h"
#include "util/alloc.h"
#include "util/spill.h"

#define RESIDENT_FACTS 32768 /* that a search reads before it lets their pages go */

struct indexed_fact {
    uint64_t sequence;
    uint64_t step; /* the order of the first fact of its step; 0: it has none */
    uint32_t process;
    uint32_t part : 30;
    bool is_probed : 1;
    bool is_news : 1; /* It added something to its step. */
};

struct step_index {
    struct steps *steps;
    struct spill all;  /* struct indexed_fact, by order. A long run has more than fit in memory. */
    uint64_t last;     /* the highest order */
    struct map faults; /* from a process, a peer and a fault to the order at which the process first met it */
    struct map starts; /* from a process that has made no further step to the order of its start */
};

static struct indexed_fact *fact_at(const struct step_index *index, uint64_t order)
{
    assert(order <= index->last);
    return (struct indexed_fact *)index->all.base + order;
}

/* ---- collecting ---- */

/* Each connection reports the fault that it meets. `drd log` has one row for them, until the next `drd fault`. */
static uint64_t fault_row(struct step_index *index, const struct raft_fact *f)
{
    if (!f->process)
        map_free(&index->faults);

    const uint64_t part[] = {f->process, f->fault, map_text_key(f->peer)};
    const uint64_t key = map_key(part, sizeof part);
    uint64_t *first = map_get(&index->faults, key);
    if (!first) {
        first = xmemdup(&index->last, sizeof index->last);
        map_put(&index->faults, key, first);
    }
    return *first;
}

/* What a node shows before its first step is the state that it starts with. Returns the order of that start, or 0. */
static uint64_t start_row(struct step_index *index, const struct raft_fact *f, const struct step_at *step)
{
    const uint64_t *start = map_get(&index->starts, f->process);
    if (f->kind == RAFT_FACT_START && !*f->self && !start) {
        map_put(&index->starts, f->process, xmemdup(&index->last, sizeof index->last));
        return index->last;
    }
    if (start && step && step->order != *start) {
        free(map_remove(&index->starts, f->process));
        return 0;
    }
    return start && !f->message && f->kind < RAFT_FACT_START ? *start : 0;
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct step_index *index = context;
    const struct raft_fact *f = seen->fact;
    steps_observer(index->steps).see(index->steps, seen);
    if (seen->model->facts == index->last) /* The model has refused the fact. */
        return;

    index->last = seen->model->facts;
    spill_reserve(&index->all, (index->last + 1) * sizeof(struct indexed_fact));
    const struct step_at *step = steps_around(index->steps, seen);
    const uint64_t start = start_row(index, f, step);
    struct indexed_fact *to = fact_at(index, index->last);
    *to = (struct indexed_fact){.sequence = f->sequence,
                                .step = step ? step->order : start,
                                .process = f->process,
                                .part = f->part,
                                .is_probed = fact_is_probed(f),
                                .is_news = steps_owner(index->steps) != NULL};
    if (f->kind == RAFT_FACT_FAULT)
        to->step = fault_row(index, f);
}

static void pass_begin(void *context, struct raft_model *model)
{
    struct step_index *index = context;
    steps_observer(index->steps).reset(index->steps, model);
    spill_fini(&index->all);
    map_free(&index->faults);
    map_free(&index->starts);
    index->last = 0;
}

struct step_index *step_index_create(void)
{
    const struct step_index empty = {.steps = steps_create(NULL, NULL), .all = SPILL_INIT};
    return xmemdup(&empty, sizeof empty);
}

void step_index_free(struct step_index *index)
{
    if (!index)
        return;
    steps_destroy(index->steps);
    spill_fini(&index->all);
    map_free(&index->faults);
    map_free(&index->starts);
    free(index);
}

struct raft_observer step_index_observer(struct step_index *index)
{
    return (struct raft_observer){index, pass_begin, fact_see};
}

struct step_index *step_index_read(struct store *store, const struct step_names *names)
{
    struct step_index *index = step_index_create();
    const struct raft_observer observer = step_index_observer(index);
    struct raft_reading reading = {run_of(store, NULL), &observer, 1, .skip_rules = true};
    reading.like = names->model;
    raft_model_destroy(raft_read(&reading, NULL)); /* The run has been read once, so it is not damaged. */
    return index;
}

/* ---- questions ---- */

/* NULL for a witness that is no fact of the model, such as a delay in a chain. */
static const struct indexed_fact *fact_find(const struct step_index *index, const struct raft_witness *w)
{
    if (!index || !w->order || w->order > index->last)
        return NULL;
    const struct indexed_fact *f = fact_at(index, w->order);
    return f->process == w->process && f->sequence == w->sequence ? f : NULL;
}

static bool step_get(const struct step_index *index, uint64_t order, struct step_at *out)
{
    if (order) {
        const struct indexed_fact *first = fact_at(index, order);
        *out = (struct step_at){first->process, first->part, .sequence = first->sequence, .order = order};
    }
    spill_drop(&index->all);
    return order != 0;
}

bool step_index_find(const struct step_index *index, const struct raft_witness *w, struct step_at *out)
{
    const struct indexed_fact *f = fact_find(index, w);
    return f && step_get(index, f->step, out);
}

/* The search goes backwards, because most questions are about the end of a run. */
bool step_index_find_event(const struct step_index *index, uint32_t process, uint64_t sequence, struct step_at *out)
{
    if (!index)
        return false;

    uint64_t step = 0;
    for (uint64_t order = index->last; order; order--) {
        const struct indexed_fact *f = fact_at(index, order);
        if (order % RESIDENT_FACTS == 0)
            spill_drop(&index->all);
        if (f->process != process || f->sequence > sequence)
            continue;
        if (f->sequence < sequence)
            break;
        if (f->is_probed || !f->is_news)
            continue;
        if (step && f->step != step)
            return false;
        step = f->step;
    }
    return step_get(index, step, out);
}

bool step_index_is_probed(const struct step_index *index, const struct raft_witness *w)
{
    const struct indexed_fact *f = fact_find(index, w);
    return f && f->is_probed && f->is_news;
}
