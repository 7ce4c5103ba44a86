/* Two processes that make calls at random, fitting ones and others, on descriptors of every kind, of which each has a
 * duplicate. What they are answered means nothing: two runs of one seed are compared (tests/cli/simulate/lease.sh). */
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/time.h>
#include <sys/uio.h>

#include "../calls/net.h"

#define CALLS 4000
#define COUNT(array) (sizeof(array) / sizeof *(array))

enum { TCP, UNIX, PIPE_IN, PIPE_OUT, COUNTER, REGULAR, LISTENER, KINDS };

static int descriptor[KINDS][2], set;
static struct sockaddr_in address;
static char buffer[100000];

static uint32_t below(size_t limit)
{
    uint32_t number;
    MUST(getrandom(&number, sizeof number, 0));
    return (uint32_t)(number % limit);
}

static size_t some_size(void)
{
    static const size_t sizes[] = {0, 1, 3, 4, 8, 8, 8, 20, 100, 1000, 3000, 5000};
    return below(60) ? sizes[below(COUNT(sizes))] : sizeof buffer;
}

static int some_flags(void)
{
    static const int flags[] = {0, 0, 0, MSG_DONTWAIT, MSG_NOSIGNAL, MSG_PEEK};
    return flags[below(COUNT(flags))];
}

static void *some_memory(void)
{
    for (int i = 0; i < 3; i++)
        buffer[below(20)]++;
    return below(100) ? buffer : (void *)8;
}

static long rare_call(int fd, bool may_shut)
{
    struct pollfd watched = {fd, POLLIN, 0};
    struct epoll_event ready[4];
    switch (below(6)) {
    case 0: return poll(&watched, 1, 1);
    case 1: return epoll_wait(set, ready, COUNT(ready), 0);
    case 2: return pread(fd, buffer, 100, below(1000));
    case 3: return usleep(below(300));
    case 4: return may_shut && !below(4) ? shutdown(fd, (int)below(3)) : 0;
    default:
        fd = MUST(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
        (void)connect(fd, (struct sockaddr *)&address, sizeof address);
        return close(fd);
    }
}

static long call(int fd, bool may_shut)
{
    static const uint32_t events[] = {EPOLLIN, EPOLLOUT, EPOLLIN | EPOLLET, EPOLLIN | EPOLLONESHOT};
    struct epoll_event event = {events[below(COUNT(events))], {.u64 = (uint64_t)fd}};
    void *memory = some_memory();
    const size_t size = some_size();
    const struct iovec part[] = {{buffer, below(9)}, {memory, size}};
    switch (below(9)) {
    case 0:
    case 1: return read(fd, memory, size);
    case 2: return recv(fd, memory, size, some_flags());
    case 3: return write(fd, memory, size);
    case 4: return send(fd, memory, size, some_flags());
    case 5: return writev(fd, part, 2);
    case 6: return epoll_ctl(set, below(8) ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &event);
    case 7: return accept4(fd, NULL, NULL, SOCK_NONBLOCK);
    default: return rare_call(fd, may_shut);
    }
}

static void on_alarm(int number)
{
    const int saved = errno;
    (void)!write(descriptor[REGULAR][0], &number, sizeof number);
    errno = saved;
}

/* It stays with one kind for a while: what was asked about lately is what a lease has. */
static void work(const int fd[KINDS])
{
    const struct itimerval often = {{0, 700}, {0, 700}};
    uint32_t kind = 0;
    for (int i = 0; i < KINDS; i++) {
        MUST(fcntl(fd[i], F_SETFL, O_NONBLOCK));
        descriptor[i][0] = fd[i];
        descriptor[i][1] = MUST(dup(fd[i]));
    }
    set = MUST(epoll_create1(0));
    signal(SIGPIPE, SIG_IGN);
    signal(SIGALRM, on_alarm);
    MUST(setitimer(ITIMER_REAL, &often, NULL));
    for (int i = 0; i < CALLS; i++) {
        if (!below(12))
            kind = below(3) ? below(KINDS) : TCP;
        call(descriptor[kind][below(2)], i > CALLS * 3 / 4);
    }
}

int main(void)
{
    int fd[KINDS], pair[2], status = 0;
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
    MUST(pipe(&fd[PIPE_IN]));
    fd[COUNTER] = MUST(eventfd(0, 0));
    fd[REGULAR] = MUST(open("random_calls.out", O_RDWR | O_CREAT | O_TRUNC, 0600));
    fd[LISTENER] = listening4(&address);

    const pid_t child = MUST(fork());
    fd[UNIX] = pair[child != 0];
    fd[TCP] = child ? MUST(accept(fd[LISTENER], NULL, NULL)) : connected4(&address);
    MUST(write(fd[TCP], "!", 1));
    MUST(read(fd[TCP], buffer, 1)); /* both are connected before the listener, which they share, stops to block */
    work(fd);
    if (child)
        MUST(waitpid(child, &status, 0));
    return status != 0;
}
