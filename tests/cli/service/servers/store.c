/* A service without Raft: its nodes share a directory, with a file for each key. It speaks HTTP and Redis on $PORT.
 * Only the node with port 5000 accepts writes, and the others refuse with status 200.
 *   store MODE    MODE is good, or a mistake: memory, diverges, stale, single or apart
 * With LEADERS in the environment, each node marks itself as the leader of term 1.
 * With VERBOSE, it prints each read.
 * With LATE, it opens its port for clients after that many seconds. With MOVES, each start has another such port.
 * With STATUS, HTTP has that status. With QUOTA, it accepts only that many writes.
 * A node crashes if a client talks to the port of its peers, which is $PORT - 1. */
#include <arpa/inet.h>
#include <drd/drd.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LEADER 5000
#define VALUE 12

static const char *mode;
static int port;
static long born;

static bool is(const char *name)
{
    return !strcmp(mode, name);
}

static int number_of(const char *variable, int otherwise)
{
    const char *text = getenv(variable);
    return text ? (int)strtol(text, NULL, 10) : otherwise;
}

static int socket_at(int number, bool listens)
{
    const struct sockaddr_in a = {AF_INET, htons((uint16_t)number), {htonl(INADDR_LOOPBACK)}, {0}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (!listens)
        return connect(fd, (const void *)&a, sizeof a);
    if (bind(fd, (const void *)&a, sizeof a) || listen(fd, 16))
        exit(1);
    return fd;
}

static int key_open(const char *key, int flags)
{
    char path[80];
    const long owner = is("apart") ? port : 0;
    snprintf(path, sizeof path, "key-%s-%ld", is("single") ? "" : key, is("memory") ? born : owner);
    return open(path, flags, 0600);
}

static void put(const char *key, const char *value, char *answer)
{
    static int index;
    const bool accepts = (port % 500 == 0 || is("apart")) && index < number_of("QUOTA", INT_MAX);
    if (accepts) {
        const int fd = key_open(key, O_WRONLY | O_CREAT | O_APPEND);
        dprintf(fd, "%s", value);
        close(fd);
    }
    sprintf(answer, "{\"code\":%d,\"index\":%d}", !accepts, ++index);
}

static void get(const char *key, char *answer)
{
    const int fd = key_open(key, O_RDONLY);
    const bool follows = port != LEADER;
    if (fd < 0)
        return;
    lseek(fd, is("stale") && follows ? -2 * VALUE : -VALUE, SEEK_END);
    if (read(fd, answer, VALUE) != VALUE || (is("diverges") && follows && !strncmp(key, "k02", 3)))
        *answer = 0;
    close(fd);
}

static void serve(int fd)
{
    char request[500] = "";
    char key[20];
    char value[20];
    char answer[60] = "";
    if (read(fd, request, sizeof request - 1) <= 0)
        return;
    if (sscanf(request, "PUT /%19[^/ ]/%19s", key, value) == 2 ||
        sscanf(request, "*3 $3 SET %*s %19s %*s %19s", key, value) == 2) {
        put(key, value, answer);
    } else if (sscanf(request, "GET /%19s", key) == 1 || sscanf(request, "*2 $3 GET %*s %19s", key) == 1) {
        if (getenv("VERBOSE"))
            fprintf(stderr, "GET /%s\n", key);
        get(key, answer);
    } else {
        dprintf(fd, "HTTP/1.1 405 No\r\n\r\nuse \033[1mPUT\n");
        return;
    }
    if (*request == '*')
        dprintf(fd, "$%zu\r\n%s\r\n", strlen(answer), answer);
    else
        dprintf(fd, "HTTP/1.1 %d OK\r\n\r\n%s", number_of("STATUS", 200), answer);
}

int main(int argc, char **argv)
{
    const char *given = getenv("PORT");
    if (argc != 2 || !given) {
        fputs("fatal: no mode\n", stderr);
        return 2;
    }
    mode = argv[1];
    port = (int)strtol(given, NULL, 10);
    born = time(NULL);
    if (getenv("LEADERS")) {
        drd_node((uint64_t)port);
        drd_term(1);
        drd_role(1, DRD_LEADER);
    }
    const int for_clients = port + (getenv("MOVES") ? (int)(born % 90) : 0);
    const int late = number_of("LATE", 0);
    struct pollfd fd[] = {{late ? -1 : socket_at(for_clients, true), POLLIN, 0},
                          {socket_at(port - 1, true), POLLIN, 0}};
    socket_at(port - port % 500 - 1, false);
    for (int ready; (ready = poll(fd, 2, fd->fd < 0 ? 100 : -1)) >= 0;) {
        if (fd->fd < 0 && time(NULL) >= born + late)
            fd->fd = socket_at(for_clients, true);
        if (!ready)
            continue;
        const int client = accept(fd[!fd->revents].fd, NULL, NULL);
        if (fd->revents) {
            serve(client);
            close(client);
        } else if (poll(&(struct pollfd){client, POLLIN, 0}, 1, 20) > 0 && read(client, &(char){0}, 1) > 0) {
            abort();
        }
    }
    return 1;
}
