/* Writes a word, lets 30 ms pass, and so on: each time in another way. times.sh looks when the words were written. */
#include "check.h"
#include <poll.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/socket.h>

#define MS 30

static void say(const char *word)
{
    MUST(write(1, word, strlen(word)));
}

/* Without a look at the clock: that alone would tell the time. */
static void compute(void)
{
    struct timespec start, now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &start);
    do
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    while ((now.tv_sec - start.tv_sec) * 1000000000l + now.tv_nsec - start.tv_nsec < MS * 1000000l);
}

int main(void)
{
    struct timespec time = {0, MS * 1000000}, deadline;
    struct epoll_event event;
    struct pollfd none = {-1, 0, 0};
    int sockets[2], e = MUST(epoll_create1(0));
    char byte;
    sem_t never;
    sem_init(&never, 0, 0);
    say("begin\n");
    select(0, NULL, NULL, NULL, &(struct timeval){0, MS * 1000});
    say("select\n");
    pselect(0, NULL, NULL, NULL, &time, NULL);
    say("pselect\n");
    poll(&none, 1, MS);
    say("poll\n");
    ppoll(&none, 1, &time, NULL);
    say("ppoll\n");
    epoll_wait(e, &event, 1, MS);
    say("epoll_wait\n");
    nanosleep(&time, NULL);
    say("nanosleep\n");
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_nsec += MS * 1000000;
    if (deadline.tv_nsec >= 1000000000)
        deadline.tv_nsec -= 1000000000, deadline.tv_sec++;
    sem_timedwait(&never, &deadline);
    say("sem_timedwait\n");
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets));
    struct timeval longer = {0,
                             3 * MS * 1000}; /* A socket's limit counts timer ticks, and can end a few ticks early. */
    MUST(setsockopt(sockets[0], SOL_SOCKET, SO_RCVTIMEO, &longer, sizeof longer));
    read(sockets[0], &byte, 1);
    say("read\n");
    compute();
    say("compute\n");
    return 0;
}
