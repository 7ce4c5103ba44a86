/* Questions about quorums that elections and commits share. */
#include "raft/rules/families.h"
#include "util/text.h"

bool entry_is_founding(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    const struct raft_variant *v = slot ? slot->variant : NULL;
    if (!v && index <= s->node->base)
        v = raft_cluster_entries(s->cluster, index);
    if (!v)
        return false;

    const struct raft_term *t = raft_cluster_term(s->cluster, v->term);
    return !t || (!t->leaders && !t->votes);
}

const struct raft_members *quorum_other(struct step *s, const struct raft_members *force,
                                        bool (*has)(void *context, const char *id), void *context)
{
    const struct raft_book *book = &s->node->book;
    const struct raft_members *other = members_other(book, force, has, context);
    if (!other || other == &book->removed || other >= force)
        return other;
    return entry_is_founding(s, other[1].index) ? NULL : other;
}

void quorum_doubt(const struct step *s, struct raft_break *b)
{
    if (b)
        b->assumes_voters = !members_are_known(s->node, b->index ? b->index : UINT64_MAX);
    if (b && step_dialect(s)->infers_members) {
        const struct raft_members *members = members_at(&s->node->book, UINT64_MAX);
        b->harmless = true;
        break_likely(b, SIGHT_MEMBERS,
                     !members || members->is_inferred ? "DRD took all nodes that exchanged messages for voters"
                                                      : "DRD guessed the meaning of the messages from their fields");
    }
    if (!b || !step_dialect(s)->custom_quorums)
        return;

    b->harmless = true;
    break_likely(b, SIGHT_MEMBERS, "this library lets the application set quorum sizes, and no message shows them");
}

/* ---- commits without a majority of inferred members ---- */

/* A leader needs fewer acknowledgements after it has removed members, and no message shows a removal. So its T09 is
 * reported only if the run shows that the others were still members. */
struct suspect {
    uint64_t term;
    uint64_t unread;    /* order of the latest message that it received, and that may be an unread acknowledgement */
    uint64_t doubted;   /* the latest term in which such a message came before a commit without a majority */
    uint64_t announced; /* the first such commit of `term` that it sent to every member; 0: none */
    uint64_t convicted; /* the first term in which the others were still members; 0: none */
};

static bool is_minority_commit(const struct raft_break *b)
{
    return b->class == RAFT_T09 && b->spoils == RAFT_SPOILS_COMMIT;
}

static bool was_sent_commit(void *step, const char *id)
{
    const struct step *s = step;
    const struct raft_message *m = s->fact->message;
    const struct raft_exchange *x = book_find(&s->node->book, id);
    return text_is(id, s->node->id) || (x && x->append_sent.term == m->term && x->append_sent.commit == m->commit);
}

/* A removed member may be told of the commit that removes it, but not of the next one. */
static void announcement_see(struct step *s, struct suspect *leader, const char *members)
{
    const struct raft_message *m = s->fact->message;
    const struct raft_break *b = break_open(s, RAFT_T09, RAFT_SPOILS_COMMIT, "");
    if (!b || b->term != m->term || b->index != m->commit)
        return;

    const struct raft_slot *slot = raft_node_slot(s->node, b->index);
    if (slot && leader->unread > slot->variant->shown.order) /* Without a slot, it has not even sent the entry. */
        leader->doubted = m->term;
    if (leader->doubted == m->term || !members_all(members, was_sent_commit, s))
        return;
    if (!leader->announced)
        leader->announced = b->index;
    else if (b->index > leader->announced && !leader->convicted)
        leader->convicted = m->term;
}

struct succession {
    const struct raft_node *old_leader, *new_leader;
    const struct raft_break *commit;
};

static bool voted_uncounted(void *context, const char *id)
{
    const struct succession *c = context;
    const struct raft_exchange *old = book_find(&c->old_leader->book, id);
    const bool has_acknowledged =
        old && old->acknowledged.term >= c->commit->term && old->acknowledged.index >= c->commit->index;
    if (has_acknowledged || text_is(id, c->old_leader->id))
        return false;

    const struct raft_exchange *voter = book_find(&c->new_leader->book, id);
    return text_is(id, c->new_leader->id) || (voter && voter->vote_got.term == c->new_leader->leading);
}

static uint64_t previous_led_term(const struct raft_cluster *c, uint64_t term)
{
    for (size_t i = c->terms; i-- > 0;) {
        if (c->term[i].term < term && c->term[i].leaders)
            return c->term[i].term;
    }
    return 0;
}

/* In any configuration, the quorum of a commit shares a node with the quorum of the next election. */
static void election_see(struct step *s, const struct each *all, const char *members)
{
    const uint64_t previous = previous_led_term(s->cluster, s->node->leading);
    for (size_t i = 0; i < s->model->breaks; i++) {
        const struct raft_break *b = &s->model->rule_break[i];
        if (!is_minority_commit(b) || b->cluster != s->node->cluster || b->term != previous)
            continue;

        struct suspect *old = each_at(all, b->at.node);
        struct succession c = {&s->model->node[b->at.node], s->node, b};
        const bool has_its_book = c.old_leader->process == b->at.process;
        const bool is_open = old && !old->convicted && old->doubted != previous;
        if (is_open && has_its_book && members_majority(members, voted_uncounted, &c))
            old->convicted = previous;
    }
}

static void after(struct step *s, void *state)
{
    const struct raft_message *m = s->fact->message;
    const bool is_unread = s->fact->kind == RAFT_FACT_RECEIVED && m->type == RAFT_OTHER;
    const bool replicates = s->fact->kind == RAFT_FACT_SENT && m->type == RAFT_APPEND_ENTRIES;
    if (!is_unread && !(replicates && s->model->breaks))
        return;

    struct suspect *leader = each_of(s, state, sizeof *leader);
    if (is_unread) {
        leader->unread = s->model->facts;
        return;
    }
    const struct raft_members *members = members_at(&s->node->book, UINT64_MAX);
    if (!members || !step_dialect(s)->infers_members)
        return;
    if (m->term > leader->term) {
        leader->term = m->term;
        leader->announced = 0;
        election_see(s, state, members->text);
    }
    announcement_see(s, leader, members->text);
}

/* In a run with a violation, the break is reported if the violation rests on it. */
static void finish(struct raft_model *m, void *state)
{
    for (size_t i = 0; i < m->breaks && !m->findings; i++) {
        struct raft_break *b = &m->rule_break[i];
        const struct suspect *leader = each_at(state, b->at.node);
        if (leader && is_minority_commit(b) && b->term == leader->convicted)
            b->harmless = false;
    }
}

const struct raft_rules rules_quorum = {
    .size = sizeof(struct each),
    .each = sizeof(struct suspect),
    .after = after,
    .finish = finish,
};
