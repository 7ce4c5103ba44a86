/* The limit of descriptors is what setrlimit says, also in a child. Descriptors above 1,023 work as the others do. */
#include "check.h"
#include <poll.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/select.h>

#define LIMIT 3000
#define HIGH 2500

static void limit_print(const char *who)
{
    struct rlimit limit;
    MUST(getrlimit(RLIMIT_NOFILE, &limit));
    printf("%s: %ju of %ju\n", who, (uintmax_t)limit.rlim_cur, (uintmax_t)limit.rlim_max);
}

static void waits_try(void)
{
    static struct pollfd all[HIGH + 1];
    for (int fd = 0; fd <= HIGH; fd++)
        all[fd] = (struct pollfd){fd == HIGH ? fd : -1, POLLIN, 0};
    SAY(poll(all, HIGH + 1, 0));

    static uint64_t bits[HIGH / 64 + 1];
    bits[HIGH / 64] = UINT64_C(1) << HIGH % 64;
    SAY(select(HIGH + 1, (fd_set *)bits, NULL, NULL, &(struct timeval){0}));
    FACT(bits[HIGH / 64] != 0);

    struct epoll_event event = {.events = EPOLLIN};
    const int watcher = MUST(epoll_create1(0));
    MUST(epoll_ctl(watcher, EPOLL_CTL_ADD, HIGH, &event));
    SAY(epoll_wait(watcher, &event, 1, 0));
    MUST(close(watcher));
}

int main(void)
{
    int ends[2];
    unbuffered();
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){LIMIT, LIMIT}));
    SAY(setrlimit(RLIMIT_NOFILE, &(struct rlimit){LIMIT + 1, LIMIT}));
    limit_print("parent");

    MUST(pipe(ends));
    SAY(dup2(ends[0], HIGH));
    SAY(dup2(ends[0], LIMIT));
    waits_try();
    MUST(write(ends[1], "x", 1));
    waits_try();

    const pid_t child = MUST(fork());
    if (!child) {
        char byte;
        limit_print("child");
        MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){HIGH, LIMIT}));
        SAY(fcntl(ends[1], F_DUPFD, HIGH));
        SAY(read(HIGH, &byte, 1));
        _exit(0);
    }
    say_wait("child", child);
    limit_print("parent");

    int last = -1;
    for (int fd; (fd = dup(ends[1])) >= 0;)
        last = fd;
    FACT(errno == EMFILE && last > HIGH && last < LIMIT);
    return 0;
}
