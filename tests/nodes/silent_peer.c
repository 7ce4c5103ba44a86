/* What TCP does when a peer fails: cli/simulate/simulate_tcp.sh. It runs only in the simulator, whose plan has the
 * faults.
 *
 *   silent_peer serve    accepts connections, and never reads
 *   silent_peer watch    connects in several ways, and prints how and in which second each call ends
 *   silent_peer limits   prints what happens at a full backlog, a full buffer and a timeout */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static struct sockaddr_in address;
static char data[8 << 20];
static time_t began;

static void report(const char *name, long result)
{
    const int error = errno;
    printf("%s %ld ", name, (long)(time(NULL) - began));
    if (result < 0)
        puts(strerror(error));
    else
        printf("returns %ld\n", result);
    fflush(stdout);
}

static int listener_open(int backlog)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0 || bind(fd, (void *)&address, sizeof address) || listen(fd, backlog))
        _exit(1);
    return fd;
}

struct client {
    const char *name;
    unsigned connects_after, sends_after; /* seconds */
    size_t sends;
    int keepalive, timeout_ms;
};

static int client_connect(const struct client *c)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0)
        _exit(1);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &c->keepalive, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){10}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){3}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &c->timeout_ms, sizeof(int));
    return connect(fd, (void *)&address, sizeof address) ? -1 : fd;
}

static long client_run(const struct client *c)
{
    sleep(c->connects_after);
    const int fd = client_connect(c);
    if (fd < 0 || c->connects_after)
        return fd < 0 ? -1 : 0;
    sleep(c->sends_after);
    return write(fd, data, c->sends) < 0 ? -1 : read(fd, data, 1);
}

static void watch(void)
{
    static const struct client clients[] = {
        {.name = "idle"},
        {.name = "keepalive", .keepalive = 1},
        {.name = "keepalive-limit", .keepalive = 1, .timeout_ms = 15000},
        {.name = "send", .sends_after = 2, .sends = 1},
        {.name = "send-limit", .sends_after = 2, .sends = 1, .timeout_ms = 5000},
        {.name = "blocked", .sends = sizeof data},
        {.name = "connect", .connects_after = 2},
        {.name = "connect-limit", .connects_after = 2, .timeout_ms = 5000},
    };
    for (size_t i = 0; i < sizeof clients / sizeof *clients; i++) {
        if (!fork()) {
            report(clients[i].name, client_run(&clients[i]));
            return;
        }
    }
    sleep(2000);
}

static void limits(void)
{
    const int listener = listener_open(200);
    const struct client impatient = {.timeout_ms = 2000};
    const int first = client_connect(&impatient);
    long count = 1;
    while (client_connect(&impatient) >= 0)
        count++;
    report("overflow", -1);
    report("backlog", count);
    if (first < 0)
        return;

    setsockopt(first, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){3, 0}, sizeof(struct timeval));
    report("read", read(first, data, 1));
    report("unread", send(first, data, 2 << 20, 0));
    if (!fork())
        _exit(send(first, data, 6 << 20, 0) < 0);
    const int accepted = accept(listener, NULL, NULL);
    report("whole", accepted < 0 ? -1 : recv(accepted, data, sizeof data, MSG_WAITALL));
}

int main(int argc, char **argv)
{
    if (argc != 2)
        return 2;
    address = (struct sockaddr_in){AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}, {0}};
    began = time(NULL);
    signal(SIGPIPE, SIG_IGN);
    if (!strcmp(argv[1], "watch")) {
        watch();
    } else if (!strcmp(argv[1], "limits")) {
        limits();
    } else {
        const int listener = listener_open(16);
        while (accept(listener, NULL, NULL) >= 0)
            ;
    }
    return 0;
}
