#include "store/run_nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

/* A node is a name: its incarnations, and the processes of each, are one. */
static uint32_t node_of(struct run_nodes *c, const char *name)
{
    size_t i = 0;
    while (i < c->count && strcmp(c->name[i], name))
        i++;
    if (i == c->count)
        c->name[c->count++] = name;
    return (uint32_t)i;
}

/* Names are cut and made words of: where that makes two of them one, a number tells them apart. */
static void make_word(struct run_nodes *c, size_t node, const char *name)
{
    char word[40];
    snprintf(word, sizeof word, "%s", *name ? name : "?");
    for (char *p = word; *p; p++)
        if ((unsigned char)*p <= 0x20 || (unsigned char)*p > 0x7e)
            *p = '_';
    snprintf(c->word[node], sizeof c->word[node], "%s", word);
    for (size_t i = 0; i < node; i++)
        if (!strcmp(c->word[i], c->word[node])) {
            snprintf(c->word[node], sizeof c->word[node], "%s~%zu", word, node + 1);
            i = (size_t)-1; /* from the start: that may be somebody's name too; then it grows */
            strncat(word, "~", sizeof word - strlen(word) - 1);
        }
}

void run_nodes_init(struct run_nodes *c, const struct store_process *process, size_t processes)
{
    *c = (struct run_nodes){.process = process, .processes = processes};
    c->name = xcalloc(processes + 1, sizeof *c->name);
    c->node = xcalloc(processes + 1, sizeof *c->node);
    c->word = xcalloc(processes + 1, sizeof *c->word);
    for (size_t i = 0; i < processes; i++)
        c->node[i] = node_of(c, process[i].node);
    for (size_t i = 0; i < c->count; i++)
        make_word(c, i, c->name[i]);
    c->outer = c->count;
}

static uint64_t member_key(uint32_t process, const struct run_member *member)
{
    return map_pair_key((uint64_t)process << 32 | member->group, map_text_key(member->id));
}

static void inner_add(struct run_nodes *c, uint32_t host, const char *name, const char *word)
{
    size_t inners = c->count - c->outer;
    struct run_inner *inner = ARRAY_ADD(c->inner, inners);
    *inner = (struct run_inner){xstrdup(name), host};
    c->name = xrealloc(c->name, (c->count + 1) * sizeof *c->name);
    c->word = xrealloc(c->word, (c->count + 1) * sizeof *c->word);
    c->name[c->count] = inner->name;
    make_word(c, c->count++, word);
}

void run_nodes_add_member(struct run_nodes *c, const struct run_member *member, const char *name, const char *word)
{
    const int host = run_node_of(c, member->process);
    if (host < 0)
        return;

    size_t node = 0;
    while (node < c->count && strcmp(c->name[node], name))
        node++;
    if (node == c->count)
        inner_add(c, (uint32_t)host, name, word);
    map_put(&c->members, member_key(member->process, member), (void *)(node + 1));
    map_put(&c->members, member_key(0, member), (void *)(node + 1));
}

int run_node_of_member(const struct run_nodes *c, const struct run_member *member)
{
    return c->members.count ? (int)(uintptr_t)map_get(&c->members, member_key(member->process, member)) - 1 : -1;
}

bool run_node_is_inner(const struct run_nodes *c, int node)
{
    return node >= 0 && (size_t)node >= c->outer;
}

size_t run_node_host(const struct run_nodes *c, size_t node)
{
    return node < c->outer ? node : c->inner[node - c->outer].host;
}

void run_nodes_fini(struct run_nodes *c)
{
    for (size_t i = c->outer; c->inner && i < c->count; i++)
        free(c->inner[i - c->outer].name);
    free(c->inner);
    c->inner = NULL;
    map_fini(&c->members);
    free(c->name);
    free(c->node);
    free(c->word);
    c->word = NULL;
    c->name = NULL;
    c->node = NULL;
}

const struct store_process *run_node_process(const struct run_nodes *c, uint32_t number)
{
    return store_process_find(c->process, c->processes, number);
}

int run_node_of(const struct run_nodes *c, uint32_t number)
{
    const struct store_process *p = run_node_process(c, number);
    return p ? (int)c->node[p - c->process] : -1;
}

const char *run_node_event(const struct run_nodes *c, uint32_t number, uint64_t sequence, char out[RUN_NODES_EVENT])
{
    const struct store_process *p = run_node_process(c, number);
    if (p)
        event_name(p, sequence, out, RUN_NODES_EVENT);
    else
        snprintf(out, RUN_NODES_EVENT, "?");
    return out;
}

const char *run_node_own_event(const struct run_nodes *c, int node, uint32_t number, uint64_t sequence,
                               char out[RUN_NODES_EVENT])
{
    const struct store_process *p = run_node_process(c, number);
    if (!p || !run_node_is_inner(c, node))
        return run_node_event(c, number, sequence, out);

    struct store_process renamed = *p;
    renamed.node = c->word[node];
    event_name(&renamed, sequence, out, RUN_NODES_EVENT);
    return out;
}
