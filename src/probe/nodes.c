/* Applies a probe file to a process: finds its places, and decides at each hit which node it belongs to. */
#include "probe/nodes.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

enum place_kind { PLACE_CODE, PLACE_UNLOCK, PLACE_NEW, PLACE_REUSE, PLACE_TEST, PLACE_WATCH };

struct bound_place {
    enum place_kind kind;
    const struct probe_block *block;
    struct sites sites;
    const char *caller; /* of a method that is called through an interface: it is known only at the hit */
    struct life *life;  /* PLACE_WATCH: whose field it is */
    struct value field;
};

struct binding {
    const struct probe_file *file;
    const char *package;
    struct type *node_type;
    enum probe_mode mode;
    bool has_births;
    struct bound_place *place;
    struct bound_place tests, reuse;
    struct bound_place watch[2]; /* for the node's own field, and for that of a `watch` statement */
    struct map owners;           /* an address to its life */
    struct map lets;             /* task and name to struct kept_value */
    struct map requests;         /* an address to its struct open_request */
    struct map test_names;       /* by task */
    char latest_test[RAFT_NODE_NAME];
    bool is_leaving;
};

static uint64_t let_key(uint64_t task, const char *name)
{
    return map_key(name, strlen(name)) + task;
}

static bool name_find(void *context, struct reader *r, const char *name, struct value *out)
{
    struct action *a = context;
    for (size_t i = a->locals; i-- > 0;) {
        if (text_is(a->local[i].name, name)) {
            *out = a->local[i].value;
            return true;
        }
    }
    const bool is_node = a->life && a->node_type && text_is(a->file->node_name, name);
    if (is_node) {
        *out = value_number(r, a->node_type, a->life->address);
        return true;
    }
    if (a->life && a->life->type && text_is(a->file->node_name, name)) {
        *out = value_at(a->life->type, a->life->address);
        return true;
    }
    if (hit_find(a->hit, r, name, out))
        return true;
    const struct kept_value *k = map_get(&a->nodes->now->lets, let_key(a->hit->task, name));
    if (k)
        *out = (struct value){k->type, .bytes = k->bytes};
    return r->problem == PROBLEM_NAME && k;
}

static bool identity(struct action *a, const struct expr *x, uint64_t *address)
{
    struct value v;
    return expr_eval(x, a->hit->reader, &a->scope, &v) && value_identity(a->hit->reader, v, address);
}

/* ---- births ---- */

static bool birth_fill(struct action *a, const struct statement *s, void *context)
{
    struct life *l = a->life;
    (void)context;
    if (s->word == WORD_id || s->word == WORD_group)
        return action_name(a, s->value[0], s->word == WORD_id ? l->id : l->group_name);
    for (size_t i = 0; i < s->values; i++) {
        uint64_t address;
        if (!identity(a, s->value[i], &address))
            return false;
        if (address && a->hit->reader->read)
            map_put(&a->nodes->now->owners, address, l);
        l->lock = s->word == WORD_lock ? address : l->lock;
    }
    return true;
}

static void watch_set(struct action *a, struct bound_place *w, struct value field)
{
    const struct nodes *n = a->nodes;
    if (!a->hit->reader->read || !n->is_watched || !n->is_watched(n->context, a->life))
        return;
    *w = (struct bound_place){PLACE_WATCH, .life = a->life, .field = field};
    session_watch(a->hit->session, field, w);
}

static bool own_field_watch(struct action *a)
{
    static const enum probe_word fields[DECISIONS] = {WORD_vote, WORD_role, WORD_commit, WORD_log, WORDS, WORDS};
    const struct statement *s = block_find(&a->file->node, fields[a->nodes->watched]);
    struct value field;
    if (!s || a->mode != PROBE_DECISIONS || !expr_eval(expr_subject(s->value[0]), a->hit->reader, &a->scope, &field))
        return true;
    if (s->word != WORD_log)
        watch_set(a, &a->nodes->now->watch[0], field);
    else if (field.type && field.type->kind == TYPE_SEQUENCE)
        watch_set(a, &a->nodes->now->watch[0], value_part(field, &type_uint, field.type->length_at));
    return true;
}

/* An earlier life of the same node in this process has ended, even if its goroutines still run. */
static bool life_identify(struct action *a)
{
    struct nodes *n = a->nodes;
    if (!node_each(a, WORD_id, birth_fill, NULL) || !node_each(a, WORD_group, birth_fill, NULL) ||
        !node_each(a, WORD_owns, birth_fill, NULL))
        return false;
    for (size_t i = 0; a->hit->reader->read && i < n->lives; i++) {
        struct life *l = n->life[i];
        const bool is_same = text_is(l->id, a->life->id) && text_is(l->group_name, a->life->group_name);
        l->is_replaced |= l != a->life && l->process == a->life->process && is_same && !l->is_gone;
        l->is_gone |= l != a->life && l->process == a->life->process && (is_same || l->address == a->life->address);
    }
    return own_field_watch(a);
}

static bool life_begin(struct action *a, uint64_t address, bool is_set_up)
{
    struct binding *b = a->nodes->now;
    if (a->hit->reader->read) {
        const char *test = map_get(&b->test_names, a->hit->task);
        a->life = *ARRAY_ADD(a->nodes->life, a->nodes->lives) = xcalloc(1, sizeof *a->life);
        text_copy(test ? test : b->latest_test, a->life->group_name, sizeof a->life->group_name);
        map_put(&b->owners, address, a->life);
    }
    a->life->process = a->hit->process;
    a->life->address = address;
    a->life->creator = is_set_up ? 0 : a->hit->task;
    a->life->is_constructed = a->hit->is_after;
    return node_each(a, WORD_lock, birth_fill, NULL) && (!is_set_up || life_identify(a));
}

/* Nodes that different top-level tests of Go make are in different clusters. */
static void test_begin(struct binding *b, struct hit *h)
{
    struct value t, name;
    const char *text;
    size_t length;
    if (!hit_find(h, h->reader, "t", &t) || !value_field(h->reader, t, "name", &name) ||
        !value_bytes(h->reader, name, &text, &length))
        return;
    char *top = xstrndup(text, strcspn(text, "/"));
    free(map_remove(&b->test_names, h->task));
    map_put(&b->test_names, h->task, top);
    text_copy(top, b->latest_test, sizeof b->latest_test);
}

/* ---- statements ---- */

static bool decision_report(struct action *a, enum decision kind, uint64_t value)
{
    struct nodes *n = a->nodes;
    if (kind == n->watched && n->decided && a->hit->reader->read && n->is_watched(n->context, a->life))
        n->now->is_leaving |= !n->decided(n->context, a->life, kind, value, a->hit);
    return true;
}

static struct life *owner_of(const struct action *a, uint64_t address)
{
    struct life *l = map_get(&a->nodes->now->owners, address);
    return l && !l->is_gone ? l : NULL;
}

static bool execute(struct action *a, const struct statement *s, void *context)
{
    struct reader *r = a->hit->reader;
    struct map *lets = &a->nodes->now->lets;
    struct value v;
    uint64_t number = 0;
    switch (s->word) {
    case WORD_born: return identity(a, s->value[0], &number) && life_begin(a, number, true);
    case WORD_of:
        if (!identity(a, s->value[0], &number) && (!r->read || r->problem != PROBLEM_NAME))
            return false;
        a->life = r->read ? owner_of(a, number) : a->life;
        return true;
    case WORD_let:
        if (!expr_eval(s->value[0], r, &a->scope, &v))
            return false;
        if (!map_get(lets, let_key(a->hit->task, s->name)))
            map_put(lets, let_key(a->hit->task, s->name), xcalloc(1, sizeof(struct kept_value)));
        kept_value_set(map_get(lets, let_key(a->hit->task, s->name)), r, v);
        return true;
    case WORD_read:
    case WORD_write:
    case WORD_done: return action_request(a, s, &a->nodes->now->requests);
    case WORD_sample: return action_sample(a);
    case WORD_gone: a->life->is_gone = true; return true;
    case WORD_decides:
        return (!s->values || expr_number(s->value[0], r, &a->scope, &number)) &&
               decision_report(a, s->decision, number);
    case WORD_watch:
        if (!expr_eval(s->value[0], r, &a->scope, &v))
            return false;
        if (s->decision == a->nodes->watched)
            watch_set(a, &a->nodes->now->watch[1], v);
        return true;
    default: return action_report(a, s, context);
    }
}

static bool is_active(const struct nodes *n, enum probe_mode mode, const struct statement *s)
{
    if (s->word == WORD_decides || s->word == WORD_watch)
        return mode == PROBE_DECISIONS && s->decision == n->watched;
    if (s->word == WORD_born || s->word == WORD_gone)
        return true;
    if (s->word == WORD_let)
        return mode != PROBE_APPLIES;
    const bool is_of_client = s->word == WORD_read || s->word == WORD_write || s->word == WORD_done;
    return mode == PROBE_ALL || (mode == PROBE_APPLIES && (s->word == WORD_apply || is_of_client));
}

/* The place's first variable is the node, something that it owns, or an open request. */
static bool owner_find(struct action *a, const struct bound_place *p)
{
    struct binding *b = a->nodes->now;
    const struct site *site = a->hit->site;
    const char *name = site->variables ? site->variable[0].name : "";
    struct value v;
    uint64_t address;
    if (!a->hit->reader->read)
        return true;
    if (!hit_find(a->hit, a->hit->reader, b->file->node_type ? name : b->file->node_name, &v))
        return true;
    if (p->kind == PLACE_UNLOCK ? !value_copy(a->hit->reader, v, 0, &address, 8)
                                : !value_identity(a->hit->reader, v, &address))
        return true;
    if (p->kind == PLACE_NEW)
        return life_begin(a, address, false);
    const struct open_request *request = block_find(p->block, WORD_done) ? map_get(&b->requests, address) : NULL;
    a->life = request ? request->life : owner_of(a, address);
    if (a->life && p->kind == PLACE_UNLOCK && a->life->lock != address) /* the lock of something that it owns */
        a->life = NULL;
    if (a->life || b->has_births || p->kind == PLACE_UNLOCK)
        return true;
    if (!life_begin(a, address, true))
        return false;
    a->life->type = v.type->kind == TYPE_POINTER ? v.type->element : v.type;
    return true;
}

/* After the constructor, the creator may still load the node's state. A node with a term is past that. */
static bool is_being_set_up(struct action *a)
{
    const struct statement *s = block_find(&a->file->node, WORD_term);
    uint64_t term = 0;
    if (a->life->creator != a->hit->task)
        return false;
    if (!a->life->is_constructed || !s)
        return a->life->lock != 0;
    return !expr_number(s->value[0], a->hit->reader, &a->scope, &term) || (int64_t)term <= 0;
}

static bool place_execute(struct action *a, const struct bound_place *p)
{
    const bool is_dry = !a->hit->reader->read;
    if (!owner_find(a, p))
        return false;
    if (p->kind == PLACE_NEW)
        return !is_dry || life_begin(a, 0, true);
    if (a->life && a->life->creator) {
        if (is_being_set_up(a))
            return true;
        a->life->creator = 0;
        if (!life_identify(a))
            return false;
    }
    if (p->kind == PLACE_UNLOCK && a->life && (is_dry || a->mode != PROBE_DECISIONS) && !action_sample(a))
        return false;
    for (size_t i = 0; i < p->block->statements; i++) {
        const struct statement *s = &p->block->statement[i];
        const bool needs_node = s->word != WORD_born && s->word != WORD_of && s->word != WORD_let;
        const bool is_helping = s->word == WORD_of || (s->word == WORD_sample && a->mode == PROBE_APPLIES);
        const bool may_run =
            (is_helping || is_active(a->nodes, a->mode, s)) && (!needs_node || (a->life && !a->life->is_gone));
        if ((may_run || is_dry) && !statement_each(a, s, execute, NULL))
            return false;
    }
    return true;
}

static struct action action_of(struct nodes *n, struct hit *h)
{
    return (struct action){n, n->now->file, n->now->node_type, n->now->mode, h, .scope = {name_find, NULL}};
}

static bool action_failed(const struct action *a, unsigned line, const char *what, struct drd_error *e)
{
    char problem[300];
    problem_text(a->hit->reader, problem, sizeof problem);
    return error_set(e, DRD_EXIT_CANNOT, "%s:%u %s: %s", a->file->name, a->line ? a->line : line, what, problem);
}

/* A vote and a role are decisions of the current term. */
static void watch_hit(struct action *a, const struct bound_place *w)
{
    const enum decision kind = a->nodes->watched;
    uint64_t value;
    bool is_signed;
    a->life = w->life;
    if (w->life->is_gone || !value_integer(a->hit->reader, w->field, &value, &is_signed))
        return;
    const bool is_own_commit = kind == DECISION_COMMIT && w == a->nodes->now->watch;
    if (is_own_commit &&
        !expr_number(block_find(&a->file->node, WORD_commit)->value[0], a->hit->reader, &a->scope, &value))
        return;
    if (kind > DECISION_LEAD)
        decision_report(a, kind, value);
    else if (action_sample(a) && (kind == DECISION_VOTE ? *a->life->vote != 0 : a->life->had_leader_value))
        decision_report(a, kind, a->life->term);
}

/* A node that goes on receiving after another one took its id was not restarted: the file lacks a `group`. */
static bool has_twin(const struct nodes *n, const struct bound_place *p, struct hit *h)
{
    struct value v;
    uint64_t address;
    if (!block_find(p->block, WORD_receive) || !h->site->variables ||
        !hit_find(h, h->reader, h->site->variable[0].name, &v) || !value_identity(h->reader, v, &address))
        return false;
    const struct life *l = map_get(&n->now->owners, address);
    return l && l->is_replaced;
}

static bool is_called_from(const struct binding *b, struct hit *h, const char *caller)
{
    const struct pclntab *table = &h->program->go->table;
    struct pclntab_function f;
    uint64_t address = h->machine.stop->registers.value[RIP];
    if (!h->is_after && !reader_word(h->reader, h->machine.base - 8, &address))
        return false;
    return pclntab_find(table, address, &f) && go_name_matches(pclntab_name(table, &f), caller, b->package);
}

static enum session_next hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct nodes *n = context;
    const struct bound_place *p = cookie;
    struct action a = action_of(n, h);
    a.scope.context = &a;
    if (p->caller && !is_called_from(n->now, h, p->caller))
        return SESSION_GO_ON;
    if (p->kind == PLACE_TEST) {
        test_begin(n->now, h);
    } else if (p->kind == PLACE_REUSE) { /* A node that is being made may lie where a dead one lay. */
        struct life *dead = map_remove(&n->now->owners, h->machine.stop->registers.value[RAX]);
        if (dead)
            dead->is_gone = true;
    } else if (p->kind == PLACE_WATCH) {
        watch_hit(&a, p);
    } else if (has_twin(n, p, h)) {
        error_set(e, DRD_EXIT_CANNOT, "two nodes have the same id at the same time, and %s does not name their groups",
                  n->now->file->name);
        return SESSION_FAIL;
    } else if (!place_execute(&a, p)) {
        action_failed(&a, p->block->line, "could not be read", e);
        return SESSION_FAIL;
    }
    return n->now->is_leaving ? SESSION_LEAVE : SESSION_GO_ON;
}

/* ---- binding a file to a program ---- */

static bool place_bind(struct binding *b, struct program *program, struct bound_place *p, struct drd_error *e)
{
    const struct probe_block *block = p->block;
    for (size_t i = 0; i < block->forms && !p->sites.count; i++) {
        if (program->go && !strcmp(block->form[i], "unlock")) {
            p->kind = PLACE_UNLOCK;
            resolve_go_unlocks(program, b->package, block->caller, &p->sites);
        } else if (program->go && b->node_type && !strcmp(block->form[i], "new")) {
            p->kind = PLACE_NEW;
            resolve_go_allocations(program, NULL, b->node_type->element, b->file->node_name, &p->sites);
        } else {
            p->caller = program->go && !strncmp(block->form[i], "*.", 2) ? block->caller : NULL;
            resolve_place(program, block->form[i], b->package, p->caller ? NULL : block->caller, &p->sites);
        }
    }
    b->has_births |= p->kind == PLACE_NEW || block_find(block, WORD_born);
    return p->sites.count || block->is_optional ||
           error_set(e, DRD_EXIT_CANNOT, "%s:%u does not fit: the program has no %.150s", b->file->name, block->line,
                     block->form[0]);
}

static void life_fini(struct life *l)
{
    free(l->members);
    free(l->log);
    free(l->raw_log.data);
    free(l->peer);
}

/* A dry run of every statement. The first round only learns the types of `let`. */
static bool places_check(struct nodes *n, struct program *program, struct drd_error *e)
{
    struct binding *b = n->now;
    struct reader *r = xcalloc(1, sizeof *r);
    bool fits = true;
    r->types = &program->types;
    for (size_t k = 0; fits && k < 2 * b->file->places; k++) {
        const struct bound_place *p = &b->place[k % b->file->places];
        for (size_t i = 0; fits && i < p->sites.count; i++) {
            struct life life = {0};
            struct hit h = {.reader = r, .program = program, .site = &p->sites.site[i], .is_after = p->block->is_after};
            struct action a = action_of(n, &h);
            a.scope.context = &a;
            a.life = &life;
            const bool is_right = place_execute(&a, p) && (b->has_births || life_begin(&a, 0, true));
            fits = is_right || k < b->file->places || action_failed(&a, p->block->line, "does not fit", e);
            life_fini(&life);
            reader_reset(r);
        }
    }
    free(r);
    return fits;
}

static bool file_choose(struct nodes *n, const struct program *program)
{
    struct binding *b = n->now;
    for (size_t i = 0; i < n->files; i++) {
        const struct probe_file *f = n->file[i];
        for (size_t k = 0; program->types.go.program && k < f->packages && !b->package; k++)
            b->package = program_has_package(program->go, f->package[k]) ? f->package[k] : NULL;
        if (b->package || !f->packages)
            return (b->file = f) != NULL;
    }
    return false;
}

static bool is_place_active(const struct nodes *n, const struct bound_place *p)
{
    const bool is_needed = p->kind != PLACE_CODE;
    for (size_t i = 0; !is_needed && i < p->block->statements; i++) {
        const struct statement *s = &p->block->statement[i];
        if (s->word != WORD_of && is_active(n, n->now->mode, s))
            return true;
    }
    return is_needed || (!n->now->has_births && p == n->now->place);
}

static bool begin(void *context, struct session *s, struct program *program, const struct store_process *process,
                  struct drd_error *e)
{
    struct nodes *n = context;
    struct binding *b = n->now = xcalloc(1, sizeof *b);
    b->mode = n->mode[process - n->run->process];
    if (!file_choose(n, program))
        return true;
    if (b->package && b->file->node_type) {
        b->node_type = type_of_go_name(&program->types, b->file->node_type, b->package);
        if (!b->node_type || b->node_type->kind != TYPE_POINTER || !b->node_type->element)
            return error_set(e, DRD_EXIT_CANNOT, "%s:%u does not fit: the program has no pointer type %.80s",
                             b->file->name, b->file->node.line, b->file->node_type);
    }
    b->place = xcalloc(b->file->places, sizeof *b->place);
    for (size_t i = 0; i < b->file->places; i++) {
        b->place[i].block = &b->file->place[i];
        if (!place_bind(b, program, &b->place[i], b->package || i ? e : NULL))
            return !b->package && !i; /* A file without a package is for the programs that have its first place. */
    }
    if (!places_check(n, program, e))
        return false;

    b->reuse.kind = PLACE_REUSE;
    if (b->node_type)
        resolve_go_allocations(program, b->package, b->node_type->element, "", &b->reuse.sites);
    for (size_t i = 0; i < b->reuse.sites.count; i++)
        session_add(s, &b->reuse.sites.site[i], false, &b->reuse);
    for (struct bound_place *p = b->place; p < b->place + b->file->places; p++) {
        for (size_t i = 0; is_place_active(n, p) && i < p->sites.count; i++)
            session_add(s, &p->sites.site[i], p->block->is_after && p->sites.site[i].can_return, p);
    }
    b->tests.kind = PLACE_TEST;
    if (b->package && !block_find(&b->file->node, WORD_group))
        resolve_place(program, "tRunner(t *T, f pointer)", "testing", NULL, &b->tests.sites);
    if (b->tests.sites.count)
        session_add(s, b->tests.sites.site, false, &b->tests);
    n->applied = b->file;
    return true;
}

static void end(void *context)
{
    struct nodes *n = context;
    struct binding *b = n->now;
    for (size_t i = 0; b->place && i < b->file->places; i++)
        sites_fini(&b->place[i].sites);
    for (size_t i = 0; i < b->lets.capacity; i++) {
        struct kept_value *k = b->lets.slot[i].value;
        free(k ? k->bytes : NULL);
        free(k);
    }
    for (size_t i = 0; i < b->test_names.capacity; i++)
        free(b->test_names.slot[i].value);
    for (size_t i = 0; i < b->requests.capacity; i++)
        free(b->requests.slot[i].value);
    map_fini(&b->requests);
    sites_fini(&b->tests.sites);
    sites_fini(&b->reuse.sites);
    map_fini(&b->owners);
    map_fini(&b->lets);
    map_fini(&b->test_names);
    free(b->place);
    free(b);
    n->now = NULL;
}

/* A test may leave a crashed node running, cut off from the others. Its successor does not know the terms in which
 * it then stood for election, and has not lost them. */
static void last_campaigns_drop(struct nodes *n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n->facts; i++) {
        const struct life *l = n->fact[i].life;
        if (!l->is_replaced || !l->campaign || i < l->campaign)
            n->fact[kept++] = n->fact[i];
    }
    n->facts = kept;
}

bool nodes_read(struct nodes *n, const bool *wanted, struct drd_error *e)
{
    const bool is_read = session_run(n->run, wanted, &(struct session_client){n, begin, hit, end}, e);
    last_campaigns_drop(n);
    return is_read;
}

void nodes_fini(struct nodes *n)
{
    for (size_t i = 0; i < n->lives; i++) {
        life_fini(n->life[i]);
        free(n->life[i]);
    }
    free(n->life);
    free(n->fact);
    free(n->encoded.data);
}
