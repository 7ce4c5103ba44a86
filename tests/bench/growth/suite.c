/* A test suite in one process. Each test has its own cluster of three nodes, and prints GoogleTest's lines.
 *
 *   suite probes|lines|marks TESTS [PERIOD]
 *
 * The first argument says how the nodes report their state. With a PERIOD, every such test elects a leader that lacks a
 * committed entry. */
#include <drd/drd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NODES = 3, MOST_ENTRIES = 4 };

struct node {
    int id, term, vote, role, commit, length;
    int log[MOST_ENTRIES]; /* the entries' terms */
};

static bool prints, marks;

static void mark(const struct node *n, int kind, int a, int b, int c)
{
    if (marks)
        drd_mark(drd_mark_of(n->id, kind), a, b, c, NULL, 0);
}

/* The probe file samples the node here. */
static void changed(const struct node *n)
{
    static const char *const role[] = {
        [DRD_FOLLOWER] = "follower", [DRD_CANDIDATE] = "candidate", [DRD_LEADER] = "leader"};
    if (!prints) {
        getppid(); /* a new event, as for a message */
        return;
    }
    printf("DRD state id=%d term=%d vote=%d role=%s commit=%d log=", n->id, n->term, n->vote, role[n->role], n->commit);
    for (int i = 0; i < n->length; i++)
        printf("%d:x ", n->log[i]);
    putchar('\n');
}

static struct node *node_create(int id)
{
    struct node *n = calloc(1, sizeof *n);
    *n = (struct node){.id = id, .role = DRD_FOLLOWER};
    mark(n, DRD_MARK_NODE, id, 0, 0);
    changed(n);
    return n;
}

static void node_destroy(struct node *n)
{
    mark(n, DRD_MARK_STOP, 0, 0, 0);
    free(n);
}

static void role_take(struct node *n, int role)
{
    n->role = role;
    mark(n, DRD_MARK_ROLE, n->term, role, 0);
    changed(n);
}

/* The bug: a voter does not compare the logs. */
static void vote(struct node *n, int term, int candidate)
{
    n->term = term;
    n->vote = candidate;
    mark(n, DRD_MARK_TERM, term, 0, 0);
    mark(n, DRD_MARK_VOTE, term, candidate, 0);
    role_take(n, candidate == n->id ? DRD_CANDIDATE : DRD_FOLLOWER);
}

static void elect(struct node *leader, struct node *voter, int term)
{
    vote(leader, term, leader->id);
    vote(voter, term, leader->id);
    role_take(leader, DRD_LEADER);
}

static void append(struct node *n)
{
    n->log[n->length++] = n->term;
    mark(n, DRD_MARK_APPEND, n->length, n->term, 1);
    changed(n);
}

static void commit(struct node *n)
{
    n->commit = n->length;
    mark(n, DRD_MARK_COMMIT, n->commit, 0, 0);
    changed(n);
}

static void test_run(int number, bool fails)
{
    printf("[ RUN      ] Suite.Test%d\n", number);
    if (marks)
        drd_group(number);
    struct node *node[NODES];
    for (int i = 0; i < NODES; i++)
        node[i] = node_create(i + 1);

    elect(node[0], node[1], 1);
    vote(node[2], 1, node[0]->id);
    append(node[0]);
    append(node[1]);
    commit(node[0]);
    commit(node[1]);
    if (fails) {
        elect(node[2], node[1], 2);
        append(node[2]);
        printf("suite.c:%d: Failure\nthe entry is lost\n", __LINE__);
    }

    for (int i = 0; i < NODES; i++)
        node_destroy(node[i]);
    printf("[ %s ] Suite.Test%d (0 ms)\n", fails ? " FAILED " : "      OK", number);
}

int main(int argc, char **argv)
{
    if (argc < 3)
        return 2;
    prints = !strcmp(argv[1], "lines");
    marks = !strcmp(argv[1], "marks");
    const long tests = strtol(argv[2], NULL, 10);
    const long period = argc > 3 ? strtol(argv[3], NULL, 10) : 0;

    setlinebuf(stdout);
    for (int number = 1; number <= tests; number++)
        test_run(number, period && number % period == 0);
    return period && period <= tests;
}
