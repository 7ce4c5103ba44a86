/* Reads the state of a node, and reports what differs from its previous sample. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "probe/borrows.h"
#include "probe/deliveries.h"
#include "probe/log_by_index.h"
#include "probe/log_end.h"
#include "probe/released.h"
#include "probe/statements.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/rust_value.h"

#define MISNUMBERED "the guess does not follow a snapshot; correct `log` and `snapshot` in the probe file"
#define LONG_LIST 512
#define TAIL_MARGIN 16 /* committed entries that each sample reads again */
#define WHOLE_COST 64  /* entries per sample, on average, for reading all of a long log now and then */

struct sample {
    uint64_t term, commit, since, vote_term, last, last_term;
    char vote[RAFT_NODE_NAME], role_text[RAFT_NODE_NAME];
    int role;
    struct value role_value;
    bool is_gone, stops;
    bool has_list; /* The condition of `log` holds. */
    uint64_t log_first, log_count;
    size_t first_fact;
    char (
        *member)[RAFT_NODE_NAME + 2]; /* each after a digit, which sorts the old half of a joint configuration first */
    size_t members;
};

/* An enum has a name and a number, and a file may give either. Other roles are compared as they are printed. */
static bool role_matches(struct action *a, const struct sample *now, const struct expr *x, bool *is_match)
{
    char name[RAFT_NODE_NAME];
    const struct type *t = now->role_value.type ? value_unwrapped(now->role_value).type : &type_opaque;
    if (t->kind == TYPE_VARIANT || t->kind == TYPE_INT || t->kind == TYPE_UINT) {
        if (expr_equals(now->role_value, x, a->hit->reader, &a->scope, is_match))
            return true;
        if (a->hit->reader->problem != PROBLEM_TYPE || t->kind == TYPE_VARIANT)
            return false;
    }
    if (!action_name(a, x, name))
        return false;
    *is_match = text_is(name, now->role_text);
    return true;
}

/* The highest index counts. */
static bool last_fill(struct action *a, const struct statement *s, struct sample *now)
{
    uint64_t index;
    if (!action_index(a, s->value[0], &index))
        return false;
    if (index < now->last)
        return true;
    now->last = index;
    return action_index(a, s->value[1], &now->last_term);
}

static int role_of_word(enum probe_word word)
{
    switch (word) {
    case WORD_leader: return LEADER;
    case WORD_learner: return LEARNER;
    default: return CANDIDATE;
    }
}

static bool sample_fill(struct action *a, const struct statement *s, void *context)
{
    struct sample *now = context;
    char name[RAFT_NODE_NAME];
    uint64_t votes = 1, is_old;
    switch (s->word) {
    case WORD_gone: now->is_gone = true; return true;
    case WORD_stops: now->stops = true; return true;
    case WORD_term:
    case WORD_highest_term: return action_index(a, s->value[0], &now->term);
    case WORD_commit: return action_number(a, s->value[0], &now->commit);
    case WORD_last: return last_fill(a, s, now);
    case WORD_since: return action_index(a, s->value[0], &now->since);
    case WORD_vote: return action_name(a, s->value[0], now->vote) && action_index(a, s->value[1], &now->vote_term);
    case WORD_role:
        return expr_eval(s->value[0], a->hit->reader, &a->scope, &now->role_value) &&
               action_name(a, s->value[0], now->role_text);
    case WORD_members:
        if (!action_name(a, s->value[0], name) || (s->value[1] && !action_number(a, s->value[1], &votes)))
            return false;
        if (!action_number(a, s->value[2], &is_old))
            return false;
        snprintf(*ARRAY_ADD(now->member, now->members), sizeof *now->member, "%d%s%s", !is_old, name, votes ? "" : "*");
        life_peer_add(a->life, name);
        return true;
    default:
        for (size_t i = 0; i < s->values; i++) {
            bool is_match;
            if (!role_matches(a, now, s->value[i], &is_match))
                return false;
            if (is_match)
                now->role = role_of_word(s->word);
        }
        return true;
    }
}

static const struct life *neighbour(const struct action *a, const char *id)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.end; i-- > kin.first;) {
        const struct life *other = a->nodes->life[i];
        if (life_is_beside(a->life, other, id))
            return other;
    }
    return NULL;
}

/* Without a lock, a sample may come after a node has adopted a term, and before it has reset its role and vote. */
static bool may_be_adopting(const struct action *a, const struct sample *now)
{
    const struct life *l = a->life;
    const bool has_old_role = now->role == (l->had_leader_value ? LEADER : CANDIDATE) && l->stood != now->term;
    const bool is_unguarded =
        a->file->is_guessed && !l->lock && (a->hit->is_after || a->is_aside || l->had_leader_value);
    if (!has_old_role || !is_unguarded || !a->hit->program->go || !text_is(l->vote, l->id))
        return false;
    const struct life_span kin = kin_span(&a->nodes->kin, l);
    for (size_t i = kin.first; i < kin.end; i++) {
        const struct life *other = a->nodes->life[i];
        if (other != l && other->term >= now->term && life_is_beside(l, other, other->id))
            return true;
    }
    return l->had_leader_value;
}

/* A leader may adopt a higher term a moment before it steps down. It does not lead that term. */
static bool is_left_over_leader(const struct life *l, const struct sample *now)
{
    return now->role == LEADER && l->had_leader_value && l->led != now->term;
}

/* A field without a term of its own may still hold the vote of an earlier term, or may be set to the leader. */
static bool is_vote(const struct action *a, const struct sample *now)
{
    const struct life *l = a->life, *candidate = neighbour(a, now->vote);
    const bool is_unchanged = text_is(l->vote, now->vote) || text_is(l->vote_field, now->vote);
    if (a->is_at_call && candidate != l) /* call_votes.c decides. */
        return true;
    if (a->is_at_call && is_left_over_leader(l, now))
        return false;
    if (candidate == l && may_be_adopting(a, now))
        return false;
    if (a->nodes->has_vote_replies && candidate != l) /* The field may be set although the reply refuses. */
        return false;
    if (a->nodes->has_vote_replies && l->stood == now->term) /* It may stay after a reply that granted another vote. */
        return false;
    if (candidate == l)
        return !is_unchanged || now->role != FOLLOWER || !*now->role_text;
    if (candidate && candidate->led == now->term)
        return false;
    const bool votes_again = candidate && candidate->stood == now->term && l->term < now->term;
    return !is_unchanged || (votes_again && now->role == FOLLOWER);
}

/* The condition of `vote` may be false although the field names a node, as when openraft has accepted a leader. */
static bool field_names_nobody(struct action *a)
{
    const struct life *l = a->life;
    struct reader *r = a->hit->reader;
    const enum problem problem = r->problem;
    char name[RAFT_NODE_NAME];
    bool is_nobody = action_name(a, block_find(&a->file->node, WORD_vote)->value[0], name);
    r->problem = problem;
    for (size_t i = 0; is_nobody && i < l->peers; i++)
        is_nobody = !text_is(name, l->peer[i]);
    return is_nobody && !text_is(name, l->vote) && !neighbour(a, name);
}

/* A guess may have chosen a field that the program clears on purpose, such as that of the leader. */
static void no_vote_report(struct action *a, const struct sample *now)
{
    struct life *l = a->life;
    if (*l->vote && l->vote_term == now->term && (!a->file->is_guessed || a->is_at_call) && field_names_nobody(a))
        action_vote_clear(a, now->term);
    *l->vote = 0;
}

/* A node that takes a candidate's role and keeps its term asks for pre-votes. To the rules it is a follower. A sample
 * may also come just before a node raises its term, so the fact stays only if the node never gets further. */
static void poll_report(struct action *a, const struct sample *now, bool has_new_term)
{
    struct life *l = a->life;
    struct nodes *n = a->nodes;
    struct raft_fact f = {.kind = RAFT_FACT_ROLE, .term = now->term, .role = FOLLOWER, .index = PROBED_ROLE_POLLS};
    const bool polls = now->role == CANDIDATE && now->term && !has_new_term && l->stood != now->term;
    if (polls && !l->had_candidate_value && l->role == FOLLOWER && !(a->disabled & CHECK_ROLES)) {
        l->poll = n->facts + 1;
        action_fact(a, f);
    }
    if (polls || !l->poll)
        return;

    struct probed_fact *p = l->poll <= n->facts ? &n->fact[l->poll - 1] : NULL;
    if (p && p->life == l && nodes_fact_read(n, p, RAFT_FACT_ROLE, &f) && f.index == PROBED_ROLE_POLLS)
        p->length = 0;
    l->poll = 0;
}

static void role_report(struct action *a, const struct sample *now, bool has_new_term)
{
    struct life *l = a->life;
    const bool is_founder = !a->hit->program->go && now->term == 1; /* It was appointed in term 0. */
    const bool is_stale_leader = is_left_over_leader(l, now) && !is_founder;
    if (is_stale_leader && a->is_at_call) /* It has not stepped down either, and may still act as a leader. */
        return;
    const bool is_stale = is_stale_leader || now->role == CANDIDATE;
    const int role = is_stale && l->stood != now->term ? FOLLOWER : now->role;
    l->had_leader_value = now->role == LEADER;
    l->had_candidate_value = now->role == CANDIDATE;
    if (!now->term || ((role == l->role || l->is_stopped) && !has_new_term) || (a->disabled & CHECK_ROLES))
        return;
    l->role = role;
    l->led = role == LEADER ? now->term : l->led;
    action_fact(a, (struct raft_fact){.kind = RAFT_FACT_ROLE, .term = now->term, .role = role});
}

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void members_report(struct action *a, struct sample *now)
{
    struct life *l = a->life;
    char *text = xmalloc(now->members * (sizeof *now->member + 1)), *end = text;
    const struct statement *since = block_find(&a->file->node, WORD_since);
    const bool is_applied = !since; /* It holds from when it is applied. */
    if (is_applied)
        now->since = now->commit;
    else if (!since->values)
        now->since = MAX(l->configuration, l->log.snapshot);
    qsort(now->member, now->members, sizeof *now->member, by_name);
    for (size_t i = 0; i < now->members; i++) {
        if (i && text_is(now->member[i], now->member[i - 1]))
            continue;
        if (i)
            *end++ = *now->member[i] == *now->member[i - 1] ? ' ' : '|';
        text_copy(now->member[i] + 1, end, sizeof *now->member);
        end += strlen(end);
    }
    if (!l->members || strcmp(l->members, text) != 0)
        action_fact(a, (struct raft_fact){
                           .kind = RAFT_FACT_CONFIGURATION, .index = now->since, .text = text, .deferred = is_applied});
    free(l->members);
    l->members = text;
}

/* A guessed list may hold addresses where the nodes have names. */
static bool members_are_ids(const struct action *a, const struct sample *now)
{
    for (size_t i = 0; !a->life->members && i < now->members; i++) {
        const char *id = now->member[i] + 1;
        for (size_t k = a->nodes->lives; !text_is(id, a->life->id) && k-- > 0;) {
            if (text_is(a->nodes->life[k]->id, id))
                return true;
        }
    }
    return a->life->members != NULL;
}

/* A guessed file has many samples, and the members matter only for an election or a commit. */
static bool members_sample(struct action *a, struct sample *now, bool is_needed)
{
    const bool is_guessed = a->file->is_guessed && a->hit->reader->read;
    if (is_guessed && !is_needed)
        return true;
    if (!node_each(a, WORD_members, sample_fill, now)) /* The node may be changing a map. */
        return is_guessed;
    if (now->members && (!is_guessed || members_are_ids(a, now)))
        members_report(a, now);
    return true;
}

static bool is_restarted(const struct action *a)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.first; i < kin.end && a->nodes->life[i] != a->life; i++) {
        const struct life *earlier = a->nodes->life[i];
        if (earlier->log.entries && text_is(earlier->id, a->life->id) && lives_are_related(earlier, a->life))
            return true;
    }
    return false;
}

void action_log_ends(struct action *a, uint64_t last)
{
    if (!a->life->has_log_sample && is_restarted(a))
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = last});
    a->life->has_log_sample = true;
    action_truncate(a, last);
}

/* The bytes of a log's list. */
struct raw_list {
    const uint8_t *bytes;
    uint64_t first, count;
};

/* A guess may have been made from runs without a snapshot. It then shows here that the guess counts wrongly: a node
 * drops the start of its list, and the end or the commit index seems to move. */
static bool is_misnumbered(const struct action *a, const struct raw_list *list, uint64_t commit)
{
    const struct life *l = a->life;
    const uint64_t had = l->raw_count;
    if (!a->file->is_guessed || list->count >= had)
        return false;

    const size_t size = l->raw_log.length / had;
    const uint8_t *old = l->raw_log.data, *last = list->bytes + (list->count ? list->count - 1 : 0) * size;
    const bool is_prefix = list->first == l->raw_first && list->count && !memcmp(old, list->bytes, list->count * size);
    const bool keeps_last = list->count && !is_prefix && !memcmp(old + (had - 1) * size, last, size);
    const bool stays_leader = l->role == LEADER && l->raw_led == l->term;
    if (stays_leader && list->first != l->raw_first && l->log.snapshot > commit)
        return true;
    if (list->first + list->count == l->raw_first + had)
        return commit < l->commit && l->commit - commit == list->first - l->raw_first;
    if (list->count <= 1 && list->first == l->raw_first && list->first + list->count <= l->commit)
        return !is_prefix || !block_find(&a->file->node, WORD_snapshot);
    return keeps_last || (stays_leader && !is_prefix && list->first + list->count < l->raw_first + had);
}

/* Nodes in other processes are still checked, and their commits must not be compared with this node's last log. */
static void log_abandon(struct action *a, const struct sample *now)
{
    for (size_t i = now->first_fact; i < a->nodes->facts; i++)
        a->nodes->fact[i].length = 0;
    const unsigned dialect = a->file->dialect | PROBED_DIALECT_STATED | 1u << PROBED_FLAG_shows_late;
    action_fact(a, (struct raft_fact){.kind = RAFT_FACT_NODE, .index = dialect});
    action_abandon(a, a->nodes->facts, MISNUMBERED);
}

/* A guess may have found no field for the snapshot. The entries before the list are in one all the same, and it may
 * have replaced entries that the node had not committed. */
static void unseen_snapshot_report(struct action *a, const struct sample *now, uint64_t index)
{
    const struct life *l = a->life;
    if (!a->file->is_guessed || !a->hit->reader->read || l->is_gone || index <= l->log.snapshot || index > INT64_MAX)
        return;

    const uint64_t term = log_committed_term(a, index);
    const size_t uncommitted = sample_log_place(&l->log, MAX(l->commit, l->log.snapshot) + 1);
    const bool may_have_replaced = uncommitted < l->log.entries && l->log.entry[uncommitted].index <= index;
    if (term)
        action_snapshot(a, index, term);
    else if (may_have_replaced && l->role != LEADER)
        log_abandon(a, now);
}

/* Most samples of a long log find nothing new. An entry that is overwritten in the middle shows at the next change. */
static bool is_long_and_idle(struct action *a, const struct sample *now, uint64_t first, uint64_t count,
                             struct value last)
{
    const struct life *l = a->life;
    const size_t size = last.type->size;
    const bool is_same = first == l->raw_first && count == l->raw_count && now->commit == l->commit;
    if (count < LONG_LIST || !is_same || now->first_fact != a->nodes->facts || l->raw_log.length != count * size)
        return false;
    uint8_t *bytes = reader_allocate(a->hit->reader, size);
    return value_copy(a->hit->reader, last, 0, bytes, size) &&
           !memcmp(bytes, l->raw_log.data + (count - 1) * size, size);
}

static bool holds_index(const struct life *l, uint64_t index)
{
    const size_t at = sample_log_place(&l->log, index);
    return index > l->log.snapshot && at < l->log.entries && l->log.entry[at].index == index;
}

/* How many elements at the start of a long list are not read again. Reading all at each change is quadratic. Only a bug
 * rewrites a committed entry, and mostly after an election or a message about that entry. Any other rewrite shows at
 * the next whole reading. */
static size_t settled_count(struct action *a, const struct sample *now, const struct raw_list *list)
{
    struct life *l = a->life;
    const uint64_t end = MIN(MIN(l->commit, now->commit), l->lowest_received ?: UINT64_MAX);
    const bool has_only_grown = list->first == l->raw_first && list->count >= l->raw_count;
    const bool is_steady = has_only_grown && now->first_fact == a->nodes->facts && l->raw_count >= LONG_LIST;
    const bool is_due = ++l->partial_samples > list->count / WHOLE_COST || a->hit->reader->is_uncached;
    if (is_steady && !is_due && end > list->first + TAIL_MARGIN)
        return MIN(end - list->first, l->raw_count) - TAIL_MARGIN;
    if (is_due)
        l->partial_samples = l->lowest_received = 0;
    return 0;
}

static void log_bounds_report(struct action *a, const struct sample *now, uint64_t first, uint64_t count)
{
    if (!a->life->has_log_sample && is_restarted(a)) /* The rules compare this end with that of the previous life. */
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = MAX(first + count, 1) - 1});
    a->life->has_log_sample = true;
    unseen_snapshot_report(a, now, first - 1);
}

/* Reads the list in one piece, and looks only at the elements from the first one whose bytes differ. */
static bool list_sample(struct action *a, const struct sample *now, struct value list, uint64_t first, uint64_t count)
{
    struct life *l = a->life;
    struct reader *r = a->hit->reader;
    struct value element = {0};
    struct raft_entry entry;
    if ((count || !r->read) && !value_element(r, list, 0, &element))
        return false;
    if (!r->read)
        return action_entry_read(a, element, 0, &entry);
    if (count && is_long_and_idle(a, now, first, count, list_element(r, list, element, count - 1)))
        return true;
    const size_t size = count ? element.type->size : 1;
    const size_t skipped = settled_count(a, now, &(struct raw_list){NULL, first, count});
    uint8_t *raw = count <= LIST_MOST ? reader_allocate(r, (count - skipped) * size) : NULL;
    if (!raw || !list_bytes_read(r, list, element, skipped, count, raw))
        return reader_fails(r, PROBLEM_UNREADABLE, NULL);
    if (!skipped && is_misnumbered(a, &(struct raw_list){raw, first, count}, now->commit)) {
        log_abandon(a, now);
        return true;
    }

    log_bounds_report(a, now, first, count);

    size_t same = skipped;
    while (first == l->raw_first && same < count && (same + 1) * size <= l->raw_log.length &&
           !memcmp(raw + (same - skipped) * size, l->raw_log.data + same * size, size))
        same++;
    for (size_t i = same; i < count; i++) {
        if (!released_entry_read(a, list_element(r, list, element, i), first + i, &entry))
            return false;
        /* Some programs elect a leader in term 0. The rules cannot know its entries, but those replace others too. */
        if (i && !entry.term && a->file->is_guessed && holds_index(l, first + i))
            action_truncate(a, first + i - 1);
        /* After a snapshot, element 0 may only stand for the snapshot's last entry, and have lost its content. */
        if (!i && first > 1 && a->file->is_guessed)
            action_holds(a, entry.index, entry.term);
        else
            released_append(a, &entry);
    }
    if (first + count > l->log.snapshot)
        action_truncate(a, first + count - 1);
    l->raw_first = first;
    l->raw_count = count;
    l->raw_led = l->role == LEADER ? l->term : 0;
    l->raw_log.length = skipped * size;
    if (count)
        buffer_add(&l->raw_log, raw, (count - skipped) * size);
    return true;
}

static bool log_sample(struct action *a, const struct statement *s, void *context)
{
    struct reader *r = a->hit->reader;
    struct sample *now = context;
    struct indexed_log log = {.commit = now->commit <= INT64_MAX ? now->commit : 0};
    struct value v;
    bool is_signed;
    now->has_list = true;
    released_commit_see(a, now->commit);
    if (!expr_eval(s->value[0], r, &a->scope, &v) || !value_settle(r, v, &v) ||
        !action_index(a, s->value[1], &log.first))
        return false;

    const struct type *t = v.type ? value_unwrapped(v).type : &type_opaque;
    const bool is_count = t->kind == TYPE_INT || t->kind == TYPE_UINT;
    if (is_count ? !value_integer(r, v, &log.count, &is_signed) : !value_length(r, v, &log.count))
        return false;
    now->log_first = log.first;
    now->log_count = log.count;
    if (!is_count && !type_is_deque(t) && !a->is_at_call)
        return list_sample(a, now, v, log.first, log.count);

    if (!is_count)
        log.list = v;
    const bool may_miss_snapshot = a->file->is_guessed && log.first <= 1 && !block_find(&a->file->node, WORD_snapshot);
    if (may_miss_snapshot && log_by_index_is_shifted(a, &log)) {
        if (a->may_be_halfway) /* The node may be about to refill its log, or may be freeing it. */
            return reader_fails(r, PROBLEM_RANGE, NULL);
        log_abandon(a, now);
        return true;
    }
    log_bounds_report(a, now, log.first, log.count);
    return log_by_index_report(a, &log);
}

/* A node that has ended unseen may have been collected. Its memory then holds something else. */
static bool is_freed(struct action *a)
{
    const struct statement *id = block_find(&a->file->node, WORD_id);
    char name[RAFT_NODE_NAME];
    if (!id || !a->file->is_guessed || !a->hit->program->go)
        return false;
    return !action_name(a, id->value[0], name) || !text_is(name, a->life->id);
}

/* A follower may have changed its log since its last sample: under another lock, or before it waited on a condition.
 * The leader's commit would then seem to lack a majority. */
static bool followers_sample(struct action *a)
{
    const struct life *leader = a->life;
    const struct life_span kin = kin_span(&a->nodes->kin, leader);
    for (size_t i = kin.first; a->hit->reader->read && !a->is_at_call && i < kin.end; i++) {
        struct action other = *a;
        other.life = a->nodes->life[i];
        other.scope.context = &other;
        other.is_aside = true;
        const struct life *l = other.life;
        const bool leads = l == leader || (l->role == LEADER && l->term >= leader->term);
        if (l->process != leader->process || !l->is_announced || l->is_gone || leads || !lives_are_related(l, leader))
            continue;
        if (!life_is_locked(a, l) && borrows_allow_sample(a) && !is_freed(&other) && !action_sample(&other))
            return false;
    }
    return true;
}

/* With `shows_late`, a follower may have its new commit index before its conflicting entries are replaced. */
static bool is_commit_early(const struct action *a, const struct sample *now)
{
    const struct life *l = a->life;
    if (!(a->file->dialect >> PROBED_FLAG_shows_late & 1) || l->role == LEADER || !now->has_list)
        return false;
    return !holds_index(l, now->commit) || l->log.entry[sample_log_place(&l->log, now->commit)].term != now->term;
}

/* A node may commit entries and discard them between two calls. They are compared before they are gone. */
static bool discarded_commit_report(struct action *a, const struct statement *s, void *context)
{
    const struct sample *now = context;
    struct life *l = a->life;
    uint64_t index, term;
    if (!s->value[1]) /* Without its term, the snapshot may be a leader's, which replaces the entries. */
        return true;
    if (!action_index(a, s->value[0], &index) || !action_index(a, s->value[1], &term))
        return false;
    const bool was_held = term && sample_log_term(&l->log, index) == term;
    const bool is_new = index > MAX(l->log.snapshot, l->commit);
    if (was_held && is_new && index <= now->commit) {
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = index});
        l->commit = index;
    }
    return true;
}

/* A leader's log only grows, so its first sample shows what it lacked when it was elected. */
static void leader_end_report(struct action *a, const struct sample *now)
{
    struct life *l = a->life;
    const bool leads = l->role == LEADER && l->led == l->term && !l->is_gone;
    if (!leads || !now->has_list || !a->hit->reader->read || l->end_term == l->term)
        return;
    /* A guess that has no field for the snapshot cannot tell where the list of a restarted node begins. */
    if (a->file->is_guessed && !block_find(&a->file->node, WORD_snapshot) && !now->log_count && is_restarted(a))
        return;

    l->end_term = l->term;
    const uint64_t last = MAX(now->log_first + now->log_count, 1) - 1;
    action_fact(a, (struct raft_fact){.kind = RAFT_FACT_LOG_END, .term = l->term, .index = last});
}

/* The loaded entries follow the snapshot, and precede all that the node has done since. */
static bool loads_report(struct action *a)
{
    if (!node_each(a, WORD_snapshot, action_report, NULL))
        return false;
    for (size_t i = 0; i < a->life->loads; i++)
        action_append(a, &a->life->loaded[i]);
    return true;
}

/* In the order in which the changes can have happened. */
static bool changes_report(struct action *a, struct sample *now)
{
    struct life *l = a->life;
    if (block_find(&a->file->node, WORD_highest_term) && now->term < l->term)
        now->term = l->term;
    const bool has_new_term = now->term != l->term;
    const bool has_vote = *now->vote && (now->vote_term || is_vote(a, now));
    text_copy(now->vote, l->vote_field, sizeof l->vote_field);
    const bool is_first = !l->first_term;
    const uint64_t led = l->led;
    if (is_first && a->hit->reader->read && a->mode == PROBE_ALL)
        unseen_facts_drop(a, now->term, *now->vote || !block_find(&a->file->node, WORD_vote));
    l->first_term = l->first_term ? l->first_term : now->term + 1;
    l->term = now->term;
    if (has_new_term)
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = now->term});
    if (!l->is_announced && a->mode == PROBE_ALL)
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = 0});
    if (is_first && l->loads && !loads_report(a))
        return false;
    if (has_vote)
        action_vote(a, now->vote, now->vote_term ? now->vote_term : now->term);
    else if (!*now->vote && block_find(&a->file->node, WORD_vote))
        no_vote_report(a, now);
    const bool is_elected = now->role == LEADER && !l->had_leader_value;
    if (is_elected && a->file->is_guessed && !a->is_aside && !followers_sample(a)) /* for their votes */
        return false;
    if (is_elected && !has_new_term && made_up_succession_check(a, now->first_fact))
        return true;
    poll_report(a, now, has_new_term);
    role_report(a, now, has_new_term);
    const bool has_committed = now->commit > l->commit && now->commit <= INT64_MAX;
    if (a->is_at_call && has_committed && !node_each(a, WORD_snapshot, discarded_commit_report, now))
        return false;
    if (!node_each(a, WORD_snapshot, action_report, NULL) || !node_each(a, WORD_log, log_sample, now))
        return false;
    if (!now->has_list && block_find(&a->file->node, WORD_log)) /* The list is empty, so it shows no index. */
        unseen_snapshot_report(a, now, now->commit);
    const bool has_last = block_find(&a->file->node, WORD_last) && a->hit->reader->read;
    if (has_last && (!log_end_report(a, now->last, now->last_term) || now->commit > now->last))
        now->commit = l->commit; /* It would commit entries that the log may no longer have. */
    if (now->commit > l->commit && is_commit_early(a, now))
        now->commit = l->commit;
    const bool has_new_commit = now->commit != l->commit && now->commit <= INT64_MAX;
    if (!members_sample(a, now, has_new_term || has_new_commit))
        return false;
    if (has_new_commit && l->role == LEADER && (has_last || block_find(&a->file->node, WORD_log)) &&
        !followers_sample(a))
        return false;
    if (has_new_commit && !is_first && l->role == FOLLOWER && !l->followed) {
        l->followed = a->nodes->facts + 1;
        l->followed_term = l->term;
    }
    if (has_new_commit)
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = now->commit});
    l->commit = now->commit <= INT64_MAX ? now->commit : 0;
    leader_end_report(a, now);
    if (a->nodes->facts > now->first_fact)
        made_up_check(a, now->first_fact, is_first, l->led != led);
    if (l->waiting && !a->is_at_call) /* That sample may be withdrawn, so call_samples.c waits for its end. */
        deliveries_flush(a);
    if (a->nodes->sampled && a->hit->reader->read && !a->is_at_call)
        a->nodes->sampled(a->nodes->context, a);
    return true;
}

/* A node that was shut down may clear its fields. */
static bool is_taken_apart(struct action *a, const struct sample *now)
{
    const struct life *l = a->life;
    const struct statement *log = block_find(&a->file->node, WORD_log);
    struct value list;
    uint64_t count = 0;
    if (!a->file->is_guessed || !l->is_stopped)
        return false;
    const bool has_lost_log = log && l->raw_log.length && expr_eval(log->value[0], a->hit->reader, &a->scope, &list) &&
                              value_length(a->hit->reader, list, &count) && !count;
    return has_lost_log || now->term < l->term || now->commit < l->commit;
}

bool action_sample(struct action *a)
{
    static const enum probe_word order[] = {WORD_gone,    WORD_stops,  WORD_term,      WORD_highest_term,
                                            WORD_vote,    WORD_role,   WORD_candidate, WORD_leader,
                                            WORD_learner, WORD_commit, WORD_since,     WORD_last};
    /* The commit index stays if the condition of `commit` is false. */
    struct sample now = {.commit = a->life->commit, .first_fact = a->nodes->facts};
    bool is_read = true;
    for (size_t i = 0; is_read && i < sizeof order / sizeof *order; i++)
        is_read = node_each(a, order[i], sample_fill, &now);
    const bool is_guessed_end = is_read && a->file->is_guessed && a->hit->reader->read && (now.is_gone || now.stops);
    if (is_guessed_end && !a->life->is_announced) { /* It has not started yet. */
        free(now.member);
        return true;
    }
    a->life->may_return = is_guessed_end && now.is_gone;
    if (is_read && (now.is_gone || now.stops) && a->hit->reader->read)
        action_stop(a);
    a->life->is_gone = a->hit->reader->read && (now.is_gone || (is_read && is_taken_apart(a, &now)));
    is_read = is_read && (a->life->is_gone || changes_report(a, &now));
    free(now.member);
    return is_read;
}
