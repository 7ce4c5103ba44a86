/* Search trees and skip lists that an application wrote itself. Their shape depends on the order of insertions and on
 * random numbers, and a restore changes it. So only their elements count, in order.
 *
 * The names of the links are only a hint: a trie has a field `next` too. forest_settle checks that no node was lost. */
#include <stdlib.h>
#include <string.h>

#include "states/walk.h"
#include "util/alloc.h"

/* The offsets of a node's links. */
struct node_links {
    uint64_t left, right; /* of a skip list: `right` is that of its levels */
    bool is_list, has_slice;
};

struct tree_node {
    struct type *type;
    uint64_t address;
    uint64_t root; /* the node at which the walk entered its tree */
};

struct addresses {
    uint64_t *at;
    size_t count, room;
};

static void address_add(struct addresses *list, uint64_t address)
{
    ARRAY_GROW(list->at, list->count + 1, list->room);
    list->at[list->count++] = address;
}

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

static bool is_element_field(const struct type *node, const struct type_field *f)
{
    return !is_link(node, f);
}

static struct item element_walk(struct walk *w, struct value node)
{
    struct item out = walk_fields(w, node, is_element_field);
    out.type = node.type;
    return out;
}

/* A sentinel, or a node that is being changed, may be reached twice. */
static bool node_visit(struct walk *w, struct map *visited, struct value root, uint64_t address)
{
    struct forest *f = &w->forest;
    if (!address || map_get(visited, address) || !walk_goes_on(w))
        return false;
    map_put(visited, address, w);
    if (!map_get(&f->elements, address)) {
        map_put(&f->elements, address, w);
        *ARRAY_ADD(f->node, f->nodes) = (struct tree_node){root.type, address, root.address};
    }
    return true;
}

/* A sentinel stands for nil. It is reached several times, and has no children other than itself. */
static void sentinel_note(struct walk *w, const struct node_links *links, uint64_t revisited)
{
    const uint64_t left = link_read(w, revisited + links->left);
    const uint64_t right = link_read(w, revisited + links->right);
    if (left == revisited || (!left && !right))
        map_put(&w->forest.sentinels, revisited, w);
}

static void tree_collect(struct walk *w, struct value root, const struct node_links *links, struct item_list *list)
{
    struct map visited = {0};
    struct addresses stack = {0};
    for (uint64_t at = root.address;; at = link_read(w, at + links->right)) {
        for (; node_visit(w, &visited, root, at); at = link_read(w, at + links->left))
            address_add(&stack, at);
        if (at)
            sentinel_note(w, links, at);
        if (!stack.count)
            break;
        at = stack.at[--stack.count];
        const uint64_t left = link_read(w, at + links->left);
        if (left != at)
            item_list_add(list, (struct label){0}, element_walk(w, value_at(root.type, at)));
    }
    free(stack.at);
    map_fini(&visited);
}

static uint64_t lowest_level_read(struct walk *w, const struct node_links *links, uint64_t node)
{
    const uint64_t levels = node + links->right;
    if (!links->has_slice)
        return link_read(w, levels);
    return link_read(w, levels + 8) ? link_read(w, link_read(w, levels)) : 0;
}

static void list_collect(struct walk *w, struct value head, const struct node_links *links, struct item_list *list)
{
    struct map visited = {0};
    for (uint64_t at = head.address; node_visit(w, &visited, head, at); at = lowest_level_read(w, links, at))
        item_list_add(list, (struct label){0}, element_walk(w, value_at(head.type, at)));
    map_fini(&visited);
}

/* A pointer into a tree that was read already stands for one element. */
bool tree_walk(struct walk *w, struct value node, struct item *out)
{
    struct node_links links;
    struct item_list list = {0};
    const bool is_plain = !w->plain_nodes || map_get(w->plain_nodes, node.address);
    if (node.bytes || is_plain || !links_find(node.type, &links))
        return false;
    if (map_get(&w->forest.elements, node.address)) {
        *out = element_walk(w, node);
        return true;
    }
    (links.is_list ? list_collect : tree_collect)(w, node, &links, &list);
    if (list.count > 1)
        walk_skip_count(w, node.type, IMAGE_LINKS, list.count);
    *out = item_list_finish(w, &list, ITEM_SEQUENCE, node.address + links.right);
    return true;
}

/* ---- the check ---- */

/* Adds the nodes that any link of a node points to. A sentinel has none: its parent may have been deleted. */
static void targets_add(struct walk *w, const struct type *t, uint64_t node, struct addresses *out)
{
    if (map_get(&w->forest.sentinels, node))
        return;
    for (const struct type_field *f = t->field; f < t->field + t->fields; f++) {
        if (!is_link(t, f))
            continue;
        uint64_t start = node + f->offset, target;
        uint64_t count = f->type->kind == TYPE_ARRAY ? f->type->count : 1;
        if (f->type->kind == TYPE_SEQUENCE) {
            count = link_read(w, start + f->type->length_at);
            start = link_read(w, start);
        }
        if (!walk_has_room(w, count, sizeof target))
            return;
        for (uint64_t i = 0; i < count && reader_word(w->reader, start + i * sizeof target, &target); i++) {
            if (target)
                address_add(out, target);
        }
    }
}

static void plain_nodes_add(struct walk *w, const struct type *t, uint64_t root)
{
    struct addresses stack = {0};
    address_add(&stack, root);
    while (stack.count && !w->is_too_large) {
        const uint64_t at = stack.at[--stack.count];
        if (map_get(w->plain_nodes, at) || !walk_goes_on(w))
            continue;
        map_put(w->plain_nodes, at, w->plain_nodes);
        targets_add(w, t, at, &stack);
    }
    free(stack.at);
}

bool forest_settle(struct walk *w)
{
    const struct forest *f = &w->forest;
    struct addresses targets = {0};
    bool is_whole = true;
    for (size_t i = 0; i < f->nodes && !w->is_too_large; i++) {
        targets.count = 0;
        targets_add(w, f->node[i].type, f->node[i].address, &targets);
        size_t known = 0;
        while (known < targets.count && map_get(&f->elements, targets.at[known]))
            known++;
        if (known < targets.count) {
            plain_nodes_add(w, f->node[i].type, f->node[i].root);
            is_whole = false;
        }
    }
    free(targets.at);
    return is_whole;
}

void forest_fini(struct forest *f)
{
    map_fini(&f->elements);
    map_fini(&f->sentinels);
    free(f->node);
}
