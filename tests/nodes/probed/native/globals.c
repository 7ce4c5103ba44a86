/* A node in global variables, to whose entries no type leads. With IDLE, it exits before any election. */
#include <stdlib.h>

struct entry {
    int term, value;
};

static int g_id, g_term, g_voted_for, g_commit, g_length;
static enum { FOLLOWER, CANDIDATE, LEADER } g_duty;
static void *g_bytes;

static void *node_create(int id)
{
    g_id = id;
    if (getenv("IDLE"))
        exit(0);
    return NULL;
}

static void node_vote(void *unused, int term, int candidate)
{
    g_term = term;
    g_voted_for = candidate;
    g_duty = candidate == g_id ? CANDIDATE : FOLLOWER;
}

static void node_win(void *unused)
{
    g_duty = LEADER;
}

static void node_append(void *unused, int value)
{
    struct entry *all = g_bytes = realloc(g_bytes, (g_length + 1) * sizeof *all);
    all[g_length++] = (struct entry){g_term, value};
}

static void node_commit(void *unused, int index)
{
    g_commit = index;
}

static void node_free(void *unused)
{
}

#include "cluster.h"
