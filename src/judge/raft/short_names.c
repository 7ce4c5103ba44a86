#include "raft/short_names.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "raft/model.h"
#include "util/alloc.h"
#include "util/text.h"

#define SHORT_MOST 12  /* characters of a name that is short enough */
#define DIGITS_MOST 6  /* Longer numbers are hashes, which nobody tells apart. */
#define NODES_MOST 512 /* Naming takes quadratic time. A run with more nodes keeps the long names. */
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* ---- choosing the names ---- */

/* The processes with one long name. */
struct candidate {
    const struct raft_process *first;
    uint64_t events;
    const char *word; /* after which it is named; NULL: it gets no name of its own */
    struct short_name made;
};

struct naming {
    const struct raft_model *model;
    struct candidate *item;
    size_t count;
};

static bool is_long(const struct raft_process *p)
{
    return *p->self || strlen(p->name) > SHORT_MOST;
}

static bool is_named_by_user(const struct raft_process *p)
{
    return !*p->self && !strchr(p->name, '#');
}

static bool needs_name(const struct raft_model *m, const struct raft_process *p)
{
    if (p->node < 0)
        return false;
    if (*p->self)
        return true;
    return m->node[p->node].speaks && !raft_shared_is(&m->shared, p->number) && (is_long(p) || !is_named_by_user(p));
}

static void candidate_add(struct naming *all, const struct raft_process *p)
{
    for (size_t i = 0; i < all->count; i++) {
        if (text_is(all->item[i].made.node, p->name)) {
            all->item[i].events = MAX(all->item[i].events, p->event_end);
            return;
        }
    }
    struct candidate *c = ARRAY_ADD(all->item, all->count);
    *c = (struct candidate){p, p->event_end, .made.process = p->number};
    text_copy(p->name, c->made.node, sizeof c->made.node);
    text_copy(*p->self ? p->self : all->model->node[p->node].id, c->made.id, sizeof c->made.id);
}

/* The order in which nodes first spoke is not used, because it differs between the runs of one test. */
static int name_order(const void *a, const void *b)
{
    const struct short_name *x = &((const struct candidate *)a)->made;
    const struct short_name *y = &((const struct candidate *)b)->made;
    if (x->process != y->process)
        return x->process < y->process ? -1 : 1;
    return strverscmp(x->node, y->node);
}

static bool is_free(const struct naming *all, const char *name)
{
    for (size_t i = 0; i < all->model->processes; i++) {
        if (text_is(all->model->process[i].name, name))
            return false;
    }
    for (size_t i = 0; i < all->count; i++) {
        if (text_is(all->item[i].made.name, name))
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

static void name_after_word(struct naming *all, struct candidate *c)
{
    const char *prefix = c->word ? id_prefix(c->word) : NULL;
    if (!prefix)
        return;

    unsigned namesakes = 0, rank = 0;
    for (const struct candidate *other = all->item; other < all->item + all->count; other++) {
        namesakes += other->word && text_is(other->word, c->word);
        rank = other == c ? namesakes : rank;
    }
    char name[SHORT_NAME_SIZE];
    if (namesakes > 1)
        snprintf(name, sizeof name, "%.1s%.*s.%hu", prefix, SHORT_MOST, c->word, (unsigned short)rank);
    else
        snprintf(name, sizeof name, "%.1s%.*s", prefix, SHORT_MOST, c->word);
    if (is_free(all, name))
        text_copy(name, c->made.name, sizeof c->made.name);
}

static void names_give(struct naming *all)
{
    for (size_t i = 0; i < all->count; i++)
        name_after_word(all, &all->item[i]);

    unsigned number = 0;
    for (struct candidate *c = all->item; c < all->item + all->count; c++) {
        while (c->word && !*c->made.name) {
            char name[SHORT_NAME_SIZE];
            snprintf(name, sizeof name, "n%u", ++number);
            if (is_free(all, name))
                text_copy(name, c->made.name, sizeof c->made.name);
        }
    }
}

static void former_names_give(struct naming *all)
{
    for (struct candidate *c = all->item; c < all->item + all->count; c++)
        c->word = is_long(c->first) ? c->made.id : NULL;
    names_give(all);
    for (struct candidate *c = all->item; c < all->item + all->count; c++) {
        memcpy(c->made.former, c->made.name, sizeof c->made.former);
        *c->made.name = '\0';
    }
}

/* The previous incarnation of the same member, or NULL. */
static struct candidate *predecessor_of(const struct naming *all, struct candidate *c)
{
    const struct raft_node *node = all->model->node;
    for (size_t i = (size_t)(c - all->item); i-- > 0 && !is_named_by_user(c->first);) {
        const struct raft_process *p = all->item[i].first;
        if (!is_named_by_user(p) && node[p->node].member == node[c->first->node].member)
            return &all->item[i];
    }
    return NULL;
}

static void member_names_give(struct naming *all)
{
    for (struct candidate *c = all->item; c < all->item + all->count; c++) {
        const char *own_name = all->model->node[c->first->node].own_name;
        struct candidate *earlier = predecessor_of(all, c);
        c->word = id_prefix(own_name) ? own_name : c->made.id;
        if (earlier || is_named_by_user(c->first) || (!is_long(c->first) && !id_prefix(c->word)))
            c->word = NULL;
        if (earlier && !earlier->word && !predecessor_of(all, earlier)) /* No process's name is right for both. */
            earlier->word = earlier->made.id;
    }
    names_give(all);
    for (struct candidate *c = all->item; c < all->item + all->count; c++) {
        const struct candidate *earlier = predecessor_of(all, c);
        if (!earlier)
            continue;
        memcpy(c->made.name, earlier->made.name, sizeof c->made.name);
        c->made.event_base = earlier->made.event_base + earlier->events;
    }
}

void short_names_init(struct short_names *names, const struct raft_model *finished)
{
    struct naming all = {.model = finished};
    *names = (struct short_names){0};
    for (size_t i = 0; i < finished->processes && all.count <= NODES_MOST; i++) {
        if (needs_name(finished, &finished->process[i]))
            candidate_add(&all, &finished->process[i]);
    }
    if (all.count && all.count <= NODES_MOST) {
        qsort(all.item, all.count, sizeof *all.item, name_order);
        former_names_give(&all);
        member_names_give(&all);
    }
    for (size_t i = 0; i < all.count; i++) {
        if (*all.item[i].made.name || *all.item[i].made.former)
            *ARRAY_ADD(names->item, names->count) = all.item[i].made;
    }
    free(all.item);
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

void short_names_use_former(struct short_names *names)
{
    for (size_t i = 0; i < names->count; i++) {
        struct short_name *n = &names->item[i];
        memcpy(n->name, n->former, sizeof n->name);
        n->event_base = 0;
    }
}

/* ---- printing them ---- */

static const struct short_name *find_node(const struct short_names *names, const char *node)
{
    for (size_t i = 0; i < names->count; i++) {
        if (*names->item[i].name && text_is(names->item[i].node, node))
            return &names->item[i];
    }
    return NULL;
}

const char *short_names_of(const struct short_names *names, const char *node)
{
    const struct short_name *n = find_node(names, node);
    return n ? n->name : node;
}

/* A node's witness may be an event of another process, such as the recorder's fault. */
void short_names_event(const struct short_names *names, const char *node, const struct store_process *p,
                       uint64_t sequence, char *out, size_t size)
{
    const struct short_name *n = find_node(names, node);
    const bool is_inside = n && (n->process == p->number || text_is_below(node, p->node));
    if (!is_inside)
        n = find_node(names, p->node);
    if (n)
        snprintf(out, size, "%s@%" PRIu64, n->name, n->event_base + p->event_base + sequence);
    else
        event_name(p, sequence, out, size);
}

/* The node whose long name begins the text. A name without '#' could also be a path in a program's message. */
static const struct short_name *name_at(const struct short_names *names, const char *text)
{
    const struct short_name *longest = NULL;
    for (size_t i = 0; i < names->count; i++) {
        const struct short_name *n = &names->item[i];
        const bool is_there = text_starts(text, n->node) && !isalnum((unsigned char)text[strlen(n->node)]);
        if (is_there && *n->name && strchr(n->node, '#') && (!longest || strlen(n->node) > strlen(longest->node)))
            longest = n;
    }
    return longest;
}

char *short_names_apply(const struct short_names *names, const char *text)
{
    if (!names->count || !strchr(text, '#'))
        return xstrdup(text);

    char *result = NULL;
    size_t size;
    FILE *out = xopen_memstream(&result, &size);
    for (const char *at = text; *at;) {
        const bool is_in_word = at > text && strchr(LETTERS DIGITS "._-", at[-1]);
        const struct short_name *n = is_in_word ? NULL : name_at(names, at);
        if (!n) {
            fputc(*at++, out);
            continue;
        }
        fputs(n->name, out);
        at += strlen(n->node);
        if (*at == '@' && isdigit((unsigned char)at[1])) {
            fprintf(out, "@%" PRIu64, n->event_base + (uint64_t)strtoull(at + 1, NULL, 10));
            at += 1 + strspn(at + 1, DIGITS);
        }
    }
    fclose(out);
    return result;
}

/* ---- reading them ---- */

const struct short_name *short_names_find(const struct short_names *names, const char *name)
{
    const struct short_name *former = NULL;
    const struct short_name *with_id = NULL;
    bool is_id_unique = true;
    for (size_t i = 0; i < names->count && *name; i++) {
        const struct short_name *n = &names->item[i];
        if (text_is(n->name, name) || text_is(n->node, name))
            return n;
        if (text_is(n->former, name))
            former = n;
        if (text_is(n->id, name) && !n->event_base) {
            is_id_unique &= !with_id;
            with_id = n;
        }
    }
    return former || !is_id_unique ? former : with_id;
}

bool short_names_select(const struct short_names *names, const char *name, const struct short_name *n)
{
    const struct short_name *first = short_names_find(names, name);
    const bool is_of_member = *first->name && (text_is(first->name, name) || text_is(first->id, name));
    return n == first || (is_of_member && text_is(n->name, first->name));
}
