/* What a node may count as committed: T07, T08, T09, T12, and T05 for a leader that counts itself too early. Also T13, the
 * bookkeeping behind it. */
#include <string.h>
#include <sys/param.h>

#include "raft/rules/commit.h"
#include "raft/rules/doubt.h"
#include "sources/probed.h"

/* The commit index that a fact shows, 0 if none. Only what the node says itself: what follows from messages it got is
 * legal by construction. */
static uint64_t commit_shown(const struct raft_fact *f)
{
    switch (f->kind) {
    case RAFT_FACT_SENT:
        if (f->message->type == RAFT_CLIENT_RESULT)
            return f->message->success && !f->message->client.read ? f->message->match : 0;
        return f->message->type == RAFT_APPEND_ENTRIES ? f->message->commit : 0;
    case RAFT_FACT_COMMIT:
        return f->loaded ? 0 : f->index;
    case RAFT_FACT_APPLY:
        return f->from_database || f->is_restored ? 0 : f->entry.index;
    default:
        return 0;
    }
}

/* --- the leader --- */

static bool letter_covers(const struct raft_letter *l, const struct count *c)
{
    bool in_time = !c->until || l->at.order < c->until || l->index > c->index;
    return l->at.how != RAFT_HOW_NONE && l->index >= c->index && in_time && (c->stale || l->term == c->term);
}

bool count_includes(void *context, const char *id)
{
    const struct count *c = context;
    if (strcmp(id, c->node->id) == 0)
        return c->self;
    if (c->also && strcmp(id, c->also) == 0)
        return true;
    const struct raft_exchange *x = book_find(&c->node->book, id);
    if (x && c->responded && x->responded > c->responded)
        return true;
    return x && (letter_covers(&x->acknowledged, c) || (c->stale && letter_covers(&x->stale, c)));
}

/* The event at which the leader could first count what it counted: the last acknowledgement of `index`, or its own write.
 * NULL: neither was seen. */
static const struct raft_witness *count_completed(const struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot((struct raft_node *)n, index);
    const struct raft_witness *last = slot && slot->synced.how != RAFT_HOW_NONE ? &slot->synced : NULL;
    for (size_t i = 0; i < n->book.exchanges; i++) {
        const struct raft_letter *l = &n->book.exchange[i].result_got;
        if (l->at.how != RAFT_HOW_NONE && l->success && l->index >= index && (!last || l->at.order > last->order))
            last = &l->at;
    }
    return last;
}

/* A leader takes over a configuration when it has appended it, and goes on counting while that is on its way to the disk. */
static uint64_t in_force_since(const struct raft_node *n, const struct raft_members *m)
{
    const struct raft_slot *slot = n->disk ? raft_node_slot((struct raft_node *)n, m->index) : NULL;
    uint64_t synced = !slot ? 0 : slot->synced.how == RAFT_HOW_NONE ? UINT64_MAX : slot->synced.order;
    return synced > m->at.order ? synced : m->at.order;
}

/* Whether it was a majority of the members in force before the leader changed them: that the index is committed it may say only later. What a
 * peer has acknowledged since stands for what it had acknowledged before. */
static bool was_counted(struct count c, const struct raft_members *now)
{
    for (const struct raft_members *m = now; m > c.node->book.members && m->index > c.index; m--) {
        c.until = in_force_since(c.node, m);
        if (members_majority(m[-1].text, count_includes, &c))
            return true;
    }
    return false;
}

/* A majority of the members in force at the leader. Where the configuration is not known, all that were ever heard of are
 * taken for members: then a minority cannot be told for certain. */
bool count_is_majority(struct step *s, struct count *c, bool *known)
{
    const struct raft_members *members = members_at(&s->node->book, s->node->last);
    const struct raft_members *unapplied = members ? members_unapplied(s->node, members) : NULL;
    *known = members != NULL;
    if (unapplied && members_majority(unapplied->text, count_includes, c))
        return true;
    if (members)
        return members_majority(members->text, count_includes, c) || was_counted(*c, members);
    unsigned with = 0, all = 0;
    for (size_t i = 0; i < s->cluster->peers; i++) {
        all++;
        with += count_includes(c, s->cluster->peer[i].id);
    }
    return 2 * with > all;
}

static void reasons_of_count(struct raft_break *b, struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    if (!b)
        return;
    if (slot)
        break_reason(b, &slot->variant->shown, "has index {} of term {} in its log", say_index(index),
                     say_term(slot->variant->term));
    for (size_t i = 0; i < s->node->book.exchanges; i++) {
        const struct raft_exchange *x = &s->node->book.exchange[i];
        const struct raft_letter *l =
            letter_covers(&x->acknowledged, &(struct count){.index = index, .stale = true}) ? &x->acknowledged : &x->stale;
        if (l->at.how != RAFT_HOW_NONE && l->index >= index)
            break_reason(b, &l->at, "gets the acknowledgement of index {} in term {} from {}", say_index(l->index),
                         say_term(l->term), say_node(step_peer(s, x->id)));
    }
}

const struct raft_witness *commit_learnt(const struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot((struct raft_node *)n, index);
    return n->leading && slot && slot->variant->term == n->leading ? count_completed(n, index)
                                                                   : book_committed(&n->book, index);
}

/* Whose acknowledgement it was, "" if it was none. */
static const char *acknowledger(struct step *s, const struct raft_witness *at)
{
    for (size_t i = 0; at && i < s->node->book.exchanges; i++) {
        const struct raft_exchange *x = &s->node->book.exchange[i];
        if (x->result_got.at.order == at->order)
            return step_peer(s, x->id);
    }
    return "";
}

struct raft_break *commit_broken(struct step *s, enum raft_class class, uint64_t index)
{
    const struct raft_witness *at = count_completed(s->node, index);
    struct raft_break *b = break_add(s, class, RAFT_SPOILS_COMMIT, s->node->leading, index, "");
    if (b && at)
        b->at = *at;
    reasons_of_count(b, s, index);
    return b;
}

/* An entry of the leader's own term on a majority protects all before it (section 5.4.2). */
static void heal_earlier_term(struct step *s, uint64_t index)
{
    struct raft_break *b;
    while ((b = break_open(s, RAFT_T07, RAFT_SPOILS_COMMIT, "")) != NULL && b->index <= index)
        b->healed = step_witness(s, RAFT_HOW_COMMITTED, true);
}

/* The majority came after all: what was committed without it is committed now. */
static void heal_minority(struct step *s, uint64_t index)
{
    static const enum raft_class classes[] = {RAFT_T05, RAFT_T09, RAFT_T12, RAFT_T19};
    for (size_t i = 0; i < sizeof classes / sizeof *classes; i++) {
        struct raft_break *b;
        while ((b = break_open(s, classes[i], RAFT_SPOILS_COMMIT, "")) != NULL && b->index <= index &&
               b->term == s->node->leading)
            b->healed = step_witness(s, RAFT_HOW_COMMITTED, true);
    }
}

/* An entry of the leader's own term is on a majority, behind this one: by that it is committed, too, and it may be the first that is seen
 * to be applied. */
static bool is_protected(struct step *s, uint64_t index)
{
    const struct raft_node *n = s->node;
    for (size_t i = 0; i < n->book.exchanges; i++) {
        struct count on = {.node = n, .index = n->book.exchange[i].acknowledged.index, .term = n->leading, .self = true};
        const struct raft_slot *slot = on.index > index ? raft_node_slot(s->node, on.index) : NULL;
        bool known;
        if (slot && slot->variant->term == n->leading && count_is_majority(s, &on, &known))
            return true;
    }
    return false;
}

/* Whoever is elected next has an entry that every server stores (section 5.4.2). */
static bool is_on_every_server(struct step *s, uint64_t index)
{
    const struct raft_members *members = members_at(&s->node->book, s->node->last);
    struct count c = {.node = s->node, .index = index, .term = s->node->leading, .self = true};
    if (members)
        return members_all(members->text, count_includes, &c);
    for (size_t i = 0; i < s->cluster->peers; i++) {
        if (!count_includes(&c, s->cluster->peer[i].id))
            return false;
    }
    return true;
}

bool commit_is_too_early(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    return slot && slot->variant->term < s->node->leading && !is_protected(s, index) && !is_on_every_server(s, index);
}

/* T07, whatever was counted. */
bool commit_check_earlier_term(struct step *s, uint64_t index, bool majority)
{
    if (!commit_is_too_early(s, index))
        return false;
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    struct raft_break *b = commit_broken(s, RAFT_T07, index);
    const char *by = majority ? acknowledger(s, count_completed(s->node, index)) : "";
    break_text(b, majority ? "counted" : "alone",
               "{}, leader of term {}, committed index {} of term {} {}{}{}; no entry of its own term is on a majority",
               say_subject(s->node->name), say_term(s->node->leading), say_index(index), say_term(slot->variant->term),
               say_text(majority ? "by counting replicas" : "without counting"),
               say_text(by[0] ? ", after an acknowledgement from " : ""), say_node(by));
    if (b)
        b->assumes_voters = !members_are_known(s->node, s->node->last);
    if (b && !majority) {
        b->at = step_witness(s, RAFT_HOW_COMMITTED, true); /* no acknowledgement led to it */
        quorum_doubt(s, b);
    }
    return true;
}

/* A commit index in memory binds nobody until the node sends, writes or applies by it. */
static bool is_only_in_memory(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_COMMIT && !f->written && !f->durable;
}

/* Reports T05, and returns true, if the majority needs the leader's own copy, which is not on stable storage. */
static bool check_own_copy(struct step *s, struct committer *own, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    /* The only voter may write an entry together with its commit index. rules/alone.c checks its answers. */
    const bool is_only_written = s->fact->kind == RAFT_FACT_COMMIT && s->fact->written && node_is_alone(s->node);
    struct count others = {.node = s->node, .index = index, .term = s->node->leading};
    bool known;
    if (!s->node->disk || !slot || slot->durable || is_only_written || count_is_majority(s, &others, &known))
        return false;
    if (is_only_in_memory(s->fact)) {
        own->unsynced_term = s->node->leading;
        return false;
    }
    own->unsynced_term = 0;
    struct raft_break *b = commit_broken(s, RAFT_T05, index);
    break_text(b, "own-copy", "{}, leader of term {}, counted its own copy of index {} before it was on stable storage",
               say_subject(s->node->name), say_term(s->node->leading), say_index(index));
    return true;
}

static bool has_majority(struct step *s, uint64_t index)
{
    struct count c = {.node = s->node, .index = index, .term = s->node->leading, .self = true};
    bool known;
    return count_is_majority(s, &c, &known);
}

static void check_majority(struct step *s, struct commits *all, uint64_t index)
{
    if (!s->node->book.exchanges) { /* acknowledgements are not seen */
        stated_leader(s, index);
        return;
    }
    if (!has_majority(s, index)) {
        minority_report(s, all, index);
        return;
    }
    if (check_own_copy(s, each_of(s, &all->committer, sizeof(struct committer)), index))
        return;
    const struct raft_slot *last = raft_node_slot(s->node, index);
    heal_minority(s, index);
    if (!commit_check_earlier_term(s, index, true) && last && last->variant->term == s->node->leading)
        heal_earlier_term(s, index);
}

/* The leader acts on a commit index that it had only in memory. */
static void check_acted_on(struct step *s, struct commits *all, uint64_t index)
{
    struct committer *own = each_of(s, &all->committer, sizeof *own);
    if (own->unsynced_term && own->unsynced_term == s->node->leading && has_majority(s, index))
        check_own_copy(s, own, index);
}

/* --- the follower --- */

/* A message that names what its leader has committed, and verifies no entry: a part of a snapshot. NULL: the latest is another one. */
static const struct raft_letter *verifies_nothing(const struct raft_book *b, uint64_t index)
{
    const struct raft_letter *l = &b->trigger;
    bool is_latest = l->at.how != RAFT_HOW_NONE && (b->heard.at.how == RAFT_HOW_NONE || l->at.order > b->heard.at.order);
    return is_latest && l->commit_only && l->commit >= index ? l : NULL;
}

static struct raft_break *check_follower(struct step *s, uint64_t index)
{
    const struct raft_book *book = &s->node->book;
    const struct raft_letter *part = verifies_nothing(book, index);
    if (book->heard.at.how == RAFT_HOW_NONE && !part) { /* messages not seen, or committed by what it remembers */
        stated_follower(s, index);
        return NULL;
    }
    struct raft_break *b = break_add(s, RAFT_T08, RAFT_SPOILS_COMMIT, s->node->term, index, "");
    if (!b)
        return NULL;
    b->harmless = step_dialect(s)->commits_to_log_end && index <= book->heard_commit;
    break_text(b, "beyond", "{} committed up to index {}; its leader's messages allow only {}", say_subject(s->node->name),
               say_index(index), say_index(book->may_commit));
    break_reason(b, &book->verified,
                 "may commit up to index {}: the smaller of leaderCommit and the last entry verified",
                 say_index(book->may_commit));
    const struct raft_letter *l =
        book->unverified.at.how != RAFT_HOW_NONE && book->unverified.commit >= index ? &book->unverified : &book->heard;
    if (part)
        break_reason(b, &part->at, "gets leaderCommit {} with a message that verifies no entry", say_index(part->commit));
    else
        break_reason(b, &l->at, "gets AppendEntries: prevLogIndex {}, {} {}, leaderCommit {}", say_index(l->index),
                     say_number(l->count), say_text(l->count == 1 ? "entry" : "entries"), say_index(l->commit));
    l = part ? part : l;
    if (l->at.order >= book->verified.order) /* of one message it may have believed more than it verified */
        b->at = l->at;

    const struct raft_slot *before = part ? NULL : raft_node_slot(s->node, l->index);
    bool was_rejected = book->rejected > l->at.order;
    if (before && before->variant->term != l->log_term && !was_rejected)
        break_or(b, RAFT_T17, "it may have accepted this message, whose prevLogTerm contradicts its log");
    return b;
}

/* It rejects the message whose leaderCommit it took, so the consistency check works. */
static void follower_rejects(struct step *s)
{
    struct raft_break *b = break_open(s, RAFT_T08, RAFT_SPOILS_COMMIT, "");
    if (b && b->other == RAFT_T17 && b->at.order == s->node->book.heard.at.order)
        b->other = RAFT_T00;
}

/* --- both --- */

static uint64_t known_commit(const struct step *s)
{
    const struct raft_node *n = s->node;
    uint64_t known = n->commit > n->book.may_commit ? n->commit : n->book.may_commit;
    if (n->book.sent_commit > known)
        known = n->book.sent_commit;
    if (known)
        return known;
    /* The first entry is what clusters are made with, and there on all nodes from the start; but not a command that a leader was
     * given. A server that is a cluster by itself may lead the very term of its configuration. */
    const struct raft_slot *first = raft_node_slot(s->node, 1);
    const struct raft_term *made = first ? raft_cluster_term(s->cluster, first->variant->term) : NULL;
    return made && made->leaders && first->variant->type != 'm' ? 0 : 1;
}

/* What it read at once may hold a higher term behind the acknowledgement that it looks at: where it states its role, that tells,
 * until it shows a higher term as its own. */
static bool states_that_it_leads(const struct raft_node *n)
{
    return n->leading && n->role == 2 && n->role_term == n->leading && n->term == n->leading;
}

/* The commit index that a leader shows may be one that it took from a leaderCommit while it was a follower. */
static bool is_inherited(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    return index <= s->node->book.heard_commit && slot && slot->variant->term < s->node->leading &&
           !is_protected(s, index);
}

/* hashicorp/raft bounds leaderCommit by the end of its log, not of the message. That is harmless if the entries match. */
static void check_inherited(struct step *s, uint64_t index)
{
    struct raft_break *b = check_follower(s, index);
    if (b)
        b->harmless = true;
}

static void check_leader(struct step *s, struct commits *c, uint64_t index)
{
    check_majority(s, c, index);
    struct committer *own = each_of(s, &c->committer, sizeof *own);
    own->raised[1] = own->raised[0];
    own->raised[0] = s->model->facts;
}

/* A node may keep its commit index, or its state machine, in a file that DRD does not read (dissertation, 3.8). */
static bool may_remember(struct step *s, const struct commits *c, uint64_t index)
{
    const uint64_t *remembered = each_at(&c->remembered, (size_t)(s->node - s->model->node));
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    if (!remembered || index > *remembered)
        return false;
    for (const struct raft_variant *v = raft_cluster_entries(s->cluster, index); slot && v; v = v->next) {
        if (v->term != slot->variant->term && v->committed.how != RAFT_HOW_NONE)
            return false;
    }
    return true;
}

/* Called when the model knows the fact: a leader may show by it that it leads. */
static void check_commit(struct step *s, struct commits *c)
{
    uint64_t index = commit_shown(s->fact);
    const struct raft_node *n = s->node;
    bool leader = node_leads(n) || states_that_it_leads(n) ||
                  (s->fact->kind == RAFT_FACT_SENT && n->leading && s->fact->message->term == n->leading);
    if (leader && index && index <= c->known)
        check_acted_on(s, c, index);
    if (index <= c->known || may_remember(s, c, index))
        return;
    if (leader && is_inherited(s, index))
        check_inherited(s, index);
    else if (leader)
        check_leader(s, c, index);
    else if (s->fact->kind != RAFT_FACT_SENT) /* a client's answer may be handed on from the leader */
        check_follower(s, index);
}

/* The highest index that the node may have committed as leader, even if it told nobody. */
static uint64_t could_commit(struct step *s)
{
    const struct raft_node *n = s->node;
    uint64_t could = members_committed_alone(s->node, members_at(&n->book, n->last));
    for (size_t i = 0; i < n->book.exchanges; i++) {
        struct count on = {.node = n, .index = n->book.exchange[i].acknowledged.index, .term = n->leading, .self = true};
        const struct raft_slot *slot = raft_node_slot(s->node, on.index);
        bool known, is_own = slot && slot->variant->term == n->leading;
        if (on.index > could && (is_own ? count_is_majority(s, &on, &known) : is_on_every_server(s, on.index)))
            could = on.index;
    }
    return could;
}

/* When a deposed leader leads again, it need not count again. */
static void lead_ends(struct step *s, struct commits *c)
{
    const struct raft_fact *f = s->fact;
    const struct raft_node *n = s->node;
    uint64_t term = f->message ? f->message->term : f->term;
    bool is_later = n->leading && term > n->leading && n->leading >= n->bound && step_tells_term(s) &&
                    !(f->message && f->message->pre_vote);
    if (!is_later)
        return;
    struct committer *own = each_of(s, &c->committer, sizeof *own);
    const uint64_t could = could_commit(s);
    own->could = MAX(own->could, could);
}

static void lower_heard(struct step *s, struct commits *c)
{
    const struct raft_message *m = s->fact->message;
    bool heard = s->fact->kind == RAFT_FACT_RECEIVED && m->type == RAFT_APPEND_ENTRIES;
    struct committer *own = heard || s->fact->kind == RAFT_FACT_COMMIT ? each_of(s, &c->committer, sizeof *own) : NULL;
    if (!own)
        return;
    if (!heard || m->commit >= s->node->stated_commit[0])
        own->lower_at.how = RAFT_HOW_NONE;
    else if (own->lower_at.how == RAFT_HOW_NONE || own->lower != m->commit) {
        own->lower = m->commit;
        own->lower_at = step_witness(s, RAFT_HOW_HEARD, true);
    }
}

/* What a node states it may have believed for a while: since it heard it. */
static void check_lowered(struct step *s, const struct commits *c)
{
    const struct raft_fact *f = s->fact;
    bool disk = f->written || f->durable;
    const struct committer *own = disk ? NULL : each_at(&c->committer, (size_t)(s->node - s->model->node));
    if (f->kind != RAFT_FACT_COMMIT || f->loaded || f->again || f->index >= s->node->stated_commit[disk])
        return;
    struct raft_break *b = break_add(s, RAFT_T08, RAFT_SPOILS_COMMIT, s->node->term, f->index, disk ? "file" : "lowered");
    bool told = own && own->lower_at.how != RAFT_HOW_NONE && own->lower == f->index;
    break_text(b, "lowered", "{} lowered its commit index from {} to {}{}", say_subject(s->node->name),
               say_index(s->node->stated_commit[disk]), say_index(f->index),
               say_text(told ? ", the leaderCommit that it was sent" : ""));
    if (b && told)
        b->at = own->lower_at;
    if (b)
        b->harmless = disk; /* it is volatile (Figure 2, State): a file says from where on the next start may apply */
}

/* --- nextIndex and matchIndex (T13) --- */

/* Refused since: then nextIndex goes down (Figure 2, Leaders), how far it does not say. A refusal that the acknowledgement
 * has overtaken says nothing. */
static bool refused_since(const struct step *s, const struct raft_exchange *x)
{
    const struct raft_letter *r = &x->refused, *a = &x->acknowledged;
    /* Probed messages are paired by content, which cannot prove their order. */
    bool overtaken = r->sent && a->sent && r->sent < a->sent && !fact_is_probed(s->fact);
    return r->at.how != RAFT_HOW_NONE && r->at.order > a->at.order && !overtaken;
}

/* The message was made before the acknowledgement was known: it always waits in a queue, or did while the leader went on to commit or to
 * another term, or the acknowledgement was read in one go with what it answers. Who takes in what it read one message at a time may turn to
 * others in between: while nothing new is read from the peer, what was ahead of the acknowledgement may still be at its
 * turn. */
static bool made_before(const struct step *s, const struct raft_exchange *x)
{
    const struct raft_letter *read = &s->node->book.trigger, *a = &x->acknowledged;
    const struct raft_message *m = s->fact->message;
    return m->queued || m->commit < s->node->commit || m->term < s->node->bound || read->at.sequence == a->at.sequence ||
           (a->ahead && x->result_got.at.sequence == a->at.sequence);
}

/* One of several that go to the peer in one go, behind one that waited, or all of them behind: a queue that waited for the connection. */
static bool is_queued(const struct step *s, const struct raft_exchange *x)
{
    const struct raft_letter *last = &x->append_sent;
    bool in_one_go = last->at.how != RAFT_HOW_NONE && last->at.order > s->node->book.trigger.at.order;
    bool is_behind = last->at.order > x->acknowledged.at.order && last->index < x->acknowledged.index;
    return in_one_go && (last->queued || is_behind);
}

/* The peer acknowledged more than the leader had then, as one does that tells the end of its own log (T12): that binds nobody, and what
 * the leader appends there later is new to the peer. */
static bool is_beyond(const struct raft_exchange *x)
{
    return x->acknowledged.own && x->acknowledged.own < x->acknowledged.index;
}

static void check_next(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    if (s->fact->kind != RAFT_FACT_SENT || m->type != RAFT_APPEND_ENTRIES || m->commit_only)
        return;
    const struct raft_exchange *x = book_find(&s->node->book, m->to);
    if (!x || x->acknowledged.term != m->term || m->prev_index >= x->acknowledged.index || refused_since(s, x) ||
        made_before(s, x) || is_queued(s, x) || is_beyond(x))
        return;
    struct raft_break *b = break_add(s, RAFT_T13, RAFT_SPOILS_NOTHING, m->term, m->prev_index + 1, m->to);
    const char *to = step_peer(s, m->to);
    break_text(b, "next", "{} sent {} entries from index {} on, though {} had acknowledged up to index {} in term {}",
               say_subject(s->node->name), say_node(to), say_index(m->prev_index + 1), say_node(to),
               say_index(x->acknowledged.index), say_term(m->term));
    break_reason(b, &x->acknowledged.at, "gets the acknowledgement of index {} from {}",
                 say_index(x->acknowledged.index), say_node(step_peer(s, m->to)));
}

/* A node may write again what it has read back, even if its file was cut off and DRD found no last state in it. */
static void stored_follow(struct step *s, struct commits *c)
{
    uint64_t *stored = each_of(s, &c->stored, sizeof *stored);
    const bool is_restarted = s->node->incarnation > 1 && !s->node->stated_commit[true];
    if (is_restarted && *stored > c->known)
        c->known = *stored;
    if (s->fact->index > *stored)
        *stored = s->fact->index;
}

static void before(struct step *s, void *state)
{
    struct commits *c = state;
    if (!s->fact->again && !s->fact->loaded)
        lead_ends(s, c);
    const struct committer *own = each_at(&c->committer, (size_t)(s->node - s->model->node));
    c->known = known_commit(s);
    if (own && own->could > c->known)
        c->known = own->could;
    if (s->fact->again || s->fact->loaded)
        return;
    if (s->fact->kind == RAFT_FACT_COMMIT && s->fact->written)
        stored_follow(s, c);
    check_lowered(s, c);
    lower_heard(s, c);
    check_next(s);
    const struct raft_message *sent = s->fact->kind == RAFT_FACT_SENT ? s->fact->message : NULL;
    if (sent && sent->type == RAFT_APPEND_ENTRIES && sent->commit_only)
        heartbeat_check(s, c, sent);
    if (sent && sent->type == RAFT_APPEND_ENTRIES_RESULT && !sent->success)
        follower_rejects(s);
}

static void after(struct step *s, void *state)
{
    struct commits *c = state;
    doubts_settle(s, &c->doubts);
    if (!s->fact->again && !s->fact->loaded)
        check_commit(s, c);
}

static void restart(struct step *s, void *state)
{
    struct commits *c = state;
    const struct committer *own = each_of(s, &c->committer, sizeof *own);
    uint64_t *remembered = each_of(s, &c->remembered, sizeof *remembered);
    const uint64_t known = known_commit(s), could = s->node->leading ? could_commit(s) : 0;
    *remembered = MAX(MAX(*remembered, known), MAX(own->could, could));
}

static void fini(void *state)
{
    struct commits *c = state;
    each_fini(&c->doubts);
    each_fini(&c->stored);
    each_fini(&c->remembered);
}

const struct raft_rules rules_commit = {
    .size = sizeof(struct commits), .each = sizeof(struct committer), .before = before, .after = after,
    .restart = restart, .forgets = true, .fini = fini,
};
