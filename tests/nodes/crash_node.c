/* Ends as its argument says, each time in another function. tests/cli/failure/crashes.sh knows the lines by their last
 * comments. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static volatile int zero;

__attribute__((noinline)) static int divide(int by)
{
    return 7 / by; /* divides */
}

/* Each call needs the room of a page; the sum behind it keeps it from being a loop. */
__attribute__((noinline)) static int recurse(int depth, const char *above)
{
    char room[4096];
    memset(room, depth, sizeof room);
    return recurse(depth + 1, room) + room[9] + above[0];
}

__attribute__((noinline)) static void give_up(void)
{
    abort(); /* aborts */
}

__attribute__((noinline)) static void trap(void)
{
    __builtin_trap(); /* traps */
}

__attribute__((noinline)) static void call_nothing(void)
{
    void (*function)(void) = (void (*)(void))(long)zero;
    function(); /* calls */
    zero = 1;
}

__attribute__((noinline)) static void touch_nothing(void)
{
    *(volatile int *)(long)zero = 1; /* touches */
}

static void *run(void *argument)
{
    return (char *)argument + divide(zero);
}

int main(int count, char **argument)
{
    const char *how = count > 1 ? argument[1] : "";
    const char room[1] = {0};
    pthread_t thread;
    fputs("node starts\n", stderr);
    if (!strcmp(how, "divide"))
        return divide(zero);
    if (!strcmp(how, "recurse"))
        return recurse(1, room);
    if (!strcmp(how, "abort"))
        give_up();
    if (!strcmp(how, "trap"))
        trap();
    if (!strcmp(how, "call"))
        call_nothing();
    if (!strcmp(how, "touch"))
        touch_nothing();
    if (!strcmp(how, "thread") && !pthread_create(&thread, NULL, run, NULL))
        pthread_join(thread, NULL);
    return 0;
}
