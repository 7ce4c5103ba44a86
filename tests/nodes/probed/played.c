/* Plays the states of three nodes in one process, as its arguments say. It waits after each order, unless the order
 * begins with '+'. A node's log outlasts its restart, but its cache does not.
 *
 *   up N, down N         node N starts or stops           wipe N            it loses its log
 *   found N TERM         it leads alone                   elect N TERM      the running nodes elect it
 *   follow N TERM        it is a follower                 vote N FOR        it votes in its term
 *   put N INDEX TERM     its log now ends with that       commit N INDEX
 *   snapshot N INDEX TERM, which replaces its log         evict N INDEX     its cache begins after that index
 *   members N COUNT      nodes 1 to COUNT; 0: itself      wait SECONDS */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { NODES = 3, ENTRIES = 16 };
enum role { FOLLOWER, CANDIDATE, LEADER };

struct node {
    int id, term, vote, commit;
    enum role role;
    int snapshot, last, cached;
    int entry_term[ENTRIES];
    int member[NODES], members;
};

static struct node lives[32], *latest[NODES + 1];
static int is_up[NODES + 1];

void node_start(struct node *n)
{
    is_up[n->id] = 1;
}

void node_stop(struct node *n)
{
    is_up[n->id] = 0;
}

void entry_load(struct node *n, int index, int term)
{
    n->entry_term[index] = term;
}

static void up(int id)
{
    static struct node *n = lives;
    *++n = latest[id] ? *latest[id] : (struct node){.id = id, .member = {id}, .members = 1};
    n->role = FOLLOWER;
    n->commit = n->snapshot;
    n->cached = n->last + 1;
    latest[id] = n;
    node_start(n);
    for (int index = n->snapshot + 1; index <= n->last; index++)
        entry_load(n, index, n->entry_term[index]);
}

static void become(struct node *n, enum role role, int term, int vote)
{
    n->role = role;
    n->term = term;
    n->vote = vote;
}

static void elect(int id, int term)
{
    for (int i = 1; i <= NODES; i++) {
        if (is_up[i])
            become(latest[i], i == id ? LEADER : FOLLOWER, term, id);
    }
}

static void log_end(struct node *n, int index, int term)
{
    n->entry_term[index] = term;
    n->last = index;
}

static void obey(const char *word, int id, int a, int b)
{
    struct node *n = latest[id];
    if (!strcmp(word, "up")) {
        up(id);
    } else if (!strcmp(word, "down")) {
        node_stop(n);
    } else if (!strcmp(word, "wipe")) {
        n->last = n->snapshot = 0;
    } else if (!strcmp(word, "found")) {
        become(n, LEADER, a, id);
    } else if (!strcmp(word, "elect")) {
        elect(id, a);
    } else if (!strcmp(word, "follow")) {
        become(n, FOLLOWER, a, a == n->term ? n->vote : 0);
    } else if (!strcmp(word, "vote")) {
        n->vote = a;
    } else if (!strcmp(word, "put")) {
        log_end(n, a, b);
        n->cached = a < n->cached ? a : n->cached;
    } else if (!strcmp(word, "commit")) {
        n->commit = a;
    } else if (!strcmp(word, "snapshot")) {
        log_end(n, a, b);
        n->snapshot = n->commit = a;
        n->cached = a + 1;
    } else if (!strcmp(word, "evict")) {
        n->cached = a + 1;
    } else if (!strcmp(word, "wait")) {
        sleep((unsigned)id);
    } else if (!strcmp(word, "members")) {
        n->members = a ? a : 1;
        for (int i = 0; i < n->members; i++)
            n->member[i] = a ? i + 1 : id;
    }
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        char word[16];
        int id = 0, a = 0, b = 0;
        const int goes_on = *argv[i] == '+';
        if (sscanf(argv[i] + goes_on, "%15s %d %d %d", word, &id, &a, &b) < 2)
            return 2;
        obey(word, id, a, b);
        if (!goes_on)
            usleep(100);
    }
    return 0;
}
