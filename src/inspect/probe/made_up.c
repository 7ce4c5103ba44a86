/* A unit test may set a node's fields, give it a log, or play its peers. The rules assume that Raft made each state, so
 * they would blame the node. In a test, all nodes are in one process, and each term begins with a campaign there. */
#include <string.h>

#include "probe/binding.h"
#include "util/text.h"

enum { FOLLOWER, CANDIDATE, LEADER };

#define MADE_UP "the test makes up the state of a node, or its messages"
#define REPLACED "the test replaces most nodes by new ones, which lack their state"
#define SUCCEEDED "the leader left one voter, which leads the same term without an election"
#define LONG_TEST 2000   /* facts */
#define BOOTSTRAP_TERM 1 /* Libraries make their first entries in it, without an election. */

static uint64_t campaign_key(const struct life *l, uint64_t term)
{
    return map_key((uint64_t[]){l->test.run, map_text_key(l->group_name), term}, 3 * sizeof(uint64_t));
}

static bool has_campaign(const struct action *a, uint64_t term)
{
    return term <= BOOTSTRAP_TERM || map_get(&a->nodes->now->campaigns, campaign_key(a->life, term));
}

static bool is_peer(const struct life *l, const struct life *other)
{
    return other != l && other->process == l->process && lives_are_related(l, other);
}

/* A node may send a term before its next sample, so its field is read too. */
static bool has_reached(const struct action *a, struct life *l, uint64_t term)
{
    const struct statement *s = block_find(&a->file->node, WORD_term);
    struct action other = *a;
    uint64_t now;
    other.life = l;
    other.scope.context = &other;
    if (l->highest_term >= term)
        return true;
    return !l->is_gone && (!s || !expr_number(s->value[0], a->hit->reader, &other.scope, &now) || now >= term);
}

struct peers {
    bool have_spoken, have_term, have_voted;
};

static struct peers peers_look(const struct action *a)
{
    const struct life *l = a->life;
    struct peers p = {0};
    const struct life_span kin = kin_span(&a->nodes->kin, l);
    for (size_t i = kin.first; i < kin.end; i++) {
        struct life *other = a->nodes->life[i];
        if (!is_peer(l, other))
            continue;
        p.have_spoken |= other->is_announced;
        p.have_term = p.have_term || has_reached(a, other, l->term);
        p.have_voted |= other->vote_term >= l->term;
    }
    return p;
}

static bool has_foreign_entry(const struct action *a, bool is_first)
{
    const struct life *l = a->life;
    for (size_t i = is_first || !l->log.entries ? 0 : l->log.entries - 1; i < l->log.entries; i++) {
        if (!has_campaign(a, l->log.entry[i].term))
            return true;
    }
    return false;
}

/* Without a lock, a sample may come after a candidate has raised its term, and before it has its role. Without votes or
 * the candidate's role, a candidate looks like a follower. */
static bool may_miss_campaign(const struct action *a)
{
    const struct probe_block *node = &a->file->node;
    const bool is_unlocked = !a->life->lock && a->hit->program->go;
    return is_unlocked || !block_find(node, WORD_vote) || !block_find(node, WORD_candidate) ||
           text_is(a->life->vote_field, a->life->id);
}

static bool is_made_up(struct action *a, bool is_first, bool has_begun_to_lead)
{
    struct life *l = a->life;
    const bool has_new_term = l->term > l->highest_term;
    const bool may_stand = may_miss_campaign(a) && l->term == l->highest_term + 1;
    const bool stands = l->role != FOLLOWER || l->had_candidate_value || l->stood == l->term || may_stand;
    const bool was_elected = has_campaign(a, l->term);
    const struct peers p = has_new_term || has_begun_to_lead ? peers_look(a) : (struct peers){0};
    const bool founds = is_first && !p.have_spoken && l->log.entries <= 1; /* A cluster may begin in any term. */
    if ((has_new_term && founds) || stands)
        map_put(&a->nodes->now->campaigns, campaign_key(l, l->term), l);

    if (has_begun_to_lead && l->peers > 1 && (!p.have_term || (!was_elected && !p.have_voted)))
        return true;
    if (has_new_term && !stands && !p.have_term && !has_campaign(a, l->term))
        return true;
    return has_foreign_entry(a, is_first);
}

/* A short test may have made up more than was noticed. A long one has let Raft run, so its earlier facts stay. */
static bool is_long_test(const struct action *a, size_t now)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = a->nodes->life[i];
        if (other->is_announced && is_peer(a->life, other) && other->born + LONG_TEST < now)
            return true;
    }
    return false;
}

static uint64_t led_before(const struct action *a)
{
    uint64_t term = 0;
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = a->nodes->life[i];
        if (!is_peer(a->life, other))
            continue;
        if (text_is(other->id, a->life->id))
            return 0;
        term = other->led > term ? other->led : term;
    }
    return term;
}

/* Newcomers that start from nothing can elect one of themselves in a term that had a leader long ago. No Raft can
 * prevent that. */
static bool is_elected_by_newcomers(const struct action *a)
{
    const struct life *l = a->life;
    const struct life_span kin = kin_span(&a->nodes->kin, l);
    for (size_t i = kin.first; l->term <= l->led_before && i < kin.end; i++) {
        const struct life *other = a->nodes->life[i];
        if (is_peer(l, other) && l->term <= other->led_before && other->vote_term == l->term)
            return true;
    }
    return false;
}

void made_up_check(struct action *a, size_t first_fact, bool is_first, bool has_begun_to_lead)
{
    struct life *l = a->life;
    const bool can_tell = a->file->is_guessed && l->test.run && block_find(&a->file->node, WORD_leader);
    if (can_tell && a->hit->reader->read && !l->is_gone && is_made_up(a, is_first, has_begun_to_lead))
        action_abandon(a, is_long_test(a, first_fact) ? first_fact : 0, MADE_UP);
    if (can_tell && is_first)
        l->led_before = led_before(a);
    if (can_tell && has_begun_to_lead && is_elected_by_newcomers(a))
        action_abandon(a, first_fact, REPLACED);
    l->has_started_bare |=
        is_first && a->file->is_guessed && l->term <= BOOTSTRAP_TERM && !l->log.entries && !l->commit;
    l->has_had_entries |= l->log.entries || l->commit;
    l->highest_term = l->term > l->highest_term ? l->term : l->highest_term;
}

/* `members` is as in RAFT_FACT_CONFIGURATION: each id is followed by a blank, a bar or the end. */
static size_t voters_count(const char *members)
{
    size_t count = 0;
    for (const char *at = members; *at; at++)
        count += *at != '*' && strchr(" |", at[1]);
    return count;
}

/* A library may spare the only voter its election, and then tests that. The rules know one leader for each term. */
bool made_up_succession_check(struct action *a, size_t first_fact)
{
    const struct life *l = a->life;
    if (!l->cluster || !l->members || voters_count(l->members) != 1)
        return false;
    const struct life_span kin = kin_span(&a->nodes->kin, l);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = a->nodes->life[i];
        if (is_peer(l, other) && other->led == l->term) {
            action_abandon(a, first_fact, SUCCEEDED);
            return true;
        }
    }
    return false;
}

/* Only a leader makes entries. Without the role, two nodes that vote are the sign of an election. */
static bool has_election(const struct nodes *n, const struct life *l)
{
    const struct life *voter = NULL;
    const struct life_span kin = kin_span(&n->kin, l);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = n->life[i];
        if (other != l && !is_peer(l, other))
            continue;
        if (other->led || (other->first_vote && voter && !text_is(voter->id, other->id)))
            return true;
        voter = other->first_vote ? other : voter;
    }
    return false;
}

/* A table test makes a new node with the same id for each row, and those are no restarts. */
static bool is_made_again_alone(const struct nodes *n, const struct life *l)
{
    bool has_twin = false;
    const struct life_span kin = kin_span(&n->kin, l);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = n->life[i];
        if (!other->is_announced || !is_peer(l, other))
            continue;
        if (!text_is(other->id, l->id))
            return false;
        has_twin = true;
    }
    return has_twin && l->is_announced;
}

/* ---- a tear-down that initializes the nodes again ---- */

static bool is_blank(const struct life *l)
{
    return l->is_announced && !l->commit && (!l->term || (l->term == BOOTSTRAP_TERM && !l->log.entries));
}

/* Whether the fact shows no more than that its node is blank, or has ended. */
static bool shows_blank(const struct nodes *n, const struct probed_fact *p)
{
    struct raft_fact f;
    if (nodes_fact_read(n, p, RAFT_FACT_TERM, &f))
        return f.term <= BOOTSTRAP_TERM;
    if (nodes_fact_read(n, p, RAFT_FACT_TRUNCATE, &f) || nodes_fact_read(n, p, RAFT_FACT_COMMIT, &f))
        return !f.index;
    if (nodes_fact_read(n, p, RAFT_FACT_ROLE, &f))
        return f.role == FOLLOWER;
    if (nodes_fact_read(n, p, RAFT_FACT_VOTE, &f))
        return !*f.peer;
    return !p->length || nodes_fact_read(n, p, RAFT_FACT_START, &f) || nodes_fact_read(n, p, RAFT_FACT_NODE, &f) ||
           nodes_fact_read(n, p, RAFT_FACT_CONFIGURATION, &f) || nodes_fact_read(n, p, RAFT_FACT_STOP, &f);
}

/* A test that has restarted one node may fail at once, because that node has lost its state. */
static bool is_torn_down(const struct nodes *n, const struct life *l)
{
    bool has_peer = false, has_running_peer = false, was_used = l->highest_term > l->term || l->has_had_entries;
    const struct life_span kin = kin_span(&n->kin, l);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = n->life[i];
        if (!other->is_announced || !is_peer(l, other))
            continue;
        was_used |= text_is(other->id, l->id) && !is_blank(other);
        has_peer |= !text_is(other->id, l->id);
        has_running_peer |= !other->is_gone && !is_blank(other);
    }
    return was_used && (l->process->status == 0 || (has_peer && !has_running_peer));
}

/* Drops the loss of the node's state, if no node of its cluster has done anything since. */
static void tear_down_drop(struct nodes *n, struct life *l)
{
    struct raft_fact f;
    size_t end = n->facts;
    for (; end > l->born; end--) {
        const struct probed_fact *p = &n->fact[end - 1];
        if ((p->life == l || is_peer(l, p->life)) && !shows_blank(n, p))
            break;
    }
    if (end == l->born) /* It has been blank for all of this life. */
        l->abandoned = 1;
    for (struct probed_fact *p = n->fact + end; p < n->fact + n->facts; p++) {
        if (p->life == l && !nodes_fact_read(n, p, RAFT_FACT_STOP, &f))
            p->length = 0;
    }
}

void made_up_finish(struct nodes *n)
{
    for (size_t i = 0; i < n->lives; i++) {
        const bool is_native = n->life[i]->type != NULL; /* A test in Go leaves its nodes to the collector. */
        if (is_native && is_blank(n->life[i]) && is_torn_down(n, n->life[i]))
            tear_down_drop(n, n->life[i]);
    }
    for (size_t i = 0; n->applied && n->applied->is_guessed && i < n->lives; i++) {
        const struct life *l = n->life[i];
        const bool has_state = l->has_had_entries || l->replaced;
        if (!l->test.run || l->abandoned == 1 || ((!has_state || has_election(n, l)) && !is_made_again_alone(n, l)))
            continue;
        const struct life_span kin = kin_span(&n->kin, l);
        for (size_t k = kin.first; k < kin.end; k++)
            n->life[k]->abandoned = k == i || is_peer(l, n->life[k]) ? 1 : n->life[k]->abandoned;
        nodes_give_up_test(n, l, false, MADE_UP);
    }
}
