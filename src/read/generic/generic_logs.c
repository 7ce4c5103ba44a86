/* What the messages say about logs. Names are only hints, so this must hold together before the rules get it. A message
 * that fails a check becomes opaque (generic_opaque.h). If the failure is the rule, all of them do. */
#include "generic/generic_parts.h"

#include <sys/param.h>

#include "generic/generic_opaque.h"

/* ---- indexes ---- */

/* How one field counts. */
struct scale {
    int64_t least;
    bool reaches_end; /* It has been the number of entries that were sent until then. */
};

static void scale_see(struct scale *s, int64_t value, int64_t end)
{
    s->least = MIN(s->least, value);
    s->reaches_end |= end && value >= end;
}

/* If the first entry has index 0, a field that begins at 0 may be a count, or an index with a careless start. */
static int64_t scale_apply(const struct scale *s, int64_t value, bool is_from_zero)
{
    const bool is_index = is_from_zero && (s->least < 0 || !s->reaches_end);
    return MAX(0, value + is_index);
}

static void position_read(struct generic_message *m)
{
    enum saying index = m->type == RAFT_INSTALL_SNAPSHOT ? SAYS_SNAPSHOT_INDEX : SAYS_PREV_INDEX;
    if (m->type == RAFT_REQUEST_VOTE && m->has & SAYS(LAST_INDEX))
        index = SAYS_LAST_INDEX;
    m->index = m->value[index];
    m->log_term = MAX(0, m->value[index + 1]);
}

/* An empty log has no last term, and programs name its end -1, 0 or 1. A higher index is the candidate's own claim. */
static bool names_empty_log(const struct generic_message *m)
{
    return !m->log_term && m->index <= 1;
}

static void indexes_count(struct generic *g)
{
    struct scale last = {0}, commit = {0};
    bool is_from_zero = false;
    int64_t end = 0;
    EACH_MESSAGE (m, g) {
        position_read(m);
        if (m->type == RAFT_APPEND_ENTRIES) {
            is_from_zero |= m->index < 0 && m->entries;
            end = MAX(end, m->entries ? m->index + (int64_t)m->entries + is_from_zero : 0);
            scale_see(&commit, m->value[SAYS_COMMIT], end);
        } else if (m->type == RAFT_REQUEST_VOTE) {
            scale_see(&last, m->index, end);
        }
    }
    g->doubts |= is_from_zero ? DOUBT_FROM_ZERO : 0;
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_REQUEST_VOTE)
            m->index = names_empty_log(m) ? 0 : scale_apply(&last, m->index, is_from_zero || last.least < 0);
        else
            m->index = MAX(0, m->index + is_from_zero);
        if (m->is_set & SAYS(COMMIT) || commit.least < 0)
            m->commit = scale_apply(&commit, m->value[SAYS_COMMIT], is_from_zero);
        m->log_term = m->index ? m->log_term : 0;
    }
}

/* Some programs do not fill in the position of a heartbeat. In the others, index 0 is a position like any other. */
static void unfilled_find(struct generic *g)
{
    struct map filled = {0};
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_APPEND_ENTRIES && !m->entries && m->log_term)
            map_put(&filled, m->form, m);
    }
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_APPEND_ENTRIES && !m->entries && !m->log_term)
            m->is_bare |= m->index || (m->commit && !map_get(&filled, m->form));
    }
    map_fini(&filled);
}

/* ---- logs ---- */

struct logs {
    struct map led;      /* by the life of a leader, its term and an index: the entry */
    struct map offered;  /* by a node, an index and its term */
    struct map contents; /* by an entry's term and digest */
    struct map placed;   /* by an index and its term */
    uint32_t has[RAFT_OTHER];
    int64_t offset; /* from the index that an entry names to its place */
    bool has_offset;
    bool has_unreadable;
    struct map contradicted; /* by the life of a leader and its term: the lowest such index */
};

static int64_t end_of(const struct generic_message *m)
{
    return m->index + (m->type == RAFT_APPEND_ENTRIES ? (int64_t)m->entries : 0);
}

static bool is_offer(const struct generic_message *m)
{
    return generic_is_request(m) && m->type != RAFT_REQUEST_VOTE;
}

static uint64_t led_key(const struct generic_message *m, int64_t index)
{
    return KEY((uintptr_t)m->sent.node, m->sent.at.process, m->term, index);
}

/* 0: the sender never contradicts itself in this term. */
static int64_t contradicted_from(const struct logs *l, const struct generic_message *m)
{
    return (intptr_t)map_get(&l->contradicted, led_key(m, 0));
}

/* A contradiction in a second term, or at the first entry, is rather the program's way to fill in these fields. */
static void contradiction_add(struct generic *g, struct logs *l, const struct generic_message *m, int64_t index)
{
    map_put(&l->contradicted, led_key(m, 0), (void *)(intptr_t)MIN(index, contradicted_from(l, m) ?: index));
    if (l->contradicted.count > 1 || index == 1)
        g->doubts |= DOUBT_CONTRADICTION;
}

/* A leader's log only grows. If its messages say otherwise, they may not mean what Figure 2 means. */
static unsigned entry_check(struct logs *l, struct generic_message *m, const struct generic_entry *e, int64_t index)
{
    const struct generic_entry *before = map_get(&l->led, led_key(m, index)) ?: e;
    const bool is_misplaced = e->index && l->has_offset && l->offset != index - e->index;
    const bool is_copy = e->term < m->term && map_get(&l->placed, KEY(index, e->term));
    if (e->term <= 0 || (is_copy && !map_get(&l->contents, KEY(e->term, e->digest))))
        return DOUBT_ENTRIES;
    if (before != e || is_misplaced)
        return DOUBT_CONTRADICTION;
    if (e->index) {
        l->has_offset = true;
        l->offset = index - e->index;
    }
    map_put(&l->led, led_key(m, index), (void *)e);
    map_put(&l->contents, KEY(e->term, e->digest), m);
    map_put(&l->placed, KEY(index, e->term), m);
    return 0;
}

static void offer_check(struct generic *g, struct logs *l, struct generic_message *m)
{
    const bool is_append = m->type == RAFT_APPEND_ENTRIES;
    const struct generic_entry *previous = map_get(&l->led, led_key(m, m->index));
    if (previous && previous->term != m->log_term)
        contradiction_add(g, l, m, m->index);

    /* Many followers say yes to any heartbeat, and their leaders make nothing of that. */
    const bool was_offered = !m->index || map_get(&l->offered, KEY((uintptr_t)m->received.node, m->index, m->log_term));
    if (is_append && !m->entries && !was_offered && m->pair && m->pair->is_success) {
        m->is_bare = true;
        g->doubts |= DOUBT_HEARTBEATS;
    }
    for (size_t i = 0; i <= (is_append ? m->entries : 0); i++) {
        const int64_t index = m->index + (int64_t)i;
        const int64_t term = i ? m->entry[i - 1]->term : m->log_term;
        const unsigned doubt = i ? entry_check(l, m, m->entry[i - 1], index) : 0;
        if (doubt == DOUBT_CONTRADICTION)
            contradiction_add(g, l, m, index);
        if (doubt == DOUBT_ENTRIES) {
            m->opaque_end = end_of(m);
            l->has_unreadable = true;
        }
        map_put(&l->offered, KEY((uintptr_t)m->sent.node, index, term), m);
        if ((i || !is_append) && m->received.order && (!m->pair || m->pair->is_success))
            map_put(&l->offered, KEY((uintptr_t)m->received.node, index, term), m);
    }
}

/* The reply to an opaque request is opaque too. */
static void opaques_spread(struct generic *g, const struct logs *l)
{
    EACH_MESSAGE (m, g) {
        const bool is_contradicted = is_offer(m) && contradicted_from(l, m) && end_of(m) >= contradicted_from(l, m);
        if (is_contradicted || (is_offer(m) && g->doubts & DOUBTS_OF_LOGS))
            m->opaque_end = OPAQUE_ANY_INDEX;
        if (m->is_reply && m->pair && (m->is_success || g->doubts & DOUBT_REPLIES))
            m->opaque_end = MAX(m->opaque_end, m->pair->opaque_end);
        g->opaques += m->type && m->opaque_end && !m->is_copy;
    }
}

void generic_logs_check(struct generic *g)
{
    struct logs l = {0};
    indexes_count(g);
    unfilled_find(g);
    EACH_MESSAGE (m, g) {
        const bool is_strange_snapshot = m->type == RAFT_OTHER && !m->is_reply && m->has & SAYS(WORD_SNAPSHOT);
        if (is_strange_snapshot || (is_offer(m) && m->is_damaged))
            m->opaque_end = OPAQUE_ANY_INDEX;
        else if (is_offer(m) && !m->is_bare)
            offer_check(g, &l, m);
    }
    /* A vote is judged by the end of the candidate's log, so that must be readable too. */
    EACH_MESSAGE (m, g) {
        if (generic_is_request(m))
            l.has[m->type] |= m->has;
    }
    const uint32_t previous = SAYS(PREV_INDEX) | SAYS(PREV_TERM), last = SAYS(LAST_INDEX) | SAYS(LAST_TERM);
    const uint32_t votes = l.has[RAFT_REQUEST_VOTE], appends = l.has[RAFT_APPEND_ENTRIES];
    const bool are_votes_whole = !votes || (votes & last) == last || (votes & previous) == previous;
    if (appends && (!are_votes_whole || (appends & previous) != previous))
        g->doubts |= DOUBT_ENTRIES;
    if (!l.placed.count && (l.has_unreadable || g->doubts & DOUBT_HEARTBEATS))
        g->doubts |= DOUBT_ENTRIES;
    if (g->doubts & DOUBT_ENTRIES) /* The contradiction is then DRD's own. */
        g->doubts &= ~(unsigned)DOUBT_CONTRADICTION;
    if (g->doubts & DOUBTS_OF_LOGS)
        g->doubts &= ~(unsigned)(DOUBT_HEARTBEATS | DOUBT_FROM_ZERO);
    opaques_spread(g, &l);
    map_fini(&l.contradicted);
    map_fini(&l.led);
    map_fini(&l.offered);
    map_fini(&l.contents);
    map_fini(&l.placed);
}
