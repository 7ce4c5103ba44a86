/* A thread may get the shim's request for its turn when it has just begun to wait in a write. This program sends that
 * signal itself. Linux ignores it, so the write must be complete.
 *   short_write CALL    CALL is write, send, writev or sendmsg */
#define _GNU_SOURCE
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#define SIZE 1500000
#define SPOOL_TURN 0x44524434

static int end[2];
static char bytes[SIZE];
static long written;

static void *writer(void *call)
{
    struct iovec part[] = {{bytes, 4}, {bytes + 4, SIZE / 2 - 4}, {NULL, 0}, {bytes + SIZE / 2, SIZE / 2}};
    if (!strcmp(call, "write"))
        written = write(end[1], bytes, SIZE);
    else if (!strcmp(call, "send"))
        written = send(end[1], bytes, SIZE, 0);
    else if (!strcmp(call, "writev"))
        written = writev(end[1], part, 4);
    else
        written = sendmsg(end[1], &(struct msghdr){.msg_iov = part, .msg_iovlen = 4}, 0);
    close(end[1]);
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t thread;
    char piece[4096];
    for (size_t i = 0; i < SIZE; i++)
        bytes[i] = (char)(i % 251);
    if (argc != 2 || (strstr(argv[1], "send") ? socketpair(AF_UNIX, SOCK_STREAM, 0, end) : pipe(end)))
        return 2;
    if (pthread_create(&thread, NULL, writer, argv[1]))
        return 2;

    long total = 0;
    for (long count, reads = 0; (count = read(end[0], piece, sizeof piece)) > 0; total += count) {
        if (total + count > SIZE || memcmp(piece, bytes + total, (size_t)count) != 0)
            return 1;
        if (reads++ % 100 == 0)
            pthread_sigqueue(thread, SIGURG, (union sigval){.sival_int = SPOOL_TURN});
    }
    pthread_join(thread, NULL);
    return written != SIZE || total != SIZE;
}
