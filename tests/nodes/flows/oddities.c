/* What tests/cli/why/graph.sh follows besides random programs.
 *   oddities divides|faults|hides|loops|loads|maps|spawns|instructions|spins|hangs */
#include <dlfcn.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "drd/drd.h"

static volatile long term, zero;
static long *volatile nowhere;

static void divides(void)
{
    zero = term - 7;
    term = term / zero;
}

static void faults(void)
{
    nowhere = NULL;
    term = nowhere[2];
}

/* The machine does not execute xlat, so it misses the second store of the same value. */
static void hides(void)
{
    char byte = 0;
    __asm__ volatile("xlat" : "+a"(byte) : "b"(&zero));
    term = 7;
}

static void loops(void)
{
    for (int i = 0; i < 1000000; i++)
        term += i;
}

static void loads(void)
{
    term = dlopen("libresolv.so.2", RTLD_NOW) != NULL;
}

/* The kernel replaces a zero that has a label. */
static void maps(void)
{
    long *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    *page = term - 7;
    madvise(page, 4096, MADV_DONTNEED);
    term = *page;
}

static void spawns(void)
{
    zero = system("true");
}

static void instructions(void)
{
    static unsigned long bits[4];
    char text[16] = "leader", *from = text + 5, *to = text + 7;
    long count = 6;
    __asm__ volatile("std; rep movsb; cld" : "+S"(from), "+D"(to), "+c"(count) : : "memory");
    from = text, to = text + 2, count = 8;
    __asm__ volatile("repe cmpsb; seta %%al; repne scasb" : "+S"(from), "+D"(to), "+c"(count) : : "rax", "memory");
    __asm__ volatile("bts %1, %0" : "+m"(bits[2]) : "r"(-70l) : "memory");
    __asm__ volatile("xor %%eax, %%eax; cpuid" : : : "rax", "rbx", "rcx", "rdx");
    printf("%s %ld %lx %Lg %g %d\n", text, count, bits[0], expl(term), pow(term, 0.3), rand() < 0);
}

static void *counts(void *unused)
{

    usleep(10);
    zero = 1;
    return unused;
}

static void spins(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, counts, NULL);
    while (!zero) {
    }
}

static void hangs(void)
{
    ualarm(20000, 0);
    for (;;)
        term++;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } modes[] = {{"divides", divides}, {"faults", faults}, {"hides", hides},   {"loops", loops},
                 {"loads", loads},     {"maps", maps},     {"spawns", spawns}, {"instructions", instructions},
                 {"spins", spins},     {"hangs", hangs}};
    term = 7;
    getpid();
    for (size_t i = 0; argc == 2 && i < sizeof modes / sizeof *modes; i++) {
        if (!strcmp(argv[1], modes[i].name))
            modes[i].run();
    }
    getpid();
    drd_mark(DRD_MARK_TERM, term, 0, 0, "", 0);
}
