/* What a guess does for Rust: it finds the node among the arguments of the project's functions, takes the roles from
 * their names, and samples `after change`. */
#include <stdlib.h>
#include <string.h>

#include "guess/draft.h"
#include "guess/rust_fields.h"
#include "probe/apply.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/rust_functions.h"
#include "values/rust_value.h"

#define TYPES_TRIED 3

struct choice {
    struct guess *guess;
    char (*tried)[GO_NAME]; /* the types to skip, up to an empty name; may be NULL */
    unsigned score;
};

struct search {
    struct program *program;
    struct map units;
    struct map seen; /* by name and size: each unit describes a type again */
    struct type **type;
    size_t types;
    size_t functions, unoptimized;
};

/* Reports and messages have these functions too, and often no others. */
static bool is_derived(const char *name)
{
    static const char *const names[] = {"fmt", "clone", "eq", "ne", "hash", "cmp", "partial_cmp", "from", "into"};
    const size_t length = strcspn(name, "<");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (text_bytes_are(name, length, names[i]))
            return true;
    }
    return *name == '{' || text_starts(name, "serialize") || text_starts(name, "encode");
}

static void function_see(void *search, const struct rust_function *f)
{
    struct search *s = search;
    struct rust_parameter first[RUST_PARAMETERS];
    if (!f->is_own || is_derived(f->name) || !rust_parameters(s->program, f, first))
        return;

    s->functions++;
    s->unoptimized += first->is_in_frame;
    struct type *t = type_ready(first->type);
    t = t->kind == TYPE_POINTER ? type_ready(t->element) : t;
    const uint64_t key = map_pair_key(map_text_key(t->name), t->size * 256 + t->fields);
    if (t->kind == TYPE_POINTER || map_get(&s->seen, key))
        return;
    map_put(&s->seen, key, t);
    if (rust_type_is_promising(t))
        *ARRAY_ADD(s->type, s->types) = t;
}

static void role_name_see(struct rust_draft *d, const char *name)
{
    size_t length;
    const enum rust_role role = rust_role_of(name);
    name = rust_short_name(name, &length);
    if (role == RUST_LEADER || role == RUST_CANDIDATE)
        snprintf(role == RUST_LEADER ? d->leader : d->candidate, LEARNED_VALUE, "\"%.*s\"", (int)length, name);
}

/* The roles are the variants of an enum, or the arguments of the node's other instances. */
static void roles_find(struct rust_draft *d, const struct search *s, const struct type *node, const struct type *role)
{
    for (size_t i = 0; role->kind != TYPE_STRUCT && i < role->fields; i++)
        role_name_see(d, role->field[i].name);
    for (size_t i = 0; role->kind == TYPE_STRUCT && i < s->types; i++) {
        const struct type *t = s->type[i];
        for (size_t k = 0; !strncmp(t->name, node->name, strcspn(node->name, "<") + 1) && k < t->fields; k++)
            role_name_see(d, type_ready(t->field[k].type)->name);
    }
}

static void owners_find(struct rust_draft *d, const struct rust_fields *f, const struct layout *l)
{
    static const enum meaning state[] = {MEANS_TERM, MEANS_VOTE, MEANS_ROLE, MEANS_LOG, MEANS_COMMIT};
    for (size_t i = 0; i < sizeof state / sizeof *state; i++) {
        const struct rust_leaf *leaf = rust_leaf_find(f, layout_find(l, state[i]));
        size_t known = 0;
        while (leaf && known < d->owners && !text_is(d->owner[known], leaf->owner))
            known++;
        if (leaf && *leaf->owner && known == d->owners)
            text_copy(leaf->owner, d->owner[d->owners++], LAYOUT_PATH);
    }
}

static void type_keep(struct guess *g, const struct search *s, struct type *t, const struct rust_fields *f,
                      struct layout *l)
{
    const int length = (int)strcspn(t->name, "<");
    free(f->plain->name);
    f->plain->name = xasprintf("%s.%.*s", f->crate, length, t->name);
    rust_layout_restore(f, l);
    guess_layout_keep(g, l);
    snprintf(g->type, sizeof g->type, "%.*s", length, t->name);
    snprintf(g->package, sizeof g->package, "%s::%.*s", f->crate, length, t->name);

    const struct layout_field *role = layout_find(l, MEANS_ROLE);
    g->rust = (struct rust_draft){.is_rust = true};
    owners_find(&g->rust, f, l);
    if (role && text_starts(role->path, "type("))
        roles_find(&g->rust, s, t, rust_leaf_find(f, role)->type);
}

static bool was_tried(const struct choice *c, const struct type *t)
{
    const size_t length = strcspn(t->name, "<");
    for (size_t i = 0; c->tried && *c->tried[i]; i++) {
        if (text_bytes_are(t->name, length, c->tried[i]))
            return true;
    }
    return false;
}

static bool program_see(void *choice, struct program *p)
{
    struct choice *c = choice;
    struct search s = {.program = p};
    if (p->go)
        return false;

    struct layout *l = xmalloc(sizeof *l);
    bool has_one = false;
    rust_functions_each(p, function_see, &s);
    const bool is_optimized = s.unoptimized < s.functions / 3; /* The functions that borrow a node may be inlined. */
    for (size_t i = 0; i < s.types && !is_optimized; i++) {
        struct rust_fields f;
        if (was_tried(c, s.type[i]))
            continue;
        rust_fields_read(&f, s.type[i], &s.units);
        unsigned score = layout_read(l, &(struct layout_reach){0}, f.plain);
        score = score && layout_find(l, MEANS_ID) ? score + (s.type[i]->kind == TYPE_VARIANT) : 0;
        has_one |= score != 0;
        if (score > c->score) {
            c->score = score;
            type_keep(c->guess, &s, s.type[i], &f, l);
        }
        rust_fields_fini(&f);
    }
    map_fini(&s.seen);
    map_free(&s.units);
    free(s.type);
    free(l);
    return has_one;
}

static bool type_choose(struct guess *g, const struct probe_request *r, char (*tried)[GO_NAME])
{
    struct choice c = {g, .tried = tried};
    const bool is_found = probe_programs_each(r, program_see, &c, NULL);
    return is_found;
}

bool guess_rust_find(struct guess *g, const struct probe_request *r)
{
    return type_choose(g, r, NULL);
}

static void roles_name(struct guess *g)
{
    struct learned *l = &g->learned;
    if (!*g->rust.leader)
        return;
    l->role = layout_find(&g->layout, MEANS_ROLE);
    text_copy(g->rust.leader, l->leader, sizeof l->leader);
    text_copy(g->rust.candidate, l->candidate, sizeof l->candidate);
    if (text_is(l->dead, l->leader) || text_is(l->dead, l->candidate) || strcasestr(l->dead, "follower"))
        *l->dead = 0;
}

/* The best names may be those of a report, or of a struct that is taken apart when the node starts. */
bool guess_rust_learn(struct guess **g, const struct probe_request *r, guess_learn_fn learn_from, const void *runs,
                      struct drd_error *e)
{
    char tried[TYPES_TRIED + 1][GO_NAME] = {0};
    struct drd_error why = {0};
    bool is_usable = learn_from(*g, runs, &why);
    text_copy((*g)->type, tried[0], GO_NAME);
    for (size_t i = 1; i < TYPES_TRIED && *tried[i - 1] && (!is_usable || (*g)->learned.evidence < SAW_TERMS); i++) {
        struct guess *other = xcalloc(1, sizeof *other), *worse = other;
        const bool has_run = type_choose(other, r, tried) && learn_from(other, runs, &(struct drd_error){0});
        text_copy(other->type, tried[i], GO_NAME);
        if (has_run && (!is_usable || other->learned.evidence >= SAW_TERMS)) {
            worse = *g;
            *g = other;
            is_usable = true;
        }
        free(worse);
    }
    if (is_usable)
        roles_name(*g);
    return is_usable || error_copy(e, &why);
}

void guess_rust_places_write(const struct guess *g, FILE *out)
{
    for (size_t i = 0; i < g->rust.owners; i++)
        fprintf(out, "    %-10s %s\n", "owns", g->rust.owner[i]);
    fputs("\nafter change\n", out);
}

/* Rust moves values, so even a draft needs an id. The term shows restarts. */
char *guess_rust_draft_write(const struct guess *g)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "guessed\npackage %s\nnode n %s\n", g->package, g->type);
    guess_field_write("id", layout_find(&g->layout, MEANS_ID), out);
    guess_field_write("term", layout_find(&g->layout, MEANS_TERM), out);
    samples_columns_write(&g->layout, out);
    guess_rust_places_write(g, out);
    fclose(out);
    return text;
}
