#include "diff/sight.h"

#include <stdlib.h>

#include "diff/align.h"
#include "drd/drd.h"
#include "generic/generic.h"
#include "util/alloc.h"
#include "util/text.h"

/* Every election has these facts, unless the sources omit them. */
#define ELECTION_KINDS (1u << RAFT_FACT_VOTE | 1u << RAFT_FACT_ROLE)

void sight_init(struct sight *s, const struct raft_model *finished)
{
    *s = (struct sight){.sources_of = xcalloc(finished->nodes + 1, sizeof *s->sources_of)};
}

void sight_fini(struct sight *s)
{
    map_fini(&s->sources);
    map_fini(&s->bare_terms);
    free(s->sources_of);
}

static void source_add(struct sight *s, int node, const char *name)
{
    const uint64_t source = map_text_key(name), pair = map_pair_key((uint64_t)node, source);
    if (!map_get(&s->sources, pair))
        s->sources_of[node] += source;
    map_put(&s->sources, pair, s);
}

void sight_see(struct sight *s, const struct raft_observation *seen)
{
    const struct raft_fact *f = seen->fact;
    if (seen->node < 0 || !f->protocol)
        return;
    s->kinds |= 1u << f->kind;
    s->has_candidates |= f->kind == RAFT_FACT_ROLE && f->role == DRD_CANDIDATE;
    if (f->kind == RAFT_FACT_TERM)
        source_add(s, seen->node, f->protocol);
    if (!f->message || f->message->type != RAFT_APPEND_ENTRIES)
        return;
    if (f->message->commit_only && text_is(f->protocol, GENERIC_PROTOCOL))
        map_put(&s->bare_terms, map_pair_key(0, f->message->term), s);
    else
        s->has_positions = true;
}

static bool have_same_sources(const struct sight s[2], const struct diff *d)
{
    for (size_t node = 0; node < d->run[0]->model->nodes; node++) {
        const size_t other = d->pair[node];
        if (other < d->run[1]->model->nodes && s[0].sources_of[node] != s[1].sources_of[other])
            return false;
    }
    return true;
}

/* A run that ends early lacks many facts, whatever DRD can read. */
static bool has_election(const struct diff_run *r)
{
    bool has_leader = r->kinds >> DIFF_LEADER & 1;
    for (size_t node = 0; node < r->nodes; node++)
        has_leader |= r->node[node].commit > 1; /* Index 1 may be the first configuration. */
    return has_leader;
}

enum sight_overlap sight_compare(const struct sight s[2], const struct diff *d)
{
    /* The lanes already leave out what only one of two probe files reads. */
    if (d->run[0]->probes != d->run[1]->probes && have_same_sources(s, d))
        return OVERLAP_ALL;
    if (!has_election(d->run[0]) || !has_election(d->run[1]))
        return OVERLAP_ALL;
    if (s[0].has_positions != s[1].has_positions)
        return OVERLAP_NOTHING;
    const bool have_same_kinds =
        !((s[0].kinds ^ s[1].kinds) & ELECTION_KINDS) && s[0].has_candidates == s[1].has_candidates;
    if (have_same_kinds && have_same_sources(s, d))
        return OVERLAP_ALL;
    return d->run[0]->messages && d->run[1]->messages ? OVERLAP_MESSAGES : OVERLAP_NOTHING;
}

bool sight_lacks_position(const struct sight s[2], uint64_t term)
{
    const uint64_t key = map_pair_key(0, term);
    return map_get(&s[0].bare_terms, key) || map_get(&s[1].bare_terms, key);
}
