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
static void make_word(struct run_nodes *c, size_t node)
{
    char word[40];
    snprintf(word, sizeof word, "%s", *c->name[node] ? c->name[node] : "?");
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
        make_word(c, i);
}

void run_nodes_fini(struct run_nodes *c)
{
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

const char *run_node_word(const struct run_nodes *c, uint32_t number)
{
    int node = run_node_of(c, number);
    return node < 0 ? "?" : c->word[node];
}
