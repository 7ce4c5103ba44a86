#include "meaning/vote_trial.h"

#include "util/alloc.h"

struct voter {
    int64_t term, vote;
    int64_t named, named_term; /* its latest value but `none`, which a restart brings back */
    bool stands;               /* in `term`, by its role or its own vote */
    bool is_first;             /* in `term`. A bug may make a candidate show nothing else. */
};

static struct voter *voter_find(const struct vote_trial *t, uint64_t cluster, int64_t id)
{
    return map_get(&t->nodes, map_pair_key(cluster, (uint64_t)id));
}

/* Whether a candidate's field has risen by one, from a value that it got in this term. */
static bool is_increment(const struct voter *before, const struct vote_sample *now)
{
    const bool is_of_term = before->vote > 0 && before->vote == before->named && before->named_term == now->term;
    return before->stands && is_of_term && now->vote > 0 && now->vote - 1 == before->vote;
}

static void change_count(struct vote_trial *t, const struct voter *before, const struct vote_sample *now)
{
    const struct voter *named = voter_find(t, now->cluster, now->vote);
    const bool is_own = now->vote == now->id;
    const bool names_candidate = !is_own && named && (named->stands || named->is_first) && named->term >= now->term;
    const bool is_confirmed = names_candidate && named->vote == now->vote;
    if (is_increment(before, now) && !is_confirmed) {
        t->counts++;
        return;
    }
    if (is_own || (now->vote == 0 && !names_candidate)) /* 0 may be an id, or no vote. */
        return;

    const bool may_name_unseen_node = !named && !(before->stands && before->term == now->term);
    if (names_candidate || may_name_unseen_node)
        t->votes += !now->has_candidacy; /* In a split election, a count of 1 names a candidate too. */
    else
        t->counts++;
}

void vote_trial_see(struct vote_trial *t, const struct vote_sample *now)
{
    if (!t->nodes.count)
        t->none = now->vote;
    struct voter *v = voter_find(t, now->cluster, now->id);
    if (!v) {
        v = xmemdup(&(struct voter){.term = now->term, .vote = now->vote}, sizeof *v);
        map_put(&t->nodes, map_pair_key(now->cluster, (uint64_t)now->id), v);
    }

    const bool is_new = now->vote != v->vote && now->vote != t->none && now->vote != VOTE_NO_VALUE;
    const bool is_reloaded = now->vote == v->named && now->term == v->named_term;
    if (is_new && !is_reloaded && now->term > 0)
        change_count(t, v, now);

    const bool begins_term = now->term > (int64_t)(uintptr_t)map_get(&t->highest, now->cluster);
    if (begins_term)
        map_put(&t->highest, now->cluster, (void *)(uintptr_t)now->term);
    v->is_first = (v->is_first && v->term == now->term) || begins_term;
    v->stands = (v->stands && v->term == now->term) || now->has_candidacy || now->vote == now->id;
    v->term = now->term;
    v->vote = now->vote;
    if (is_new) {
        v->named = now->vote;
        v->named_term = now->term;
    }
}

bool vote_trial_finish(struct vote_trial *t)
{
    map_free(&t->nodes);
    map_fini(&t->highest);
    return t->counts && t->counts >= t->votes;
}
