/* Deadlocks of pthreads, chosen by the argument. A comment names each line that drd explain must show. */
#include <pthread.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t journal = PTHREAD_MUTEX_INITIALIZER, peers = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t table = PTHREAD_RWLOCK_INITIALIZER;
static pthread_cond_t ready = PTHREAD_COND_INITIALIZER;
static pthread_barrier_t both;
static const char *mode;

static void *other(void *unused)
{
    if (!strcmp(mode, "wakeup")) {
        pthread_mutex_lock(&peers);
        pthread_cond_wait(&ready, &peers); /* wakeup:wait */
    }
    pthread_mutex_lock(&peers); /* order:took rwlock:took abandoned:took */
    pthread_barrier_wait(&both);
    if (!strcmp(mode, "order"))
        pthread_mutex_lock(&journal); /* order:wait */
    if (!strcmp(mode, "rwlock"))
        pthread_rwlock_wrlock(&table); /* rwlock:wait */
    return unused;
}

int main(int argc, char **argv)
{
    pthread_t thread;
    mode = argv[argc - 1];
    pthread_barrier_init(&both, NULL, 2);
    for (int i = 0; i < 300; i++) { /* more writes than one pass watches */
        pthread_mutex_lock(&journal);
        pthread_mutex_unlock(&journal);
    }
    pthread_create(&thread, NULL, other, NULL);
    if (!strcmp(mode, "wakeup"))
        pthread_join(thread, NULL); /* wakeup:wait */
    pthread_mutex_lock(&journal);   /* order:took */
    pthread_rwlock_rdlock(&table);  /* rwlock:took */
    pthread_barrier_wait(&both);
    pthread_mutex_lock(&peers); /* order:wait rwlock:wait abandoned:wait */
    return 0;
}
