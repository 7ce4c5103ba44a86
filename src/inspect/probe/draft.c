#include "probe/draft.h"

#include <assert.h>
#include <stdlib.h>

#include "probe/statements.h"
#include "util/alloc.h"

static void mark_clear(struct life_mark *m)
{
    free(m->life.members);
    free(m->entry);
    m->life.members = NULL;
    m->entry = NULL;
    m->is_set = m->is_contradicted = false;
}

void draft_sample_begin(struct action *a)
{
    const struct life *l = a->life;
    struct life_mark *m = &l->draft->latest;
    mark_clear(m);
    m->is_set = true;
    m->facts = a->nodes->facts;
    m->life = *l;
    m->life.members = l->members ? xstrdup(l->members) : NULL;
}

static void log_save(struct life_mark *m, const struct life *l)
{
    if (m->is_set && !m->entry && m->life.log.entries)
        m->entry = xmemdup(l->log.entry, m->life.log.entries * sizeof *m->entry);
}

/* Whether the fact takes something back, or is ahead of another field. */
static bool is_contradiction(const struct life *before, const struct life *l, const struct raft_fact *f)
{
    switch (f->kind) {
    case RAFT_FACT_TERM: return f->term < before->term;
    case RAFT_FACT_VOTE: return f->term <= before->vote_term;
    case RAFT_FACT_ROLE: return f->role == FOLLOWER && f->term == before->stood;
    case RAFT_FACT_APPEND: return f->term > l->term;
    case RAFT_FACT_COMMIT:
        return f->index < before->commit || (l->has_log_sample && !sample_log_term(&l->log, f->index));
    case RAFT_FACT_CONFIGURATION:
    case RAFT_FACT_SNAPSHOT:
    case RAFT_FACT_TRUNCATE: return true;
    default: return false;
    }
}

void draft_see(struct life *l, const struct raft_fact *f)
{
    struct sample_draft *d = l->draft;
    assert(d && d->latest.is_set);
    d->latest.is_contradicted |= !l->is_announced || is_contradiction(&d->latest.life, l, f);
    if (f->kind == RAFT_FACT_TRUNCATE || (f->kind == RAFT_FACT_SNAPSHOT && !l->log.entries)) {
        log_save(&d->settled, l);
        log_save(&d->latest, l);
    }
}

void draft_sample_keep(struct life *l)
{
    struct sample_draft *d = l->draft;
    d->was_sent = false;
    d->sleeps = 0;
    if (d->settled.is_set) {
        d->settled.is_contradicted |= d->latest.is_contradicted;
        return;
    }
    d->settled = d->latest;
    d->latest = (struct life_mark){0};
}

void draft_withdraw(struct nodes *n, struct life *l, struct life_mark *mark)
{
    assert(mark->is_set && mark->life.log.entries <= l->log.room);
    for (size_t i = mark->facts; i < n->facts; i++) {
        if (n->fact[i].life == l)
            n->fact[i].length = 0;
    }

    l->draft->words.count = 0;
    const struct life now = *l;
    *l = mark->life;
    l->peer = now.peer;
    l->peers = now.peers;
    l->has_supporter = now.has_supporter;
    l->loaded = now.loaded;
    l->loads = now.loads;
    l->log.entry = now.log.entry;
    l->log.room = now.log.room;
    l->abandoned = now.abandoned;
    l->replaced = now.replaced;
    l->is_gone = now.is_gone;
    l->waiting = now.waiting;
    if (mark->entry)
        memcpy(l->log.entry, mark->entry, l->log.entries * sizeof *mark->entry);
    mark->life.members = now.members;
    mark_clear(mark);
}

void draft_settle(struct sample_draft *d)
{
    mark_clear(&d->settled);
    map_fini(&d->writers);
}

void draft_destroy(struct sample_draft *d)
{
    if (!d)
        return;
    draft_settle(d);
    mark_clear(&d->latest);
    free(d->words.word);
    entry_memo_destroy(d->entries);
    free(d);
}
