/* Who the nodes are, whether they are one cluster, whether they can form a majority, and whether their databases
 * store the right members. */
#include "autopsy/check.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define FAILED_TERMS 3 /* Fewer terms without an entry are common. */

/* --- identity --- */

/* With `by_address`, a member must also be at the same address. True if either node has no configuration. */
static bool share_a_member(const struct disk *x, const struct disk *y, bool by_address)
{
    for (size_t i = 0; i < x->peers; i++) {
        const struct disk_peer *same = x->peer[i].is_member ? disk_peer(y, x->peer[i].id) : NULL;
        if (same && same->is_member && (!by_address || !strcmp(same->address, x->peer[i].address)))
            return true;
    }
    return !x->members || !y->members;
}

/* Why two nodes are of different clusters; NULL if they may be of one. */
static const char *foreign_reason(struct autopsy *a, size_t i, size_t k)
{
    const struct disk *x = &a->disk[i];
    const struct disk *y = &a->disk[k];
    const struct log_pair *logs = &a->pair[i * a->disks + k];
    if (x->format->adapter != y->format->adapter)
        return say(a, "Its files are from %s, not from %s.", x->format->system, y->format->system);
    if (*x->cluster && *y->cluster)
        return strcmp(x->cluster, y->cluster) ? say(a, "Its cluster id is %s, not %s.", x->cluster, y->cluster) : NULL;

    /* Without cluster ids. A node that lags may have missed changes of addresses and members. */
    const bool have_other_history = logs->conflicts || (!logs->equal_commands && logs->differences);
    if (!share_a_member(x, y, true) && have_other_history)
        return "Its members and its log are different.";
    if (!share_a_member(x, y, false) && !logs->equal_commands)
        return "They have no member and no command in common.";
    if (!logs->equal_commands && logs->conflicts > 1)
        return say(a, "The logs have no command in common, and differ from index %" PRIu64 " on despite equal terms.",
                   logs->first_conflict);
    return NULL;
}

static bool duplicate_report(struct autopsy *a, size_t node, size_t other)
{
    const struct disk *d = &a->disk[node];
    const struct disk *o = &a->disk[other];
    const struct finding f = {.kind = FINDING_DUPLICATE, .node = node, .others = NODE(other)};
    if (d->listing.inode && d->listing.inode == o->listing.inode && d->listing.device == o->listing.device) {
        finding_add(a, f, "%s and %s are the same files.", o->name, d->name);
        return true;
    }
    if (*d->id && !strcmp(d->id, o->id)) {
        finding_add(a, f,
                    "%s and %s are two copies of one node: both have the id %s. Their logs end at index %" PRIu64
                    " and %" PRIu64 ".",
                    o->name, d->name, d->id, o->last, d->last);
        return true;
    }
    if (!*d->id && !*o->id && d->digest == o->digest)
        finding_add(a, (struct finding){.kind = FINDING_IDENTICAL, .node = node, .others = NODE(other)},
                    "%s and %s have equal files, which hold no node id. They may be two copies of one node.", o->name,
                    d->name);
    return false;
}

void check_identity(struct autopsy *a)
{
    uint64_t at_odds[AUTOPSY_NODES_MAX] = {0};
    a->peers = 0;
    for (size_t i = 0; i < a->disks; i++) {
        a->peers |= NODE(i) & ~a->unread;
        EACH_NODE (k, a->peers & NODE(i) ? a->peers : 0) {
            at_odds[i] |= i != k && foreign_reason(a, i, k) ? NODE(k) : 0;
            at_odds[k] |= i != k && foreign_reason(a, k, i) ? NODE(i) : 0;
        }
    }

    size_t node;
    for (uint64_t others; (others = odd_node_take(a, at_odds, &node));) {
        a->peers &= ~NODE(node);
        finding_add(a, (struct finding){.kind = FINDING_FOREIGN, .node = node, .others = others},
                    "%s belongs to a different cluster than %s. %s", a->disk[node].name, say_nodes(a, others),
                    foreign_reason(a, node, (size_t)__builtin_ctzll(others)));
    }

    EACH_NODE (i, a->peers) {
        EACH_NODE (k, a->peers & (NODE(i) - 1)) {
            if (a->peers & NODE(i) && duplicate_report(a, i, k))
                a->peers &= ~NODE(a->disk[i].last > a->disk[k].last ? k : i);
        }
    }
}

/* --- the configuration --- */

struct census {
    size_t node; /* whose configuration it is */
    size_t voters;
    size_t present;     /* voters that the given nodes can be */
    const char *absent; /* voters that no given node is; "" if that is not known */
};

static void non_member_report(struct autopsy *a, size_t node, const struct disk *holder)
{
    const struct disk *d = &a->disk[node];
    bool are_addresses = true;
    for (const struct disk_peer *p = holder->peer; p < holder->peer + holder->peers; p++)
        are_addresses &= !p->is_member || !strcmp(p->id, p->address);

    const char *why = are_addresses
                          ? "Its members have their addresses as ids, as before version 3 of the Raft protocol. "
                            "With version 3, the node does not find itself there."
                          : "It was removed, or has not joined.";
    finding_add(a, (struct finding){.kind = FINDING_NOT_MEMBER, .node = node},
                "%s has the id %s, which is not in the latest configuration. %s", d->name, d->id, why);
}

static struct census census_take(struct autopsy *a, size_t node)
{
    const struct disk *d = &a->disk[node];
    struct census c = {.node = node, .absent = ""};
    size_t unknown = 0;
    EACH_NODE (i, a->peers) {
        const struct disk *other = &a->disk[i];
        const struct disk_peer *peer = disk_peer(d, other->id);
        const bool is_member = peer && peer->is_member;
        unknown += !*other->id || (!is_member && !other->format->has_exact_id);
        if (*other->id && !is_member)
            non_member_report(a, i, d);
    }

    for (const struct disk_peer *p = d->peer; p < d->peer + d->peers; p++) {
        c.voters += p->is_voter;
        if (p->is_voter && node_with_id(a, p->id))
            c.present++;
        else if (p->is_voter && !unknown)
            c.absent = say(a, "%s%s%s", c.absent, *c.absent ? ", " : "", p->id);
    }
    c.present = c.present + unknown < c.voters ? c.present + unknown : c.voters;
    return c;
}

static bool elections_report(struct autopsy *a, size_t best)
{
    const uint64_t last_term = a->disk[best].last_term;
    uint64_t nodes = 0;
    uint64_t lowest = UINT64_MAX;
    uint64_t highest = 0;
    EACH_NODE (i, a->peers) {
        if (a->disk[i].term < last_term + FAILED_TERMS)
            continue;
        nodes |= NODE(i);
        lowest = MIN(lowest, a->disk[i].term);
        highest = MAX(highest, a->disk[i].term);
    }
    if (!nodes)
        return false;

    const char *terms = lowest == highest ? say(a, "term %" PRIu64, highest)
                                          : say(a, "terms between %" PRIu64 " and %" PRIu64, lowest, highest);
    /* A node that is cut off raises its term, while the others may keep their leader. */
    a->has_no_leader =
        2 * (size_t)__builtin_popcountll(a->peers & ~nodes) <= disk_voters(&a->disk[best]) || nodes == a->peers;
    finding_add(a, (struct finding){.kind = FINDING_ELECTIONS, .node = (size_t)__builtin_ctzll(nodes)},
                "%s reached %s, but no log has an entry after term %" PRIu64 ". %s", say_nodes(a, nodes), terms,
                last_term,
                a->has_no_leader ? "There was probably no leader since then."
                                 : "The other nodes did not join these elections.");
    return true;
}

/* A node that rejoins under a new id leaves its old id in the configuration. Only one of the two can ever answer. */
static bool twice_report(struct autopsy *a, const struct census *c, const struct disk_peer *p,
                         const struct disk_peer *q)
{
    if (!p->is_voter || !q->is_voter || !*p->address || strcmp(p->address, q->address) != 0)
        return false;

    const struct disk *owner = node_with_id(a, p->id) ? node_with_id(a, p->id) : node_with_id(a, q->id);
    const char *who = say(a, "The ids %s and %s both have the address %s.", p->id, q->id, p->address);
    if (owner)
        who =
            say(a, "%s is a member twice. It has the id %s, and its old id %s is still a voter at the same address %s.",
                owner->name, owner->id, strcmp(owner->id, p->id) ? p->id : q->id, p->address);
    const size_t majority = c->voters / 2 + 1;
    const char *effect =
        c->voters - 1 == majority ? " If one more node stops, there is no majority and no leader." : "";
    finding_add(a, (struct finding){.kind = FINDING_MEMBER_TWICE, .node = owner ? (size_t)(owner - a->disk) : c->node},
                "%s The cluster has %zu voters and needs %zu, but only %zu can answer.%s", who, c->voters, majority,
                c->voters - 1, effect);
    return true;
}

void check_members(struct autopsy *a)
{
    if (!a->best)
        return;
    const size_t best = (size_t)__builtin_ctzll(a->best);
    const struct disk *d = &a->disk[best];
    const bool are_elections_failing = elections_report(a, best);
    if (!d->members)
        return;

    const struct census c = census_take(a, best);
    bool has_twice = false;
    for (size_t i = 0; i < d->peers; i++) {
        for (size_t k = 0; k < i; k++)
            has_twice |= twice_report(a, &c, &d->peer[k], &d->peer[i]);
    }

    /* Somebody who looks at one directory has not said that the others are gone. */
    const char *absent = *c.absent ? say(a, " No directory was given for %s.", c.absent) : "";
    const bool is_complete_input = __builtin_popcountll(a->peers) > 1 || are_elections_failing;
    if (2 * c.present <= c.voters && is_complete_input && autopsy_is_readable(a))
        finding_add(a, (struct finding){.kind = FINDING_NO_MAJORITY, .node = best},
                    "The given nodes cannot form a majority: they are %zu of %zu voters, and a majority is %zu.%s",
                    c.present, c.voters, c.voters / 2 + 1, absent);
    else if (c.present < c.voters && !has_twice && (size_t)__builtin_popcountll(a->peers) == a->disks)
        finding_add(a, (struct finding){.kind = FINDING_NOT_GIVEN, .node = best}, "%zu of %zu voters were examined.%s",
                    c.present, c.voters, absent);
}

/* --- the members in the databases --- */

#define IN_CLUSTER (STORED_LEARNER | STORED_VOTER)

/* Before 3.5, etcd stores its applied index only with a change of a key, and a restore keeps the backup's members. */
static bool is_before_3_5(const struct disk *d)
{
    return strverscmp(d->data_version, "3.5") < 0;
}

/* Whether `logged` has every change of the members after index `first` and up to `last`. */
static bool log_covers(const struct disk *d, uint64_t first, uint64_t last)
{
    const bool has_start = d->logged.count && d->logged.member[0].index == MAX(d->snapshot, 1);
    const bool continues = d->last == d->snapshot || disk_next_index(d, d->snapshot + 1) == d->snapshot + 1;
    const bool is_whole = has_start && continues && d->logged.count < DISK_PEERS_MAX && !disk_is_damaged(d, STORED_LOG);
    return is_whole && d->snapshot <= first && first <= d->last && last <= d->last;
}

/* The highest index whose change the database may hold. */
static uint64_t stored_until(const struct disk *d)
{
    if (!d->format->is_fallback && d->applied <= d->last)
        return d->last;
    return is_before_3_5(d) ? UINT64_MAX : d->applied;
}

static struct stored_member member_stored(const struct disk *d, const char *id)
{
    struct stored_member found = {.status = STORED_ABSENT};
    for (const struct stored_member *m = d->stored.member; m < d->stored.member + d->stored.count; m++) {
        if (strcmp(m->id, id) != 0)
            continue;
        if (found.status == STORED_ABSENT)
            found = *m;
        found.status |= m->status; /* The id may be in both buckets. */
    }
    return found;
}

/* The member by the log up to `index`. Its own `index` is 0 if neither the snapshot nor an entry names it. */
static struct stored_member member_logged(const struct disk *d, const char *id, uint64_t index)
{
    struct stored_member found = {.status = STORED_ABSENT | (d->snapshot ? STORED_REMOVED : 0)};
    for (const struct stored_member *m = d->logged.member; m < d->logged.member + d->logged.count; m++) {
        if (m->index > index || strcmp(m->id, id) != 0)
            continue;
        found.index = m->index;
        found.status = m->status;
        if (!m->keeps_urls)
            memcpy(found.urls, m->urls, sizeof found.urls);
    }
    return found;
}

static bool member_fits(const struct stored_member *stored, const struct stored_member *allowed)
{
    const bool have_urls = *stored->urls && *allowed->urls;
    return !(stored->status & ~allowed->status) && (!have_urls || !strcmp(stored->urls, allowed->urls));
}

static bool member_fits_log(const struct disk *d, const char *id, uint64_t index)
{
    const struct stored_member stored = member_stored(d, id);
    struct stored_member logged = member_logged(d, id, index);
    const bool may_be_restored = d->snapshot && is_before_3_5(d);
    if (may_be_restored)
        logged.status |= STORED_REMOVED | (logged.index ? 0 : IN_CLUSTER);
    return member_fits(&stored, &logged);
}

struct misfit {
    size_t count; /* of the records that differ */
    const char *id;
    uint64_t index;
};

static struct misfit misfit_at(const struct disk *d, uint64_t index)
{
    struct misfit found = {.index = index};
    for (size_t i = 0; i < d->logged.count + d->stored.count; i++) {
        const char *id = i < d->logged.count ? d->logged.member[i].id : d->stored.member[i - d->logged.count].id;
        if (!member_fits_log(d, id, index) && !found.count++)
            found.id = id;
    }
    return found;
}

/* The database may hold changes after its applied index, so it is compared with the configuration that fits best. */
static struct misfit misfit_find(const struct disk *d)
{
    struct misfit best = misfit_at(d, d->applied);
    for (size_t i = 0; best.count && i < d->logged.count; i++) {
        const struct misfit later = misfit_at(d, MAX(d->applied, d->logged.member[i].index));
        if (later.count <= best.count)
            best = later;
    }
    return best;
}

/* Whether some log shows that the member did not change between the states of two databases. */
static bool is_unchanged(const struct autopsy *a, const struct disk *x, const struct disk *y, const char *id)
{
    const uint64_t first = MIN(x->applied, y->applied);
    const uint64_t last = MAX(stored_until(x), stored_until(y));
    if (first == last)
        return true;
    EACH_NODE (i, a->peers) {
        if (!log_covers(&a->disk[i], first, last))
            continue;
        const struct stored_member m = member_logged(&a->disk[i], id, last);
        const bool may_be_published_later = m.index && m.status & STORED_ABSENT && is_before_3_5(x);
        return m.index <= first && !may_be_published_later;
    }
    return false;
}

/* The id of a member that two databases store differently for no reason; NULL: there is none. */
static const char *difference_find(const struct autopsy *a, const struct disk *x, const struct disk *y)
{
    for (size_t i = 0; i < x->stored.count + y->stored.count; i++) {
        const char *id = i < x->stored.count ? x->stored.member[i].id : y->stored.member[i - x->stored.count].id;
        const struct stored_member in_x = member_stored(x, id);
        const struct stored_member in_y = member_stored(y, id);
        if ((in_x.status != in_y.status || !member_fits(&in_x, &in_y)) && is_unchanged(a, x, y, id))
            return id;
    }
    return NULL;
}

static const char *say_status(struct autopsy *a, struct stored_member m)
{
    if (!(m.status & IN_CLUSTER))
        return m.status == STORED_REMOVED ? "a removed member" : "no member";
    return say(a, "a %s%s%s", m.status & STORED_VOTER ? "voter" : "learner", *m.urls ? " at " : "", m.urls);
}

static const char *say_stored(struct autopsy *a, const struct disk *d, const char *id)
{
    const struct stored_member m = member_stored(d, id);
    const bool is_in_both = m.status & IN_CLUSTER && m.status & STORED_REMOVED;
    return say(a, "%s%s", say_status(a, m), is_in_both ? ", and also a removed member" : "");
}

static void members_report(struct autopsy *a, struct finding f, const char *id, const char *contrast)
{
    assert(id);
    const struct disk *d = &a->disk[f.node];
    const struct disk *owner = node_with_id(a, id);
    f.kind = FINDING_MEMBERS;
    f.file = listing_name(&d->listing, d->database_file);
    finding_add(a, f, "In the database of %s, %s%s is %s. %s", d->name, id, owner ? say(a, " (%s)", owner->name) : "",
                say_stored(a, d, id), contrast);
}

void check_stored_members(struct autopsy *a)
{
    uint64_t unreported = 0;
    EACH_NODE (i, a->peers) {
        const struct disk *d = &a->disk[i];
        if (!d->is_database_whole || !d->stored.count || d->stored.count == DISK_PEERS_MAX)
            continue;
        const struct misfit misfit = log_covers(d, d->applied, d->last) ? misfit_find(d) : (struct misfit){0};
        if (!misfit.count) {
            unreported |= NODE(i);
            continue;
        }
        const struct stored_member m = member_logged(d, misfit.id, misfit.index);
        const uint64_t index = m.index ? m.index : misfit.index;
        const char *source = index && index == d->snapshot ? "snapshot at" : "log up to";
        members_report(a, (struct finding){.node = i, .first = m.index, .last = m.index}, misfit.id,
                       say(a, "By its %s index %" PRIu64 ", it is %s.", source, index, say_status(a, m)));
    }

    uint64_t at_odds[AUTOPSY_NODES_MAX] = {0};
    EACH_NODE (i, unreported) {
        EACH_NODE (k, unreported & (NODE(i) - 1)) {
            if (!difference_find(a, &a->disk[i], &a->disk[k]))
                continue;
            at_odds[i] |= NODE(k);
            at_odds[k] |= NODE(i);
        }
    }
    size_t node;
    for (uint64_t others; (others = odd_node_take(a, at_odds, &node));) {
        const size_t other = (size_t)__builtin_ctzll(others);
        const struct disk *y = &a->disk[other];
        const char *id = difference_find(a, &a->disk[MAX(node, other)], &a->disk[MIN(node, other)]);
        members_report(a, (struct finding){.node = node, .others = others}, id,
                       say(a, "In the database of %s, it is %s.", y->name, say_stored(a, y, id)));
    }
}
