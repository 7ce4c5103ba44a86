/* cut_datagrams 4|6|unix NAME PEER PEER: answers each line of its standard input with the number of datagrams that have
 * arrived. The line "send" also sends a datagram to both peers, in six ways. */
#include <err.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? (void)0 : err(1, "%s", #condition))
#define PEERS 2

struct address {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
        struct sockaddr_un local;
    };
    socklen_t length;
};

/* Leaves the address in the file `name`. */
static int inbox_open(const char *family, const char *name)
{
    struct address a = {.local.sun_family = AF_UNIX, .length = sizeof a.local};
    if (*family == '4')
        a.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    else if (*family == '6')
        a.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    else
        snprintf(a.local.sun_path, sizeof a.local.sun_path, "%c.socket", *name);
    const int fd = socket(a.any.sa_family, SOCK_DGRAM, 0), file = creat(name, 0600);
    CHECK(!bind(fd, &a.any, a.length) && !getsockname(fd, &a.any, &a.length));
    CHECK(write(file, &a, sizeof a) == sizeof a && !close(file));
    return fd;
}

static int connected_open(const struct address *to)
{
    const int fd = socket(to->any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    CHECK(!connect(fd, &to->any, to->length));
    return fd;
}

static void all_send(int inbox, char *name, char **peer)
{
    static int kept[PEERS];
    struct address to[PEERS];
    struct mmsghdr message[PEERS];
    struct iovec data = {name, 1};
    for (int i = 0; i < PEERS; i++) {
        const int file = open(peer[i], O_RDONLY);
        CHECK(read(file, &to[i], sizeof *to) == sizeof *to && !close(file));
        message[i] = (struct mmsghdr){.msg_hdr = {&to[i].any, to[i].length, .msg_iov = &data, .msg_iovlen = 1}};
        kept[i] = kept[i] ?: connected_open(&to[i]);
        const int once = connected_open(&to[i]);
        CHECK(sendto(inbox, name, 1, 0, &to[i].any, to[i].length) == 1);
        CHECK(sendmsg(inbox, &message[i].msg_hdr, 0) == 1);
        CHECK(write(kept[i], name, 1) == 1);
        CHECK(writev(kept[i], &data, 1) == 1);
        CHECK(send(once, name, 1, 0) == 1 && !close(once));
    }
    CHECK(sendmmsg(inbox, message, PEERS, 0) == PEERS && message[0].msg_len == 1 && message[1].msg_len == 1);
}

int main(int argc, char **argv)
{
    CHECK(argc == 3 + PEERS);
    const int inbox = inbox_open(argv[1], argv[2]);
    for (char line[16], byte; fgets(line, sizeof line, stdin);) {
        int count = 0;
        if (!strcmp(line, "send\n"))
            all_send(inbox, argv[2], argv + 3);
        while (recv(inbox, &byte, 1, MSG_DONTWAIT) == 1)
            count++;
        dprintf(STDOUT_FILENO, "%d\n", count);
    }
    return 0;
}
