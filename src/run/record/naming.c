#include "record/naming.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/fault.h"
#include "util/search.h"

struct naming_count {
    char *name;
    bool program; /* a program's base name; else a node's */
    uint32_t count;
};

struct naming_given {
    uint32_t process;
    char node[FAULT_NAME];
};

void naming_fini(struct naming *n)
{
    for (size_t i = 0; i < n->count; i++)
        free(n->list[i].name);
    free(n->list);
    free(n->given);
    *n = (struct naming){0};
}

void naming_restart(struct naming *n)
{
    for (size_t i = 0; i < n->count; i++)
        n->list[i].count = 0;
}

static struct naming_count *find(struct naming *n, const char *name, bool program)
{
    for (size_t i = 0; i < n->count; i++)
        if (n->list[i].program == program && !strcmp(n->list[i].name, name))
            return &n->list[i];
    struct naming_count *list = realloc(n->list, (n->count + 1) * sizeof *list);
    if (!list)
        return NULL;
    n->list = list;
    list[n->count] = (struct naming_count){strdup(name), program, 0};
    return list[n->count].name ? &list[n->count++] : NULL;
}

bool naming_assign(struct naming *n, struct store_process *p, const char *node, const char *program,
                   const struct store_process *parent)
{
    bool named = node && *node;
    struct naming_count *c = find(n, named ? node : *program ? program : "process", !named);
    if (!c)
        return false;
    free(p->node);
    p->node = NULL;
    if (!named) {
        p->incarnation = 1;
        return asprintf(&p->node, "%s#%u", c->name, ++c->count) >= 0;
    }
    bool of_parent = parent && parent->node && !strcmp(parent->node, node);
    p->incarnation = of_parent ? parent->incarnation : ++c->count;
    return (p->node = strdup(node)) != NULL;
}

void naming_give(struct naming *n, uint32_t process, const char *node)
{
    struct naming_given *given = realloc(n->given, (n->givens + 1) * sizeof *given);
    if (!given)
        return;
    n->given = given;
    given[n->givens].process = process;
    snprintf(given[n->givens++].node, sizeof given->node, "%s", node);
}

static struct store_process *row_find(struct store_process **list, size_t count, uint32_t number)
{
    const size_t at = COUNT_BEFORE(k, count, list[k]->number < number);
    return at < count && list[at]->number == number ? list[at] : NULL;
}

bool naming_apply(struct naming *n, struct store_process **list, size_t count)
{
    for (size_t i = 0; i < n->givens; i++) {
        struct store_process *p = row_find(list, count, n->given[i].process);
        if (p && store_process_is_helper(p) && !naming_assign(n, p, n->given[i].node, "", row_find(list, count, p->parent)))
            return false;
    }
    return true;
}

static int by_node(const void *left, const void *right)
{
    const struct store_process *a = *(struct store_process *const *)left, *b = *(struct store_process *const *)right;
    int order = strcmp(a->node, b->node);
    return order ? order : a->number < b->number ? -1 : a->number > b->number;
}

/* A forked child runs its parent's program, whose path is in the parent's stream. Parents come before children. */
static void programs_inherit(struct store_process **list, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct store_process *p = list[i];
        const size_t at = COUNT_BEFORE(k, i, list[k]->number < p->parent);
        char *exe = p->forked && p->parent && at < i && list[at]->number == p->parent ? strdup(list[at]->exe) : NULL;
        if (exe) {
            free(p->exe);
            p->exe = exe;
        }
    }
}

void naming_close(struct store_process **list, size_t count)
{
    programs_inherit(list, count);
    naming_number_events(list, count);
}

void naming_number_events(struct store_process **list, size_t count)
{
    if (count)
        qsort(list, count, sizeof *list, by_node);
    for (size_t i = 0; i < count; i++) {
        bool goes_on = i && !strcmp(list[i - 1]->node, list[i]->node);
        list[i]->event_base = goes_on ? list[i - 1]->event_base + list[i - 1]->events : 0;
    }
}
