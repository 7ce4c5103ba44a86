#include "probe/call_samples.h"

#include <stdlib.h>

#include "probe/deliveries.h"
#include "probe/draft.h"
#include "probe/founders.h"
#include "probe/libc_calls.h"
#include "probe/origins.h"
#include "probe/statements.h"
#include "tracer/queue.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/read_words.h"

#define IDLE_SLEEPS 8 /* A logger that sleeps may write several lines between two steps of a change. */

struct call_samples {
    struct libc_calls libc;
    size_t first_life; /* of this process */
    struct life *global;
    struct read_words words; /* of the latest samples */
    struct read_words own;   /* of the sample at hand */
    bool has_hit, has_received;
    bool are_words_of_step; /* They are complete, and nothing but steps has been hit since. */
    bool has_exited;        /* Destructors and crash handlers run from here on. */
};

struct call_samples *call_samples_create(void)
{
    struct call_samples *c = xcalloc(1, sizeof *c);
    c->first_life = SIZE_MAX;
    return c;
}

void call_samples_destroy(struct call_samples *c)
{
    if (c)
        libc_calls_fini(&c->libc);
    free(c);
}

/* A child that writes a snapshot has a copy of its parent's node. */
static bool is_child_of_node(const struct nodes *n, const struct store_process *p)
{
    for (size_t i = 0; p->forked && i < n->lives; i++) {
        if (n->life[i]->process->number == p->parent && n->life[i]->sent_facts)
            return true;
    }
    return false;
}

void call_samples_begin(struct nodes *n, struct session *s, struct program *p, const struct store_process *process)
{
    struct call_samples *c = n->now->calls;
    c->first_life = n->lives;
    c->has_exited = is_child_of_node(n, process);
    libc_calls_init(&c->libc, p, n->run->store, process->number);
    session_add_all(s, &c->libc.sites, false, c);
}

/* ---- nodes ---- */

/* A test may use the struct of a node again without ending that node. A new node has term 0 or 1. */
static bool is_initialized_again(struct action *a)
{
    const struct statement *s = block_find(&a->file->node, WORD_term);
    uint64_t term;
    return s && action_index(a, s->value[0], &term) && term <= 1 && term < a->life->highest_term;
}

/* The samples of the unfinished change showed the end of the old life, or the set-up of the new life. */
static void life_replace(struct action *a)
{
    struct call_samples *c = a->nodes->now->calls;
    struct life *old = a->life;
    if (draft_is_open(old))
        draft_withdraw(a->nodes, old, &old->draft->settled);
    old->is_gone = true;
    old->stopped = a->nodes->facts + 1;
    life_begin(a, old->address, old->type, true);
    c->global = c->global == old ? a->life : c->global;
}

bool call_samples_birth(struct action *a, uint64_t address, struct type *type)
{
    a->nodes->now->calls->are_words_of_step = false;
    a->life = life_owning(a->nodes->now, address);
    if (a->life && is_initialized_again(a)) {
        life_replace(a);
        return true;
    }
    return a->life || !address || life_begin(a, address, type, true);
}

/* A global pointer may be set late, and may get another node. */
static void global_find(struct action *a)
{
    struct call_samples *c = a->nodes->now->calls;
    struct value v;
    uint64_t address;
    if (a->file->node_type || a->nodes->now->has_births)
        return;
    if (!dwarf_static_find(a->hit->program, a->file->node_name, a->file->node_name, &v))
        return;
    if (!value_identity(a->hit->reader, v, &address) || (c->global && c->global->address == address))
        return;

    if (c->global)
        c->global->is_gone = true;
    call_samples_birth(a, address, v.type->kind == TYPE_POINTER ? type_defined(v.type->element) : v.type);
    c->global = a->life;
}

static bool id_fill(struct action *a, const struct statement *s, void *id)
{
    return action_name(a, s->value[0], id);
}

/* A guess may have found no id. The process then names the node. */
static bool id_read(struct action *a, char id[RAFT_NODE_NAME])
{
    const char *name = block_find(&a->file->node, WORD_id) ? "" : a->hit->process->node;
    probe_id_name(name, strlen(name), id);
    return node_each(a, WORD_id, id_fill, id);
}

/* ---- one sample ---- */

/* Memory with another id has been freed. */
static bool node_read(struct action *a)
{
    struct life *l = a->life;
    char id[RAFT_NODE_NAME] = "";
    if (!id_read(a, id))
        return false;
    if (!*id || (l->is_announced && !text_is(id, l->id)))
        return true;
    text_copy(id, l->id, sizeof l->id);
    return action_sample(a);
}

/* Reports all of a sample, or nothing. */
static bool sample_take(struct action *a)
{
    struct sample_draft *d = a->life->draft;
    a->failed = NULL;
    if (a->nodes->origins)
        a->nodes->origins->entry_bytes = 0;
    draft_sample_begin(a);
    struct read_words *all = read_words_begin(a->hit->reader, &a->nodes->now->calls->own);
    d->is_readable = node_read(a);
    read_words_end(a->hit->reader, all, &d->words);
    if (d->is_readable)
        return true;
    draft_withdraw(a->nodes, a->life, &d->latest);
    return false;
}

static bool has_writer_run(const struct sample_draft *d, const struct map *ran)
{
    for (size_t i = 0; i < ran->capacity; i++) {
        if (ran->slot[i].value && map_get(&d->writers, ran->slot[i].key))
            return true;
    }
    return false;
}

/* If another thread has changed the node, the earlier writers have released its lock. */
static void change_see(struct action *a)
{
    const struct map *ran = &a->nodes->now->calls->libc.ran;
    struct sample_draft *d = a->life->draft;
    if (!d->settled.is_set || !has_writer_run(d, ran)) {
        draft_settle(d);
    } else if (d->settled.is_contradicted || d->latest.is_contradicted) {
        draft_withdraw(a->nodes, a->life, &d->settled);
        if (!sample_take(a))
            return;
    }
    draft_sample_keep(a->life);
    map_fini(&d->writers);
    for (size_t i = 0; i < ran->capacity; i++) {
        if (ran->slot[i].value)
            map_put(&d->writers, ran->slot[i].key, d);
    }
}

/* A node in term 0 may be new, may have lost its state, or may not have loaded its state and its id yet. */
static void blank_check(struct action *a, enum libc_call call)
{
    struct life *l = a->life;
    struct sample_draft *d = l->draft;
    char id[RAFT_NODE_NAME] = "";
    if (l->term || !d->settled.is_set || d->settled.life.is_announced)
        return;
    if (call == LIBC_LOADS || !id_read(a, id) || !text_is(id, l->id))
        draft_withdraw(a->nodes, l, &d->settled);
}

static void failure_count(struct action *a)
{
    struct sample_draft *d = a->life->draft;
    if (d->failures++)
        return;
    d->failure = (struct drd_error){0};
    action_failed(a, a->file->node.line, "could not be read", &d->failure);
}

/* A thread may sleep with the node's lock. If it keeps sleeping and changes nothing, it is a timer. */
static void writers_release(struct action *a, enum libc_call call)
{
    const struct map *ended = &a->nodes->now->calls->libc.ended;
    struct sample_draft *d = a->life->draft;
    d->sleeps += call == LIBC_SLEEPS && map_get(&d->writers, a->hit->thread);
    if (call >= LIBC_SENDS || (call == LIBC_SLEEPS && d->sleeps > IDLE_SLEEPS))
        map_remove(&d->writers, a->hit->thread);
    for (size_t i = 0; i < ended->capacity; i++) {
        if (ended->slot[i].value)
            map_remove(&d->writers, ended->slot[i].key);
    }
}

static bool shares_process(const struct nodes *n)
{
    return n->lives > n->now->calls->first_life + 1;
}

static bool has_left_own_cluster(const struct nodes *n, const struct life *l)
{
    return shares_process(n) ? founder_has_joined(l, n->now->file) : founder_has_left_unheard(l);
}

/* Returns false if the node's new first sample cannot be read. */
static bool own_cluster_forget(struct action *a, enum libc_call call)
{
    struct nodes *n = a->nodes;
    struct life *l = a->life;
    founder_see(l, call >= LIBC_SLEEPS);
    const bool is_due = call == LIBC_SENDS || shares_process(n);
    if (!is_due || !has_left_own_cluster(n, l) || tracer_hit_was_queued(a->hit->machine.tracer))
        return true;

    if (shares_process(n) && !l->members)
        nodes_note(n, "term 1 of each node that led it without another node's vote, and then stepped down: DRD takes "
                      "that for a cluster of one; `members` in the probe file would show it");
    founder_forget(n, l);
    return sample_take(a);
}

/* These facts are no part of the sample, and cannot be withdrawn. */
static void waiting_report(struct action *a)
{
    a->is_at_call = false;
    deliveries_flush(a);
    a->is_at_call = true;
}

/* Whether a further sample of the node needs the memory only to see if it has changed. */
static bool is_steady(const struct nodes *n, const struct life *l)
{
    const bool is_running = l->term && l->draft->is_identified && l->draft->is_readable;
    return is_running && !l->waiting && !has_left_own_cluster(n, l) && !n->sampled;
}

/* A step of a test changes one node of up to seven, and the others need no sample. */
static bool sample_skip(struct action *a)
{
    if (tracer_hit_was_queued(a->hit->machine.tracer))
        return true;
    return is_steady(a->nodes, a->life) && kept_words_reuse(&a->life->draft->words, a->hit->reader);
}

/* A file may not know where a node ends. Its memory then shows that a new node has taken its place. */
static bool has_become_blank(const struct life *l)
{
    return l->draft->latest.is_set && l->draft->latest.life.term && !l->term && !l->commit && !l->raw_count;
}

static void life_sample(struct action *a, enum libc_call call)
{
    struct nodes *n = a->nodes;
    struct life *l = a->life;
    struct sample_draft *d = l->draft = l->draft ?: xcalloc(1, sizeof *d);
    const size_t facts = n->facts;
    const bool had_released = l->has_released;
    a->is_at_call = true;
    a->may_be_halfway = call < LIBC_SENDS;
    blank_check(a, call);
    if (!l->is_announced && call < LIBC_SLEEPS) /* It is still starting. */
        return;
    if (!sample_skip(a) && !sample_take(a)) {
        if (call == LIBC_SENDS)
            failure_count(a);
        return;
    }

    if (has_become_blank(l)) {
        draft_withdraw(n, l, &d->latest);
        life_replace(a);
        return;
    }
    if (!own_cluster_forget(a, call))
        return;

    d->failures = 0;
    if (l->is_gone)
        draft_settle(d);
    else if (n->facts > facts || l->has_released != had_released)
        change_see(a);
    if (l->term && l->role == FOLLOWER && !n->now->calls->has_received) /* No message gave it that term. */
        l->has_started_bare = false;
    writers_release(a, call);
    d->was_sent |= call == LIBC_SENDS;
    if (call == LIBC_SENDS)
        l->sent_facts = n->facts;
    if (d->writers.count || !l->is_announced || l->is_gone)
        return;
    if (l->term) {
        d->is_identified = d->is_identified || life_identify(a);
        draft_settle(d);
    }
    if (l->waiting && !draft_is_open(l))
        waiting_report(a);
    if (n->sampled)
        n->sampled(n->context, a);
}

/* Leaders come last, because a commit rests on the followers' logs, and an election on their votes. */
static void lives_sample(struct nodes *n, struct hit *h, enum libc_call call)
{
    const size_t first = n->now->calls->first_life, end = n->lives;
    bool *is_sampled = reader_allocate(h->reader, end - first);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = first; i < end; i++) {
            struct action a;
            const bool is_due = pass || n->life[i]->role == FOLLOWER;
            if (n->life[i]->is_gone || is_sampled[i - first] || !is_due)
                continue;
            is_sampled[i - first] = true;
            action_init(&a, n, h);
            a.life = n->life[i];
            life_sample(&a, call);
        }
    }
}

/* A library's tests set its fields, and step many nodes between two calls. The samples would accuse those nodes,
 * unless the file knows the test's cluster and its steps. */
static bool is_test_of_library(const struct nodes *n)
{
    return n->now->file->is_shipped && shares_process(n) && !n->now->cluster;
}

static bool may_queue(const struct nodes *n)
{
    for (size_t i = n->now->calls->first_life; i < n->lives; i++) {
        if (!n->life[i]->is_gone && !is_steady(n, n->life[i]))
            return false;
    }
    return !n->sampled && !n->now->calls->words.is_incomplete;
}

static void words_begin(struct call_samples *c, struct reader *r)
{
    c->words.count = 0;
    c->words.is_incomplete = false;
    r->words = &c->words;
}

static void stop_sample(struct nodes *n, struct hit *h, enum libc_call call)
{
    struct call_samples *c = n->now->calls;
    struct action a;
    for (size_t i = 0; !c->has_hit && i < c->libc.sites.count; i++)
        tracer_queue_allow(h->machine.tracer, c->libc.sites.site[i].address);
    c->has_hit = true;

    words_begin(c, h->reader);
    action_init(&a, n, h);
    global_find(&a);
    lives_sample(n, h, call);
    h->reader->words = NULL;
    tracer_queue_while(h->machine.tracer, may_queue(n) ? c->words.word : NULL, c->words.count);
}

enum session_next call_samples_hit(struct nodes *n, struct hit *h)
{
    struct call_samples *c = n->now->calls;
    if (c->has_exited || is_test_of_library(n))
        return SESSION_LEAVE;
    c->are_words_of_step = false;
    libc_calls_advance(&c->libc, h);
    enum libc_call call = libc_call_at(&c->libc, h);
    c->has_exited = call == LIBC_EXITS;
    if (c->has_exited &&
        libc_call_is_exit(&c->libc, h)) /* main() may have freed the node, so the sample stays a draft. */
        call = LIBC_STORES;
    if (tracer_hit_was_queued(h->machine.tracer))
        lives_sample(n, h, call);
    else
        stop_sample(n, h, call);
    c->has_received = c->has_received || libc_call_is_receive(&c->libc, h);
    return SESSION_GO_ON;
}

/* A sample has none of the place's variables, and its thread is in no call. */
static struct hit place_hit_make(struct call_samples *c, const struct hit *at, struct site *nowhere)
{
    struct hit h = *at;
    h.site = nowhere;
    libc_calls_advance(&c->libc, &h);
    c->libc.previous_event = 0;
    return h;
}

void call_samples_at_place(struct action *a, bool is_delivery)
{
    struct call_samples *c = a->nodes->now->calls;
    struct site nowhere = {0};
    if (c->has_exited)
        return;
    c->are_words_of_step = false;
    struct hit h = place_hit_make(c, a->hit, &nowhere);
    words_begin(c, h.reader);
    lives_sample(a->nodes, &h, LIBC_WAITS);
    h.reader->words = NULL;
    /* A delivery can wait. So it need not end the change that another thread is making. */
    if (!is_delivery && a->life && a->life->draft && a->life->term)
        draft_settle(a->life->draft);
}

bool call_samples_have_read(const struct nodes *n, uint64_t address)
{
    const struct read_words *words = &n->now->calls->words;
    for (const struct hook_word *w = words->word; w < words->word + words->count; w++) {
        if (address - w->address < sizeof w->value)
            return true;
    }
    return false;
}

/* Most steps change nothing, and a test of a few milliseconds may make 100,000 of them. */
void call_samples_at_step(struct nodes *n, const struct hit *at)
{
    struct call_samples *c = n->now->calls;
    struct site nowhere = {0};
    if (c->has_exited || !n->now->cluster)
        return;
    struct hit h = place_hit_make(c, at, &nowhere);
    if (tracer_hit_was_queued(h.machine.tracer)) {
        lives_sample(n, &h, LIBC_WAITS);
        return;
    }
    /* A replay under ptrace has no hooks that could have compared the words. */
    if (c->are_words_of_step && !h.reader->is_uncached && read_words_hold(h.reader, c->words.word, c->words.count))
        return;
    tracer_queue_allow(h.machine.tracer, at->site->address);
    stop_sample(n, &h, LIBC_WAITS);
    c->are_words_of_step = may_queue(n);
}

/* A process that is killed in the middle of a change has promised nothing. */
static void life_end(struct nodes *n, struct life *l)
{
    struct sample_draft *d = l->draft;
    const bool is_unfinished = d->settled.is_set && d->writers.count;
    const bool is_unsent = !d->was_sent && !n->now->calls->has_exited;
    const bool is_doubtful = is_unfinished && (d->settled.is_contradicted || is_unsent);
    /* A client may be the same program, with the same global. */
    const bool is_unused = d->settled.is_set && !d->is_identified && !l->term;
    if (is_doubtful || is_unused)
        draft_withdraw(n, l, &d->settled);
    if (d->failures > 1) {
        nodes_give_up_test(n, l, l->is_announced, d->failure.message);
        n->misfit = n->misfit.exit_code ? n->misfit : d->failure;
    }
    draft_destroy(d);
    l->draft = NULL;
}

void call_samples_end(struct nodes *n)
{
    for (size_t i = n->now->calls->first_life; i < n->lives; i++) {
        if (n->life[i]->draft)
            life_end(n, n->life[i]);
        if (is_test_of_library(n))
            n->life[i]->abandoned = 1;
    }
    if (n->now->calls->libc.functions && is_test_of_library(n) && !n->misfit.exit_code)
        error_set(&n->misfit, DRD_EXIT_CANNOT, "%s reads only one node in each process", n->now->file->name);
}
