/* Tests on libraft's own test cluster, which has all nodes in one process.
 *
 *     fixture TEST...
 *
 * Each test runs in a child process, as in the library's suite, and uses the same ids. */
#include <assert.h>
#include <raft.h>
#include <raft/fixture.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define PATIENCE_MS 10000

static struct raft_fixture cluster;

static int command_ignore(struct raft_fsm *fsm, const struct raft_buffer *command, void **result)
{
    (void)fsm, (void)command, (void)result;
    return 0;
}

static void cluster_start(unsigned nodes, unsigned leader)
{
    static struct raft_fsm machine = {.version = 1, .apply = command_ignore};
    struct raft_configuration voters;
    memset(&cluster, 0, sizeof cluster);
    assert(!raft_fixture_initialize(&cluster));
    for (unsigned i = 0; i < nodes; i++)
        assert(!raft_fixture_grow(&cluster, &machine));
    assert(!raft_fixture_configuration(&cluster, nodes, &voters));
    assert(!raft_fixture_bootstrap(&cluster, &voters));
    assert(!raft_fixture_start(&cluster));
    raft_fixture_elect(&cluster, leader);
}

/* Returns whether the node has applied the command in time. */
static bool command_commit(unsigned node, const char text[8])
{
    struct raft *r = raft_fixture_get(&cluster, node);
    struct raft_buffer command = {memcpy(raft_malloc(8), text, 8), 8};
    assert(!raft_apply(r, calloc(1, sizeof(struct raft_apply)), &command, 1, NULL));
    return raft_fixture_step_until_applied(&cluster, node, raft_last_index(r), 500);
}

/* Both clusters have a leader in term 2, and different entries. */
static void twice(void)
{
    for (unsigned leader = 0; leader < 2; leader++) {
        cluster_start(3, leader);
        assert(command_commit(leader, leader ? "seconds" : "firstly"));
        raft_fixture_close(&cluster);
    }
}

/* The last voter leads its leader's term. */
static void leaves(void)
{
    static struct raft_change removal;
    cluster_start(2, 0);
    assert(command_commit(0, "goodbye"));
    assert(!raft_remove(raft_fixture_get(&cluster, 0), &removal, 1, NULL));
    assert(raft_fixture_step_until_state_is(&cluster, 1, RAFT_LEADER, PATIENCE_MS));
}

static void isolated(void)
{
    cluster_start(3, 0);
    raft_fixture_disconnect(&cluster, 0, 1);
    raft_fixture_disconnect(&cluster, 0, 2);
    assert(command_commit(0, "unheard"));
}

/* A bug is simulated: a follower's committed entry changes its term. */
static void damaged(void)
{
    cluster_start(3, 0);
    assert(command_commit(0, "durable"));
    raft_fixture_step_until_elapsed(&cluster, 500);
    raft_fixture_get(&cluster, 2)->log.entries[1].term = 1;
    raft_fixture_step(&cluster);
}

static void test_run(const char *name)
{
    if (!strcmp(name, "twice"))
        twice();
    else if (!strcmp(name, "leaves"))
        leaves();
    else if (!strcmp(name, "isolated"))
        isolated();
    else
        damaged();
}

int main(int argc, char **argv)
{
    int status = 0;
    for (int i = 1; i < argc && !status; i++) {
        if (!fork()) {
            test_run(argv[i]);
            return 0;
        }
        wait(&status);
    }
    return status != 0;
}
