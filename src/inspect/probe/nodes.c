/* Applies a probe file to the processes of a run: sets its breakpoints, and executes the statements at each hit. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "probe/borrows.h"
#include "probe/call_samples.h"
#include "probe/deliveries.h"
#include "probe/released.h"
#include "probe/resident.h"
#include "probe/senders.h"
#include "probe/sends.h"
#include "probe/statements.h"
#include "probe/strays.h"
#include "probe/table.h"
#include "probe/test_writes.h"
#include "sources/facts.h"
#include "store/own_probes.h"
#include "tracer/queue.h"
#include "util/alloc.h"
#include "util/text.h"

#define NOTES_MOST 2000 /* bytes */

__attribute__((format(printf, 2, 0))) static void note_add(struct buffer *notes, const char *format, va_list arguments)
{
    char line[800];
    vsnprintf(line, sizeof line - 1, format, arguments);

    const size_t length = strlen(line) + 1;
    line[length - 1] = '\n';
    const bool is_known = notes->length && memmem(notes->data, notes->length, line, length);
    if (!is_known && notes->length < NOTES_MOST)
        buffer_add(notes, line, length);
}

void nodes_note(struct nodes *n, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    note_add(&n->notes, format, arguments);
    va_end(arguments);
}

void nodes_give_up(struct nodes *n, const char *format, ...)
{
    const bool adapters_watch = n->now && n->now->mode == PROBE_APPLIES;
    va_list arguments;
    va_start(arguments, format);
    note_add(adapters_watch ? &n->notes : &n->unwatched, format, arguments);
    va_end(arguments);
}

void nodes_give_up_list(struct nodes *n, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *line = xvasprintf(format, arguments);
    va_end(arguments);
    buffer_add(&n->give_ups, line, strlen(line));
    buffer_add(&n->give_ups, "\n", 1);
    free(line);
}

static void give_up_add(struct nodes *n, uint32_t process, uint32_t unit, const char *reason)
{
    if (!n->now || n->now->mode != PROBE_APPLIES)
        nodes_give_up_list(n, "%u %u %.*s", process, unit, (int)MIN(strcspn(reason, "\n"), 200), reason);
}

void nodes_give_up_test(struct nodes *n, const struct life *scope, bool is_rest, const char *reason)
{
    const char *name = life_cluster_name(scope);
    nodes_give_up(n, "%s%.80s: %s", is_rest ? "the rest of " : "", *name ? name : scope->process->node, reason);
    give_up_add(n, scope->process->number, scope->test.unit, reason);
}

/* The value of `&x` is a number that is not in memory. */
static bool identity(struct action *a, const struct expr *x, uint64_t *address)
{
    struct reader *r = a->hit->reader;
    struct value v;
    if (!expr_eval(x, r, &a->scope, &v))
        return false;
    const bool is_number = v.type && (v.type->kind == TYPE_INT || v.type->kind == TYPE_UINT);
    return is_number && !v.address ? value_integer(r, v, address, &(bool){false}) : value_identity(r, v, address);
}

/* ---- statements ---- */

static bool born_execute(struct action *a, const struct statement *s)
{
    struct value v;
    uint64_t address;
    if (!expr_eval(s->value[0], a->hit->reader, &a->scope, &v) || !value_identity(a->hit->reader, v, &address))
        return false;
    struct type *type = v.type && v.type->kind == TYPE_POINTER ? type_defined(v.type->element) : v.type;
    struct binding *b = a->nodes->now;
    if (b->calls && a->hit->reader->read)
        return call_samples_birth(a, address, type);
    if (b->calls && !b->is_named_type) /* Other places may have only a handle, and their dry run needs the type. */
        b->native_type = type;
    return life_begin(a, address, a->hit->program->go ? NULL : type, true);
}

static bool abandon_execute(struct action *a, const struct statement *s)
{
    struct value v;
    const char *reason;
    size_t length;
    if (!expr_eval(s->value[0], a->hit->reader, &a->scope, &v) || !value_bytes(a->hit->reader, v, &reason, &length))
        return false;
    if (a->hit->reader->read)
        action_abandon(a, a->nodes->facts, reason);
    return true;
}

static bool copy_execute(struct action *a, const struct statement *s)
{
    struct binding *b = a->nodes->now;
    uint64_t from, to;
    if (!identity(a, s->value[0], &from) || !identity(a, s->value[1], &to))
        return false;
    struct life *owner = map_remove(&b->owners, from), *earlier = map_remove(&b->copies, from);
    map_remove(&b->copies, to);
    if (owner || earlier)
        map_put(&b->copies, to, earlier ? earlier : owner);
    return true;
}

static bool execute(struct action *a, const struct statement *s, void *context)
{
    struct reader *r = a->hit->reader;
    struct value v;
    uint64_t number = 0;
    switch (s->word) {
    case WORD_born: return born_execute(a, s);
    case WORD_abandon: return abandon_execute(a, s);
    case WORD_of:
        if (!identity(a, s->value[0], &number) && (!r->read || r->problem != PROBLEM_NAME))
            return false;
        a->life = r->read ? life_owning(a->nodes->now, number) : a->life;
        return !r->read || life_return(a, number);
    case WORD_with: return identity(a, s->value[0], r->read ? &a->keeper : &number);
    case WORD_let:
        if (!expr_eval(s->value[0], r, &a->scope, &v))
            return !a->life && r->read && r->problem == PROBLEM_NAME; /* It needs the node, and the hit has none. */
        action_let_set(a, s->name, v);
        return true;
    case WORD_read:
    case WORD_write:
    case WORD_done: return action_request(a, s, &a->nodes->now->requests);
    case WORD_sample: return action_sample(a);
    case WORD_cluster:
        if (r->read)
            a->nodes->now->cluster = ++a->nodes->clusters;
        return true;
    case WORD_delivers:
    case WORD_restores:
    case WORD_restored: return delivery_see(a, s);
    case WORD_stops:
    case WORD_gone:
        action_stop(a);
        a->life->is_gone = s->word == WORD_gone;
        return true;
    case WORD_deleted: action_delete(a); return true;
    case WORD_step:
        if (r->read && a->nodes->now->calls)
            call_samples_at_place(a, false);
        return true;
    case WORD_decides:
    case WORD_watch: return true;
    case WORD_copy: return copy_execute(a, s);
    default: return action_report(a, s, context);
    }
}

static bool statement_is_active(const struct nodes *n, enum probe_mode mode, const struct statement *s)
{
    if (n->now->disabled & probe_word_check(s->word))
        return false;
    if (s->word == WORD_decides || s->word == WORD_watch)
        return false; /* Only earlier releases needed them. */
    if (s->word == WORD_born || s->word == WORD_gone || s->word == WORD_abandon || s->word == WORD_copy)
        return true;
    if (s->word == WORD_let || s->word == WORD_with)
        return mode != PROBE_APPLIES;
    const bool is_of_client = s->word == WORD_read || s->word == WORD_write || s->word == WORD_done;
    return mode == PROBE_ALL || (mode == PROBE_APPLIES && (s->word == WORD_apply || is_of_client));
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

static bool needs_node(const struct statement *s)
{
    switch (s->word) {
    case WORD_born:
    case WORD_of:
    case WORD_with:
    case WORD_copy:
    case WORD_cluster:
    case WORD_step:
    case WORD_abandon: return false;
    case WORD_let: return s->list != NULL;
    default: return true;
    }
}

/* A node that gets a message has been set up, even if its maker hands the message over. */
static bool is_handler(const struct action *a, const struct bound_place *p)
{
    return block_find(p->block, WORD_receive) && !probe_file_checks_messages(a->file);
}

/* A message that no rule uses is not worth the checks of its cluster. */
static bool is_dispensable(const struct action *a, const struct statement *s)
{
    return a->hit->reader->read && (s->message || s->word == WORD_let) && !probe_file_checks_messages(a->file);
}

bool statements_execute(struct action *a, const struct probe_block *block)
{
    const bool is_dry = !a->hit->reader->read;
    for (size_t i = 0; i < block->statements; i++) {
        const struct statement *s = &block->statement[i];
        const bool is_helping = s->word == WORD_of || (s->word == WORD_sample && a->mode == PROBE_APPLIES);
        const bool has_node = a->life && (!a->life->is_gone || s->word == WORD_deleted);
        const bool is_active = is_helping || statement_is_active(a->nodes, a->mode, s);
        const bool may_run = is_active && (!needs_node(s) || has_node);
        if (is_active && needs_node(s) && !is_dry)
            strays_see(a, block, s);
        if ((may_run || is_dry) && !statement_each(a, s, execute, NULL) && !is_dispensable(a, s))
            return false;
        a->failed = NULL;
    }
    return true;
}

bool place_execute(struct action *a, const struct bound_place *p)
{
    const bool is_dry = !a->hit->reader->read;
    if (p->kind == PLACE_CHANGE)
        return borrows_hit(a, p);
    if (p->kind == PLACE_SEND)
        return sends_hit(a, p);
    if (!life_find(a, p))
        return false;
    if (p->kind == PLACE_NEW)
        return !is_dry || life_begin(a, 0, NULL, true);
    if (block_find(p->block, WORD_loads)) /* The node is still starting, so it is too early for a sample. */
        return statements_execute(a, p->block);
    if (a->nodes->now->calls && a->life && !is_dry && !block_find(p->block, WORD_step))
        call_samples_at_place(a, block_delivers(p->block));
    if (a->life && a->life->creator && !a->nodes->now->calls && !block_delivers(p->block)) {
        if (!is_handler(a, p) && is_being_set_up(a))
            return true;
        if (!life_identify(a))
            return false;
        a->life->creator = 0;
        if (a->life->is_gone)
            return true;
    }
    if (p->kind == PLACE_UNLOCK && a->life && !action_sample(a))
        return false;
    return statements_execute(a, p->block);
}

void action_init(struct action *a, struct nodes *n, struct hit *h)
{
    const struct binding *b = n->now;
    *a = (struct action){n, b->file, b->node_type, b->mode, h, .disabled = b->disabled};
    a->scope = (struct expr_scope){.context = a, .find_bound = action_scope_find};
}

bool misfit_set(struct drd_error *e, const struct probe_file *file, unsigned line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *what = xvasprintf(format, arguments);
    va_end(arguments);
    if (text_is(file->name, OWN_PROBES_GUESS)) /* The user has not seen its lines. */
        error_set(e, DRD_EXIT_CANNOT, "DRD's guess of the node's fields %s", what);
    else
        error_set(e, DRD_EXIT_CANNOT, "%s:%u %s", file->name, line, what);
    free(what);
    return false;
}

bool action_failed(const struct action *a, unsigned line, const char *what, struct drd_error *e)
{
    char problem[300];
    problem_text(a->hit->reader, problem, sizeof problem);
    return misfit_set(e, a->file, a->failed ? a->failed->line : line, "%s: %s", what, problem);
}

static bool is_called_from(const struct binding *b, const struct bound_place *p, struct hit *h)
{
    struct pclntab_function f;
    uint64_t address = h->machine.stop->registers.value[RIP];
    if (!h->is_after && !h->site->inlined.addr && !reader_word(h->reader, h->machine.base - 8, &address))
        return false;
    if (!h->program->go)
        return dwarf_sites_cover(&p->callers, address - 1);
    const struct pclntab *table = &h->program->go->table;
    return pclntab_find(table, address, &f) && go_name_matches(pclntab_name(table, &f), p->caller, b->package);
}

/* A node that goes on receiving after another one took its id was not restarted. But the handler of a crashed node may
 * still be called. */
static bool has_twin(const struct action *a, const struct bound_place *p)
{
    const bool receives = block_find(p->block, WORD_receive) && probe_file_checks_messages(a->file);
    return receives && a->replaced && !a->replaced->abandoned;
}

/* A file for several versions gives up one cluster. The facts up to then are whole, so they stay. */
static bool place_hit(struct action *a, const struct bound_place *p, struct drd_error *e)
{
    struct drd_error why = {0};
    size_t from_fact = a->nodes->facts;
    if (!place_execute(a, p)) {
        /* A guess follows pointers that a node may set late, and interfaces that another test fills differently. */
        if (a->file->is_guessed && a->hit->reader->problem == PROBLEM_NIL)
            return true;
        if (a->nodes->now->calls && block_find(p->block, WORD_born)) /* Another call or copy may show the node. */
            return true;
        action_failed(a, p->block->line,
                      p->is_inlined ? "could not be read in the inlined function" : "could not be read", &why);
    } else if (has_twin(a, p)) {
        error_set(&why, DRD_EXIT_CANNOT,
                  "two nodes have the same id at the same time, and %s does not name their groups", a->file->name);
        a->life = a->replaced;
        from_fact = a->replaced->replaced - 1;
    } else {
        return true;
    }
    if (a->file->versions && a->nodes->now->calls && block_delivers(p->block)) { /* The samples do without it. */
        nodes_note(a->nodes, "later applies: %s", why.message);
        a->nodes->now->disabled |= CHECK_APPLIES;
        return true;
    }
    if (!a->file->versions && !(a->file->is_guessed && a->hit->reader->problem == PROBLEM_FIELD))
        return error_copy(e, &why);
    action_abandon(a, from_fact, why.message);
    return true;
}

/* A test in Rust may tick its nodes 100,000 times before it gives up. That takes one second. If the nodes move or
 * change at each tick, no hit can be skipped, and the stops would take minutes. Returns whether there were too many. */
static bool stop_count(struct nodes *n)
{
    struct binding *b = n->now;
    if (!b->borrows || ++b->stops < STOPS_WITHOUT_PROGRESS)
        return false;

    b->stops = 0;
    const uint64_t before = b->progress;
    b->progress = n->lives;
    for (size_t i = 0; i < n->lives; i++)
        b->progress += n->life[i]->commit;
    return b->progress == before;
}

static enum session_next file_hit(struct nodes *n, void *cookie, struct hit *h, struct drd_error *e)
{
    const struct bound_place *p = cookie;
    struct action a;
    if (cookie == n->now->calls)
        return call_samples_hit(n, h);
    if (tests_hit(n->now->tests, cookie, h) || ((p->caller || p->callers.count) && !is_called_from(n->now, p, h)))
        return SESSION_GO_ON;
    if (n->now->calls && block_is_plain_step(p->block)) {
        call_samples_at_step(n, h);
        return SESSION_GO_ON;
    }

    action_init(&a, n, h);
    if (n->now->calls) /* The place may change which nodes there are. */
        tracer_queue_while(h->machine.tracer, NULL, 0);
    if (stop_count(n)) {
        nodes_give_up(n, "the rest of %.80s: no node started or committed an entry in %d stops of the replay",
                      h->process->node, STOPS_WITHOUT_PROGRESS);
        return SESSION_LEAVE;
    }
    if (n->origins)
        n->origins->entry_bytes = 0;
    if (p->kind == PLACE_REUSE) { /* A new node, or a new part of one, may lie where that of a dead one lay. */
        struct life *dead = map_remove(&n->now->owners, h->machine.stop->registers.value[RAX]);
        if (dead)
            dead->is_gone = true;
    } else if (!place_hit(&a, p, e)) {
        return SESSION_FAIL;
    }
    return n->sampled == table_add && table_has_enough(n->context) ? SESSION_LEAVE : SESSION_GO_ON;
}

static enum session_next hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct nodes *n = context;
    const bool may_have_test_writes = n->now->test_writes && !test_writes_are_ruled_out(n->now->test_writes);
    if (n->needs_no_facts && (n->has_test_writes || !may_have_test_writes))
        return SESSION_LEAVE;
    if (cookie == n->now->test_writes) {
        test_writes_hit(n, h);
        return SESSION_GO_ON;
    }
    const enum session_next next = file_hit(n, cookie, h, e);
    if (n->now->test_writes)
        test_writes_watch(n, h);
    return next;
}

/* ---- processes ---- */

static bool is_place_active(const struct nodes *n, const struct bound_place *p)
{
    const bool is_needed = p->kind != PLACE_CODE;
    for (size_t i = 0; !is_needed && i < p->block->statements; i++) {
        const struct statement *s = &p->block->statement[i];
        if (s->word != WORD_of && statement_is_active(n, n->now->mode, s))
            return true;
    }
    const bool finds_nodes = (!n->now->has_births && p == n->now->place) || n->now->nodes_move;
    return is_needed || finds_nodes;
}

static void origins_begin(struct origins_wanted *w, struct session *s, const struct store_process *process)
{
    if (w->last_events)
        w->from = process->events > w->last_events ? process->events - w->last_events : 0;
    if (w->until < process->events - 1)
        session_until(s, w->until);
}

/* A program that the file does not fit does not disturb the other programs. */
static bool begin(void *context, struct session *s, struct program *program, const struct store_process *process,
                  struct drd_error *e)
{
    struct nodes *n = context;
    struct binding *b = n->now = xcalloc(1, sizeof *b);
    struct drd_error why = {0};
    (void)e;
    if (n->needs_no_facts && n->has_test_writes)
        return true;
    b->mode = n->mode[process - n->run->process];
    if (!binding_make(n, program, &why)) {
        if (b->file->versions)
            text_appendf(why.message, sizeof why.message, " (the file was written for %s)", b->file->versions);
        if (!n->misfit.exit_code)
            n->misfit = why;
        nodes_give_up(n, "the nodes in %.60s: %s", text_base_name(process->exe), why.message);
        give_up_add(n, process->number, 0, why.message);
        return true;
    }
    if (!b->file)
        return true;

    if (b->calls)
        session_await_libraries(s);
    b->reuse.kind = PLACE_REUSE;
    if (b->node_type)
        resolve_go_allocations(program, b->package, b->node_type->element, "", &b->reuse.sites);
    if (b->node_type && b->owned_type && b->file->versions)
        resolve_go_allocations(program, b->package, b->owned_type, "", &b->reuse.sites);
    session_add_all(s, &b->reuse.sites, false, &b->reuse);
    for (struct bound_place *p = b->place; p < b->place + b->file->places; p++) {
        for (size_t i = 0; is_place_active(n, p) && i < p->sites.count; i++) {
            session_add(s, &p->sites.site[i], p->block->is_after && p->sites.site[i].can_return, p);
            if (p->sends && sends_may_refuse(p, i))
                session_add(s, &p->sites.site[i], true, p);
        }
    }
    if (n->origins)
        origins_begin(&n->origins->wanted, s, process);
    if (program->go && probe_file_has(b->file, WORD_delivers))
        b->senders = senders_create(program);
    if (b->calls)
        call_samples_begin(n, s, program, process);
    if (n->is_accused && n->is_accused[process - n->run->process] && !program->go)
        b->test_writes = test_writes_create();
    b->tests = tests_create(s, program, n->run->store, program->go ? NULL : suite_of(n->run->store), process);
    n->applied = b->file;
    return true;
}

static void end(void *context)
{
    struct nodes *n = context;
    if (n->now->calls)
        call_samples_end(n);
    binding_free(n->now);
    n->now = NULL;
}

/* A test may leave a crashed node running, cut off from the others. Its successor does not know the terms in which
 * it then stood for election, and has not lost them. */
bool nodes_fact_is_kept(const struct nodes *n, size_t fact)
{
    const struct life *l = n->fact[fact].life;
    const bool is_last_campaign = l->replaced && l->campaign && fact >= l->campaign;
    const bool is_abandoned = l->abandoned && fact + 1 >= l->abandoned;
    return !is_last_campaign && !is_abandoned && n->fact[fact].length;
}

static void fact_copy(void *to, const struct raft_fact *f)
{
    *(struct raft_fact *)to = *f;
}

bool nodes_fact_read(const struct nodes *n, const struct probed_fact *p, enum raft_fact_kind kind, struct raft_fact *f)
{
    const uint8_t *bytes = n->encoded.data + p->at;
    return p->length && facts_begin_with(bytes, p->length, kind) &&
           facts_decode(bytes, p->length, atoi(FACTS_VERSION), fact_copy, f);
}

static void facts_prune(struct nodes *n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n->facts; i++) {
        if (nodes_fact_is_kept(n, i))
            n->fact[kept++] = n->fact[i];
    }
    n->facts = kept;
}

struct session_client nodes_client(struct nodes *n)
{
    return (struct session_client){n, begin, hit, end, .counts_visits = n->origins != NULL};
}

bool nodes_read(struct nodes *n, const bool *wanted, struct drd_error *e)
{
    struct session_client client = nodes_client(n);
    client.offer = n->may_be_resident ? resident_offer : NULL;
    const bool is_read = session_run(n->run, wanted, &client, e);
    if (n->origins)
        origins_prune(n);
    made_up_finish(n);
    if (n->applied && probe_file_samples_at_calls(n->applied))
        call_votes_review(n);
    released_review(n);
    facts_prune(n);
    return is_read;
}

void nodes_fini(struct nodes *n)
{
    for (size_t i = 0; i < n->lives; i++) {
        life_fini(n->life[i]);
        free(n->life[i]);
    }
    free(n->life);
    kin_fini(&n->kin);
    free(n->fact);
    free(n->encoded.data);
    free(n->notes.data);
    free(n->unwatched.data);
    free(n->give_ups.data);
}
