/* Candidates: who leads a term has votes for that term of a majority (T02), and was a candidate in it (T06). */
#include <string.h>

#include "raft/rules/families.h"
#include "raft/rules/votes.h"
#include "sources/probed.h"

struct election {
    struct step *step;
    struct voter *voter; /* the candidate */
    uint64_t term;
    uint64_t until; /* order: a vote that is given later does not count; 0: all do */
    const struct votes *votes; /* NULL: the election is no claim */
    size_t claim;
};

/* Oldest first. */
static const struct vote_ballot *ballot_at(const struct voter *v, size_t i)
{
    size_t kept = v->ballots < VOTER_BALLOTS ? v->ballots : VOTER_BALLOTS;
    return i < kept ? &v->ballot[(v->ballots - kept + i) % VOTER_BALLOTS] : NULL;
}

/* A vote that a recorded node gave counts although its arrival was not seen: nothing can be said against it. */
static bool vote_was_given(const struct election *e, const char *id)
{
    const struct step *s = e->step;
    const struct raft_term *t = raft_cluster_term(s->cluster, e->term);
    for (size_t i = 0; t && i < t->votes; i++) {
        const struct raft_vote *vote = &t->vote[i];
        if (e->until && vote->witness.order > e->until)
            continue;
        if (e->votes && electorate_is_late(e->votes, e->claim, vote))
            continue;
        if (strcmp(s->model->node[vote->witness.node].id, id) == 0 && strcmp(vote->candidate, s->node->id) == 0)
            return true;
    }
    return false;
}

static bool has_vote(void *context, const char *id)
{
    const struct election *e = context;
    const struct vote_ballot *b;
    if (strcmp(id, e->step->node->id) == 0)
        return true;
    for (size_t i = 0; (b = ballot_at(e->voter, i)) != NULL; i++) {
        if (!b->pre_vote && b->term == e->term && strcmp(b->from, id) == 0)
            return true;
    }
    return vote_was_given(e, id);
}

/* The configuration in force; NULL: not known, or in other words than the messages. */
static const struct raft_members *configuration(const struct step *s)
{
    const struct raft_book *book = &s->node->book;
    const struct raft_members *m = book->configurations ? &book->members[book->configurations - 1] : NULL;
    for (size_t i = 0; m && i < s->cluster->peers; i++) {
        if (members_has(m->text, s->cluster->peer[i].id))
            return m;
    }
    return NULL;
}

/* By the configuration in force, or the one before: which of them it is while the change is under way is another rule's
 * (T19). Where none is known, of all that were heard of. */
static bool is_elected(struct election *e, const struct raft_members *members)
{
    const struct raft_cluster *c = e->step->cluster;
    size_t with = 0;
    if (members && members_majority(members->text, has_vote, e))
        return true;
    if (members) {
        bool may_be_changing = !members->installed && members > e->step->node->book.members &&
                               !entry_is_founding(e->step, members->index);
        return may_be_changing && members_majority(members[-1].text, has_vote, e);
    }
    for (size_t i = 0; i < c->peers; i++)
        with += has_vote(e, c->peer[i].id);
    return 2 * with > c->peers;
}

/* A node that is alone sends nothing, so it may add several voters before it shows that it leads. */
static bool is_elected_before_changes(struct election *e)
{
    struct raft_node *n = e->step->node;
    const struct raft_members *latest = configuration(e->step), *m = latest;
    for (; m && m > n->book.members; m--) {
        const struct raft_slot *slot = raft_node_slot(n, m->index);
        if (!slot || slot->variant->term != e->term || entry_is_founding(e->step, m->index))
            break;
    }
    return m != latest && members_majority(m->text, has_vote, e);
}

/* --- T02 --- */

enum wrong { RIGHT, PRE_VOTE, OTHER_TERM, TWICE, NO_VOTER, REFUSAL, BEFORE };

/* What came before it stood can have counted only as the pre-vote that made it stand. */
static bool is_before(const struct election *e, const struct vote_ballot *b)
{
    const struct voter *v = e->voter;
    bool stood = v->stood && v->stood_term == e->term;
    return b->at.order < (!stood || b->pre_vote ? (stood ? v->stood_before : v->stood) : v->stood);
}

static enum wrong ballot_judge(const struct election *e, const struct raft_members *members, size_t i)
{
    const struct vote_ballot *b = ballot_at(e->voter, i), *earlier;
    if (is_before(e, b))
        return BEFORE;
    if (b->pre_vote)
        return PRE_VOTE;
    if (b->term != e->term)
        return OTHER_TERM;
    if (members && !members_has(members->text, b->from))
        return NO_VOTER;
    for (size_t k = 0; k < i; k++) {
        earlier = ballot_at(e->voter, k);
        if (!earlier->pre_vote && earlier->term == b->term && strcmp(earlier->from, b->from) == 0)
            return TWICE;
    }
    return RIGHT;
}

static void reason_ballot(struct raft_break *b, const struct step *s, const struct vote_ballot *ballot, enum wrong wrong)
{
    const char *from = step_peer(s, ballot->from);
    switch (wrong) {
    case PRE_VOTE: break_reason(b, &ballot->at, "gets a pre-vote of {}", say_node(from)); break;
    case TWICE:
        break_reason(b, &ballot->at, "gets the vote of {} for term {} again", say_node(from),
                     say_term(ballot->term));
        break;
    case NO_VOTER:
        break_reason(b, &ballot->at, "gets the vote of {}, which is not a voter", say_node(from));
        break;
    default:
        break_reason(b, &ballot->at, "gets the vote of {} for term {}", say_node(from), say_term(ballot->term));
        break;
    }
}

static const char *const wrong_words[] = {
    [RIGHT] = "without votes of a majority", [PRE_VOTE] = "counting a pre-vote as a vote",
    [OTHER_TERM] = "counting a vote for another term", [TWICE] = "counting a vote twice",
    [NO_VOTER] = "counting the vote of a non-voter", [REFUSAL] = "counting a refusal as a vote",
};

static const char *const wrong_shapes[] = {
    [RIGHT] = "minority", [PRE_VOTE] = "pre-vote", [OTHER_TERM] = "term", [TWICE] = "twice", [NO_VOTER] = "no-voter",
    [REFUSAL] = "refusal",
};

/* Whether the last answer that the candidate got before it led was a refusal. */
static bool ends_with_refusal(const struct election *e)
{
    const struct voter *v = e->voter;
    const struct vote_ballot *b;
    for (size_t i = 0; (b = ballot_at(v, i)) != NULL; i++) {
        if (b->at.order > v->refusal.at.order)
            return false;
    }
    return v->refusal.term == e->term;
}

/* The vote by which it believed to be elected: the latest that is none. A pre-vote is meant only if there is nothing else,
 * because every election that begins with pre-votes gets them. */
static const struct vote_ballot *ballot_wrong(const struct election *e, const struct raft_members *members,
                                              enum wrong *wrong)
{
    const struct vote_ballot *found = NULL, *b;
    *wrong = RIGHT;
    for (size_t i = 0; (b = ballot_at(e->voter, i)) != NULL; i++) {
        enum wrong judged = ballot_judge(e, members, i);
        if (judged == RIGHT || judged == BEFORE || (judged == PRE_VOTE && *wrong > PRE_VOTE))
            continue;
        *wrong = judged;
        found = b;
    }
    if (*wrong != PRE_VOTE || !ends_with_refusal(e))
        return found;

    *wrong = REFUSAL;
    return &e->voter->refusal;
}

static void reasons_ballots(struct raft_break *b, const struct election *e, const struct raft_members *members,
                            enum wrong wrong)
{
    const struct vote_ballot *ballot;
    for (size_t i = 0; (ballot = ballot_at(e->voter, i)) != NULL; i++) {
        enum wrong judged = ballot_judge(e, members, i);
        if ((judged == RIGHT || judged == wrong) && ballot->at.order != b->at.order)
            reason_ballot(b, e->step, ballot, judged);
    }
}

/* T16: the latest came with a snapshot, and the node went on with the one from before. */
static void elected_before_snapshot(struct election *e, const struct raft_members *members, const struct raft_members *other)
{
    struct step *s = e->step;
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_ELECTION, e->term, 0, "");
    if (!b)
        return;
    struct raft_witness leads = b->at;
    b->at = members->at;
    break_text(b, "snapshot",
               "{} did not adopt the configuration of index {} with the snapshot it was sent: it was elected in term "
               "{} by the configuration of index {}",
               say_subject(s->node->name), say_index(members->index), say_term(e->term), say_index(other->index));
    reason_members(s, b, other);
    reasons_ballots(b, e, members, RIGHT);
    break_reason(b, &leads, "leads term {}", say_term(e->term));
    break_or(b, RAFT_T02, "a candidate with too small a quorum would behave the same");
    quorum_doubt(s, b);
}

/* T19: all its votes are right, and a majority of a configuration that is not the latest in its log. */
static void elected_by_other(struct election *e, const struct raft_members *members, const struct raft_members *other)
{
    struct step *s = e->step;
    struct voter *v = e->voter;
    struct raft_break *b = break_add(s, RAFT_T19, RAFT_SPOILS_ELECTION, e->term, 0, "");
    if (!b)
        return;
    struct raft_witness leads = b->at;
    reason_members(s, b, other);
    if (v->cut == other->index)
        b->at = v->cut_at;
    reasons_ballots(b, e, members, RIGHT);
    break_reason(b, &leads, "leads term {}", say_term(e->term));
    break_or(b, RAFT_T02, "a candidate with too small a quorum would behave the same");
    quorum_doubt(s, b);
    if (v->cut == other->index)
        break_text(b, "deleted",
                   "{} deleted the configuration of index {} from its log, and was elected by it in term {}",
                   say_subject(s->node->name), say_index(other->index), say_term(e->term));
    else
        break_text(
            b, "earlier",
            "{} was elected in term {} by the configuration of index {}, not by the latest in its log, of index {}",
            say_subject(s->node->name), say_term(e->term), say_index(other->index), say_index(members->index));
}

static void elected_without(struct election *e, const struct raft_members *members)
{
    struct step *s = e->step;
    enum wrong wrong;
    const struct vote_ballot *ballot = ballot_wrong(e, members, &wrong);
    const struct raft_members *other = members && !ballot ? quorum_other(s, members, has_vote, e) : NULL;
    bool is_recent = other && (other + 1 == members || other == members || other == &s->node->book.removed);
    if (is_recent && members->installed && other->index < members->index) {
        elected_before_snapshot(e, members, other);
        return;
    }
    if (is_recent) {
        elected_by_other(e, members, other);
        return;
    }
    struct raft_break *b = break_add(s, RAFT_T02, RAFT_SPOILS_ELECTION, e->term, 0, ballot ? ballot->from : "");
    if (!b)
        return;
    struct raft_witness leads = b->at;
    if (ballot)
        b->at = ballot->at;
    reasons_ballots(b, e, members, wrong);
    break_reason(b, &leads, "leads term {}", say_term(e->term));
    break_text(b, wrong_shapes[wrong], "{} became leader of term {} {}{}{}", say_subject(s->node->name),
               say_term(e->term), say_text(wrong_words[wrong]), say_text(ballot ? ", sent by " : ""),
               say_node(ballot ? step_peer(s, ballot->from) : ""));
    if (!members)
        break_likely(b, SIGHT_MEMBERS,
                     "the configuration of the cluster was not seen: all known servers were assumed to be voters; "
                     "record the cluster from its start, or instrument its configuration");
    else if (!ballot)
        break_likely(b, SIGHT_MESSAGES,
                     "no vote was seen that it could have counted by mistake: some messages may not have been decoded");
    if (other)
        break_or(b, RAFT_T19, "its votes are a majority of an older configuration");
    quorum_doubt(s, b);
}

/* --- T06 --- */

uint64_t election_last_won(struct step *s, struct voter *v)
{
    struct election e = {s, v, .term = v->stood_term};
    const struct raft_members *members = configuration(s);
    const bool has_won = v->stood_term > s->node->leading && members && members_majority(members->text, has_vote, &e);
    return has_won ? v->stood_term : s->node->leading;
}

/* It led an earlier term, learnt of this one, and goes on to lead in it: an election did not take place. */
static bool stayed_leader(struct election *e)
{
    struct step *s = e->step;
    struct voter *v = e->voter;
    const struct vote_cast *given = vote_cast_find(v, e->term, s->node->id, NULL, true);
    const uint64_t won = election_last_won(s, v);
    const uint64_t led = won > v->led && won == v->stood_term && won < e->term ? won : v->led;
    if (!led || v->heard < e->term || vote_cast_find(v, e->term, s->node->id, NULL, false))
        return false;
    struct raft_break *b = break_add(s, RAFT_T06, RAFT_SPOILS_ELECTION, e->term, 0, "");
    if (!b)
        return true;
    struct raft_witness leads = b->at;
    b->at = given ? given->at : v->heard_at;
    break_reason(b, &v->heard_at, "leads term {} and hears of term {}", say_term(led), say_term(v->heard));
    break_reason(b, &leads, "leads term {}", say_term(e->term));
    break_text(b, "stayed",
               "{}, leader of term {}, adopted term {}{}{} and stayed leader, without having been a candidate in that term",
               say_subject(s->node->name), say_term(led), say_term(e->term),
               say_text(given ? " with a vote for " : ""), say_node(given ? step_peer(s, given->candidate) : ""));
    if (led == v->led)
        return true;

    break_or(b, RAFT_T18, "it may have stepped down in another thread while it was beginning to lead");
    if (v->adopted == e->term)
        b->at = v->adopted_at;
    return true;
}

/* --- by marks alone --- */

static void claim_add(struct step *s, struct votes *votes, struct election *e)
{
    if (votes->claims == VOTES_CLAIMS)
        return;
    votes->claim[votes->claims].is_elected = is_elected_before_changes(e);
    votes->claim[votes->claims].at = step_witness(s, RAFT_HOW_STATED, true);
    votes->claim[votes->claims++].term = e->term;
}

/* Whether all voters but the node itself state their votes, so that one that is not stated was not given. */
static bool votes_stated(const struct step *s, const struct votes *votes, const char *members, bool all_report)
{
    char id[RAFT_NODE_NAME];
    bool is_member, stated = false;
    while (members_next(&members, id, &is_member)) {
        if (!is_member || strcmp(id, s->node->id) == 0)
            continue;
        const int node = raft_cluster_peer_node(s->cluster, id);
        const struct voter *v = node >= 0 ? each_at(&votes->voter, (size_t)node) : NULL;
        stated = (v && v->casts) || (all_report && node >= 0);
        if (!stated)
            return false;
    }
    return stated;
}

static void claim_check(struct step *s, struct votes *votes, size_t claim)
{
    const struct raft_witness *at = &votes->claim[claim].at;
    const uint64_t term = votes->claim[claim].term;
    const struct raft_members *members = configuration(s);
    /* A probe file that reports messages reports all of them, so the node really had received none. */
    const bool is_probed = s->cluster->protocol && !strcmp(s->cluster->protocol, PROBED_PROTOCOL);
    const bool has_messages = s->model->messages && is_probed && !step_dialect(s)->unchecked_messages;
    struct election e = {s, each_at(&votes->voter, at->node), term, is_probed ? at->order : 0, votes, claim};
    if (!members)
        electorate_check_election(s, votes, claim);
    if (!members || members->at.order > at->order || is_elected(&e, members))
        return;
    /* One probe file or hook reads all nodes. If it showed the candidate's own vote, it would show theirs. */
    const bool shows_votes = (is_probed || s->node->is_timely) && vote_was_given(&e, s->node->id);
    if (!has_messages && !votes_stated(s, votes, members->text, shows_votes))
        return;
    struct raft_break *b = break_add(s, RAFT_T02, RAFT_SPOILS_ELECTION, term, 0, "");
    if (!b)
        return;
    b->at = *at;
    reason_members(s, b, members);
    break_text(b, "unseen", "{} became leader of term {} without votes of a majority", say_subject(s->node->name),
               say_term(term));
    if (!has_messages)
        break_likely(b, SIGHT_MESSAGES,
                     "its votes were not seen, only what the voters report, because DRD cannot read its messages");
    if (votes->claim[claim].is_elected) { /* Earlier releases reported this. conclude/conclude.c drops it, and keeps the fingerprint. */
        b->harmless = true;
        b->former_shape = b->shape;
        b->shape = "retracted";
    }
}

void elections_finish(struct raft_model *m, struct votes *votes)
{
    for (size_t i = 0; i < votes->claims; i++) {
        const struct raft_witness *at = &votes->claim[i].at;
        struct raft_fact fact = {.process = at->process, .sequence = at->sequence};
        struct step s = {m, &m->node[at->node], &m->cluster[m->node[at->node].cluster], &fact};
        if (s.node->process == at->process && s.node->id[0])
            claim_check(&s, votes, i);
    }
}

/* --- facts --- */

void election_check(struct step *s, struct votes *votes, struct voter *v, uint64_t term)
{
    struct election e = {s, v, .term = term};
    if (term <= v->led)
        return;
    if (s->node->book.trigger.at.how == RAFT_HOW_NONE) {
        if (v->stood_term || !step_dialect(s)->resumes_leading)
            claim_add(s, votes, &e);
    } else if (s->node->id[0]) { /* else there is no name to find it by among the voters */
        const struct raft_members *members = configuration(s);
        if (!is_elected(&e, members) && !is_elected_before_changes(&e) && !stayed_leader(&e))
            elected_without(&e, members);
    }
    v->led = term;
}
