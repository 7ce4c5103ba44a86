#!/bin/sh
# A recording is resumed although its clients connected to one Unix socket at once, and its next random number can be changed.
. "$(dirname "$0")/../lib.sh"

cat >crowd.c <<'END'
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CLIENTS = 8, ROUNDS = 60 };
static const struct sockaddr_un address = {AF_UNIX, "server.sock"};

/* In odd rounds all clients send the same, and only the answers differ. */
static void client(int number)
{
    for (int round = 0; round < ROUNDS; round++) {
        int request[2] = {round, round % 2 ? 0 : number}, answer;
        const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
        if (connect(fd, (const void *)&address, sizeof address) || write(fd, request, sizeof request) < 0 ||
            read(fd, &answer, sizeof answer) != sizeof answer)
            _exit(1);
        close(fd);
    }
    _exit(0);
}

int main(void)
{
    const int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    if (bind(listener, (const void *)&address, sizeof address) || listen(listener, CLIENTS))
        return 1;
    for (int i = 0; i < CLIENTS; i++)
        if (!fork())
            client(i);

    for (int i = 0; i < CLIENTS * ROUNDS; i++) {
        int request[2];
        const int fd = accept(listener, NULL, NULL);
        if (read(fd, request, sizeof request) < 0 || write(fd, &i, sizeof i) < 0 || close(fd))
            return 1;
    }
    while (wait(NULL) > 0)
        continue;

    unsigned long long number;
    return unlink(address.sun_path) || getrandom(&number, sizeof number, 0) < 0 || number == 7;
}
END
cc -o crowd crowd.c
expect 0 env DRD_NODE=n "$drd" record -o crowd.drd -- ./crowd
draw=$("$drd" log crowd.drd --all --kind getrandom | awk '{ event = $1 } END { print event }')
expect 1 "$drd" whatif --draw "$draw=7" crowd.drd
has '^UNCHANGED +0 of 1 failed'
has '^CHANGED +1 of 1 failed'
leave
