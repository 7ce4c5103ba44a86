/* The test that DRD simulates. It starts the servers, proposes commands, and injects random faults. It fails soon after
 * two different entries were committed at one index.
 *
 *     own_raft_cluster SERVER
 *
 * At its end it prints every state that the servers had, for truth.py. */
#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common.h"

#define ROUNDS_CORRECT 8
#define ROUNDS_WITH_BUG 20
#define EVERYBODY (~0u)

struct pipe_ends {
    int read, write;
};

static struct server {
    pid_t pid;
    int orders;
    unsigned reach;
    struct truth state;
    struct pipe_ends to[NODES_MOST];
} servers[NODES_MOST];

static const char *program;
static int count;
static struct pipe_ends truths;
static FILE *history;
static struct entry committed[LOG_MOST + 1];
static bool has_diverged;

/* ---- servers ---- */

/* Moves a descriptor above those that a server inherits. */
static int move_up(int fd)
{
    const int moved = fcntl(fd, F_DUPFD_CLOEXEC, PIPE_TO(NODES_MOST));
    must(moved >= 0, "fcntl");
    close(fd);
    return moved;
}

static struct pipe_ends pipe_open(int flags)
{
    int ends[2];
    must(!pipe2(ends, flags), "pipe2");
    return (struct pipe_ends){move_up(ends[0]), move_up(ends[1])};
}

static void give_order(int node, struct order order)
{
    must(write(servers[node].orders, &order, sizeof order) == sizeof order, "a server has ended");
}

static void set_reach(int node, unsigned reach)
{
    servers[node].reach = reach;
    give_order(node, (struct order){ORDER_REACH, reach});
}

static void exec_server(int node, int orders)
{
    const char number[] = {'0' + node, 0}, name[] = {'s', 'a' + node, 0};
    dup2(orders, STDIN_FILENO);
    dup2(truths.write, TRUTH_FD);
    for (int peer = 0; peer < count; peer++) {
        if (peer != node && setting_is("transport", "pipes")) {
            dup2(servers[peer].to[node].read, PIPE_FROM(peer));
            dup2(servers[node].to[peer].write, PIPE_TO(peer));
        }
    }
    if (setting_is("named", "yes"))
        setenv("DRD_NODE", name, 1);
    execl(program, program, number, NULL);
    err(2, "%s", program);
}

static void start(int node, unsigned reach)
{
    const struct pipe_ends orders = pipe_open(0);
    servers[node].pid = fork();
    must(servers[node].pid >= 0, "fork");
    if (!servers[node].pid)
        exec_server(node, orders.read);
    close(orders.read);
    servers[node].orders = orders.write;
    set_reach(node, reach);
}

static void restart(int node)
{
    if (has_diverged || setting_is("restarts", "no"))
        return;
    int status;
    kill(servers[node].pid, SIGKILL);
    waitpid(servers[node].pid, &status, 0);
    must(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL, "a server has ended");
    close(servers[node].orders);
    start(node, servers[node].reach);
}

/* ---- the truth ---- */

/* Returns false once all servers have ended. */
static bool read_truth(void)
{
    struct truth t;
    if (read(truths.read, &t, sizeof t) != sizeof t)
        return false;
    servers[t.node].state = t;
    fprintf(history, "~ %d %d %d %d %d %d %d", t.node, t.pid, t.term, t.role == LEADER, t.commit, t.snapshot_term,
            t.first);
    for (int i = 0; i < t.count; i++) {
        const int index = t.first + i;
        fprintf(history, " %d/%s", t.entries[i].term, t.entries[i].command);
        if (index > t.commit)
            continue;
        if (!committed[index].term)
            committed[index] = t.entries[i];
        has_diverged |= strcmp(committed[index].command, t.entries[i].command) != 0;
    }
    fputc('\n', history);
    return true;
}

static void watch(int ms)
{
    const long end = now_ms() + ms;
    for (long left = ms; left > 0; left = end - now_ms()) {
        if (poll(&(struct pollfd){.fd = truths.read, .events = POLLIN}, 1, left) > 0)
            read_truth();
    }
}

/* ---- faults ---- */

/* Every node that believes that it leads gets its own command. */
static void propose(void)
{
    static unsigned number;
    for (int node = 0; node < count; node++) {
        if (servers[node].state.role == LEADER)
            give_order(node, (struct order){ORDER_PROPOSE, ++number});
    }
    watch(5 + random_below(2 * HEARTBEAT_MS));
}

/* Returns the leader of the highest term, or any node if none leads. */
static int find_leader(void)
{
    int leader = random_below(count), term = 0;
    for (int node = 0; node < count; node++) {
        if (servers[node].state.role == LEADER && servers[node].state.term > term) {
            leader = node;
            term = servers[node].state.term;
        }
    }
    return leader;
}

/* The largest minority, of this node and the next ones. */
static unsigned minority_from(int first)
{
    unsigned nodes = 0;
    for (int i = 0; i < count / 2; i++)
        nodes |= 1u << (first + i) % count;
    return nodes;
}

/* A node in neither set reaches everybody. */
static void partition(unsigned left, unsigned right)
{
    for (int node = 0; node < count; node++) {
        if (left & 1u << node)
            set_reach(node, ~right);
        else
            set_reach(node, right & 1u << node ? ~left : EVERYBODY);
    }
}

static void expire_timer(int node)
{
    give_order(node % count, (struct order){.kind = ORDER_CAMPAIGN});
}

/* Both sides append entries at the same index. */
static void isolate_leader(void)
{
    const int leader = find_leader();
    partition(minority_from(leader), ~minority_from(leader));
    propose();
    watch(2 * ELECTION_MS);
    propose();
    if (random_below(2)) {
        expire_timer(leader + count - 1 - random_below(2));
        watch(HEARTBEAT_MS);
    }
}

/* A bare majority commits an entry. Then one of its members restarts, and joins the nodes that lack the entry. */
static void change_sides(void)
{
    const int leader = find_leader(), mover = (leader + count / 2) % count;
    partition(minority_from(mover + 1), ~minority_from(mover + 1));
    propose();
    partition(minority_from(leader), ~minority_from(leader));
    restart(mover);
    expire_timer(mover + 1);
    watch(ELECTION_MS);
    propose();
}

/* Two candidates of one term compete for the only node that both reach, and that node restarts. */
static void compete(void)
{
    const int bridge = find_leader(), left = bridge + 1, right = left + count / 2;
    partition(minority_from(left), minority_from(right));
    expire_timer(left);
    expire_timer(right);
    watch(HEARTBEAT_MS / 2);
    restart(bridge);
    watch(2 * HEARTBEAT_MS);
    propose();
}

static void restart_some(void)
{
    for (int node = 0; node < count; node++) {
        if (random_below(2))
            restart(node);
    }
    watch(ELECTION_MS);
}

static void run_rounds(void)
{
    static void (*const faults[])(void) = {isolate_leader, isolate_leader, change_sides, compete, restart_some};
    const int rounds = setting_is("bug", "none") ? ROUNDS_CORRECT : ROUNDS_WITH_BUG;
    watch(2 * ELECTION_MS);
    for (int round = 0; round < rounds && !has_diverged; round++) {
        propose();
        faults[random_below(sizeof faults / sizeof *faults)]();
        partition(0, 0);
        watch(HEARTBEAT_MS + random_below(ELECTION_MS));
    }
}

int main(int argc, char **argv)
{
    char *text;
    size_t size;
    must(argc == 2, "usage: own_raft_cluster SERVER");
    program = argv[1];
    count = node_count();
    history = open_memstream(&text, &size);
    truths = pipe_open(0);
    for (int node = 0; node < count; node++) {
        for (int peer = 0; peer < count; peer++) {
            if (peer != node && setting_is("transport", "pipes"))
                servers[node].to[peer] = pipe_open(O_NONBLOCK);
        }
    }
    for (int node = 0; node < count; node++)
        start(node, EVERYBODY);

    run_rounds();

    for (int node = 0; node < count; node++)
        close(servers[node].orders);
    close(truths.write);
    while (read_truth())
        continue;
    for (int status; wait(&status) > 0;)
        must(!status, "a server has failed");
    fclose(history);
    printf("\n%s%s\n", text, has_diverged ? "FAIL: the servers committed different commands" : "PASS");
    return has_diverged;
}
