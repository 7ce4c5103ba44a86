/* A node behind an opaque handle. Its log is behind another handle, and its entries have bytes that nodes do not share.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    char acks;
    long term;
    struct {
        int client_fd;
        unsigned char text[8];
    } command;
} entry_t;

typedef struct {
    int capacity, used;
    entry_t *items;
} log_t;

typedef struct {
    int id, term, voted_for, state, commit_idx;
    void *log;
} server_t;

static void node_init(void *handle, int id)
{
    server_t *s = handle;
    *s = (server_t){id, .voted_for = -1, .state = 1, .log = calloc(1, sizeof(log_t))};
}

static void *node_create(int id)
{
    void *handle = malloc(sizeof(server_t));
    node_init(handle, id);
    return handle;
}

static void node_vote(void *handle, int term, int candidate)
{
    server_t *s = handle;
    s->term = term;
    s->voted_for = candidate;
    s->state = candidate == s->id ? 2 : 1;
}

static void node_win(void *handle)
{
    server_t *s = handle;
    s->state = 3;
}

static void node_append(void *handle, int value)
{
    server_t *s = handle;
    log_t *log = s->log;
    if (log->used == log->capacity)
        log->items = realloc(log->items, (log->capacity += 3) * sizeof *log->items);
    entry_t *e = memset(&log->items[log->used++], s->id, sizeof *e);
    e->term = s->term;
    sprintf((char *)e->command.text, "x=%d", value);
}

static void node_commit(void *handle, int index)
{
    server_t *s = handle;
    s->commit_idx = index;
}

static void node_free(void *handle)
{
    server_t *s = handle;
    s->term = s->commit_idx = 0;
}

#include "cluster.h"
