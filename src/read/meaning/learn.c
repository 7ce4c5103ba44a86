#include "meaning/learn.h"

#include "meaning/samples.h"

#define SHARED_COST 100
#define TWIN_COMMITS 4 /* A crashed node may still handle the few messages that were under way. */

static const struct sample *origin_find(const struct samples *s, const struct layout_field *term)
{
    const struct sample *origin = s->first;
    EACH_SAMPLE (s, x) {
        const bool is_shorter =
            of(s, x, term) == of(s, origin, term) && of_log(s, x, LENGTH) < of_log(s, origin, LENGTH);
        if (!x->previous && (of(s, x, term) < of(s, origin, term) || is_shorter))
            origin = x;
    }
    return origin;
}

/* ---- ids and votes ---- */

static bool is_constant(const struct samples *s, const struct layout_field *f)
{
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, f) || of(s, x, f) == MISSING)
            return false;
    }
    return true;
}

static bool is_value_of(const struct samples *s, const struct layout_field *f, int64_t value)
{
    EACH_SAMPLE (s, x) {
        if (!x->previous && of(s, x, f) == value)
            return true;
    }
    return false;
}

static bool is_same_everywhere(const struct samples *s, const struct layout_field *f)
{
    size_t lives = 0;
    EACH_SAMPLE (s, x) {
        if (of(s, x, f) != of(s, s->first, f))
            return false;
        lives += !x->previous;
    }
    return lives > 1;
}

/* The id is the constant that votes name. If votes name nothing known, the name of the field decides. */
static void id_learn(const struct learning *l, const struct layout_field *vote)
{
    const struct samples *s = l->s;
    struct tally votes = {0};
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, vote) && of(s, x, vote) != MISSING)
            tally_add(&votes, of(s, x, vote), 1);
    }

    size_t most = 0;
    unsigned least_cost = UINT32_MAX;
    EACH_FIELD (s, f) {
        if (f->kind == FIELD_BOOL || !is_constant(s, f) || (!f->cost[MEANS_ID] && is_same_everywhere(s, f)))
            continue;
        const bool needs_votes = s->is_merged && vote && !f->cost[MEANS_ID];
        if (f->kind == FIELD_ENTRIES || (needs_votes && !vote_names_candidates(s, vote, f)))
            continue;
        /* An `id` that all nodes have is their group's. */
        const unsigned cost =
            f->cost[MEANS_ID] ? f->cost[MEANS_ID] + SHARED_COST * is_same_everywhere(s, f) : UINT32_MAX;
        size_t named = 0;
        for (size_t i = 0; i < votes.count; i++)
            named += is_value_of(s, f, votes.value[i]);
        if (named > most || (named == most && cost < least_cost)) {
            most = named;
            least_cost = cost;
            l->out->id = f;
        }
    }
    l->out->has_id_0 = l->out->id && l->out->id->kind == FIELD_NUMBER && is_value_of(s, l->out->id, 0);
    const bool is_count = vote && l->out->id && field_counts_votes(s, vote, l->out->id);
    l->out->vote = (most || !votes.count) && !is_count ? vote : NULL;

    /* A node whose peers were not recorded votes for ids that are not known here. */
    struct tally none = {0};
    EACH_SAMPLE (s, x) {
        const int64_t value = of(s, x, vote);
        if (x == l->origin || (rise_of(s, x, vote) && value <= 0))
            tally_add(&none, value, value != MISSING && !is_value_of(s, l->out->id, value));
    }
    learned_value_write(s, tally_best(&none), l->out->no_vote);
}

/* A worse name is taken only if the values of the better ones are no votes, and its own values change. */
static void id_and_vote_learn(const struct learning *l)
{
    const struct layout *layout = l->s->layout;
    const struct layout_field *best = layout_find(layout, MEANS_VOTE);
    id_learn(l, best);
    const struct learned with_best = *l->out;
    for (const struct layout_field *f = best; f && !l->out->vote && (f = layout_next(layout, MEANS_VOTE, f));) {
        if (field_changes(l->s, f))
            id_learn(l, f);
    }
    if (!l->out->vote)
        *l->out = with_best;
}

static bool is_replaced(const struct learning *l, const struct map *newest, const struct sample *x, uint64_t *key)
{
    *key = x->cluster * 31 + (uint64_t)of(l->s, x, l->out->id);
    return map_get(newest, *key) != x->first;
}

/* A node that goes on committing after another one took its id was not restarted: it is in another group. */
static void twins_learn(const struct learning *l)
{
    const struct samples *s = l->s;
    struct map newest = {0};
    struct tally commits = {0};
    EACH_SAMPLE (s, x) {
        uint64_t key;
        const bool is_old = is_replaced(l, &newest, x, &key);
        if (!x->previous)
            map_put(&newest, key, (void *)x);
        else if (is_old && rise_of(s, x, l->commit) > 0)
            tally_add(&commits, (int64_t)(intptr_t)x->first, 1);
    }
    map_fini(&newest);
    for (size_t i = 0; i < commits.count; i++)
        l->out->has_twins |= commits.points[i] >= TWIN_COMMITS;

    const struct layout_field *group = layout_find(s->layout, MEANS_GROUP);
    if (l->out->has_twins && group && is_constant(s, group) && !is_same_everywhere(s, group))
        l->out->group = group;
}

/* Whether a node went on after another one had begun with its id, in the run or only in its own process. */
static bool has_twins(const struct samples *s, const struct layout_field *id, const struct layout_field *group,
                      bool is_in_process)
{
    struct map newest = {0};
    bool has = false;
    EACH_SAMPLE (s, x) {
        const uint64_t name = map_pair_key((uint64_t)of(s, x, id), (uint64_t)of(s, x, group));
        const uint64_t key = map_pair_key(is_in_process ? x->process : x->cluster, name);
        if (!x->previous)
            map_put(&newest, key, (void *)x);
        has |= map_get(&newest, key) != x->first && rise_of(s, x, layout_find(s->layout, MEANS_TERM)) > 0;
    }
    map_fini(&newest);
    return has;
}

/* The samples of all processes show whether the votes name the ids, and whether the ids tell the nodes apart. */
static void id_check(const struct learning *l)
{
    const struct samples *s = l->s;
    struct learned *out = l->out;
    const bool is_voted_for = out->id && out->vote && vote_names_candidates(s, out->vote, out->id);
    const bool is_shared = out->id && has_twins(s, out->id, out->group, is_voted_for);
    out->has_twins = false;
    out->has_clusters = is_shared && is_voted_for;
    if (is_voted_for)
        return;

    out->vote = NULL;
    if (out->id && (is_shared || !out->id->cost[MEANS_ID] || is_same_everywhere(s, out->id)))
        out->id = out->leader_id = NULL;
}

/* ---- the end of a node ---- */

/* A flag that ever goes back to its first value does not mean the end. */
static const struct layout_field *end_flag_find(const struct samples *s, enum meaning m)
{
    const struct layout_field *f = layout_find(s->layout, m);
    const bool while_alive = m == MEANS_RUNNING;
    EACH_SAMPLE (s, x) {
        const bool is_alive = (of(s, x, f) != 0) == while_alive;
        if (x->previous ? is_alive && rise_of(s, x, f) : !is_alive && x == s->first)
            return NULL;
    }
    return f;
}

struct learning learn(const struct samples *s, struct learned *out)
{
    if (s->is_merged)
        behaviour_refute(s);
    behaviour_learn(s);
    struct learning l = {s, out, layout_find(s->layout, MEANS_TERM), layout_find(s->layout, MEANS_COMMIT),
                         .origin = NULL};
    *out = (struct learned){.evidence = s->first ? SAW_NODES : SAW_NOTHING, .term = l.term};
    if (!s->first)
        return l;
    l.origin = origin_find(s, l.term);
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, l.term))
            out->evidence = SAW_TERMS;
        out->has_entries |= rise_of_log(s, x, LENGTH) > 0;
    }

    id_and_vote_learn(&l);
    twins_learn(&l);
    role_learn(&l);
    out->stopped = end_flag_find(s, MEANS_STOPPED);
    out->running = end_flag_find(s, MEANS_RUNNING);
    log_learn(&l);
    commit_learn(&l);
    if (s->is_merged)
        id_check(&l);
    members_learn(&l);
    return l;
}
