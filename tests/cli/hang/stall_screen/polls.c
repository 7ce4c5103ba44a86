/* polls [heal]: three nodes of libraft's fixture ask for pre-votes, and hear nobody. The test fails at its end. */
#include <assert.h>
#include <raft.h>
#include <raft/fixture.h>

#define NODES 3

static void links_set(struct raft_fixture *f, void (*set)(struct raft_fixture *, unsigned, unsigned))
{
    for (unsigned i = 0; i < NODES * NODES; i++) {
        if (i / NODES != i % NODES)
            set(f, i / NODES, i % NODES);
    }
}

int main(int count, char **word)
{
    static struct raft_fixture f;
    static struct raft_fsm fsm = {.version = 1};
    struct raft_configuration members;
    raft_fixture_initialize(&f);
    for (unsigned i = 0; i < NODES; i++) {
        raft_fixture_grow(&f, &fsm);
        raft_set_pre_vote(raft_fixture_get(&f, i), true);
    }
    raft_fixture_configuration(&f, NODES, &members);
    raft_fixture_bootstrap(&f, &members);
    raft_fixture_start(&f);
    links_set(&f, raft_fixture_saturate);
    raft_fixture_step_until_elapsed(&f, 5000);
    if (count > 1)
        links_set(&f, raft_fixture_desaturate);
    raft_fixture_step_until_elapsed(&f, 5000);
    assert(!word);
}
