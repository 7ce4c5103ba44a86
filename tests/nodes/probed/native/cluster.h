/* One election and some commits, for the nodes of cli/probe/probe_guess_native.sh. The file that includes this one
 * defines how a node keeps its state. With any argument, node 3 stores a wrong command at index 2. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NODES = 3 };

static int wire[NODES + 1][2]; /* from node 1 to each other node */
static int has_bug, entries;
void *newest_node; /* Without it, the optimizer keeps a node in registers. */

static void send_number(int fd, int number)
{
    if (send(fd, &number, sizeof number, 0) != sizeof number)
        abort();
}

static int receive_number(int fd)
{
    int number;
    if (recv(fd, &number, sizeof number, 0) != sizeof number)
        abort();
    return number;
}

static void ask_followers(int number)
{
    for (int to = 2; to <= NODES; to++) {
        send_number(wire[to][0], number);
        receive_number(wire[to][0]);
    }
}

static void lead(void *node)
{
    node_vote(node, 1, 1);
    ask_followers(1);
    node_win(node);
    for (int index = 1; index <= entries; index++) {
        node_append(node, 10 * index);
        ask_followers(10 * index);
        node_commit(node, index);
        ask_followers(index);
    }
}

static void follow(void *node, int number)
{
    const int fd = wire[number][1];
    node_vote(node, receive_number(fd), 1);
    send_number(fd, 1);
    for (int index = 1; index <= entries; index++) {
        node_append(node, receive_number(fd) + (has_bug && number == 3 && index == 2));
        send_number(fd, 1);
        node_commit(node, receive_number(fd));
        send_number(fd, 1);
    }
}

static void *serve(void *argument)
{
    const int number = (int)(long)argument;
    void *node = newest_node = node_create(number);
    usleep(20000);
    if (number == 1)
        lead(node);
    else
        follow(node, number);
    node_free(node);
    usleep(20000);
    return NULL;
}

/* The same without a system call. A unit test begins in a term that no election has led to. */
static int step_all(int term)
{
    void *node[NODES + 1];
    for (int number = 1; number <= NODES; number++)
        node[number] = node_create(number);
    for (int number = 1; number <= NODES; number++)
        node_vote(node[number], term, 1);
    node_win(node[1]);
    for (int index = 1; index <= entries; index++) {
        for (int number = 1; number <= NODES; number++)
            node_append(node[number], 10 * index + (has_bug && number == 3 && index == 2));
        for (int number = 1; number <= NODES; number++)
            node_commit(node[number], index);
    }
    return has_bug;
}

int main(int argc, char **argv)
{
    entries = getenv("ENTRIES") ? atoi(getenv("ENTRIES")) : 4;
    has_bug = argc > 1 && *argv[1];
    if (getenv("STEPS_IN_TERM"))
        return step_all(atoi(getenv("STEPS_IN_TERM")));

    for (int to = 2; to <= NODES; to++)
        socketpair(AF_UNIX, SOCK_STREAM, 0, wire[to]);

    pthread_t thread[NODES + 1];
    for (long number = 1; number <= NODES; number++) {
        if (getenv("THREADS"))
            pthread_create(&thread[number], NULL, serve, (void *)number);
        else if (!fork())
            return serve((void *)number) != NULL;
    }
    for (int number = 1; number <= NODES; number++) {
        if (getenv("THREADS"))
            pthread_join(thread[number], NULL);
        else
            wait(NULL);
    }
    return has_bug;
}
