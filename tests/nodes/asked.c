/* A value that travels from a sender, over a socket and through a file, to a failed check. cli/why/why.sh asks about
 * it, and names lines by their comments.
 *   asked send | keep | check | crash | exit | pass */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define APART __attribute__((noipa))

struct state {
    long term, index;
};

static const struct sockaddr_un address = {AF_UNIX, "socket"};
struct state state;
struct state *peer = &state;

APART static void term_set(long term)
{
    state.term = term; /* setter */
}

APART static void campaign(long rounds)
{
    state.index = rounds * 7; /* unrelated */
    if (rounds > 2)           /* guard */
        term_set(rounds + 4); /* origin */
    else
        puts("too few rounds"); /* skipped */
}

APART static int state_send(void)
{
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    while (connect(fd, (const struct sockaddr *)&address, sizeof address))
        usleep(1000);
    return write(fd, &state, sizeof state) != sizeof state;
}

APART static int state_keep(void)
{
    struct state got;
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (bind(fd, (const struct sockaddr *)&address, sizeof address) || listen(fd, 1))
        return 1;
    if (read(accept(fd, NULL, NULL), &got, sizeof got) != sizeof got)
        return 1;
    state.term = got.term * 3; /* keeper */
    return write(creat("draft", 0600), &state, sizeof state) != sizeof state || rename("draft", "saved");
}

APART static int state_check(void)
{
    if (read(open("saved", O_RDONLY), &state, sizeof state) != sizeof state)
        return 1;
    assert(state.term < 20); /* check */
    return 0;
}

APART static void peer_forget(void)
{
    peer = NULL; /* forgotten */
}

APART static int status_choose(void)
{
    if (state.term == 7) { /* status */
        puts("giving up");
        return 12;
    }
    return 0;
}

int main(int argc, char **argv)
{
    if (!strcmp(argv[1], "keep"))
        return state_keep();
    if (!strcmp(argv[1], "check"))
        return state_check();
    campaign(argc + 1);
    if (!strcmp(argv[1], "send"))
        return state_send();
    if (!strcmp(argv[1], "exit"))
        return status_choose();
    if (!strcmp(argv[1], "crash"))
        peer_forget();
    return peer->term != 7; /* dereference */
}
