/* The simulator lets another thread run after a fixed number of questions. Here that moment falls on every question of
 * a few calls in turn: on calls that do not wait, and on the questions that the shim asks for itself before and after a
 * call. One thread counts and the other writes the count out, so a replay must switch threads in the same places. */
#include "check.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define BURST 400 /* BURST_MOST of the simulator */
#define SHIFTS 40 /* more than the questions of one round */
#define FILE_BYTES 8192

static struct sockaddr_in address = {.sin_family = AF_INET};
static int listener, set, shared, private[2];
static unsigned count, wrong;
static bool is_over;

/* A private mapping is copied through a buffer that all threads use. */
static void map_private(int which)
{
    char *bytes = MUST(mmap(NULL, FILE_BYTES, PROT_READ, MAP_PRIVATE, private[which], 0));
    __atomic_add_fetch(&wrong, bytes[FILE_BYTES - 1] != 'a' + which, __ATOMIC_RELAXED);
    MUST(munmap(bytes, FILE_BYTES));
}

static void *disturbs(void *unused)
{
    while (!__atomic_load_n(&is_over, __ATOMIC_RELAXED)) {
        map_private(1);
        __atomic_add_fetch(&count, 1, __ATOMIC_RELAXED);
        usleep(100);
    }
    return unused;
}

/* Reading the clock makes a record, and asks the simulator nothing. */
static void report(void)
{
    const unsigned now = __atomic_load_n(&count, __ATOMIC_RELAXED);
    now_ns(CLOCK_MONOTONIC);
    MUST(pwrite(shared, &now, sizeof now, 0));
}

static void one_round(void)
{
    const int client = MUST(socket(AF_INET, SOCK_STREAM, 0));
    MUST(connect(client, (struct sockaddr *)&address, sizeof address));
    report();
    const int server = MUST(accept4(listener, NULL, NULL, 0));
    report();
    MUST(epoll_ctl(set, EPOLL_CTL_ADD, server, &(struct epoll_event){.events = EPOLLIN}));
    MUST(setsockopt(server, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int)));
    map_private(0);
    MUST(close(server));
    MUST(close(client));
}

static int file_of(const char *name, char letter)
{
    char bytes[FILE_BYTES];
    const int fd = MUST(open(name, O_RDWR | O_CREAT, 0600));
    MUST(write(fd, memset(bytes, letter, sizeof bytes), sizeof bytes));
    return fd;
}

int main(void)
{
    socklen_t size = sizeof address;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    listener = MUST(socket(AF_INET, SOCK_STREAM, 0));
    MUST(bind(listener, (struct sockaddr *)&address, size));
    MUST(listen(listener, 1));
    MUST(getsockname(listener, (struct sockaddr *)&address, &size));
    set = MUST(epoll_create1(0));
    private[0] = file_of("a", 'a');
    private[1] = file_of("b", 'b');
    shared = file_of("shared", 0);
    MUST(mmap(NULL, FILE_BYTES, PROT_READ, MAP_SHARED, shared, 0));

    const pthread_t other = start(disturbs, NULL);
    for (int round = 0; round < 2 * SHIFTS; round++) {
        usleep(10); /* a new turn begins */
        for (int i = 0; i < BURST - round % SHIFTS; i++)
            syscall(SYS_getppid);
        one_round();
    }
    __atomic_store_n(&is_over, true, __ATOMIC_RELAXED);
    ZERO(pthread_join(other, NULL));
    printf("wrong mappings: %u\n", wrong);
    return 0;
}
