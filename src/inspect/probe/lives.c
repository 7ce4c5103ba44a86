/* The lives of nodes: when one begins or is replaced, and to which one a hit belongs. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "probe/binding.h"
#include "probe/deliveries.h"
#include "probe/senders.h"
#include "util/alloc.h"
#include "util/map_index.h"
#include "util/text.h"

#define NESTING_MOST 4 /* structs between a node and a part of it that is a place's first variable */

static bool birth_fill(struct action *a, const struct statement *s, void *context)
{
    struct life *l = a->life;
    bool is_text;
    (void)context;
    if (s->word == WORD_id || s->word == WORD_group)
        return action_name(a, s->value[0], s->word == WORD_id ? l->id : l->group_name);
    if (s->word == WORD_name)
        return action_name(a, s->value[0], l->name);
    if (s->word == WORD_store)
        return action_token(a, s->value[0], &l->store, &is_text);
    for (size_t i = 0; i < s->values; i++) {
        struct value v;
        uint64_t address;
        if (!expr_eval(s->value[i], a->hit->reader, &a->scope, &v) || !value_identity(a->hit->reader, v, &address))
            return false;
        struct binding *b = a->nodes->now;
        if (address && a->hit->reader->read)
            map_put(&b->owners, address, l);
        if (s->word == WORD_owns && !b->owned_type && v.type && v.type->kind == TYPE_POINTER)
            b->owned_type = v.type->element;
        l->lock = s->word == WORD_lock ? address : l->lock;
    }
    return true;
}

static uint64_t address_key(const struct life *l)
{
    return map_pair_key(l->address, 0);
}

static uint64_t store_key(const struct life *l)
{
    return map_pair_key(l->store, map_pair_key(map_text_key(l->id), map_text_key(l->group_name)));
}

static void place_lower(struct map *places, uint64_t key, size_t place)
{
    map_put_index(places, key, MIN(place, map_get_index(places, key)));
}

/* Lets other lives find the life at hand by its present names. A mere look at a node is not in the list. */
static void life_index(struct action *a)
{
    struct map *places = &a->nodes->now->places;
    const size_t place = map_get_index(places, (uintptr_t)a->life);
    if (place == MAP_NO_INDEX)
        return;
    kin_add(&a->nodes->kin, a->life, place);
    place_lower(places, address_key(a->life), place);
    place_lower(places, store_key(a->life), place);
}

static bool names_read(struct action *a)
{
    const bool is_read = node_each(a, WORD_id, birth_fill, NULL) && node_each(a, WORD_group, birth_fill, NULL) &&
                         node_each(a, WORD_store, birth_fill, NULL) && node_each(a, WORD_name, birth_fill, NULL);
    life_index(a);
    return is_read;
}

static bool origin_find(struct action *a, const struct statement *s, void *context)
{
    struct life **origin = context;
    struct value v;
    uint64_t address;
    if (!expr_eval(s->value[0], a->hit->reader, &a->scope, &v) || !value_identity(a->hit->reader, v, &address))
        return false;
    *origin = *origin ? *origin : map_remove(&a->nodes->now->copies, address);
    return true;
}

/* Batches follow the order of births, and a test may crash a node before its first sample. So this comes as early as
 * the node has its fields. */
static bool batch_find(struct action *a)
{
    const struct statement *term = block_find(&a->file->node, WORD_term);
    struct life *origin = NULL;
    if (a->life->batch || !a->hit->reader->read || !block_find(&a->file->node, WORD_batches))
        return true;
    if (!names_read(a) || !node_each(a, WORD_owns, origin_find, &origin) || !node_each(a, WORD_owns, birth_fill, NULL))
        return false;
    if (term && !expr_number(term->value[0], a->hit->reader, &a->scope, &a->life->start_term))
        return false;
    batch_assign(a, origin);
    life_index(a);
    return true;
}

/* ---- clusters that are no longer checked ---- */

static bool is_covered(const struct life *l, const struct life *abandoned)
{
    const bool is_beside = l->process == abandoned->process && l->cluster == abandoned->cluster;
    return is_beside && test_scopes_nest(&l->test, &abandoned->test) &&
           (!*abandoned->group_name || text_is(l->group_name, abandoned->group_name));
}

static bool is_abandoned(const struct binding *b, const struct life *l)
{
    for (size_t i = 0; i < b->abandonments; i++) {
        if (is_covered(l, &b->abandoned[i]))
            return true;
    }
    return false;
}

void action_abandon(struct action *a, size_t from_fact, const char *reason)
{
    struct nodes *n = a->nodes;
    struct binding *b = n->now;
    struct life *scope = ARRAY_ADD(b->abandoned, b->abandonments);
    *scope = (struct life){a->hit->process, .test = a->life ? a->life->test : *tests_scope(b->tests, a->hit)};
    scope->cluster = a->life ? a->life->cluster : b->cluster;
    if (a->life)
        text_copy(a->life->group_name, scope->group_name, sizeof scope->group_name);
    for (size_t i = 0; i < n->lives; i++) {
        struct life *l = n->life[i];
        if (!is_covered(l, scope))
            continue;
        l->is_gone = true;
        l->abandoned = l->abandoned ? l->abandoned : from_fact + 1;
    }
    nodes_give_up_test(n, scope, from_fact != 0, reason);
}

/* ---- births ---- */

static bool is_same_node(const struct life *l, const struct life *earlier)
{
    const bool has_same_store = l->store && l->store == earlier->store && text_is(l->group_name, earlier->group_name);
    return text_is(l->id, earlier->id) && (has_same_store || !life_is_elsewhere(l, earlier));
}

static bool has_leader_waiting(const struct nodes *n, const struct life *l)
{
    const struct life *previous = NULL, *leader = NULL;
    const struct life_span kin = kin_span(&n->kin, l);
    for (size_t i = kin.first; i < kin.end && n->life[i] != l; i++) {
        const struct life *other = n->life[i];
        if (other->process != l->process || !lives_are_related(other, l))
            continue;
        if (text_is(other->id, l->id))
            previous = other;
        else if (other->had_leader_value && !other->is_stopped && !other->is_gone)
            leader = other;
    }
    return previous && leader && previous->is_stopped && previous->term == leader->term;
}

/* An earlier life of the same node in this process has ended, even if its goroutines still run. So has a life at the
 * same address. */
static void earlier_lives_end(struct nodes *n, const struct life *new)
{
    struct map *places = &n->now->places;
    size_t first = kin_span(&n->kin, new).first;
    if (!n->now->nodes_move)
        first = MIN(first, map_get_index(places, address_key(new)));
    if (new->store)
        first = MIN(first, map_get_index(places, store_key(new)));

    for (size_t i = first; i < n->lives; i++) {
        struct life *l = n->life[i];
        if (l == new || l->process != new->process || l->is_gone)
            continue;
        if (is_same_node(new, l))
            l->replaced = n->facts + 1;
        l->is_gone = l->replaced || (l->address == new->address && !n->now->nodes_move);
    }
    const size_t place = map_get_index(places, (uintptr_t)new);
    assert(place != MAP_NO_INDEX);
    map_put_index(places, address_key(new), place);
    map_put_index(places, store_key(new), place);
}

bool life_identify(struct action *a)
{
    struct nodes *n = a->nodes;
    if (!names_read(a) || !batch_find(a) || !node_each(a, WORD_owns, birth_fill, NULL) ||
        !node_each(a, WORD_lock, birth_fill, NULL))
        return false;
    if (a->hit->reader->read)
        earlier_lives_end(n, a->life);
    a->life->has_leader_waiting = has_leader_waiting(n, a->life);
    a->life->is_gone |= is_abandoned(n->now, a->life);
    return true;
}

bool life_begin(struct action *a, uint64_t address, struct type *type, bool is_set_up)
{
    struct binding *b = a->nodes->now;
    if (a->hit->reader->read) {
        a->life = *ARRAY_ADD(a->nodes->life, a->nodes->lives) = xcalloc(1, sizeof *a->life);
        a->life->test = *tests_scope(b->tests, a->hit);
        a->life->cluster = b->cluster;
        map_put(&b->owners, address, a->life);
        map_put_index(&b->places, (uintptr_t)a->life, a->nodes->lives - 1);
        senders_see(a, a->life);
    }
    a->life->process = a->hit->process;
    a->life->address = address;
    a->life->type = type ? type : b->native_type;
    a->life->creator = is_set_up ? 0 : a->hit->task;
    a->life->is_constructed = a->hit->is_after;
    a->life->made = a->nodes->facts + 1;
    a->life->maker = a->hit->task;
    life_index(a);
    if (b->calls) { /* The node may not have its id yet. */
        a->life->is_gone = is_abandoned(b, a->life);
        return true;
    }
    if (!node_each(a, WORD_lock, birth_fill, NULL))
        return false;
    return is_set_up ? life_identify(a) : !a->life->is_constructed || batch_find(a);
}

void life_fini(struct life *l)
{
    free(l->members);
    free(l->log.entry);
    free(l->loaded);
    free(l->raw_log.data);
    free(l->peer);
}

/* ---- whose hit it is ---- */

struct life *life_owning(const struct binding *b, uint64_t address)
{
    struct life *l = map_get(&b->owners, address);
    return l && !l->is_gone ? l : NULL;
}

static bool end_note(struct action *a, const struct statement *s, void *has_ended)
{
    (void)a;
    (void)s;
    *(bool *)has_ended = true;
    return true;
}

bool life_return(struct action *a, uint64_t address)
{
    struct life *old = map_get(&a->nodes->now->owners, address);
    bool has_ended = false;
    if (a->life || !old || !old->may_return || old->address != address)
        return true;
    a->life = old;
    const bool is_read = node_each(a, WORD_gone, end_note, &has_ended);
    a->life = NULL;
    return is_read && (has_ended || life_begin(a, address, NULL, true));
}

/* Compilation units describe one type separately, so the names are compared. */
static bool part_find(struct type *whole, const struct type *part, uint64_t *offset, int depth)
{
    for (size_t i = 0; whole->kind == TYPE_STRUCT && depth < NESTING_MOST && i < whole->fields; i++) {
        struct type *inner = type_ready(whole->field[i].type);
        *offset = 0;
        if (text_is(inner->name, part->name) || part_find(inner, part, offset, depth + 1)) {
            *offset += whole->field[i].offset;
            return true;
        }
    }
    return false;
}

/* Finds the node that a variable is, or of which it may be a part. */
static bool node_around(const struct nodes *n, struct type *type, uint64_t address, struct value *node)
{
    uint64_t offset;
    *node = value_at(type, address);
    if (binding_is_node_type(n->now, type))
        return true;
    for (size_t i = n->lives; type->kind == TYPE_STRUCT && i-- > 0 && n->life[i]->type;) {
        const bool is_tried = i + 1 < n->lives && n->life[i]->type == n->life[i + 1]->type;
        if (!is_tried && !n->life[i]->is_gone && part_find(n->life[i]->type, type, &offset, 0)) {
            *node = value_at(n->life[i]->type, address - offset);
            return true;
        }
    }
    return false;
}

static bool has_gone_back(struct action *a, enum probe_word word, uint64_t before)
{
    const struct statement *s = block_find(&a->file->node, word);
    uint64_t now;
    return s && expr_number(s->value[0], a->hit->reader, &a->scope, &now) && now < before;
}

/* Rust moves a node whenever it is returned or its collection grows. So its id and store identify it, not its address.
 * If the file does not report births, a node that has moved and lost some of its state has restarted. */
static bool moving_life_find(struct action *a, struct value node, bool is_part)
{
    struct nodes *n = a->nodes;
    struct life seen = {a->hit->process, node.address, .type = node.type, .test = *tests_scope(n->now->tests, a->hit)};
    struct life *found = NULL;
    a->life = &seen;
    const bool is_readable = names_read(a);
    const struct life_span kin = kin_span(&n->kin, &seen);
    for (size_t i = kin.end; is_readable && !found && i-- > kin.first;) {
        struct life *l = n->life[i];
        if (l->process == seen.process && l->store == seen.store && text_is(l->id, seen.id) &&
            lives_are_related(l, &seen))
            found = l;
    }
    const bool has_moved = found && found->address != node.address;
    const bool is_restarted =
        has_moved && !n->now->has_births &&
        (has_gone_back(a, WORD_term, found->term) || has_gone_back(a, WORD_commit, found->commit));
    a->failed = NULL;
    a->life = found && !found->is_gone && !is_restarted ? found : NULL;
    a->replaced = found && found->replaced ? found : NULL;
    if (!a->life)
        return n->now->has_births || is_part || life_begin(a, node.address, node.type, true);
    if (!has_moved)
        return true;

    found->address = node.address;
    map_put(&n->now->owners, node.address, found);
    return node_each(a, WORD_owns, birth_fill, NULL);
}

bool life_find(struct action *a, const struct bound_place *p)
{
    struct binding *b = a->nodes->now;
    struct reader *r = a->hit->reader;
    const struct site *site = a->hit->site;
    const char *name = site->first_own < site->variables ? site->variable[site->first_own].name : "";
    struct value v, node;
    uint64_t address;
    const struct statement *first = p->block->statement;
    if (!r->read || (first && first->word == WORD_born)) /* The variable may lie where a part of a dead node lay. */
        return true;
    /* A variable may have the type of a node's part and lie elsewhere. The node would then seem to have moved. */
    const bool names_its_node = first && first->word == WORD_of && !first->condition;
    if (names_its_node && b->nodes_move && b->has_births)
        return true;
    const bool is_known = hit_find(a->hit, r, b->file->node_type ? name : b->file->node_name, &v) &&
                          (p->kind == PLACE_UNLOCK ? value_copy(r, v, 0, &address, 8) : value_identity(r, v, &address));
    const struct life *known = is_known ? map_get(&b->owners, address) : NULL;
    if (b->senders && block_delivers(p->block) && !(known && known->address == address)) {
        a->life = caller_find(a, known ? address : 0);
        return true;
    }
    if (!is_known) /* An inlined copy may have lost the variable, and the other copies would give half of the facts. */
        return !p->is_inlined || block_find(p->block, WORD_of);
    if (p->kind == PLACE_NEW)
        return life_begin(a, address, NULL, false);

    struct type *type = v.type->kind == TYPE_POINTER ? type_defined(v.type->element) : v.type;
    if (b->nodes_move && node_around(a->nodes, type, address, &node))
        return moving_life_find(a, node, node.type != type);

    const struct open_request *request = block_find(p->block, WORD_done) ? map_get(&b->requests, address) : NULL;
    struct life *owner = map_get(&b->owners, address);
    senders_see(a, owner);
    a->replaced = owner && owner->replaced ? owner : NULL;
    a->life = request ? request->life : life_owning(b, address);
    if (block_find(p->block, WORD_deleted)) /* A node may be shut down long before it is deleted. */
        a->life = owner;
    if (p->kind == PLACE_CODE && b->node_type && !life_return(a, address))
        return false;
    if (a->life && p->kind == PLACE_UNLOCK && a->life->lock != address) /* the lock of something that it owns */
        a->life = NULL;
    if (a->life && !b->has_births && !test_scopes_nest(&a->life->test, tests_scope(b->tests, a->hit)) && !b->node_type)
        a->life = NULL; /* The next test has got the same memory. */
    if (a->life || b->has_births || p->kind == PLACE_UNLOCK || (b->is_named_type && !binding_is_node_type(b, type)))
        return true;
    return life_begin(a, address, type, true);
}
