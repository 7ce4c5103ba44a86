/* A thread polls in the way that the argument names, while the main thread wakes a few times and takes its lock. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static atomic_flag busy = ATOMIC_FLAG_INIT;
static bool spins_for_lock;
static int ticks;
static volatile long counter;

static void lock(void)
{
    if (!spins_for_lock)
        pthread_mutex_lock(&mutex);
    while (spins_for_lock && atomic_flag_test_and_set(&busy)) {
    }
}

static void unlock(void)
{
    if (spins_for_lock)
        atomic_flag_clear(&busy);
    else
        pthread_mutex_unlock(&mutex);
}

static __attribute__((noinline)) void count(long times)
{
    for (long i = 0; i < times; i++) /* COUNTS */
        counter++;
}

static void nothing(void)
{
}

static void count_some(void)
{
    count(700);
}

static void count_randomly(void)
{
    static unsigned long state = 1;
    state = state * 6364136223846793005 + 1;
    count((long)(state >> 62));
}

static void draw(void)
{
    counter += random();
}

/* As far as DRD can tell, the count may end this loop. */
static void count_with_limit(void)
{
    count(20);
    if (counter > 1000000000000)
        abort();
}

static void call(void)
{
    getppid();
}

static void yield(void)
{
    sched_yield();
}

static const struct way {
    const char *name;
    void (*with_lock)(void), (*without_lock)(void);
} ways[] = {
    {"inside", count_some, nothing},
    {"both", count_some, count_some},
    {"crowd", count_some, nothing},
    {"spinlock", count_some, nothing},
    {"limit", count_with_limit, count_with_limit},
    {"random", count_randomly, nothing},
    {"draw", draw, nothing},
    {"call", call, nothing},
    {"yield", yield, nothing},
};

static void *ticks_await(void *context)
{
    const struct way *way = context;
    for (int seen = 0; seen < 4;) {
        lock();
        seen = ticks;
        way->with_lock();
        unlock();
        way->without_lock();
    }
    return NULL;
}

/* The branches of these loops have the same flags in every round, but the loops end. */
static void work(const char *kind)
{
    alarm(1);
    if (!strcmp(kind, "pages")) {
        for (volatile long at = 0; at < 4096L * 5000000; at += 4096)
            count(500);
    } else {
        for (volatile double x = 0; x < 2500000; x += 0.5)
            count(500);
    }
}

int main(int argc, char **argv)
{
    if (argc > 2 && !strcmp(argv[1], "work")) {
        work(argv[2]);
        return 0;
    }

    const struct way *way = ways;
    const struct way *end = ways + sizeof ways / sizeof *ways;
    while (way < end && argc > 1 && strcmp(way->name, argv[1]) != 0)
        way++;
    if (way == end)
        count(1000000000000);

    pthread_t thread[3];
    const int threads = strcmp(way->name, "crowd") ? 1 : 3;
    spins_for_lock = !strcmp(way->name, "spinlock");
    for (int i = 0; i < threads; i++)
        pthread_create(&thread[i], NULL, ticks_await, (void *)way);
    for (int i = 0; i < 4; i++) {
        usleep(5000);
        lock();
        ticks++;
        unlock();
    }
    for (int i = 0; i < threads; i++)
        pthread_join(thread[i], NULL);

    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    printf("%ld.%09ld\n", (long)now.tv_sec, now.tv_nsec);
    return 0;
}
