#include "cli/own_crash.h"

#include <signal.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "util/error.h"

#define STACK_BYTES (64 * 1024) /* The handler has its own stack, because the crash may be an overflow. */

static pid_t reporter;

static struct iovec part_of(const char *text)
{
    return (struct iovec){(char *)text, strlen(text)};
}

static void on_crash(int signo)
{
    if (getpid() != reporter) {
        raise(signo); /* SA_RESETHAND has restored the default action. */
        return;
    }
    const struct iovec line[] = {part_of("drd: DRD crashed with SIG"), part_of(sigabbrev_np(signo)),
                                 part_of(", so it has no result: please report this bug, with the run\n")};
    writev(STDERR_FILENO, line, sizeof line / sizeof *line);
    _exit(DRD_EXIT_CANNOT);
}

void own_crash_report(void)
{
    static const int crashes[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT};
    static char stack[STACK_BYTES];
    struct sigaction before;
    if (sigaction(SIGSEGV, NULL, &before) || before.sa_handler != SIG_DFL) /* A sanitizer's report says more. */
        return;

    const struct sigaction action = {.sa_handler = on_crash, .sa_flags = SA_ONSTACK | SA_RESETHAND};
    reporter = getpid();
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    for (size_t i = 0; i < sizeof crashes / sizeof *crashes; i++)
        sigaction(crashes[i], &action, NULL);
}
