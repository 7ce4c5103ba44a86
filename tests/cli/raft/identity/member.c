/* member ID TERM: one life of a node in two groups. Node 3 does not vote in the second group. */
#include <drd/drd.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int main(int count, char **word)
{
    if (count != 3)
        return 2;

    const uint64_t id = strtoul(word[1], NULL, 10);
    for (uint32_t group = 1; group <= 2; group++) {
        drd_group(group);
        drd_node(id);
        drd_term(strtoul(word[2], NULL, 10));
        drd_append_entry(1, 1, "x", 1);
        drd_configuration(1, group == 1 ? "1 2 3" : "1 2 3*");
        usleep(1000);
    }
    sleep(id == 2 ? 1 : 5);
    return clock_gettime(CLOCK_MONOTONIC, &(struct timespec){0}); /* It gives the simulated exit its time. */
}
