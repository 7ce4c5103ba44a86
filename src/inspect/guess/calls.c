/* What the types and functions of a program add to a guess: crashes, messages and members. */
#include "guess/calls.h"

#include <stdlib.h>
#include <string.h>

#include "guess/outlets.h"
#include "probe/apply.h"
#include "util/alloc.h"

bool calls_have_place(const struct calls *c, const char *place)
{
    struct sites sites = {0};
    resolve_place(c->program, place, c->guess->package, NULL, &sites);
    const bool has_one = sites.count > 0;
    sites_fini(&sites);
    return has_one;
}

void calls_return_write(const struct calls *c, const char *place)
{
    const struct sampling *s = &c->guess->sampling;
    fprintf(c->places, "optional after %s\n%s", place, s->after_methods && !s->busy && !s->lock ? "    sample\n" : "");
}

static bool is_object(struct type *t)
{
    return t->kind == TYPE_POINTER && struct_of(t);
}

/* The test harness of MIT's labs crashes a node by taking a copy of its storage. The node itself may run on. */
static void crashes_write(struct calls *c)
{
    static const char *const copiers[] = {"Copy", "Checkpoint"};
    const struct type_field *f = field_matching(c->node, "^persister$", is_object);
    f = f ? f : field_matching(c->node, "persist|stor|disk", is_object);
    const char *dot = f ? strchr(struct_of(f->type)->name, '.') : NULL;
    for (size_t i = 0; dot && c->guess->is_allocated && i < sizeof copiers / sizeof *copiers; i++) {
        char *place = xasprintf("*.(*%s).%s(s pointer) (result pointer)", dot + 1, copiers[i]);
        if (calls_have_place(c, place)) {
            fprintf(c->places,
                    "\n# A test crashes a node by copying its storage, and restarts it with the copy.\n"
                    "optional at %s\n    gone\noptional after %s\n    copy s, result\n",
                    place, place);
            c->guess->calls.has_crashes = true;
        }
        free(place);
    }
    if (c->guess->calls.has_crashes)
        fprintf(c->node_lines, "    owns       n.%s\n", f->name);
}

static bool program_read(void *context, struct program *p)
{
    struct guess *g = context;
    const bool is_new = p->go && !g->calls.places && program_has_package(p->go, g->package);
    struct calls c = {g, p, is_new ? struct_of(type_of_go_name(&p->types, g->type, g->package)) : NULL,
                      .is_id = g->learned.id->kind == FIELD_TEXT ? type_is_string : type_is_number};
    struct sites births = {0};
    if (c.node && g->is_allocated) /* A test program may have the type, while its servers are other programs. */
        resolve_go_allocations(p, NULL, c.node, "", &births);
    const bool has_nodes = c.node && (births.count || !g->is_allocated);
    sites_fini(&births);
    if (!has_nodes)
        return false;

    size_t size[2];
    c.node_lines = xopen_memstream(&g->calls.node_lines, &size[0]);
    c.places = xopen_memstream(&g->calls.places, &size[1]);
    crashes_write(&c);
    messages_write(&c);
    members_write(&c);
    g->outlets = outlets_find(&c);
    fclose(c.node_lines);
    fclose(c.places);
    return true;
}

void guess_calls_find(struct guess *g, const struct probe_request *r)
{
    probe_programs_each(r, program_read, g, NULL);
}

void guess_calls_fini(struct guess *g)
{
    free(g->calls.node_lines);
    free(g->calls.places);
    g->calls = (struct guessed_calls){0};
}
