/* cluster PROTOCOL [FIRST_ID [VALUE]]: three processes whose fields have Raft's names, whatever their protocol.
 *
 * The first node leads, and commits two values. The second node misses the next value, and then takes over. Every
 * protocol is correct except `careless`, a Raft that votes for a shorter log. With PRINTS in the environment, the nodes
 * print their state. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NODES = 3, ENTRIES = 16, ALL = -1, NOBODY = -1 };
enum protocol { RAFT, CARELESS, PAXOS, VIEWS, ZAB, CHAIN, BACKUP, BULLY, PROTOCOLS };
enum kind { TIMEOUT, PROPOSE, DEAFEN, STOP, ASK, GRANT, STORE, STORED };

struct entry {
    int term, command;
};

struct node {
    int id, term, voted_for, commit_index, log_length;
    enum { FOLLOWER, CANDIDATE, LEADER } role;
    struct entry log[ENTRIES];
};

struct packet {
    enum kind kind;
    int from, number, decided, count;
    struct entry slot[ENTRIES];
};

static enum protocol protocol;
static int wire[NODES][2], first;
static bool is_deaf;

static void state_print(const struct node *n)
{
    if (!getenv("PRINTS"))
        return;
    printf("DRD state id=%d term=%d vote=%d commit=%d role=%c log=", n->id, n->term, n->voted_for, n->commit_index,
           "FCL"[n->role]);
    for (int i = 0; i < n->log_length; i++)
        printf("%d:%d ", n->log[i].term, n->log[i].command);
    printf("\n");
    fflush(stdout);
}

static void tell(const struct node *n, int to, enum kind kind)
{
    struct packet p = {kind, n->id, n->term, n->commit_index, .count = n->log_length};
    memcpy(p.slot, n->log, sizeof p.slot);
    state_print(n);
    for (int id = first; id < first + NODES; id++) {
        if (to == ALL ? id != n->id : id == to)
            send(wire[id - first][0], &p, sizeof p, 0);
    }
}

static void log_take(struct node *n, const struct packet *p)
{
    memcpy(n->log, p->slot, sizeof n->log);
    n->log_length = p->count;
}

static void lead(struct node *n)
{
    n->role = LEADER;
    for (int i = n->commit_index; (protocol == PAXOS || protocol == CHAIN) && i < n->log_length; i++)
        n->log[i].term = n->term;
    tell(n, ALL, STORE);
}

static void on_timeout(struct node *n)
{
    if (protocol != ZAB) /* Zab elects first, and its leader then begins an epoch. */
        n->term++;
    if (protocol == CHAIN || protocol == BACKUP) {
        lead(n);
        return;
    }
    n->role = CANDIDATE;
    n->voted_for = protocol == BULLY ? n->voted_for : n->id;
    tell(n, ALL, ASK);
    if (protocol == BULLY) { /* Nobody has objected. */
        usleep(5000);
        lead(n);
    }
}

static void on_ask(struct node *n, const struct packet *p)
{
    const bool is_behind = protocol == RAFT && p->count < n->log_length;
    if (protocol == BULLY || p->number + (protocol == ZAB) <= n->term)
        return;
    n->term = p->number;
    n->role = protocol == VIEWS ? CANDIDATE : FOLLOWER;
    n->voted_for = is_behind ? NOBODY : p->from;
    if (!is_behind)
        tell(n, p->from, GRANT);
}

static void on_grant(struct node *n, const struct packet *p)
{
    if (p->number != n->term || n->role != CANDIDATE)
        return;
    if (protocol != RAFT && protocol != CARELESS && p->count > n->log_length)
        log_take(n, p);
    n->term += protocol == ZAB;
    lead(n);
}

static void on_store(struct node *n, const struct packet *p)
{
    if (p->number < n->term)
        return;
    n->term = p->number;
    n->role = FOLLOWER;
    n->voted_for = protocol == BULLY ? p->from : n->voted_for;
    log_take(n, p);
    if (p->decided > n->commit_index)
        n->commit_index = p->decided;
    tell(n, p->from, STORED);
}

static void handle(struct node *n, const struct packet *p)
{
    if (is_deaf && p->kind >= ASK)
        return;
    switch (p->kind) {
    case TIMEOUT: on_timeout(n); break;
    case ASK: on_ask(n, p); break;
    case GRANT: on_grant(n, p); break;
    case STORE: on_store(n, p); break;
    case PROPOSE:
        if (n->role != LEADER)
            break;
        n->log[n->log_length++] = (struct entry){n->term, p->number};
        tell(n, ALL, STORE);
        break;
    case STORED:
        if (p->number == n->term && p->count > n->commit_index && n->log[p->count - 1].term == n->term)
            n->commit_index = p->count;
        break;
    case DEAFEN: is_deaf = p->number; break;
    case STOP: exit(0);
    }
}

static void serve(struct node *n)
{
    struct packet p;
    state_print(n);
    while (recv(wire[n->id - first][1], &p, sizeof p, 0) > 0) {
        handle(n, &p);
        state_print(n);
    }
    exit(1);
}

static void ask(int node, enum kind kind, int value)
{
    usleep(20000);
    send(wire[node][0], &(struct packet){kind, .number = value}, sizeof(struct packet), 0);
}

int main(int count, char **word)
{
    static const char *const names[PROTOCOLS] = {"raft", "careless", "paxos",  "views",
                                                 "zab",  "chain",    "backup", "bully"};
    while (protocol < PROTOCOLS && (count < 2 || strcmp(word[1], names[protocol]) != 0))
        protocol++;
    if (protocol == PROTOCOLS)
        return 2;
    first = count > 2 ? atoi(word[2]) : 1;
    int value = count > 3 ? atoi(word[3]) : 10;
    for (int i = 0; i < NODES; i++)
        socketpair(AF_UNIX, SOCK_SEQPACKET, 0, wire[i]);
    for (int i = 0; i < NODES; i++) {
        if (!fork())
            serve(&(struct node){first + i, .voted_for = NOBODY});
    }

    ask(0, TIMEOUT, 0);
    ask(0, PROPOSE, value++);
    ask(0, PROPOSE, value++);
    ask(1, DEAFEN, true);
    ask(0, PROPOSE, value++);
    ask(1, DEAFEN, false);
    ask(1, TIMEOUT, 0);
    ask(1, PROPOSE, value++);
    ask(1, PROPOSE, value++);
    ask(2, TIMEOUT, 0);
    ask(2, PROPOSE, value++);
    for (int i = 0; i < NODES; i++)
        ask(i, STOP, 0);
    while (wait(NULL) > 0)
        continue;
    return 0;
}
