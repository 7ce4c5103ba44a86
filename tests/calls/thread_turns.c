/* Correct programs whose threads wait for each other in ways that no call tells of: with a lock in their hands, by the
 * clock, and by calls that answer at once. */
#include "check.h"
#include <stdatomic.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool done;
static atomic_int ready;

static void *needs_lock(void *unused)
{
    pthread_mutex_lock(&lock);
    done = true;
    pthread_mutex_unlock(&lock);
    return unused;
}

/* `between`: calls that are made with the lock. */
static void wait_with_lock(int between)
{
    done = false;
    pthread_t t = start(needs_lock, NULL);
    for (bool seen = false; !seen;) {
        pthread_mutex_lock(&lock);
        for (int i = 0; i < between; i++)
            sched_yield();
        getppid();
        seen = done;
        pthread_mutex_unlock(&lock);
    }
    ZERO(pthread_join(t, NULL));
    printf("with the lock and %d looks: done\n", between);
}

/* This thread never waits in the kernel for the lock. */
static void *tries_lock(void *unused)
{
    while (pthread_mutex_trylock(&lock))
        usleep(100);
    done = true;
    pthread_mutex_unlock(&lock);
    return unused;
}

/* With a file, the thread that has the lock waits in a write. */
static void wait_for_trylock(int file)
{
    done = false;
    pthread_t t = start(tries_lock, NULL);
    for (bool seen = false; !seen;) {
        pthread_mutex_lock(&lock);
        MUST(file < 0 ? sched_yield() : write(file, "entry", 5));
        seen = done;
        pthread_mutex_unlock(&lock);
        for (volatile int i = 0; i < 1000; i++) /* the lock is free, but no call is made */
            ;
    }
    ZERO(pthread_join(t, NULL));
}

static void *sleeps(void *unused)
{
    for (int i = 0; i < 20; i++)
        usleep(500);
    ready = 1;
    return unused;
}

static void wait_by_clock(clockid_t clock)
{
    ready = 0;
    pthread_t t = start(sleeps, NULL);
    for (uint64_t end = now_ns(clock) + 20000000000u; !ready && now_ns(clock) < end;)
        ;
    FACT(ready == 1);
    ZERO(pthread_join(t, NULL));
}

static void compute(void)
{
    volatile unsigned x = 1;
    for (int i = 0; i < 300000; i++)
        x = x * 1664525 + 1013904223;
}

static void wait_by_calls(void)
{
    ready = 0;
    pthread_t t = start(sleeps, NULL);
    for (int i = 0; (!ready || !i) && i < 20000; i++) { /* cli/debugger/frames.sh looks at the last of these calls. */
        compute();
        getppid();
    }
    FACT(ready == 1);
    ZERO(pthread_join(t, NULL));
}

int main(void)
{
    wait_with_lock(0);
    wait_with_lock(1);
    wait_with_lock(3);
    wait_for_trylock(-1);
    wait_for_trylock(MUST(open("/dev/null", O_WRONLY)));
    wait_by_clock(CLOCK_MONOTONIC);
    wait_by_clock(CLOCK_REALTIME);
    wait_by_clock(CLOCK_THREAD_CPUTIME_ID);
    wait_by_calls();
    return 0;
}
