/* Three nodes in one process that only state marks, for tests/cli/service/library_rules.sh.
 *
 *   twice   node 3 votes twice in a term
 *   both    and node 1 later adds two voters at once
 *   adds    only the latter
 *   grows   node 1 elects itself alone, and adds the others before it shows that it leads
 *   rival   and node 2 leads the same term
 *
 * With a second argument, the process then waits as a server does. */
#include <string.h>
#include <unistd.h>

#include <drd/drd.h>

static void mark(uint64_t node, int kind, uint64_t a, uint64_t b)
{
    drd_mark(drd_mark_of(node, kind), a, b, 0, NULL, 0);
}

static void members_append(uint64_t node, uint64_t index, uint64_t term, const char *members)
{
    mark(node, DRD_MARK_APPEND, index, term);
    drd_mark(drd_mark_of(node, DRD_MARK_CONFIGURATION), index, 0, 0, members, DRD_MARK_STRING);
}

static void campaign(uint64_t node, uint64_t term)
{
    mark(node, DRD_MARK_ROLE, term, DRD_CANDIDATE);
    mark(node, DRD_MARK_VOTE, term, node);
}

static void grow(int has_rival)
{
    members_append(1, 1, 1, "1");
    campaign(1, 2);
    members_append(1, 2, 2, "1 2");
    members_append(1, 3, 2, "1 2 3");
    mark(1, DRD_MARK_ROLE, 2, DRD_LEADER);
    if (has_rival)
        mark(2, DRD_MARK_ROLE, 2, DRD_LEADER);
    campaign(2, 3);
    campaign(3, 3);
}

static void vote(int votes_twice, int adds_voters)
{
    for (uint64_t node = 1; node <= 3; node++)
        members_append(node, 1, 1, "1 2 3");
    for (uint64_t node = 1; votes_twice && node <= 2; node++) {
        campaign(node, 2);
        mark(3, DRD_MARK_VOTE, 2, node);
    }
    campaign(1, 3);
    mark(2, DRD_MARK_VOTE, 3, 1);
    mark(1, DRD_MARK_ROLE, 3, DRD_LEADER);
    if (adds_voters)
        members_append(1, 2, 3, "1 2 3 4 5");
}

int main(int argc, char **argv)
{
    if (argc < 2)
        return 2;
    for (uint64_t node = 1; node <= 3; node++)
        mark(node, DRD_MARK_NODE, node, 0);
    if (!strcmp(argv[1], "grows") || !strcmp(argv[1], "rival"))
        grow(!strcmp(argv[1], "rival"));
    else
        vote(strcmp(argv[1], "adds") != 0, strcmp(argv[1], "twice") != 0);
    return argc > 2 ? pause() : 0;
}
