/* Follows the nodes of a Rust program through their moves and borrows, and samples them when their state is whole. A
 * helper that a borrower calls may return in the middle of an update, so only the outermost borrow counts. */
#include "probe/borrows.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

#define GUARD_FRAME UINT64_MAX /* A guard outlasts the function that first writes through it. */
#define GUARDS_MOST 8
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

/* With a `reason`, any change ends the checks of the cluster. */
static bool node_sample(struct action *a, struct followed *f, const char *reason)
{
    const size_t facts = a->nodes->facts;
    const bool is_first = !f->is_sampled;
    a->life = f->life;
    if (a->life->is_gone || (is_first && f->frame && f->purpose != PURPOSE_WORK))
        return true;
    f->is_sampled = true;
    if (!action_sample(a))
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

/* Others may now act on what this thread has done to its nodes. */
static bool borrowed_sample(struct action *a, const struct followed *except)
{
    const struct borrows *b = a->nodes->now->borrows;
    for (size_t i = 0; i < b->count; i++) {
        struct followed *f = b->node[i];
        const bool is_held = is_borrower(f, a->hit) || holds_guard(f, a->hit->thread);
        if (f != except && is_held && !f->life->is_gone && is_in_place(a, f) && !node_sample(a, f, NULL))
            return false;
    }
    return true;
}

/* Most sends and unlocks of a program have nothing to do with a node. A replay that counts visits needs them all. */
static bool idle_site_mute(struct borrows *b, const struct hit *h)
{
    for (size_t i = 0; i < b->count; i++) {
        if (!b->node[i]->life->is_gone && (b->node[i]->frame || b->node[i]->guards))
            return false;
    }
    for (size_t i = 0; i < b->mutes; i++) {
        if (b->muted[i] == h->site->address) /* Only hooks can be muted. */
            return true;
    }
    if (!h->visit.pc) {
        *ARRAY_ADD(b->muted, b->mutes) = h->site->address;
        tracer_mute(h->machine.tracer, h->site->address, true);
    }
    return true;
}

static void sites_unmute(struct borrows *b, const struct hit *h)
{
    for (size_t i = 0; i < b->mutes; i++)
        tracer_mute(h->machine.tracer, b->muted[i], false);
    free(b->muted);
    b->muted = NULL;
    b->mutes = 0;
}

/* ---- borrows ---- */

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
    const bool is_unchanged = was_free && f->is_sampled && f->bytes == bytes_hash(a->hit->reader, f->life);
    sites_unmute(b, a->hit);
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
    for (size_t i = 0; i < b->count; i++) {
        struct followed *f = b->node[i];
        if (is_borrower(f, a->hit) && f->frame <= a->hit->machine.base && !borrow_end(a, f, f == located))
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
    while (i < f->guards && f->guard[i].address != address)
        i++;

    if (s->use == USE_LOCK) {
        const bool is_read = f->is_sampled || !is_in_place(a, f) || node_sample(a, f, NULL);
        sites_unmute(a->nodes->now->borrows, a->hit);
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

bool borrows_hit(struct action *a, const struct bound_place *p)
{
    struct borrows *b = a->nodes->now->borrows;
    const struct borrow_site *s = &b->site[a->hit->site - p->sites.site];
    const bool is_of_guard = s->use == USE_LOCK || s->use == USE_UNLOCK;
    struct value node;
    if (!a->hit->reader->read)
        return action_sample(a);
    if ((s->use == USE_PASS || s->use == USE_UNLOCK) && idle_site_mute(b, a->hit))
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

void borrows_destroy(struct borrows *b)
{
    if (!b)
        return;
    for (size_t i = 0; i < b->count; i++)
        free(b->node[i]);
    free(b->node);
    free(b->site);
    free(b->muted);
    map_fini(&b->holders);
    map_fini(&b->makers);
    free(b);
}
