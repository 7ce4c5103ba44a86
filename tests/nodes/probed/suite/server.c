/* server ID DIRECTORY TERM LEADER COMMAND [SECONDS]: loads its state, commits one entry in this term, saves its state,
 * and exits after SECONDS. With FORGETS set, it ignores what it has loaded. */
#include <fcntl.h>

#include "raft.h"

#define STEP_US 100000 /* for the other servers */

int main(int argc, char **argv)
{
    static struct raft r;
    char path[256];
    snprintf(path, sizeof path, "%s/%s", argv[2], argv[1]);
    const int file = open(path, O_RDWR | O_CREAT, 0600);
    if (file < 0 || read(file, &r, sizeof r) < 0)
        return 1;
    if (getenv("FORGETS"))
        r = (struct raft){0};
    r.id = (int)strtol(argv[1], NULL, 10);
    r.role = FOLLOWER;

    raft_begin(&r);
    usleep(STEP_US);
    raft_vote(&r, (int)strtol(argv[3], NULL, 10), (int)strtol(argv[4], NULL, 10));
    usleep(STEP_US);
    raft_lead(&r);
    usleep(r.role == LEADER ? 0 : STEP_US);
    raft_append(&r, (int)strtol(argv[5], NULL, 10));
    usleep(2 * STEP_US);
    raft_commit(&r);
    if (pwrite(file, &r, sizeof r, 0) < 0 || fsync(file))
        return 1;
    for (long ticks = argc > 6 ? strtol(argv[6], NULL, 10) * 100 : 0; ticks > 0; ticks--)
        usleep(10000);
}
