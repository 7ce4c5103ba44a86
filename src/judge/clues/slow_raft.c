/* What Raft did while a request waited. DRD does not know which entry is the request's, so it times all entries of that
 * period. */
#include <stdlib.h>
#include <sys/param.h>

#include "clues/slow.h"
#include "util/alloc.h"
#include "util/units.h"

struct appended {
    uint64_t index;
    struct flow_at at;
};

struct commits {
    const struct slow_request *slow;
    size_t cluster;
    uint64_t last; /* the highest index so far */
    struct appended *entry;
    size_t entries, committed;
    uint64_t longest; /* ns from an append to its commit */
    struct appended slowest;
};

const struct progress_cluster *slow_cluster_of(const struct conclusion *c, uint32_t process)
{
    const struct progress_cluster *found = NULL;
    for (const struct raft_process *p = c->model->process; p < c->model->process + c->model->processes; p++) {
        if (p->number != process || p->node < 0 || c->model->node[p->node].cluster >= c->progress.clusters)
            continue;
        const struct progress_cluster *cluster = &c->progress.cluster[c->model->node[p->node].cluster];
        if (found && found != cluster)
            return NULL;
        found = cluster;
    }
    return found;
}

/* The last reign that began before this time. NULL: there is none. */
static const struct progress_reign *reign_at(const struct slow_request *s, uint64_t time)
{
    size_t count = s->cluster ? s->cluster->reigns : 0;
    while (count && s->cluster->reign[count - 1].begin.time > time)
        count--;
    return count ? &s->cluster->reign[count - 1] : NULL;
}

static bool has_election(const struct slow_request *s)
{
    const struct progress_reign *r = reign_at(s, s->request.from);
    return r && (r != reign_at(s, s->request.until) || (r->elections.count && r->elections.since < s->request.until));
}

bool slow_waits_for_raft(const struct slow_request *s)
{
    for (size_t i = 0; s->cluster && i < s->cluster->waits; i++) {
        const struct progress_wait *w = &s->cluster->wait[i];
        if (MIN(w->to, s->request.until) >= MAX(w->from, s->request.from) + s->duration / 2)
            return true;
    }
    return has_election(s);
}

/* ---- commits ---- */

static uint64_t index_appended(const struct raft_fact *fact)
{
    if (fact->kind == RAFT_FACT_APPEND)
        return fact->entry.index;
    const struct raft_message *m = fact->message;
    return m && m->type == RAFT_APPEND_ENTRIES && m->entries ? m->entry[m->entries - 1].index : 0;
}

static void commits_see(void *context, const struct raft_observation *seen)
{
    struct commits *c = context;
    const struct raft_fact *fact = seen->fact;
    if (seen->node < 0 || seen->cluster != c->cluster)
        return;

    const uint64_t index = index_appended(fact);
    if (index > c->last && fact->time >= c->slow->request.from && fact->time <= c->slow->request.until)
        *ARRAY_ADD(c->entry, c->entries) = (struct appended){index, raft_fact_at(fact)};
    c->last = MAX(c->last, index);

    const uint64_t commit = seen->model->cluster[c->cluster].committed;
    for (; c->committed < c->entries && c->entry[c->committed].index <= commit; c->committed++) {
        const struct appended *e = &c->entry[c->committed];
        if (fact->time > e->at.time + c->longest) {
            c->longest = fact->time - e->at.time;
            c->slowest = *e;
        }
    }
}

/* False: there is nothing to say about the entries. */
static bool commits_describe(const struct commits *c, struct reason *out)
{
    const struct slow_request *s = c->slow;
    const struct appended *open = c->committed < c->entries ? &c->entry[c->committed] : NULL;
    if (open && s->request.until - open->at.time >= s->duration / 4)
        *out = (struct reason){.kind = REASON_COMMIT_MISSING,
                               .at = open->at,
                               .index = open->index,
                               .duration = s->request.until - open->at.time};
    else if (c->longest >= s->duration / 4)
        *out = (struct reason){
            .kind = REASON_COMMIT_LATE, .at = c->slowest.at, .index = c->slowest.index, .duration = c->longest};
    else if (c->entries && c->entry->at.time - s->request.from >= s->duration / 2)
        *out = (struct reason){
            .kind = REASON_NOTHING_APPENDED, .at = c->entry->at, .duration = c->entry->at.time - s->request.from};
    else if (c->entries && !open)
        *out = (struct reason){.kind = REASON_COMMITS_IN_TIME,
                               .at = c->entry->at,
                               .index = c->entry[c->entries - 1].index,
                               .duration = roundup(c->longest + 1, MILLISECOND)};
    else
        return false;
    return true;
}

static bool commits_add(const struct slow_request *s, struct reasons *out)
{
    const struct conclusion_run *run = s->run;
    struct commits c = {.slow = s, .cluster = (size_t)(s->cluster - s->conclusion->progress.cluster)};
    const struct raft_observer observer = {.context = &c, .see = commits_see};
    const struct raft_reading reading = {
        run->store, run->process, run->processes, &observer, 1, .skip_rules = true, .like = s->conclusion->model};
    struct raft_model *again = raft_read(&reading, NULL);
    struct reason r;
    const bool is_told = again && commits_describe(&c, &r);
    if (is_told)
        reasons_add(out, r);
    raft_model_destroy(again);
    free(c.entry);
    return is_told;
}

void slow_add_raft(const struct slow_request *s, struct reasons *out)
{
    const struct progress_reign *before = reign_at(s, s->request.from);
    const struct progress_reign *after = reign_at(s, s->request.until);
    if (has_election(s)) {
        const bool has_winner = after != before && after->leader >= 0;
        reasons_add(out, (struct reason){.kind = REASON_ELECTION_RAN,
                                         .at = has_winner ? after->begin : (struct flow_at){0},
                                         .node = has_winner ? s->conclusion->model->node[after->leader].name : NULL,
                                         .term = has_winner ? after->term : 0,
                                         .from = has_winner ? after->begin.time : 0});
    } else if (before && before->shows_commits) {
        const bool continues = commits_add(s, out);
        reasons_add(out, (struct reason){.kind = REASON_NO_ELECTION, .continues = continues});
    }
}
