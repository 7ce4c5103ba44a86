#include "raft/named_entries.h"

#include "util/alloc.h"

struct search {
    struct named_entries *out;
    struct entry_names *names;
    uint64_t until;
    size_t held[ENTRY_NAMES]; /* entries, by name */
    uint64_t stored;          /* the highest index that a node read from its files */
};

static bool is_known(const struct search *s, size_t cluster, const struct raft_entry *entry)
{
    for (const struct named_entry *e = s->out->item; e < s->out->item + s->out->count; e++) {
        if (e->cluster == cluster && e->entry.index == entry->index && e->entry.term == entry->term)
            return true;
    }
    return false;
}

static void entry_see(struct search *s, const struct raft_observation *seen, const struct raft_entry *entry)
{
    const uint64_t names = entry_names_of(s->names, entry);
    const bool is_old = entry->index <= s->stored && entry->index <= seen->model->cluster[seen->cluster].committed;
    if (!(names & ~s->out->common) || is_old || is_known(s, seen->cluster, entry))
        return;

    for (size_t i = 0; i < s->names->count; i++) {
        if (names >> i & 1 && ++s->held[i] > NAMED_ENTRIES_MOST)
            s->out->common |= UINT64_C(1) << i;
    }
    struct named_entry *e = ARRAY_ADD(s->out->item, s->out->count);
    *e =
        (struct named_entry){.entry = *entry, .names = names, .cluster = seen->cluster, .at = raft_fact_at(seen->fact)};
    e->entry.members = NULL;
}

static void fates_see(const struct search *s, const struct raft_observation *seen)
{
    struct raft_cluster *cluster = &seen->model->cluster[seen->cluster];
    for (struct named_entry *e = s->out->item; e < s->out->item + s->out->count; e++) {
        if (e->fate != ENTRY_OPEN || e->cluster != seen->cluster || e->entry.index > cluster->committed)
            continue;

        const struct raft_variant *v = raft_cluster_entries(cluster, e->entry.index);
        while (v && !v->committed.how)
            v = v->next;
        if (!v)
            continue;
        e->fate = v->term == e->entry.term ? ENTRY_COMMITTED : ENTRY_OVERWRITTEN;
    }
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct search *s = context;
    const struct raft_fact *f = seen->fact;
    const struct raft_message *m = f->message;
    if (seen->node >= 0 && f->time <= s->until) {
        if (f->kind == RAFT_FACT_APPEND && f->loaded && f->entry.index > s->stored)
            s->stored = f->entry.index;
        if (f->kind == RAFT_FACT_APPEND && !f->loaded && !f->again)
            entry_see(s, seen, &f->entry);
        for (size_t i = 0; m && m->type == RAFT_APPEND_ENTRIES && m->entry && i < m->entries; i++)
            entry_see(s, seen, &m->entry[i]);
        fates_see(s, seen);
    }
}

bool named_entries_read(struct named_entries *out, struct raft_reading reading, struct entry_names *names,
                        uint64_t until)
{
    struct search s = {.out = out, .names = names, .until = until};
    const struct raft_observer observer = {.context = &s, .see = fact_see};
    *out = (struct named_entries){0};
    reading.observer = &observer;
    reading.observers = 1;

    entry_names_watch(names);
    struct raft_model *model = raft_read(&reading, NULL);
    entry_names_watch(NULL);
    const bool is_read = model != NULL;
    raft_model_destroy(model);
    return is_read;
}
