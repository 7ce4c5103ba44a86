/* Configurations: texts of ids, as RAFT_FACT_CONFIGURATION gives them. */
#include <stdlib.h>
#include <string.h>

#include "raft/model.h"
#include "util/alloc.h"

const struct raft_members *members_at(const struct raft_book *b, uint64_t index)
{
    for (size_t i = b->configurations; i-- > 0;) {
        if (b->members[i].index <= index)
            return &b->members[i];
    }
    return NULL;
}

bool members_are_known(const struct raft_node *n, uint64_t index)
{
    const struct raft_members *m = members_at(&n->book, index);
    const bool has_unseen_log = n->incarnation > 1 && !n->own_log;
    return m && !(has_unseen_log && (m->installed || m->index < n->unseen_change));
}

bool members_next(const char **at, char id[RAFT_NODE_NAME], bool *votes)
{
    const char *p = *at + strspn(*at, " ");
    size_t length = *p == '|' ? 1 : strcspn(p, " |");
    *at = p + length;
    if (!length)
        return false;
    *votes = p[length - 1] != '*' && *p != '|';
    if (!*votes && *p != '|')
        length--;
    const char *address = memchr(p, '=', length); /* "1=127.0.0.1:9001": the id is what stands before */
    if (address && address > p)
        length = (size_t)(address - p);
    if (length >= RAFT_NODE_NAME)
        length = RAFT_NODE_NAME - 1;
    memcpy(id, p, length);
    id[length] = 0;
    return true;
}

bool members_majority(const char *text, bool (*has)(void *context, const char *id), void *context)
{
    char id[RAFT_NODE_NAME];
    unsigned voters = 0, with = 0;
    bool votes, all = true;
    while (members_next(&text, id, &votes)) {
        if (strcmp(id, "|") == 0) { /* joint consensus: both sides (section 6) */
            all = all && 2 * with > voters;
            voters = with = 0;
        } else if (votes) {
            voters++;
            with += has(context, id);
        }
    }
    return all && 2 * with > voters;
}

bool members_all(const char *text, bool (*has)(void *context, const char *id), void *context)
{
    char id[RAFT_NODE_NAME];
    bool votes;
    while (members_next(&text, id, &votes)) {
        if (votes && !has(context, id))
            return false;
    }
    return true;
}

/* One side of a joint configuration is enough for those who forget the other. */
static bool side_majority(const char *text, bool (*has)(void *context, const char *id), void *context)
{
    const char *bar = strchr(text, '|');
    char old[1024];
    if (!bar || (size_t)(bar - text) >= sizeof old)
        return false;
    memcpy(old, text, (size_t)(bar - text));
    old[bar - text] = 0;
    return members_majority(old, has, context) || members_majority(bar + 1, has, context);
}

const struct raft_members *members_other(const struct raft_book *b, const struct raft_members *in_force,
                                         bool (*has)(void *context, const char *id), void *context)
{
    for (size_t i = b->configurations; i-- > 0;) {
        const struct raft_members *m = &b->members[i];
        if (m != in_force ? members_majority(m->text, has, context) : side_majority(m->text, has, context))
            return m;
    }
    return b->removed.text && members_majority(b->removed.text, has, context) ? &b->removed : NULL;
}

unsigned members_voters(const char *text)
{
    char id[RAFT_NODE_NAME];
    unsigned voters = 0;
    bool votes;
    while (members_next(&text, id, &votes))
        voters = strcmp(id, "|") == 0 ? 0 : voters + votes;
    return voters;
}

bool members_has(const char *text, const char *id)
{
    char other[RAFT_NODE_NAME];
    bool votes;
    while (members_next(&text, other, &votes)) {
        if (votes && strcmp(other, id) == 0)
            return true;
    }
    return false;
}

bool members_test_has(void *text, const char *id)
{
    return members_has(text, id);
}

bool members_lists(const char *text, const char *id)
{
    char other[RAFT_NODE_NAME];
    bool votes;
    while (text && members_next(&text, other, &votes)) {
        if (strcmp(other, id) == 0)
            return true;
    }
    return false;
}

/* Voters of `a` that are none in `b`. */
static unsigned voters_less(const char *a, const char *b)
{
    char id[RAFT_NODE_NAME];
    unsigned count = 0;
    bool votes;
    while (members_next(&a, id, &votes))
        count += votes && !members_has(b, id);
    return count;
}

static bool sides_may_part(const char *old, const char *now)
{
    unsigned before = voters_less(old, ""), after = voters_less(now, "");
    unsigned all = before + voters_less(now, old);
    return before / 2 + 1 + after / 2 + 1 <= all;
}

/* A majority of a joint configuration contains a majority of each side. */
bool members_may_part(const char *old, const char *now)
{
    const char *bar = strchr(old, '|');
    if (!bar)
        return sides_may_part(old, now);

    char *outgoing = xstrdup(old);
    outgoing[bar - old] = 0;
    bool may_part = sides_may_part(outgoing, now) && sides_may_part(bar + 1, now);
    free(outgoing);
    return may_part;
}

const struct raft_members *members_unapplied(const struct raft_node *n, const struct raft_members *m)
{
    bool may_lag = m->deferred && m > n->book.members && m->at.order > n->leading_since && m->index > n->compacted;
    return may_lag ? m - 1 : NULL;
}

static bool is_node(void *node, const char *id)
{
    const struct raft_node *n = node;
    return strcmp(id, n->id) == 0;
}

uint64_t members_committed_alone(struct raft_node *n, const struct raft_members *latest)
{
    const struct raft_book *b = &n->book;
    for (size_t i = latest ? (size_t)(latest - b->members) + 1 : 0; i-- > 0;) {
        uint64_t last = i + 1 < b->configurations ? b->members[i + 1].index : n->last; /* as in members_alone */
        const struct raft_slot *slot = raft_node_slot(n, last);
        if (slot && slot->variant->term == n->leading && members_majority(b->members[i].text, is_node, n))
            return last;
    }
    return 0;
}

bool members_alone(const struct raft_book *b, const struct raft_members *m, uint64_t index)
{
    const struct raft_members *next = m + 1;
    return members_voters(m->text) == 1 && next < b->members + b->configurations && index <= next->index;
}
