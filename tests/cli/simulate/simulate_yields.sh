#!/bin/sh
# In a search, a thread that yields before it waits takes little simulated time. A loop that only yields lets time pass.
#   simulate_yields.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

cat >yields.c <<'END'
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static sem_t request, reply, never;
static long yields;

static void receive(sem_t *s, long most)
{
    for (long i = 0; sem_trywait(s); i++) {
        if (i == most) {
            sem_wait(s);
            return;
        }
        yields++;
        sched_yield();
    }
}

static void *server(void *most)
{
    for (;;) {
        receive(&request, (long)most);
        sem_post(&reply);
    }
}

static void *bystander(void *unused)
{
    receive(&never, -1);
    return unused;
}

static long ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* CLIENT SERVER BYSTANDERS PAUSE: the first two are the yields before a wait, or -1. The pause is in microseconds. */
int main(int argc, char **argv)
{
    pthread_t thread;
    sem_init(&request, 0, 0);
    sem_init(&reply, 0, 0);
    sem_init(&never, 0, 0);
    pthread_create(&thread, NULL, server, (void *)atol(argv[2]));
    if (atoi(argv[3]))
        pthread_create(&thread, NULL, bystander, NULL);
    usleep(atoi(argv[4]));

    const long start = ms();
    for (int i = 0; i < 500; i++) {
        sem_post(&request);
        receive(&reply, atol(argv[1]));
    }
    printf("%ld %ld\n", ms() - start, yields);
    return 0;
}
END
cc -O1 -o yields yields.c -pthread

# requests WORDS...: sets `took`, in simulated ms, and `yields`.
requests() {
    echo 'loops timed' >plan
    expect 0 "$drd" simulate --seed 1 --plan plan -o run.drd -- ./yields "$@"
    read -r took yields <out
}

for words in '3 3 0 0' '200 200 0 0' '-1 -1 0 0' '0 -1 0 500000' '3 3 1 500000'; do
    # shellcheck disable=SC2086
    requests $words
    [ "$took" -le 50 ] || wrong "$words: 500 requests took $took ms"
    [ "$yields" -le 20000 ] || wrong "$words: $yields yields"
done

mv out first
expect 0 "$drd" replay run.drd
DRD_SLOW=waits requests 3 3 1 500000
cmp -s first out || wrong "the same seed gives another run"
leave
