/* One node in C that votes twice in a term, for tests/cli/probe/probe_files.sh. Its state is a global variable. */
#include <unistd.h>

static struct {
    int id, term, vote;
} node = {.id = 1};

static void request_vote(int term, int candidate)
{
    node.term = term;
    node.vote = candidate; /* VOTE */
}

int main(void)
{
    for (int candidate = 2; candidate <= 3; candidate++) {
        request_vote(1, candidate);
        getppid();
    }
    return 0;
}
