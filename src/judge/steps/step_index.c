#include "steps/step_index.h"

#include <stdlib.h>

#include "protocol/probed.h"
#include "util/alloc.h"

struct indexed_fact {
    uint64_t sequence, step_sequence;
    uint32_t process; /* 0: it has no step */
    uint32_t step_part;
};

struct step_index {
    struct steps *steps;
    struct indexed_fact *fact; /* by order */
    size_t facts;
};

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct step_index *index = context;
    const struct step_at *step = steps_owner(index->steps);
    if (!step || !fact_is_probed(seen->fact))
        return;
    while (index->facts <= seen->model->facts)
        *ARRAY_ADD(index->fact, index->facts) = (struct indexed_fact){0};
    index->fact[seen->model->facts] =
        (struct indexed_fact){seen->fact->sequence, step->sequence, step->process, step->part};
}

struct step_index *step_index_read(struct store *store, const struct step_names *names)
{
    if (!probed_has_nodes(store, names->process, names->processes))
        return NULL;

    struct step_index *index = xcalloc(1, sizeof *index);
    index->steps = steps_create(NULL, NULL);
    const struct raft_observer observer[] = {steps_observer(index->steps), {index, NULL, fact_see}};
    const struct raft_reading reading = {store, names->process,     names->processes,    observer,
                                         2,     .skip_rules = true, .like = names->model};
    raft_model_destroy(raft_read(&reading, NULL)); /* The run has been read once, so it is not damaged. */
    steps_destroy(index->steps);
    index->steps = NULL;
    return index;
}

void step_index_free(struct step_index *index)
{
    if (index)
        free(index->fact);
    free(index);
}

bool step_index_find(const struct step_index *index, const struct raft_witness *w, struct step_at *out)
{
    const struct indexed_fact *f = index && w->order < index->facts ? &index->fact[w->order] : NULL;
    if (!f || !f->process || f->process != w->process || f->sequence != w->sequence)
        return false;
    *out = (struct step_at){f->process, f->step_part, .sequence = f->step_sequence};
    return true;
}
