/* What cli/probe/tracer.sh traces. Every mode calls `visit` a known number of times. Built without PIE, so that nm
 * gives its addresses.
 *   traced_node locks|turns|computes|spins|maps|unmaps|forks|hangs|visits */
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#define THREADS 3

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
volatile unsigned long visited, racy, turn;
struct {
    long balance, term;
} state;

__attribute__((noinline)) static void visit(long who, long round)
{
    visited = (unsigned long)who << 32 | (unsigned long)round;
}

__attribute__((noinline)) static long fee(long who, long round)
{
    long amount = who * 10;
    if (who == 2 && round == 17)
        state.term = -1; /* corrupts */
    return amount;
}

static void *locks(void *who)
{
    for (long round = 0; round < 40; round++) {
        pthread_mutex_lock(&lock);
        state.balance += fee((long)who, round); /* pays */
        visit((long)who, round);
        pthread_mutex_unlock(&lock);
        usleep(200);
    }
    return NULL;
}

/* The threads are interrupted some instructions after a call, and what is printed depends on where. */
static void *turns(void *who)
{
    for (long round = 0; round < 500; round++) {
        poll(NULL, 0, 0);
        for (int i = 0; i < 30; i++)
            racy = racy * 3 + (unsigned long)who;
        visit((long)who, round);
    }
    return NULL;
}

/* The first thread is preempted, since it computes until another thread has had a turn. */
static void *computes(void *who)
{
    static volatile int has_begun, has_yielded;
    while (who && !has_begun)
        usleep(1000);
    has_begun = 1;
    has_yielded |= who != NULL;

    for (long round = 0; round < 40; round++) {
        const double end = who || round ? 0 : 4e7;
        for (volatile double x = 0; x < end || !has_yielded;)
            x = x + 1;
        visit((long)who, round);
        if (who)
            usleep(1000);
    }
    return NULL;
}

static void *spins(void *who)
{
    for (long round = 0; round < 3; round++) {
        while (turn % THREADS != (unsigned long)who)
            ;
        visit((long)who, round);
        turn++;
    }
    return NULL;
}

static void on_signal(int signo)
{
    visit(signo, 0);
}

/* Memory that a fork shares, memory that calls write, a string instruction, and a signal handler. */
static void maps(void)
{
    const int file = memfd_create("traced", 0);
    if (ftruncate(file, 8192))
        exit(2);
    long *mapped = mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    long *anonymous = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    signal(SIGUSR1, on_signal);
    for (long round = 0; round < 200; round++) {
        void *to = &state;
        size_t count = sizeof state;
        mapped[0] += round;
        anonymous[0] += mapped[0] + mapped[512];
        if (pwrite(file, &round, sizeof round, 4096) < 0 || getrandom(&state.term, sizeof state.term, 0) < 0)
            exit(2);
#ifdef __x86_64__
        __asm__ volatile("rep stosb" : "+D"(to), "+c"(count) : "a"(round) : "memory");
#endif
        visit(0, anonymous[0]);
        printf("%ld %ld\n", mapped[0], anonymous[0]);
        fflush(stdout);
        if (round % 50 == 0)
            raise(SIGUSR1);
    }
}

/* The first argument of `visit` points to memory that changes, disappears and comes back. One of the two files that it
 * then maps is only data. */
static void unmaps(void)
{
    const size_t page = 4096;
    long *word = NULL;
    for (long round = 0; round < 30; round++) {
        if (round % 10 == 0)
            word = mmap(word, page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (round % 10 < 7)
            *word = 0xabc00 + round;
        if (round % 10 == 7)
            munmap(word, page);
        visit((long)word, round);
    }
    const int own = open("/proc/self/exe", O_RDONLY);
    if (mmap(NULL, page, PROT_READ, MAP_PRIVATE, own, 0) == MAP_FAILED || !dlopen("libm.so.6", RTLD_NOW))
        exit(2);
}

static void *hangs(void *who)
{
    static _Atomic int arrived;
    arrived++;
    if (who)
        pthread_mutex_lock(&lock);
    while (arrived < THREADS)
        usleep(1000);
    usleep(20000);
    kill(getpid(), SIGKILL);
    return NULL;
}

static void in_threads(void *(*work)(void *))
{
    pthread_t thread[THREADS];
    for (long i = 0; i < THREADS; i++)
        pthread_create(&thread[i], NULL, work, (void *)i);
    for (int i = 0; i < THREADS; i++)
        pthread_join(thread[i], NULL);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void *(*work)(void *);
    } modes[] = {{"locks", locks}, {"turns", turns}, {"computes", computes}, {"spins", spins}, {"hangs", hangs}};
    const char *mode = argc > 1 ? argv[1] : "locks";
    state.term = 7; /* begins */
    if (!strcmp(mode, "hangs"))
        pthread_mutex_lock(&lock);
    if (!strcmp(mode, "forks") && !fork())
        mode = "locks";
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        if (!strcmp(mode, modes[i].name))
            in_threads(modes[i].work);
    }
    if (!strcmp(mode, "maps"))
        maps();
    if (!strcmp(mode, "unmaps"))
        unmaps();
    for (long round = 0; !strcmp(mode, "visits") && round < 20000; round++)
        visit(0, round);
    wait(NULL);
    printf("balance %ld, racy %lu\n", state.balance, racy);
    return 0;
}
