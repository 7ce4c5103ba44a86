/* leads N: node 3 votes twice in term 2, and nodes 1 and 2 each lead it and commit an entry. None sends a message. */
#include <time.h>
#include <unistd.h>

#include <drd/drd.h>

int main(int argc, char **argv)
{
    if (argc != 2)
        return 2;

    const unsigned node = (unsigned)(argv[1][0] - '0');
    drd_node(node);
    drd_configuration(0, "1 2 3");
    drd_term(2);
    if (node == 3) {
        drd_vote(2, 1);
        drd_vote(2, 2);
    } else {
        drd_vote(2, node);
        usleep(1000);
        drd_role(2, DRD_LEADER);
        drd_append(1, 2, 7);
        drd_commit(1);
    }
    sleep(1);

    struct timespec now; /* Reading the clock dates the exit, so the three lives overlap. */
    return clock_gettime(CLOCK_MONOTONIC, &now);
}
