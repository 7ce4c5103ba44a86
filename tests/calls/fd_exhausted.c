/* Each call that makes descriptors, with none or one left. A call that fails has no effect. */
#include "net.h"
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>

#define LIMIT 1024

union control {
    struct cmsghdr header;
    char room[CMSG_SPACE(2 * sizeof(int))];
};

static void pairs_fail(void)
{
    int ends[2];
    SAY(pipe(ends));
    SAY(pipe2(ends, O_CLOEXEC));
    SAY(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
    SAY(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends));
    SAY(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends));
}

static void singles_fail(int listener)
{
    sigset_t none;
    sigemptyset(&none);
    SAY(socket(AF_INET, SOCK_STREAM, 0));
    SAY(accept(listener, NULL, NULL));
    SAY(open("new", O_WRONLY | O_CREAT, 0644));
    SAY(open("old", O_WRONLY | O_TRUNC));
    SAY(open("/proc/self/status", O_RDONLY));
    SAY(dup(listener));
    SAY(fcntl(listener, F_DUPFD, 0));
    SAY(fcntl(listener, F_DUPFD, -1));
    SAY(fcntl(listener, F_DUPFD, LIMIT));
    SAY(epoll_create1(0));
    SAY(eventfd(0, 0));
    SAY(timerfd_create(CLOCK_MONOTONIC, 0));
    SAY(signalfd(-1, &none, 0));
    SAY(memfd_create("memory", 0));
}

/* Sends two descriptors, and prints how many arrive. */
static void rights_pass(const int ends[2])
{
    char byte = 0;
    union control c = {
        .header = {.cmsg_len = CMSG_LEN(2 * sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
    struct iovec v = {&byte, 1};
    struct msghdr m = {.msg_iov = &v, .msg_iovlen = 1, .msg_control = &c, .msg_controllen = sizeof c};
    memcpy(CMSG_DATA(&c.header), (int[]){STDERR_FILENO, STDERR_FILENO}, 2 * sizeof(int));
    MUST(sendmsg(ends[0], &m, 0));
    SAY(recvmsg(ends[1], &m, 0));
    FACT(m.msg_flags & MSG_CTRUNC);
    printf("%zu arrived\n", m.msg_controllen ? (c.header.cmsg_len - CMSG_LEN(0)) / sizeof(int) : 0);
}

int main(void)
{
    struct sockaddr_in address;
    struct stat old;
    int ends[2];
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){LIMIT, LIMIT}));
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
    const int listener = listening4(&address), file = MUST(open("old", O_WRONLY | O_CREAT, 0644));
    MUST(write(connected4(&address), "x", 1));
    MUST(write(file, "old", 3));
    int last = -1;
    for (int fd; (fd = dup(file)) >= 0;)
        last = fd;

    pairs_fail();
    singles_fail(listener);
    rights_pass(ends);
    SAY(access("new", F_OK));
    MUST(fstat(file, &old));
    FACT(old.st_size == 3);

    MUST(close(last));
    pairs_fail();
    rights_pass(ends);
    MUST(close(last));
    FACT(accept(listener, NULL, NULL) == last);
    SAY(read(last, &old, 1));
    return 0;
}
