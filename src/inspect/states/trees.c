/* Search trees and skip lists that an application wrote itself. Their shape depends on the order of insertions and on
 * random numbers, and a restore changes it. So only their elements count, in order. */
#include <stdlib.h>
#include <string.h>

#include "states/walk.h"
#include "util/alloc.h"

/* The offsets of a node's links. */
struct node_links {
    uint64_t left, right; /* of a skip list: `right` is that of its levels */
    bool is_list, has_slice;
};

static bool is_named(const char *name, const char *const *names)
{
    while (*names && strcasecmp(name, *names) != 0)
        names++;
    return *names != NULL;
}

static bool points_to(struct type *pointer, const struct type *node)
{
    return type_ready(pointer)->kind == TYPE_POINTER && pointer->element == node;
}

static bool is_link(const struct type *node, const struct type_field *f)
{
    struct type *t = type_ready(f->type);
    const bool is_list = t->kind == TYPE_ARRAY || t->kind == TYPE_SEQUENCE;
    return points_to(t, node) || (is_list && t->element && points_to(t->element, node));
}

static bool links_find(const struct type *node, struct node_links *out)
{
    static const char *const lefts[] = {"left", "l", "lo", "less", NULL};
    static const char *const rights[] = {"right", "r", "hi", "more", NULL};
    static const char *const pairs[] = {"children", "child", "link", "links", NULL};
    static const char *const levels[] = {"next", "nexts", "forward", "forwards", "levels", "tower", NULL};
    *out = (struct node_links){UINT64_MAX, UINT64_MAX, false, false};
    for (const struct type_field *f = node->field; f < node->field + node->fields; f++) {
        if (!f->type || !is_link(node, f))
            continue;
        if (f->type->kind == TYPE_POINTER) {
            out->left = is_named(f->name, lefts) ? f->offset : out->left;
            out->right = is_named(f->name, rights) ? f->offset : out->right;
        } else if (f->type->kind == TYPE_ARRAY && f->type->count == 2 && is_named(f->name, pairs)) {
            *out = (struct node_links){f->offset, f->offset + 8, false, false};
        } else if (is_named(f->name, levels)) {
            *out = (struct node_links){0, f->offset, true, f->type->kind == TYPE_SEQUENCE};
            break;
        }
    }
    return out->left != UINT64_MAX && out->right != UINT64_MAX;
}

bool tree_is_node(const struct type *t)
{
    struct node_links links;
    return t->address && links_find(t, &links);
}

static uint64_t link_read(struct walk *w, uint64_t address)
{
    uint64_t target;
    return address && reader_word(w->reader, address, &target) ? target : 0;
}

static struct item element_walk(struct walk *w, struct value node)
{
    struct item out = {.shape = ITEM_RECORD, .type = node.type, .address = node.address};
    out.child = arena_allocate(&w->image->arena, node.type->fields * sizeof out);
    for (const struct type_field *f = node.type->field; f < node.type->field + node.type->fields; f++) {
        if (is_link(node.type, f))
            continue;
        out.child[out.count] = walk_value(w, value_part(node, f->type, f->offset));
        out.child[out.count++].label = (struct label){f->name, (uint32_t)strlen(f->name), LABEL_FIELD};
    }
    return out;
}

/* A sentinel, or a node that is being changed, may be reached twice. */
static bool is_first_visit(struct walk *w, struct map *visited, uint64_t address)
{
    if (!address || map_get(visited, address) || !walk_goes_on(w))
        return false;
    map_put(visited, address, w);
    map_put(&w->tree_nodes, address, w);
    return true;
}

/* A sentinel stands for nil, and points to itself. */
static void tree_collect(struct walk *w, struct value root, const struct node_links *links, struct item_list *list)
{
    struct map visited = {0};
    uint64_t *stack = NULL;
    size_t depth = 0, room = 0;
    for (uint64_t at = root.address;; at = link_read(w, at + links->right)) {
        for (; is_first_visit(w, &visited, at); at = link_read(w, at + links->left)) {
            ARRAY_GROW(stack, depth + 1, room);
            stack[depth++] = at;
        }
        if (!depth)
            break;
        at = stack[--depth];
        const uint64_t left = link_read(w, at + links->left);
        if (left != at)
            item_list_add(list, (struct label){0}, element_walk(w, value_at(root.type, at)));
    }
    free(stack);
    map_fini(&visited);
}

static void list_collect(struct walk *w, struct value head, const struct node_links *links, struct item_list *list)
{
    struct map visited = {0};
    for (uint64_t at = head.address; is_first_visit(w, &visited, at);) {
        item_list_add(list, (struct label){0}, element_walk(w, value_at(head.type, at)));
        at = link_read(w, links->has_slice ? link_read(w, at + links->right) : at + links->right);
    }
    map_fini(&visited);
}

/* A pointer into a tree that was read already stands for one element. */
bool tree_walk(struct walk *w, struct value node, struct item *out)
{
    struct node_links links;
    struct item_list list = {0};
    if (node.bytes || !links_find(node.type, &links))
        return false;
    if (map_get(&w->tree_nodes, node.address)) {
        *out = element_walk(w, node);
        return true;
    }
    (links.is_list ? list_collect : tree_collect)(w, node, &links, &list);
    *out = item_list_finish(w, &list, ITEM_SEQUENCE, node.address + links.right);
    return true;
}
