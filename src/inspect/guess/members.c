/* Guesses the list or map that holds the members of a node's cluster, and which of them vote. */
#include <stdlib.h>

#include "guess/calls.h"
#include "util/alloc.h"
#include "util/text.h"

#define DEPTH_MOST 4
#define CONFIGURATION_NAME "^((raft|cluster)?conf(ig(uration)?)?s?|member(ship|s)|cluster|latest|current)$"
#define OWNER_NAME "^(stor(age|e)|(raft|persistent|volatile)?state|core)$"

/* A field that may hold the members. */
struct list {
    char path[LAYOUT_PATH]; /* of its struct */
    struct type *owner;
    const struct type_field *field;
    const char *id; /* the field of an element that has its id; NULL: the element or the key is the id */
    int score;
};

static bool holds_ids(const struct calls *c, struct list *l)
{
    struct type *t = type_ready(l->field->type), *element = struct_of(t->element);
    if (t->kind == TYPE_MAP)
        return c->is_id(type_ready(t->key));
    if (t->kind != TYPE_SEQUENCE || type_is_string(t))
        return false;
    const struct type_field *id = element ? field_matching(element, "^(node|server|peer)?id$", c->is_id) : NULL;
    l->id = id ? id->name : NULL;
    return id || c->is_id(type_ready(t->element));
}

static bool is_flag_map(struct type *t)
{
    return t->kind == TYPE_MAP && type_is_flag(type_ready(t->element));
}

/* Returns the second value of the line, with its comma, to be freed; NULL if all members vote. */
static char *votes_find(const struct list *l)
{
    struct type *t = type_ready(l->field->type), *element = struct_of(t->element);
    const struct type_field *f;
    if (element && (f = field_matching(element, "^(is|can)?vot(er|ing|e)$", type_is_flag)))
        return xasprintf(", p.%s", f->name);
    if (element && (f = field_matching(element, "^(is)?(learner|nonvot(er|ing)|observer)$", type_is_flag)))
        return xasprintf(", !p.%s", f->name);
    if (t->kind == TYPE_MAP && (f = field_matching(l->owner, "^isvot(er|ing)$", is_flag_map)))
        return xasprintf(", %s.%s[id]", l->path, f->name);
    return NULL;
}

/* A list that says who votes is the configuration. Of the others the nearest is best, since the options that a node was
 * started with do not follow a membership change. */
static void list_search(const struct calls *c, struct type *t, const char *path, int depth, struct list *best)
{
    for (const struct type_field *f = t->field; f < t->field + t->fields; f++) {
        struct list l = {.owner = t, .field = f};
        struct type *inner = struct_of(f->type);
        text_copy(path, l.path, sizeof l.path);
        if (name_is_usual(f->name, MEANS_MEMBERS) && holds_ids(c, &l)) {
            char *votes = votes_find(&l);
            l.score = (votes ? 2 * DEPTH_MOST : DEPTH_MOST) - depth + 1;
            *best = l.score > best->score ? l : *best;
            free(votes);
        }
        const bool may_hold = f->is_embedded || name_matches(f->name, CONFIGURATION_NAME "|" OWNER_NAME);
        if (inner && may_hold && depth < DEPTH_MOST &&
            snprintf(l.path, sizeof l.path, "%s.%s", path, f->name) < LAYOUT_PATH)
            list_search(c, inner, l.path, depth + 1, best);
    }
}

void members_write(const struct calls *c)
{
    struct list l = {0};
    if (c->ends && c->guess->calls.has_grants)
        fprintf(c->node_lines, "    members    i for i, p in n.%s\n", c->ends);
    if (!c->ends)
        list_search(c, c->node, LAYOUT_NODE, 0, &l);
    if (!l.field)
        return;

    char *votes = votes_find(&l);
    const bool is_map = type_ready(l.field->type)->kind == TYPE_MAP;
    fprintf(c->node_lines, "    members    %s%s%s%s for %sp in %s.%s\n", is_map ? "id" : "p", l.id ? "." : "",
            l.id ? l.id : "", votes ? votes : "", is_map ? "id, " : "", l.path, l.field->name);
    if (!votes) /* A list of peers may lack the node itself. */
        fprintf(c->node_lines, "    members    %s  if len(%s.%s) > 0\n", c->guess->learned.id->path, l.path,
                l.field->name);
    free(votes);
}
