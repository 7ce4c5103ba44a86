/* A server shuts down by ending what its threads wait for. */
#include "check.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>

static unsigned long context;
static int fd;

static void *collect(void *unused)
{
    uint64_t event[4]; /* struct io_event, which musl's headers lack */
    SAY(syscall(SYS_io_getevents, context, 1, 1, event, NULL));
    return unused;
}

static void *admit(void *unused)
{
    SAY(accept(fd, NULL, NULL));
    return unused;
}

static void *receive(void *unused)
{
    char byte;
    SAY(recv(fd, &byte, 1, 0));
    return unused;
}

static void *watch(void *unused)
{
    SAY(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1));
    return unused;
}

/* The results are the same if the thread begins its call late. */
static pthread_t start_waiting(void *(*wait)(void *))
{
    const pthread_t thread = start(wait, NULL);
    usleep(10000);
    return thread;
}

static void shut_down(int family, int type, void *(*wait)(void *))
{
    const struct sockaddr_in address = {.sin_family = family, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    fd = MUST(socket(family, type, 0));
    MUST(bind(fd, (const struct sockaddr *)&address, family == AF_UNIX ? sizeof address.sin_family : sizeof address));
    if (type == SOCK_STREAM)
        MUST(listen(fd, 1));
    const pthread_t thread = start_waiting(wait);
    shutdown(fd, SHUT_RDWR);
    pthread_join(thread, NULL);
    close(fd);
}

int main(void)
{
    unbuffered();
    if (!syscall(SYS_io_setup, 8, &context)) {
        const pthread_t thread = start_waiting(collect);
        MUST(syscall(SYS_io_destroy, context));
        pthread_join(thread, NULL);
        SAY(syscall(SYS_io_submit, context, 0, NULL));
        SAY(syscall(SYS_io_destroy, context));
    }
    shut_down(AF_INET, SOCK_STREAM, admit);
    shut_down(AF_INET, SOCK_STREAM, watch);
    shut_down(AF_INET, SOCK_DGRAM, receive);
    shut_down(AF_INET, SOCK_DGRAM, watch);
    shut_down(AF_UNIX, SOCK_STREAM, admit);
    shut_down(AF_UNIX, SOCK_DGRAM, receive);
    return 0;
}
