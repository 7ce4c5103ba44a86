/* A server that dies in the way that the variable BUG names. Its names give no hints.
 *
 * END is how its reports end: abort (the default), exit or raise. With HANDLER, it reports fatal signals too. */
#include <execinfo.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OWN __attribute__((noinline))
#define INSIST(x) ((x) ? (void)0 : complain(#x, __FILE__, __LINE__))
#define INSIST_BRIEFLY(x) ((x) ? (void)0 : grumble(#x))
#define INSIST_HERE(x) ((x) ? (void)0 : (printf("%s:%d: not %s\n", __FILE__, __LINE__, #x), abort()))

static volatile int term = 3, commit = 7;
static int *volatile nowhere;

OWN static bool is(const char *variable, const char *value)
{
    const char *actual = getenv(variable);
    return actual && !strcmp(actual, value);
}

OWN static void dump(void)
{
    for (int i = 0; i < 50; i++)
        printf("option %c%c is off\n", 'a' + i % 7, 'a' + i / 7);
    puts("error: this is the end of the dump");
}

OWN static void finish(int number)
{
    dump();
    if (is("END", "exit"))
        _exit(1);
    if (is("END", "raise"))
        kill(getpid(), number);
    else
        abort();
}

OWN void complain(const char *condition, const char *file, int line)
{
    printf("%s, line %d: expected %s\n", file, line, condition);
    finish(SIGABRT);
}

OWN void grumble(const char *condition)
{
    printf("expected %s\n", condition);
    dump();
    abort();
}

static void on_signal(int number)
{
    void *frames[16];
    printf("%d frames\n", backtrace(frames, 16));
    finish(number);
}

OWN static void *step(void *unused)
{
    if (is("BUG", "first"))
        INSIST(term > 5); /* first */
    if (is("BUG", "second"))
        INSIST(term > 6); /* second */
    if (is("BUG", "brief"))
        INSIST_BRIEFLY(commit < term); /* brief */
    if (is("BUG", "here"))
        INSIST_HERE(commit == 0); /* here */
    if (is("BUG", "fault"))
        *nowhere = 1; /* fault */
    if (is("BUG", "quit"))
        exit(1);
    return unused;
}

OWN static void compact(void)
{
    if (is("BUG", "twin"))
        INSIST(term > 6); /* twin */
    if (is("BUG", "bare"))
        abort(); /* bare */
    commit = 0;
}

int main(void)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESETHAND | SA_NODEFER};
    if (getenv("HANDLER")) {
        sigaction(SIGSEGV, &action, NULL);
        sigaction(SIGABRT, &action, NULL);
    }
    setlinebuf(stdout);
    puts(getenv("CHATTER") ?: "started");

    pthread_t thread;
    pthread_create(&thread, NULL, step, NULL);
    pthread_join(thread, NULL);
    printf("%s:%d: compacting\n", __FILE__, __LINE__); /* A logged location is no assertion. */
    compact();
    return 0;
}
