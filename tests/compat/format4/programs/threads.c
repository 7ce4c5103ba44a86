/* "compute": a thread makes no system call while another one waits to print, so the recorder interrupts it.
 * "race": two threads can take the same ticket. */
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static volatile int next_ticket;

static void *compute(void *result)
{
    unsigned long hash = 1;
    for (unsigned long i = 0; i < 150000000; i++)
        hash = hash * 6364136223846793005 + i;
    *(unsigned long *)result = hash;
    return NULL;
}

static void *ticket_take(void *nothing)
{
    const int ticket = next_ticket;
    next_ticket = ticket + 1;
    return nothing;
}

int main(int argc, char **argv)
{
    pthread_t thread[2];
    if (argc > 1 && !strcmp(argv[1], "race")) {
        for (int i = 0; i < 2; i++)
            pthread_create(&thread[i], NULL, ticket_take, NULL);
        for (int i = 0; i < 2; i++)
            pthread_join(thread[i], NULL);
        assert(next_ticket == 2);
        return 0;
    }

    unsigned long hash;
    pthread_create(&thread[0], NULL, compute, &hash);
    for (int tick = 0; tick < 3; tick++) {
        usleep(10000);
        dprintf(1, "tick %d\n", tick);
    }
    pthread_join(thread[0], NULL);
    printf("hash %lx\n", hash);
    return 0;
}
