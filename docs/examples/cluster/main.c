/* raft node ID       runs node 1, 2 or 3 in the current directory
 * raft add COMMAND   adds a command to the cluster's log, and prints all committed commands */
#include "message.h"

#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { RETRY_MS = 50, GIVE_UP_MS = 30000 };

/* A node that is not the leader closes the connection without a reply. */
static bool ask(int id, const struct message *request, struct message *reply)
{
    int fd = network_connect(id);
    if (fd < 0)
        return false;
    struct timeval timeout = {.tv_sec = 5};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    msgpack_sbuffer bytes;
    message_pack(&bytes, request);
    char input[4096];
    ssize_t size = write(fd, bytes.data, bytes.size) > 0 ? read(fd, input, sizeof input) : 0;
    msgpack_sbuffer_destroy(&bytes);
    close(fd);

    msgpack_unpacked object;
    msgpack_unpacked_init(&object);
    bool is_answered = size > 0 && msgpack_unpack_next(&object, input, size, NULL) == MSGPACK_UNPACK_SUCCESS &&
                       message_unpack(&object.data, reply);
    msgpack_unpacked_destroy(&object);
    return is_answered;
}

/* A retry may add the command twice, because this Raft has no client sessions. */
static int add(const char *command)
{
    struct message request = {.type = ADD}, reply;
    snprintf(request.command, sizeof request.command, "%s", command);
    for (int waited = 0; waited < GIVE_UP_MS; waited += RETRY_MS) {
        for (int id = 1; id <= NODES; id++) {
            if (!ask(id, &request, &reply))
                continue;
            for (int i = 0; i < reply.entry_count; i++)
                printf("%s%s", reply.entries[i].command, i + 1 < reply.entry_count ? " " : "\n");
            return 0;
        }
        uv_sleep(RETRY_MS);
    }
    errx(1, "no leader accepted %s", command);
}

int main(int argc, char **argv)
{
    signal(SIGPIPE, SIG_IGN);
    if (argc == 3 && strcmp(argv[1], "add") == 0)
        return add(argv[2]);

    long id = argc == 3 && strcmp(argv[1], "node") == 0 ? strtol(argv[2], NULL, 10) : NOBODY;
    if (id < 1 || id > NODES)
        errx(2, "usage: raft node 1|2|3, or raft add COMMAND");
    static struct raft raft;
    raft_start(&raft, (int)id);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
