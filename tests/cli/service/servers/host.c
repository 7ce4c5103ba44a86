/* What a host sees of the network.
 *   host serve ADDRESS PORT     answers TCP and UDP with its host's name and the sender's address
 *   host tcp|udp ADDRESS PORT   prints that answer, or "none"
 *   host bind ADDRESS PORT      prints whether it may listen there
 *   host interfaces             prints its IPv4 addresses */
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *number_of(const void *address, socklen_t size)
{
    static char text[64];
    getnameinfo(address, size, text, sizeof text, NULL, 0, NI_NUMERICHOST);
    return strncmp(text, "::ffff:", 7) ? text : text + 7;
}

static int socket_at(char **word, int type, bool serves)
{
    struct addrinfo *a;
    if (getaddrinfo(word[0], word[1], &(struct addrinfo){.ai_socktype = type, .ai_flags = AI_ADDRCONFIG}, &a))
        exit(2);
    const int fd = socket(a->ai_family, type, 0);
    const int error = serves ? bind(fd, a->ai_addr, a->ai_addrlen) : connect(fd, a->ai_addr, a->ai_addrlen);
    freeaddrinfo(a);
    return error ? -1 : fd;
}

static void serve(char **word)
{
    struct pollfd fd[] = {{socket_at(word, SOCK_STREAM, true), POLLIN, 0},
                          {socket_at(word, SOCK_DGRAM, true), POLLIN, 0}};
    if (fd->fd < 0)
        exit(1);
    char name[64];
    gethostname(name, sizeof name);
    listen(fd->fd, 8);
    while (poll(fd, 2, -1) > 0) {
        struct sockaddr_storage from;
        socklen_t size = sizeof from;
        char text[160];
        const int client = fd->revents ? accept(fd->fd, (void *)&from, &size) : dup(fd[1].fd);
        recvfrom(client, text, 1, 0, fd->revents ? NULL : (void *)&from, fd->revents ? NULL : &size);
        snprintf(text, sizeof text, "%s %s", name, number_of(&from, size));
        sendto(client, text, strlen(text), 0, (void *)&from, size);
        close(client);
    }
}

int main(int argc, char **argv)
{
    struct ifaddrs *all;
    if (argc == 2 && !getifaddrs(&all)) {
        for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
            if (i->ifa_addr && i->ifa_addr->sa_family == AF_INET)
                printf("%s,", number_of(i->ifa_addr, sizeof(struct sockaddr_in)));
        }
    } else if (!strcmp(argv[1], "serve")) {
        serve(argv + 2);
    } else if (!strcmp(argv[1], "bind")) {
        printf("%s: %s\n", argv[2], socket_at(argv + 2, SOCK_STREAM, true) < 0 ? strerror(errno) : "bound");
    } else {
        char text[160] = "";
        struct pollfd fd = {socket_at(argv + 2, strcmp(argv[1], "udp") ? SOCK_STREAM : SOCK_DGRAM, false), POLLIN, 0};
        const bool is_asked = fd.fd >= 0 && write(fd.fd, "?", 1) == 1;
        puts(is_asked && poll(&fd, 1, 200) == 1 && read(fd.fd, text, sizeof text - 1) > 0 ? text : "none");
    }
    return 0;
}
