/* Why a leader was lost. A follower needs heartbeats, and a leader needs answers from a majority. */
#include <string.h>
#include <sys/param.h>

#include "explain/stall_inquiry.h"

#define PROMPT (PROGRESS_SECOND / 100)      /* no lease is this short */
#define USUAL_GAPS 4                        /* a silence of this many heartbeat intervals is no jitter */
#define BLIND_WINDOW (PROGRESS_SECOND / 10) /* before a candidacy, if heartbeats cannot be seen */

struct loss {
    const struct stall_period *period;
    int leader;
    struct stall_roster roster;
    int challenger; /* the node whose election ended the reign; -1: none but the leader stood */
    struct stall_challenge challenge;
    uint64_t contact;            /* when a majority had last answered the leader */
    struct stall_window silence; /* in which the challenger, or else the leader, heard nothing */
};

static uint64_t mean_gap(const struct stall_tally *t)
{
    return t->count > 1 && t->last.time > t->first.time ? (t->last.time - t->first.time) / (t->count - 1) : 0;
}

static const struct stall_link *link_to(const struct stall_inquiry *q, const struct loss *l, const char *id)
{
    return stall_evidence_link(q->evidence, l->leader, id);
}

static bool has_challenged(const struct stall_inquiry *q, const struct loss *l, int node)
{
    return node != l->leader && stall_evidence_node(q->evidence, node)->challenge.at.time;
}

static int challenger_find(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_evidence *e = q->evidence;
    const int messenger = e->deposal.at.time ? stall_member_of_id(q, e->deposal.from).node : -1;
    if (has_challenged(q, l, messenger))
        return messenger;
    if (l->period->next.term && has_challenged(q, l, l->period->next.leader))
        return l->period->next.leader;

    int latest = -1;
    for (int i = 0; (size_t)i < e->nodes; i++) {
        if (has_challenged(q, l, i) && e->node[i].challenge.at.time > stall_evidence_node(e, latest)->challenge.at.time)
            latest = i;
    }
    return latest;
}

static uint64_t answered(const struct stall_inquiry *q, const struct loss *l, const struct stall_member *voter)
{
    return stall_member_is(voter, l->leader) ? l->period->reign_end
                                             : link_to(q, l, voter->id)->received[TRAFFIC_ANSWER].last.time;
}

static uint64_t contact_find(const struct stall_inquiry *q, const struct loss *l)
{
    uint64_t contact = l->period->reign.begin.time;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const uint64_t time = answered(q, l, &l->roster.voter[i]);
        size_t since_then = 0;
        for (size_t other = 0; other < l->roster.voters; other++)
            since_then += answered(q, l, &l->roster.voter[other]) >= time;
        if (since_then >= l->roster.majority)
            contact = MAX(contact, time);
    }
    return MIN(contact, l->period->reign_end);
}

static void loss_init(struct loss *l, const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    *l = (struct loss){.period = p, .leader = p->reign.leader};
    stall_roster_read(q, l->leader, &l->roster);
    l->challenger = challenger_find(q, l);
    l->challenge = stall_evidence_node(q->evidence, l->challenger)->challenge;
    l->contact = contact_find(q, l);

    const uint64_t end = l->challenger >= 0 ? l->challenge.at.time : p->reign_end;
    if (!p->reign.spoke)
        l->silence = (struct stall_window){end - MIN(end, BLIND_WINDOW), end};
    else if (l->challenger >= 0)
        l->silence = (struct stall_window){end - l->challenge.silence, end};
    else
        l->silence = (struct stall_window){l->contact, end};
}

/* ---- a working leader is deposed ---- */

/* The challenger had put up with longer pauses between heartbeats before. */
static bool ignored_heartbeat(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_tally *heard = &stall_evidence_node(q->evidence, l->challenger)->heard;
    return heard->count >= STALL_REPEATS && l->challenge.silence <= heard->longest_gap &&
           l->challenge.silence <= USUAL_GAPS * mean_gap(heard);
}

static bool had_majority(const struct loss *l)
{
    const uint64_t unanswered = l->period->reign_end - l->contact;
    return l->period->reign.spoke && l->challenger >= 0 && l->contact > l->silence.from &&
           2 * unanswered < l->period->reign_end - l->silence.from;
}

/* Without messages, only the obstacles show whether the leader had a majority. */
static bool only_challenger_was_blocked(const struct stall_inquiry *q, const struct loss *l)
{
    size_t free_voters = 0;
    bool blocks_challenger = false;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_member *voter = &l->roster.voter[i];
        const bool is_free = stall_obstacle_between(q, l->leader, voter, l->silence).kind == OBSTACLE_NONE;
        if (!is_free && stall_member_is(voter, l->leader))
            return false;
        free_voters += is_free;
        blocks_challenger |= !is_free && stall_member_is(voter, l->challenger);
    }
    return blocks_challenger && free_voters >= l->roster.majority;
}

static void say_challenge(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, l->challenger);
    struct sentence *s = stall_cause(q, l->challenge.at);
    sentence_say(s, "{} became a candidate at {}", say_model_node(q, l->challenger),
                 say_moment(q, l->challenge.at.time));
    if (ignored_heartbeat(q, l))
        sentence_say(s, ", although it had received a heartbeat {} earlier", say_span(l->challenge.silence));
    else if (state->heard.count)
        sentence_say(s, ", after {} without a heartbeat", say_span(l->challenge.silence));
    else if (l->period->reign.spoke)
        sentence_say(s, ", without having received any message from this leader");
    if (state->candidacies.count > 1)
        sentence_say(s, ", and raised its term to {}", say_term(state->term));
    sentence_say(s, ".");
}

static void say_deposal(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_deposal *d = &q->evidence->deposal;
    if (!d->at.time)
        return;
    const struct stall_member sender = stall_member_of_id(q, d->from);
    const char *type = raft_type_name(d->type);
    struct sentence *s = stall_cause(q, d->at);
    sentence_say(s, "{} received term {} from {} in {}.", say_model_node(q, l->leader), say_term(d->term),
                 say_server(sender.name), say_text(*type ? type : "an answer to a heartbeat"));
    if (l->challenger >= 0 && !stall_evidence_node(q->evidence, l->challenger)->asks_pre_votes &&
        !ignored_heartbeat(q, l))
        sentence_say(s, " {} did not ask for pre-votes, which would have prevented the higher term.",
                     say_model_node(q, l->challenger));
}

/* How far the leader's heartbeats to the challenger got. */
static const char *say_heartbeats(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_member m = stall_member_of_node(q, l->challenger);
    const struct stall_tally *sent = &link_to(q, l, m.id)->sent[TRAFFIC_HEARTBEAT];
    const char *members = stall_evidence_node(q->evidence, l->leader)->members;
    const struct said leader = say_model_node(q, l->leader);
    if (members && *m.id && !members_has(members, m.id)) {
        sentence_say(stall_cause(q, sent->last), "{} is not a voter in the configuration of {}.", say_server(m.name),
                     leader);
        return "not a member";
    }

    const uint64_t middle = stall_window_middle(l->silence);
    const bool has_gap = sent->longest_gap_end >= middle && sent->longest_gap_end - sent->longest_gap <= middle &&
                         2 * sent->longest_gap >= l->challenge.silence;
    if (sent->last.time > middle && !has_gap) {
        sentence_say(stall_cause(q, sent->last), "{} kept sending heartbeats, but {} did not read them in time.",
                     leader, say_server(m.name));
        return "not read";
    }
    sentence_say(stall_cause(q, sent->last), "{} sent {} no heartbeat in that time.", leader, say_server(m.name));
    if (!had_majority(l))
        sentence_say(&q->stall->cause[q->stall->causes - 1].says,
                     " No pause, partition or slow sync explains that: {} was busy, blocked or not scheduled.", leader);
    if (l->challenge.leader.at.time < middle && l->challenge.leader.is_client_request)
        sentence_say(stall_cause(q, l->challenge.leader.at),
                     "The last thing that {} did was to read a client request at {}.", leader,
                     say_moment(q, l->challenge.leader.at.time));
    return "not sent";
}

static void explain_disruption(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_member m = stall_member_of_node(q, l->challenger);
    const struct stall_obstacle o = stall_obstacle_between(q, l->leader, &m, l->silence);
    const char *shape = "timer";
    say_challenge(q, l);
    if (!ignored_heartbeat(q, l)) {
        stall_say_obstacle(q, &o);
        shape = o.kind ? stall_obstacle_shape(&o) : say_heartbeats(q, l);
    }
    say_deposal(q, l);
    stall_classify(q, RAFT_L10, shape);
}

/* ---- the leader did not keep in touch ---- */

/* Explains the voters that had stopped answering. NULL: nothing is known against them. */
static const char *say_blocked_voters(const struct stall_inquiry *q, const struct loss *l)
{
    const char *shape = NULL;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_member *voter = &l->roster.voter[i];
        if (stall_member_is(voter, l->leader) ||
            answered(q, l, voter) > MAX(l->contact, stall_window_middle(l->silence)))
            continue;
        const struct stall_obstacle o = stall_obstacle_between(q, l->leader, voter, l->silence);
        stall_say_obstacle(q, &o);
        if (o.kind && (!shape || voter->node == l->challenger))
            shape = stall_obstacle_shape(&o);
    }
    return shape;
}

/* The leader's last heartbeats were still unanswered, so it is the followers that were late. */
static const char *say_unanswered(const struct stall_inquiry *q, const struct loss *l)
{
    const char *shape = NULL;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_member *voter = &l->roster.voter[i];
        const struct stall_tally *sent = &link_to(q, l, voter->id)->sent[TRAFFIC_HEARTBEAT];
        if (!sent->count || sent->last.time <= answered(q, l, voter) || answered(q, l, voter) > l->contact)
            continue;
        sentence_say(stall_cause(q, sent->last), "{} did not answer the heartbeat of {} in time.",
                     say_server(voter->name), say_moment(q, sent->last.time));
        shape = "unanswered";
    }
    return shape;
}

/* No node had challenged the leader, and its heartbeats were answered as promptly as ever. */
static bool left_unforced(const struct stall_inquiry *q, const struct loss *l)
{
    uint64_t usual_gap = PROMPT;
    for (size_t i = 0; i < l->roster.voters; i++)
        usual_gap = MAX(usual_gap, mean_gap(&link_to(q, l, l->roster.voter[i].id)->received[TRAFFIC_ANSWER]));
    return l->challenger < 0 && l->period->reign.spoke && l->period->reign_end - l->contact <= usual_gap;
}

static void explain_unforced(const struct stall_inquiry *q, const struct loss *l)
{
    sentence_say(stall_cause(q, (struct flow_at){0}),
                 "A majority had answered {} {} earlier, and no recorded node had started an election.",
                 say_model_node(q, l->leader), say_span(l->period->reign_end - l->contact));
    say_deposal(q, l);
    if (q->evidence->deposal.at.time)
        stall_classify(q, RAFT_L10, "unseen");
}

static bool is_challenger_blocked(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_member m = stall_member_of_node(q, l->challenger);
    return stall_obstacle_between(q, l->leader, &m, l->silence).kind != OBSTACLE_NONE;
}

static void explain_silence(const struct stall_inquiry *q, const struct loss *l, const struct stall_obstacle *own)
{
    const struct stall_period *p = l->period;
    if (own->kind == OBSTACLE_WRITE) /* the leader gave up, and the silence is only the consequence */
        stall_say_obstacle(q, own);
    if (l->challenger >= 0)
        say_challenge(q, l);
    else if (p->reign.spoke)
        sentence_say(stall_cause(q, (struct flow_at){0}), "No majority had answered {} for {}.",
                     say_model_node(q, l->leader), say_span(p->reign_end - l->contact));

    if (own->kind != OBSTACLE_WRITE)
        stall_say_obstacle(q, own);
    const char *shape = own->kind ? stall_obstacle_shape(own) : NULL;
    /* If the leader kept its majority, obstacles of other voters do not explain the challenger's silence. */
    const bool kept_majority = p->reign.spoke && l->challenger >= 0 && l->contact > stall_window_middle(l->silence);
    if (!shape && (!kept_majority || is_challenger_blocked(q, l)))
        shape = say_blocked_voters(q, l);
    if (!shape && p->reign.spoke && l->challenger >= 0)
        shape = say_heartbeats(q, l);
    if (!shape && p->reign.spoke)
        shape = say_unanswered(q, l);
    if (!shape && !p->reign.spoke)
        sentence_say(stall_cause(q, (struct flow_at){0}),
                     "The cause is unknown: no message between the nodes could be read.");
    else
        stall_classify(q, RAFT_L09, shape ? shape : "not sent");
}

/* ---- all ---- */

static void say_loss(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_period *p = l->period;
    const bool knew = p->reign.end == p->reign_end;
    struct sentence *s = stall_headline(q, (struct flow_at){0});
    sentence_say(s, "{}, leader of term {}, ", say_model_node(q, l->leader), say_term(p->reign.term));
    if (p->leader_is_down)
        sentence_say(s, "stopped at {}", say_moment(q, p->reign_end));
    else
        sentence_say(s, knew ? "stepped down at {}" : "lost its leadership at {}", say_moment(q, p->reign_end));
    if (q->stall->class == RAFT_L10 && had_majority(l) && !ignored_heartbeat(q, l))
        sentence_say(s, ", although a majority was answering it");

    if (p->next.term)
        sentence_say(s, ". {} won the election of term {} at {}.", say_model_node(q, p->next.leader),
                     say_term(p->next.term), say_moment(q, p->next.begin.time));
    else
        sentence_say(s, ". No new leader was elected before the failure.");
}

/* A process may be killed some time after its last event. */
static struct stall_window end_of_leader(const struct stall_inquiry *q, const struct loss *l)
{
    for (size_t n = 0; n < q->incidents->count; n++) {
        const struct incident *i = &q->incidents->item[n];
        if (incident_is_down(i) && incident_is_of(i, q->model->node[l->leader].name) &&
            i->at.time > l->period->reign.begin.time)
            return (struct stall_window){i->at.time, i->at.time};
    }
    return (struct stall_window){l->period->reign_end + 1, l->period->reign_end + 1};
}

/* A leader that removes itself from the configuration steps down on purpose. */
static bool was_removed(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_node *leader = stall_evidence_node(q->evidence, l->leader);
    const char *new_side = leader->members ? strchr(leader->members, '|') : NULL;
    return leader->members && *leader->id && !members_has(new_side ? new_side : leader->members, leader->id);
}

bool stall_explain_loss(const struct stall_inquiry *q)
{
    struct loss l;
    loss_init(&l, q);
    const struct stall_obstacle own =
        stall_obstacle_own(q, l.leader, l.period->leader_is_down ? end_of_leader(q, &l) : l.silence);
    const bool is_deposed =
        l.period->reign.spoke ? q->evidence->deposal.at.time && had_majority(&l) : only_challenger_was_blocked(q, &l);
    if (l.roster.voters == 1 || was_removed(q, &l))
        return false;

    if (l.period->leader_is_down) {
        stall_say_obstacle(q, &own);
        stall_classify(q, RAFT_L09, "down");
    } else if (l.challenger >= 0 && (ignored_heartbeat(q, &l) || is_deposed)) {
        explain_disruption(q, &l);
    } else if (left_unforced(q, &l) && !own.kind) {
        explain_unforced(q, &l);
    } else {
        explain_silence(q, &l, &own);
    }

    if (l.period->kind == STALL_LEADER_LOST) {
        say_loss(q, &l);
        return true;
    }
    stall_say_period(q);
    sentence_say(&q->stall->headline.says, " The last one was {}.", say_model_node(q, l.leader));
    stall_classify(q, RAFT_L11, q->stall->shape ? q->stall->shape : "unseen");
    return true;
}
