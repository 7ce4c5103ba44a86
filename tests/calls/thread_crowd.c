/* 600 threads wait at once, first for their turn in a ring and then all for one lock. Each must run, in its order. */
#include "check.h"
#include <semaphore.h>

#define THREADS 600
#define SMALL_STACK (256 << 10)

static sem_t turn[THREADS + 1];
static pthread_barrier_t together;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int in_order, locked;

static void *worker(void *argument)
{
    const int n = (int)(uintptr_t)argument;
    MUST(sem_wait(&turn[n]));
    in_order += in_order == n;
    MUST(sem_post(&turn[n + 1]));

    pthread_barrier_wait(&together);
    ZERO(pthread_mutex_lock(&lock));
    getppid();
    locked++;
    ZERO(pthread_mutex_unlock(&lock));
    return NULL;
}

int main(void)
{
    static pthread_t thread[THREADS];
    pthread_attr_t small;
    ZERO(pthread_attr_init(&small));
    ZERO(pthread_attr_setstacksize(&small, SMALL_STACK));
    ZERO(pthread_barrier_init(&together, NULL, THREADS));
    for (int i = 0; i <= THREADS; i++)
        MUST(sem_init(&turn[i], 0, 0));
    for (uintptr_t i = 0; i < THREADS; i++)
        ZERO(pthread_create(&thread[i], &small, worker, (void *)i));

    MUST(sem_post(&turn[0]));
    for (int i = 0; i < THREADS; i++)
        ZERO(pthread_join(thread[i], NULL));
    printf("%d in order, %d had the lock\n", in_order, locked);
    return in_order != THREADS || locked != THREADS;
}
