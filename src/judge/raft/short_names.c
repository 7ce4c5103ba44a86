#include "raft/short_names.h"

#include <stdlib.h>
#include <string.h>

#include "raft/model.h"
#include "util/alloc.h"
#include "util/text.h"

#define SHORT_MOST 12  /* characters of a name that is short enough */
#define DIGITS_MOST 6  /* Longer numbers are hashes, which nobody tells apart. */
#define NODES_MOST 512 /* Naming takes quadratic time. A run with more nodes keeps the long names. */
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const struct short_name *find_node(const struct short_names *names, const char *node)
{
    for (size_t i = 0; i < names->count; i++) {
        if (text_is(names->item[i].node, node))
            return &names->item[i];
    }
    return NULL;
}

static bool needs_name(const struct raft_model *m, const struct raft_process *p)
{
    if (p->node < 0)
        return false;
    if (*p->self)
        return true;
    return m->node[p->node].speaks && !raft_shared_is(&m->shared, p->number) && strlen(p->name) > SHORT_MOST;
}

/* The order in which nodes first spoke is not used, because it differs between the runs of one test. */
static int name_order(const void *a, const void *b)
{
    const struct short_name *x = a;
    const struct short_name *y = b;
    if (x->process != y->process)
        return x->process < y->process ? -1 : 1;
    return strverscmp(x->node, y->node);
}

static bool is_free(const struct short_names *names, const struct raft_model *m, const char *name)
{
    for (size_t i = 0; i < m->processes; i++) {
        if (text_is(m->process[i].name, name))
            return false;
    }
    for (size_t i = 0; i < names->count; i++) {
        if (text_is(names->item[i].name, name))
            return false;
    }
    return true;
}

/* What an id needs before it to be a name. NULL: the id is too long, or a shell or DRD would split it. */
static const char *id_prefix(const char *id)
{
    const size_t length = strlen(id);
    if (length && strspn(id, DIGITS) == length)
        return length <= DIGITS_MOST ? "n" : NULL;
    const bool is_word = strspn(id, LETTERS DIGITS) > 0 && strspn(id, LETTERS DIGITS "._-") == length;
    return is_word && length <= SHORT_MOST ? "" : NULL;
}

static void name_after_id(struct short_names *names, const struct raft_model *m, struct short_name *n)
{
    const char *prefix = id_prefix(n->id);
    if (!prefix)
        return;

    unsigned namesakes = 0, rank = 0;
    for (const struct short_name *other = names->item; other < names->item + names->count; other++) {
        namesakes += text_is(other->id, n->id);
        rank = other == n ? namesakes : rank;
    }
    char name[SHORT_NAME_SIZE];
    if (namesakes > 1)
        snprintf(name, sizeof name, "%.1s%.*s.%hu", prefix, SHORT_MOST, n->id, (unsigned short)rank);
    else
        snprintf(name, sizeof name, "%.1s%.*s", prefix, SHORT_MOST, n->id);
    if (is_free(names, m, name))
        text_copy(name, n->name, sizeof n->name);
}

static void number_the_rest(struct short_names *names, const struct raft_model *m)
{
    unsigned number = 0;
    for (struct short_name *n = names->item; n < names->item + names->count; n++) {
        while (!*n->name) {
            char name[SHORT_NAME_SIZE];
            snprintf(name, sizeof name, "n%u", ++number);
            if (is_free(names, m, name))
                text_copy(name, n->name, sizeof n->name);
        }
    }
}

void short_names_init(struct short_names *names, const struct raft_model *finished)
{
    *names = (struct short_names){0};
    for (const struct raft_process *p = finished->process; p < finished->process + finished->processes; p++) {
        if (!needs_name(finished, p) || find_node(names, p->name))
            continue;
        if (names->count == NODES_MOST) {
            short_names_fini(names);
            return;
        }
        struct short_name *n = ARRAY_ADD(names->item, names->count);
        *n = (struct short_name){.process = p->number};
        text_copy(p->name, n->node, sizeof n->node);
        text_copy(*p->self ? p->self : finished->node[p->node].id, n->id, sizeof n->id);
    }
    if (!names->count)
        return;

    qsort(names->item, names->count, sizeof *names->item, name_order);
    for (size_t i = 0; i < names->count; i++)
        name_after_id(names, finished, &names->item[i]);
    number_the_rest(names, finished);
}

void short_names_copy(struct short_names *to, const struct short_names *from)
{
    *to = (struct short_names){0};
    for (size_t i = 0; i < from->count; i++)
        *ARRAY_ADD(to->item, to->count) = from->item[i];
}

void short_names_fini(struct short_names *names)
{
    free(names->item);
    *names = (struct short_names){0};
}

const char *short_names_of(const struct short_names *names, const char *node)
{
    const struct short_name *n = find_node(names, node);
    return n ? n->name : node;
}

const struct short_name *short_names_find(const struct short_names *names, const char *name)
{
    const struct short_name *with_id = NULL;
    size_t with_ids = 0;
    for (const struct short_name *n = names->item; n < names->item + names->count; n++) {
        if (text_is(n->name, name) || text_is(n->node, name))
            return n;
        if (*name && text_is(n->id, name)) {
            with_id = n;
            with_ids++;
        }
    }
    return with_ids == 1 ? with_id : NULL;
}
