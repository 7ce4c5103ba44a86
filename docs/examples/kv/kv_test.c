#include <assert.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* A node replies first, and replicates at its next request or after a minute. */
static void serve(int client, int next)
{
    char value[8] = "red", request[8];
    while (read(client, request, sizeof request) == sizeof request) {
        int is_new = strcmp(request, "get") != 0;
        if (is_new)
            strcpy(value, request);
        write(client, value, sizeof value);
        if (is_new && next >= 0) {
            poll(&(struct pollfd){client, POLLIN, 0}, 1, 60000);
            write(next, value, sizeof value);
        }
    }
}

static int node_start(int next)
{
    int end[2];
    socketpair(AF_UNIX, SOCK_STREAM, 0, end);
    if (fork() == 0) {
        close(end[0]);
        serve(end[1], next);
        _exit(0);
    }
    close(end[1]);
    return end[0];
}

static void ask(int node, const char *request, char answer[8])
{
    char message[8] = "";
    strcpy(message, request);
    write(node, message, sizeof message);
    read(node, answer, 8);
}

int main(void)
{
    char value[8];
    int second = node_start(-1), first = node_start(second);
    ask(first, "blue", value);
    ask(second, "get", value);
    assert(strcmp(value, "blue") == 0);
    return 0;
}
