/* Finds the struct of a Go program that looks like a Raft node, by the names of its fields. */
#include <stdlib.h>
#include <string.h>

#include "guess/draft.h"
#include "probe/apply.h"
#include "util/alloc.h"
#include "util/text.h"

#define ALLOCATED_SCORE 60 /* A struct that is only part of another one has no births of its own. */

static bool is_promising(const struct go_types *types, uint64_t descriptor)
{
    struct go_field field;
    for (uint64_t i = 0; go_field_at(types, descriptor, i, &field); i++) {
        if (layout_name_is_promising(field.name))
            return true;
    }
    return false;
}

static const char *name_keep(const char *name, char out[GO_NAME])
{
    text_copy(name ? name : "", out, GO_NAME);
    return name ? out : NULL;
}

static void struct_keep(struct guess *g, const struct layout *l)
{
    const struct layout_field *vote = layout_find(l, MEANS_VOTE);
    g->layout = *l;
    g->layout.entry_term = name_keep(l->entry_term, g->entry_term);
    for (size_t i = 0; i < LAYOUT_INDEXES; i++)
        g->layout.entry_index[i] = name_keep(l->entry_index[i], g->entry_index[i]);
    g->layout.entry_content = name_keep(l->entry_content, g->entry_content);
    g->is_vote_signed = vote && vote->type->kind == TYPE_INT;
    text_copy(strchr(l->type->name, '.') + 1, g->type, sizeof g->type);
}

static bool program_see(void *context, struct program *p)
{
    struct guess *g = context;
    if (!p->go)
        return false;

    struct layout *l = xmalloc(sizeof *l);
    bool has_one = false;
    for (uint64_t at = 0; (at = go_struct_find(&p->types.go, NULL, at)) != 0;) {
        char package[GO_NAME];
        struct sites births = {0};
        unsigned score = is_promising(&p->types.go, at) ? layout_read(l, &g->names, type_of_go(&p->types, at)) : 0;
        if (!score || !strchr(l->type->name, '.') || !type_go_package(&p->types, at, package) ||
            !program_has_package(p->go, package))
            continue;
        has_one = true;
        if (score + ALLOCATED_SCORE > g->score)
            resolve_go_allocations(p, NULL, l->type, "", &births);
        score += births.count ? ALLOCATED_SCORE : 0;
        if (score > g->score) {
            g->score = score;
            g->is_allocated = births.count > 0;
            text_copy(package, g->package, sizeof g->package);
            struct_keep(g, l);
        }
        sites_fini(&births);
    }
    free(l);
    return has_one;
}

struct guess *guess_create(const struct probe_request *r)
{
    struct guess *g = xcalloc(1, sizeof *g);
    layout_names_init(&g->names);
    const bool is_found = probe_programs_each(r, program_see, g, NULL);
    layout_names_fini(&g->names);
    if (is_found)
        return g;
    free(g);
    return NULL;
}

bool probe_guess_struct(const struct probe_request *r, char *out, size_t size)
{
    struct guess *g = guess_create(r);
    const bool is_found = g != NULL;
    if (is_found)
        snprintf(out, size, "%s.%s", text_base_name(g->package), g->type);
    free(g);
    return is_found;
}
