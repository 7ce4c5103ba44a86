/* A timer's signal while ppoll and select wait: EINTR. */
#include "check.h"
#include <poll.h>
#include <sys/select.h>
#include <sys/time.h>

/* The timer repeats, since on a busy machine its first signal may come before the call. */
static void ring_every(long us)
{
    struct itimerval t = { { 0, us }, { 0, us } };
    MUST(setitimer(ITIMER_REAL, &t, NULL));
}

int main(void)
{
    struct timeval wait = { 20, 0 };
    on_signal(SIGALRM, count_signal, SA_RESTART);
    ring_every(20000);
    SAY(poll(NULL, 0, 20000));
    SAY(select(0, NULL, NULL, NULL, &wait));
    FACT(wait.tv_sec < 20);
    SAY(pause());
    ring_every(0);
    FACT(caught >= 3);
    return 0;
}
