/* A server of one key: node ID ADDRESS. It marks the requests of one client, which are single bytes: a digit writes
 * that value, and r reads. Only node 2 gets writes, so a read always returns the first value. ADDRESS is 0 for any
 * port, or the path of a Unix socket. */
#include <arpa/inet.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

#include <drd/drd.h>

enum { FIRST_VALUE = 1, LEADER = 2 };

/* Prints the port, or the path, once it listens. Returns -1 on an error. */
static int listener_open(const char *address)
{
    struct sockaddr_in tcp = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    const bool is_tcp = *address == '0';
    struct sockaddr *own = is_tcp ? (struct sockaddr *)&tcp : (struct sockaddr *)&local;
    socklen_t length = is_tcp ? sizeof tcp : sizeof local;
    snprintf(local.sun_path, sizeof local.sun_path, "%s", address);

    const int fd = socket(own->sa_family, SOCK_STREAM, 0);
    if (bind(fd, own, length) || listen(fd, 1) || getsockname(fd, own, &length))
        return -1;
    if (is_tcp)
        printf("%d\n", ntohs(tcp.sin_port));
    else
        puts(address);
    fflush(stdout);
    return fd;
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return EXIT_FAILURE;
    const uint64_t id = strtoul(argv[1], NULL, 10);
    drd_node(id);
    drd_term(1);
    drd_role(1, id == LEADER ? DRD_LEADER : DRD_FOLLOWER);

    const int client = accept(listener_open(argv[2]), NULL, NULL);
    char request;
    for (uint64_t number = 1; read(client, &request, 1) == 1; number++) {
        if (request == 'r')
            drd_read(number, "x");
        else
            drd_put(number, "x", (uint64_t)(request - '0'), 0);
        drd_result(number, 0, request == 'r' ? FIRST_VALUE : 0);
        if (write(client, "k", 1) != 1)
            return EXIT_FAILURE;
    }
    return client < 0;
}
