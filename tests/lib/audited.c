#include "lib/audited.h"

#include <stdlib.h>

#include "util/alloc.h"

struct kept {
    struct facts *facts;
    struct history_audit audit;
    struct raft_fact *fact; /* with copies of their messages, entries and texts */
    size_t count;
};

static void fact_keep(void *context, const struct raft_fact *fact)
{
    struct kept *k = context;
    const struct raft_observer observer = history_audit_observer(&k->audit);
    raft_read_fact(k->facts->model, &observer, 1, fact);

    struct raft_fact *copy = ARRAY_ADD(k->fact, k->count);
    *copy = *fact;
    copy->text = fact->text ? xstrdup(fact->text) : NULL;
    if (!fact->message)
        return;
    struct raft_message *m = xmemdup(fact->message, sizeof *m);
    m->entry = m->entries ? xmemdup(m->entry, m->entries * sizeof *m->entry) : NULL;
    copy->message = m;
}

int audited_setup(void **state, unsigned nodes)
{
    breaks_setup(state, nodes);
    struct kept *k = xcalloc(1, sizeof *k);
    k->facts = *state;
    k->facts->tell = fact_keep;
    k->facts->context = k;
    return 0;
}

struct history_counts audited_end(struct facts *f)
{
    struct kept *k = f->context;
    raft_model_finish(f->model);
    if (!history_audit_check(&k->audit, f->model))
        return k->audit.counts;

    /* The setup begins again in the same `struct facts`. */
    struct raft_model *first = f->model;
    void *state;
    breaks_setup(&state, f->nodes);
    f->context = k;
    for (const struct raft_process *p = first->process + f->nodes; p < first->process + first->processes; p++)
        raft_model_process(f->model, p->number, p->name, p->incarnation, p->start, p->end, p->complete);
    raft_model_destroy(first);

    history_audit_observer(&k->audit).reset(&k->audit, f->model);
    for (size_t i = 0; i < k->count; i++)
        raft_model_step(f->model, &k->fact[i]);
    raft_model_finish(f->model);
    return k->audit.counts;
}

int audited_teardown(void **state)
{
    struct kept *k = ((struct facts *)*state)->context;
    for (size_t i = 0; i < k->count; i++) {
        if (k->fact[i].message)
            free((void *)k->fact[i].message->entry);
        free((void *)k->fact[i].message);
        free((void *)k->fact[i].text);
    }
    history_collector_fini(&k->audit.collector);
    free(k->fact);
    free(k);
    return facts_teardown(state);
}
