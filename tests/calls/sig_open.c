/* Signals that come on the way into open(2). The open of a regular file never fails with EINTR, with one thread or with
 * two. The handler runs before the open of a FIFO waits, also if it is the handler that opens the other end. */
#include "check.h"

#include <sys/time.h>

#define ROUNDS 300

static volatile int other_end = -1;

static void set_timer(long first, long then)
{
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, then}, {0, first}}, NULL));
}

static int interrupted_opens(void)
{
    int interrupted = 0;
    on_signal(SIGALRM, count_signal, 0);
    for (int i = 0; i < ROUNDS; i++) {
        set_timer(1 + i % 30, 0);
        for (int k = 0; k < 5; k++) {
            const int fd = open("file", O_RDONLY | O_CREAT, 0600);
            interrupted += fd < 0;
            close(fd);
        }
    }
    set_timer(0, 0);
    return interrupted;
}

static void open_other_end(int signo)
{
    (void)signo;
    other_end = open("fifo", O_RDWR);
}

static void *idles(void *unused)
{
    for (;;)
        pause();
    return unused;
}

int main(void)
{
    MUST(mkfifo("fifo", 0600));
    on_signal(SIGALRM, open_other_end, SA_RESTART);
    for (int i = 0; i < ROUNDS; i++) {
        set_timer(1 + i % 30, 0);
        close(MUST(open("fifo", O_RDONLY)));
        MUST(close(other_end));
    }
    SAY(interrupted_opens());

    block_signal(SIGALRM);
    start(idles, NULL);
    unblock_signal(SIGALRM);
    SAY(interrupted_opens());
    return 0;
}
