/* A signal that comes while the parent waits for the child of vfork is handled when the call returns: once, and in the
 * parent. */
#include "check.h"

#include <sys/time.h>

static pid_t parent;
static volatile int caught_by_child;

static void handle(int signo)
{
    (void)signo;
    caught++;
    caught_by_child += getpid() != parent;
}

static void signal_from_child(bool executes)
{
    caught = 0;
    const pid_t child = vfork();
    if (!child) {
        kill(parent, SIGUSR1);
        if (executes)
            execl("/bin/true", "true", (char *)NULL);
        _exit(0);
    }
    const int at_return = caught;
    say_wait("child", child);
    printf("handled when vfork returns: %d\n", at_return);
}

/* Some of these signals come on the way into the call. */
static void signals_from_timer(void)
{
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, 700}, {0, 700}}, NULL));
    for (int i = 0; i < 100; i++) {
        const pid_t child = vfork();
        if (!child) {
            getppid();
            _exit(0);
        }
        MUST(waitpid(child, NULL, 0));
    }
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL));
}

int main(void)
{
    unbuffered();
    parent = getpid();
    on_signal(SIGUSR1, handle, SA_RESTART);
    on_signal(SIGALRM, handle, SA_RESTART);
    signal_from_child(false);
    signal_from_child(true);
    signals_from_timer();
    FACT(caught_by_child == 0);
    return 0;
}
