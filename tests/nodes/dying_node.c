/* A server that dies in the way that its argument names, once the file `go` exists. It creates the file NODE.ready. */
#include <assert.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int *volatile nowhere;

__attribute__((noinline)) static void apply(void)
{
    *nowhere = 1;
}

__attribute__((noinline)) static void compact(void)
{
    *nowhere = 2;
}

static void on_stop(int signal)
{
    (void)signal;
    abort();
}

/* A crash handler prints its words, and lets the signal come again. */
static void on_crash(int signo)
{
    signal(signo, SIG_DFL);
    raise(signo);
}

static void signals_block(void)
{
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
}

int main(int argc, char **argv)
{
    const char *how = argc > 1 ? argv[1] : "";
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(fd, (const struct sockaddr *)&address, sizeof address) || listen(fd, 1))
        return 1;
    if (!strcmp(how, "stop"))
        signal(SIGTERM, on_stop);

    char ready[100];
    snprintf(ready, sizeof ready, "%s.ready", getenv("DRD_NODE"));
    fclose(fopen(ready, "w"));
    while (access("go", F_OK))
        usleep(10000);

    assert(strcmp(how, "assert") != 0);
    if (!strcmp(how, "apply"))
        apply();
    if (!strcmp(how, "compact"))
        compact();
    if (!strcmp(how, "blocked"))
        signals_block();
    if (!strcmp(how, "trap") || !strcmp(how, "blocked"))
        __builtin_trap();
    if (!strcmp(how, "handled"))
        signal(SIGFPE, on_crash);
    if (!strcmp(how, "handled"))
        raise(SIGFPE);
    if (!strcmp(how, "kill"))
        raise(SIGKILL);
    int ends[2];
    if (!strcmp(how, "pipe") && !pipe(ends) && !close(ends[0]))
        return (int)write(ends[1], "x", 1);
    for (;;)
        pause();
}
