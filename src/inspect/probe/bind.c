/* Binds a probe file to a program: finds its places and types, and checks every statement in a dry run. */
#include <stdlib.h>
#include <string.h>

#include "probe/borrows.h"
#include "probe/call_samples.h"
#include "probe/senders.h"
#include "probe/sends.h"
#include "probe/test_writes.h"
#include "util/alloc.h"
#include "util/text.h"

/* ---- which file is for which program ---- */

static bool has_function_of(const struct probe_file *f, const char *name, const char *package)
{
    for (size_t i = 0; i < f->places; i++) {
        for (size_t k = 0; k < f->place[i].forms; k++) {
            const char *form = f->place[i].form[k];
            char *pattern = xstrndup(form, place_name_length(form));
            const bool is_match = *pattern != '*' && go_name_matches(name, pattern, package);
            free(pattern);
            if (is_match)
                return true;
        }
    }
    return false;
}

/* A client may import a library for its constants. The linker then keeps little more than its `init`. */
static bool can_have_nodes(const struct probe_file *f, struct program *p, const char *package)
{
    const size_t length = strlen(package);
    struct pclntab_function function;
    if (!f->node_type || type_of_go_name(&p->types, f->node_type + (*f->node_type == '*'), package))
        return true;
    for (uint64_t i = 0; pclntab_function_at(&p->go->table, i, &function); i++) {
        const char *name = pclntab_name(&p->go->table, &function);
        if (!strncmp(name, package, length) && name[length] == '.' && has_function_of(f, name, package))
            return true;
    }
    return false;
}

const char *probe_file_package(const struct probe_file *f, struct program *p, bool needs_nodes)
{
    for (size_t i = 0; i < f->packages; i++) {
        const char *package = f->package[i];
        if (!p->go && !strchr(package, '/') && symbols_file_of(p, package))
            return package;
        if (p->types.go.program && program_has_package(p->go, package) &&
            (!needs_nodes || can_have_nodes(f, p, package)))
            return package;
    }
    return NULL;
}

static bool file_choose(struct nodes *n, struct program *program)
{
    struct binding *b = n->now;
    for (size_t i = 0; i < n->files; i++) {
        const struct probe_file *f = n->file[i];
        b->package = probe_file_package(f, program, f->versions != NULL);
        if (b->package || !f->packages) {
            b->file = n->tried = f;
            return true;
        }
    }
    return false;
}

/* ---- lines that do not fit ---- */

enum probe_check probe_word_check(enum probe_word word)
{
    switch (word) {
    case WORD_send:
    case WORD_receive: return CHECK_MESSAGES;
    case WORD_log:
    case WORD_last:
    case WORD_append:
    case WORD_hands:
    case WORD_loads:
    case WORD_holds:
    case WORD_truncate:
    case WORD_refused:
    case WORD_lacks:
    case WORD_ends:
    case WORD_snapshot: return CHECK_LOG;
    case WORD_members:
    case WORD_since: return CHECK_MEMBERS;
    case WORD_vote:
    case WORD_grants: return CHECK_VOTES;
    case WORD_role:
    case WORD_candidate:
    case WORD_learner:
    case WORD_leader: return CHECK_ROLES;
    case WORD_commit: return CHECK_COMMITS;
    case WORD_delivers:
    case WORD_restores:
    case WORD_restored:
    case WORD_apply: return CHECK_APPLIES;
    case WORD_read:
    case WORD_write:
    case WORD_done: return CHECK_CLIENTS;
    case WORD_stops:
    case WORD_deleted:
    case WORD_gone: return CHECK_SHUTDOWNS;
    case WORD_decides:
    case WORD_watch: return CHECK_SOURCE;
    default: return CHECK_ALL;
    }
}

static bool is_helper(enum probe_word word)
{
    return word == WORD_let || word == WORD_of || word == WORD_with || word == WORD_sample;
}

/* A place that only keeps values or samples serves the messages, whose rules need each change in its order. */
static unsigned block_checks(const struct probe_block *block)
{
    unsigned checks = 0;
    for (size_t i = 0; i < block->statements; i++)
        checks |= is_helper(block->statement[i].word) ? 0 : probe_word_check(block->statement[i].word);
    if (!block->statements) /* `at new`, `at unlock` */
        return CHECK_ALL;
    return checks ? checks : CHECK_MESSAGES;
}

static unsigned statement_checks(const struct statement *s, const struct probe_block *block)
{
    if (!s || is_helper(s->word))
        return block_checks(block);
    return s->word == WORD_entry ? CHECK_LOG | CHECK_MESSAGES : probe_word_check(s->word);
}

/* Returns false if the file cannot do without these checks. `why` says which line does not fit. */
static bool checks_disable(struct nodes *n, unsigned checks, const struct drd_error *why)
{
    static const char *const names[] = {"",        "messages", "logs",    "members",   "votes",         "roles",
                                        "commits", "applies",  "clients", "shutdowns", "deciding lines"};
    struct binding *b = n->now;
    char list[160] = "";
    const unsigned extras = CHECK_MESSAGES | CHECK_MEMBERS | CHECK_APPLIES | CHECK_SOURCE;
    const bool is_extra = b->file->is_guessed && !(checks & ~extras);
    const bool is_essential = checks & CHECK_ALL || (b->calls && checks & CHECK_LOG); /* Messages would show more. */
    if (!is_extra && (!b->file->versions || is_essential))
        return false;

    if (checks & CHECK_ROLES) /* A leader's commit would look like a follower's. */
        checks |= CHECK_COMMITS;
    for (size_t i = 1; i < sizeof names / sizeof *names; i++) {
        if (checks & ~b->disabled & 1u << i)
            text_appendf(list, sizeof list, "%s%s", *list ? ", " : "", names[i]);
    }
    const bool hides_violations = checks & (CHECK_LOG | CHECK_ROLES | CHECK_COMMITS);
    if (*list && !b->file->versions)
        nodes_note(n, "%s: %s", list, why->message);
    else if (*list && hides_violations)
        nodes_give_up(n, "%s: %s (the file was written for %s)", list, why->message, b->file->versions);
    else if (*list)
        nodes_note(n, "%s: %s (the file was written for %s)", list, why->message, b->file->versions);
    b->disabled |= checks;
    return true;
}

/* ---- places ---- */

static void go_form_bind(struct binding *b, struct program *program, struct bound_place *p, const char *form)
{
    const struct probe_block *block = p->block;
    if (!strcmp(form, "unlock")) {
        p->kind = PLACE_UNLOCK;
        resolve_go_unlocks(program, b->package, block->caller, &p->sites);
    } else if (b->node_type && !strcmp(form, "new")) {
        p->kind = PLACE_NEW;
        resolve_go_allocations(program, NULL, b->node_type->element, b->file->node_name, &p->sites);
    } else if (text_starts(form, SENDS_PLACE "(")) {
        sends_bind(b, program, p, form + strlen(SENDS_PLACE));
    } else {
        p->caller = !strncmp(form, "*.", 2) ? block->caller : NULL;
        resolve_place(program, form, b->package, p->caller ? NULL : block->caller, &p->sites);
    }
}

/* Returns false if the function has a body with another signature. */
static bool is_only_inlined(struct program *program, const char *package, const char *form)
{
    struct pclntab_function f;
    char *name = xstrndup(form, place_name_length(form));
    bool has_body = false;
    for (uint64_t i = 0; !has_body && pclntab_function_at(&program->go->table, i, &f); i++)
        has_body = go_name_matches(pclntab_name(&program->go->table, &f), name, package);
    free(name);
    return !has_body;
}

/* Copies without variables are of use only if the place says whose they are. */
static const char *inlined_bind(struct binding *b, struct program *program, struct bound_place *p, const char *form)
{
    if (p->block->caller || p->block->is_optional || *form == '*' || !is_only_inlined(program, b->package, form))
        return NULL;
    char *qualified = b->package && *form == '(' ? xasprintf("%s.%s", b->package, form) : xstrdup(form);
    resolve_inlined_copies(program, qualified, &p->sites);
    free(qualified);
    p->is_inlined = p->sites.count != 0;

    const char *problem = NULL;
    if (p->is_inlined && p->block->is_after)
        problem = "so it has no return; build with -gcflags=-l";
    else if (p->is_inlined && p->sites.site->is_opaque && !block_find(p->block, WORD_of))
        problem = "and the program has no DWARF; build it with `go test -c`, or name the node with `of`";
    if (problem)
        sites_fini(&p->sites);
    return problem;
}

/* With statements, the place is a function of that name. */
static bool is_change(const struct binding *b, const struct probe_block *block)
{
    return b->file->node_type && block->is_after && !block->statements && !strcmp(block->form[0], "change");
}

/* A stripped library exports its functions, and the application's debug information has the types of its header. */
static void symbol_bind(struct program *program, struct bound_place *p, const char *form)
{
    const size_t length = place_name_length(form);
    char *name = xstrndup(form, length);
    if (form[length] == '(')
        symbols_resolve_function(program, name, form + length, &p->sites);
    free(name);
}

static bool place_bind(struct nodes *n, struct program *program, struct bound_place *p, struct drd_error *e)
{
    struct binding *b = n->now;
    const struct probe_block *block = p->block;
    const char *problem = NULL;
    for (size_t i = 0; i < block->forms && !p->sites.count; i++) {
        if (program->go)
            go_form_bind(b, program, p, block->form[i]);
        else if (!is_change(b, block))
            resolve_place(program, block->form[i], NULL, NULL, &p->sites);
    }
    for (size_t i = 0; b->calls && i < block->forms && !p->sites.count; i++)
        symbol_bind(program, p, block->form[i]);
    if (!program->go && !b->borrows && is_change(b, block))
        borrows_bind(n, program, p);
    for (size_t i = 0; program->go && i < block->forms && !p->sites.count && !problem; i++)
        problem = inlined_bind(b, program, p, block->form[i]);
    if (!program->go && block->caller) {
        resolve_place(program, block->caller, NULL, NULL, &p->callers);
        if (!p->callers.count)
            sites_fini(&p->sites);
    }

    b->has_births |= p->kind == PLACE_NEW || block_find(block, WORD_born);
    if (p->sites.count || block->is_optional)
        return true;
    if (problem)
        return misfit_set(e, b->file, block->line, "does not fit: %.*s is inlined, %s",
                          (int)place_name_length(block->form[0]), block->form[0], problem);
    return misfit_set(e, b->file, block->line, "does not fit: the program has no %.150s%s", block->form[0],
                      program->go || program->objects ? "" : ", or lacks debug information");
}

/* ---- the type of a node ---- */

bool binding_is_node_type(const struct binding *b, const struct type *t)
{
    const char *name = b->file->node_type + strspn(b->file->node_type, "*&");
    const size_t whole = strcspn(name, "<");
    const char *colon = memrchr(name, ':', whole);
    const char *own = colon ? colon + 1 : name;
    const size_t length = whole - (size_t)(own - name);
    return (t->kind == TYPE_STRUCT || t->kind == TYPE_VARIANT) && strcspn(t->name, "<") == length &&
           !strncmp(t->name, own, length);
}

/* A typedef's name is not that of its struct. The first place then shows the type. */
static void native_type_find(struct binding *b)
{
    for (const struct bound_place *p = b->place; p < b->place + b->file->places && !b->is_named_type; p++) {
        for (const struct site *s = p->sites.site; s && s < p->sites.site + p->sites.count && !b->is_named_type; s++) {
            if (s->first_own == s->variables)
                continue;
            struct type *t = type_ready(s->variable[s->first_own].type);
            t = t->kind == TYPE_POINTER ? type_defined(t->element) : t;
            b->is_named_type = binding_is_node_type(b, t);
            if (b->is_named_type || !b->native_type)
                b->native_type = t;
            b->nodes_move = b->is_named_type && dwarf_site_is_rust(s);
        }
    }
}

static bool go_type_find(struct binding *b, struct program *program, struct drd_error *e)
{
    b->node_type = type_of_go_name(&program->types, b->file->node_type, b->package);
    return (b->node_type && b->node_type->kind == TYPE_POINTER && b->node_type->element) ||
           misfit_set(e, b->file, b->file->node.line, "does not fit: the program has no pointer type %.80s",
                      b->file->node_type);
}

/* ---- the dry run ---- */

/* Returns the checks that the first failing statement serves; 0 if all fit. */
static unsigned site_check(struct nodes *n, struct program *program, const struct bound_place *p, struct site *site,
                           struct drd_error *e)
{
    struct reader *r = xcalloc(1, sizeof *r);
    struct life life = {.type = n->now->native_type};
    struct hit h = {.reader = r, .program = program, .site = site, .is_after = p->block->is_after};
    struct site nowhere = {0};
    struct action a;
    r->types = &program->types;
    action_init(&a, n, &h);
    a.life = &life;

    bool fits = place_execute(&a, p) && (n->now->has_births || life_begin(&a, 0, life.type, true));
    if (fits && n->now->calls && (!n->now->has_births || block_find(p->block, WORD_born))) {
        h.site = &nowhere; /* A sample has none of the place's variables. */
        fits = life_identify(&a) && action_sample(&a);
    }
    if (!fits)
        action_failed(&a, p->block->line, p->is_inlined ? "does not fit the inlined function" : "does not fit", e);
    life_fini(&life);
    reader_reset(r);
    free(r);
    return fits ? 0 : statement_checks(a.failed, p->block);
}

/* A place whose helpers fail is given up. */
static bool place_check(struct nodes *n, struct program *program, struct bound_place *p, struct drd_error *e)
{
    for (size_t i = 0; i < p->sites.count;) {
        struct drd_error why = {0};
        const unsigned before = n->now->disabled;
        const unsigned checks = site_check(n, program, p, &p->sites.site[i], &why);
        if (checks && !checks_disable(n, checks, &why))
            return error_copy(e, &why);
        if (!checks)
            i++;
        else if (n->now->disabled == before)
            sites_fini(&p->sites);
    }
    return true;
}

static bool places_check(struct nodes *n, struct program *program, struct drd_error *e)
{
    struct binding *b = n->now;
    for (struct bound_place *p = b->place; p < b->place + b->file->places; p++) {
        for (size_t i = 0; i < p->sites.count; i++) /* This only learns the types of `let`. */
            site_check(n, program, p, &p->sites.site[i], NULL);
    }
    for (struct bound_place *p = b->place; p < b->place + b->file->places; p++) {
        if (!place_check(n, program, p, e))
            return false;
    }
    return true;
}

static bool global_check(struct nodes *n, struct program *program, struct drd_error *e)
{
    const struct probe_block no_lines = {.line = n->now->file->node.line};
    struct bound_place nowhere = {.block = &no_lines};
    site_add(&nowhere.sites, 0);
    const bool fits = place_check(n, program, &nowhere, e);
    sites_fini(&nowhere.sites);
    return fits;
}

/* A file with neither a package nor a place is for the programs that have its global. */
static bool global_bind(struct nodes *n, struct program *program, struct drd_error *e)
{
    struct binding *b = n->now;
    const struct probe_file *f = b->file;
    struct value node;
    if (b->calls && dwarf_static_find(program, f->node_name, f->node_name, &node))
        return global_check(n, program, e);
    if (!b->package) {
        b->file = NULL;
        return true;
    }
    if (program->go)
        return error_set(e, DRD_EXIT_CANNOT, "%s: a probe file for Go needs a place", f->name);
    return misfit_set(e, f, f->node.line, "does not fit: the program has no global %.80s%s", f->node_name,
                      program->objects ? "" : ", or lacks debug information");
}

static bool has_node_type(const struct probe_file *f, struct program *program)
{
    return !program->go && f->node_type && type_pointer_named(&program->types, f->node_type + (*f->node_type == '*'));
}

bool binding_make(struct nodes *n, struct program *program, struct drd_error *e)
{
    struct binding *b = n->now;
    if (!file_choose(n, program))
        return true;
    if (program->go && b->package && b->file->node_type && !go_type_find(b, program, e))
        return false;

    if (!program->go && probe_file_samples_at_calls(b->file))
        b->calls = call_samples_create();
    if (b->file->node_name && !b->file->places)
        return global_bind(n, program, e);

    b->place = xcalloc(b->file->places, sizeof *b->place);
    for (size_t i = 0; i < b->file->places; i++) {
        struct drd_error why = {0};
        b->place[i].block = &b->file->place[i];
        if (place_bind(n, program, &b->place[i], &why))
            continue;
        if (!b->package && !i) { /* A file without a package is for the programs that have its first place. */
            if (!n->misfit.exit_code && has_node_type(b->file, program)) /* The place may have been renamed. */
                n->misfit = why;
            sites_fini(&b->place->callers);
            b->file = NULL;
            return true;
        }
        if (!checks_disable(n, block_checks(b->place[i].block), &why))
            return error_copy(e, &why);
    }
    if (!program->go && b->file->node_type)
        native_type_find(b);
    return places_check(n, program, e);
}

void binding_free(struct binding *b)
{
    for (size_t i = 0; b->file && b->place && i < b->file->places; i++) {
        sites_fini(&b->place[i].sites);
        sites_fini(&b->place[i].callers);
        sends_destroy(b->place[i].sends);
    }
    for (size_t i = 0; i < b->lets.capacity; i++) {
        struct kept_value *k = b->lets.slot[i].value;
        free(k ? k->bytes : NULL);
        free(k);
    }
    map_free(&b->requests);
    map_free(&b->handed);
    map_fini(&b->owners);
    map_fini(&b->places);
    map_fini(&b->campaigns);
    map_fini(&b->copies);
    map_fini(&b->lets);
    sites_fini(&b->reuse.sites);
    tests_destroy(b->tests);
    borrows_destroy(b->borrows);
    senders_destroy(b->senders);
    call_samples_destroy(b->calls);
    test_writes_destroy(b->test_writes);
    free(b->entry_words);
    free(b->delivery);
    free(b->abandoned);
    free(b->place);
    free(b);
}
