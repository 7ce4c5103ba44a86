/* lockstep CHANNEL [hasty]: a leader and two followers that state marks, and answer each other much faster than their
 * time stamps advance. A hasty leader commits its last entry before it sends it. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "drd/drd.h"

enum { FOLLOWERS = 2, ENTRIES = 100 };

struct channel {
    int end[2]; /* as pipe(2) has them */
};

static void need(bool condition)
{
    if (!condition) {
        perror("lockstep");
        exit(2);
    }
}

static struct channel sockets_open(struct sockaddr *address, socklen_t length, int type)
{
    struct channel c = {{socket(address->sa_family, type, 0), socket(address->sa_family, type, 0)}};
    need(!bind(c.end[0], address, length) && !getsockname(c.end[0], address, &length));
    need((type == SOCK_DGRAM || !listen(c.end[0], 1)) && !connect(c.end[1], address, length));
    if (type == SOCK_STREAM)
        c.end[0] = accept(c.end[0], NULL, NULL);
    return c;
}

static struct channel channel_open(const char *kind, int number)
{
    struct channel c;
    struct sockaddr_in ip = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    snprintf(name.sun_path, sizeof name.sun_path, "channel%d", number);
    unlink(name.sun_path);
    if (!strcmp(kind, "pipe")) {
        need(!pipe(c.end));
    } else if (!strcmp(kind, "socketpair")) {
        need(!socketpair(AF_UNIX, SOCK_STREAM, 0, c.end));
    } else if (!strcmp(kind, "fifo")) {
        need(!mkfifo(name.sun_path, 0600));
        c.end[1] = open(name.sun_path, O_RDWR);
        c.end[0] = open(name.sun_path, O_RDONLY);
    } else if (!strcmp(kind, "udp")) {
        c = sockets_open((struct sockaddr *)&ip, sizeof ip, SOCK_DGRAM);
    } else {
        c = sockets_open((struct sockaddr *)&name, sizeof name, !strcmp(kind, "unix") ? SOCK_STREAM : SOCK_DGRAM);
    }
    return c;
}

static void put(struct channel c, uint64_t index)
{
    need(write(c.end[1], &index, sizeof index) == sizeof index);
}

static uint64_t get(struct channel c)
{
    uint64_t index;
    need(read(c.end[0], &index, sizeof index) == sizeof index);
    return index;
}

/* Index 0 stands for the election. */
static void store(uint64_t index)
{
    if (index)
        drd_append(index, 1, index);
    else
        drd_vote(1, 1);
}

static void follow(struct channel requests, struct channel answers)
{
    for (uint64_t index = 0; index < ENTRIES;) {
        index = get(requests);
        store(index);
        put(answers, index);
    }
    drd_commit(1);
}

/* Mostly the first answer is enough. Waiting for all now and then keeps the channels from filling. */
static void lead(const struct channel *requests, struct channel answers, bool is_hasty)
{
    unsigned awaited = 0;
    for (uint64_t index = 0; index <= ENTRIES; index++) {
        store(index);
        if (is_hasty && index == ENTRIES)
            drd_commit(index);
        for (int i = 0; i < FOLLOWERS; i++, awaited++)
            put(requests[i], index);
        for (awaited--; get(answers) != index;)
            awaited--;
        if (index)
            drd_commit(index);
        else
            drd_role(1, DRD_LEADER);
        for (; index % 4 == 0 && awaited; awaited--)
            get(answers);
    }
}

int main(int argc, char **argv)
{
    need(argc > 1);
    struct channel requests[FOLLOWERS];
    const struct channel answers = channel_open(argv[1], FOLLOWERS);
    for (int i = 0; i < FOLLOWERS; i++) {
        requests[i] = channel_open(argv[1], i);
        if (!fork()) {
            drd_node(2 + (uint64_t)i);
            follow(requests[i], answers);
            return 0;
        }
    }
    drd_node(1);
    lead(requests, answers, argc > 2);
    while (wait(NULL) > 0)
        continue;
    return 0;
}
