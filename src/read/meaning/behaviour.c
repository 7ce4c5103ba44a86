/* Refutes fields whose values contradict their names, and finds the vote and the commit index if no name suggests them.
 * The tests ask where a value appears first. */
#include <assert.h>
#include <string.h>

#include "meaning/samples.h"
#include "meaning/vote_trial.h"
#include "util/search.h"

#define BEHAVIOUR_COST 20
#define EVIDENCE_LEAST 2 /* elections or commits */

bool record_set(struct map *highest, const struct sample *x, int64_t value)
{
    const uintptr_t known = (uintptr_t)map_get(highest, x->cluster);
    if (value <= 0 || (uint64_t)value <= known)
        return false;
    map_put(highest, x->cluster, (void *)(uintptr_t)value);
    return true;
}

bool field_is_unnamed(const struct layout_field *f)
{
    for (int m = 0; m < MEANINGS; m++) {
        if (f->cost[m])
            return false;
    }
    return f->kind == FIELD_NUMBER || f->kind == FIELD_TEXT;
}

/* The first node in a term votes for itself, and most nodes that adopt the term vote for that node. A field for the
 * leader has no such value before the election. */
static long vote_score(const struct samples *s, const struct layout_field *vote, const struct layout_field *id)
{
    const struct layout_field *term = layout_find(s->layout, MEANS_TERM);
    struct map highest = {0}, candidates = {0};
    long own = 0, others = 0, misses = 0;
    EACH_SAMPLE (s, x) {
        const struct sample *candidate = map_get(&candidates, x->cluster);
        const bool is_first = record_set(&highest, x, of(s, x, term));
        misses += rise_of(s, x, id) != 0;
        if (rise_of(s, x, term) <= 0)
            continue;
        if (is_first) {
            map_put(&candidates, x->cluster, (void *)x);
            own += of(s, x, vote) == of(s, x, id);
            misses += of(s, x, vote) != of(s, x, id);
        } else if (candidate && of(s, candidate, id) != of(s, x, id)) {
            others += of(s, x, vote) == of(s, candidate, id);
        }
    }
    map_fini(&highest);
    map_fini(&candidates);
    return own >= EVIDENCE_LEAST && others >= EVIDENCE_LEAST && 8 * misses <= own ? own + others : 0;
}

static const struct layout_field *vote_find(const struct samples *s)
{
    const struct layout_field *best = NULL;
    long most = 0;
    EACH_FIELD (s, vote) {
        EACH_FIELD (s, id) {
            const bool may_be_id = id->cost[MEANS_ID] || field_is_unnamed(id);
            const long score = field_is_unnamed(vote) && may_be_id && id != vote ? vote_score(s, vote, id) : 0;
            best = score > most ? vote : best;
            most = score > most ? score : most;
        }
    }
    return best;
}

/* The node that extends the longest log raises the field first, and later than the log. The others follow. */
static bool behaves_like_commit(const struct samples *s, const struct layout_field *f)
{
    struct map highest = {0}, longest = {0}, creators = {0};
    long decided = 0, followed = 0, misses = 0;
    bool has_cut = false;
    EACH_SAMPLE (s, x) {
        const int64_t length = of_log(s, x, LENGTH);
        const bool has_own_entry = of_log(s, x, LAST_TERM) == of(s, x, layout_find(s->layout, MEANS_TERM));
        if (rise_of_log(s, x, LENGTH) > 0 && has_own_entry && record_set(&longest, x, of_log(s, x, LAST_TERM)))
            map_put(&creators, x->cluster, (void *)x->first);
        has_cut |= rise_of_log(s, x, LENGTH) < 0;
        const bool is_first = record_set(&highest, x, of(s, x, f));
        const bool is_decided = map_get(&creators, x->cluster) == x->first && rise_of_log(s, x, LENGTH) <= 0;
        if (!rise_of(s, x, f))
            continue;
        decided += is_first && is_decided;
        followed += !is_first;
        misses += (is_first && !is_decided) || rise_of(s, x, f) < 0 || (!has_cut && of(s, x, f) > length);
    }
    map_fini(&highest);
    map_fini(&longest);
    map_fini(&creators);
    return decided >= EVIDENCE_LEAST && followed >= EVIDENCE_LEAST && 8 * misses <= decided + followed;
}

/* The index of the last applied entry behaves the same, but is behind. */
static const struct layout_field *commit_find(const struct samples *s)
{
    const struct layout_field *best = NULL;
    EACH_FIELD (s, f) {
        if (!field_is_unnamed(f) || f->kind != FIELD_NUMBER || !behaves_like_commit(s, f))
            continue;
        long lead = 0;
        EACH_SAMPLE (s, x)
            lead += NUMBER_ORDER(of(s, x, f), of(s, x, best));
        best = lead > 0 ? f : best;
    }
    return best;
}

bool field_changes(const struct samples *s, const struct layout_field *f)
{
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, f))
            return true;
    }
    return false;
}

bool field_counts_votes(const struct samples *s, const struct layout_field *vote, const struct layout_field *id)
{
    const struct layout_field *term = layout_find(s->layout, MEANS_TERM), *role = named_role_find(s);
    struct vote_trial trial = {0};
    EACH_SAMPLE (s, x) {
        const int64_t value = of(s, x, vote), own_role = of(s, x, role);
        const bool has_candidacy = own_role != MISSING && (own_role == role->leader || own_role == role->candidate);
        vote_trial_see(&trial, &(struct vote_sample){x->cluster, of(s, x, id), of(s, x, term),
                                                     value == MISSING ? VOTE_NO_VALUE : value, has_candidacy});
    }
    return vote_trial_finish(&trial);
}

/* A vote that never changes may be a copy of the id, unless each node was first seen in an election. */
static bool shows_voting(const struct samples *s, const struct layout_field *vote)
{
    EACH_SAMPLE (s, x) {
        if (!x->previous && of(s, x, layout_find(s->layout, MEANS_TERM)) <= 0)
            return field_changes(s, vote);
    }
    return true;
}

/* A candidate may forget to vote for itself, so the vote of any node counts. The samples may lack the later candidates,
 * so one term confirms a field with the name of an id. */
bool vote_names_candidates(const struct samples *s, const struct layout_field *vote, const struct layout_field *id)
{
    const struct layout_field *term = layout_find(s->layout, MEANS_TERM);
    struct map highest = {0}, candidates = {0};
    size_t elections = 0, named = 0;
    const bool may_be_id = id != vote && id->kind == vote->kind && (id->cost[MEANS_ID] || field_is_unnamed(id));
    if (!may_be_id || field_changes(s, id) || !shows_voting(s, vote))
        return false;
    EACH_SAMPLE (s, x) {
        if (record_set(&highest, x, of(s, x, term))) {
            elections += x->previous != NULL;
            map_put(&candidates, x->cluster, (void *)x);
        }
        const struct sample *candidate = map_get(&candidates, x->cluster);
        if (!candidate || of(s, x, vote) == MISSING)
            continue;
        const bool is_for_itself = rise_of(s, x, vote) && of(s, x, vote) == of(s, x, id);
        if (is_for_itself || of(s, x, vote) == of(s, candidate, id)) {
            named++;
            map_remove(&candidates, x->cluster);
        }
    }
    map_fini(&highest);
    map_fini(&candidates);
    return named && (id->cost[MEANS_ID] || 2 * named >= elections) && !field_counts_votes(s, vote, id);
}

static bool behaves_like_vote(const struct samples *s, const struct layout_field *vote)
{
    EACH_FIELD (s, id) {
        if (vote_names_candidates(s, vote, id))
            return true;
    }
    return false;
}

/* A part that only a leader has, or another class of an interface. */
static bool is_often_missing(const struct samples *s, const struct layout_field *f)
{
    size_t all = 0, missing = 0;
    EACH_SAMPLE (s, x) {
        all++;
        missing += of(s, x, f) == MISSING;
    }
    return f->kind == FIELD_TEXT || f->kind == FIELD_IDS ? missing == all : 4 * missing > all;
}

static bool is_usual_term(const struct layout_field *f)
{
    const char *dot = strrchr(f->path, '.');
    return name_is_usual(dot ? dot + 1 : f->path, MEANS_TERM);
}

/* A run may have only one term. So a field that counts rounds does not refute one with the usual name. */
static bool is_idle_term(const struct samples *s, const struct layout_field *term)
{
    if (field_changes(s, term))
        return false;
    EACH_FIELD (s, f) {
        const bool is_rival = f->cost[MEANS_TERM] && (is_usual_term(f) || !is_usual_term(term));
        if (is_rival && field_changes(s, f))
            return true;
    }
    return false;
}

void behaviour_refute(const struct samples *s)
{
    struct layout *l = s->layout;
    bool has_commits = false;
    assert(s->is_merged);
    for (struct layout_field *f = l->field; f < l->field + l->fields; f++) {
        if (f->cost[MEANS_TERM] && is_idle_term(s, f))
            f->cost[MEANS_TERM] = 0;
        has_commits |= f->cost[MEANS_COMMIT] && field_changes(s, f) && !is_often_missing(s, f);
    }
    for (struct layout_field *f = l->field; f < l->field + l->fields; f++) {
        if (f != layout_find(l, MEANS_TERM) && is_often_missing(s, f))
            memset(f->cost, 0, sizeof f->cost);
        if (f->cost[MEANS_COMMIT] && has_commits && !field_changes(s, f))
            f->cost[MEANS_COMMIT] = 0;
        if (f->cost[MEANS_VOTE] && !behaves_like_vote(s, f))
            f->cost[MEANS_VOTE] = 0;
    }
}

void behaviour_learn(const struct samples *s)
{
    struct layout *l = s->layout;
    const struct layout_field *vote = layout_find(l, MEANS_VOTE) ? NULL : vote_find(s);
    if (vote)
        l->field[vote - l->field].cost[MEANS_VOTE] = BEHAVIOUR_COST;
    const bool lacks_commit = layout_find(l, MEANS_LOG) && !layout_find(l, MEANS_COMMIT);
    const struct layout_field *commit = lacks_commit ? commit_find(s) : NULL;
    if (commit)
        l->field[commit - l->field].cost[MEANS_COMMIT] = BEHAVIOUR_COST;
}
