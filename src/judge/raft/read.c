#include "raft/read.h"

#include <stdlib.h>
#include <string.h>

#include "printed/state.h"
#include "raft/division.h"
#include "raft/likeness.h"
#include "raft/lives.h"
#include "raft/order.h"
#include "raft/outage.h"
#include "sources/probed.h"
#include "sources/walk.h"
#include "store/derived.h"
#include "trace/slow.h"

#define DATAGRAMS 1024 /* far more than a cluster has in flight */

/* What the latest pass has seen of the claims in raft/basis.h. */
struct evidence {
    struct raft_conduct *conduct;
    struct raft_bonds *bonds;
};

/* What a pass must know before its first fact. */
struct layout {
    struct raft_shared shared;
    struct raft_groups groups;
    struct raft_relays relays;
    struct raft_keep keep[RAFT_KEEPS];
    size_t keeps;
    struct evidence *evidence; /* is filled in; NULL if an earlier model has the basis */
};

struct pass {
    const struct raft_reading *reading;
    struct raft_model *model;
    struct layout *learned;    /* NULL if the layout is known already */
    struct evidence *evidence; /* may be NULL */
    struct map beginnings;     /* for raft_relays_see */
    struct datagram {
        uint64_t key;
        uint32_t sender;
    } datagram[DATAGRAMS]; /* by the key of their contents, or by their pipe */
};

static struct raft_observation fact_observe(struct raft_model *model, const struct raft_observer *observer,
                                            size_t observers, const struct raft_fact *fact)
{
    struct raft_observation seen = {.fact = fact, .model = model, .node = raft_model_step(model, fact)};
    if (seen.node >= 0)
        seen.cluster = model->node[seen.node].cluster;

    for (size_t i = 0; i < observers; i++)
        observer[i].see(observer[i].context, &seen);
    return seen;
}

void raft_read_fact(struct raft_model *model, const struct raft_observer *observer, size_t observers,
                    const struct raft_fact *fact)
{
    fact_observe(model, observer, observers, fact);
}

static void evidence_fini(struct evidence *evidence)
{
    raft_conduct_destroy(evidence->conduct);
    raft_bonds_destroy(evidence->bonds);
}

static void evidence_reset(struct evidence *evidence, struct store *s)
{
    evidence_fini(evidence);
    *evidence = (struct evidence){raft_conduct_create(probed_is_guessed(s), state_summary_load(s).is_guessed),
                                  raft_bonds_create()};
}

static void pass_fact(void *context, const struct raft_fact *fact)
{
    struct pass *pass = context;
    const struct raft_reading *r = pass->reading;
    if (r->accepts && !r->accepts(r->accepts_context, fact))
        return;
    if (raft_relays_has(&pass->model->relays, fact->process) || (r->skip_deliveries && fact_is_delivery(fact)))
        return;

    const struct raft_observation seen = fact_observe(pass->model, r->observer, r->observers, fact);
    if (pass->evidence) {
        raft_conduct_see(pass->evidence->conduct, &seen);
        raft_bonds_see(pass->evidence->bonds, &seen);
    }
    if (pass->learned) {
        raft_shared_see(&pass->learned->shared, fact);
        raft_groups_see(&pass->learned->groups, fact);
        raft_relays_see(&pass->learned->relays, &pass->beginnings, fact);
    }
}

static bool pass_event(void *context, const struct trace_event *event)
{
    const struct pass *pass = context;
    const struct raft_reading *r = pass->reading;
    if (r->tap.event)
        r->tap.event(r->tap.context, event);
    return !r->event || r->event(r->event_context, event);
}

static void pass_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                       const struct flow_at *at)
{
    const struct pass *pass = context;
    const struct flow_end *other = end->connection->end[!end->side];
    (void)data;
    if (way == FLOW_RECEIVED && length && other)
        pass->reading->tap.arrival(pass->reading->tap.context, at, other->opened.process);
}

/* A receiver need not ask for the sender's address, so the contents identify a datagram. */
static bool pass_parcel(void *context, const struct flow_parcel *parcel)
{
    struct pass *pass = context;
    if (parcel->channel && !pass->reading->tap.has_pipes)
        return false;
    if (!parcel->data.data)
        return true;
    const uint64_t key = parcel->channel ?: map_key(parcel->data.data, parcel->data.length);
    struct datagram *d = &pass->datagram[key % DATAGRAMS];
    if (parcel->way == FLOW_SENT)
        *d = (struct datagram){key, parcel->at.process};
    else if (d->key == key)
        pass->reading->tap.arrival(pass->reading->tap.context, &parcel->at, d->sender);
    return true;
}

static struct raft_model *model_begin(const struct raft_reading *r, const struct layout *known)
{
    struct raft_model *m = raft_model_create();
    m->unjudged = r->skip_rules;
    raft_model_processes(m, r->run->process, r->run->processes);
    if (known) {
        raft_shared_copy(&m->shared, &known->shared);
        raft_groups_copy(&m->groups, &known->groups);
        memcpy(m->keep, known->keep, sizeof m->keep);
        m->keeps = known->keeps;
        m->relays = known->relays;
    }
    if (r->keep.last) {
        m->keeps -= m->keeps == RAFT_KEEPS;
        m->keep[m->keeps++] = r->keep;
    }

    for (size_t i = 0; i < r->observers; i++) {
        if (r->observer[i].reset)
            r->observer[i].reset(r->observer[i].context, m);
    }
    return m;
}

/* Reads the run once, either with the layout `known` or to fill `learned`. */
static struct raft_model *pass_run(const struct raft_reading *r, const struct layout *known, struct layout *learned,
                                   struct drd_error *e)
{
    struct pass pass = {.reading = r, .model = model_begin(r, known), .learned = learned};
    pass.evidence = learned ? learned->evidence : known->evidence;
    if (pass.evidence)
        evidence_reset(pass.evidence, r->run->store);
    const struct walk_listener listener = {&pass, pass_fact, .bytes = r->tap.arrival ? pass_bytes : NULL,
                                           .event = r->event || r->tap.event ? pass_event : NULL,
                                           .parcel = r->tap.arrival ? pass_parcel : NULL};
    const bool is_first = learned && !learned->relays.count;
    bool is_read = r->unread && is_first
                       ? protocol_walk_unread(r->run->store, pass_fact, &pass, r->unread, r->latencies, e)
                       : protocol_walk_all(r->run->store, &listener, e);
    map_free(&pass.beginnings);
    if (!is_read || !raft_model_is_whole(pass.model, e)) {
        raft_model_destroy(pass.model);
        return NULL;
    }
    raft_model_finish(pass.model);
    return pass.model;
}

static struct raft_model *pass_again(const struct raft_reading *r, struct raft_model *previous,
                                     const struct layout *known, struct drd_error *e)
{
    raft_model_destroy(previous);
    return pass_run(r, known, NULL, e);
}

/* Completes the groups after the first pass. They have no speakers if the model had the clusters right. */
static bool groups_decide(const struct raft_reading *r, struct layout *layout, const struct raft_model *m,
                          struct drd_error *e)
{
    bool is_apart = raft_groups_apart(&layout->groups, &layout->shared, m);
    const bool has_outage = raft_outage_any(&layout->groups);
    const bool needs_files = has_outage || raft_lives_need_files(&layout->groups, m);
    struct storage_links links = {0};
    if (needs_files && !storage_links_read(&links, r->run->store, e))
        return false;

    if (has_outage)
        is_apart |= raft_outage_split(&layout->groups, m, &links);
    if (!derived_is_hidden(r->run->store)) /* Earlier releases joined no lives, and their fingerprints stay aliases. */
        raft_lives_find(&layout->groups, m, &links);
    storage_links_fini(&links);
    if (!is_apart)
        raft_groups_keep_only_lives(&layout->groups);
    return true;
}

static void probed_node_see(void *shared, const struct raft_fact *fact)
{
    raft_shared_see(shared, fact);
}

/* Probes name their nodes, so the first pass can begin with the layout that it will probably find. Sets `is_final` if
 * it has found just that. */
static struct raft_model *pass_first(const struct raft_reading *r, struct layout *layout, bool *is_final,
                                     struct drd_error *e)
{
    struct layout expected = {.relays = layout->relays};
    if (!slow_is_chosen(getenv(SLOW_VARIABLE), "layout"))
        probed_nodes_tell(r->run, probed_node_see, &expected.shared);

    const bool is_expected = expected.shared.processes != 0;
    struct raft_model *m = pass_run(r, is_expected || expected.relays.count ? &expected : NULL, layout, e);
    *is_final = is_expected ? raft_shared_is_same(&expected.shared, &layout->shared) : !layout->shared.processes;
    raft_shared_fini(&expected.shared);
    return m;
}

/* Reads the run again if the behaviour of nodes without messages shows several clusters. */
static struct raft_model *clusters_divide(const struct raft_reading *r, struct raft_model *m, struct layout *layout,
                                          struct raft_division *division, struct drd_error *e)
{
    if (!raft_division_place(division, layout->evidence->bonds, m, &layout->groups))
        return m;
    m = pass_again(r, m, layout, e);
    return m && raft_division_review(division, m, &layout->groups) ? pass_again(r, m, layout, e) : m;
}

static struct raft_model *read_with_layout(const struct raft_reading *r, struct layout *layout,
                                           struct raft_division *division, struct drd_error *e)
{
    bool is_final;
    struct raft_model *m = pass_first(r, layout, &is_final, e);
    if (m && layout->relays.count) { /* That pass took them for nodes. */
        raft_model_destroy(m);
        raft_groups_fini(&layout->groups);
        raft_shared_fini(&layout->shared);
        *layout = (struct layout){.relays = layout->relays, .evidence = layout->evidence};
        m = pass_first(r, layout, &is_final, e);
    }
    if (!m || !groups_decide(r, layout, m, e)) {
        raft_model_destroy(m);
        return NULL;
    }
    if (layout->groups.speakers || layout->groups.lives || !is_final)
        m = pass_again(r, m, layout, e);
    if (m)
        m = clusters_divide(r, m, layout, division, e);

    /* The model keeps only a digest of old entries. A finding at such an index needs the details. */
    layout->keeps = m ? raft_model_revisit(m, layout->keep) : 0;
    return layout->keeps ? pass_again(r, m, layout, e) : m;
}

/* A part of the facts may lack clusters, and then has other numbers for the rest. */
static void basis_copy(struct raft_model *m, const struct raft_model *like)
{
    for (size_t i = 0; i < m->clusters; i++) {
        struct raft_cluster *c = &m->cluster[i];
        const struct raft_cluster *same = i < like->clusters ? &like->cluster[i] : NULL;
        if (!same || same->group != c->group || same->named_group != c->named_group || same->part != c->part)
            continue;
        c->basis = same->basis;
        if (!*c->doubt)
            memcpy(c->doubt, same->doubt, sizeof c->doubt);
    }
}

struct raft_model *raft_read(const struct raft_reading *r, struct drd_error *e)
{
    if (r->like) {
        const struct layout borrowed = {
            .shared = r->like->shared, .groups = r->like->groups, .relays = r->like->relays};
        struct raft_model *m = pass_run(r, &borrowed, NULL, e);
        if (m) { /* A part of the facts may lack nodes, which would number the others differently. */
            short_names_fini(&m->short_names);
            short_names_copy(&m->short_names, &r->like->short_names);
            basis_copy(m, r->like);
        }
        return m;
    }

    struct evidence evidence = {0};
    struct layout layout = {.evidence = &evidence};
    struct raft_division division = {.store = r->run->store};
    struct raft_model *m = read_with_layout(r, &layout, &division, e);
    if (m) {
        raft_likeness_set(evidence.conduct, m);
        raft_unity_set(&division, evidence.bonds, m);
        raft_order_check(r, m);
    }
    raft_division_fini(&division);
    evidence_fini(&evidence);
    raft_groups_fini(&layout.groups);
    raft_shared_fini(&layout.shared);
    return m;
}
