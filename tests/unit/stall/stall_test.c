/* Each class of stall, from facts and incidents made by hand. Nodes s0, s1, ... have the ids "0", "1", ... */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>

#include "fingerprint/fingerprint.h"
#include "generic/generic_opaque.h"
#include "lib/check.h"
#include "lib/facts.h"
#include "stall/stall_inquiry.h"
#include "util/alloc.h"
#include "verdict/conclusion.h"

#define NODES 3
#define MS (PROGRESS_SECOND / 1000)
#define END 20000 /* ms: the test fails */
#define BEAT 100

/* A scene is played twice, as a run is read twice. */
struct stage {
    struct facts facts;
    struct raft_observer observer;
    uint64_t now; /* ms */
    uint64_t last, commit;
    struct store_process process[NODES];
    struct incident incident[8];
    struct incidents incidents;
};

static bool is_s2_apart; /* the model takes s2 for a member of another cluster */

static void tell(void *context, const struct raft_fact *fact)
{
    struct stage *s = context;
    struct raft_fact timed = *fact;
    timed.time = s->now * MS;
    if (is_s2_apart && fact->process == s->facts.process[2])
        timed.protocol = "other";
    raft_read_fact(s->facts.model, &s->observer, 1, &timed);
}

static void configure(struct stage *s, unsigned node, uint64_t index, const char *members)
{
    facts_tell(&s->facts, node, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = members});
}

static void play(struct stage *s, void (*scene)(struct stage *), struct raft_observer observer)
{
    static char *names[NODES] = {"s0", "s1", "s2"};
    *s = (struct stage){.observer = observer, .now = 1};
    s->incidents = (struct incidents){.item = s->incident, .end = END * MS};
    facts_init(&s->facts, NODES);
    s->facts.tell = tell;
    s->facts.context = s;
    facts_name(&s->facts);
    for (unsigned i = 0; i < NODES; i++) {
        s->process[i] = (struct store_process){.number = i + 1, .node = names[i], .incarnation = 1};
        configure(s, i, 0, "0 1 2");
    }
    scene(s);
}

/* ---- moves ---- */

static struct incident *incident(struct stage *s, enum incident_kind kind, unsigned node, const char *text)
{
    struct incident *i = &s->incident[s->incidents.count++];
    const struct flow_at at = {.process = node + 1, .time = s->now * MS};
    *i = (struct incident){kind, &s->process[node], .at = at, .last = at, .count = 1, .until = INCIDENT_NEVER};
    snprintf(i->text, sizeof i->text, "%s", text);
    return i;
}

static void stop(struct stage *s, unsigned node)
{
    s->facts.model->process[node].end = s->process[node].end = s->now * MS;
    s->facts.model->process[node].status = 9;
    incident(s, INCIDENT_END, node, "")->signal = 9;
}

static void slow_sync(struct stage *s, unsigned node, uint64_t ms)
{
    struct incident *i = incident(s, INCIDENT_SLOW_SYNC, node, "data/log");
    i->duration = ms * MS;
    i->at.time += i->duration;
    i->last = i->longest = i->at;
}

static void deliver(struct stage *s, const struct raft_message *m)
{
    facts_tell(&s->facts, (unsigned)atoi(m->from), &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = m});
    facts_tell(&s->facts, (unsigned)atoi(m->to), &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = m});
}

static void answer(struct stage *s, enum raft_type type, unsigned from, unsigned to, uint64_t term, bool success,
                   uint64_t match)
{
    struct raft_message m = facts_message(type, from, to, term);
    m.success = success;
    m.match = match;
    deliver(s, &m);
}

static void ask_vote(struct stage *s, unsigned from, unsigned to, uint64_t term, uint64_t last)
{
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE, from, to, term);
    m.prev_index = last;
    m.prev_term = 1;
    deliver(s, &m);
}

static void stand_alone(struct stage *s, unsigned node, uint64_t term)
{
    facts_tell(&s->facts, node,
               &(struct raft_fact){.kind = RAFT_FACT_VOTE, .term = term, .peer = {(char)('0' + node)}});
}

static void replicate(struct stage *s, unsigned from, unsigned to, uint64_t term, uint64_t previous,
                      const struct facts_entry *entries)
{
    facts_sent(&s->facts, from, to, term, previous, previous != 0, entries, s->commit);
    facts_received(&s->facts, from, to, term, previous, previous != 0, entries, s->commit);
    answer(s, RAFT_APPEND_ENTRIES_RESULT, to, from, term, true, previous + (entries[0].text != NULL));
}

/* `followers` is a bit for each node that hears the leader. */
static void beat(struct stage *s, unsigned leader, uint64_t term, unsigned followers, uint64_t until)
{
    for (; s->now < until; s->now += BEAT) {
        for (unsigned i = 0; i < NODES; i++) {
            if (followers & 1u << i)
                replicate(s, leader, i, term, s->commit, HEARTBEAT);
        }
    }
}

/* s0 sends one more entry of term 1, which is committed if any follower hears it. */
static void write_entry(struct stage *s, unsigned followers)
{
    for (unsigned i = 1; i < NODES; i++) {
        if (followers & 1u << i)
            replicate(s, 0, i, 1, s->last, ENTRIES({1, "x"}));
        else
            facts_sent(&s->facts, 0, i, 1, s->last, s->last != 0, ENTRIES({1, "x"}), s->commit);
    }
    s->last++;
    s->commit = followers ? s->last : s->commit;
}

/* s0 leads term 1, and all have committed index 1. It is 1 s. */
static void healthy_start(struct stage *s)
{
    write_entry(s, 06);
    beat(s, 0, 1, 06, 1000);
}

/* ---- checks ---- */

struct finding {
    bool is_stall;
    enum raft_class class;
    const char *shape;
    char text[4096];
    bool is_idle_transfer;
};

static void finding_write(struct finding *f, const struct stall *stall)
{
    *f = (struct finding){true, stall->class, reason_shape_ids[stall->shape], "", stall->is_idle_transfer};
    FILE *out = fmemopen(f->text, sizeof f->text, "w");
    char headline[REASON_TEXT];
    fputs(reasons_first_line(&stall->headline, headline, sizeof headline), out);
    for (struct reason_line line = {0}; reasons_next_line(&stall->cause, &line);)
        fprintf(out, "\n%s", line.text);
    fclose(out);
}

/* The last period of this kind that its explanation confirms. */
static void find_as(struct finding *f, void (*scene)(struct stage *), enum stall_kind kind, bool is_of_old_release)
{
    struct raft_progress progress = {.until = END * MS};
    struct stall_periods periods;
    struct stage first, second;
    play(&first, scene, raft_progress_observer(&progress));
    stall_periods_find(&periods, &progress, first.facts.model, END * MS);
    const struct stall_inquiry of_run = {first.facts.model, .progress = &progress, .incidents = &first.incidents};
    struct stall_period on_disk;
    if (stall_disk_period(&of_run, 0, END * MS, &on_disk))
        *ARRAY_ADD(periods.period, periods.count) = on_disk;

    *f = (struct finding){0};
    for (size_t i = 0; i < periods.count; i++) {
        struct stall stall = {.period = periods.period[i]};
        struct stall_evidence evidence;
        const struct stall_inquiry q = {first.facts.model, first.process, NODES,  &progress,
                                        &first.incidents,  &evidence,     &stall, is_of_old_release};
        if (stall.period.kind != kind)
            continue;
        stall_evidence_prepare(&q, &evidence);
        play(&second, scene, stall_evidence_observer(&evidence));
        if (stall_explain(&q))
            finding_write(f, &stall);
        stall_fini(&stall);
        stall_evidence_fini(&evidence);
        facts_fini(&second.facts);
    }
    free(periods.period);
    raft_progress_fini(&progress);
    facts_fini(&first.facts);
}

static void find(struct finding *f, void (*scene)(struct stage *), enum stall_kind kind)
{
    find_as(f, scene, kind, false);
}

/* ---- no leader ---- */

static void others_down(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    stop(s, 2);
    for (uint64_t term = 2; (s->now += 1000) < END; term++)
        stand_alone(s, 1, term);
}

/* The nodes end too far apart for a teardown. */
static void all_down(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    s->now = 4000;
    stand_alone(s, 1, 2);
    stop(s, 1);
    s->now = 7000;
    stand_alone(s, 2, 2);
    for (unsigned i = 0; i < NODES; i++) /* The process of a test outlives its nodes. */
        s->facts.model->process[i].end = s->process[i].end = 0;
    for (unsigned i = 0; i < NODES; i++)
        facts_state(&s->facts, i, RAFT_FACT_STOP, 0, 0);
}

static void ghost_voters(struct stage *s)
{
    healthy_start(s);
    configure(s, 1, 1, "0 1 2 9");
    configure(s, 2, 1, "0 1 2 9");
    stop(s, 0);
    for (uint64_t term = 2; (s->now += 1000) < END; term++) {
        ask_vote(s, 1, 2, term, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 2, 1, term, true, 0);
    }
}

static void out_of_descriptors(struct stage *s)
{
    others_down(s);
    s->facts.model->process[2].end = s->process[2].end = 0;
    struct incident *i = &s->incident[1];
    i->kind = INCIDENT_CALL_FAILED;
    i->call = SYS_accept4;
    i->error = EMFILE;
    i->last.time = END * MS;
}

static void stale_candidate(struct stage *s)
{
    healthy_start(s);
    write_entry(s, 04);
    stop(s, 0);
    for (uint64_t term = 2; (s->now += 1000) < END; term++) {
        ask_vote(s, 1, 2, term, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 2, 1, term, false, 0);
    }
}

static void lease(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    for (uint64_t term = 2; (s->now += 500) < 9000; term++) {
        ask_vote(s, 1, 2, term, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 2, 1, 1, false, 0);
    }
}

static void split_votes(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    for (uint64_t term = 2; (s->now += 1000) < END; term++) {
        ask_vote(s, 1, 2, term, 1);
        ask_vote(s, 2, 1, term, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 2, 1, term, false, 0);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 1, 2, term, false, 0);
    }
}

static void split_votes_by_marks(struct stage *s)
{
    for (uint64_t term = 1; (s->now += 1000) < END; term++) {
        for (unsigned i = 0; i < NODES; i++)
            stand_alone(s, i, term);
    }
}

static void late_votes(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    slow_sync(s, 2, 1500);
    for (uint64_t term = 2; (s->now += 1000) < END; term++) {
        ask_vote(s, 1, 2, term, 1);
        if (term > 2)
            answer(s, RAFT_REQUEST_VOTE_RESULT, 2, 1, term - 1, true, 0);
    }
}

static void nobody_stands(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
}

/* ---- a leader that cannot commit ---- */

static void keep_sending(struct stage *s)
{
    for (; s->now < END; s->now += BEAT)
        facts_sent(&s->facts, 0, 1, 1, s->commit, 1, HEARTBEAT, s->commit);
}

static void followers_down(struct stage *s)
{
    healthy_start(s);
    stop(s, 1);
    stop(s, 2);
    write_entry(s, 0);
    keep_sending(s);
}

static void followers_down_while_idle(struct stage *s)
{
    healthy_start(s);
    stop(s, 1);
    stop(s, 2);
}

static void full_disk(struct stage *s)
{
    healthy_start(s);
    stop(s, 2);
    incident(s, INCIDENT_CALL_FAILED, 1, "data/log")->error = ENOSPC;
    write_entry(s, 0);
    keep_sending(s);
}

static void sync_never_returns(struct stage *s)
{
    healthy_start(s);
    stop(s, 2);
    facts_append(&s->facts, 1, true, 1, 1, "x");
    write_entry(s, 0);
    facts_tell(&s->facts, 1,
               &(struct raft_fact){.kind = RAFT_FACT_APPEND, .written = true, .entry = {.index = 2, .term = 1}});
    keep_sending(s);
}

static void pending_change(struct stage *s)
{
    healthy_start(s);
    stop(s, 2);
    configure(s, 0, 2, "0 1 2 9");
    replicate(s, 0, 1, 1, 1, ENTRIES({1, "add 9"}));
    keep_sending(s);
}

/* ---- lost leaders ---- */

static void elect(struct stage *s, unsigned winner, unsigned voter, uint64_t term)
{
    ask_vote(s, winner, voter, term, s->last);
    answer(s, RAFT_REQUEST_VOTE_RESULT, voter, winner, term, true, 0);
}

static void leader_syncs(struct stage *s)
{
    healthy_start(s);
    slow_sync(s, 0, 4000);
    s->now += 1500;
    elect(s, 1, 2, 2);
    beat(s, 1, 2, 05, END);
}

static void leader_is_busy(struct stage *s)
{
    healthy_start(s);
    s->now += 1500;
    elect(s, 1, 2, 2);
    beat(s, 1, 2, 05, END);
}

static void follower_returns(struct stage *s)
{
    healthy_start(s);
    struct incident *cut = incident(s, INCIDENT_FAULT, 2, "s2");
    cut->fault = FAULT_CUT;
    for (uint64_t term = 2; term <= 4; term++) {
        beat(s, 0, 1, 02, s->now + 1000);
        stand_alone(s, 2, term);
    }
    cut->until = s->now * MS;
    incident(s, INCIDENT_FAULT, 2, "")->fault = FAULT_HEAL;
    answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, 0, 4, false, 0);
    s->now += 1000;
    elect(s, 0, 1, 5);
    beat(s, 0, 5, 06, END);
}

static void timers_never_reset(struct stage *s)
{
    healthy_start(s);
    for (unsigned term = 2; s->now < END; term++) {
        const unsigned leader = (term - 1) % NODES;
        elect(s, leader, (term - 2) % NODES, term);
        beat(s, leader, term, 07 & ~(1u << leader), s->now + 1000);
    }
}

/* The leader sends s2 a heartbeat, and s2 answers with its own term. */
static void refuse_leader(struct stage *s, unsigned leader, uint64_t term, uint64_t own_term)
{
    facts_sent(&s->facts, leader, 2, term, s->commit, 1, HEARTBEAT, s->commit);
    facts_received(&s->facts, leader, 2, term, s->commit, 1, HEARTBEAT, s->commit);
    answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, leader, own_term, false, 0);
}

static void removed_member_stands(struct stage *s)
{
    healthy_start(s);
    stop(s, 2);
    s->now += BEAT;
    configure(s, 0, 2, "0 1");
    configure(s, 1, 2, "0 1");
    s->incident[0].until = (s->now + BEAT) * MS;
    s->facts.model->process[2].end = s->process[2].end = 0;
    for (uint64_t term = 2; term <= 50; term++) {
        beat(s, 0, 1, 02, s->now + BEAT);
        stand_alone(s, 2, term);
    }
    configure(s, 0, 3, "0 1 2*");
    configure(s, 1, 3, "0 1 2*");
    refuse_leader(s, 0, 1, 50);
}

/* The leaders step down at the higher term, and do not adopt it. */
static void removed_member_is_added_again(struct stage *s)
{
    removed_member_stands(s);
    for (unsigned term = 2; (s->now += 1400) < END; term++) {
        elect(s, term % 2, 1 - term % 2, term);
        beat(s, term % 2, term, 1u << (1 - term % 2), s->now + BEAT);
        refuse_leader(s, term % 2, term, 50);
    }
}

static void transfer(struct stage *s, unsigned from, unsigned to, uint64_t term)
{
    const struct raft_message m = facts_message(RAFT_TIMEOUT_NOW, from, to, term);
    deliver(s, &m);
    s->now += 5;
    elect(s, to, from, term + 1);
}

static void leaders_transfer_for_snapshots(struct stage *s)
{
    healthy_start(s);
    for (unsigned term = 1; term <= 3; term++) {
        const unsigned next = term % NODES;
        transfer(s, term - 1, next, term);
        facts_state(&s->facts, term - 1, RAFT_FACT_SNAPSHOT, 1, 1);
        beat(s, next, term + 1, 07 & ~(1u << next), term == 3 ? END : s->now + 1000);
    }
}

/* Its heartbeats are much further apart than its first messages were. */
static void idle_leader_transfers(struct stage *s)
{
    healthy_start(s);
    s->now += 900;
    transfer(s, 0, 1, 1);
    beat(s, 1, 2, 05, END);
}

/* The transfer was given up long before the leader fell silent. */
static void transfer_fails(struct stage *s)
{
    const struct raft_message m = facts_message(RAFT_TIMEOUT_NOW, 0, 2, 1);
    healthy_start(s);
    deliver(s, &m);
    beat(s, 0, 1, 06, 8000);
    s->now += 1500;
    elect(s, 1, 2, 2);
    beat(s, 1, 2, 05, END);
}

static void transfer_to_stopped_node(struct stage *s)
{
    healthy_start(s);
    transfer(s, 0, 1, 1);
    stop(s, 1);
    stop(s, 2);
    for (uint64_t term = 3; (s->now += 1000) < END; term++)
        stand_alone(s, 0, term);
}

static void lease_expires(struct stage *s)
{
    healthy_start(s);
    for (; s->now < 2000; s->now += BEAT)
        facts_sent(&s->facts, 0, 1, 1, s->commit, 1, HEARTBEAT, s->commit);
    facts_role(&s->facts, 0, 1, 0);
}

static void member_starts_with_high_term(struct stage *s)
{
    healthy_start(s);
    facts_tell(&s->facts, 2, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = 90, .loaded = true});
    beat(s, 0, 1, 02, 2000);
    refuse_leader(s, 0, 1, 90);
}

static void leader_removes_itself(struct stage *s)
{
    healthy_start(s);
    configure(s, 0, 2, "1 2");
    write_entry(s, 06);
    configure(s, 1, 2, "1 2");
    facts_role(&s->facts, 0, 1, 0);
    s->now += 500;
    elect(s, 1, 2, 2);
    beat(s, 1, 2, 04, END);
}

/* ---- members ---- */

static void member_is_silent(struct stage *s)
{
    healthy_start(s);
    write_entry(s, 02);
    while (s->now < END) {
        facts_sent(&s->facts, 0, 2, 1, 1, 1, ENTRIES({1, "x"}), s->commit);
        facts_received(&s->facts, 0, 2, 1, 1, 1, ENTRIES({1, "x"}), s->commit);
        beat(s, 0, 1, 02, s->now + 1000);
    }
}

/* Each answer of a follower is its next request, and the leader has served the last one of s2. */
static void pulling_start(struct stage *s)
{
    s->facts.model->cluster[0].protocol = "kraft";
    healthy_start(s);
    write_entry(s, 02);
    facts_received(&s->facts, 0, 2, 1, 1, 1, ENTRIES({1, "x"}), s->commit);
}

static void member_does_not_pull(struct stage *s)
{
    pulling_start(s);
    beat(s, 0, 1, 02, END);
}

static void pulls_are_not_read(struct stage *s)
{
    struct raft_message request = facts_message(RAFT_APPEND_ENTRIES_RESULT, 2, 0, 1);
    request.success = true;
    request.match = 1;
    pulling_start(s);
    while (s->now < END) {
        beat(s, 0, 1, 02, s->now + 1000);
        facts_tell(&s->facts, 2, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &request});
    }
}

static void reject(struct stage *s)
{
    facts_sent(&s->facts, 0, 2, 1, s->last, 1, HEARTBEAT, s->commit);
    facts_received(&s->facts, 0, 2, 1, s->last, 1, HEARTBEAT, s->commit);
    answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, 0, 1, false, 1);
}

static void member_rejects(struct stage *s)
{
    healthy_start(s);
    write_entry(s, 02);
    while (s->now < END) {
        reject(s);
        beat(s, 0, 1, 02, s->now + 1000);
    }
}

/* The clock stands still from here on. s2 has index 1, and the others have many more. */
static void tick_by_hand(struct stage *s)
{
    s->now = END;
    write_entry(s, 06);
    for (int i = 0; i < 2 * STALL_ROUNDS; i++)
        write_entry(s, 02);
}

static void try_after(struct stage *s, uint64_t previous)
{
    facts_sent(&s->facts, 0, 2, 1, previous, 1, HEARTBEAT, s->commit);
    facts_received(&s->facts, 0, 2, 1, previous, 1, HEARTBEAT, s->commit);
}

static void member_rejects_in_no_time(struct stage *s)
{
    tick_by_hand(s);
    for (int i = 0; i < STALL_ROUNDS; i++) {
        try_after(s, 1);
        answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, 0, 1, false, 0);
    }
}

static void rejection_is_ignored(struct stage *s)
{
    healthy_start(s);
    beat(s, 0, 1, 06, END - 800);
    try_after(s, 1);
    answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, 0, 1, false, 0);
}

static void retry_is_lost(struct stage *s)
{
    rejection_is_ignored(s);
    facts_sent(&s->facts, 0, 2, 1, 0, 0, ENTRIES({1, "x"}), s->commit);
}

static void member_accepts_at_last(struct stage *s)
{
    member_rejects_in_no_time(s);
    replicate(s, 0, 2, 1, 1, HEARTBEAT);
}

static void rejections_end_in_partition(struct stage *s)
{
    member_rejects_in_no_time(s);
    for (int i = 0; i < STALL_ROUNDS; i++)
        write_entry(s, 02);
}

static void leader_backtracks(struct stage *s)
{
    tick_by_hand(s);
    for (uint64_t previous = s->last; previous > 1; previous--) {
        try_after(s, previous);
        answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, 0, 1, false, 1);
    }
}

static void rejections_arrive_at_once(struct stage *s)
{
    tick_by_hand(s);
    for (int i = 0; i < 2 * STALL_ROUNDS; i++)
        try_after(s, 5);
    for (int i = 0; i < 2 * STALL_ROUNDS; i++)
        answer(s, RAFT_APPEND_ENTRIES_RESULT, 2, 0, 1, false, 1);
}

static void snapshot_is_refused_in_no_time(struct stage *s)
{
    tick_by_hand(s);
    for (int i = 0; i < STALL_ROUNDS; i++) {
        facts_snapshot_sent(&s->facts, 0, 2, 1, 5, 1);
        facts_snapshot_received(&s->facts, 0, 2, 1, 5, 1);
        answer(s, RAFT_INSTALL_SNAPSHOT_RESULT, 2, 0, 1, false, 0);
    }
}

static void votes_are_refused_in_no_time(struct stage *s)
{
    tick_by_hand(s);
    for (uint64_t term = 2; term < 2 + STALL_ROUNDS; term++) {
        ask_vote(s, 2, 1, term, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 1, 2, term, false, 0);
    }
}

static void votes_are_refused_beside_a_leader(struct stage *s)
{
    tick_by_hand(s);
    for (uint64_t term = 2; term < 2 + STALL_ROUNDS; term++) {
        write_entry(s, 02);
        ask_vote(s, 2, 1, term, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 1, 2, 1, false, 0);
    }
}

static void snapshot_loop(struct stage *s)
{
    healthy_start(s);
    while (s->now < END) {
        write_entry(s, 02);
        write_entry(s, 02);
        beat(s, 0, 1, 02, s->now + 1000);
        facts_snapshot_sent(&s->facts, 0, 2, 1, s->last - 1, 1);
        facts_snapshot_received(&s->facts, 0, 2, 1, s->last - 1, 1);
        answer(s, RAFT_INSTALL_SNAPSHOT_RESULT, 2, 0, 1, true, s->last - 1);
    }
}

/* s0 takes a snapshot every second, and s2 needs three seconds for one. */
static void snapshots_are_sent(struct stage *s, bool has_entries_between)
{
    healthy_start(s);
    for (uint64_t index = 0, second = 0; s->now < END; second++) {
        write_entry(s, 02);
        write_entry(s, 02);
        facts_state(&s->facts, 0, RAFT_FACT_SNAPSHOT, s->last - 1, 1);
        if (second % 3 == 0) {
            index = s->last - 1;
        } else if (second % 3 == 2) {
            facts_snapshot_sent(&s->facts, 0, 2, 1, index, 1);
            facts_snapshot_received(&s->facts, 0, 2, 1, index, 1);
        }
        beat(s, 0, 1, 02, s->now + 1000);
        if (second % 3 == 2)
            answer(s, RAFT_INSTALL_SNAPSHOT_RESULT, 2, 0, 1, true, index);
        if (second % 3 == 2 && has_entries_between)
            reject(s);
    }
}

static void snapshots_are_slow(struct stage *s)
{
    snapshots_are_sent(s, false);
}

static void entries_after_snapshots_are_rejected(struct stage *s)
{
    snapshots_are_sent(s, true);
}

/* s0 and s1 are the cluster, and s2 asks to join it. */
static void join(struct stage *s, bool gets_entries)
{
    for (uint64_t index = 1; index <= 2; index++) { /* twice, so that the last change did not remove s2 */
        write_entry(s, 02);
        configure(s, 0, index, "0 1");
    }
    beat(s, 0, 1, 02, 1000);
    while (s->now < END) {
        answer(s, RAFT_OTHER, 2, 0, 0, true, 0);
        if (gets_entries)
            facts_sent(&s->facts, 0, 2, 1, 0, 0, ENTRIES({1, "x"}), s->commit);
        beat(s, 0, 1, 02, s->now + 1000);
    }
}

static void joiner_is_sent_entries(struct stage *s)
{
    join(s, true);
}

static void joiner_is_ignored(struct stage *s)
{
    join(s, false);
}

/* The log of s0 has lost its end, and its stored commit index is still there. */
static void lead_after_loading_commit(struct stage *s, uint64_t announced)
{
    struct raft_fact entry = {
        .kind = RAFT_FACT_APPEND, .index = 1, .term = 1, .entry = {.index = 1, .term = 1}, .loaded = true};
    facts_tell(&s->facts, 0, &entry);
    for (unsigned i = 0; i < NODES; i++)
        facts_tell(&s->facts, i, &(struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = 67, .loaded = true});
    s->commit = announced;
    for (unsigned i = 1; i < NODES; i++)
        replicate(s, 0, i, 1, 1, ENTRIES({1, "x"}));
    for (; s->now < END; s->now += BEAT) {
        for (unsigned i = 1; i < NODES; i++)
            replicate(s, 0, i, 1, 2, HEARTBEAT);
    }
}

static void commit_is_past_log(struct stage *s)
{
    lead_after_loading_commit(s, 67);
}

static void commit_is_not_announced(struct stage *s)
{
    lead_after_loading_commit(s, 1);
}

static void loaded_commit_is_corrected(struct stage *s)
{
    lead_after_loading_commit(s, 2);
}

static void member_was_removed(struct stage *s)
{
    healthy_start(s);
    configure(s, 0, 2, "0 1");
    write_entry(s, 02);
    beat(s, 0, 1, 02, END - 1000);
    ask_vote(s, 2, 1, 1, 1);
    beat(s, 0, 1, 02, END);
}

/* ---- messages that cannot be read ---- */

static void store_entry(struct stage *s, unsigned nodes)
{
    s->last++;
    for (unsigned i = 0; i < NODES; i++) {
        if (nodes & 1u << i)
            facts_append(&s->facts, i, true, s->last, 2, "x");
    }
}

static struct incident *repeated(struct stage *s, enum incident_kind kind, unsigned node, const char *text)
{
    struct incident *i = incident(s, kind, node, text);
    i->count = 12;
    i->last.time = (END - 1000) * MS;
    return i;
}

static void all_store_entries(struct stage *s)
{
    store_entry(s, 07);
    s->now = 3000;
    store_entry(s, 07);
}

static void handshakes_fail(struct stage *s)
{
    all_store_entries(s);
    store_entry(s, 03);
    repeated(s, INCIDENT_CONNECTED, 0, "127.0.0.3:7000")->other = &s->process[2];
    repeated(s, INCIDENT_LOG_LINE, 2, "election timeout")->last.time -= 2000 * MS;
    repeated(s, INCIDENT_LOG_LINE, 2,
             "rpc: failed to read byte: conn=from=127.0.0.1:49531 error=tls: failed to verify the certificate of the "
             "client: x509: certificate signed by unknown authority");
}

static void connections_are_dropped(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    repeated(s, INCIDENT_CONNECTED, 1, "127.0.0.3:7000")->other = &s->process[2];
    for (uint64_t term = 2; (s->now += 1000) < END; term++)
        ask_vote(s, 1, 2, term, 1);
}

/* s2 never answers the handshake, so s1 cannot send its vote requests. */
static void receiver_waits_for_lock(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    struct incident *lock = repeated(s, INCIDENT_CALL_FAILED, 2, "data/db");
    lock->call = SYS_flock;
    lock->error = EAGAIN;
    for (uint64_t term = 2; (s->now += 1000) < END; term++)
        stand_alone(s, 1, term);
}

static void store_term(struct stage *s, unsigned node, uint64_t term)
{
    facts_tell(&s->facts, node, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = term, .durable = true});
}

/* s1 has the older log, and s2 stores each of its terms. */
static void stale_candidate_by_files(struct stage *s)
{
    all_store_entries(s);
    store_entry(s, 05);
    stop(s, 0);
    for (uint64_t term = 3; (s->now += 1000) < END; term++) {
        store_term(s, 1, term);
        store_term(s, 2, term);
    }
}

static void stale_candidate_without_connections(struct stage *s)
{
    stale_candidate_by_files(s);
    repeated(s, INCIDENT_CONNECTED, 1, "127.0.0.3:7000")->other = &s->process[2];
}

static void stale_candidate_is_not_heard(struct stage *s)
{
    stale_candidate_by_files(s);
    s->now = END - 1;
    store_term(s, 1, 40);
}

static void a_log_is_blamed_only_if_the_votes_were_asked_for(void **state)
{
    struct finding f;
    (void)state;
    find(&f, stale_candidate_by_files, STALL_NO_LEADER);
    assert_int_equal(f.class, RAFT_L02);

    find(&f, stale_candidate_without_connections, STALL_NO_LEADER);
    assert_int_equal(f.class, RAFT_T00);
    assert_non_null(strstr(f.text, "s1 keeps opening new connections to s2"));

    find(&f, stale_candidate_is_not_heard, STALL_NO_LEADER);
    assert_non_null(strstr(f.text, "The cause is unknown"));
}

/* ---- a cluster in one process ---- */

static void share_process(struct stage *s)
{
    for (unsigned i = 0; i < NODES; i++)
        s->facts.model->process[i].self[0] = (char)('0' + i);
}

static void brief_silence_among_processes(struct stage *s)
{
    healthy_start(s);
    write_entry(s, 06);
    beat(s, 0, 1, 06, END - BEAT);
    write_entry(s, 0);
}

static void lease_runs_out(struct stage *s)
{
    brief_silence_among_processes(s);
    share_process(s);
}

static void leader_is_shut_down(struct stage *s)
{
    lease_runs_out(s);
    strcpy(s->facts.model->node[0].id, "127.0.0.1:7000");
    struct incident *listen = incident(s, INCIDENT_LISTEN, 0, "127.0.0.1:7000");
    listen->until = listen->at.time + MS;
}

/* ---- identities ---- */

static void files_were_copied(struct stage *s)
{
    healthy_start(s);
    s->facts.model->process[2].end = s->now * MS;
    facts_restart(&s->facts, 2);
    s->facts.model->process[NODES].start = ++s->now * MS;
    facts_tell(&s->facts, 2, &(struct raft_fact){.kind = RAFT_FACT_NODE, .peer = "1"});
    stop(s, 0);
    for (uint64_t term = 2; (s->now += 1000) < END; term++)
        stand_alone(s, 1, term);
}

static const struct {
    void (*scene)(struct stage *);
    enum stall_kind kind;
    enum raft_class class;
    const char *shape;
    const char *says[3];
} cases[] = {
    {others_down,
     STALL_NO_LEADER,
     RAFT_L01,
     "down",
     {"No leader for 19.0 s", "18 elections failed (terms 2 to 19)", "s2 was killed"}},
    {all_down, STALL_NO_LEADER, RAFT_L01, "down", {"No voter was running"}},
    {ghost_voters,
     STALL_NO_LEADER,
     RAFT_L01,
     "no node",
     {"s1 and s2 reach each other, but they are 2 of 4 voters. A majority is 3", "Member 9 never answers"}},
    {out_of_descriptors, STALL_NO_LEADER, RAFT_L01, "descriptors", {"s2 is out of file descriptors"}},
    {stale_candidate,
     STALL_NO_LEADER,
     RAFT_L02,
     "log",
     {"s2 refused s1 its vote 18 times: its log ends at index 2", "s2 was not seen to start an election"}},
    {lease, STALL_NO_LEADER, RAFT_L02, "lease", {"it still believed in a leader"}},
    {split_votes, STALL_NO_LEADER, RAFT_L03, "split", {"it had already voted in that term"}},
    {split_votes_by_marks,
     STALL_NO_LEADER,
     RAFT_L03,
     "split",
     {"since the cluster started", "s0, s1 and s2 start their elections at the same moments"}},
    {late_votes,
     STALL_NO_LEADER,
     RAFT_L04,
     "late",
     {"17 votes arrived after", "s2 waited 1.5 s for a sync of data/log"}},
    {nobody_stands, STALL_NO_LEADER, RAFT_L05, "idle", {"2 of 3 voters are running"}},
    {followers_down,
     STALL_NO_COMMIT,
     RAFT_L06,
     "down",
     {"could not commit index 2 for 19.0 s", "1 of 3 voters stored index 2"}},
    {followers_down_while_idle,
     STALL_NO_COMMIT,
     RAFT_L06,
     "down",
     {"The last known leader is s0", "1 of 3 voters can be reached"}},
    {full_disk, STALL_NO_COMMIT, RAFT_L07, "write", {"s1 failed once to write data/log (ENOSPC)"}},
    {sync_never_returns, STALL_NO_COMMIT, RAFT_L07, "sync", {"s1 wrote an entry at 1.0 s, and no sync has returned"}},
    {pending_change, STALL_NO_COMMIT, RAFT_L08, "no node", {"2 of 4 voters", "membership change at index 2"}},
    {leader_syncs,
     STALL_LEADER_LOST,
     RAFT_L09,
     "sync",
     {"after 1.6 s without a heartbeat", "s0 waited 4.0 s for a sync"}},
    {leader_is_busy, STALL_LEADER_LOST, RAFT_L09, "not sent", {"s0 was busy"}},
    {follower_returns,
     STALL_LEADER_LOST,
     RAFT_L10,
     "partition",
     {"although a majority was answering it", "s2 was isolated", "s0 received term 4 from s2"}},
    {timers_never_reset,
     STALL_UNSTABLE,
     RAFT_L11,
     "timer",
     {"No leader stays in office", "although it had received a heartbeat 100 ms earlier"}},
    {removed_member_stands,
     STALL_LEADER_LOST,
     RAFT_L10,
     "unseen",
     {"s0 received term 50 from s2", "s2 was made a non-voter", "s2 raised its term to 50 in 49 elections"}},
    {removed_member_is_added_again,
     STALL_UNSTABLE,
     RAFT_L11,
     "unseen",
     {"\ns2 deposed 10 of 10 leaders with a higher term.\n",
      "s2 was removed from the cluster at 1.1 s (index 2), while it was down. It still has the old configuration",
      "a higher term than its own 10"}},
    {leaders_transfer_for_snapshots, STALL_LEADER_LOST, RAFT_T00, "", {"s2 transferred its leadership to s0"}},
    {idle_leader_transfers, STALL_LEADER_LOST, RAFT_T00, "", {"s0 transferred its leadership to s1"}},
    {transfer_fails, STALL_LEADER_LOST, RAFT_L09, "not sent", {"s1 became a candidate at 9.5 s"}},
    {transfer_to_stopped_node, STALL_NO_LEADER, RAFT_L01, "down", {"s0 transferred its leadership to s1 at 1.0 s"}},
    {lease_expires, STALL_LEADER_LOST, RAFT_L09, "unanswered", {"for 1.1 s, and it had received no higher term"}},
    {member_starts_with_high_term, STALL_LEADER_LOST, RAFT_L10, "unseen", {"s2 read term 90 from its files at 1.0 s"}},
    {leader_removes_itself, STALL_LEADER_LOST, RAFT_T00, "", {"change at index 2 removed the leader s0"}},
    {snapshots_are_slow,
     STALL_MEMBER,
     RAFT_L15,
     "compacted",
     {"\nA snapshot takes 3.0 s until s2 has installed it, and s0 compacts its log every 1.0 s"}},
    {member_is_silent, STALL_MEMBER, RAFT_L12, "ignored", {"s2 has not caught up", "answered none"}},
    {member_does_not_pull, STALL_MEMBER, RAFT_L12, "not sent", {"s2 did not ask s0 for entries in that time"}},
    {pulls_are_not_read, STALL_MEMBER, RAFT_L12, "not read", {"s2 asked s0 for entries", "s0 did not read"}},
    {member_rejects, STALL_MEMBER, RAFT_L14, "gap", {"followed index 2 (term 1). The log of s2 ends at index 1"}},
    {member_rejects_in_no_time, STALL_MEMBER, RAFT_L14, "rejected", {"in 10 round trips", "followed index 1"}},
    {snapshot_is_refused_in_no_time, STALL_MEMBER, RAFT_L15, "rejected", {"for index 5", "s2 refused 10 of them"}},
    {votes_are_refused_in_no_time,
     STALL_NO_LEADER,
     RAFT_L02,
     "log",
     {"in 10 elections", "s1 refused s2 its vote 10 times"}},
    {rejection_is_ignored, STALL_MEMBER, RAFT_L12, "", {"after index 1", "s0 received the rejection, and never tried"}},
    {snapshot_loop, STALL_MEMBER, RAFT_L15, "compacted", {"another snapshot instead of entries"}},
    {handshakes_fail,
     STALL_MEMBER,
     RAFT_L12,
     "reconnects",
     {"s2 has not caught up for 17.0 s", "s0 keeps opening new connections to s2",
      "x509: certificate signed by unknown authority"}},
    {connections_are_dropped,
     STALL_NO_LEADER,
     RAFT_L01,
     "ignored",
     {"s1 sent 18 vote requests to s2 and got no answer", "s1 keeps opening new"}},
    {receiver_waits_for_lock,
     STALL_NO_LEADER,
     RAFT_L05,
     "silent",
     {"s1 sent s2 no vote", "s2 failed 12 times to lock"}},
    {lease_runs_out, STALL_NO_COMMIT, RAFT_L06, "not read", {"could not commit index 3 for 99 ms"}},
    {files_were_copied, STALL_NO_LEADER, RAFT_L01, "former id", {"s2 now has the id 1. That is also the id of s1."}},
    {member_was_removed, STALL_MEMBER, RAFT_L16, "not a member", {"the membership change at index 2 removed it"}},
    {joiner_is_sent_entries, STALL_MEMBER, RAFT_L16, "not a member", {"none was read", "s2 is still catching up"}},
    {joiner_is_ignored, STALL_MEMBER, RAFT_L16, "not a member", {"\ns2 is not in the configuration of s0"}},
    {commit_is_past_log,
     STALL_NO_COMMIT,
     RAFT_T00,
     "",
     {"s0, leader of term 1, announced a commit index without its entry",
      "\ns0 announces commit index 67, but its log ends at index 2"}},
    {commit_is_not_announced,
     STALL_NO_COMMIT,
     RAFT_T00,
     "",
     {"could not commit index 2", "did not announce its commit"}},
};

static void each_class_is_found_with_its_cause(void **state)
{
    size_t wrong = 0;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct finding f;
        find(&f, cases[i].scene, cases[i].kind);
        bool is_right = f.class == cases[i].class && !strcmp(f.shape, cases[i].shape);
        for (size_t n = 0; n < 3 && cases[i].says[n]; n++)
            is_right &= strstr(f.text, cases[i].says[n]) != NULL;
        if (!is_right)
            print_error("case %zu (%s, %s) has shape %s:\n%s\n", i, raft_classes[cases[i].class].id, cases[i].shape,
                        f.shape ? f.shape : "none", f.text);
        wrong += !is_right;
    }
    assert_int_equal(wrong, 0);
}

static void a_snapshot_is_not_too_slow_if_entries_followed_it(void **state)
{
    struct finding f;
    (void)state;
    find(&f, entries_after_snapshots_are_rejected, STALL_MEMBER);
    assert_int_equal(f.class, RAFT_L15);
    assert_null(strstr(f.text, "A snapshot takes"));
}

static void an_effect_is_not_reported_as_the_cause(void **state)
{
    struct finding f;
    (void)state;
    find(&f, joiner_is_sent_entries, STALL_MEMBER);
    assert_null(strstr(f.text, "is not in the configuration"));
    find(&f, commit_is_past_log, STALL_NO_COMMIT);
    assert_null(strstr(f.text, "could not commit"));
    find(&f, loaded_commit_is_corrected, STALL_NO_COMMIT);
    assert_false(f.is_stall);
}

/* ---- pre-votes ---- */

static void ask_pre_vote(struct stage *s, unsigned from, unsigned to, uint64_t term, uint64_t last, bool is_granted)
{
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE, from, to, term + 1);
    m.prev_index = last;
    m.prev_term = 1;
    m.pre_vote = true;
    deliver(s, &m);
    m = facts_message(RAFT_REQUEST_VOTE_RESULT, to, from, term + is_granted);
    m.success = is_granted;
    m.pre_vote = true;
    deliver(s, &m);
}

/* s1 lacks an entry, so s2 is right to refuse it. */
static void stale_node_asks(struct stage *s, uint64_t grants)
{
    healthy_start(s);
    write_entry(s, 04);
    stop(s, 0);
    for (uint64_t round = 0; (s->now += 1000) < END; round++) {
        ask_pre_vote(s, 1, 2, 1, 1, false);
        ask_pre_vote(s, 2, 1, 1, 2, round < grants);
    }
}

static void pre_votes_are_unused(struct stage *s)
{
    stale_node_asks(s, UINT64_MAX);
}

static void one_pre_vote_is_unused(struct stage *s)
{
    stale_node_asks(s, 1);
}

/* Two of five voters grant, but never in the same round. */
static void pre_votes_alternate(struct stage *s)
{
    healthy_start(s);
    for (unsigned i = 0; i < NODES; i++)
        configure(s, i, 1, "0 1 2 8 9");
    facts_tell(&s->facts, 0, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = 1});
    for (uint64_t round = 0; (s->now += 1000) < END; round++) {
        ask_pre_vote(s, 2, 0, 1, 1, round % 2 == 0);
        ask_pre_vote(s, 2, 1, 1, 1, round % 2 != 0);
    }
}

static void elections_follow_pre_votes(struct stage *s)
{
    healthy_start(s);
    stop(s, 0);
    for (uint64_t term = 1; (s->now += 1000) < END; term++) {
        ask_pre_vote(s, 2, 1, term, 1, true);
        ask_vote(s, 2, 1, term + 1, 1);
        answer(s, RAFT_REQUEST_VOTE_RESULT, 1, 2, term + 1, false, 0);
    }
}

static void unused_pre_votes_replace_a_right_refusal(void **state)
{
    void (*const others[])(struct stage *) = {one_pre_vote_is_unused, pre_votes_alternate, elections_follow_pre_votes};
    struct finding f;
    (void)state;
    find(&f, pre_votes_are_unused, STALL_NO_LEADER);
    assert_non_null(strstr(f.text, "\ns2 got a majority of pre-votes at least 18 times in term 1"));
    assert_null(strstr(f.text, "refused"));
    assert_int_equal(f.class, RAFT_L02); /* Known fingerprints hold the class and the shape of the refusal. */
    assert_string_equal(f.shape, "log");

    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        find(&f, others[i], STALL_NO_LEADER);
        assert_true(f.is_stall);
        assert_null(strstr(f.text, "majority of pre-votes"));
    }
}

/* ---- a leader that waits for its disk ---- */

static struct incident *write_blocks(struct stage *s, unsigned node, const char *path, uint64_t syncs)
{
    struct incident *i = incident(s, INCIDENT_BLOCKED, node, path);
    i->call = SYS_pwrite64;
    i->syncs = syncs;
    return i;
}

static void disk_is_frozen(struct stage *s)
{
    healthy_start(s);
    write_blocks(s, 0, "data/members", 2);
    write_blocks(s, 0, "data/log", 9);
    beat(s, 0, 1, 06, END);
}

static void output_is_frozen(struct stage *s)
{
    healthy_start(s);
    write_blocks(s, 0, "server.log", 0);
    write_blocks(s, 1, "data/log", 9);
    write_blocks(s, 0, "data/log", 9)->until = 3000 * MS;
    beat(s, 0, 1, 06, END);
}

static void commits_go_on(struct stage *s)
{
    healthy_start(s);
    write_blocks(s, 0, "data/db", 9);
    beat(s, 0, 1, 06, 5000);
    write_entry(s, 06);
    beat(s, 0, 1, 06, END);
}

static void a_leader_that_waits_for_its_disk_is_found(void **state)
{
    struct finding f;
    (void)state;
    find(&f, disk_is_frozen, STALL_NO_COMMIT);
    assert_int_equal(f.class, RAFT_L07);
    assert_non_null(strstr(f.text, "Nothing was committed for 19.0 s"));
    assert_non_null(strstr(f.text, "s0 was blocked for 19.0 s in pwrite64 on data/log"));
    assert_non_null(strstr(f.text, "so no follower started an election"));

    find(&f, output_is_frozen, STALL_NO_COMMIT);
    assert_false(f.is_stall);
    find(&f, commits_go_on, STALL_NO_COMMIT);
    assert_false(f.is_stall);
}

/* ---- two clusters ---- */

static void other_cluster_id(struct stage *s)
{
    struct raft_model *m = s->facts.model;
    write_entry(s, 02);
    beat(s, 0, 1, 02, END);
    strcpy(m->cluster[m->node[0].cluster].id, "aa");
    strcpy(m->cluster[m->node[2].cluster].id, "bb");
}

/* s2 was a member. Another process with its name has founded a cluster. */
static void restarted_as_founder(struct stage *s)
{
    struct raft_model *m = s->facts.model;
    healthy_start(s);
    stop(s, 2);
    s->incident[0].until = ++s->now * MS;
    incident(s, INCIDENT_START, 2, "");

    s->facts.process[2] = NODES + 1;
    raft_model_process(m, NODES + 1, "founder", 2, s->now * MS, 0, true);
    is_s2_apart = true;
    facts_tell(&s->facts, 2, &(struct raft_fact){.kind = RAFT_FACT_NODE, .peer = "7"});
    is_s2_apart = false;
    strcpy(m->node[NODES].name, "s2");
    other_cluster_id(s);
    strcpy(m->cluster[m->node[0].cluster].id, "aa");
    strcpy(m->cluster[m->node[NODES].cluster].id, "bb");
}

static void a_member_with_another_cluster_id_is_found(void **state)
{
    struct finding f;
    (void)state;
    is_s2_apart = true;
    find(&f, other_cluster_id, STALL_MEMBER);
    is_s2_apart = false;
    assert_int_equal(f.class, RAFT_L13);
    assert_non_null(strstr(f.text, "s2 has not joined"));
    assert_non_null(strstr(f.text, "s2 is in another cluster: its cluster id is bb, and s0 has aa."));

    find(&f, restarted_as_founder, STALL_MEMBER);
    assert_int_equal(f.class, RAFT_L13);
    assert_non_null(strstr(f.text, "s2 has not joined"));
}

static void two_leaders(struct stage *s)
{
    static char program[] = "server";
    configure(s, 1, 1, "0 1");
    configure(s, 2, 1, "2");
    facts_role(&s->facts, 0, 1, 2);
    facts_role(&s->facts, 2, 1, 2);
    s->process[1].exe = s->process[2].exe = program;
}

static void two_leaders_that_meet(struct stage *s)
{
    two_leaders(s);
    incident(s, INCIDENT_CONNECTED, 1, "127.0.0.3:7001")->other = &s->process[2];
}

static void two_leaders_with_a_common_voter(struct stage *s)
{
    two_leaders_that_meet(s);
    configure(s, 2, 2, "1 2");
}

static void find_split(struct finding *f, void (*scene)(struct stage *))
{
    struct raft_progress progress = {.until = END * MS};
    struct stall stall = {0};
    struct stage s;
    is_s2_apart = true;
    play(&s, scene, raft_progress_observer(&progress));
    is_s2_apart = false;

    const struct stall_inquiry q = {s.facts.model, s.process, NODES, &progress, &s.incidents, .stall = &stall};
    *f = (struct finding){0};
    if (stall_explain_split(&q, END * MS))
        finding_write(f, &stall);
    stall_fini(&stall);
    raft_progress_fini(&progress);
    facts_fini(&s.facts);
}

static void servers_that_each_bootstrapped_are_found(void **state)
{
    struct finding f;
    (void)state;
    find_split(&f, two_leaders_that_meet);
    assert_int_equal(f.class, RAFT_L13);
    assert_non_null(strstr(f.text, "s1 has not joined s2"));
    assert_non_null(strstr(f.text, "their configurations share no voter"));

    find_split(&f, two_leaders);
    assert_false(f.is_stall);
    find_split(&f, two_leaders_with_a_common_voter);
    assert_false(f.is_stall);
}

/* ---- what is no stall ---- */

static void idle(struct stage *s)
{
    healthy_start(s);
    beat(s, 0, 1, 06, END);
}

/* Some protocols stop their heartbeats when nothing is to do. */
static void quiescent(struct stage *s)
{
    healthy_start(s);
}

static void one_follower_down(struct stage *s)
{
    healthy_start(s);
    stop(s, 2);
    write_entry(s, 02);
    beat(s, 0, 1, 02, END);
}

static void slow_teardown(struct stage *s)
{
    healthy_start(s);
    beat(s, 0, 1, 06, 16000);
    stop(s, 0);
    s->now += 1500;
    stop(s, 1);
    for (uint64_t term = 2; term < 6; term++, s->now += 400)
        stand_alone(s, 2, term);
    stop(s, 2);
}

static void transfer_before_shutdown(struct stage *s)
{
    healthy_start(s);
    transfer(s, 0, 1, 1);
    beat(s, 1, 2, 05, 2000);
    stop(s, 0);
    beat(s, 1, 2, 04, END);
}

static void isolated_candidate_by_marks(struct stage *s)
{
    facts_role(&s->facts, 0, 1, 2);
    incident(s, INCIDENT_FAULT, 2, "s2")->fault = FAULT_CUT;
    for (uint64_t term = 2; (s->now += 1000) < END; term++)
        stand_alone(s, 2, term);
}

/* All store index 2. DRD cannot read what the leader's later messages say about its log and its commit index. */
static void commits_are_unread(struct stage *s)
{
    healthy_start(s);
    write_entry(s, 06);
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 1);
    m.commit_only = true;
    m.match = OPAQUE_ANY_INDEX;
    for (; s->now < END; s->now += BEAT)
        facts_tell(&s->facts, 0,
                   &(struct raft_fact){.kind = RAFT_FACT_SENT, .protocol = GENERIC_PROTOCOL, .message = &m});
}

static void an_unread_message_may_announce_a_commit(void **state)
{
    struct finding f;
    (void)state;
    find(&f, commits_are_unread, STALL_NO_COMMIT);
    assert_string_equal(f.text, "");
}

static void a_working_cluster_has_no_stall(void **state)
{
    void (*const scenes[])(struct stage *) = {idle,
                                              quiescent,
                                              member_accepts_at_last,
                                              rejections_end_in_partition,
                                              leader_backtracks,
                                              retry_is_lost,
                                              rejections_arrive_at_once,
                                              votes_are_refused_beside_a_leader,
                                              one_follower_down,
                                              slow_teardown,
                                              transfer_before_shutdown,
                                              isolated_candidate_by_marks,
                                              all_store_entries,
                                              brief_silence_among_processes,
                                              leader_is_shut_down};
    (void)state;
    for (size_t i = 0; i < sizeof scenes / sizeof *scenes; i++) {
        for (enum stall_kind kind = 0; kind < STALL_KINDS; kind++) {
            struct finding f;
            find(&f, scenes[i], kind);
            assert_string_equal(f.text, "");
        }
    }
}

static void step_down_and_stop(struct stage *s, uint64_t ms_between)
{
    healthy_start(s);
    facts_tell(&s->facts, 0, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = 1});
    s->now += ms_between;
    facts_tell(&s->facts, 0, &(struct raft_fact){.kind = RAFT_FACT_STOP});
}

static void stops_at_once(struct stage *s)
{
    step_down_and_stop(s, 2);
}

static void stops_later(struct stage *s)
{
    step_down_and_stop(s, 500);
}

static void a_step_down_may_be_part_of_a_shutdown(void **state)
{
    struct finding f;
    (void)state;
    find(&f, stops_at_once, STALL_LEADER_LOST);
    assert_non_null(strstr(f.text, "s0, leader of term 1, stopped"));
    find(&f, stops_later, STALL_LEADER_LOST);
    assert_non_null(strstr(f.text, "s0, leader of term 1, stepped down"));
}

/* The leader's lease runs out without a message. Only its next election shows that. */
static void steps_down_unseen(struct stage *s)
{
    healthy_start(s);
    s->now = 6000;
    ask_vote(s, 0, 1, 2, 1);
    s->now += 10;
    beat(s, 0, 2, 06, END);
}

static void logs_its_step_down(struct stage *s)
{
    steps_down_unseen(s);
    s->now = 500;
    incident(s, INCIDENT_LOG_LINE, 0, "stepping down");
    s->now = 1200;
    incident(s, INCIDENT_LOG_LINE, 0, "failed to contact a peer");
    incident(s, INCIDENT_LOG_LINE, 1, "stepping down");
    s->now = 2000;
    incident(s, INCIDENT_LOG_LINE, 0, "no quorum, stepping down");
}

static void an_unseen_step_down_has_only_bounds(void **state)
{
    struct finding f;
    (void)state;
    find(&f, steps_down_unseen, STALL_LEADER_LOST);
    assert_non_null(strstr(f.text, "stepped down between 901 ms and 6.0 s"));
    assert_non_null(strstr(f.text, "A majority last answered s0 at 901 ms"));
    find(&f, logs_its_step_down, STALL_LEADER_LOST);
    assert_non_null(strstr(f.text, "stepped down at 2.0 s"));
    assert_non_null(strstr(f.text, "No majority had answered s0 for 1.1 s"));
}

/* After the busy start, heartbeats are 300 ms apart. */
static void steps_down_after(struct stage *s, uint64_t silence)
{
    healthy_start(s);
    for (; s->now < 3000; s->now += 200)
        beat(s, 0, 1, 06, s->now + BEAT);
    beat(s, 0, 1, 06, s->now + BEAT);
    s->now += silence - BEAT;
    facts_tell(&s->facts, 0, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = 1});
}

static void steps_down_idle(struct stage *s)
{
    steps_down_after(s, 290);
}

static void steps_down_late(struct stage *s)
{
    steps_down_after(s, 600);
}

static void the_time_between_heartbeats_is_no_lost_contact(void **state)
{
    struct finding f;
    (void)state;
    find(&f, steps_down_idle, STALL_LEADER_LOST);
    assert_non_null(strstr(f.text, "A majority had answered s0 290 ms earlier"));
    find(&f, steps_down_late, STALL_LEADER_LOST);
    assert_non_null(strstr(f.text, "No majority had answered s0 for 600 ms"));
}

/* ---- fingerprints of earlier versions ---- */

static void phrase_is(void (*scene)(struct stage *), const char *expected)
{
    struct stage s;
    struct conclusion c = {.exit_status = 1, .end = END * MS, .progress = {.until = END * MS}};
    play(&s, scene, raft_progress_observer(&c.progress));
    c.model = s.facts.model;
    const char *phrase = fingerprint_hang_phrase(&c);
    assert_string_equal(phrase ? phrase : "", expected);
    raft_progress_fini(&c.progress);
    facts_fini(&s.facts);
}

static void entry_is_lost(struct stage *s)
{
    healthy_start(s);
    write_entry(s, 0);
    keep_sending(s);
}

static void the_phrases_in_old_fingerprints_stay(void **state)
{
    (void)state;
    phrase_is(others_down, "no majority of the nodes was running");
    phrase_is(split_votes, "election after election, and no leader");
    phrase_is(nobody_stands, "no leader, and no election");
    phrase_is(entry_is_lost, "a leader, and nothing committed");
    phrase_is(idle, "");
}

static void an_idle_transfer_keeps_its_old_class_for_an_alias(void **state)
{
    struct finding f;
    (void)state;
    find(&f, leaders_transfer_for_snapshots, STALL_LEADER_LOST);
    assert_false(f.is_idle_transfer);
    find(&f, idle_leader_transfers, STALL_LEADER_LOST);
    assert_true(f.is_idle_transfer);
    find_as(&f, idle_leader_transfers, STALL_LEADER_LOST, true);
    assert_int_equal(f.class, RAFT_L09);
}

static void one_new_term_without_messages_shows_no_outage(void **state)
{
    struct raft_model unread = {0}, read = {.messages = 1};
    struct stall s = {.period = {STALL_NO_LEADER, .elections.count = 1}};
    (void)state;
    assert_true(stall_is_unfounded(&s, &unread));
    assert_false(stall_is_unfounded(&s, &read));
    s.period.leader_is_down = true;
    assert_false(stall_is_unfounded(&s, &unread));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_class_is_found_with_its_cause),
        cmocka_unit_test(a_log_is_blamed_only_if_the_votes_were_asked_for),
        cmocka_unit_test(a_snapshot_is_not_too_slow_if_entries_followed_it),
        cmocka_unit_test(an_effect_is_not_reported_as_the_cause),
        cmocka_unit_test(unused_pre_votes_replace_a_right_refusal),
        cmocka_unit_test(a_leader_that_waits_for_its_disk_is_found),
        cmocka_unit_test(a_member_with_another_cluster_id_is_found),
        cmocka_unit_test(servers_that_each_bootstrapped_are_found),
        cmocka_unit_test(one_new_term_without_messages_shows_no_outage),
        cmocka_unit_test(an_unread_message_may_announce_a_commit),
        cmocka_unit_test(a_working_cluster_has_no_stall),
        cmocka_unit_test(a_step_down_may_be_part_of_a_shutdown),
        cmocka_unit_test(an_unseen_step_down_has_only_bounds),
        cmocka_unit_test(the_time_between_heartbeats_is_no_lost_contact),
        cmocka_unit_test(the_phrases_in_old_fingerprints_stay),
        cmocka_unit_test(an_idle_transfer_keeps_its_old_class_for_an_alias),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
