#include "fields/homes.h"

#include <dwarf.h>
#include <stdlib.h>
#include <sys/param.h>

#include "program/scopes.h"
#include "util/alloc.h"
#include "util/text.h"

#define HINT_SIZE 400

char *homes_field_name(const struct homes *h)
{
    char path[FIELD_PATH_TEXT];
    const char *type = text_base_name(h->home->type->name);
    const char *root = *h->name ? h->name : type;
    const char *dot = *root && h->path.steps && !h->path.step->is_key ? "." : "";
    const int length = (int)strcspn(root, "<[");
    const char *package_end = memrchr(root, '.', (size_t)length);
    const int start = package_end ? (int)(package_end + 1 - root) : 0;
    return xasprintf("%.*s%s%s", length - start, root + start, dot, field_path_text(&h->path, path));
}

char *homes_field_path(const struct homes *h)
{
    char path[FIELD_PATH_TEXT];
    return xasprintf("%s%s%s", h->location ?: h->name, h->path.steps ? "." : "", field_path_text(&h->path, path));
}

void homes_fini(struct homes *h)
{
    free(h->home);
    *h = (struct homes){0};
}

bool homes_path_set(struct homes *h, struct type *type, const struct field_path *path)
{
    h->path = *path;
    if (field_path_complete(&h->path, type, HOME_DEPTH))
        return true;
    field_path_drop_first(&h->path);
    const bool began_with_field = type_field_find(field_type_held(type), path->step->text, &(uint64_t){0});
    return h->path.steps && !began_with_field && !h->path.step->is_key && field_path_complete(&h->path, type, 0);
}

/* ---- the replay ---- */

struct search {
    const struct field_scope *scope;
    struct sites sites;
    const struct expr *condition; /* may be NULL */
    size_t most;
    struct homes *out; /* Without a name, the first argument is meant. */
    bool has_local;    /* The variable was in a register, or on a stack that Go may move. */
};

static bool search_begin(void *context, struct session *session, struct program *p, const struct store_process *process,
                         struct drd_error *e)
{
    const struct search *s = context;
    (void)p;
    (void)e;
    if (s->scope->until < process->events)
        session_until(session, s->scope->until);
    session_add_all(session, &s->sites, false, context);
    return true;
}

static void search_end(void *context)
{
    (void)context;
}

static bool is_on_go_stack(const struct hit *h, uint64_t address)
{
    uint64_t bound[2];
    return h->program->go && reader_read(h->reader, h->task, bound, sizeof bound) && address >= bound[0] &&
           address < bound[1];
}

static const struct variable *variable_named(const struct site *site, const char *name)
{
    if (!*name)
        return site->first_own < site->variables ? &site->variable[site->first_own] : NULL;
    for (size_t i = site->variables; i--;) {
        if (text_is(site->variable[i].name, name))
            return &site->variable[i];
    }
    return NULL;
}

/* A local pointer stands for its target. A global, and a member that C++ names without `this`, stand for themselves. */
static bool home_read(struct search *s, struct hit *h, struct home *out)
{
    const struct variable *variable = variable_named(h->site, s->out->name);
    const bool is_local = variable && !variable->is_global;
    struct value v;
    h->reader->types = &code_program(s->scope->code)->types;
    if (!hit_find(h, h->reader, variable ? variable->name : s->out->name, &v))
        return false;
    if (is_local && !value_settle(h->reader, v, &v))
        return false;

    const bool is_fleeting = v.bytes || is_on_go_stack(h, v.address);
    s->has_local |= is_fleeting;
    *out = (struct home){v.type, v.address, h->event, h->event, .until = s->scope->until, .node = -1};
    out->is_global = variable && variable->is_global;
    return !is_fleeting;
}

static enum session_next search_hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct search *s = context;
    struct homes *all = s->out;
    struct home seen;
    bool holds = !s->condition;
    (void)cookie;
    (void)e;
    if (!holds &&
        (!expr_truth(s->condition, h->reader, &(struct expr_scope){hit_find, .context = h}, &holds) || !holds))
        return SESSION_GO_ON;
    if (!home_read(s, h, &seen))
        return SESSION_GO_ON;

    while (seen.object < all->count && all->home[seen.object].address != seen.address)
        seen.object++;
    if (seen.object == all->count)
        *ARRAY_ADD(all->home, all->count) = seen;
    all->home[seen.object].last = h->event;
    return seen.is_global || all->count > s->most ? SESSION_LEAVE : SESSION_GO_ON;
}

static bool search_run(struct search *s, struct drd_error *e)
{
    const struct probe_run *run = &s->scope->run;
    if (!field_budget_spend_search(s->scope))
        return false;
    const struct store_process *p = store_process_find(run->process, run->processes, s->scope->process);
    return session_run_one(run, p, &(struct session_client){s, search_begin, search_hit, .end = search_end}, e);
}

/* ---- a place ---- */

static bool place_bind(struct program *program, const struct print_probe *p, struct sites *out, struct drd_error *e)
{
    char hint[HINT_SIZE] = "";
    resolve_place(program, p->place, NULL, NULL, out);
    resolve_inlined_copies(program, p->place, out);
    if (!out->count) {
        resolve_suggest(program, p->place, hint, sizeof hint);
        return error_set(e, DRD_EXIT_USAGE, "the program has no code at %.120s%s", p->place, hint);
    }
    return print_probe_check(program, p, p->column->expr, out, e) &&
           (!p->condition || print_probe_check(program, p, p->condition, out, e));
}

bool homes_at_place(struct homes *out, const struct field_scope *scope, const struct print_probe *p,
                    struct drd_error *e)
{
    struct search s = {scope, .condition = p->condition, HOMES_MOST, out};
    *out = (struct homes){0};
    if (p->columns != 1 || p->is_after || !field_path_parse(&out->path, p->column->text))
        return error_set(e, DRD_EXIT_USAGE, "expected a place and one variable or field, as in 'raft.go:80 r.log'");

    text_copy(out->path.step->text, out->name, sizeof out->name);
    field_path_drop_first(&out->path);
    const bool has_run = place_bind(code_program(scope->code), p, &s.sites, e) && search_run(&s, e);
    sites_fini(&s.sites);
    if (has_run && out->count > HOMES_MOST)
        return error_set(e, DRD_EXIT_USAGE, "%s stands for more than %d objects at %.120s; choose with `if CONDITION`",
                         out->name, HOMES_MOST, p->place);
    if (has_run && !out->count && s.has_local)
        return error_set(e, DRD_EXIT_CANNOT, "%s has no fixed address at %.120s; print it with drd probe", out->name,
                         p->place);
    return has_run;
}

/* ---- a global variable ---- */

static bool is_followed_variable(struct code *code, struct variable *v)
{
    Dwarf_Die unit;
    Dwarf_Attribute attribute;
    if (!dwarf_diecu(&v->die, &unit, NULL, NULL))
        return false;
    const char *directory = dwarf_formstring(dwarf_attr(&unit, DW_AT_comp_dir, &attribute));
    return code_follows_file(code, directory ?: "", scopes_declaration_file(&v->die));
}

/* 0: the variable does not have the field. The shortest path wins, and then the struct with the most fields. */
static size_t global_rank(const struct variable *v, struct field_path *path)
{
    const struct type *held = field_type_held(v->type);
    if (path->steps && text_is(path->step->text, v->name)) {
        field_path_drop_first(path);
        return field_path_complete(path, v->type, 0) ? SIZE_MAX : 0;
    }
    if (held->kind != TYPE_STRUCT || !field_path_complete(path, v->type, HOME_DEPTH))
        return 0;
    return (FIELD_PATH_STEPS - path->steps) * UINT16_MAX + held->fields;
}

static bool global_find(struct homes *out, const struct field_scope *scope, const struct field_path *path)
{
    struct sites all = {0};
    struct home best = {.last = scope->until, .until = scope->until, .node = -1, .is_global = true};
    size_t best_rank = 0;
    resolve_dwarf_globals(code_program(scope->code), &all);
    for (const struct site *site = all.site; site && site < all.site + all.count; site++) {
        for (size_t i = 0; i < site->variables && code_follows_object(scope->code, site->object); i++) {
            struct variable *v = &site->variable[i];
            struct variable_home place[VARIABLE_PIECES];
            struct field_path own = *path;
            const size_t rank = is_followed_variable(scope->code, v) ? global_rank(v, &own) : 0;
            if (rank <= best_rank || !variable_homes(site, v, place))
                continue;
            best_rank = rank;
            best.type = type_ready(v->type);
            best.address = (uint64_t)place->offset;
            out->path = own;
            text_copy(v->name, out->name, sizeof out->name);
        }
    }
    sites_fini(&all);
    if (best_rank)
        *ARRAY_ADD(out->home, out->count) = best;
    return best_rank > 0;
}

static uint64_t global_address(const struct site *site, const struct variable *v)
{
    struct variable_home place[VARIABLE_PIECES];
    return variable_homes(site, v, place) ? (uint64_t)place->offset : 0;
}

static void unit_gather(struct home *home, struct code *code, const struct site *site, const struct variable *one)
{
    struct type *all = type_make(&code_program(code)->types, TYPE_STRUCT, "globals", 0);
    for (struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        const uint64_t address = v->die.cu == one->die.cu ? global_address(site, v) : 0;
        if (!address || !is_followed_variable(code, v))
            continue;
        *ARRAY_ADD(all->field, all->fields) = (struct type_field){xstrdup(v->name), address, .type = v->type};
        home->address = MIN(home->address, address);
    }
    for (size_t i = 0; i < all->fields; i++) {
        all->field[i].offset -= home->address;
        all->size = MAX(all->size, all->field[i].offset + type_ready(all->field[i].type)->size);
    }
    home->type = all;
    home->is_global = true;
}

void home_globals_gather(struct home *home, const struct field_scope *scope)
{
    struct sites all = {0};
    const enum type_kind kind = value_content(value_at(home->type, 0)).type->kind;
    if (kind != TYPE_INT && kind != TYPE_UINT)
        return;

    resolve_dwarf_globals(code_program(scope->code), &all);
    for (const struct site *site = all.site; site && site < all.site + all.count; site++) {
        for (size_t i = 0; i < site->variables && !home->is_global; i++) {
            if (global_address(site, &site->variable[i]) == home->address)
                unit_gather(home, scope->code, site, &site->variable[i]);
        }
    }
    sites_fini(&all);
}

/* ---- the first argument of functions ---- */

/* Each compilation unit has its own copy of a type, so the name and the size identify it. */
struct receiver {
    struct type *type;
    size_t *function; /* indexes into program.function, or in Go the entries */
    size_t functions;
};

static void receiver_count(struct map *all, struct type *parameter, size_t function)
{
    if (type_ready(parameter)->kind != TYPE_POINTER || type_ready(parameter->element)->kind != TYPE_STRUCT)
        return;
    struct type *type = parameter->element;
    const uint64_t key = map_pair_key(map_text_key(type->name), type->size);
    if (!map_get(all, key))
        map_put(all, key, xmemdup(&(struct receiver){.type = type}, sizeof(struct receiver)));
    struct receiver *r = map_get(all, key);
    *ARRAY_ADD(r->function, r->functions) = function;
}

static void function_site_add(struct program *p, size_t function, struct sites *out)
{
    struct pclntab_function f;
    Dwarf_Die die;
    if (!p->go) {
        const struct dwarf_function *described = &p->function[function];
        if (dwarf_die_addr_die(described->object->dwarf, described->address, &die))
            resolve_dwarf_die(p, described->object, die, out);
    } else if (pclntab_find(&p->go->table, function, &f)) {
        resolve_go_body(p, &f, out);
    }
}

static void go_receivers_list(struct code *code, struct map *out)
{
    struct program *p = code_program(code);
    for (const struct code_function *f = code_followed_after(code, 0); f; f = code_followed_after(code, f->from)) {
        const char *start = strstr(f->symbol, ".(*");
        const char *end = start ? strstr(start, ").") : NULL;
        if (!end || strpbrk(end + strlen(")."), ".-")) /* A closure in a method has other arguments. */
            continue;
        char *package = xstrndup(f->symbol, (size_t)(start - f->symbol));
        char *name = xstrndup(start + strlen(".("), (size_t)(end - start) - strlen(".("));
        receiver_count(out, type_of_go_name(&p->types, name, package), f->from);
        free(name);
        free(package);
    }
}

static void native_receivers_list(struct code *code, struct map *out)
{
    struct program *p = code_program(code);
    for (size_t i = 0, count = dwarf_functions_list(p); i < count; i++) {
        const struct dwarf_function *f = &p->function[i];
        const struct code_line *line;
        Dwarf_Die die;
        Dwarf_Addr entry;
        if (!dwarf_die_addr_die(f->object->dwarf, f->address, &die) || dwarf_tag(&die) != DW_TAG_subprogram)
            continue;
        if (dwarf_ranges(&die, 0, &(Dwarf_Addr){0}, &entry, &(Dwarf_Addr){0}) > 0 &&
            code_lines_at(code, f->object->base + entry, &line))
            receiver_count(out, dwarf_first_parameter(p, &die), i);
    }
}

static void receiver_sites_add(struct search *s, const struct field_path *path)
{
    struct program *program = code_program(s->scope->code);
    struct map all = {0};
    struct receiver best = {0};
    (program->go ? go_receivers_list : native_receivers_list)(s->scope->code, &all);
    for (size_t i = 0; i < all.capacity; i++) {
        const struct receiver *r = all.slot[i].value;
        struct homes trial;
        if (r && r->functions > best.functions && homes_path_set(&trial, r->type, path)) {
            best = *r;
            s->out->path = trial.path;
        }
    }
    for (size_t i = 0; i < best.functions; i++)
        function_site_add(program, best.function[i], &s->sites);
    for (size_t i = 0; i < all.capacity; i++) {
        const struct receiver *r = all.slot[i].value;
        free(r ? r->function : NULL);
    }
    map_free(&all);
}

bool homes_with_field(struct homes *out, const struct field_scope *scope, const struct field_path *path, size_t most,
                      struct drd_error *e)
{
    struct program *program = code_program(scope->code);
    struct search s = {scope, .most = most, out};
    *out = (struct homes){0};
    program_read_dwarf(program);
    if (!program->go && path->steps && global_find(out, scope, path))
        return true;

    receiver_sites_add(&s, path);
    const bool is_found = s.sites.count && search_run(&s, e) && out->count && out->count <= most;
    sites_fini(&s.sites);
    if (is_found)
        return true;
    homes_fini(out);
    return !program->go && !path->steps && !e->exit_code && global_find(out, scope, path);
}

bool field_budget_spend(struct field_budget *b, uint64_t events)
{
    if (!b)
        return true;
    b->has_refused |= events > b->events;
    if (!b->has_refused)
        b->events -= events;
    return !b->has_refused;
}

bool field_budget_spend_search(const struct field_scope *s)
{
    const struct store_process *p = store_process_find(s->run.process, s->run.processes, s->process);
    return field_budget_spend(s->budget, BUDGET_PER_SEARCH + p->events);
}
