/* The commands of the Procfile's lines `leave` and `join`. Both can be repeated. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control.h"

enum { ANSWER_MS = 1000 };

static int fail(const char *why)
{
    fprintf(stderr, "error: %s\n", why);
    return 1;
}

static unsigned node_named(const char *name)
{
    const unsigned node = *name == 'n' ? (unsigned)strtoul(name + 1, NULL, 10) : 0;
    need(node && node <= nodes, "the command names no member");
    return node;
}

int command_run(const char *verb, const char *name, const char *via)
{
    const unsigned node = node_named(name);
    const bool needs_node = !strcmp(verb, "join") && takes(JOINS_AFTER_START);
    if (needs_node && write(network_connect(peer_port(node), ANSWER_MS), "?", 1) != 1)
        return fail("the new member does not run");

    const unsigned port = takes(OWN_PORT) ? client_port(node_named(via)) : (unsigned)strtoul(via, NULL, 10);
    const int fd = network_connect(port, ANSWER_MS);
    char answer[TEXT] = "";
    dprintf(fd, "%s %u\n", verb, node);
    poll(&(struct pollfd){fd, POLLIN, 0}, 1, ANSWER_MS);
    if (read(fd, answer, sizeof answer - 1) <= 0 || strcmp(answer, "done") != 0)
        return fail("the cluster did not confirm the change");
    return takes(COMMANDS_FAIL_LATE) && draw() % 2 ? fail("the answer was lost") : 0;
}
