/* A node in global variables, whose log is a linked list. With IDLE, no variable ever changes. */
#include <stdlib.h>

struct entry {
    int term, value;
    struct entry *previous;
};

static int g_id, g_term, g_voted_for, g_commit, g_length;
static enum { FOLLOWER, CANDIDATE, LEADER } g_duty;
static void *g_newest;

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
    struct entry *e = malloc(sizeof *e);
    *e = (struct entry){g_term, value, g_newest};
    g_newest = e;
    g_length++;
}

static void node_commit(void *unused, int index)
{
    g_commit = index;
}

static void node_free(void *unused)
{
}

#include "cluster.h"
