#include "printed/state_node.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "drd/drd.h"
#include "printed/state.h"
#include "printed/state_command.h"
#include "printed/watch_steps.h"
#include "sources/facts.h"
#include "sources/sample_log.h"
#include "util/alloc.h"
#include "util/text.h"

/* A term, a vote or a role that a hook has reported. */
struct watched_change {
    size_t record;
    uint64_t term;
    struct flow_at at;
};

/* What a node has printed since its start. */
struct printed_life {
    uint32_t process;
    bool has_line, has_log;
    uint64_t term, commit, last;
    struct sample_log log;
    char *members;
    uint64_t seen_led, seen_committed; /* of state_nodes, at its latest line */

    int role, role_field; /* as reported, and as printed */
    uint64_t led;
    uint64_t end_term; /* the latest term for which it has a RAFT_FACT_LOG_END */
    char vote[RAFT_NODE_NAME], vote_field[RAFT_NODE_NAME];
    uint64_t vote_term;
    size_t carried_vote; /* 1 + the record of a vote whose field has not changed since an earlier term; 0: none */

    struct watched_change *change;
    size_t changes;
    size_t bound; /* The node has voted, led or changed its log after so many of them. */
};

struct comparison {
    struct state_nodes *all;
    struct printed_life *life;
    const struct state_line *line;
    const struct flow_at *at;
    uint32_t generation;
    bool has_new_term, has_replaced_committed;
    size_t entries; /* of the line, that are compared already */
};

static bool is_of_election(uint32_t kind)
{
    return kind >= RAFT_FACT_TERM && kind <= RAFT_FACT_ROLE;
}

static void watched_change_add(const struct comparison *c, const struct raft_fact *f)
{
    struct printed_life *l = c->life;
    if (is_of_election(f->kind))
        *ARRAY_ADD(l->change, l->changes) = (struct watched_change){c->all->records, f->term, *c->at};
    const bool is_bare = f->kind == RAFT_FACT_TERM || (f->kind == RAFT_FACT_ROLE && f->role == DRD_FOLLOWER);
    if (!is_bare)
        l->bound = l->changes;
}

static void fact_add(void *comparison, const struct raft_fact *shown)
{
    const struct comparison *c = comparison;
    struct raft_fact fact = *shown;
    struct buffer bytes = {0};
    fact.protocol = STATE_PROTOCOL;
    fact.group = c->generation;
    text_copy(c->line->id, fact.self, sizeof fact.self);
    facts_encode(&fact, &bytes);
    if (c->line->is_watched)
        watched_change_add(c, &fact);
    state_places_add(&c->all->places, c->at, c->line, &fact);
    *ARRAY_ADD(c->all->record, c->all->records) =
        (struct derived_record){c->at->process, c->at->sequence, fact.kind, .data = bytes.data, .length = bytes.length};
}

/* The records from this one on were made after the process last sent anything. */
static size_t first_unsent(const struct state_nodes *all, uint32_t process)
{
    return (uintptr_t)map_get(&all->sent, process);
}

void state_nodes_see_send(struct state_nodes *all, uint32_t process)
{
    if (all->records)
        map_put(&all->sent, process, (void *)(uintptr_t)all->records);
}

void state_nodes_see_watched_send(struct state_nodes *all, const struct flow_at *at)
{
    if (all->records)
        map_put(&all->thread_sent, map_pair_key(at->process, at->thread), (void *)(uintptr_t)all->records);
    if (at->time)
        map_put(&all->send_times, at->process, (void *)(uintptr_t)at->time);
}

/* ---- the log ---- */

static struct fact_sink sink_of(struct comparison *c)
{
    return (struct fact_sink){fact_add, c};
}

static uint64_t last_index(const struct state_line *line)
{
    return (uint64_t)MAX(line->snapshot, line->first + (int64_t)line->entries - 1);
}

/* 0 if the line does not show that entry. */
static uint64_t printed_term(const struct state_line *line, uint64_t index)
{
    const uint64_t first = (uint64_t)line->first;
    return index >= first && index - first < line->entries ? line->entry[index - first].term : 0;
}

static void commit_report(struct comparison *c, uint64_t index)
{
    const bool covers_other_entries = index != c->life->commit || c->has_replaced_committed;
    if (!c->line->has[STATE_COMMIT] || !covers_other_entries)
        return;
    c->life->commit = index;
    c->all->committed = MAX(c->all->committed, index);
    fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = index});
}

static void unprinted_add(struct comparison *c, uint64_t first, uint64_t last)
{
    assert(first && first <= last);
    fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_UNPRINTED, .index = first, .entry = {.index = last}});
}

static void snapshot_report(struct comparison *c)
{
    struct printed_life *l = c->life;
    const uint64_t index = (uint64_t)c->line->snapshot;
    const uint64_t held = sample_log_term(&l->log, index);
    const bool is_own = index <= l->commit || held == l->term; /* else a leader's snapshot may replace the entry */
    const uint64_t term = !c->line->snapshot_term && is_own ? held : c->line->snapshot_term;
    if (index <= l->log.snapshot)
        return;
    if (!term) {
        unprinted_add(c, MAX(l->log.snapshot, 1), index); /* The end of the previous snapshot is gone too. */
        l->log.snapshot = index;
        l->last = MAX(l->last, index);
        return;
    }

    const uint64_t committed = MIN(index, (uint64_t)c->line->commit);
    if (term == held && committed > l->commit) /* These entries are compared before they are gone. */
        commit_report(c, committed);
    sample_log_snapshot(&l->log, index, term, sink_of(c));
    if (term != held)
        l->last = index;
}

/* The last index before `first` that cannot have changed unseen. No leader replaces an entry of the node's own term,
 * or of the term that follows it in the log. */
static uint64_t last_unchanged(const struct comparison *c, uint64_t first)
{
    const struct printed_life *l = c->life;
    const uint64_t before = MIN(l->last, first - 1);
    const uint64_t term = sample_log_term(&l->log, before), next = printed_term(c->line, first);
    const bool overlaps = next && next == sample_log_term(&l->log, first);
    const bool is_current = term && (term == l->term || term == next);
    const bool stays_leader = l->role == DRD_LEADER && l->led == l->term;
    const bool is_idle = !c->line->entries && first == l->last + 1 && !term;
    if (overlaps || is_current || stays_leader || is_idle)
        return before;
    const bool replaces_committed = next && first <= l->commit && sample_log_term(&l->log, first);
    return replaces_committed ? l->log.snapshot : MAX(MIN(before, l->commit), l->log.snapshot);
}

/* The node may have appended or replaced entries before the first that it prints. */
static void unprinted_report(struct comparison *c)
{
    struct printed_life *l = c->life;
    const uint64_t first = (uint64_t)c->line->first;
    if (first <= l->log.snapshot + 1)
        return;
    const uint64_t known = last_unchanged(c, first);
    if (known + 1 >= first)
        return;
    l->log.entries = sample_log_place(&l->log, known + 1);
    l->last = first - 1;
    unprinted_add(c, known + 1, first - 1);
}

/* Compares the next entries, as long as their terms are below `end`. */
static void entries_report(struct comparison *c, uint64_t end)
{
    const struct state_line *line = c->line;
    for (; c->entries < line->entries && line->entry[c->entries].term < end; c->entries++) {
        const struct state_entry *printed = &line->entry[c->entries];
        struct raft_entry entry = {.index = (uint64_t)line->first + c->entries, .term = printed->term};
        state_command_describe(&entry, (const char *)line->texts.data + printed->offset, printed->length);
        if (line->lacks_commands)
            entry.digest = 0;
        const size_t records = c->all->records;
        sample_log_append(&c->life->log, &entry, sink_of(c));
        const bool is_new = c->all->records > records;
        c->has_replaced_committed |= is_new && entry.index <= c->life->commit;
    }
}

/* Reports the log up to the first entry of term `end`. */
static void log_begin(struct comparison *c, uint64_t end)
{
    const bool has_log = c->line->has[STATE_LOG];
    if (has_log && !c->life->has_log) /* The rules compare this end with that of the previous life. */
        fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = last_index(c->line)});
    c->life->has_log |= has_log;
    snapshot_report(c);
    if (!has_log)
        return;
    unprinted_report(c);
    entries_report(c, end);
}

static void log_end(struct comparison *c)
{
    struct printed_life *l = c->life;
    if (!c->line->has[STATE_LOG])
        return;
    entries_report(c, UINT64_MAX);
    l->last = MAX(last_index(c->line), l->log.snapshot);
    sample_log_truncate(&l->log, l->last, sink_of(c));
}

/* A leader's log only grows, so the first end that it prints shows what it lacked when it was elected. */
static void leader_end_report(struct comparison *c)
{
    struct printed_life *l = c->life;
    const bool leads = l->role == DRD_LEADER && l->led == l->term;
    if (!leads || !c->line->has[STATE_LOG] || l->end_term == l->term)
        return;
    l->end_term = l->term;
    fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_LOG_END, .term = l->term, .index = l->last});
}

/* ---- elections ---- */

static uint64_t reign_key(const char *id, uint64_t term)
{
    return map_pair_key(map_text_key(id), term);
}

/* The node had adopted the term, and had not reset its vote yet. */
static void carried_vote_check(struct comparison *c)
{
    struct printed_life *l = c->life;
    if (c->has_new_term)
        l->carried_vote = 0;
    if (!l->carried_vote || text_is(c->line->vote, l->vote_field))
        return;
    assert(l->carried_vote <= c->all->records);
    if (l->carried_vote > first_unsent(c->all, l->process)) {
        c->all->record[l->carried_vote - 1].length = 0;
        l->vote_term = 0;
    }
    l->carried_vote = 0;
}

/* The field may still hold the vote of an earlier term, and some programs set it to the leader. */
static bool is_vote(const struct comparison *c, bool is_unchanged)
{
    const struct printed_life *l = c->life;
    const struct state_line *line = c->line;
    const struct state_survey *survey = c->all->survey;
    const bool has_voted = l->vote_term == l->term;
    if (!l->term || !state_survey_has_id(survey, line->vote))
        return false;
    if (has_voted && text_is(l->vote, line->vote))
        return false;
    if (text_is(line->vote, line->id)) {
        const bool has_won = line->role == DRD_LEADER && l->role_field != DRD_LEADER;
        return line->has[STATE_ROLE] ? line->role == DRD_CANDIDATE || has_won : !is_unchanged;
    }

    const bool will_lead = state_survey_leads(survey, line->vote, l->term);
    const bool leads = map_get(&c->all->reigns, reign_key(line->vote, l->term)) || (survey->is_buffered && will_lead);
    if (has_voted && leads)
        return false;
    return !is_unchanged || (c->has_new_term && will_lead);
}

static void vote_report(struct comparison *c)
{
    struct printed_life *l = c->life;
    if (!c->line->has[STATE_VOTE])
        return;
    carried_vote_check(c);
    const bool is_unchanged = text_is(c->line->vote, l->vote_field);
    text_copy(c->line->vote, l->vote_field, sizeof l->vote_field);
    if (!is_vote(c, is_unchanged))
        return;

    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = l->term};
    text_copy(c->line->vote, vote.peer, sizeof vote.peer);
    fact_add(c, &vote);
    text_copy(c->line->vote, l->vote, sizeof l->vote);
    l->vote_term = l->term;
    l->carried_vote = is_unchanged && c->has_new_term ? c->all->records : 0;
}

/* A leader may adopt a higher term before it steps down. It leads that term only if it also creates an entry in it. */
static int role_in_effect(const struct comparison *c)
{
    const struct printed_life *l = c->life;
    const struct state_line *line = c->line;
    const bool is_left_over = line->role == DRD_LEADER && l->role_field == DRD_LEADER && l->led != l->term;
    const bool has_own_entry = printed_term(line, last_index(line)) == l->term && !map_get(&c->all->reigns, l->term);
    return is_left_over && !has_own_entry ? DRD_FOLLOWER : line->role;
}

static void role_report(struct comparison *c)
{
    struct printed_life *l = c->life;
    if (!c->line->has[STATE_ROLE]) {
        if (c->has_new_term && l->role == DRD_CANDIDATE) /* It stands again. */
            fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = l->term, .role = DRD_CANDIDATE});
        return;
    }
    const int role = role_in_effect(c);
    l->role_field = c->line->role;
    if (!l->term || (role == l->role && !c->has_new_term))
        return;
    l->role = role;
    if (role == DRD_LEADER) {
        l->led = l->term;
        c->all->led = MAX(c->all->led, l->term);
        map_put(&c->all->reigns, reign_key(c->line->id, l->term), l);
        map_put(&c->all->reigns, l->term, l);
    }
    fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = l->term, .role = role});
}

static char *members_text(const struct comparison *c)
{
    const struct state_line *line = c->line;
    const char **id = xcalloc(line->members + 1, sizeof *id);
    size_t count = 0;
    for (; count < line->members; count++)
        id[count] = line->member[count];
    if (!c->all->survey->lists_self)
        id[count++] = line->id;
    qsort(id, count, sizeof *id, text_order);

    struct buffer text = {0};
    for (size_t i = 0; i < count; i++) {
        buffer_add(&text, id[i], strlen(id[i]));
        buffer_add(&text, i + 1 < count ? " " : "", 1);
    }
    free(id);
    return (char *)text.data;
}

static void members_report(struct comparison *c)
{
    struct printed_life *l = c->life;
    if (!state_survey_has_member(c->all->survey, c->line))
        return;
    char *text = members_text(c);
    if (!l->members || !text_is(l->members, text))
        fact_add(c, &(struct raft_fact){
                        .kind = RAFT_FACT_CONFIGURATION, .index = l->commit, .text = text, .deferred = true});
    free(l->members);
    l->members = text;
}

/* ---- lives ---- */

static void life_fini(struct printed_life *l)
{
    free(l->log.entry);
    free(l->members);
    free(l->change);
    *l = (struct printed_life){.process = l->process};
}

/* A node may print a term or a vote, and be killed before it has saved or sent that. It has broken no promise. */
static void unsent_withdraw(struct state_nodes *all, const struct printed_life *old)
{
    const size_t first = first_unsent(all, old->process);
    for (size_t i = first; first && i < all->records; i++) {
        struct derived_record *r = &all->record[i];
        if (r->process == old->process && is_of_election(r->channel))
            r->length = 0;
    }
}

/* Another thread may send an older message while the writer still saves its change. Nodes that share a process or
 * files may need no send at all. */
static bool may_be_sent(const struct state_nodes *all, const struct watched_change *change)
{
    const uint64_t time = (uintptr_t)map_get(&all->send_times, change->at.process);
    const size_t own = (uintptr_t)map_get(&all->thread_sent, map_pair_key(change->at.process, change->at.thread));
    if (!time)
        return !all->send_times.count || map_get(&all->survey->shared, change->at.process);
    return change->record < own || time > change->at.time + WATCH_STEP_NS;
}

/* A hook reports a change before the node has saved it. A term that the node has only heard of binds nobody either. */
static void watched_withdraw(struct state_nodes *all, const struct printed_life *old, const struct state_line *line)
{
    const bool has_vote = state_survey_has_id(all->survey, line->vote);
    for (size_t i = 0; i < old->changes; i++) {
        const struct watched_change *change = &old->change[i];
        const bool has_lost_term = change->term > line->term;
        const bool is_lost = has_lost_term || (change->term == line->term && !has_vote);
        if ((has_lost_term && i >= old->bound) || (is_lost && !may_be_sent(all, change)))
            all->record[change->record].length = 0;
    }
}

static void life_begin(struct comparison *c)
{
    const struct state_line *line = c->line;
    struct printed_life *l = c->life;
    const struct printed_life *old = map_get(&c->all->latest, map_text_key(line->id));
    const bool is_as_left = old && !c->generation && old->term == line->term && text_is(old->vote_field, line->vote);
    if (is_as_left) {
        memcpy(l->vote, old->vote, sizeof l->vote);
        memcpy(l->vote_field, old->vote_field, sizeof l->vote_field);
        l->vote_term = old->vote_term;
    } else if (old && line->is_watched) {
        if (!c->generation)
            watched_withdraw(c->all, old, line);
        /* The first step may already have raised the term, and still have the vote that the node has loaded. */
        if (!c->generation && old->term < line->term)
            memcpy(l->vote_field, old->vote_field, sizeof l->vote_field);
    } else if (old && old->term >= line->term && !map_get(&c->all->survey->shared, old->process)) {
        unsent_withdraw(c->all, old);
    }
    map_put(&c->all->latest, map_text_key(line->id), l);

    struct raft_fact node = {.kind = RAFT_FACT_NODE, .index = c->all->do_all_print ? STATE_ALL_PRINT : 0};
    node.index |= c->all->survey->has_late_line ? 0 : STATE_IS_TIMELY;
    node.index |= line->is_watched ? STATE_IS_WATCHED : 0;
    text_copy(line->id, node.peer, sizeof node.peer);
    fact_add(c, &node);
}

/* A test that runs several nodes in one process restarts them there. */
static bool is_restart_inside(const struct comparison *c)
{
    const struct state_line *line = c->line;
    if (line->is_watched)
        return line->is_first;
    const bool has_lost_commit = line->has[STATE_COMMIT] && (uint64_t)line->commit < c->life->commit;
    const bool has_lost_term = line->has[STATE_TERM] && line->term < c->life->term;
    return (has_lost_commit || has_lost_term) && map_get(&c->all->survey->shared, c->at->process);
}

static void term_report(struct comparison *c)
{
    c->has_new_term = c->line->has[STATE_TERM] && (c->line->term != c->life->term || !c->life->has_line);
    if (!c->has_new_term)
        return;
    c->life->term = c->line->term;
    fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = c->line->term});
}

/* A follower votes and steps down before a leader changes its log. A node loads its log before it does anything, and a
 * candidate has the entries of earlier terms before it stands. */
static void changes_report(struct comparison *c)
{
    const bool stands = c->line->role == DRD_CANDIDATE || c->line->role == DRD_LEADER;
    const bool is_log_first = stands || !c->life->has_line;
    term_report(c);
    members_report(c);
    if (is_log_first)
        log_begin(c, c->life->term);
    vote_report(c);
    role_report(c);
    if (!is_log_first)
        log_begin(c, UINT64_MAX);
    log_end(c);
    commit_report(c, (uint64_t)c->line->commit);
}

/* A line without a change proves that the node did not help to elect a leader, or to commit an entry, that it still
 * lacks. The repeated term carries that proof to the rules (raft/rules/electorate.c). */
static void lag_report(struct comparison *c, bool has_changed)
{
    struct printed_life *l = c->life;
    const bool lacks_term = l->term < c->all->led && l->seen_led < c->all->led;
    const bool lacks_entry = l->has_log && l->last < c->all->committed && l->seen_committed < c->all->committed;
    if ((lacks_term && !c->has_new_term) || (lacks_entry && l->term && !has_changed))
        fact_add(c, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = l->term});
    l->seen_led = c->all->led;
    l->seen_committed = c->all->committed;
}

void state_nodes_see(struct state_nodes *all, const struct flow_at *at, const struct state_line *line)
{
    assert(line->first >= 0 && line->commit >= 0 && line->snapshot >= 0);
    const uint32_t generation = generations_find(&all->survey->generations, at->process, all->lines++);
    const uint64_t key = map_pair_key(map_pair_key(at->process, generation), map_text_key(line->id));
    struct comparison c = {all, map_get(&all->lives, key), line, at, .generation = generation};
    if (!c.life) {
        c.life = xmemdup(&(struct printed_life){.process = at->process}, sizeof *c.life);
        map_put(&all->lives, key, c.life);
        life_begin(&c);
    } else if (is_restart_inside(&c)) {
        watched_withdraw(all, c.life, line);
        life_fini(c.life);
        fact_add(&c, &(struct raft_fact){.kind = RAFT_FACT_START, .text = ""});
    }
    const size_t records = all->records;
    changes_report(&c);
    lag_report(&c, all->records > records);
    leader_end_report(&c);
    c.life->has_line = true;
}

void state_nodes_fini(struct state_nodes *all)
{
    for (size_t i = 0; i < all->lives.capacity; i++) {
        if (all->lives.slot[i].value)
            life_fini(all->lives.slot[i].value);
    }
    for (size_t i = 0; i < all->records; i++)
        free((void *)all->record[i].data);
    free(all->record);
    state_places_fini(&all->places);
    map_free(&all->lives);
    map_fini(&all->latest);
    map_fini(&all->reigns);
    map_fini(&all->sent);
    map_fini(&all->thread_sent);
    map_fini(&all->send_times);
}
