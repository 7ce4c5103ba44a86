/* What must be there after a restart, and what may not be back: T14, T15, T25. What the node read back is compared with what
 * was on its stable storage before; what it says and does then, with both. */
#include <string.h>

#include "generic/generic.h"
#include "printed/state.h"
#include "raft/rules/disk.h"
#include "sources/probed.h"

static void before_crash(struct raft_break *b, const struct disk *d)
{
    break_reason(b, &d->start, "is restarted");
}

/* The log ends beyond what the node read back and was sent since: entries that it had deleted. By their old terms at its
 * end it votes for candidates that lack any of the others: so all of its log is in doubt. */
bool restart_brought_back(struct step *s, const struct disk *d, const struct raft_message *m, uint64_t index)
{
    const struct place *last = &d->last_loaded;
    if (!d->read_log || index <= last->index || index <= d->brought || index <= d->snapshot_loaded || s->node->leading)
        return false;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, m->term, 1, "resurrected");
    break_text(b, "resurrected",
               "{}, after a restart, has index {} in its log; the log that it loaded ends at index {}, and it has not "
               "received that entry since",
               say_subject(s->node->name), say_index(index), say_index(last->index));
    break_reason(b, &d->start, "is restarted");
    if (b) {
        struct raft_witness said = b->at;
        b->at = d->loaded_at;
        break_reason(b, &said, "reports index {} in term {}", say_index(index), say_term(m->term));
    }
    return true;
}

static bool has_loaded_entries(const struct disk *d)
{
    return d->last_loaded.index || d->snapshot_loaded;
}

/* The bytes that it read back do not hold what was durable: something else changed its files. */
static void check_loaded(struct step *s, struct disk *d)
{
    if (d->read_log && d->last_before.index > d->last_loaded.index && d->last_before.index > d->snapshot_loaded) {
        struct raft_break *b = break_add(s, RAFT_T25, RAFT_SPOILS_LOG, d->last_before.term, d->last_loaded.index + 1, "");
        if (has_loaded_entries(d))
            break_text(b, "log",
                       "the files that {} read back end at index {}; index {} of term {} had been on stable storage: they "
                       "were changed from outside, or the disk lost it",
                       say_node(s->node->name), say_index(d->last_loaded.index), say_index(d->last_before.index),
                       say_term(d->last_before.term));
        else
            break_text(b, "log", "{} restarted with an empty log; index {} of term {} had been on stable storage: its files were wiped",
                       say_subject(s->node->name), say_index(d->last_before.index), say_term(d->last_before.term));
        break_reason(b, &d->last_before.at, "has index {} of term {} on stable storage",
                     say_index(d->last_before.index), say_term(d->last_before.term));
        before_crash(b, d);
        if (b)
            b->at = d->last_loaded.at.how != RAFT_HOW_NONE ? d->last_loaded.at : d->start;
    }
    if (d->read_terms && d->before.term > d->loaded.term) {
        struct raft_break *b = break_add(s, RAFT_T25, RAFT_SPOILS_TERM, d->loaded.term, 0, "");
        /* If a snapshot stood for its whole log, only the term shows the loss. */
        const bool found_nothing = d->read_log && !has_loaded_entries(d) && !d->loaded.term;
        if (found_nothing && !d->last_before.index)
            break_text(b, "term",
                       "{} restarted with an empty log and term 0; term {} had been on stable storage: its files were wiped",
                       say_subject(s->node->name), say_term(d->before.term));
        else
            break_text(b, "term",
                       "the files that {} read back say term {}; term {} had been on stable storage: they were changed "
                       "from outside, or the disk lost it",
                       say_node(s->node->name), say_term(d->loaded.term), say_term(d->before.term));
        break_reason(b, &d->before.at, "has term {} on stable storage", say_term(d->before.term));
        before_crash(b, d);
        if (b)
            b->at = d->loaded.at.how != RAFT_HOW_NONE ? d->loaded.at : d->start;
    }
}

static bool returns_empty(const struct step *s, const struct disk *d)
{
    return s->node->may_be_new && s->node->disk && !has_loaded_entries(d) && !d->loaded.term;
}

/* --force-new-cluster and peers.json change the configuration without a leader, and give up what only others had. */
void restart_forces(struct step *s, const struct disk *d)
{
    const struct raft_fact *f = s->fact;
    const struct raft_node *n = s->node;
    bool is_entry = f->kind == RAFT_FACT_APPEND && f->entry.type == 'm' && !d->rewritten;
    bool is_snapshot = f->kind == RAFT_FACT_CONFIGURATION && !f->deferred && !d->rewritten;
    bool is_untold = n->book.trigger.at.how == RAFT_HOW_NONE && !n->leading && d->written.term == d->loaded.term;
    if (!(is_entry || is_snapshot) || !f->written || !d->read_log || !d->read_terms || !is_untold)
        return;

    struct raft_break *b = break_add(s, RAFT_T25, RAFT_SPOILS_LOG, d->loaded.term, is_entry ? f->entry.index : n->last + 1, "");
    break_text(b, "forced", "{} was restarted with a forced configuration, as by --force-new-cluster or peers.json",
               say_subject(n->name));
    before_crash(b, d);
    if (b)
        b->harmless = true;
}

void restart_loaded(struct step *s, struct disk *d)
{
    if (!d->loading)
        return;
    d->loading = false;
    if (!d->restarted)
        return;
    if (returns_empty(s, d)) {
        *d = (struct disk){.start = d->start};
        log_restart(s->node, 0);
        s->node->compacted = 0;
        return;
    }
    check_loaded(s, d);
    if (d->read_log && !has_loaded_entries(d)) { /* Its snapshot is gone too. */
        log_restart(s->node, 0);
        s->node->compacted = d->snapshot = 0;
    }
}

void restart_loads(struct step *s, struct disk *d)
{
    const struct raft_fact *f = s->fact;
    d->read_log = true;
    if (f->kind == RAFT_FACT_SNAPSHOT && f->index > d->snapshot_loaded)
        d->snapshot_loaded = f->index;
    if (f->kind == RAFT_FACT_APPEND)
        d->last_loaded = (struct place){f->entry.index, f->entry.term, step_witness(s, RAFT_HOW_LOADED, true)};
    const struct raft_slot *slot = raft_node_slot(s->node, f->index);
    if (f->kind == RAFT_FACT_TRUNCATE && f->index < d->last_loaded.index)
        d->last_loaded = (struct place){f->index, slot ? slot->variant->term : 0, step_witness(s, RAFT_HOW_LOADED, true)};
}

/* It read them back, and deletes them before anybody has sent it anything. A snapshot on its disk may stand for
 * them even if it has not read that yet: Kafka goes by the file's name. */
void restart_forgets(struct step *s, const struct disk *d)
{
    const struct raft_fact *f = s->fact;
    const struct place *last = &d->last_loaded;
    const bool is_shown = on_file(f) || f->is_sampled;
    if (f->kind != RAFT_FACT_TRUNCATE || !is_shown || f->again || d->rewritten || !d->read_log ||
        last->index <= f->index || last->index <= d->snapshot ||
        last->index <= d->snapshot_loaded || s->node->book.heard.at.how != RAFT_HOW_NONE || s->node->leading)
        return;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, last->term, f->index + 1, "");
    break_text(b, "deleted", "{}, after a restart, deleted its log from index {} on; its file held it up to index {}",
               say_subject(s->node->name), say_index(f->index + 1), say_index(last->index));
    break_reason(b, &d->start, "is restarted");
    break_reason(b, &last->at, "reads back index {} of term {}", say_index(last->index), say_term(last->term));
}

/* The log that it announces is shorter than the one it had. */
void restart_announces(struct step *s, struct disk *d, const struct raft_message *m)
{
    bool read = d->read_log && d->last_loaded.index >= d->last_before.index;
    const struct place *had = read ? &d->last_loaded : &d->last_before;
    bool less = m->prev_index < had->index || (m->prev_index == had->index && m->prev_term < had->term);
    if (!(d->restarted || read) || !had->index || !less || had->index <= s->node->snapshot || d->rewritten)
        return;
    if (d->read_log && m->prev_index >= d->last_loaded.index && m->prev_term >= d->last_loaded.term)
        return; /* what it read back: that this is less than it had is not its doing (T25) */
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, m->term, m->prev_index + 1, "");
    break_text(b, "shorter",
               "{}, after a restart, reports index {} of term {} as the end of its log; index {} of term {} was on its "
               "stable storage before",
               say_subject(s->node->name), say_index(m->prev_index), say_term(m->prev_term), say_index(had->index),
               say_term(had->term));
    if (!read)
        break_reason(b, &had->at, "has index {} of term {} on stable storage", say_index(had->index),
                     say_term(had->term));
    before_crash(b, d);
    if (!d->read_log)
        break_likely(b, SIGHT_DISK,
                     "the files that it read back were not seen: they may already have been lost; its data "
                     "directory before the restart would show it");
    if (b && read) { /* what it read was right: it went wrong when it began, and shows now */
        struct raft_witness said = b->at;
        b->at = d->loaded_at;
        break_reason(b, &said, "reports index {} of term {} as the end of its log", say_index(m->prev_index),
                     say_term(m->prev_term));
    }
}

/* A term that it says or writes is lower than one it had. */
void restart_term(struct step *s, struct disk *d, uint64_t term)
{
    const struct ballot *had = d->before.term > d->said.term ? &d->before : &d->said;
    bool read = d->read_terms && d->loaded.term >= had->term;
    bool lost = d->read_terms && d->before.term == had->term && d->loaded.term < had->term; /* not its doing (T25) */
    if (!d->restarted || !term || term >= had->term || (had->term == d->given_up && term_is_idle(s, had->term)))
        return;
    struct raft_break *b = lost ? NULL : break_add(s, RAFT_T15, RAFT_SPOILS_TERM, term, 0, "");
    break_text(b, "term", "{}, after a restart, is in term {}; it had been in term {}{}", say_subject(s->node->name),
               say_term(term), say_term(had->term), say_text(read ? ", as read from its file" : ""));
    break_reason(b, &had->at, "is in term {}", say_term(had->term));
    before_crash(b, d);
    if (b && read) {
        struct raft_witness shows = b->at;
        b->at = d->loaded_at;
        break_reason(b, &shows, "is in term {}", say_term(term));
    }
    d->forgotten = had->term;
    d->said.term = d->before.term = 0; /* said once */
}

/* That it forgot a term does no harm once it is in a later one, if others could not rely on it in those that it had seen before: that it
 * stands in one, or refuses something, binds nobody. */
void restart_recovers(struct step *s, struct disk *d, uint64_t term, bool binds)
{
    if (!d->forgotten || (term <= d->forgotten && !binds))
        return;
    if (term < d->forgotten)
        raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_TERM, .cluster = s->node->cluster,
                                                              .witness = step_witness(s, RAFT_HOW_STATED, true),
                                                              .before = d->forgotten, .now = term});
    const bool is_volatile = s->fact->message && d->written.term < term; /* it promises something in a term that its file lacks */
    struct raft_break *written = break_open(s, RAFT_T15, RAFT_SPOILS_TERM, "written");
    if (written && (term < d->forgotten || is_volatile))
        written->harmless = false;
    struct raft_break *b = term > d->forgotten ? break_open(s, RAFT_T15, RAFT_SPOILS_TERM, "") : NULL;
    if (b && b->at.process == s->fact->process)
        b->healed = step_witness(s, RAFT_HOW_STATED, true);
    d->forgotten = 0;
}

/* --- a log that only marks tell of --- */

/* What it had committed it must have; what it had beyond that others may have counted. */
static uint64_t stated_end(const struct disk *d)
{
    bool has_more = d->ended > d->committed && d->ended_at.how != RAFT_HOW_NONE;
    return has_more ? d->ended : d->committed;
}

/* Whether a leader has another entry at this index than the node had before its restart. The node must then delete it
 * (Figure 2, AppendEntries receiver 3). */
static bool conflicts_with_leader(struct step *s, const struct disk *d, uint64_t index)
{
    const uint64_t had = node_former_term(s->node, index);
    if (index <= d->committed || s->node->term <= had)
        return false;
    for (const struct raft_variant *v = raft_cluster_entries(s->cluster, index); had && v; v = v->next) {
        if (v->term != had && v->led.how != RAFT_HOW_NONE && v->led_term >= s->node->term)
            return true;
    }
    return false;
}

/* A node may delete a conflicting tail from its end, one entry at a time. */
static bool follows_conflict(struct step *s, const struct disk *d, uint64_t index)
{
    for (; index > d->committed && node_former_term(s->node, index); index--) {
        if (conflicts_with_leader(s, d, index))
            return true;
    }
    return false;
}

void restart_states_log(struct step *s, struct disk *d)
{
    const struct raft_fact *f = s->fact;
    bool was_told = s->node->book.heard.at.how != RAFT_HOW_NONE || s->node->leading;
    const uint64_t own_term = s->node->stated_term[0]; /* A leader of this term may send older entries. */
    if (f->kind == RAFT_FACT_APPEND && f->entry.index > d->ended)
        restart_recovers(s, d, f->entry.term > own_term ? f->entry.term : own_term, true);
    if (step_dialect(s)->reports_loaded_log) {
        if (!was_told && d->cut.at.order == d->start.order)
            d->cut.index = f->kind == RAFT_FACT_APPEND ? f->entry.index : f->index;
        return;
    }
    if (f->kind == RAFT_FACT_TRUNCATE && !was_told && !d->rewritten && f->index < stated_end(d) &&
        !follows_conflict(s, d, f->index + 1))
        d->cut = (struct place){f->index, 0, step_witness(s, RAFT_HOW_STATED, true)};
}

static struct place log_end_of(struct raft_node *n)
{
    const struct raft_slot *slot = raft_node_slot(n, n->last);
    return slot ? (struct place){n->last, slot->variant->term, slot->witness} : (struct place){.index = n->last};
}

static bool is_behind(const struct place *end, const struct place *other)
{
    const bool has_terms = end->term && other->term && end->term != other->term;
    return has_terms ? end->term < other->term : end->index < other->index;
}

/* The node has loaded less than it had, perhaps several restarts ago, and votes before a leader has repaired its log. A
 * leader may have counted any of those entries. Without a violation, they may as well have been unacknowledged. */
static void check_loaded_less(struct step *s, struct disk *d)
{
    const struct place end = log_end_of(s->node);
    if (d->cut.at.how == RAFT_HOW_NONE || d->cut.index >= d->held.index || !is_behind(&end, &d->held))
        return;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, 0, d->cut.index + 1, "");
    if (!b) {
        break_lower(s, RAFT_T14, RAFT_SPOILS_LOG, d->cut.index + 1);
        return;
    }
    const struct raft_witness votes = b->at;
    break_text(b, "stated", "{} restarted with a log that ends at index {}; it had held index {}",
               say_subject(s->node->name), say_index(d->cut.index), say_index(d->held.index));
    break_reason(b, &d->held.at, "has index {} in its log", say_index(d->held.index));
    break_reason(b, &votes, "votes in term {} without that entry", say_term(s->fact->term));
    break_likely(b, SIGHT_DISK,
                 "the entries may never have been on stable storage; files in a supported format would show it");
    b->at = d->cut.at;
    b->harmless = true;
}

/* A node may say that its log is empty and then what it reads back: it is lost if it votes without it. */
void restart_votes(struct step *s, struct disk *d)
{
    if (step_dialect(s)->reports_loaded_log) {
        check_loaded_less(s, d);
        return;
    }
    if (d->cut.at.how == RAFT_HOW_NONE || s->node->last >= stated_end(d))
        return;
    if ((fact_is_probed(s->fact) || fact_is_printed(s->fact)) && s->node->last >= d->relied_on)
        return; /* Samples show entries in memory, which the node may never have acknowledged. */
    const bool had_committed = s->node->last < d->committed;
    const uint64_t had = had_committed ? d->committed : d->ended;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, 0, d->cut.index + 1, "");
    break_text(b, "stated", "{}, after a restart, has a log that ends at index {}; it had {}index {} before",
               say_subject(s->node->name), say_index(d->cut.index), say_text(had_committed ? "committed " : ""),
               say_index(had));
    if (had_committed)
        break_reason(b, &d->committed_at, "has committed index {}", say_index(had));
    else
        break_reason(b, &d->ended_at, "has index {} in its log", say_index(had));
    before_crash(b, d);
    if (b)
        b->at = d->cut.at;
    break_likely(b, SIGHT_DISK,
                 "the entries may never have been on stable storage; files in a supported format would show it");
    d->cut.at.how = RAFT_HOW_NONE;
}

/* Another entry than this one was committed at its index, by this node in an earlier life. */
static const struct raft_variant *committed_before(struct step *s, const struct raft_entry *e)
{
    const struct raft_variant *v = raft_cluster_entries(s->cluster, e->index);
    while (v && (v->committed.how == RAFT_HOW_NONE || &s->model->node[v->committed.node] != s->node ||
                 v->committed.process == s->fact->process || raft_variant_is(v, e, s->fact->protocol)))
        v = v->next;
    return v;
}

/* Nobody has told it anything since it was started: what it leads with is what was left of its log. */
void restart_leads(struct step *s, const struct disk *d, const struct raft_message *m)
{
    const struct raft_variant *v = NULL;
    bool was_told = s->node->book.heard.at.how != RAFT_HOW_NONE;
    for (size_t i = 0; d->restarted && d->committed && !was_told && !v && i < m->entries; i++)
        v = m->entry[i].index <= d->committed ? committed_before(s, &m->entry[i]) : NULL;
    if (!v)
        return;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, m->term, v->index, "");
    break_text(b, "leads", "{}, after a restart, leads with a different entry at index {} than it had committed there",
               say_subject(s->node->name), say_index(v->index));
    break_reason(b, &v->committed, "has committed index {}", say_index(v->index));
    before_crash(b, d);
    break_likely(b, SIGHT_DISK,
                 "the files that it read back were not seen: they may already have been lost; its data directory "
                 "before the restart would show it");
}

/* If only messages are read, an election is the first sign of a lost log. `m` asks for a vote, or grants one. */
void restart_elects(struct step *s, const struct disk *d, const struct raft_message *m)
{
    const struct raft_exchange *x = m->success ? book_find(&s->node->book, m->to) : NULL;
    const uint64_t end = x ? x->vote_asked.index : m->prev_index;
    if (!protocol_is_generic(s->fact->protocol) || !d->restarted || end >= d->committed || s->node->last >= d->committed)
        return;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, m->term, end + 1, "");
    break_text(b, "elects", "{}, after a restart, {} a log that ends at index {}; it had committed index {}",
               say_subject(s->node->name), say_text(x ? "votes for" : "asks for votes with"), say_index(end),
               say_index(d->committed));
    break_reason(b, &d->committed_at, "has committed index {}", say_index(d->committed));
    before_crash(b, d);
    break_likely(b, SIGHT_DISK, "its files were not read: check that it syncs its log, and loads it at a restart");
}

/* A second vote in a term, after the first was given before the restart. */
void restart_vote(struct step *s, struct disk *d, uint64_t term, const char *candidate)
{
    const struct ballot *had = &d->said;
    if (!d->restarted || !candidate[0] || term != had->term || !had->vote[0] || strcmp(had->vote, candidate) == 0)
        return;
    if (d->loaded.term == term && strcmp(d->loaded.vote, had->vote) == 0)
        return; /* it has not forgotten it: that is a second vote (T01) */
    struct raft_break *b = break_add(s, RAFT_T15, RAFT_SPOILS_ELECTION, term, 0, candidate);
    break_text(b, "vote", "{}, after a restart, voted for {} in term {}; it had voted for {} in that term",
               say_subject(s->node->name), say_node(step_peer(s, candidate)), say_term(term),
               say_node(step_peer(s, had->vote)));
    if (b)
        b->harmless = strcmp(had->vote, s->node->id) == 0 && !term_was_led(s, term);
    break_reason(b, &had->at, "votes for {} in term {}", say_node(step_peer(s, had->vote)), say_term(term));
    before_crash(b, d);
}

/* --- what is kept --- */

/* The end of what is durable in the log. What was only read back may have been in the page cache alone. */
static void note_durable_end(struct raft_node *n, struct disk *d)
{
    d->last_before = (struct place){0};
    for (uint64_t i = n->last; n->disk && i > n->base; i--) {
        const struct raft_slot *slot = raft_node_slot(n, i);
        if (!slot || !slot->durable || slot->synced.how == RAFT_HOW_LOADED)
            continue;
        d->last_before = (struct place){i, slot->variant->term, slot->synced};
        return;
    }
}

/* The last entry of the log that the cluster may rely on this node for. A leader may lose an entry that it has not
 * committed, even if the next leader commits it. */
static uint64_t last_relied_on(struct raft_node *n, const struct disk *old)
{
    for (uint64_t i = n->last; i > n->commit && i > n->base; i--) {
        const struct raft_slot *slot = raft_node_slot(n, i);
        if (slot && slot->variant->committed.how != RAFT_HOW_NONE && slot->variant->term != n->leading)
            return i;
    }
    const uint64_t committed = n->commit < n->last ? n->commit : n->last;
    return committed > old->relied_on ? committed : old->relied_on;
}

/* A node that has not regained what it lost keeps the restart at which it lost it. */
static void held_carry(struct step *s, struct disk *d, const struct disk *old)
{
    const struct place end = log_end_of(s->node);
    const bool is_still_short = old->cut.index < old->held.index && is_behind(&end, &old->held);
    d->held = is_still_short ? old->held : end;
    d->cut = is_still_short ? old->cut : (struct place){.at = step_witness(s, RAFT_HOW_STATED, true)};
}

void restart_begins(struct step *s, struct disk *d)
{
    struct raft_node *n = s->node;
    struct disk old = *d;
    if (!old.restarted || old.read_log || old.rewritten) /* else it died before it had looked: they are what they were */
        note_durable_end(n, &old);
    *d = (struct disk){
        .terms = old.terms, .votes = old.votes, .ballots = old.ballots, .durable = old.durable, .written = old.written,
        .shown = old.shown, .said = old.shown, .given_up = old.given_up,
        .restarted = true, .loading = true, .last_before = old.last_before, .snapshot = old.snapshot,
    };
    if (old.durable.at.how != RAFT_HOW_LOADED)
        d->before = old.durable;
    const struct raft_slot *last = n->disk ? NULL : raft_node_slot(n, n->commit);
    const struct raft_slot *end = n->disk ? NULL : raft_node_slot(n, n->last);
    d->ended = n->last;
    d->relied_on = last_relied_on(n, &old);
    if (end)
        d->ended_at = end->witness;
    if (last && last->committed.how != RAFT_HOW_NONE) {
        d->committed = n->commit;
        d->committed_at = last->committed;
    } else { /* it died again before it had said more */
        d->committed = old.committed;
        d->committed_at = old.committed_at;
    }
    memcpy(d->history, old.history, sizeof d->history);
    if (step_dialect(s)->reports_loaded_log)
        held_carry(s, d, &old);
}
