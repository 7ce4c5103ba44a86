/* store MODE MESSAGE: fails with the message after three seconds. In the mode `stuck`, a writer waits for a lock whose
 * holder polls; in the mode `lost`, the writer misses its wake-up. Two idle workers wait in every mode. */
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t table = PTHREAD_MUTEX_INITIALIZER, queue = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t work = PTHREAD_COND_INITIALIZER, ready = PTHREAD_COND_INITIALIZER;
static volatile bool is_written;

static void *worker(void *unused)
{
    pthread_mutex_lock(&queue);
    for (;;)
        pthread_cond_wait(&work, &queue);
    return unused;
}

static void *compact(void *unused)
{
    pthread_mutex_lock(&table); /* takes */
    while (!is_written)
        usleep(100000); /* polls */
    pthread_mutex_unlock(&table);
    return unused;
}

static void *writer(void *mode)
{
    usleep(10000);
    if (!strcmp(mode, "lost")) {
        pthread_mutex_lock(&queue);
        pthread_cond_wait(&ready, &queue); /* misses */
    }
    pthread_mutex_lock(&table); /* blocks */
    is_written = true;
    pthread_mutex_unlock(&table);
    return NULL;
}

int main(int count, char **word)
{
    pthread_t thread;
    if (count != 3)
        return 2;
    pthread_create(&thread, NULL, worker, NULL);
    pthread_create(&thread, NULL, worker, NULL);
    if (!strcmp(word[1], "stuck"))
        pthread_create(&thread, NULL, compact, NULL);
    pthread_create(&thread, NULL, writer, word[1]);
    pthread_cond_signal(&ready);
    sleep(3);
    fprintf(stderr, "FAIL: %s\n", word[2]);
    _exit(1);
}
