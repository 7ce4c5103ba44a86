/* A thread may get the shim's request for its turn when it has just begun to wait in a write. This program sends that
 * signal itself. Linux ignores it, so the write must be complete. */
#define _GNU_SOURCE
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#define SIZE 400000
#define SPOOL_TURN 0x44524434

static int end[2];
static long written;

static void *writer(void *unused)
{
    static char bytes[SIZE];
    written = write(end[1], bytes, SIZE);
    close(end[1]);
    return unused;
}

int main(void)
{
    pthread_t thread;
    char piece[4096];
    if (pipe(end) || pthread_create(&thread, NULL, writer, NULL) || read(end[0], piece, 1) != 1)
        return 2;
    pthread_sigqueue(thread, SIGURG, (union sigval){.sival_int = SPOOL_TURN});
    while (read(end[0], piece, sizeof piece) > 0)
        continue;
    pthread_join(thread, NULL);
    return written != SIZE;
}
