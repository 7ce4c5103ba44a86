/* Changes of the configuration: T19. A majority that is one only by another configuration than the latest in the log is
 * found where majorities are counted (rules/commit.c, rules/votes.c) with members_other. */
#include <stdlib.h>
#include <string.h>

#include "raft/rules/families.h"
#include "util/buffer.h"

/* The snapshot file written last: its configuration comes in the same event. */
struct snapshot {
    uint32_t process;
    uint64_t sequence, index;
};

/* An entry that changes the configuration, from where it was first seen in the node's log. */
struct change {
    uint64_t index, term; /* index 0: none */
    struct raft_witness at;
};

/* What a node has put into its log and is not judged for yet: that it leads is seen no sooner than by what it sends. */
#define CHANGES 4

struct changes {
    struct change change[CHANGES];
};

struct changer {
    struct each node; /* struct changes */
    struct snapshot snapshot;
};

/* Kept where it is seen for the first time. */
static void change_keep(struct step *s, struct changer *c, uint64_t index, uint64_t term, const char *text)
{
    const struct raft_members *old = index ? members_at(&s->node->book, index - 1) : NULL;
    bool new = old && strcmp(old->text, text) != 0 && members_at(&s->node->book, index)->index != index;
    struct changes *all = new ? each_of(s, &c->node, sizeof *all) : NULL;
    for (size_t i = 0; all && i < CHANGES; i++)
        new &= all->change[i].index != index || all->change[i].term != term;
    if (!all || !new)
        return;
    memmove(all->change + 1, all->change, (CHANGES - 1) * sizeof *all->change);
    all->change[0] = (struct change){.index = index, .term = term, .at = step_witness(s, RAFT_HOW_SENT, true)};
}

void reason_members(const struct step *s, struct raft_break *b, const struct raft_members *m)
{
    struct sentence names = step_members(s, m->text);
    break_reason(b, &m->at, "has the configuration of index {}: {}", say_index(m->index), say_sentence(&names));
}

/* A change of non-voters changes no majority, so it need not wait, and no other change need wait for it. */
static bool keeps_voters(const struct raft_members *old, const struct raft_members *now)
{
    if (strchr(old->text, '|') || strchr(now->text, '|'))
        return strcmp(old->text, now->text) == 0;
    return members_all(old->text, members_test_has, now->text) && members_all(now->text, members_test_has, old->text);
}

/* The configuration that introduced the voters of `m`, as far as the node's configurations are known. */
static const struct raft_members *voters_origin(const struct raft_book *b, const struct raft_members *m)
{
    for (const struct raft_members *earlier; m->index && (earlier = members_at(b, m->index - 1)); m = earlier) {
        if (!keeps_voters(earlier, m))
            break;
    }
    return m;
}

/* False: its words are not known yet. */
static bool check_change(struct step *s, const struct change *c)
{
    struct raft_node *n = s->node;
    uint64_t index = c->index, term = c->term;
    const struct raft_members *old = members_at(&n->book, index - 1), *now = members_at(&n->book, index);
    if (!now || now->index != index)
        return false;
    if (!old || keeps_voters(old, now))
        return true;
    const struct raft_members *previous = voters_origin(&n->book, old);
    const char *text = now->text;
    struct raft_break *b = NULL;
    struct sentence from = step_members(s, old->text), to = step_members(s, text);
    /* A deferred change is seen only once it is committed, which implies the first two conditions. So does a commit as the only voter. */
    bool is_ready = now->deferred || old->index <= members_committed_alone(n, old);
    if (!is_ready && !leader_committed_by(s, old, previous->index)) {
        b = break_add(s, RAFT_T19, RAFT_SPOILS_MEMBERS, term, index, "pending");
        break_text(b, "pending",
                   "{}, leader of term {}, changed the configuration at index {} from {} to {} while the one of index "
                   "{} was not committed",
                   say_subject(n->name), say_term(term), say_index(index), say_sentence(&from), say_sentence(&to),
                   say_index(previous->index));
    } else if (!is_ready && n->commit_term < term && !leader_committed_by(s, old, n->commit + 1)) {
        b = break_add(s, RAFT_T19, RAFT_SPOILS_MEMBERS, term, index, "term");
        break_text(b, "term",
                   "{}, leader of term {}, changed the configuration at index {} from {} to {} before an entry of its "
                   "own term was committed",
                   say_subject(n->name), say_term(term), say_index(index), say_sentence(&from), say_sentence(&to));
    } else if (!strchr(text, '|') && members_may_part(old->text, text)) {
        b = break_add(s, RAFT_T19, RAFT_SPOILS_MEMBERS, term, index, "many");
        break_text(b, "many",
                   "{}, leader of term {}, changed more than one voter at once at index {}, from {} to {}, without "
                   "joint consensus",
                   say_subject(n->name), say_term(term), say_index(index), say_sentence(&from), say_sentence(&to));
    }
    if (b)
        b->at = c->at;
    return true;
}

/* Judge what the node, which is seen to lead now, has put into its log in this term. */
static void check_changes(struct step *s, struct changer *c)
{
    struct changes *all = each_at(&c->node, (size_t)(s->node - s->model->node));
    for (size_t i = CHANGES; all && node_leads(s->node) && i-- > 0;) {
        struct change *change = &all->change[i];
        bool own = change->index && change->term == s->node->leading;
        if (change->term < s->node->leading || (own && check_change(s, change)))
            change->index = 0;
    }
}

/* Section 7: a snapshot holds the latest configuration as of its last included index. */
static void check_snapshot(struct step *s, const struct snapshot *snapshot)
{
    const struct raft_fact *f = s->fact;
    if (snapshot->process != f->process || snapshot->sequence != f->sequence || f->index <= snapshot->index || !f->written)
        return;
    struct raft_break *b = break_add(s, RAFT_T19, RAFT_SPOILS_MEMBERS, s->node->term, f->index, "snapshot");
    break_text(b, "snapshot", "{} put the configuration of index {} into a snapshot that ends at index {}",
               say_subject(s->node->name), say_index(f->index), say_index(snapshot->index));
}

/* --- a first configuration that leaves out voters --- */

#define FIRST_KEY "first" /* in place of a peer */

static bool has_voted(const struct raft_node *leader, const char *id)
{
    const struct raft_exchange *x = book_find(&leader->book, id);
    return x && x->vote_got.at.how != RAFT_HOW_NONE && x->vote_got.term == leader->leading;
}

/* Servers that know their number but not each other elect a leader without a configuration, as nats-server's do. Its
 * first one then replaces all servers by some. That is harmless once a majority of all servers has the entry. */
static void check_first(struct step *s)
{
    const struct raft_node *n = s->node;
    const char *text = s->fact->text;
    if (n->book.configurations || !node_leads(n) || strchr(text, '|'))
        return;

    struct buffer all = {0};
    bool omits_voter = false;
    bool all_voted = true;
    for (const struct raft_peer *p = s->cluster->peer; p < s->cluster->peer + s->cluster->peers; p++) {
        buffer_add(&all, p->id, strlen(p->id));
        buffer_add(&all, " ", 1);
        omits_voter |= has_voted(n, p->id) && !members_has(text, p->id);
        all_voted &= has_voted(n, p->id) || members_has(text, p->id);
    }
    buffer_add(&all, "", 1);
    const bool may_part = omits_voter && members_may_part((const char *)all.data, text);
    free(all.data);

    /* A deferred configuration comes with the commit index, not with that of its entry. */
    const uint64_t index = s->fact->deferred ? n->last : s->fact->index;
    struct raft_break *b = may_part ? break_add(s, RAFT_T19, RAFT_SPOILS_MEMBERS, n->leading, index, FIRST_KEY) : NULL;
    if (!b)
        return;

    struct sentence names = step_members(s, text);
    break_text(b, "first",
               "{}, leader of term {}, left out servers that had elected it from its first configuration, {}: {} of {} "
               "servers can now commit",
               say_subject(n->name), say_term(n->leading), say_sentence(&names), say_number(members_voters(text) / 2 + 1),
               say_number(s->cluster->peers));
    b->harmless = b->is_latent = true;
    b->last = index;
    if (!all_voted)
        break_likely(b, SIGHT_MEMBERS,
                     "no earlier configuration was seen: all known servers were assumed to be voters");
}

static void heal_first(struct step *s)
{
    struct raft_break *b = break_open(s, RAFT_T19, RAFT_SPOILS_MEMBERS, FIRST_KEY);
    if (!b)
        return;

    const struct raft_book *book = &s->node->book;
    size_t copies = 1;
    for (const struct raft_exchange *x = book->exchange; x < book->exchange + book->exchanges; x++)
        copies += x->acknowledged.term == b->term && x->acknowledged.index >= b->index;
    if (2 * copies > s->cluster->peers)
        b->healed = step_witness(s, RAFT_HOW_HEARD, true);
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    struct changer *c = state;
    if (f->again || f->loaded)
        return;
    if (f->kind == RAFT_FACT_SNAPSHOT && f->written)
        c->snapshot = (struct snapshot){f->process, f->sequence, f->index};
    if (f->kind == RAFT_FACT_CONFIGURATION)
        check_snapshot(s, &c->snapshot);
    if (f->kind == RAFT_FACT_APPEND && f->entry.members)
        change_keep(s, c, f->entry.index, f->entry.term, f->entry.members);
    if (f->kind == RAFT_FACT_CONFIGURATION && f->text) {
        change_keep(s, c, f->index, f->term ? f->term : s->node->leading, f->text);
        check_first(s);
    }
    const struct raft_message *m = f->kind == RAFT_FACT_SENT ? f->message : NULL;
    for (size_t i = 0; m && m->type == RAFT_APPEND_ENTRIES && i < m->entries; i++) {
        const struct raft_entry *e = &m->entry[i];
        if (e->members)
            change_keep(s, c, e->index, e->term, e->members);
    }
}

/* The first AppendEntries of a leader shows that it leads, and may bring the change that it made. */
static void after(struct step *s, void *state)
{
    check_changes(s, state);
    if (s->fact->kind == RAFT_FACT_RECEIVED && s->fact->message->type == RAFT_APPEND_ENTRIES_RESULT)
        heal_first(s);
}

const struct raft_rules rules_members = {
    .size = sizeof(struct changer), .each = sizeof(struct changes), .forgets = true, .before = before,
    .after = after,
};
