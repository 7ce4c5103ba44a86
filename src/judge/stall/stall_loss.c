/* Why a leader was lost. A follower needs heartbeats, and a leader needs answers from a majority. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

#define PROMPT (PROGRESS_SECOND / 100)      /* no lease is this short */
#define USUAL_GAPS 4                        /* a silence of this many heartbeat intervals is no jitter */
#define BLIND_WINDOW (PROGRESS_SECOND / 10) /* before a candidacy, if heartbeats cannot be seen */

struct loss {
    const struct stall_period *period;
    int leader;
    enum ending_kind ending;
    const struct stall_deposal *deposal;
    struct stall_roster roster;
    int challenger; /* the node whose election ended the reign; -1: none but the leader stood */
    struct stall_challenge challenge;
    uint64_t contact;            /* when a majority had last answered the leader */
    struct stall_window silence; /* in which the challenger, or else the leader, heard nothing */
};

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
    const int messenger = l->deposal->at.time ? stall_member_of_id(q, l->deposal->from).node : -1;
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
    *l = (struct loss){.period = p, .leader = p->reign.leader, .ending = stall_ending_kind(q)};
    l->deposal = &stall_ending_of(&q->evidence->endings, &p->reign)->deposal;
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
           l->challenge.silence <= USUAL_GAPS * stall_tally_gap(heard);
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

static void add_challenge(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, l->challenger);
    stall_add(q, REASON_CANDIDACY, .at = l->challenge.at, .node = stall_name(q, l->challenger),
              .from = l->challenge.at.time);
    if (ignored_heartbeat(q, l))
        stall_add_more(q, REASON_HEARTBEAT_IGNORED, .duration = l->challenge.silence);
    else if (state->heard.count)
        stall_add_more(q, REASON_HEARTBEAT_MISSED, .duration = l->challenge.silence);
    else if (l->period->reign.spoke)
        stall_add_more(q, REASON_HEARTBEAT_NEVER);
    if (state->candidacies.count > 1)
        stall_add_more(q, REASON_TERM_RAISED, .term = state->term);
}

static void add_deposal(const struct stall_inquiry *q, const struct loss *l)
{
    if (l->ending != ENDING_DEPOSAL)
        return;
    stall_add_ending(q);
    if (l->challenger >= 0 && !stall_evidence_node(q->evidence, l->challenger)->asks_pre_votes &&
        !ignored_heartbeat(q, l))
        stall_add_more(q, REASON_NO_PRE_VOTE, .node = stall_name(q, l->challenger));
    stall_add_standing(q, &l->deposal->rise);
}

/* How far the leader's heartbeats to the challenger got. */
static void add_heartbeats(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_member m = stall_member_of_node(q, l->challenger);
    const struct stall_tally *sent = &link_to(q, l, m.id)->sent[TRAFFIC_HEARTBEAT];
    const char *members = stall_evidence_node(q->evidence, l->leader)->members;
    const char *leader = stall_name(q, l->leader);
    if (members && *m.id && !members_has(members, m.id)) {
        stall_add(q, REASON_UNKNOWN_TO_LEADER, .at = sent->last, .node = m.name, .peer = leader);
        return;
    }

    const uint64_t middle = stall_window_middle(l->silence);
    if (stall_add_unasked(q, l->leader, &m, middle))
        return;
    const bool has_gap = sent->longest_gap_end >= middle && sent->longest_gap_end - sent->longest_gap <= middle &&
                         2 * sent->longest_gap >= l->challenge.silence;
    if (sent->last.time > middle && !has_gap) {
        stall_add(q, REASON_HEARTBEATS_UNREAD, .at = sent->last, .node = leader, .peer = m.name);
        return;
    }
    stall_add(q, REASON_HEARTBEATS_UNSENT, .at = sent->last, .node = leader, .peer = m.name);
    if (!had_majority(l) && l->ending != ENDING_TRANSFER)
        stall_add_more(q, REASON_LEADER_BUSY, .node = leader);
}

static struct stall_outcome explain_disruption(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_member m = stall_member_of_node(q, l->challenger);
    const struct stall_obstacle o = stall_obstacle_between(q, l->leader, &m, l->silence);
    add_challenge(q, l);
    if (!ignored_heartbeat(q, l) && !stall_add_obstacle(q, &o))
        add_heartbeats(q, l);
    add_deposal(q, l);
    return stall_outcome(q, RAFT_L10);
}

/* ---- the leader did not keep in touch ---- */

/* Explains the voters that had stopped answering. SHAPE_NONE: nothing is known against them. */
static enum reason_shape add_blocked_voters(const struct stall_inquiry *q, const struct loss *l)
{
    enum reason_shape shape = SHAPE_NONE;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_member *voter = &l->roster.voter[i];
        if (stall_member_is(voter, l->leader) ||
            answered(q, l, voter) > MAX(l->contact, stall_window_middle(l->silence)))
            continue;
        const struct stall_obstacle o = stall_obstacle_between(q, l->leader, voter, l->silence);
        const enum reason_shape its = stall_add_obstacle(q, &o);
        if (its && (!shape || voter->node == l->challenger))
            shape = its;
    }
    return shape;
}

/* The leader's last heartbeats were still unanswered, so it is the followers that were late. */
static void add_unanswered(const struct stall_inquiry *q, const struct loss *l)
{
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_member *voter = &l->roster.voter[i];
        const struct stall_tally *sent = &link_to(q, l, voter->id)->sent[TRAFFIC_HEARTBEAT];
        const bool is_late =
            sent->count && sent->last.time > answered(q, l, voter) && answered(q, l, voter) <= l->contact;
        if (is_late && !stall_add_unasked(q, l->leader, voter, l->contact))
            stall_add(q, REASON_HEARTBEAT_UNANSWERED, .at = sent->last, .node = voter->name, .from = sent->last.time);
    }
}

static uint64_t usual_answer_gap(const struct stall_inquiry *q, const struct loss *l)
{
    uint64_t gap = PROMPT;
    for (size_t i = 0; i < l->roster.voters; i++)
        gap = MAX(gap, stall_tally_gap(&link_to(q, l, l->roster.voter[i].id)->received[TRAFFIC_ANSWER]));
    return gap;
}

/* An idle leader hears nothing between two heartbeats. It awaited no answer, and had outlasted such a gap before. It
 * may send a last message as it steps down. */
static bool was_between_heartbeats(const struct stall_inquiry *q, const struct loss *l)
{
    const uint64_t end = l->period->reign_end;
    uint64_t outlasted = USUAL_GAPS * usual_answer_gap(q, l);
    bool has_gap = false;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_link *link = link_to(q, l, l->roster.voter[i].id);
        const uint64_t sent = link->sent[TRAFFIC_HEARTBEAT].last.time;
        const uint64_t gap = link->received[TRAFFIC_ANSWER].longest_gap;
        if (sent > l->contact + PROMPT && sent + PROMPT < end)
            return false;
        outlasted = gap ? MIN(outlasted, gap) : outlasted;
        has_gap |= gap != 0;
    }
    return l->period->kind == STALL_LEADER_LOST && has_gap && end - l->contact <= outlasted;
}

/* No node had challenged the leader, and its heartbeats were answered as promptly as ever. */
static bool left_unforced(const struct stall_inquiry *q, const struct loss *l)
{
    const bool is_prompt = l->period->reign_end - l->contact <= usual_answer_gap(q, l) || was_between_heartbeats(q, l);
    return l->challenger < 0 && l->period->reign.spoke && is_prompt;
}

static struct stall_outcome explain_unforced(const struct stall_inquiry *q, const struct loss *l)
{
    if (l->ending == ENDING_DEPOSAL) {
        stall_add_ending(q);
        stall_add_standing(q, &l->deposal->rise);
        stall_add_rise(q, &l->deposal->rise);
    } else {
        stall_add(q, REASON_UNFORCED, .node = stall_name(q, l->leader), .duration = l->period->reign_end - l->contact);
        stall_add_ending(q);
    }
    if (!l->deposal->at.time)
        return stall_outcome(q, RAFT_T00);
    return (struct stall_outcome){.is_stall = true, .class = RAFT_L10, .shape = SHAPE_UNSEEN};
}

/* Whether a majority had answered the leader's last heartbeats, and no node had challenged it. The usual gap says
 * nothing about a young leader, whose only messages came in a burst. */
static bool was_undisputed(const struct stall_inquiry *q, const struct loss *l, uint64_t time)
{
    size_t answering = 0;
    for (size_t i = 0; i < l->roster.voters; i++) {
        const struct stall_member *voter = &l->roster.voter[i];
        const struct stall_tally *sent = &link_to(q, l, voter->id)->sent[TRAFFIC_HEARTBEAT];
        answering += stall_member_is(voter, l->leader) || (sent->count && answered(q, l, voter) >= sent->last.time);
    }
    const bool was_challenged = l->challenger >= 0 && l->challenge.at.time < time;
    return answering >= l->roster.majority && !was_challenged;
}

static bool is_prompt_transfer(const struct stall_inquiry *q, const struct loss *l)
{
    const uint64_t time = stall_ending_of(&q->evidence->endings, &l->period->reign)->transfer.at.time;
    return time <= l->contact + USUAL_GAPS * usual_answer_gap(q, l);
}

/* Some leaders also resign with a TimeoutNow when no majority answers. */
static bool gave_up_freely(const struct stall_inquiry *q, const struct loss *l)
{
    const uint64_t time = stall_ending_of(&q->evidence->endings, &l->period->reign)->transfer.at.time;
    if (l->ending != ENDING_TRANSFER)
        return l->ending == ENDING_REMOVAL;
    return is_prompt_transfer(q, l) || (!q->is_of_old_release && was_undisputed(q, l, time));
}

/* The elections that deposed the leader had begun before its own. */
static bool was_outdated(const struct loss *l)
{
    const struct term_rise *rise = &l->deposal->rise;
    return l->ending == ENDING_DEPOSAL && rise->node >= 0 && rise->first.time < l->period->reign.begin.time;
}

/* No silence of the leader is to blame for the higher term. Fingerprints of unstable clusters hold the silence, unless
 * the leader knew that term when it was elected. */
static bool is_deposed_by_outsider(const struct stall_inquiry *q, const struct loss *l)
{
    if (l->ending != ENDING_DEPOSAL)
        return false;
    if (l->period->kind == STALL_UNSTABLE)
        return l->deposal->is_repeat;
    const struct term_rise *rise = &l->deposal->rise;
    const bool is_from_files = rise->node >= 0 && !rise->elections;
    return l->deposal->is_repeat || is_from_files || stall_missed_change(q, rise, l->period->reign_end);
}

static bool is_challenger_blocked(const struct stall_inquiry *q, const struct loss *l)
{
    const struct stall_member m = stall_member_of_node(q, l->challenger);
    return stall_obstacle_between(q, l->leader, &m, l->silence).kind != OBSTACLE_NONE;
}

static struct stall_outcome explain_silence(const struct stall_inquiry *q, const struct loss *l,
                                            const struct stall_obstacle *own)
{
    const struct stall_period *p = l->period;
    const bool gave_up = own->state == ACTIVITY_CANNOT_WRITE; /* the silence is only the consequence */
    if (gave_up)
        stall_add_obstacle(q, own);
    if (l->challenger >= 0) {
        add_challenge(q, l);
    } else if (left_unforced(q, l)) {
        stall_add(q, REASON_UNFORCED, .node = stall_name(q, l->leader), .duration = p->reign_end - l->contact);
    } else if (p->reign.spoke) {
        if (stall_loss_time(p, p->reign_end).to) /* The silence has no known length. */
            stall_add(q, REASON_LAST_CONTACT, .node = stall_name(q, l->leader), .from = l->contact);
        else
            stall_add(q, REASON_NO_CONTACT, .node = stall_name(q, l->leader), .duration = p->reign_end - l->contact);
        if (!l->deposal->at.time)
            stall_add_more(q, REASON_NOT_DEPOSED);
    }
    if (!gave_up)
        stall_add_obstacle(q, own);
    if (own->kind)
        return stall_outcome(q, RAFT_L09);

    /* If the leader kept its majority, obstacles of other voters do not explain the challenger's silence. */
    const bool kept_majority = p->reign.spoke && l->challenger >= 0 && l->contact > stall_window_middle(l->silence);
    const bool blames_voters = !kept_majority || is_challenger_blocked(q, l);
    const enum reason_shape of_voters = blames_voters ? add_blocked_voters(q, l) : SHAPE_NONE;
    if (of_voters)
        return (struct stall_outcome){true, RAFT_L09, of_voters, reasons_are_injected(&q->stall->cause, 0)};
    if (!p->reign.spoke) {
        stall_add(q, REASON_UNKNOWN);
        return stall_outcome(q, RAFT_T00);
    }

    if (l->challenger >= 0)
        add_heartbeats(q, l);
    else
        add_unanswered(q, l);
    struct stall_outcome outcome = stall_outcome(q, RAFT_L09);
    if (!outcome.shape)
        outcome.shape = SHAPE_NOT_SENT;
    return outcome;
}

/* ---- all ---- */

static void add_loss(const struct stall_inquiry *q, const struct loss *l, enum raft_class class)
{
    const struct stall_period *p = l->period;
    enum reason_kind kind = p->reign.end == p->reign_end ? REASON_LEADER_STEPPED_DOWN : REASON_LEADER_REPLACED;
    if (p->leader_is_down)
        kind = REASON_LEADER_STOPPED;
    const struct stall_window lost =
        p->leader_is_down ? (struct stall_window){p->reign_end, 0} : stall_loss_time(p, p->reign_end);
    stall_add_headline(q, kind, .node = stall_name(q, l->leader), .term = p->reign.term, .from = lost.from,
                       .until = lost.to);
    if (class == RAFT_L10 && had_majority(l) && !ignored_heartbeat(q, l))
        stall_add_headline(q, REASON_HAD_MAJORITY);
    stall_add_headline(q, REASON_SUCCESSOR, .node = p->next.term ? stall_name(q, p->next.leader) : NULL,
                       .term = p->next.term, .from = p->next.begin.time);
}

/* A process may be killed some time after its last event. */
static struct stall_window end_of_leader(const struct stall_inquiry *q, const struct loss *l)
{
    for (size_t n = 0; n < q->incidents->count; n++) {
        const struct incident *i = &q->incidents->item[n];
        if (incident_is_down(i) && incident_is_of(i, raft_node_process_name(q->model, l->leader, i->at.time)) &&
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

static bool is_inside_test(const struct stall_inquiry *q, const struct loss *l)
{
    const struct raft_process *process = stall_node_process(q->model, l->leader, l->period->reign.begin.time);
    return !process || *process->self;
}

/* The reasons for the last loss give the class. They say little if one node deposed leader after leader. */
static void add_repeats(const struct stall_inquiry *q, const struct loss *l)
{
    struct reasons *cause = &q->stall->cause;
    const size_t of_last_loss = cause->count;
    if (!was_outdated(l) || !stall_add_disruptor(q))
        return;
    for (size_t i = cause->count - of_last_loss; i < cause->count; i++)
        cause->item[i].is_hidden = true;
}

struct stall_outcome stall_explain_loss(const struct stall_inquiry *q, struct stall_window *silence)
{
    struct loss l;
    loss_init(&l, q);
    const struct stall_obstacle own =
        stall_obstacle_own(q, l.leader, l.period->leader_is_down ? end_of_leader(q, &l) : l.silence);
    const bool is_deposed =
        l.period->reign.spoke ? l.deposal->at.time && had_majority(&l) : only_challenger_was_blocked(q, &l);
    const bool is_handover = l.period->kind == STALL_LEADER_LOST && !l.period->leader_is_down && gave_up_freely(q, &l);
    const bool is_outsider = is_deposed_by_outsider(q, &l);
    q->stall->is_idle_transfer = is_handover && l.ending == ENDING_TRANSFER && !is_prompt_transfer(q, &l);
    if (is_handover ? is_inside_test(q, &l) : l.roster.voters == 1 || was_removed(q, &l))
        return (struct stall_outcome){.is_stall = false};

    struct stall_outcome outcome;
    *silence = l.silence;
    if (l.period->leader_is_down) {
        stall_add_obstacle(q, &own);
        outcome = stall_outcome(q, RAFT_L09);
        outcome.shape = SHAPE_DOWN;
    } else if (is_handover) {
        stall_add_ending(q);
        outcome = stall_outcome(q, RAFT_T00);
    } else if (l.challenger >= 0 && (ignored_heartbeat(q, &l) || is_deposed) && !is_outsider) {
        outcome = explain_disruption(q, &l);
    } else if (is_outsider || (left_unforced(q, &l) && !own.kind)) {
        outcome = explain_unforced(q, &l);
    } else {
        outcome = explain_silence(q, &l, &own);
        stall_add_ending(q);
    }
    add_repeats(q, &l);

    if (l.period->kind == STALL_LEADER_LOST) {
        add_loss(q, &l, outcome.class);
        return outcome;
    }
    stall_add_period(q);
    stall_add_headline(q, REASON_LAST_LEADER, .node = stall_name(q, l.leader));
    return (struct stall_outcome){true, RAFT_L11, outcome.class ? outcome.shape : SHAPE_UNSEEN, outcome.is_injected};
}
