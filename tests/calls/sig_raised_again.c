/* A handler raises its own signal, which is blocked until the handler returns. */
#include "check.h"

static void on_crash(int signo)
{
    signal(signo, SIG_DFL);
    raise(signo);
    puts("the handler returns");
}

static void on_first(int signo)
{
    if (!caught++)
        raise(signo);
    printf("handler %d returns\n", caught);
}

int main(void)
{
    static const int fatal[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGPIPE};
    unbuffered();
    for (size_t i = 0; i < sizeof fatal / sizeof *fatal; i++) {
        caught = 0;
        on_signal(fatal[i], on_first, 0);
        raise(fatal[i]);
        FACT(caught == 2);

        const pid_t child = MUST(fork());
        if (!child) {
            on_signal(fatal[i], on_crash, 0);
            raise(fatal[i]);
            _exit(0);
        }
        say_wait("child", child);
    }
    return 0;
}
