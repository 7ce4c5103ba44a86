/* Load for benchmarks: each client has its own connection, and sends a write when its last write was answered.
 *
 *   closed_loop etcd|hashicorp|zookeeper PORT CLIENTS COMMANDS SECONDS
 *
 * The load ends after COMMANDS writes or SECONDS, whichever comes first. Prints "commands=N rate=N p99_us=N". */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/monotonic.h"

enum { CLIENTS_MOST = 64, MESSAGE_MOST = 1024, KEYS = 500, SILENCE_MS = 20000, CONNECT_TRIES = 3000 };

struct protocol {
    const char *name;
    size_t (*greet)(char *to); /* NULL: there is no handshake */
    size_t (*request)(char *to, long number);
    bool (*is_complete)(const char *answer, size_t length);
    bool (*is_success)(const char *answer, size_t length);
};

struct client {
    int fd;
    uint64_t sent_at;
    size_t used;
    char answer[MESSAGE_MOST];
};

static __attribute__((noreturn)) void fail(const char *what, const char *detail)
{
    fprintf(stderr, "closed_loop: %s%s\n", what, detail);
    exit(1);
}

/* ---- etcd's JSON gateway. Eight digits are valid base64. ---- */

static size_t etcd_request(char *to, long number)
{
    return (size_t)snprintf(to, MESSAGE_MOST,
                            "POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 37\r\n\r\n"
                            "{\"key\":\"%08ld\",\"value\":\"%08ld\"}",
                            number % KEYS, number % 100000000);
}

static bool etcd_is_complete(const char *answer, size_t length)
{
    const char *body = strstr(answer, "\r\n\r\n");
    const char *size = strcasestr(answer, "content-length:");
    if (!body)
        return false;
    return !size || (size_t)(answer + length - body - 4) >= strtoul(size + strlen("content-length:"), NULL, 10);
}

static bool etcd_is_success(const char *answer, size_t length)
{
    return memmem(answer, length, "revision", 8);
}

/* ---- tests/nodes/hashicorp ---- */

static size_t line_request(char *to, long number)
{
    return (size_t)snprintf(to, MESSAGE_MOST, "put k%ld v%ld\n", number % KEYS, number);
}

static bool line_is_complete(const char *answer, size_t length)
{
    return answer[length - 1] == '\n';
}

static bool line_is_success(const char *answer, size_t length)
{
    return length == 3 && !strcmp(answer, "ok\n");
}

/* ---- ZooKeeper: ConnectRequest, SetDataRequest and ReplyHeader of zookeeper.jute, each behind its length ---- */

static char *put32(char *to, uint32_t value)
{
    value = htonl(value);
    return mempcpy(to, &value, sizeof value);
}

static uint32_t get32(const char *from)
{
    uint32_t value;
    memcpy(&value, from, sizeof value);
    return ntohl(value);
}

static size_t zookeeper_greet(char *to)
{
    enum { LENGTH = 45, TIMEOUT_AT = 16, PASSWORD_AT = 28 };
    memset(to, 0, 4 + LENGTH);
    put32(to, LENGTH);
    put32(to + TIMEOUT_AT, 30000);
    put32(to + PASSWORD_AT, 16);
    return 4 + LENGTH;
}

static size_t zookeeper_request(char *to, long number)
{
    enum { SET_DATA = 5 };
    char *p = put32(put32(to + 4, (uint32_t)number + 1), SET_DATA);
    p = mempcpy(put32(p, 1), "/", 1);
    p = mempcpy(put32(p, sizeof number), &number, sizeof number);
    p = put32(p, UINT32_MAX); /* any version */
    put32(to, (uint32_t)(p - to - 4));
    return (size_t)(p - to);
}

static bool zookeeper_is_complete(const char *answer, size_t length)
{
    return length >= 4 && length - 4 >= get32(answer);
}

static bool zookeeper_is_success(const char *answer, size_t length)
{
    enum { ERROR_AT = 16 };
    return length >= ERROR_AT + 4 && get32(answer + ERROR_AT) == 0;
}

static const struct protocol protocols[] = {
    {"etcd", NULL, etcd_request, etcd_is_complete, etcd_is_success},
    {"hashicorp", NULL, line_request, line_is_complete, line_is_success},
    {"zookeeper", zookeeper_greet, zookeeper_request, zookeeper_is_complete, zookeeper_is_success},
};

/* ---- the load ---- */

static bool handshake(const struct protocol *protocol, int fd)
{
    char message[MESSAGE_MOST];
    if (!protocol->greet)
        return true;
    /* ZooKeeper may never answer a connection that it accepts while it starts. */
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_usec = 500000}, sizeof(struct timeval));
    const size_t length = protocol->greet(message);
    return send(fd, message, length, MSG_NOSIGNAL) == (ssize_t)length && read(fd, message, sizeof message) > 0;
}

/* The server may still be starting. */
static int connection_open(const struct protocol *protocol, uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    for (int i = 0; i < CONNECT_TRIES; i++) {
        const int fd = socket(AF_INET, SOCK_STREAM, 0);
        if (fd < 0)
            break;
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        if (!connect(fd, (const struct sockaddr *)&address, sizeof address) && handshake(protocol, fd))
            return fd;
        close(fd);
        usleep(20000);
    }
    fail("cannot connect to the server", "");
}

static void client_send(const struct protocol *protocol, struct client *client, long number)
{
    char message[MESSAGE_MOST];
    const size_t length = protocol->request(message, number);
    client->used = 0;
    client->sent_at = monotonic_ns();
    if (send(client->fd, message, length, MSG_NOSIGNAL) != (ssize_t)length)
        fail("cannot send a request", "");
}

/* Returns whether the answer is complete. */
static bool client_receive(const struct protocol *protocol, struct client *client)
{
    const ssize_t count = read(client->fd, client->answer + client->used, MESSAGE_MOST - 1 - client->used);
    if (count <= 0)
        fail("the server closed a connection", "");
    client->used += (size_t)count;
    client->answer[client->used] = '\0';
    if (!protocol->is_complete(client->answer, client->used))
        return false;
    if (!protocol->is_success(client->answer, client->used))
        fail("a write failed: ", client->answer);
    return true;
}

static int compare(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a;
    const uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void load(const struct protocol *protocol, uint16_t port, long clients, long commands, double seconds)
{
    static struct client client[CLIENTS_MOST];
    struct pollfd watch[CLIENTS_MOST];
    uint64_t *took = calloc((size_t)commands, sizeof *took);
    if (!took)
        fail("out of memory", "");
    for (long i = 0; i < clients; i++) {
        client[i].fd = connection_open(protocol, port);
        watch[i] = (struct pollfd){.fd = client[i].fd, .events = POLLIN};
    }

    const uint64_t begin = monotonic_ns();
    const uint64_t end = begin + (uint64_t)(seconds * 1e9);
    long sent = 0;
    long done = 0;
    for (; sent < clients; sent++)
        client_send(protocol, &client[sent], sent);
    while (done < sent) {
        if (poll(watch, (nfds_t)clients, SILENCE_MS) <= 0)
            fail("the server does not answer", "");
        for (long i = 0; i < clients; i++) {
            if (!watch[i].revents || !client_receive(protocol, &client[i]))
                continue;
            const uint64_t now = monotonic_ns();
            took[done++] = now - client[i].sent_at;
            if (sent < commands && now < end)
                client_send(protocol, &client[i], sent++);
        }
    }

    const double rate = (double)done * 1e9 / (double)(monotonic_ns() - begin);
    qsort(took, (size_t)done, sizeof *took, compare);
    const uint64_t p99 = took[done * 99 / 100];
    printf("commands=%ld rate=%.0f p99_us=%.0f\n", done, rate, (double)p99 / 1e3);
    free(took);
}

int main(int argc, char **argv)
{
    for (size_t i = 0; argc == 6 && i < sizeof protocols / sizeof *protocols; i++) {
        const long clients = strtol(argv[3], NULL, 10);
        const long commands = strtol(argv[4], NULL, 10);
        if (strcmp(argv[1], protocols[i].name) != 0 || clients < 1 || clients > CLIENTS_MOST || commands < clients)
            continue;
        load(&protocols[i], (uint16_t)strtol(argv[2], NULL, 10), clients, commands, strtod(argv[5], NULL));
        return 0;
    }
    fputs("usage: closed_loop etcd|hashicorp|zookeeper PORT CLIENTS COMMANDS SECONDS\n", stderr);
    return 129;
}
