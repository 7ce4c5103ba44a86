/* Three nodes in one process that hold an election in each of 40 rounds of 0.2 s, for verify_short.sh.
 *
 *   early   node 3 votes twice in the first round
 *   late    it does so in a round near the end
 *   never   it refuses the second candidate
 *   erase   as never, but the first leader deletes its own entry
 *   calm    there is no second candidate
 *   fails   as never, but the test fails at its end
 *   slow    as never, after a set-up of 3 s */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drd/drd.h>

#define ROUNDS 40

static void mark(uint64_t node, int kind, uint64_t a, uint64_t b)
{
    drd_mark(drd_mark_of(node, kind), a, b, 0, NULL, 0);
}

static void campaign(uint64_t node, uint64_t term)
{
    mark(node, DRD_MARK_ROLE, term, DRD_CANDIDATE);
    mark(node, DRD_MARK_VOTE, term, node);
}

static void rival_yield(uint64_t term)
{
    campaign(2, term);
    mark(1, DRD_MARK_ROLE, term, DRD_LEADER);
    mark(2, DRD_MARK_ROLE, term, DRD_FOLLOWER);
}

static void entry_write(const char *scene)
{
    const int erases = !strcmp(scene, "erase");
    mark(1, DRD_MARK_APPEND, 1, 1);
    if (erases)
        drd_mark(drd_mark_of(1, DRD_MARK_TRUNCATE), 0, 0, 0, NULL, 0);
    mark(1, DRD_MARK_APPEND, erases ? 1 : 2, 1);
}

int main(int argc, char **argv)
{
    const char *scene = argc > 1 ? argv[1] : "";
    uint64_t wrong_term = 0;
    if (!strcmp(scene, "early"))
        wrong_term = 1;
    if (!strcmp(scene, "late"))
        wrong_term = ROUNDS - 2;
    if (!strcmp(scene, "slow"))
        sleep(3);

    for (uint64_t node = 1; node <= 3; node++)
        mark(node, DRD_MARK_NODE, node, 0);
    for (uint64_t term = 1; term <= ROUNDS; term++) {
        usleep(200000);
        clock_gettime(CLOCK_MONOTONIC, &(struct timespec){0}); /* Events get their times from clock reads. */
        campaign(1, term);
        mark(3, DRD_MARK_VOTE, term, 1);
        if (term == wrong_term) {
            campaign(2, term);
            mark(3, DRD_MARK_VOTE, term, 2);
        } else if (term == 1 && strcmp(scene, "calm") != 0) {
            rival_yield(term);
            entry_write(scene);
        }
    }
    if (strcmp(scene, "fails") != 0)
        return 0;
    fputs("FAIL: nobody leads\n", stderr);
    return 1;
}
