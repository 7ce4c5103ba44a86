/* Finds the functions of a Rust program that can change a node, and the node in their arguments and results. */
#include <stdlib.h>
#include <string.h>

#include "probe/borrows.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/rust_functions.h"
#include "values/rust_value.h"

#define HOLDERS_MOST 7      /* types around a node, as in Result<Arc<Mutex<Node>>> */
#define REGISTERS_RESULT 16 /* bytes; a larger result is in memory, and rax has its address */

/* ---- types ---- */

static bool node_value_find(void *node, struct reader *r, const char *name, struct value *out)
{
    (void)r, (void)name;
    *out = *(struct value *)node;
    return true;
}

/* Other modules may have a type of the same name. It would lack the term's field. */
static bool is_node(const struct borrows *b, struct type *t)
{
    const struct binding *binding = b->nodes->now;
    const struct statement *term = block_find(&binding->file->node, WORD_term);
    if (!binding_is_node_type(binding, t))
        return false;
    if (!term || block_find(&binding->file->node, WORD_let))
        return true;

    struct reader *r = xcalloc(1, sizeof *r);
    struct value node = value_at(t, 0), v;
    r->types = &b->program->types;
    const bool has_term = expr_eval(term->value[0], r, &(struct expr_scope){node_value_find, .context = &node}, &v);
    reader_reset(r);
    free(r);
    return has_term;
}

static bool is_entered(const struct type *t, enum reach reach)
{
    if (t->kind == TYPE_POINTER)
        return text_starts(t->name, "alloc::boxed::Box<") || (reach >= REACH_SHARED && *t->name != '*');
    if (rust_is_lock(t))
        return reach == REACH_LOCKED;
    const bool may_be_stale = text_starts(t->name, "MaybeUninit<") || text_starts(t->name, "{async");
    return !may_be_stale && (t->kind == TYPE_STRUCT || t->kind == TYPE_VARIANT);
}

enum holding { HOLDS_UNKNOWN, HOLDS_NOTHING, HOLDS_NODE, IS_NODE };

static enum holding holding_of(struct borrows *b, struct type *t, enum reach reach, int depth)
{
    const uint64_t key = map_pair_key((uintptr_t)t, (uint64_t)depth << 8 | reach);
    enum holding holding = (enum holding)(uintptr_t)map_get(&b->holders, key);
    if (holding)
        return holding;

    t = type_ready(t);
    holding = is_node(b, t) ? IS_NODE : HOLDS_NOTHING;
    const size_t parts = depth == HOLDERS_MOST || !is_entered(t, reach) ? 0 : t->kind == TYPE_POINTER ? 1 : t->fields;
    for (size_t i = 0; i < parts && holding == HOLDS_NOTHING; i++) {
        if (holding_of(b, t->kind == TYPE_POINTER ? t->element : t->field[i].type, reach, depth + 1) != HOLDS_NOTHING)
            holding = HOLDS_NODE;
    }
    map_put(&b->holders, key, (void *)(uintptr_t)holding);
    return holding;
}

static bool holds_node(struct borrows *b, struct type *t, enum reach reach)
{
    return holding_of(b, t, reach, 0) != HOLDS_NOTHING;
}

static bool node_open(struct borrows *b, struct reader *r, struct value v, enum reach reach, int depth,
                      struct value *node)
{
    const enum holding holding = holding_of(b, v.type, reach, depth);
    *node = v;
    if (holding != HOLDS_NODE)
        return holding == IS_NODE && !v.bytes;
    if (v.type->kind != TYPE_STRUCT)
        return value_deref(r, v, &v) && node_open(b, r, v, reach, depth + 1, node);
    for (const struct type_field *f = v.type->field; f < v.type->field + v.type->fields; f++) {
        if (node_open(b, r, value_part(v, f->type, f->offset), reach, depth + 1, node))
            return true;
    }
    return false;
}

/* What a `&mut` refers to; otherwise the type itself. */
static struct type *borrowed(struct type *t)
{
    t = type_ready(t);
    return t->kind == TYPE_POINTER && text_starts(t->name, "&mut ") ? type_ready(t->element) : t;
}

/* The state of an async function, from the Pin that its body gets; NULL for other types. */
static struct type *future_of(struct type *t)
{
    const struct type_field *pointer = text_starts(t->name, "Pin<") ? rust_only_field(type_ready(t)) : NULL;
    struct type *state = pointer ? borrowed(pointer->type) : &type_opaque;
    return state->kind == TYPE_VARIANT && state->fields && text_starts(state->name, "{async") ? state : NULL;
}

/* The first variant of a future has what it captured. Its other variables may be copies from before a move. */
static const struct type_field *captured_find(struct borrows *b, struct type *future, enum reach reach)
{
    struct type *unresumed = type_ready(future->field->type);
    for (const struct type_field *f = unresumed->field; f < unresumed->field + unresumed->fields; f++) {
        if (holds_node(b, borrowed(f->type), reach))
            return f;
    }
    return NULL;
}

/* What a guard with write access guards; NULL for other types. */
static struct type *guarded(struct type *guard)
{
    static const char *const names[] = {
        "MutexGuard<", "RwLockWriteGuard<", "OwnedMutexGuard<", "OwnedRwLockWriteGuard<", "RefMut<", NULL};
    return text_starts_any(guard->name, names) ? guard : NULL;
}

static bool guards_node(struct borrows *b, struct type *guard)
{
    for (size_t i = 0; i < guard->fields; i++) {
        const struct type *pointer = value_unwrapped(value_at(guard->field[i].type, 0)).type;
        struct type *target = type_ready(pointer->kind == TYPE_POINTER ? pointer->element : NULL);
        if (holds_node(b, rust_lock_content(target) ?: target, REACH_OWNED))
            return true;
    }
    return false;
}

/* ---- sites ---- */

static enum node_purpose purpose_of(const char *name)
{
    static const char *const restarts[] = {"restart", "crash", "reboot", NULL};
    static const char *const roles[] = {"become_", "to_leader", "make_leader", "transition_to", "force_", "set_", NULL};
    static const char *const set_ups[] = {"restore", "recover", "load", "init", "read_persist", "with_", "reset", NULL};
    if (text_mentions_any(name, restarts) && !strstr(name, "time"))
        return PURPOSE_RESTART;
    if (text_starts_any(name, roles) && !strstr(name, "candidate"))
        return PURPOSE_SET_ROLE;
    return text_starts_any(name, set_ups) ? PURPOSE_SET_UP : PURPOSE_WORK;
}

static enum node_use parameter_use(struct borrows *b, struct type *t)
{
    struct type *future = future_of(t);
    if (future && captured_find(b, future, REACH_OWNED))
        return USE_POLL;
    if (future)
        return b->is_shared && captured_find(b, future, REACH_SHARED) ? USE_LOOK : USE_NONE;
    if (holds_node(b, borrowed(t), REACH_OWNED))
        return borrowed(t) == t ? USE_TAKE : USE_BORROW;
    return b->is_shared && holds_node(b, t, REACH_SHARED) ? USE_LOOK : USE_NONE;
}

static struct borrow_site own_function_read(struct borrows *b, const struct rust_function *f)
{
    struct rust_parameter parameter[RUST_PARAMETERS];
    struct borrow_site s = {.purpose = purpose_of(f->name)};
    Dwarf_Die die = f->die;
    const size_t parameters = rust_parameters(b->program, f, parameter);
    for (size_t i = 0; i < parameters && !s.use; i++) {
        s.use = parameter_use(b, parameter[i].type);
        s.holder = parameter[i].address;
    }

    struct type *result = type_ready(type_of_dwarf(&b->program->types, &die));
    const bool is_readable = result->size == sizeof(uint64_t) || result->size > REGISTERS_RESULT;
    const bool is_value = *result->name != '&' && !guarded(result);
    if (is_readable && is_value && holds_node(b, result, REACH_LOCKED))
        s.result = result;
    if (s.result && !s.use)
        s.use = USE_MAKE;
    return s;
}

/* Of a library's functions only those of guards matter, and the one that drops a node. */
static struct borrow_site library_function_read(struct borrows *b, const struct rust_function *f)
{
    struct rust_parameter self[RUST_PARAMETERS];
    const bool is_drop = text_starts(f->name, "drop_in_place<") || text_starts(f->name, "drop_glue<");
    if ((!is_drop && !text_starts(f->name, "deref_mut<")) || !rust_parameters(b->program, f, self))
        return (struct borrow_site){0};

    struct type *pointer = type_ready(self->type);
    struct type *target = type_ready(pointer->kind == TYPE_POINTER ? pointer->element : NULL);
    if (guarded(target) && (b->is_shared || guards_node(b, target)))
        return (struct borrow_site){is_drop ? USE_UNLOCK : USE_LOCK, .holder = self->address};
    return (struct borrow_site){is_drop && is_node(b, target) ? USE_DROP : USE_NONE, .holder = self->address};
}

struct binder {
    struct borrows *borrows;
    struct sites *sites;
};

static void site_keep(struct binder *in, const struct rust_function *f, struct borrow_site s, bool is_at_return)
{
    const size_t before = in->sites->count;
    resolve_dwarf_die(in->borrows->program, f->object, f->die, in->sites);
    if (in->sites->count == before)
        return;

    struct site *site = &in->sites->site[before];
    site->can_return &= is_at_return;
    for (struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        if (v->where == BY_DWARF && v->die.addr == s.holder) {
            free(v->name);
            v->name = xstrdup(BORROW_HOLDER);
        }
    }
    *ARRAY_ADD(in->borrows->site, in->borrows->sites) = s;
}

static void function_see(void *binder, const struct rust_function *f)
{
    struct binder *in = binder;
    struct binding *binding = in->borrows->nodes->now;
    const struct borrow_site s = (f->is_own ? own_function_read : library_function_read)(in->borrows, f);
    if (!s.use)
        return;
    site_keep(in, f, s, false);
    if (s.use != USE_LOCK && s.use != USE_UNLOCK)
        site_keep(in, f, s, true);

    struct rust_parameter self[RUST_PARAMETERS];
    if (binding->native_type || !rust_parameters(in->borrows->program, f, self))
        return;
    struct type *t = type_ready(self->type);
    t = t->kind == TYPE_POINTER ? type_ready(t->element) : t;
    binding->native_type = is_node(in->borrows, t) ? t : NULL;
}

void borrows_bind(struct nodes *n, struct program *program, struct bound_place *p)
{
    static const char *const passes[] = {"send",         "try_send",      "unbounded_send", "blocking_send",
                                         "send_to",      "send_timeout",  "recv",           "try_recv",
                                         "recv_timeout", "blocking_recv", "recv_from",      "wait",
                                         "wait_timeout", "sleep",         "block_on",       "notify_one",
                                         "notify_all",   "park",          "park_timeout",   NULL};
    /* The inner parts of channels and locks are called through the outer ones. */
    static const char *const inner[] = {
        "mpmc", "::sys::", "flavors", "::chan::", "parking_lot_core", "::runtime::park::", NULL};
    struct binding *binding = n->now;
    struct borrows *b = binding->borrows = xcalloc(1, sizeof *b);
    b->nodes = n;
    b->program = program;
    b->is_shared = block_find(&binding->file->node, WORD_owns) != NULL;
    rust_functions_each(program, function_see, &(struct binder){b, &p->sites});
    if (!binding->native_type) {
        sites_fini(&p->sites);
        return;
    }

    p->kind = PLACE_CHANGE;
    binding->is_named_type = binding->nodes_move = true;
    symbols_resolve_rust(program, passes, inner, &p->sites);
    while (b->sites < p->sites.count)
        *ARRAY_ADD(b->site, b->sites) = (struct borrow_site){.use = USE_PASS};
}

/* ---- values ---- */

/* A future that has returned still lists what it captured, but only a reference is still valid then. */
static bool captured_open(struct borrows *b, struct reader *r, struct value pin, enum reach reach, struct value *out)
{
    const struct type_field *captured = captured_find(b, future_of(pin.type), reach);
    struct value state;
    if (!captured || !value_settle(r, value_unwrapped(pin), &state))
        return false;
    const bool is_alive = text_starts(state.type->name, "Suspend") || text_is(state.type->name, "Unresumed");
    *out = value_part(state, captured->type, captured->offset);
    for (const struct type_field *f = state.type->field; f < state.type->field + state.type->fields; f++) {
        if (f->type == captured->type && f->offset != captured->offset && text_is(f->name, captured->name))
            *out = value_part(state, f->type, f->offset); /* An async function moves its arguments into variables. */
    }
    return is_alive || *captured->type->name == '&';
}

/* The lock, or its content, that field `i` of a site's guard points to. */
static bool guard_target(struct hit *h, struct value guard, size_t i, struct value *out)
{
    const struct type_field *f = &guard.type->field[i];
    const struct value pointer = value_unwrapped(value_part(guard, f->type, f->offset));
    return pointer.type->kind == TYPE_POINTER && value_deref(h->reader, pointer, out);
}

static bool pointee_read(struct hit *h, struct value *out)
{
    return hit_find(h, h->reader, BORROW_HOLDER, out) && value_deref(h->reader, *out, out);
}

static bool guard_open(struct borrows *b, struct hit *h, struct value *node)
{
    struct value guard, target;
    for (size_t i = 0; pointee_read(h, &guard) && i < guard.type->fields; i++) {
        if (!guard_target(h, guard, i, &target))
            continue;
        struct type *content = rust_lock_content(target.type);
        if (holds_node(b, content ?: target.type, REACH_OWNED))
            return node_open(b, h->reader, target, content ? REACH_LOCKED : REACH_OWNED, 0, node);
    }
    return false;
}

bool borrow_holder_open(struct borrows *b, const struct borrow_site *s, struct hit *h, struct value *node)
{
    const enum reach reach = s->use == USE_LOOK ? REACH_SHARED : REACH_OWNED;
    struct value v;
    if (s->use == USE_LOCK || s->use == USE_UNLOCK)
        return guard_open(b, h, node);
    if (s->use == USE_DROP)
        return pointee_read(h, node);
    if (!hit_find(h, h->reader, BORROW_HOLDER, &v) || (future_of(v.type) && !captured_open(b, h->reader, v, reach, &v)))
        return false;
    if (h->is_after && s->use == USE_LOOK && *v.type->name != '&') /* The function may have dropped the last Arc. */
        return false;
    if (borrowed(v.type) != v.type && !value_deref(h->reader, v, &v))
        return false;
    return node_open(b, h->reader, v, reach, 0, node);
}

bool borrow_result_open(struct borrows *b, const struct borrow_site *s, struct hit *h, struct value *node)
{
    const uint64_t rax = h->machine.stop->registers.value[RAX];
    if (!s->result)
        return false;
    const bool is_in_memory = s->result->size > REGISTERS_RESULT;
    const struct value result = is_in_memory ? value_at(s->result, rax) : value_number(h->reader, s->result, rax);
    return node_open(b, h->reader, result, REACH_LOCKED, 0, node);
}

struct life *borrow_lock_owner(struct borrows *b, struct hit *h)
{
    struct value guard, target;
    for (size_t i = 0; pointee_read(h, &guard) && i < guard.type->fields; i++) {
        struct life *l = guard_target(h, guard, i, &target) ? life_owning(b->nodes->now, target.address) : NULL;
        if (l)
            return l;
    }
    return NULL;
}
