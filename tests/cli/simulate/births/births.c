/* Starts threads and processes at the simulator's limits: see simulate_births.sh. */
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TURN_CALLS 400 /* LEASE_BURST */
#define THREADS 4096   /* MAILBOX_THREADS */
#define STACK_BYTES 65536

static _Alignas(16) char stack[STACK_BYTES];

static void *thread_return(void *argument)
{
    return argument;
}

static void *thread_pause(void *argument)
{
    pause();
    return argument;
}

static int child_return(void *argument)
{
    return argument != NULL;
}

static void thread_run(void)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, thread_return, NULL) || pthread_join(thread, NULL))
        exit(1);
}

static void child_run(void)
{
    const pid_t child = fork();
    if (!child)
        _exit(0);
    if (child < 0 || wait(NULL) != child)
        exit(1);
}

/* One of these starts is the last call of its turn. */
static void start_at_end_of_turn(void (*start)(void))
{
    for (int calls = TURN_CALLS - 12; calls < TURN_CALLS + 4; calls++) {
        usleep(1000);
        for (int i = 0; i < calls; i++)
            getppid();
        start();
    }
}

/* The kernel does not accept CLONE_FS together with CLONE_NEWNS. */
static void start_refused(int flags)
{
    const pid_t self = getpid();
    const int result = clone(child_return, stack + sizeof stack, flags | CLONE_FS | CLONE_NEWNS, NULL);
    printf("clone: %d, %s\n", result, strerror(errno));
    printf("same process: %d, children: %d\n", getpid() == self, waitpid(-1, NULL, WNOHANG));
    thread_run();
    child_run();
}

static void start_crowd(void)
{
    pthread_attr_t small;
    pthread_attr_init(&small);
    pthread_attr_setstacksize(&small, STACK_BYTES);

    pthread_t thread;
    for (int i = 0; i <= THREADS; i++)
        if (pthread_create(&thread, &small, thread_pause, NULL))
            exit(1);
}

static void *thread_spawn(void *argument)
{
    char *words[] = {"/bin/true", NULL};
    for (pid_t child; !posix_spawn(&child, words[0], NULL, NULL, words, environ);)
        waitpid(child, NULL, 0);
    return argument;
}

enum ending { BY_EXIT, BY_EXEC, BY_KILL, BY_GROUP_KILL, ENDINGS };

/* Each delay meets the threads at another step of their vforks. */
static void end_while_spawning(enum ending ending, unsigned delay)
{
    if (!fork()) {
        setpgid(0, 0);
        pthread_t thread;
        for (int i = 0; i < 3; i++)
            pthread_create(&thread, NULL, thread_spawn, NULL);
        usleep(delay);

        if (ending == BY_EXEC)
            execl("/bin/true", "true", NULL);
        else if (ending != BY_EXIT)
            kill(ending == BY_KILL ? getpid() : 0, SIGKILL);
        _exit(0);
    }
    int status;
    wait(&status);
    printf("ending %d: status %d\n", ending, status);
}

static int child_crash(void *address)
{
    return *(volatile int *)address;
}

static int child_kill_self(void *argument)
{
    (void)argument;
    return kill(getpid(), SIGKILL);
}

static void vfork_child_die(int (*child)(void *))
{
    const pid_t self = getpid();
    const pid_t pid = clone(child, stack + sizeof stack, CLONE_VM | CLONE_VFORK | SIGCHLD, NULL);
    int status = 0;
    waitpid(pid, &status, 0);
    printf("signal %d, same process: %d\n", WTERMSIG(status), getpid() == self);
}

int main(int argc, char **argv)
{
    const char *scene = argc > 1 ? argv[1] : "";
    if (!strcmp(scene, "turns")) {
        start_at_end_of_turn(thread_run);
        start_at_end_of_turn(child_run);
    } else if (!strcmp(scene, "refused")) {
        start_refused(SIGCHLD);
        start_refused(CLONE_VM | CLONE_SIGHAND | CLONE_THREAD);
        start_refused(CLONE_VM | CLONE_VFORK | SIGCHLD);
    } else if (!strcmp(scene, "orphans")) {
        for (unsigned i = 0; i < 10 * ENDINGS; i++)
            end_while_spawning(i % ENDINGS, 20 * i);
    } else if (!strcmp(scene, "deaths")) {
        vfork_child_die(child_crash);
        vfork_child_die(child_kill_self);
    } else if (!strcmp(scene, "many")) {
        for (int i = 0; i < THREADS + 100; i++)
            child_run();
    } else {
        start_crowd();
    }
    puts("done");
    return 0;
}
