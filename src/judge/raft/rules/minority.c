/* A leader committed an index that no majority had acknowledged. That much is observed; the reason is in its memory.
 * It may need too few copies (T09), misread a response (T12), or count by another configuration (T19, T16). This file
 * picks the class that fits best, and names a second class if that fits too. */
#include "raft/rules/commit.h"
#include "raft/rules/doubt.h"

static struct count count_of(const struct step *s, uint64_t index)
{
    return (struct count){.node = s->node, .index = index, .term = s->node->leading, .self = true};
}

static bool is_majority(struct step *s, struct count c)
{
    bool known;
    return count_is_majority(s, &c, &known);
}

static void or_too_few(struct raft_break *b)
{
    break_or(b, RAFT_T09, "a leader with too small a quorum would behave the same; matchIndex was not seen");
}

/* --- another configuration (T19, T16) --- */

static struct raft_break *report_members(struct step *s, uint64_t index, const struct raft_members *force,
                                         const struct raft_members *other)
{
    const struct raft_node *n = s->node;
    bool installed = force->installed && other->index < force->index;
    struct raft_break *b = commit_broken(s, installed ? RAFT_T16 : RAFT_T19, index);
    if (!b)
        return NULL;

    if (installed) {
        b->at = force->at;
        break_text(b, "snapshot",
                   "{} did not adopt the configuration of index {} with the snapshot it was sent: it committed index "
                   "{} by the configuration of index {}",
                   say_subject(n->name), say_index(force->index), say_index(index), say_index(other->index));
    } else if (other == force) {
        break_text(b, "joint",
                   "{}, leader of term {}, committed index {} with a majority of one side of a joint configuration",
                   say_subject(n->name), say_term(n->leading), say_index(index));
    } else {
        b->harmless = other != &n->book.removed && members_alone(&n->book, other, index);
        break_text(b, "earlier",
                   "{}, leader of term {}, committed index {} by the configuration of index {}, not by the latest in "
                   "its log, of index {}",
                   say_subject(n->name), say_term(n->leading), say_index(index), say_index(other->index),
                   say_index(force->index));
    }
    or_too_few(b);
    return b;
}

/* A configuration that was replaced long ago fits any small quorum, so it is a poor explanation. */
static bool is_plausible(struct step *s, const struct commits *all, uint64_t index, const struct raft_members *force,
                         const struct raft_members *other)
{
    const struct raft_book *book = &s->node->book;
    if (other == force || other == &book->removed || members_alone(book, other, index))
        return true;
    if (all->counts_too_few || other + 1 != force)
        return false;

    const struct raft_slot *change = raft_node_slot(s->node, force->index);
    bool is_own_change = change && change->variant->term == s->node->leading;
    return force->installed || is_own_change || force->index > all->known;
}

/* --- a misread response (T12) --- */

static uint64_t appended_at(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    return slot ? slot->variant->shown.order : 0;
}

/* Returns the peer whose result came last, if the leader had the entry by then and this peer completes a majority. */
static const struct raft_exchange *misread_peer(struct step *s, uint64_t index)
{
    const struct raft_exchange *last = NULL;
    for (size_t i = 0; i < s->node->book.exchanges; i++) {
        const struct raft_exchange *x = &s->node->book.exchange[i];
        if (x->result_got.at.how != RAFT_HOW_NONE && (!last || x->result_got.at.order > last->result_got.at.order))
            last = x;
    }
    if (!last || last->result_got.term != s->node->leading || last->result_got.at.order < appended_at(s, index))
        return NULL;
    if (last->result_got.success && last->append_sent.index + last->append_sent.count < index)
        return NULL;

    struct count c = count_of(s, index);
    c.also = last->id;
    return is_majority(s, c) ? last : NULL;
}

static struct raft_break *report_misread(struct step *s, uint64_t index, const struct raft_exchange *x)
{
    const struct raft_node *n = s->node;
    struct raft_break *b = commit_broken(s, RAFT_T12, index);
    if (!b)
        return NULL;

    b->at = x->result_got.at;
    if (x->result_got.success)
        break_text(b, "less",
                   "{}, leader of term {}, committed index {} counting {}, which had acknowledged index {} only",
                   say_subject(n->name), say_term(n->leading), say_index(index), say_node(step_peer(s, x->id)),
                   say_index(x->result_got.index));
    else
        break_text(b, "refused",
                   "{}, leader of term {}, committed index {} counting {}, which had rejected the entries",
                   say_subject(n->name), say_term(n->leading), say_index(index), say_node(step_peer(s, x->id)));
    or_too_few(b);
    return b;
}

static struct raft_break *report_stale(struct step *s, uint64_t index)
{
    struct raft_break *b = commit_broken(s, RAFT_T12, index);
    break_text(b, "stale", "{}, leader of term {}, committed index {} on acknowledgements of an earlier term",
               say_subject(s->node->name), say_term(s->node->leading), say_index(index));
    or_too_few(b);
    return b;
}

/* Whether enough peers responded in time to have been miscounted. If the library shows its state late, a response may
 * have waited in a queue while the leader showed an earlier commit. */
static bool may_be_misled(struct step *s, const struct commits *all, uint64_t index)
{
    const struct committer *leader = each_at(&all->committer, (size_t)(s->node - s->model->node));
    uint64_t since = appended_at(s, index);
    if (step_dialect(s)->shows_late && leader && leader->raised[1] < since)
        since = leader->raised[1];

    struct count c = count_of(s, index);
    c.responded = since > s->node->leading_since ? since : s->node->leading_since;
    return is_majority(s, c);
}

/* --- too few copies (T09) --- */

/* "only s1 acknowledged it" */
static struct sentence who_acknowledged(const struct step *s, uint64_t index)
{
    struct count c = count_of(s, index);
    struct sentence few = {0};
    for (size_t i = 0; i < s->node->book.exchanges; i++) {
        const char *id = s->node->book.exchange[i].id;
        if (!count_includes(&c, id))
            continue;
        sentence_say(&few, sentence_is_empty(&few) ? "only " : " and ");
        sentence_say(&few, "{}", say_node(step_peer(s, id)));
    }
    sentence_say(&few, sentence_is_empty(&few) ? "no follower had acknowledged it" : " acknowledged it");
    return few;
}

static struct raft_break *report_too_few(struct step *s, struct commits *all, uint64_t index,
                                         const struct raft_members *other)
{
    struct raft_break *b = commit_broken(s, RAFT_T09, index);
    struct sentence few = who_acknowledged(s, index);
    break_text(b, "minority", "{}, leader of term {}, committed index {} without acknowledgements of a majority: {}",
               say_subject(s->node->name), say_term(s->node->leading), say_index(index), say_sentence(&few));
    if (all->counts_too_few)
        return b;

    if (other)
        break_or(b, RAFT_T19, "these copies are a majority of an older configuration");
    else if (may_be_misled(s, all, index))
        break_or(b, RAFT_T12, "it may have counted a response that did not acknowledge this entry");
    else if (members_at(&s->node->book, index))
        all->counts_too_few = true;
    return b;
}

/* --- all --- */

static struct raft_break *report_count(struct step *s, struct commits *all, uint64_t index,
                                       const struct raft_members *other)
{
    struct count c = count_of(s, index);
    c.stale = true;
    if (!all->counts_too_few && is_majority(s, c))
        return report_stale(s, index);

    const struct raft_exchange *misread = all->counts_too_few ? NULL : misread_peer(s, index);
    return misread ? report_misread(s, index, misread) : report_too_few(s, all, index, other);
}

void minority_report(struct step *s, struct commits *all, uint64_t index)
{
    const struct raft_book *book = &s->node->book;
    struct count c = count_of(s, index);
    const struct raft_members *force = members_at(book, s->node->last);
    const struct raft_members *other = force ? quorum_other(s, force, count_includes, &c) : NULL;
    bool is_changing = other && other + 1 == force && force->index > all->known;
    if (is_changing && step_dialect(s)->commits_configuration)
        return;
    if (entry_is_founding(s, index) || commit_check_earlier_term(s, index, false))
        return;
    if (!members_at(book, index) || !s->node->own_log)
        doubt_keep(s, &all->doubts, index, count_includes, &c);
    if (other && is_plausible(s, all, index, force, other)) {
        quorum_doubt(s, report_members(s, index, force, other));
        return;
    }

    struct raft_break *b = report_count(s, all, index, other);
    quorum_doubt(s, b);
    if (members_at(book, index))
        return;

    break_likely(b, SIGHT_MEMBERS,
                 "the configuration of the cluster was not seen: all known servers were assumed to be voters; "
                 "record the cluster from its start, or instrument its configuration");
}
