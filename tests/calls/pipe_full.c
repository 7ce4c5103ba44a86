/* A signal comes while a write waits for room in a pipe: it ends the wait, or its handler makes the room. */
#include "check.h"

static int ends[2];

static void reads(int signo)
{
    char page[4096];
    (void)signo;
    caught++;
    MUST(read(ends[0], page, sizeof page));
}

/* A child sends the signal, since a timer could ring before the write has begun. */
static void ring(void)
{
    const pid_t parent = getpid();
    if (MUST(fork()))
        return;
    close(ends[0]);
    wait_asleep(parent, parent);
    _exit(kill(parent, SIGALRM));
}

int main(void)
{
    char page[4096];
    memset(page, 'p', sizeof page);
    MUST(pipe(ends));
    const long room = MUST(fcntl(ends[1], F_GETPIPE_SZ));
    for (long i = 0; i < room; i += (long)sizeof page)
        MUST(write(ends[1], page, sizeof page));
    on_signal(SIGALRM, count_signal, 0);
    ring();
    SAY(write(ends[1], page, sizeof page));
    SAY(caught);
    on_signal(SIGALRM, reads, SA_RESTART);
    ring();
    SAY(write(ends[1], page, sizeof page));
    SAY(caught);
    on_signal(SIGALRM, reads, 0);
    ring();
    SAY(write(ends[1], page, 100));
    SAY(caught);
    on_signal(SIGPIPE, count_signal, 0);
    MUST(close(ends[0]));
    SAY(write(ends[1], page, 100));
    SAY(caught);
    while (wait(NULL) > 0)
        continue;
    return 0;
}
