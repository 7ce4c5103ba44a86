/* A flaky test: it reads the replica 2 ms after a write, and does not wait. verify.sh edits it at the comments. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

/* TOP */
static int queue[2];
static _Atomic int applied;

static void apply(int entry)
{
    /* APPLY */
    applied = entry; /* DELAYED */
}

static void *replica(void *unused)
{
    for (char entry; read(queue[0], &entry, 1) == 1;)
        apply(entry);
    return unused;
}

static void propose(char entry)
{
    if (write(queue[1], &entry, 1) == 1)
        usleep(2000);
}

static void await(int entry, int ms)
{
    while (applied != entry && ms-- > 0)
        usleep(1000);
}

int main(void)
{
    pthread_t thread;
    if (pipe(queue) || pthread_create(&thread, NULL, replica, NULL))
        return 2;
    /* SETUP */
    propose(1);
    await(1, 10000);

    propose(2);
    /* WAIT */
    if (applied != 2) {
        fputs("FAIL: the replica lacks the entry\n", stderr);
        return 1;
    }
    return 0;
}
