/* A node that plays a script instead of Raft.
 *
 *     machine ID STEP...
 *
 *     lead       wins term 1 alone, and commits five entries
 *     follow     steps down in that term
 *     send       sends a byte to itself
 *     a3         applies index 3
 *     s3         gets a snapshot up to index 3
 *     o3, r3     offers that snapshot to its state machine; restores it */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ENTRIES 5

enum role { FOLLOWER, LEADER };

struct node {
    long id, term, vote, count, commit, snapshot;
    enum role role;
    long log[ENTRIES];
} node;

struct store {
    long sum;
} store;

static void entry_apply(struct store *s, long index)
{
    s->sum += node.log[index - 1];
}

static void snapshot_offer(struct store *s, long index)
{
    (void)s, (void)index;
}

static void snapshot_restore(struct store *s, long index)
{
    s->sum = index * (index + 1) / 2;
}

static void lead(void)
{
    node.term = 1;
    node.vote = node.id;
    node.role = LEADER;
    for (; node.count < ENTRIES; node.count++)
        node.log[node.count] = node.count + 1;
    node.commit = ENTRIES;
}

static void step_play(const char *step)
{
    const long index = atol(step + 1);
    int pair[2];
    if (!strcmp(step, "lead"))
        lead();
    else if (!strcmp(step, "follow"))
        node.role = FOLLOWER;
    else if (!strcmp(step, "send") && !socketpair(AF_UNIX, SOCK_STREAM, 0, pair))
        send(pair[0], "", 1, 0);
    else if (*step == 'a')
        entry_apply(&store, index);
    else if (*step == 's')
        node.snapshot = index;
    else if (*step == 'o')
        snapshot_offer(&store, index);
    else if (*step == 'r')
        snapshot_restore(&store, index);
}

int main(int argc, char **argv)
{
    node.id = atol(argv[1]);
    for (int i = 2; i < argc; i++) {
        usleep(1000);
        step_play(argv[i]);
    }
    usleep(1000);
    return 0;
}
