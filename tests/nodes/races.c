/* Two threads each take a ticket. The lock is released between reading and raising the counter, so both can get the
 * same ticket. With the argument "correct" it is not. With "slow", the program measures how long it is delayed. */
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static volatile int next_ticket;
static int is_correct;

static void *ticket_take(void *nothing)
{
    pthread_mutex_lock(&lock);
    const int ticket = next_ticket;
    if (!is_correct) {
        pthread_mutex_unlock(&lock);
        pthread_mutex_lock(&lock);
    }
    next_ticket = ticket + 1;
    pthread_mutex_unlock(&lock);
    return nothing;
}

static void *second_pass(void *nothing)
{
    for (int i = 0; i < 200; i++) {
        ticket_take(NULL);
        usleep(5000);
    }
    return nothing;
}

static long milliseconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int argc, char **argv)
{
    const int is_slow = argc > 1 && !strcmp(argv[1], "slow");
    const long began = milliseconds();
    pthread_t thread[2];
    is_correct = argc > 1;
    for (int i = 0; i < 2; i++)
        pthread_create(&thread[i], NULL, is_slow ? second_pass : ticket_take, NULL);
    for (int i = 0; i < 2; i++)
        pthread_join(thread[i], NULL);
    if (is_slow)
        printf("%ld\n", milliseconds() - began);
    assert(is_slow || next_ticket == 2);
    return 0;
}
