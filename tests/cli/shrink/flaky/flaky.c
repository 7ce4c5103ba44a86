/* Flaky tests with threads. The scripts find their lines by the comments "at: NAME". */
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

struct log {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    int synced;
};

static void *syncer(void *argument)
{
    struct log *log = argument;
    pthread_mutex_lock(&log->lock); /* at: syncer */
    log->synced = 7;                /* at: synced */
    pthread_cond_signal(&log->changed);
    pthread_mutex_unlock(&log->lock);
    return NULL;
}

static int synced_read(struct log *log)
{
    pthread_mutex_lock(&log->lock);
    const int synced = log->synced;
    pthread_mutex_unlock(&log->lock);
    return synced;
}

static void test_early(struct log *log)
{
    usleep(2000);
    const int synced = synced_read(log); /* at: check */
    assert(synced == 7);
}

static void test_deadline(struct log *log)
{
    struct timespec deadline;
    int error = 0;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec++;
    pthread_mutex_lock(&log->lock);
    while (!log->synced && !error)
        error = pthread_cond_timedwait(&log->changed, &log->lock, &deadline); /* at: deadline */
    pthread_mutex_unlock(&log->lock);
    assert(!error);
}

/* It looks for a request only after it has been woken. */
static void *server(void *argument)
{
    struct log *log = argument;
    pthread_mutex_lock(&log->lock);               /* at: server */
    pthread_cond_wait(&log->changed, &log->lock); /* at: sleeper */
    log->synced = 7;
    pthread_cond_signal(&log->changed);
    pthread_mutex_unlock(&log->lock);
    return NULL;
}

/* The client checks after `patience` microseconds. */
static int test_request(struct log *log, unsigned patience)
{
    pthread_cond_signal(&log->changed);
    usleep(patience);
    if (synced_read(log) == 7)
        return 0;
    puts("error: the request timed out");
    return 1;
}

static int test_random(void)
{
    unsigned char id = 0;
    if (getrandom(&id, 1, 0) == 1 && id >= 32) /* at: id */
        return 0;
    puts("error: the id is reserved");
    return 1;
}

int main(int argc, char **argv)
{
    struct log log = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, 0};
    pthread_t thread;
    if (argc < 2)
        return test_random();

    pthread_create(&thread, NULL, strcmp(argv[1], "request") ? syncer : server, &log);
    if (argc > 2) {
        usleep(2000);
        return test_request(&log, atoi(argv[2]));
    }
    if (!strcmp(argv[1], "early"))
        test_early(&log);
    else
        test_deadline(&log);
    return pthread_join(thread, NULL);
}
