#include "explore/opening.h"

#include <stdlib.h>
#include <string.h>

#include "protocol/protocol.h"
#include "util/alloc.h"
#include "util/text.h"

#define MEMBERS_MOST 9
#define ALIKE_MOST 3 /* openings of a run with the same traits; early ones leave the most time for faults */
#define CALM_MOST 6
#define BREAKS_MOST 4 /* of OPENINGS_MOST, these are left for broken rules */
#define STARTUP_NS 200000000u
#define LONG_TAIL 5 /* entries */

/* A node, as its messages and writes show it. */
struct member {
    const struct store_process *process; /* its latest incarnation */
    char id[RAFT_NODE_NAME];
    uint64_t term, last, last_term;
    bool conflicts;       /* its log has an entry that a later leader does not have */
    bool leads;           /* as far as it knows, so it is in no hurry to campaign */
    uint64_t heard;       /* when it last received AppendEntries; 0: it has campaigned or restarted since */
    uint64_t patience;    /* the longest silence of a leader after which it did not campaign, before any fault */
    uint64_t handed_term; /* It received TimeoutNow in this term, so it campaigns without a timeout. */
    uint64_t candidacy;   /* when it first asked for votes in its term */
    struct opening asked; /* the RequestVote that it has not answered yet; time 0: none */
};

struct moment {
    uint64_t time;
    const struct member *leader;
};

struct reign {
    uint64_t since;          /* its leader's candidacy */
    char leader[FAULT_NAME]; /* The processes are freed before the last question. */
};

struct opening_finder {
    struct openings *out;
    uint64_t after, begun;
    uint64_t now; /* the latest time so far; a message can seem to be received before it was sent */
    const struct store_process *process;
    size_t processes;
    struct member member[MEMBERS_MOST];
    size_t members;
    const struct member *leader, *candidate;
    uint64_t leader_term, candidate_term;
    uint64_t entry_term, entry_index; /* the latest AppendEntries that brought a follower something new */
    uint64_t vote_term;               /* of the latest vote that was granted */
    uint64_t heard;                   /* when any voter last received AppendEntries */
    uint64_t first_entry;             /* when a follower first received an entry */
    struct reign *reign;
    size_t reigns;
    bool has_faults;
    bool has_distorted_timers; /* a node was paused, or its disk was slow */
    char configuration[512];
    struct moment *moment; /* of each fact */
    size_t moments;
};

struct opening_finder *opening_finder_create(struct openings *out, uint64_t after)
{
    struct opening_finder *f = xcalloc(1, sizeof *f);
    f->out = out;
    f->after = after;
    return f;
}

void opening_finder_destroy(struct opening_finder *f)
{
    if (!f)
        return;
    free(f->moment);
    free(f->reign);
    free(f);
}

void opening_finder_begin(struct opening_finder *f, const struct store_process *process, size_t count)
{
    free(f->moment);
    free(f->reign);
    *f = (struct opening_finder){.out = f->out,
                                 .after = f->after,
                                 .begun = store_processes_begin(process, count),
                                 .process = process,
                                 .processes = count};
    f->out->count = 0;
    f->out->election_timeout = 0;
}

/* A node becomes a member with its first Raft message. Faults can only name nodes that have a DRD_NODE. */
static struct member *member_of(struct opening_finder *f, const struct raft_fact *fact, bool speaks_raft)
{
    const struct store_process *p = store_process_find(f->process, f->processes, fact->process);
    if (!p || store_process_is_helper(p))
        return NULL;

    size_t i = 0;
    while (i < f->members && strcmp(f->member[i].process->node, p->node) != 0)
        i++;
    if (i == f->members && (!speaks_raft || i == MEMBERS_MOST))
        return NULL;
    if (i == f->members)
        f->members++;
    if (f->member[i].process != p) {
        f->member[i].heard = 0;
        f->member[i].leads = false;
    }
    f->member[i].process = p;
    return &f->member[i];
}

/* ---- sides ---- */

static bool is_running(const struct member *m, uint64_t time)
{
    return !m->process->end || m->process->end > time;
}

static bool is_learner(const struct opening_finder *f, const struct member *m)
{
    char marked[RAFT_NODE_NAME + 1];
    snprintf(marked, sizeof marked, "%s*", m->id);
    return *m->id && fault_has_name(f->configuration, marked);
}

static bool join(struct opening *o, enum opening_side side, const struct member *m)
{
    return text_appendf(o->side[side], OPENING_NAMES, "%s%s", *o->side[side] ? " " : "", m->process->node);
}

static bool is_up_to_date(const struct member *m, const struct member *other)
{
    return m->last_term == other->last_term ? m->last >= other->last : m->last_term > other->last_term;
}

static unsigned traits_of_rest(const struct member *m, const struct member *pivot, const struct raft_fact *fact)
{
    const struct raft_message *message = fact->message;
    unsigned traits = m->last >= pivot->last + LONG_TAIL ? OPENING_LONG_TAIL : 0;
    if (message && message->type == RAFT_REQUEST_VOTE) {
        const bool campaigns_next = !m->leads && m->term + 1 == message->term;
        return campaigns_next && is_up_to_date(m, pivot) ? traits | OPENING_REST_RIVALS : traits;
    }

    if (m->conflicts)
        traits |= OPENING_REST_CONFLICTS;
    if (m->conflicts && m->last > pivot->last + 1)
        traits |= OPENING_REST_LONGER;
    if (message && message->entries && m->last_term > message->entry[message->entries - 1].term)
        traits |= OPENING_OLD_ENTRY;
    return traits;
}

static bool divide(const struct opening_finder *f, struct opening *o, const struct member *lead,
                   const struct member *pivot, const struct raft_fact *fact)
{
    size_t voters = 0;
    for (size_t i = 0; i < f->members; i++)
        voters += !is_learner(f, &f->member[i]);

    size_t leading = 1;
    bool fits = join(o, SIDE_LEAD, lead) && join(o, SIDE_PIVOT, pivot);
    for (size_t i = 0; fits && i < f->members; i++) {
        const struct member *m = &f->member[i];
        if (m == lead || m == pivot || !is_running(m, fact->time))
            continue;
        if (is_learner(f, m)) {
            fits = join(o, SIDE_LEAD, m);
        } else if (leading < voters / 2 && !m->conflicts) {
            fits = join(o, SIDE_LEAD, m);
            leading++;
        } else {
            fits = join(o, SIDE_REST, m);
            o->traits |= traits_of_rest(m, pivot, fact);
        }
    }
    return fits && *o->side[SIDE_REST];
}

/* Servers register themselves with their first entries. If those are lost, etcd serves no client for seconds, and the
 * tactic meets no writes. So an opening of that time is kept only until there is a later one. The later ones are ever
 * farther apart, so that some come after a snapshot. */
static void add_calm_entry(struct opening_finder *f, const struct opening *o, size_t alike)
{
    struct openings *out = f->out;
    struct opening *last = alike ? &out->opening[out->count - 1] : NULL;
    while (last && last->traits != o->traits)
        last--;

    const uint64_t started = f->first_entry - f->begun + STARTUP_NS;
    if (!last)
        out->opening[out->count++] = *o;
    else if (last->time < started && o->time >= started)
        *last = *o;
    else if (last->time >= started && alike < CALM_MOST && o->time >= last->time + (STARTUP_NS / 4 << alike))
        out->opening[out->count++] = *o;
}

/* Returns an opening with time 0 if the nodes cannot be divided. */
static struct opening describe(const struct opening_finder *f, unsigned kind, const struct member *lead,
                               const struct member *pivot, const struct raft_fact *fact)
{
    struct opening o = {.time = f->now - f->begun, .traits = f->has_faults ? kind : kind | OPENING_CALM};
    const bool has_roles = lead && lead != pivot && is_running(lead, fact->time) && !is_learner(f, pivot);
    if (!has_roles || !divide(f, &o, lead, pivot, fact))
        o.time = 0;
    return o;
}

static void add(struct opening_finder *f, struct opening o)
{
    struct openings *out = f->out;
    const bool is_break = o.traits & (OPENING_LEAD_ERRS | OPENING_PIVOT_ERRS);
    if (o.time <= f->after || out->count >= OPENINGS_MOST - (is_break ? 0 : BREAKS_MOST))
        return;

    size_t alike = 0;
    for (size_t i = 0; i < out->count; i++)
        alike += out->opening[i].traits == o.traits;
    if (o.traits == (OPENING_ENTRY | OPENING_CALM))
        add_calm_entry(f, &o, alike);
    else if (alike < ALIKE_MOST)
        out->opening[out->count++] = o;
}

/* ---- facts ---- */

static void note_configuration(struct opening_finder *f, const char *members)
{
    if (members)
        text_copy(members, f->configuration, sizeof f->configuration);
}

static void note_term(struct member *m, uint64_t term)
{
    if (term <= m->term)
        return;
    m->term = term;
    m->leads = false;
}

/* A node that lost contact while the others still hear the leader may have waited much longer than its timeout. One
 * that was asked to take over has not waited at all. Neither has one that heard the leader after its timer had fired:
 * that silence is shorter than others which it has put up with. */
static void note_campaign(struct opening_finder *f, struct member *m, uint64_t time)
{
    bool is_leader_gone = m->heard && time > f->heard && 2 * (time - f->heard) > time - m->heard;
    bool is_handed = m->handed_term && m->term <= m->handed_term + 1 && f->leader_term <= m->handed_term;
    bool has_timed_out = is_leader_gone && !is_handed && time - m->heard > m->patience;
    if (has_timed_out && !f->has_distorted_timers && !f->out->election_timeout)
        f->out->election_timeout = time - m->heard;
    m->heard = 0;
}

static void note_leader_entry(struct opening_finder *f, struct member *leader, const struct raft_entry *entry)
{
    note_configuration(f, entry->members);
    for (size_t i = 0; i < f->members; i++) {
        struct member *m = &f->member[i];
        if (m != leader && m->last >= entry->index && m->last_term < entry->term)
            m->conflicts = true;
    }
    if (entry->index > leader->last) {
        leader->last = entry->index;
        leader->last_term = entry->term;
    }
}

/* Many requests are refused, for example by a voter that still trusts its leader. */
static void note_answer(struct opening_finder *f, struct member *voter, const struct raft_message *answer)
{
    if (answer->success && voter->asked.time && f->candidate_term > f->vote_term) {
        f->vote_term = f->candidate_term;
        add(f, voter->asked);
    }
    voter->asked.time = 0;
}

static void sent(struct opening_finder *f, struct member *m, const struct raft_fact *fact)
{
    const struct raft_message *message = fact->message;
    if (*message->from)
        text_copy(message->from, m->id, sizeof m->id);
    if (message->type == RAFT_REQUEST_VOTE)
        note_campaign(f, m, fact->time);
    if (message->pre_vote)
        return;

    if (message->type == RAFT_REQUEST_VOTE_RESULT)
        note_answer(f, m, message);
    note_term(m, message->term);
    if (message->type == RAFT_REQUEST_VOTE && message->term >= f->candidate_term) {
        if (f->candidate != m || message->term > f->candidate_term)
            m->candidacy = fact->time;
        f->candidate = m;
        f->candidate_term = message->term;
    }
    if (message->type != RAFT_APPEND_ENTRIES || message->term < f->leader_term)
        return;
    if (message->term > f->leader_term) {
        struct reign *reign = ARRAY_ADD(f->reign, f->reigns);
        reign->since = m->candidacy ? m->candidacy : fact->time;
        text_copy(m->process->node, reign->leader, sizeof reign->leader);
    }
    f->leader = m;
    f->leader_term = message->term;
    m->leads = true;
    m->conflicts = false;
    for (size_t i = 0; i < message->entries; i++)
        note_leader_entry(f, m, &message->entry[i]);
}

static void received_entries(struct opening_finder *f, struct member *m, const struct raft_fact *fact)
{
    const struct raft_message *message = fact->message;
    if (message->term != f->leader_term)
        return;
    if (m->heard && !f->has_faults && fact->time > m->heard + m->patience)
        m->patience = fact->time - m->heard;
    m->heard = fact->time;
    if (!is_learner(f, m))
        f->heard = fact->time;

    const uint64_t index = message->prev_index + message->entries;
    const bool is_new = message->term > f->entry_term || index > f->entry_index;
    const bool leaves_gap = m->last && message->prev_index > m->last;
    if (!message->entries || !is_new || leaves_gap)
        return;
    if (!f->entry_term)
        f->first_entry = f->now;
    f->entry_term = message->term;
    f->entry_index = index;
    add(f, describe(f, OPENING_ENTRY, f->leader, m, fact));
}

static void received(struct opening_finder *f, struct member *m, const struct raft_fact *fact)
{
    const struct raft_message *message = fact->message;
    const bool is_new_election = message->term == f->candidate_term && message->term > f->vote_term;
    if (message->type == RAFT_APPEND_ENTRIES) {
        received_entries(f, m, fact);
    } else if (message->type == RAFT_INSTALL_SNAPSHOT) {
        add(f, describe(f, OPENING_REPAIR, f->leader, m, fact));
    } else if (message->type == RAFT_TIMEOUT_NOW) {
        m->heard = 0;
        m->handed_term = f->leader_term;
    } else if (message->type == RAFT_REQUEST_VOTE && !message->pre_vote && is_new_election) {
        m->asked = describe(f, OPENING_VOTE, f->candidate, m, fact);
    }
}

static void appended(struct opening_finder *f, struct member *m, const struct raft_fact *fact)
{
    if (m->conflicts && fact->entry.term > m->last_term) {
        const bool is_long = m->last >= fact->entry.index + LONG_TAIL;
        m->conflicts = false;
        add(f, describe(f, is_long ? OPENING_REPAIR | OPENING_LONG_TAIL : OPENING_REPAIR, f->leader, m, fact));
    }
    m->last = fact->entry.index;
    m->last_term = fact->entry.term;
}

void opening_finder_see(struct opening_finder *f, const struct raft_fact *fact)
{
    const struct raft_message *message = fact->message;
    const bool is_raft = message && message->type != RAFT_NONE && message->type <= RAFT_TIMEOUT_NOW;
    if (fact->kind == RAFT_FACT_FAULT && fact->fault != FAULT_DELAY && fact->fault != FAULT_LATE)
        f->has_faults = true;
    if (fact->kind == RAFT_FACT_FAULT && (fact->fault == FAULT_PAUSE || fact->fault == FAULT_DISK))
        f->has_distorted_timers = true;
    if (fact->time > f->now)
        f->now = fact->time;
    *ARRAY_ADD(f->moment, f->moments) = (struct moment){f->now, f->leader};
    if (fact->kind == RAFT_FACT_CONFIGURATION && !fact->loaded) /* The first is written before any message. */
        note_configuration(f, fact->text);
    struct member *m = member_of(f, fact, is_raft);
    if (!m)
        return;

    if (is_raft && fact->kind == RAFT_FACT_SENT)
        sent(f, m, fact);
    else if (is_raft && fact->kind == RAFT_FACT_RECEIVED)
        received(f, m, fact);
    else if (fact->kind == RAFT_FACT_APPEND && !fact->again && !fact->loaded)
        appended(f, m, fact);
    else if (fact->kind == RAFT_FACT_TERM)
        note_term(m, fact->term);
}

const char *opening_finder_leader(const struct opening_finder *f, uint64_t time)
{
    for (size_t i = f->reigns; i-- > 0;)
        if (f->reign[i].since <= f->begun + time)
            return f->reign[i].leader;
    return NULL;
}

uint64_t opening_finder_leader_change(const struct opening_finder *f, uint64_t after)
{
    for (size_t i = 1; i < f->reigns; i++)
        if (f->reign[i].since > f->begun + after && !text_is(f->reign[i].leader, f->reign[i - 1].leader))
            return f->reign[i].since - f->begun;
    return 0;
}

void opening_finder_see_break(struct opening_finder *f, uint32_t process, uint64_t order)
{
    const struct store_process *p = store_process_find(f->process, f->processes, process);
    if (!p || order >= f->moments)
        return;

    const struct member *leader = f->moment[order].leader;
    const bool is_leader = leader && !strcmp(leader->process->node, p->node);
    f->now = f->moment[order].time;
    const struct raft_fact fact = {.time = f->now};
    for (size_t i = 0; i < f->members; i++) {
        const struct member *m = &f->member[i];
        if (!is_leader && strcmp(m->process->node, p->node) != 0)
            continue;
        /* With the leader as the culprit, any voter can be the pivot. The logs are no longer known. */
        struct opening o = describe(f, 0, leader, m, &fact);
        o.traits = is_leader ? OPENING_LEAD_ERRS : OPENING_PIVOT_ERRS;
        if (o.time) {
            add(f, o);
            return;
        }
    }
}
