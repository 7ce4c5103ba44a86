/* The cluster states that a run reached: a change of one node, with the states of the others and the last fault. The nodes'
 * names do not matter. A search counts the states, and with faults it prefers the tests that reach new ones (inside_debt). */
#include "explore/explore.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "protocol/protocol.h"
#include "raft/model.h"
#include "raft/rule.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/search.h"

#define NODES 16 /* more are not told apart */

enum { FOLLOWER, CANDIDATE, LEADER, DEAD };

/* What is known of a node, by what it sends and writes. */
struct member {
    const char *name;
    uint64_t self, group; /* if several nodes share a process */
    uint8_t role;
    uint64_t term, last, last_term, commit;
};

struct coverage {
    uint64_t *out;
    size_t *count;
    struct member member[NODES];
    unsigned members;
    bool tells_apart;
    const struct store_process *process;
    size_t processes;
    uint64_t fault;  /* hash of the last one's kind */
};

struct coverage *coverage_create(uint64_t *out, size_t *count)
{
    struct coverage *c = xcalloc(1, sizeof *c);
    c->out = out;
    c->count = count;
    *count = 0;
    return c;
}

void coverage_tell_apart(struct coverage *c)
{
    c->tells_apart = true;
}

void coverage_destroy(struct coverage *c)
{
    free(c);
}

void coverage_begin(void *context, const struct store_process *process, size_t count)
{
    struct coverage *c = context;
    *c = (struct coverage){.out = c->out, .count = c->count, .tells_apart = c->tells_apart, .process = process, .processes = count};
    *c->count = 0;
}

/* Journals hold these hashes, so `tag` stays in their two lowest bits. */
static void add(struct coverage *c, const uint64_t *what, size_t words, unsigned tag)
{
    const uint64_t hash = (XXH3_64bits(what, words * sizeof *what) & ~(uint64_t)3) | tag;
    for (size_t i = 0; i < *c->count; i++)
        if (c->out[i] == hash)
            return;
    if (*c->count < EXPLORE_FEATURES)
        c->out[(*c->count)++] = hash;
}

/* NULL: no node of Raft, as far as one knows. Those show themselves by what they say, write or state of Raft: `shown`. */
static struct member *member_of(struct coverage *c, const struct raft_fact *f, bool shown)
{
    const struct store_process *p = store_process_find(c->process, c->processes, f->process);
    const uint64_t self = c->tells_apart ? XXH3_64bits(f->self, strlen(f->self)) : 0;
    const uint64_t group = c->tells_apart ? f->group : 0;
    const char *name = p ? p->node : NULL;
    for (unsigned i = 0; name && i < c->members; i++)
        if (c->member[i].self == self && c->member[i].group == group && !strcmp(c->member[i].name, name))
            return &c->member[i];
    if (!name || !shown || c->members == NODES)
        return NULL;
    c->member[c->members] = (struct member){.name = name, .self = self, .group = group};
    return &c->member[c->members++];
}

static uint64_t compare(uint64_t a, uint64_t b)
{
    return a < b ? 0 : a == b ? 1 : 2;
}

/* All others as this one sees them, in an order that does not depend on their names. */
static uint64_t company(const struct coverage *c, const struct member *m)
{
    uint64_t seen[NODES];
    unsigned n = 0;
    for (unsigned i = 0; i < c->members; i++) {
        const struct member *o = &c->member[i];
        uint64_t log = o->last_term == m->last_term ? compare(o->last, m->last) : compare(o->last_term, m->last_term);
        if (o != m && o->group == m->group)
            seen[n++] = (uint64_t)o->role * 9 + compare(o->term, m->term) * 3 + log;
    }
    qsort(seen, n, sizeof *seen, number_order);
    return XXH3_64bits(seen, n * sizeof *seen);
}

enum change { CHANGED = 1, STARTED, STRUCK, REPLACED, COMMITTED, REFUSED, FAILED, BROKE, FORKED, ENDANGERED };

static void situation(struct coverage *c, enum change what, uint64_t more, const struct member *m)
{
    const uint64_t words[] = {what, more, m->role, company(c, m), c->fault};
    add(c, words, sizeof words / sizeof *words, what >= BROKE ? 1 + what - BROKE : 0);
}

static void change(struct coverage *c, struct member *m, uint8_t role, uint64_t term)
{
    uint64_t steps = term > m->term ? (term - m->term > 1 ? 2 : 1) : 0, was = m->role;
    if (role == m->role && term <= m->term)
        return;
    m->role = role;
    if (term > m->term)
        m->term = term;
    situation(c, CHANGED, was * 3 + steps, m);
}

static void sent(struct coverage *c, struct member *m, const struct raft_message *r)
{
    if (r->type == RAFT_REQUEST_VOTE && !r->pre_vote)
        change(c, m, CANDIDATE, r->term);
    else if (r->type == RAFT_APPEND_ENTRIES || r->type == RAFT_INSTALL_SNAPSHOT)
        change(c, m, LEADER, r->term);
    else if (r->type == RAFT_APPEND_ENTRIES_RESULT)
        change(c, m, FOLLOWER, r->term);
    if ((r->type == RAFT_APPEND_ENTRIES_RESULT || r->type == RAFT_REQUEST_VOTE_RESULT) && !r->success)
        situation(c, REFUSED, (uint64_t)r->type, m);
    if (r->type == RAFT_INSTALL_SNAPSHOT)
        situation(c, REFUSED, (uint64_t)r->type, m);
}

static void append(struct coverage *c, struct member *m, const struct raft_entry *e)
{
    if (e->index <= m->last && e->term != m->last_term)
        situation(c, REPLACED, e->index <= m->commit, m);
    if (e->type == 'm')
        situation(c, REPLACED, 2, m);
    for (unsigned i = 0; i < c->members && m->role == LEADER; i++)
        if (c->member[i].last >= e->index && c->member[i].last_term < e->term) {
            situation(c, FORKED, 0, m); /* two logs go on from one place: one of them will have to yield */
            break;
        }
    m->last = e->index;
    m->last_term = e->term;
}

static void commit(struct coverage *c, struct member *m, uint64_t index)
{
    if (index <= m->commit)
        return;
    m->commit = index;
    situation(c, COMMITTED, m->last_term < m->term, m);
    for (unsigned i = 0; i < c->members && m->role == LEADER && m->last_term < m->term; i++)
        if (c->member[i].last_term > m->last_term) {
            situation(c, ENDANGERED, 0, m); /* somebody has a better log without that entry, and can be elected */
            break;
        }
}

static void role_stated(struct coverage *c, struct member *m, const struct raft_fact *f)
{
    static const uint8_t roles[] = {FOLLOWER, CANDIDATE, LEADER, FOLLOWER};
    if (f->role >= 0 && f->role < 4)
        change(c, m, roles[f->role], f->term);
}

/* By `drd fault`, or the world: not by a node. */
static void struck(struct coverage *c, const struct raft_fact *f)
{
    static const struct member nobody;
    c->fault = f->text ? XXH3_64bits(f->text, strcspn(f->text, " ")) : 1;
    situation(c, STRUCK, c->fault, &nobody);
}

void coverage_fact(void *context, const struct raft_fact *f)
{
    struct coverage *c = context;
    if (f->kind == RAFT_FACT_FAULT)
        struck(c, f);
    struct member *m = member_of(c, f, f->kind != RAFT_FACT_FAULT && f->kind != RAFT_FACT_START);
    if (!m || f->kind == RAFT_FACT_FAULT)
        return;
    if (f->kind == RAFT_FACT_SENT && f->message)
        sent(c, m, f->message);
    else if (f->kind == RAFT_FACT_ROLE)
        role_stated(c, m, f);
    else if (f->kind == RAFT_FACT_TERM && f->term > m->term)
        change(c, m, m->role == LEADER ? FOLLOWER : m->role, f->term);
    else if (f->kind == RAFT_FACT_APPEND && !f->again)
        append(c, m, &f->entry);
    else if (f->kind == RAFT_FACT_TRUNCATE && f->index < m->last)
        situation(c, REPLACED, f->index < m->commit ? 1 : 3, m);
    else if (f->kind == RAFT_FACT_COMMIT)
        commit(c, m, f->index);
    else if (f->kind == RAFT_FACT_APPLY)
        commit(c, m, f->entry.index);
    else if (f->kind == RAFT_FACT_START) {
        situation(c, STARTED, m->role, m);
        m->role = FOLLOWER;
    } else if (f->kind == RAFT_FACT_WRITE_FAILED)
        situation(c, FAILED, 0, m);
}

void coverage_end(void *context, const struct raft_model *model)
{
    struct coverage *c = context;
    for (size_t i = 0; i < model->breaks; i++) {
        const struct raft_break *b = &model->rule_break[i];
        const uint64_t words[] = {BROKE, (uint64_t)b->class, b->doubts != 0, i < 8 ? i : 8};
        add(c, words, sizeof words / sizeof *words, 1);
    }
}
