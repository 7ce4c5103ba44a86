/* Two threads take two locks in opposite orders. With an argument, the program crashes before that. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_mutex_t first = PTHREAD_MUTEX_INITIALIZER, second = PTHREAD_MUTEX_INITIALIZER;
static int *volatile count;

static void both_take(pthread_mutex_t *outer, pthread_mutex_t *inner)
{
    pthread_mutex_lock(outer);
    sleep(1);
    pthread_mutex_lock(inner);
}

static void *reverse(void *)
{
    both_take(&second, &first);
    return nullptr;
}

int main(int argc, char **)
{
    pthread_t other;
    puts("started");
    if (argc > 1)
        ++*count;
    pthread_create(&other, nullptr, reverse, nullptr);
    both_take(&first, &second);
}
