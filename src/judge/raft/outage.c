#include "raft/outage.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"

#define FAULT_SLACK_NS 100000000u /* between a fault and the exit or start that it causes */

/* The speakers of one group between two outages: a range of the sorted speakers. */
struct period {
    size_t group_first; /* the first speaker of the group */
    size_t first, end;
    uint64_t down_since; /* ns: when the last process before the period ended */
};

struct periods {
    struct raft_speaker **speaker; /* sorted by group, then by start */
    struct period *period;
    size_t count;
};

static int by_group_and_start(const void *one, const void *other)
{
    const struct raft_speaker *a = *(struct raft_speaker *const *)one;
    const struct raft_speaker *b = *(struct raft_speaker *const *)other;
    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    if (a->start != b->start)
        return a->start < b->start ? -1 : 1;
    return NUMBER_ORDER(a, b);
}

static void periods_init(struct periods *all, const struct raft_groups *groups)
{
    *all = (struct periods){.speaker = xcalloc(groups->speakers + 1, sizeof *all->speaker)};
    for (size_t i = 0; i < groups->speakers; i++)
        all->speaker[i] = &groups->speaker[i];
    qsort(all->speaker, groups->speakers, sizeof *all->speaker, by_group_and_start);

    size_t group_first = 0;
    uint64_t up_until = 0;
    for (size_t i = 0; i < groups->speakers; i++) {
        const struct raft_speaker *s = all->speaker[i];
        if (s->group != all->speaker[group_first]->group) {
            group_first = i;
            up_until = 0;
        }
        if (s->start >= up_until)
            *ARRAY_ADD(all->period, all->count) = (struct period){group_first, i, i, up_until};
        all->period[all->count - 1].end++;
        up_until = s->end > up_until ? s->end : up_until;
    }
}

static void periods_fini(struct periods *all)
{
    free(all->speaker);
    free(all->period);
}

static bool reuses_a_name(const struct periods *all, const struct period *p)
{
    for (size_t i = p->first; i < p->end; i++) {
        const char *name = all->speaker[i]->name;
        for (size_t before = p->first; name && before-- > p->group_first;) {
            if (all->speaker[before]->name && !strcmp(all->speaker[before]->name, name))
                return true;
        }
    }
    return false;
}

bool raft_outage_any(const struct raft_groups *groups)
{
    struct periods all;
    bool any = false;
    periods_init(&all, groups);
    for (size_t i = 0; !any && i < all.count; i++)
        any = reuses_a_name(&all, &all.period[i]);
    periods_fini(&all);
    return any;
}

static const struct raft_speaker *speaker_of(const struct periods *all, size_t first, size_t end, uint32_t process)
{
    for (size_t i = first; i < end; i++) {
        if (all->speaker[i]->process == process)
            return all->speaker[i];
    }
    return NULL;
}

/* Returns the latest speaker before the period whose files a speaker of the period read, or NULL. */
static const struct raft_speaker *files_source(const struct periods *all, const struct period *p,
                                               const struct storage_links *links)
{
    const struct raft_speaker *latest = NULL;
    for (size_t i = 0; i < links->count; i++) {
        if (!speaker_of(all, p->first, p->end, links->link[i].reader))
            continue;
        const struct raft_speaker *writer = speaker_of(all, p->group_first, p->first, links->link[i].writer);
        if (writer && (!latest || writer->start > latest->start))
            latest = writer;
    }
    return latest;
}

/* A power failure may leave no file at all, and the loss is then what has to be explained. */
static bool is_injected(const struct periods *all, const struct period *p, const struct raft_model *m)
{
    uint64_t up_again = all->speaker[p->first]->start;
    for (size_t i = 0; i < m->incidents; i++) {
        const struct raft_incident *at = &m->incident[i];
        bool restarts = at->kind == RAFT_FACT_FAULT && (at->fault == FAULT_CRASH || at->fault == FAULT_RESTART);
        if (restarts && at->time + FAULT_SLACK_NS >= p->down_since && at->time <= up_again + FAULT_SLACK_NS)
            return true;
    }
    return false;
}

/* Returns the lowest term with which one of these speakers began, or 0 if none showed a term. */
static uint64_t first_term(const struct periods *all, size_t first, size_t end, uint32_t group)
{
    uint64_t lowest = 0;
    for (size_t i = first; i < end; i++) {
        const struct raft_speaker *s = all->speaker[i];
        if (s->group == group && s->first_term && (!lowest || s->first_term < lowest))
            lowest = s->first_term;
    }
    return lowest;
}

static bool terms_continue(const struct periods *all, const struct period *p)
{
    for (size_t i = p->first; i < p->end; i++) {
        if (all->speaker[i]->has_files) /* The term may come from a backup or a fixture. */
            return false;
    }
    uint64_t now = first_term(all, p->first, p->end, all->speaker[p->first]->group);
    return !now || now > first_term(all, p->group_first, p->first, all->speaker[p->first - 1]->group);
}

/* Returns a speaker of the cluster that the period continues, or NULL if the period is a new cluster. */
static const struct raft_speaker *continued(const struct periods *all, const struct period *p,
                                            const struct raft_model *m, const struct storage_links *links)
{
    const struct raft_speaker *source = files_source(all, p, links);
    if (source)
        return source;

    bool may_be_new = links->is_known && reuses_a_name(all, p);
    if (!may_be_new || is_injected(all, p, m) || terms_continue(all, p))
        return all->speaker[p->first - 1];
    return NULL;
}

bool raft_outage_split(struct raft_groups *groups, const struct raft_model *model, const struct storage_links *links)
{
    struct periods all;
    uint32_t unused = (uint32_t)groups->speakers + 1;
    periods_init(&all, groups);
    for (const struct period *p = all.period; p && p < all.period + all.count; p++) {
        if (p->first == p->group_first)
            continue;
        const struct raft_speaker *earlier = continued(&all, p, model, links);
        uint32_t group = earlier ? earlier->group : unused++;
        for (size_t i = p->first; i < p->end; i++)
            all.speaker[i]->group = group;
    }
    periods_fini(&all);
    return unused > groups->speakers + 1;
}
