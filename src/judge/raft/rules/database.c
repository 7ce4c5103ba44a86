/* The databases of state machines, such as etcd's: T23, T24, and T16 for a snapshot that is not loaded.
 *
 * A database is written in batches and stores the index of the last entry that changed it, so two nodes seldom show the
 * same index. They can be compared all the same. A later index never has a lower revision, and one revision has one
 * content. The stored index is the state machine's own claim, and says nothing about what Raft has committed. */

#include "raft/rules/database.h"

#include "util/search.h"

/* 0 unless the index is known to be in no log. A node that is alone may apply an entry before it writes it. */
static uint64_t log_end_before(const struct step *s, uint64_t index)
{
    uint64_t end = 0;
    size_t members = 0;
    for (const struct raft_node *n = s->model->node + s->cluster->first_node; n < s->model->node + s->cluster->end_node;
         n++) {
        if (n->cluster != s->node->cluster || !n->speaks)
            continue;
        members++;
        end = n->last > end ? n->last : end;
    }
    return members > 1 && !s->node->pending_count && end < index ? end : 0;
}

static struct point point_make(const struct step *s, const struct point *previous)
{
    const struct raft_fact *f = s->fact;
    struct point p = {.index = f->entry.index, .revision = f->revision, .digest = f->entry.digest};
    p.at = step_witness(s, RAFT_HOW_APPLIED, true);
    if (f->loaded)
        p.at.how = RAFT_HOW_LOADED;
    else
        p.log_end = log_end_before(s, p.index);
    p.is_last = s->node->last <= p.index && !s->node->pending_count && !node_is_alone(s->node);
    p.is_as_found = previous ? previous->is_as_found && previous->revision == p.revision : f->loaded;
    return p;
}

static void resume_note(struct database *d, const struct point *p)
{
    const struct point *previous = latest(d);
    d->resumed = *p;
    d->snapshot = 0;
    d->is_installed = previous && previous->at.process == p->at.process && previous->index < p->index;
    d->before_leap = d->after_leap = (struct point){0};
    for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
        if (d->point[i].index == p->index && d->point[i].log_end) {
            d->resumed.log_end = d->point[i].log_end;
            d->ahead = d->point[i];
        }
    }
}

static void change_note(struct database *d, const struct point *p)
{
    const struct point *previous = latest(d);
    if (p->log_end && !d->resumed.log_end)
        d->ahead = *p;
    if (previous && is_set(&d->resumed) && !is_set(&d->after_leap) && is_leap(previous, p)) {
        d->before_leap = *previous;
        d->after_leap = *p;
    }
}

/* --- comparing --- */

static void agreement_note(struct database *d, const struct point *p)
{
    if (is_set(&d->resumed) && p->at.order > d->resumed.at.order && p->revision > d->resumed.revision)
        d->resumed = (struct point){0};
}

/* The closest point of another node that contradicts `p`, or NULL. */
static const struct point *compare(struct step *s, struct databases *all, struct database *own, const struct point *p)
{
    const struct point *found = NULL;
    for (size_t node = s->cluster->first_node; node < s->cluster->end_node; node++) {
        struct database *d = each_at(&all->node, node);
        if (!d || d == own || s->model->node[node].cluster != s->node->cluster)
            continue;
        for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
            const struct point *other = &d->point[i];
            if (other->tear)
                continue;
            if (contradict(p, other) &&
                (!found || number_distance(p->index, other->index) < number_distance(p->index, found->index)))
                found = other;
            if (agree(p, other)) {
                agreement_note(own, p);
                agreement_note(d, other);
            }
        }
    }
    return found;
}

/* --- the cause --- */

static void blame_repeat(struct step *s, const struct database *d)
{
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->node->term, d->resumed.index, "again");
    break_text(b, "again",
               "{} applied entries again that its database already held: it went from revision {} at "
               "index {} to revision {} at index {}",
               say_subject(s->node->name), say_number(d->before_leap.revision), say_index(d->before_leap.index),
               say_number(d->after_leap.revision), say_index(d->after_leap.index));
    break_reason(b, &d->resumed.at, "opens its database at index {}", say_index(d->resumed.index));
    if (b)
        b->at = d->after_leap.at;
}

static void blame_ahead(struct step *s, const struct database *d)
{
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->node->term, d->resumed.index, "ahead");
    break_text(b, "ahead", "{} resumed after index {}, which its database claimed to hold but had not applied",
               say_subject(s->node->name), say_index(d->resumed.index));
    break_reason(b, &d->ahead.at, "stores index {} in its database, while the logs end at index {}",
                 say_index(d->ahead.index), say_index(d->ahead.log_end));
    if (!d->resumed.log_end)
        break_likely(b, SIGHT_APPLIES,
                     "the stored index was ahead of the log at another time; for index {} this was not seen",
                     say_index(d->resumed.index));
    if (b)
        b->at = d->resumed.at;
}

static void blame_resume(struct step *s, const struct database *d)
{
    const char *shape = d->is_installed ? "installed" : "restarted";
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->node->term, d->resumed.index, shape);
    break_text(b, shape, "{} skipped or repeated entries after {} at index {}: its database has differed since then",
               say_subject(s->node->name), say_text(d->is_installed ? "it installed a snapshot" : "its restart"),
               say_index(d->resumed.index));
    break_likely(b, SIGHT_APPLIES,
                 "individual applies were not seen; an entry may also have had a different outcome on this node (T24)");
    if (b)
        b->at = d->resumed.at;
}

static void blame_outcome(struct step *s, const struct point *p, const struct point *other)
{
    uint64_t index = p->index > other->index ? p->index : other->index;
    struct raft_break *b = break_add(s, RAFT_T24, RAFT_SPOILS_STATE, s->node->term, index, "");
    break_text(b, "outcome", "{} and {} have different states after the same entries, up to index {}",
               say_node(s->model->node[other->at.node].name), say_node(s->node->name), say_index(index));
    break_likely(b, SIGHT_APPLIES,
                 "individual applies were not seen; a node may also have skipped or repeated an entry (T23)");
    const struct raft_witness *learnt = commit_learnt(s->node, p->index);
    if (b && learnt)
        b->at = *learnt;
}

/* Whether the database gained more revisions than entries on its way to `p`. */
static bool leaps_to(const struct database *d, const struct point *p)
{
    for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
        if (d->point[i].revision && d->point[i].at.order < p->at.order && is_leap(&d->point[i], p))
            return true;
    }
    return false;
}

/* Whether a third node has been in the state `p`. */
static bool is_shared(const struct step *s, const struct databases *all, const struct point *p)
{
    for (size_t node = s->cluster->first_node; node < s->cluster->end_node; node++) {
        const struct database *d = each_at(&all->node, node);
        if (!d || node == p->at.node || s->model->node[node].cluster != s->node->cluster)
            continue;
        for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
            if (agree(p, &d->point[i]))
                return true;
        }
    }
    return false;
}

/* The snapshot took the place of entries that the node had not applied, and its database is still the old one. */
static bool skips_snapshot(const struct raft_node *n, const struct database *d, const struct point *p)
{
    return d->snapshot && d->snapshot <= n->compacted && d->snapshot < p->index && d->snapshot_at.order < p->at.order;
}

static void blame_snapshot(struct step *s, const struct database *d)
{
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_STATE, s->node->term, d->snapshot, "not loaded");
    break_text(b, "not-loaded", "{} installed a snapshot up to index {}, but kept using its old database",
               say_subject(s->node->name), say_index(d->snapshot));
    break_likely(b, SIGHT_APPLIES,
                 "it was not seen to open the database of the snapshot; it may also have skipped entries (T23)");
    if (b)
        b->at = d->snapshot_at;
}

/* The same entries made different numbers of changes. A skipped entry is assumed unless something shows a repeated one.
 */
static void blame_count(struct step *s, const struct databases *all, const struct point *fewer,
                        const struct point *more)
{
    bool repeats =
        leaps_to(each_at(&all->node, more->at.node), more) || (is_shared(s, all, fewer) && !is_shared(s, all, more));
    const struct point *p = repeats ? more : fewer;
    const struct point *other = repeats ? fewer : more;
    const struct database *d = each_at(&all->node, p->at.node);
    struct step of = *s;
    of.node = &s->model->node[p->at.node];
    if (!repeats && skips_snapshot(of.node, d, p)) {
        blame_snapshot(&of, d);
        return;
    }

    struct raft_break *b = break_add(&of, RAFT_T23, RAFT_SPOILS_STATE, of.node->term, fewer->index, "count");
    break_text(b, repeats ? "more" : "fewer",
               "{} {} an entry up to index {}: the same entries made {} changes than on {}", say_subject(of.node->name),
               say_text(repeats ? "repeated" : "skipped"), say_index(fewer->index),
               say_text(repeats ? "more" : "fewer"), say_node(s->model->node[other->at.node].name));
    break_or(b, RAFT_T24,
             "individual applies were not seen, and a conditional write may have succeeded on only one node");
    if (b)
        b->at = p->at;
}

/* The two nodes need not have applied the same entries: their logs differ, or one broke a rule about its log. */
static bool is_log_spoiled(struct raft_model *m, const struct point *p, const struct point *other)
{
    const struct raft_slot *own = raft_node_slot(&m->node[p->at.node], p->index);
    const struct raft_slot *others = raft_node_slot(&m->node[other->at.node], p->index);
    if (own && others && own->variant->term != others->variant->term)
        return true;

    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        bool is_theirs = b->at.node == p->at.node || b->at.node == other->at.node;
        bool is_about_log = b->spoils == RAFT_SPOILS_LOG || b->spoils == RAFT_SPOILS_ACK;
        if (is_theirs && is_about_log && !b->harmless && b->healed.how == RAFT_HOW_NONE && b->index <= p->index)
            return true;
    }
    return false;
}

/* How much speaks for this node's having gone wrong when it resumed. */
enum suspicion { SUSPICION_NONE, SUSPICION_RESUMED, SUSPICION_WAS_AHEAD, SUSPICION_PROVED };

static enum suspicion suspicion(const struct database *d)
{
    if (!is_set(&d->resumed))
        return SUSPICION_NONE;
    if (is_set(&d->after_leap) || d->resumed.log_end)
        return SUSPICION_PROVED;
    if (d->resumed.is_as_found)
        return SUSPICION_NONE;
    return is_set(&d->ahead) ? SUSPICION_WAS_AHEAD : SUSPICION_RESUMED;
}

static void blame(struct step *s, struct databases *all, const struct point *p, const struct point *other)
{
    const struct database *own = each_at(&all->node, p->at.node);
    const struct database *others = each_at(&all->node, other->at.node);
    if (own->resumed.is_tear_certain || others->resumed.is_tear_certain)
        return; /* That restart has its break already. */

    bool is_tied = suspicion(own) == suspicion(others);
    bool is_own = is_tied ? p->revision <= other->revision : suspicion(own) > suspicion(others);
    const struct database *d = is_own ? own : others;
    struct step of = *s;
    of.node = &s->model->node[is_own ? p->at.node : other->at.node];

    if (suspicion(d) < SUSPICION_PROVED && is_log_spoiled(s->model, p, other))
        return;

    if (suspicion(d) == SUSPICION_NONE && p->revision && other->revision && p->revision != other->revision)
        blame_count(s, all, is_own ? p : other, is_own ? other : p);
    else if (suspicion(d) == SUSPICION_NONE)
        blame_outcome(s, p, other);
    else if (is_set(&d->after_leap))
        blame_repeat(&of, d);
    else if (is_set(&d->ahead))
        blame_ahead(&of, d);
    else
        blame_resume(&of, d);
}

static bool has_finding(const struct step *s, enum raft_property property)
{
    for (size_t i = 0; i < s->model->findings; i++) {
        if (s->model->finding[i].property == property && s->model->finding[i].cluster == s->node->cluster)
            return true;
    }
    return false;
}

static struct raft_side side_of(const struct point *p)
{
    return (struct raft_side){
        .value = p->digest, .index = p->index, .revision = p->revision, .witness = {p->at}, .witnesses = 1};
}

/* Logs that have diverged explain the difference. So does whatever happened before the recording. */
static void report(struct step *s, struct databases *all, const struct point *p, const struct point *other)
{
    bool is_from_start = p->is_as_found && other->is_as_found;
    const size_t first_break = s->model->breaks;
    if (!is_from_start && !has_finding(s, RAFT_STATE_MACHINE_SAFETY)) {
        blame(s, all, p, other);
        const bool has_break = s->model->breaks > first_break;
        torn_index_suspect(s, all, p, other, has_break ? &s->model->rule_break[s->model->breaks - 1] : NULL);
    }
    raft_databases_differ(s->model, s->node->cluster, (struct raft_side[]){side_of(other), side_of(p)}, is_from_start);
}

static void snapshot_note(struct step *s, struct database *d, uint64_t index)
{
    if (index <= s->node->commit)
        return;
    d->snapshot = index;
    d->snapshot_at = step_witness(s, RAFT_HOW_HEARD, true);
}

static void before(struct step *s, void *state)
{
    struct databases *all = state;
    if (s->fact->kind == RAFT_FACT_RECEIVED && s->fact->message->type == RAFT_INSTALL_SNAPSHOT)
        snapshot_note(s, each_of(s, &all->node, sizeof(struct database)), s->fact->message->prev_index);
    if (s->fact->kind != RAFT_FACT_APPLY || !s->fact->from_database || !s->fact->entry.index)
        return;

    struct database *d = each_of(s, &all->node, sizeof *d);
    struct point p = point_make(s, latest(d));
    const struct point *previous = latest(d);
    const bool is_unchanged = previous && is_same_state(previous, &p);
    if (s->fact->loaded && is_unchanged && previous->at.process == p.at.process)
        return; /* A defragmented copy is no new state, and the node has not resumed from it. */
    if (s->fact->loaded)
        resume_note(d, &p);
    else
        change_note(d, &p);

    struct point *own = &d->point[d->points++ % POINTS_KEPT];
    *own = p;
    torn_index_before(s, all, previous, own);
    const bool is_compared = !own->tear && !has_finding(s, RAFT_STATE_DETERMINISM);
    const struct point *other = is_compared ? compare(s, all, d, own) : NULL;
    if (other)
        report(s, all, own, other);
    torn_index_after(s, all, previous, own);
}

const struct raft_rules rules_database = {
    .size = sizeof(struct databases),
    .each = sizeof(struct database),
    .before = before,
};
