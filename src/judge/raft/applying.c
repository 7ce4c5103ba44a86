#include "raft/applying.h"

#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"

#define ENTRIES_KEPT 1024
#define ADVANCES_KEPT 256
#define PEERS_MOST 16
#define APPLY_LAG_NS 50000000 /* A node applies in the background, while it learns of further commits. */
#define ENTRY_NS 1000000      /* A long batch, as after a restart, takes this much longer for each entry. */

/* A rise of the commit index. */
struct advance {
    uint64_t from, to, time;
};

struct follower {
    char id[RAFT_NODE_NAME];
    uint64_t match;
};

struct node {
    struct raft_entry entry[ENTRIES_KEPT]; /* by index */
    struct advance advance[ADVANCES_KEPT]; /* a ring */
    size_t advances;
    uint64_t commit, applied, last;
    uint64_t led_term;
    struct follower follower[PEERS_MOST]; /* in that term */
    size_t followers;
    uint32_t group;
    char self[RAFT_NODE_NAME];
    bool has_facts, is_shared; /* The process holds several nodes or groups. */
};

struct applying_search {
    struct applying *question;
    struct node *node;
    size_t count;
};

static void entry_note(struct node *n, const struct raft_entry *e)
{
    n->entry[e->index % ENTRIES_KEPT] = *e;
    n->entry[e->index % ENTRIES_KEPT].members = NULL;
    n->last = MAX(n->last, e->index);
}

static void commit_note(struct node *n, struct applying *a, const struct raft_fact *f, uint64_t index)
{
    if (index <= n->commit)
        return;
    n->advance[n->advances++ % ADVANCES_KEPT] = (struct advance){n->commit, index, f->time};
    n->commit = index;
    a->sequence = f->sequence;
    a->time = f->time;
}

/* NULL: there are too many. */
static struct follower *follower_make(struct node *n, const char *id)
{
    for (size_t i = 0; i < n->followers; i++) {
        if (text_is(n->follower[i].id, id))
            return &n->follower[i];
    }
    if (n->followers == PEERS_MOST)
        return NULL;
    n->follower[n->followers] = (struct follower){0};
    text_copy(id, n->follower[n->followers].id, RAFT_NODE_NAME);
    return &n->follower[n->followers++];
}

/* A leader can apply an entry, and crash, before it announces the commit. */
static void acknowledgement_see(struct node *n, struct applying *a, const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    struct follower *sender = m->success && m->term == n->led_term && *m->from ? follower_make(n, m->from) : NULL;
    if (!sender)
        return;

    sender->match = MAX(sender->match, m->match);
    size_t holders = 1;
    for (size_t i = 0; i < n->followers; i++)
        holders += n->follower[i].match >= m->match;
    const struct raft_entry *entry = &n->entry[m->match % ENTRIES_KEPT];
    if (2 * holders > n->followers + 1 && entry->index == m->match && entry->term == n->led_term)
        commit_note(n, a, f, m->match);
}

static void append_see(struct node *n, struct applying *a, const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    const bool is_sent = f->kind == RAFT_FACT_SENT;
    if (is_sent && m->term > n->led_term) {
        n->led_term = m->term;
        n->followers = 0;
    }
    if (is_sent && *m->to)
        follower_make(n, m->to);
    if (!is_sent && m->prev_index > n->last) /* The follower rejects it. */
        return;

    for (size_t i = 0; m->entry && i < m->entries; i++)
        entry_note(n, &m->entry[i]);
    commit_note(n, a, f, is_sent ? m->commit : MIN(m->commit, n->last));
}

static void fact_see(struct node *n, struct applying *a, const struct raft_fact *f)
{
    const enum raft_type type = f->message ? f->message->type : RAFT_NONE;
    if (type == RAFT_APPEND_ENTRIES) {
        append_see(n, a, f);
    } else if (type == RAFT_APPEND_ENTRIES_RESULT && f->kind == RAFT_FACT_RECEIVED) {
        acknowledgement_see(n, a, f);
    } else if (f->kind == RAFT_FACT_APPEND) {
        entry_note(n, &f->entry);
    } else if (f->kind == RAFT_FACT_COMMIT) {
        commit_note(n, a, f, f->index);
    } else if (f->kind == RAFT_FACT_APPLY || f->kind == RAFT_FACT_SNAPSHOT) {
        /* A mark may stand before the apply that it reports. */
        const uint64_t index = f->entry.index ? f->entry.index : f->index;
        const bool is_single = f->kind == RAFT_FACT_APPLY && f->entry.term && index;
        if (f->loaded && f->from_database)
            a->database = index;
        else
            n->applied = MAX(n->applied, index - is_single);
        n->last = MAX(n->last, index);
    }
}

struct applying_search *applying_search_begin(struct applying *question, size_t count)
{
    struct applying_search *s = xmalloc(sizeof *s);
    *s = (struct applying_search){question, xcalloc(count + 1, sizeof *s->node), count};
    for (size_t i = 0; i < count; i++)
        question[i] = (struct applying){.process = question[i].process, .until = question[i].until};
    return s;
}

void applying_search_see(void *search, const struct raft_fact *f)
{
    const struct applying_search *s = search;
    for (size_t i = 0; i < s->count && f->kind <= RAFT_FACT_SNAPSHOT && !f->again; i++) {
        struct node *n = &s->node[i];
        if (f->process != s->question[i].process || f->sequence > s->question[i].until)
            continue;
        n->is_shared |= (n->has_facts && f->group != n->group) || (*n->self && *f->self && !text_is(n->self, f->self));
        n->has_facts = true;
        n->group = f->group;
        if (*f->self)
            text_copy(f->self, n->self, sizeof n->self);
        fact_see(n, &s->question[i], f);
    }
}

static void answer(const struct node *n, struct applying *a)
{
    a->is_known = n->advances && !n->is_shared;
    if (!a->is_known || MAX(n->applied, a->database) >= n->commit)
        return;

    uint64_t from = n->commit;
    for (size_t age = 1; age <= n->advances && age <= ADVANCES_KEPT; age++) {
        const struct advance *advance = &n->advance[(n->advances - age) % ADVANCES_KEPT];
        const uint64_t entries = MIN(advance->to - advance->from, UINT32_MAX);
        if (advance->time + APPLY_LAG_NS + entries * ENTRY_NS < a->time)
            continue;
        from = advance->from;
    }

    /* A node skips the commands that its database has. */
    a->first = MAX(MAX(from, n->applied), a->database) + 1;
    a->last = n->commit;
    for (size_t i = 0; i < APPLYING_ENTRIES && i <= a->last - a->first; i++) {
        const struct raft_entry *entry = &n->entry[(a->first + i) % ENTRIES_KEPT];
        if (entry->index == a->first + i)
            a->entry[i] = *entry;
    }
}

void applying_search_end(struct applying_search *s)
{
    for (size_t i = 0; i < s->count; i++)
        answer(&s->node[i], &s->question[i]);
    free(s->node);
    free(s);
}

bool applying_find(struct applying *question, size_t count, struct store *s, struct drd_error *e)
{
    struct applying_search *search = applying_search_begin(question, count);
    const bool is_read = protocol_walk(s, applying_search_see, search, e);
    applying_search_end(search);
    return is_read;
}

const struct raft_entry *applying_entry(const struct applying *a, uint64_t index)
{
    const bool is_kept = a->first && index >= a->first && index - a->first < APPLYING_ENTRIES;
    return is_kept && a->entry[index - a->first].index ? &a->entry[index - a->first] : NULL;
}
