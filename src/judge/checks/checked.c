/* What a verdict rests on: the clusters, what was compared, and what the recording does not show. */
#include "checks/checked.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "generic/generic.h"
#include "raft/marked.h"
#include "raft/needs.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/interpreter.h"
#include "util/text.h"

const char **checked_cluster_names(const struct verdict *v, size_t cluster, size_t *count)
{
    const char **name = xcalloc(checked_cluster_members(v, cluster) + 1, sizeof *name);
    *count = 0;
    for (size_t i = v->model->cluster[cluster].first_node; i < v->model->cluster[cluster].end_node; i++) {
        if (v->model->node[i].cluster == cluster && verdict_member(v, i))
            name[(*count)++] = v->model->node[i].name;
    }
    qsort(name, *count, sizeof *name, text_version_order);
    return name;
}

size_t checked_cluster_members(const struct verdict *v, size_t cluster)
{
    size_t count = 0;
    for (size_t i = v->model->cluster[cluster].first_node; i < v->model->cluster[cluster].end_node; i++)
        count += v->model->node[i].cluster == cluster && verdict_member(v, i);
    return count;
}

enum verdict_status checked_cluster_status(const struct verdict *v, size_t cluster)
{
    if (v->autopsy)
        return v->status;
    const struct raft_finding *f = raft_cluster_finding(v->model, cluster);
    if (f)
        return raft_finding_grade(v->model, f) == GRADE_SEEN ? VERDICT_VIOLATED : VERDICT_UNKNOWN;
    const struct gaps *all = &v->record.gaps;
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        if (gap_effect(gap) >= EFFECT_OPENS && (gap->cluster == GAP_ANY_CLUSTER || gap->cluster == cluster))
            return VERDICT_UNKNOWN;
    }
    return checked_cluster_members(v, cluster) > 1 ? VERDICT_NONE : VERDICT_UNKNOWN;
}

size_t *checked_clusters_sorted(const struct verdict *v, size_t *count)
{
    static const enum verdict_status worst_first[] = {VERDICT_VIOLATED, VERDICT_UNKNOWN, VERDICT_NONE};
    size_t *order = xcalloc(v->model->clusters + 1, sizeof *order);
    *count = 0;
    for (size_t s = 0; s < sizeof worst_first / sizeof *worst_first; s++) {
        for (size_t i = 0; i < v->model->clusters; i++) {
            if (checked_cluster_members(v, i) && checked_cluster_status(v, i) == worst_first[s])
                order[(*count)++] = i;
        }
    }
    return order;
}

enum log_sight checked_log_sight(const struct verdict *v, size_t node)
{
    const struct raft_node *n = &v->model->node[node];
    const struct raft_cluster *c = &v->model->cluster[n->cluster];
    if (n->own_log)
        return LOG_SEEN;

    /* A node that has only joined an election shows no log, also if its files or its state are read. */
    const bool has_had_entries = n->last || n->incarnation > 1 || n->book.offered;
    return has_had_entries && v->model->messages && (c->live || c->committed) ? LOG_INFERRED : LOG_UNKNOWN;
}

size_t checked_logs(const struct verdict *v, enum log_sight sight)
{
    size_t count = 0;
    for (size_t i = 0; i < v->model->nodes; i++)
        count += checked_log_sight(v, i) == sight && verdict_member(v, i);
    return count;
}

bool checked_has_entries(const struct verdict *v)
{
    return v->record.evidence.entries || checked_logs(v, LOG_INFERRED);
}

bool checked_saw_no_log(const struct verdict *v)
{
    bool has_cluster = v->record.has_unread_peers;
    for (size_t i = 0; i < v->model->clusters; i++)
        has_cluster |= checked_cluster_members(v, i) > 1;
    return has_cluster && !checked_logs(v, LOG_SEEN);
}

bool checked_may_be_own_raft(const struct verdict *v)
{
    for (size_t i = 0; i < v->model->clusters; i++) {
        const char *protocol = v->model->cluster[i].protocol;
        if (protocol && !protocol_is_generic(protocol))
            return false;
    }
    return !verdict_gap(v, GAP_LIBRARY);
}

/* A test in Python may drive nodes in another language. So if DRD knows nodes, one of those must be watchable. */
bool checked_has_watchable_process(const struct verdict *v)
{
    bool has_named = false, has_watchable = false, has_watchable_node = false;
    for (const struct store_process *p = v->process; p < v->process + v->processes; p++) {
        bool is_node = !store_process_is_helper(p) && p->node && !strchr(p->node, '#');
        for (size_t i = 0; i < v->model->processes; i++)
            is_node |= v->model->process[i].number == p->number && v->model->process[i].node >= 0;
        has_named |= is_node;
        has_watchable |= interpreter_is_watchable(p->exe);
        has_watchable_node |= is_node && interpreter_is_watchable(p->exe);
    }
    return has_named ? has_watchable_node : has_watchable;
}

bool checked_may_be_watched(const struct verdict *v)
{
    return !v->record.is_watched && checked_has_watchable_process(v);
}

/* Probes see only the requests that reach the library. */
static bool has_probed_cluster(const struct raft_model *m)
{
    for (size_t i = 0; i < m->clusters; i++) {
        if (m->cluster[i].protocol && !strcmp(m->cluster[i].protocol, PROBED_PROTOCOL))
            return true;
    }
    return false;
}

/* ---- how far the checks reached ---- */

/* Marks may show messages that no rule checks. */
static unsigned usable_sight(const struct verdict *v)
{
    return raft_model_uses_messages(v->model) ? ~0u : ~(unsigned)SIGHT_MESSAGES;
}

static unsigned sight_of(const struct verdict *v, size_t node)
{
    const struct evidence *e = &v->record.evidence;
    return node < e->nodes ? e->node[node].all : 0;
}

unsigned checked_node_sight(const struct verdict *v, size_t node)
{
    return sight_of(v, node) & usable_sight(v);
}

unsigned checked_cluster_sight(const struct verdict *v, size_t cluster)
{
    const struct raft_cluster *c = &v->model->cluster[cluster];
    unsigned sight = 0;
    for (size_t i = c->first_node; i < c->end_node; i++)
        sight |= v->model->node[i].cluster == cluster && verdict_member(v, i) ? sight_of(v, i) : 0;
    return sight & usable_sight(v);
}

static bool has_had_leader(const struct raft_cluster *c)
{
    for (const struct raft_term *t = c->term; t < c->term + c->terms; t++) {
        if (t->leaders)
            return true;
    }
    return false;
}

/* A node without DRD_NODE has another name after each restart, and a fix may change the number of restarts. */
static bool is_counted(const struct verdict *v, size_t node)
{
    return verdict_member(v, node) && v->model->node[node].member == node;
}

struct raft_reach checked_reach(const struct verdict *v)
{
    const struct raft_model *m = v->model;
    struct raft_reach reach = {.sight = v->record.has_compared_data ? SIGHT_STATES : 0};
    if (!v->record.evidence.nodes)
        return reach;

    for (size_t i = 0; i < m->nodes; i++) {
        reach.nodes += is_counted(v, i);
        reach.logs += is_counted(v, i) && m->node[i].own_log;
    }
    for (size_t i = 0; i < m->clusters; i++) {
        reach.sight |= checked_cluster_sight(v, i);
        reach.led += has_had_leader(&m->cluster[i]);
        if (m->committed && m->cluster[i].committed > reach.index)
            reach.index = m->cluster[i].committed;
    }
    reach.has_compared = m->compared != 0;
    reach.is_doubtful = verdict_gap(v, GAP_POSSIBLE) != NULL;
    reach.situations = m->situations;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++)
        reach.situations.broken |= UINT64_C(1) << situation_of_break(b) | UINT64_C(1) << b->situation.kind;
    return reach;
}

static unsigned failure_facts(const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    if (v->claims.failure == CLAIM_DIFFERENCE)
        return SIGHT_STATES;
    if (v->claims.failure == CLAIM_STALL)
        return SIGHT_MESSAGES;
    return (v->finding ? raft_property_facts(v->finding->property) : 0) | (b ? raft_class_facts(b->class) : 0);
}

/* A harmful rule that was broken before a test failed may be the cause. drd verify sees whether it always is. */
static struct situation cause_situation(const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    if (!b)
        return (struct situation){0};
    const bool may_harm = b->spoils != RAFT_SPOILS_NOTHING && !b->harmless && !b->is_latent && !*b->library;
    const bool is_apart = v->is_after_failure || v->is_rule_apart;
    const bool is_suspect = !is_apart && (may_harm || b->is_lasting || v->cause.explains_crash);
    switch (v->claims.failure) {
    case CLAIM_VIOLATION:
    case CLAIM_RULE: return b->situation;
    case CLAIM_CHECK:
    case CLAIM_CRASH: return is_suspect ? b->situation : (struct situation){0};
    case CLAIM_PROMISE: return v->finding ? b->situation : (struct situation){0};
    default: return (struct situation){0};
    }
}

/* The fewest of the facts `seen` that show the broken rule and the violation. The facts with high bits are dropped
 * first, because any source of facts gives those with low bits. */
static unsigned least_facts(const struct verdict *v, unsigned seen)
{
    const struct raft_finding *f = v->finding;
    const bool are_twins = f && f->side[0].variant && f->side[0].variant->has_twin;
    const unsigned kept = are_twins ? SIGHT_COMMANDS : 0;
    for (unsigned bit = 1u << (SIGHTS - 1); bit; bit >>= 1) {
        const unsigned rest = seen & ~bit;
        const bool shows_violation = !f || !raft_property_lacks(f->property, rest);
        if (!(bit & kept) && shows_violation && !raft_class_lacks(v->cause.rule_break->class, rest))
            seen = rest;
    }
    return seen;
}

/* A correct program need not do all that a faulty one did: it may elect fewer leaders, and commit fewer entries. So the
 * need has only the facts that the finding and its rule can use, and the work up to the finding's index. If the rule's
 * situation is known, it stands for that work, and any source of facts will do. */
static struct raft_reach failure_need(const struct verdict *v, const struct raft_reach *reach)
{
    const struct raft_finding *f = v->finding;
    struct raft_reach need = {.sight = failure_facts(v), .nodes = reach->nodes, .led = reach->led};
    need.logs = need.sight & SIGHT_LOG ? reach->logs : 0;
    need.has_compared = need.sight & SIGHT_COMMITS;
    need.index = f && need.sight & SIGHT_COMMITS ? f->index : 0;
    raft_reach_lower(&need, reach);

    const struct situation situation = cause_situation(v);
    if (!situation.kind)
        return need;
    return (struct raft_reach){
        .sight = least_facts(v, need.sight), .nodes = need.nodes, .led = need.led, .situation = situation};
}

/* In a search, many runs end before two nodes have committed. The reach of all its runs shows whether any did. */
static const struct gap *open_gap(const struct verdict *v)
{
    const struct gaps *all = &v->record.gaps;
    if (v->outcome != RUN_PASSED || !v->model->nodes)
        return NULL;
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        if (gap_effect(gap) == EFFECT_OPENS && gap->kind != GAP_NOTHING_COMPARED)
            return gap;
    }
    return NULL;
}

struct raft_seen checked_seen(const struct verdict *v)
{
    struct raft_seen seen;
    memset(&seen, 0, sizeof seen); /* The cache stores the padding too. */
    seen.reach = checked_reach(v);
    seen.need = failure_need(v, &seen.reach);
    seen.has_unfit_file = verdict_gap(v, GAP_PROBE_FILE) != NULL;
    seen.is_watched = v->record.is_watched;
    text_copy(v->record.guessed, seen.guessed, sizeof seen.guessed);
    if (v->cause.rule_break)
        text_copy(raft_cluster_test(&v->model->cluster[v->cause.rule_break->cluster]) ?: "", seen.test,
                  sizeof seen.test);
    text_copy(verdict_problem(v) ?: "", seen.problem, sizeof seen.problem);

    const struct gap *open = open_gap(v);
    text_copy(open ? open->reason : "", seen.open, sizeof seen.open);
    return seen;
}

/* An adapter beside such a source may show what the source lacks, but then nothing is unread. */
bool checked_has_own_source(const struct verdict *v)
{
    const struct evidence *e = &v->record.evidence;
    if (v->record.probes != PROBES_NONE)
        return v->record.probes != PROBES_SHIPPED;
    for (const struct node_sight *n = e->node; n < e->node + e->nodes; n++) {
        if ((n->from[FROM_LINES] | n->from[FROM_MARKS]) & SIGHT_TERMS)
            return true;
    }
    return false;
}

unsigned checked_parts_unread(const struct verdict *v)
{
    const struct raft_reach reach = checked_reach(v);
    const unsigned seen = raft_reach_parts(&reach);
    if (checked_has_own_source(v))
        return (PARTS_ALL | (seen & SIGHT_LOG ? SIGHT_COMMANDS : 0)) & ~seen;
    return has_probed_cluster(v->model) ? PARTS_COMPARED & ~seen : 0;
}

/* ---- gaps ---- */

void checked_parts_note(struct verdict *v)
{
    char words[SIGHT_WORDS];
    const unsigned unread = v->finding || !v->model->nodes ? 0 : checked_parts_unread(v);
    if (unread & PARTS_COMPARED)
        verdict_gap_add(v, GAP_PARTS, "no %s were seen, so the rules about them were not checked",
                        sight_words(unread & PARTS_COMPARED, "or", words));
    if (unread & SIGHT_COMMANDS)
        verdict_gap_add(v, GAP_COMMANDS, "no commands were seen, so only the terms of the entries were compared");
}

static void client_gaps_add(struct verdict *v)
{
    const char *reason = NULL;
    if (!v->record.evidence.responses)
        reason = "no responses to clients were seen, so lost writes and stale reads were not checked";
    else if (!v->history.operations)
        reason = "the clients' keys and values were not seen, so lost writes and stale reads were not checked";
    else if (has_probed_cluster(v->model) && !v->history.reads)
        reason = "only writes reached the Raft library, so stale reads were not checked";
    else if (has_probed_cluster(v->model))
        reason = "reads that do not ask the Raft library first (VerifyLeader, ReadIndex) were not checked";
    if (reason)
        verdict_gap_add(v, GAP_CLIENTS, "%s", reason);

    if (v->history.unknown_keys)
        verdict_gap_add(v, GAP_KEYS,
                        "linearizability is unknown for %" PRIu64 " of %" PRIu64 " keys: "
                        "writes are missing from the recording, or the search reached its limit",
                        v->history.unknown_keys, v->history.keys);
}

void verdict_evidence(struct verdict *v, struct evidence_counter *counter)
{
    struct evidence *evidence = &v->record.evidence;
    *evidence = counter->evidence;
    counter->evidence = (struct evidence){0};
    if (counter->is_all_unchecked) /* No kind of fact counts as seen. */
        evidence->nodes = 0;
    if (*counter->unchecked)
        verdict_gap_add(v, v->model->nodes ? GAP_MARKS_LEFT_OUT : GAP_NODES_MISSED, "%s", counter->unchecked);
    if (v->finding || !v->model->nodes)
        return;

    const size_t inferred = checked_logs(v, LOG_INFERRED);
    const char *own_advice =
        checked_may_be_watched(v) ? "; --watch-state reads them (docs/own-raft.md)" : " (docs/own-raft.md)";
    if (inferred)
        verdict_gap_add(v, GAP_INFERRED_LOGS,
                        "the log%s of %zu node%s only inferred from messages, so the real logs may differ%s",
                        text_plural(inferred), inferred, inferred == 1 ? " was" : "s were",
                        checked_may_be_own_raft(v) ? own_advice : "");
    if (!evidence->applies)
        verdict_gap_add(v, GAP_STATES,
                        "no applied entries were seen, so the state machines were not compared (docs/marks.md)");
    else if (!evidence->states)
        verdict_gap_add(v, GAP_STATES,
                        "the state after each apply was not seen, so only the order of applies was checked");
    client_gaps_add(v);
    if (!evidence->writes)
        verdict_gap_add(v, GAP_DISK, "no writes of Raft state to disk were seen, so durability was not checked");
}
