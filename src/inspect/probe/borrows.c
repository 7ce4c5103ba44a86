/* Follows the nodes of a Rust program through their moves and borrows, and samples them when their state is whole. A
 * helper that a borrower calls may return in the middle of an update, so only the outermost borrow counts. */
#include "probe/borrows.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "probe/statements.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define GUARD_FRAME UINT64_MAX /* A guard outlasts the function that first writes through it. */
#define USUAL_MOST 8
#define UNKNOWN_GUARD 0
#define GUARDS_MOST 8
#define WORDS_MOST 256 /* that are watched of a node: its fields and the end of its log */
#define NODE_BYTES_MOST 16384

/* One life of a node. */
struct followed {
    struct life *life;
    uint64_t heap;  /* the first thing that it owns outside itself, which its clones share; else 0 */
    uint64_t bytes; /* a hash of the struct when its last borrow ended. A move keeps it. */
    bool is_sampled, is_dropped;

    uint64_t frame; /* of the outermost borrower; 0: there is none */
    uint32_t thread;
    enum node_purpose purpose;

    struct open_guard {
        uint64_t address;
        uint32_t thread;
    } guard[GUARDS_MOST]; /* of the locks that it owns */
    size_t guards;

    /* For borrows whose beginning is skipped: borrow_idle.h. */
    struct hook_word word[WORDS_MOST]; /* that its latest sample has read */
    size_t words;
    struct usual_borrow {
        uint64_t frame;
        uint32_t thread;
        struct site *site;
    } usual[USUAL_MOST]; /* the latest different places of its outermost borrowers */
    size_t usuals;       /* so far */
    bool is_in_lock;     /* It was borrowed through a guard since it last moved. */
    bool owns_lock;      /* It was changed through the guard of a lock that it owns. */
    bool is_in_unseen;   /* The borrow at hand is such a borrow. */
};

/* What a hit shows of a node. */
struct sighting {
    struct life life;
    uint64_t heap, bytes;
    uint64_t term, commit;
};

/* ---- which node it is ---- */

static uint64_t bytes_hash(struct reader *r, const struct life *l)
{
    const size_t size = l->type->size < NODE_BYTES_MOST ? l->type->size : NODE_BYTES_MOST;
    uint8_t *bytes = reader_allocate(r, size);
    return reader_read(r, l->address, bytes, size) ? map_key(bytes, size) : 0;
}

static bool sighting_fill(struct action *a, const struct statement *s, void *sighting)
{
    struct sighting *seen = sighting;
    struct reader *r = a->hit->reader;
    uint64_t address;
    bool is_text;
    if (s->word == WORD_id || s->word == WORD_group)
        return action_name(a, s->value[0], s->word == WORD_id ? seen->life.id : seen->life.group_name);
    if (s->word != WORD_owns)
        return expr_number(s->value[0], r, &a->scope, s->word == WORD_term ? &seen->term : &seen->commit);
    if (!action_token(a, s->value[0], &address, &is_text))
        return false;
    if (!seen->heap && address - seen->life.address >= seen->life.type->size)
        seen->heap = address;
    return true;
}

static bool sighting_read(const struct action *of, struct value node, struct sighting *seen)
{
    static const enum probe_word words[] = {WORD_id, WORD_group, WORD_owns, WORD_term, WORD_commit};
    struct action a;
    action_init(&a, of->nodes, of->hit);
    *seen = (struct sighting){.life = {a.hit->process, node.address, .type = node.type}};
    a.life = &seen->life;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (!node_each(&a, words[i], sighting_fill, seen))
            return false;
    }
    seen->life.test = *tests_scope(a.nodes->now->tests, a.hit);
    seen->bytes = bytes_hash(a.hit->reader, &seen->life);
    return true;
}

static bool is_borrower(const struct followed *f, const struct hit *h)
{
    return f->frame && f->thread == h->thread;
}

static bool has_gone_back(const struct followed *f, const struct sighting *seen)
{
    return seen->term < f->life->term || seen->commit < f->life->commit;
}

/* A test may leave a crashed node running beside its successor. It is known by its place, or by what it owns. */
static struct followed *followed_find(const struct borrows *b, const struct sighting *seen, const struct hit *h)
{
    struct followed *latest = NULL;
    for (size_t i = b->count; i-- > 0;) {
        struct followed *f = b->node[i];
        if (f->is_dropped || f->heap != seen->heap || !text_is(f->life->id, seen->life.id) ||
            !lives_are_related(f->life, &seen->life))
            continue;
        if (f->life->address == seen->life.address)
            return f;
        if (!latest && (seen->heap || f->bytes == seen->bytes || is_borrower(f, h)))
            return f;
        latest = latest ? latest : f;
    }
    return latest;
}

static struct followed *followed_of(const struct borrows *b, const struct life *l)
{
    for (size_t i = b->count; l && i-- > 0;) {
        if (b->node[i]->life == l)
            return b->node[i];
    }
    return NULL;
}

static struct followed *followed_begin(struct action *a, const struct sighting *seen)
{
    struct borrows *b = a->nodes->now->borrows;
    if (!life_begin(a, seen->life.address, seen->life.type, true))
        return NULL;
    struct followed *f = *ARRAY_ADD(b->node, b->count) = xmalloc(sizeof *f);
    *f = (struct followed){a->life, seen->heap, .bytes = seen->bytes};
    return f;
}

static void followed_move(struct action *a, struct followed *f, const struct sighting *seen)
{
    const bool has_moved = f->life->address != seen->life.address;
    a->life = f->life;
    a->life->address = seen->life.address;
    a->life->type = seen->life.type;
    if (has_moved && !a->life->is_gone) {
        a->nodes->now->borrows->moves++;
        f->words = 0;
        f->is_in_lock = false;
        map_put(&a->nodes->now->owners, a->life->address, a->life);
        life_identify(a);
    }
}

/* Returns NULL if the hit is of no node, or of one that its constructor is still loading. */
static struct followed *node_locate(struct action *a, struct value node, enum node_use use)
{
    struct borrows *b = a->nodes->now->borrows;
    struct sighting seen;
    if (!sighting_read(a, node, &seen))
        return NULL;

    struct followed *f = followed_find(b, &seen, a->hit);
    const bool has_moved = !f || f->life->address != node.address;
    const bool is_same = f && (seen.heap || !has_moved || f->bytes == seen.bytes);
    if (!is_same && map_get(&b->makers, a->hit->thread))
        return NULL;
    const bool is_other = f && has_moved && !is_borrower(f, a->hit) && has_gone_back(f, &seen);
    if (is_other && use == USE_POLL) /* The future has moved the node elsewhere, and this is what it left behind. */
        return NULL;
    if (!f || is_other || (use == USE_MAKE && !is_same))
        return use == USE_DROP ? NULL : followed_begin(a, &seen);
    followed_move(a, f, &seen);
    return f;
}

/* The node may have moved since it was last seen. */
static bool is_in_place(const struct action *a, const struct followed *f)
{
    struct sighting seen;
    return sighting_read(a, value_at(f->life->type, f->life->address), &seen) && seen.heap == f->heap &&
           text_is(seen.life.id, f->life->id) && (seen.term || !f->life->term);
}

/* Every change has its own sample, and another node may be anywhere by now. */
bool borrows_allow_sample(const struct action *a)
{
    return !a->nodes->now->borrows;
}

/* ---- samples ---- */

static bool sample_with_words(struct action *a, struct followed *f)
{
    struct read_words *all = &a->nodes->now->borrows->sampled;
    all->count = 0;
    all->is_incomplete = false;
    a->hit->reader->words = all;
    const bool is_read = action_sample(a);
    a->hit->reader->words = NULL;

    f->words = MIN(all->count, WORDS_MOST);
    const size_t first = f->words / 2, last = f->words - first;
    memcpy(f->word, all->word, first * sizeof *f->word);
    memcpy(f->word + first, all->word + all->count - last, last * sizeof *f->word);
    return is_read;
}

/* With a `reason`, any change ends the checks of the cluster. */
static bool node_sample(struct action *a, struct followed *f, const char *reason)
{
    const size_t facts = a->nodes->facts;
    const bool is_first = !f->is_sampled;
    a->life = f->life;
    if (a->life->is_gone || (is_first && f->frame && f->purpose != PURPOSE_WORK))
        return true;
    f->is_sampled = true;
    if (!sample_with_words(a, f))
        return false;
    if (reason && !is_first && !a->life->is_gone && a->nodes->facts > facts)
        action_abandon(a, facts, reason);
    return true;
}

static bool holds_guard(const struct followed *f, uint32_t thread)
{
    for (size_t i = 0; i < f->guards; i++) {
        if (f->guard[i].thread == thread)
            return true;
    }
    return false;
}

/* Each node has two turns, and NULL stands for the one that it skips. Followers come first, because a commit rests on
 * their logs, and an election on their votes. */
static struct followed *node_in_order(const struct borrows *b, size_t turn)
{
    struct followed *f = b->node[turn % b->count];
    return (f->life->role == FOLLOWER) == (turn < b->count) ? f : NULL;
}

/* Others may now act on what this thread has done to its nodes. */
static bool borrowed_sample(struct action *a, const struct followed *except)
{
    const struct borrows *b = a->nodes->now->borrows;
    for (size_t i = 0; i < 2 * b->count; i++) {
        struct followed *f = node_in_order(b, i);
        const bool is_held = f && (is_borrower(f, a->hit) || holds_guard(f, a->hit->thread));
        if (is_held && f != except && !f->life->is_gone && is_in_place(a, f) && !node_sample(a, f, NULL))
            return false;
    }
    return true;
}

/* ---- borrows ---- */

static void usual_add(struct followed *f, const struct hit *h, uint64_t frame)
{
    if (frame == GUARD_FRAME) {
        f->is_in_lock = true;
        return;
    }
    for (size_t i = 0; i < MIN(f->usuals, USUAL_MOST); i++) {
        if (f->usual[i].frame == frame && f->usual[i].thread == h->thread)
            return;
    }
    f->usual[f->usuals++ % USUAL_MOST] = (struct usual_borrow){frame, h->thread, h->site};
}

static bool borrow_begin(struct action *a, const struct borrow_site *s, struct followed *f)
{
    struct borrows *b = a->nodes->now->borrows;
    const uint64_t frame = s->use == USE_LOCK ? GUARD_FRAME : a->hit->machine.base;
    const bool is_inner = is_borrower(f, a->hit) && (frame < f->frame || s->use == USE_LOCK);
    if (is_inner || holds_guard(f, a->hit->thread))
        return true;
    if (!borrowed_sample(a, f))
        return false;

    /* A panic, or a wait with a guard, ends a borrow unseen. */
    const bool was_free = !f->frame && !b->is_shared;
    const bool is_unchanged = was_free && f->words && f->bytes == bytes_hash(a->hit->reader, f->life);
    usual_add(f, a->hit, frame);
    f->is_in_unseen = false;
    f->frame = frame;
    f->thread = a->hit->thread;
    f->purpose = s->purpose;
    return is_unchanged || node_sample(a, f, was_free ? "a node was changed outside its functions" : NULL);
}

static bool borrow_end(struct action *a, struct followed *f, bool is_located)
{
    const bool sets_role = f->purpose == PURPOSE_SET_ROLE && f->life->test.run;
    const bool restarts = f->purpose == PURPOSE_RESTART && f->is_sampled;
    struct sighting seen;
    is_located = is_located || (f->is_in_unseen && is_in_place(a, f));
    f->is_in_unseen = false;
    const bool is_read =
        !is_located || restarts || node_sample(a, f, sets_role ? "the test sets a node's state" : NULL);
    f->frame = 0;
    if (is_located)
        f->bytes = bytes_hash(a->hit->reader, f->life);
    if (is_located && restarts && sighting_read(a, value_at(f->life->type, f->life->address), &seen)) {
        f->is_dropped = true;
        followed_begin(a, &seen);
    }
    return is_read;
}

/* A function that took the node leaves nothing at its old place. */
static bool function_returns(struct action *a, const struct borrow_site *s)
{
    struct borrows *b = a->nodes->now->borrows;
    struct value node;
    const bool is_open =
        s->use == USE_TAKE ? borrow_result_open(b, s, a->hit, &node) : borrow_holder_open(b, s, a->hit, &node);
    const struct followed *located = is_open ? node_locate(a, node, s->use) : NULL;
    for (size_t i = 0; i < 2 * b->count; i++) {
        struct followed *f = node_in_order(b, i);
        if (f && is_borrower(f, a->hit) && f->frame <= a->hit->machine.base && !borrow_end(a, f, f == located))
            return false;
    }
    return true;
}

/* A function that returns another constructor's node only moves it. */
static void constructor_hit(struct action *a, const struct borrow_site *s)
{
    struct borrows *b = a->nodes->now->borrows;
    struct value node;
    if (!a->hit->is_after) {
        map_put(&b->makers, a->hit->thread, b);
        return;
    }
    const bool is_innermost = map_remove(&b->makers, a->hit->thread) != NULL;
    if (borrow_result_open(b, s, a->hit, &node))
        node_locate(a, node, is_innermost ? USE_MAKE : USE_TAKE);
}

/* The node's `drop` may call its methods, so it ends at the return. Clones of a handle share their state. */
static void drop_hit(struct action *a, const struct borrow_site *s)
{
    struct borrows *b = a->nodes->now->borrows;
    struct value node;
    if (!borrow_holder_open(b, s, a->hit, &node))
        return;
    if (!a->hit->is_after)
        node_locate(a, node, USE_DROP);
    for (size_t i = 0; a->hit->is_after && i < b->count; i++) {
        struct followed *f = b->node[i];
        if (f->is_dropped || f->heap || f->life->address != node.address)
            continue;
        a->life = f->life;
        if (!a->life->is_gone)
            action_stop(a);
        f->is_dropped = a->life->is_gone = true;
    }
}

/* ---- locks inside a node ---- */

static bool own_lock_hit(struct action *a, const struct borrow_site *s, struct followed *f)
{
    struct value guard;
    uint64_t address;
    if (!hit_find(a->hit, a->hit->reader, BORROW_HOLDER, &guard) || !value_identity(a->hit->reader, guard, &address))
        return true;
    size_t i = 0;
    while (i < f->guards && f->guard[i].address != address && f->guard[i].address != UNKNOWN_GUARD)
        i++;

    if (s->use == USE_LOCK) {
        const bool is_read = f->is_sampled || !is_in_place(a, f) || node_sample(a, f, NULL);
        f->owns_lock = true;
        f->guards += i == f->guards && i < GUARDS_MOST;
        if (i < f->guards)
            f->guard[i] = (struct open_guard){address, a->hit->thread};
        return is_read;
    }
    if (i == f->guards) /* Nothing was written. */
        return true;
    f->guard[i] = f->guard[--f->guards];
    if (holds_guard(f, a->hit->thread))
        return true;
    if (is_in_place(a, f))
        return node_sample(a, f, NULL);
    a->life = f->life;
    if (f->is_sampled)
        action_abandon(a, a->nodes->facts, "a node changed after it had moved to an unknown place");
    return true;
}

/* Atomics change without a guard. */
static bool look_hit(struct action *a, struct followed *f)
{
    const bool is_whole = !f->frame && !f->guards;
    return !is_whole || (f->is_sampled && !a->hit->is_after) || node_sample(a, f, NULL);
}

/* ---- skipped hits ---- */

static bool is_alive(const struct followed *f)
{
    return !f->is_dropped && !f->life->is_gone;
}

/* A node cannot change between its borrows. So memory that has changed is no longer the node's: it has moved, or the
 * last sample came from a clone of its handle. Returns whether there was such memory. */
static bool words_prune(struct borrows *b, struct followed *f, struct reader *r)
{
    const size_t before = f->words;
    if (f->frame || f->guards)
        return false;

    f->words = 0;
    for (size_t i = 0; i < before; i++) {
        if (read_words_hold(r, &f->word[i], 1))
            f->word[f->words++] = f->word[i];
    }
    b->moves += f->words < before;
    return f->words < before;
}

bool borrows_words(struct borrows *b, struct reader *r, struct read_words *all)
{
    all->count = 0;
    for (size_t i = 0; i < b->count; i++) {
        struct followed *f = b->node[i];
        if (!is_alive(f))
            continue;
        if (words_prune(b, f, r) || all->count + f->words > HOOK_WORDS)
            return false;
        memcpy(all->word + all->count, f->word, f->words * sizeof *f->word);
        all->count += f->words;
    }
    return true;
}

static void unseen_begin(struct followed *f, uint64_t frame, uint32_t thread)
{
    f->frame = frame;
    f->thread = thread;
    f->purpose = PURPOSE_WORK;
    f->is_in_unseen = true;
}

/* It is not known which node the guard is for. Another node only gets a sample too many. */
void borrows_assume_guard(struct action *a, uint32_t thread)
{
    const struct borrows *b = a->nodes->now->borrows;
    for (size_t i = 0; i < b->count; i++) {
        struct followed *f = b->node[i];
        if (is_alive(f) && f->owns_lock && !f->guards)
            f->guard[f->guards++] = (struct open_guard){UNKNOWN_GUARD, thread};
        if (is_alive(f) && f->is_in_lock && (!f->frame || f->frame == GUARD_FRAME))
            unseen_begin(f, GUARD_FRAME, thread);
    }
}

static int by_frame(const void *left, const void *right)
{
    const struct usual_borrow *a = left, *b = right;
    return NUMBER_ORDER(b->frame, a->frame);
}

/* A skipped function has its frame where it had it before. The outermost one that is still there has the borrow. */
static void unseen_find(struct action *a, const struct bound_place *p, struct followed *f)
{
    const size_t count = MIN(f->usuals, USUAL_MOST);
    struct usual_borrow usual[USUAL_MOST];
    qsort(memcpy(usual, f->usual, sizeof usual), count, sizeof *usual, by_frame);
    for (const struct usual_borrow *u = usual; u < usual + count && !f->frame; u++) {
        if (session_await_return(a->hit, u->thread, u->site, (void *)(uintptr_t)p, u->frame))
            unseen_begin(f, u->frame, u->thread);
    }
}

void borrows_resume(struct action *a, const struct bound_place *p)
{
    struct borrows *b = a->nodes->now->borrows;
    for (size_t i = 0; i < b->count; i++) {
        if (!is_alive(b->node[i]) || !b->node[i]->is_sampled)
            continue;
        unseen_find(a, p, b->node[i]);
        words_prune(b, b->node[i], a->hit->reader);
    }
}

/* ---- hits ---- */

static bool has_borrowed(const struct borrows *b)
{
    for (size_t i = 0; i < b->count; i++) {
        if (!b->node[i]->life->is_gone && (b->node[i]->frame || b->node[i]->guards))
            return true;
    }
    return false;
}

static bool site_hit(struct action *a, const struct bound_place *p)
{
    struct borrows *b = a->nodes->now->borrows;
    const struct borrow_site *s = &b->site[a->hit->site - p->sites.site];
    const bool is_of_guard = s->use == USE_LOCK || s->use == USE_UNLOCK;
    struct value node;
    if ((s->use == USE_PASS || s->use == USE_UNLOCK) && !has_borrowed(b))
        return true;
    if (s->use == USE_PASS)
        return borrowed_sample(a, NULL);
    if (s->use == USE_MAKE || s->use == USE_DROP) {
        (s->use == USE_MAKE ? constructor_hit : drop_hit)(a, s);
        return true;
    }
    if (a->hit->is_after && s->use != USE_LOOK)
        return function_returns(a, s);

    if (!borrow_holder_open(b, s, a->hit, &node)) {
        const bool may_be_owned = is_of_guard && !map_get(&b->makers, a->hit->thread);
        struct followed *owner = may_be_owned ? followed_of(b, borrow_lock_owner(b, a->hit)) : NULL;
        return !owner || own_lock_hit(a, s, owner);
    }
    struct followed *f = node_locate(a, node, s->use);
    if (!f)
        return true;
    if (s->use == USE_UNLOCK)
        return f->frame != GUARD_FRAME || borrow_end(a, f, true);
    return s->use == USE_LOOK ? look_hit(a, f) : borrow_begin(a, s, f);
}

bool borrows_hit(struct action *a, const struct bound_place *p)
{
    if (!a->hit->reader->read)
        return action_sample(a);
    const bool is_read = site_hit(a, p);
    borrow_idle_see(a, p);
    return is_read;
}

void borrows_destroy(struct borrows *b)
{
    if (!b)
        return;
    for (size_t i = 0; i < b->count; i++)
        free(b->node[i]);
    free(b->node);
    free(b->site);
    borrow_idle_fini(&b->idle);
    map_fini(&b->holders);
    map_fini(&b->makers);
    free(b);
}
