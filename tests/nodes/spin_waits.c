/* A thread waits for another one without a system call, in the way that the argument names. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static atomic_int flag;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static volatile long iterations;
static volatile double fraction;

static void *flag_set(void *nothing)
{
    usleep(3000);
    pthread_mutex_lock(&lock);
    flag = 1;
    pthread_mutex_unlock(&lock);
    return nothing;
}

static void on_alarm(int signo)
{
    flag = signo;
}

static int flag_read_locked(void)
{
    pthread_mutex_lock(&lock);
    const int value = flag;
    pthread_mutex_unlock(&lock);
    return value;
}

/* Reads the flag with another stack pointer than its caller would. */
static __attribute__((noinline)) int flag_read_deeper(void)
{
    volatile int value = flag_read_locked();
    return value;
}

/* The loop works before it waits, with the same general registers. */
static void drain(void)
{
    while (!flag)
        if (fraction < 1)
            fraction += 1e-6;
}

int main(int argc, char **argv)
{
    const char *way = argc > 1 ? argv[1] : "";
    pthread_t thread;
    struct timespec now;
    if (!strcmp(way, "signal")) {
        signal(SIGALRM, on_alarm);
        ualarm(3000, 0);
    } else {
        pthread_create(&thread, NULL, flag_set, NULL);
    }

    if (!strcmp(way, "lock")) {
        while (!flag_read_locked()) {
        }
    } else if (!strcmp(way, "twice")) {
        while (!flag_read_locked() && !flag_read_deeper()) {
        }
    } else if (!strcmp(way, "clock")) {
        while (!flag)
            clock_gettime(CLOCK_MONOTONIC, &now);
    } else if (!strcmp(way, "count")) {
        while (!flag)
            iterations++;
    } else if (!strcmp(way, "branch")) {
        while (!flag && ++iterations < 1000000000000) {
        }
    } else if (!strcmp(way, "drain")) {
        drain();
    } else if (!strcmp(way, "add")) {
        while (!flag)
            __atomic_fetch_add(&iterations, 1, __ATOMIC_RELAXED);
    } else {
        while (!flag) {
        }
    }
    fprintf(stderr, "%ld iterations, %f\n", iterations, fraction);
    clock_gettime(CLOCK_MONOTONIC, &now);
    printf("%ld.%09ld\n", (long)now.tv_sec, now.tv_nsec);
    return 0;
}
