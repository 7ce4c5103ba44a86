/* A semaphore with a time limit is waited for while the other thread runs, and recvmmsg goes on after a signal with
 * SA_RESTART. */
#include "check.h"
#include <sys/sem.h>
#include <sys/socket.h>

static int semaphore, sockets[2];

static void *raise_later(void *unused)
{
    usleep(20000);
    MUST(semop(semaphore, &(struct sembuf){0, 1, 0}, 1));
    return unused;
}

static void tick(int signo)
{
    (void)signo;
    if (++caught == 2)
        MUST(send(sockets[1], "x", 1, 0));
    else
        alarm(1);
}

int main(void)
{
    char byte;
    struct iovec part = {&byte, 1};
    struct mmsghdr message = {.msg_hdr = {.msg_iov = &part, .msg_iovlen = 1}};
    semaphore = MUST(semget(IPC_PRIVATE, 1, 0600));
    pthread_t t = start(raise_later, NULL);
    SAY(semtimedop(semaphore, &(struct sembuf){0, -1, 0}, 1, &(struct timespec){50, 0}));
    SAY(semtimedop(semaphore, &(struct sembuf){0, -1, 0}, 1, &(struct timespec){0, 1000000}));
    ZERO(pthread_join(t, NULL));
    MUST(semctl(semaphore, 0, IPC_RMID));
    MUST(socketpair(AF_UNIX, SOCK_DGRAM, 0, sockets));
    on_signal(SIGALRM, tick, SA_RESTART);
    alarm(1);
    SAY(recvmmsg(sockets[0], &message, 1, 0, NULL));
    return 0;
}
