#include <stdlib.h>

#include "node.h"
#include "wire.h"

static struct node server;

int main(int argc, char **argv)
{
    must(argc == 2, "usage: own_raft NODE");
    raft_start(&server, atoi(argv[1]));
    for (;;) {
        const int timeout_ms = raft_tick(&server);
        wire_flush();
        wire_wait(timeout_ms);
        raft_receive(&server);
    }
}
