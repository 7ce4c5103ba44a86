/* A thread that makes no call, for cli/replay/preempt.sh. The main thread prints its progress, so a replay that
 * preempts it in another iteration diverges. There is no data race.
 *
 *   computing MODE */
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#define REPORTS 12
#define URGENT_SIGNALS 100

static atomic_ulong progress;
static atomic_bool has_begun, is_over;
static atomic_int signals;
static atomic_ulong sampled;

static void advance(void)
{
    atomic_store_explicit(&progress, atomic_load_explicit(&progress, memory_order_relaxed) + 1, memory_order_relaxed);
}

/* ---- loops ---- */

static void multiplies(void)
{
    for (unsigned long x = 1; !is_over; x = x * 6364136223846793005u + 1)
        atomic_store_explicit(&progress, x, memory_order_relaxed);
}

/* Registers and stack are the same in each round. */
static void scans(void)
{
    static volatile unsigned table[20000];
    for (size_t i = 0; i < sizeof table / sizeof *table; i++)
        (void)table[i];
}

static void copies(void)
{
    static char from[1 << 20], to[1 << 20];
    void *(*volatile copy)(void *, const void *, size_t) = memcpy;
    copy(to, from, sizeof to);
}

static int by_value(const void *a, const void *b)
{
    return *(const int *)a - *(const int *)b;
}

static void sorts(void)
{
    static int value[4000];
    for (int i = 0; i < 4000; i++)
        value[i] = i * 7919 % 4001;
    qsort(value, 4000, sizeof *value, by_value);
}

static void changes_phases(void)
{
    sorts();
    for (int i = 0; i < 20; i++)
        copies();
    for (int i = 0; i < 50; i++)
        scans();
}

/* Like an interpreter, this keeps its calls on a stack of its own. So its states repeat at irregular distances. */
static void recurses(void)
{
    static volatile int pending[64];
    int depth = 0;
    for (pending[depth++] = 40; depth && !is_over;) {
        const int n = pending[--depth];
        if (n >= 2) {
            pending[depth++] = n - 1;
            pending[depth++] = n - 2;
        }
        atomic_fetch_add(&progress, 1);
    }
}

static void waits(void)
{
    while (!is_over)
        ;
}

/* These hold a lock nearly all the time, and make no call unless somebody waits for it in the kernel. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_spinlock_t spinlock;

static void holds_mutex(void)
{
    pthread_mutex_lock(&mutex);
    scans();
    pthread_mutex_unlock(&mutex);
}

static void holds_spinlock(void)
{
    pthread_spin_lock(&spinlock);
    for (int i = 0; i < 20000; i++)
        advance();
    pthread_spin_unlock(&spinlock);
}

static void pointer_repair(int signo, siginfo_t *info, void *context)
{
    (void)signo;
    (void)info;
#ifdef __x86_64__
    ((ucontext_t *)context)->uc_mcontext.gregs[REG_RSI] = (greg_t)&progress;
#else
    (void)context;
#endif
}

#ifdef __x86_64__
/* The instruction that faults now and then is one of those under the jump. */
static void faults(void)
{
    const void *pointer = NULL;
    unsigned long rounds = 20000;
    unsigned long sum = 0;
    __asm__ volatile("1: add (%%rsi), %0; dec %2; jnz 1b" : "+r"(sum), "+S"(pointer), "+r"(rounds) : : "cc");
}

/* Parts of a signal frame differ in a replay, as the result of rdrand does. The loop has the stack pointer of a
 * restorer, and its registers are the same in each round. */
static void frame_count_in(int signo, siginfo_t *info, void *context)
{
    (void)signo;
    (void)info;
    __asm__ volatile("rdrand %%rax; mov %%rax, (%1); xor %%eax, %%eax; mov %0, %%rsp\n"
                     "1: incq (%1); incq (%2); jmp 1b"
                     :
                     : "r"(context), "r"(&((ucontext_t *)context)->uc_mcontext.__reserved1[7]), "r"(&progress)
                     : "rax", "cc", "memory");
}

static void stays_in_handler(void)
{
    sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = frame_count_in, .sa_flags = SA_SIGINFO}, NULL);
    raise(SIGUSR1);
}

/* Each instruction of this loop runs once per round. In memcpy that depends on the processor. */
static void moves(void)
{
    static char from[1 << 20], to[1 << 20];
    const char *source = from;
    char *target = to;
    size_t left = sizeof to;
    __asm__ volatile("rep movsb" : "+S"(source), "+D"(target), "+c"(left) : : "memory");
}

/* The loop does not exist when the replay begins to look for it. */
static void generates_code(void)
{
    const unsigned char loop[] = {0x48, 0xff, 0xc0, 0x48, 0x89, 0x07, 0x80, 0x3e, 0x00, 0x74, 0xf5, 0xc3};
    void *code = mmap(NULL, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memcpy(code, loop, sizeof loop); /* 1: inc %rax; mov %rax, (%rdi); cmpb $0, (%rsi); je 1b; ret */
    __asm__ volatile("xor %%eax, %%eax; call *%2" : : "D"(&progress), "S"(&is_over), "d"(code) : "rax", "memory");
}

/* DRD cannot record this instruction, so a replay has another value on the stack. No output shows it. The registers
 * match in each round, so the replay spends nearly all its time on comparing the stack. */
static void keeps_random_number(void)
{
    unsigned long number;
    __asm__ volatile("rdrand %%rax; mov %%rax, %0; xor %%eax, %%eax; 1: cmpb $0, (%1); nopl 0(%%rax, %%rax); je 1b"
                     : "=m"(number)
                     : "r"(&is_over)
                     : "rax", "cc");
}

/* Two bytes leave no room for a jump. */
static void loops_in_place(void)
{
    __asm__ volatile("1: jmp 1b");
}

static volatile long *is_later_round;

static void report_and_exit(int signo)
{
    (void)signo;
    _exit(write(STDOUT_FILENO, *is_later_round ? "later\n" : "first\n", 6) != 6);
}

/* A virtual machine's pauses count as processor time, so the fastest sample decides. */
static unsigned long multiplications_in_100_ms(void)
{
    const unsigned long sample = 10000000;
    unsigned long most = 0;
    for (int i = 0; i < 3; i++) {
        const clock_t began = clock();
        unsigned long left = sample;
        __asm__ volatile("1: imul %%rax, %%rax; dec %0; jnz 1b" : "+r"(left) : : "rax", "cc");
        const unsigned long count = sample * (CLOCKS_PER_SEC / 10) / (unsigned long)(clock() - began + 1);
        most = count > most ? count : most;
    }
    return most;
}

/* The rounds take 100 ms, and differ only in a flag that the first one sets. The signal comes in the fourth. */
static void repeat_slowly(void)
{
    const unsigned long length = multiplications_in_100_ms();
    signal(SIGPROF, report_and_exit);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_usec = 350000}, NULL);
    __asm__ volatile("xor %%eax, %%eax\n"
                     "1: mov %1, %%rdx\n"
                     "2: imul %%rax, %%rax; dec %%rdx; jnz 2b\n"
                     "movq $1, %0; jmp 1b"
                     : "=m"(*is_later_round)
                     : "r"(length)
                     : "rax", "rdx", "cc");
}

static void repeats_slowly(void)
{
    is_later_round = calloc(1, sizeof *is_later_round);
    repeat_slowly();
}

/* A snapshot has only the ends of so much memory. */
static void repeat_within(size_t words)
{
    volatile long *large = calloc(words, sizeof *large);
    for (size_t i = 0; i < words; i += 512)
        large[i] = 0;
    is_later_round = large + words / 2;
    repeat_slowly();
}

static void repeats_out_of_sight(void)
{
    repeat_within(6 << 20);
}

static void repeats_in_huge(void)
{
    repeat_within(36 << 20);
}
#endif

/* ---- who looks at them ---- */

static void (*round_of_work)(void);

static void *work(void *unused)
{
    has_begun = true;
    while (!is_over) {
        round_of_work();
        advance();
    }
    return unused;
}

static void sample_take(int signo)
{
    (void)signo;
    sampled += progress;
    is_over = ++signals >= URGENT_SIGNALS;
}

static void report(void)
{
    pthread_t worker;
    pthread_create(&worker, NULL, work, NULL);
    while (!has_begun) /* From then on, this thread runs only if the worker is preempted. */
        usleep(1000);
    for (int i = 0; i < REPORTS; i++) {
        usleep(3000);
        dprintf(STDOUT_FILENO, "%lu\n", (unsigned long)progress);
    }
}

static void report_under(void (*lock)(void), void (*unlock)(void))
{
    pthread_t worker;
    pthread_spin_init(&spinlock, PTHREAD_PROCESS_PRIVATE);
    pthread_create(&worker, NULL, work, NULL);
    for (int i = 0; i < REPORTS || !progress; i++) {
        usleep(3000);
        lock();
        dprintf(STDOUT_FILENO, "%lu\n", (unsigned long)progress);
        unlock();
    }
}

static void mutex_lock(void)
{
    pthread_mutex_lock(&mutex);
}

static void mutex_unlock(void)
{
    pthread_mutex_unlock(&mutex);
}

static void spinlock_lock(void)
{
    pthread_spin_lock(&spinlock);
}

static void spinlock_poll(void)
{
    while (pthread_spin_trylock(&spinlock))
        sched_yield();
}

static void spinlock_unlock(void)
{
    pthread_spin_unlock(&spinlock);
}

static void report_under_mutex(void)
{
    report_under(mutex_lock, mutex_unlock);
}

static void report_under_spinlock(void)
{
    report_under(spinlock_lock, spinlock_unlock);
}

static void report_after_polling(void)
{
    report_under(spinlock_poll, spinlock_unlock);
}

static void sample_by_timer(void)
{
    signal(SIGALRM, sample_take);
    setitimer(ITIMER_REAL, &(struct itimerval){{0, 500}, {0, 500}}, NULL);
    work(NULL);
    signal(SIGALRM, SIG_IGN);
    dprintf(STDOUT_FILENO, "%lu\n", (unsigned long)sampled);
}

/* As Go's runtime does, this sends the next signal only when the last one has arrived. */
static void sample_urgently(void)
{
    pthread_t worker;
    signal(SIGURG, sample_take);
    pthread_create(&worker, NULL, work, NULL);
    for (int sent = 0; sent < URGENT_SIGNALS; sent++) {
        pthread_kill(worker, SIGURG);
        while (signals == sent)
            usleep(100);
    }
    dprintf(STDOUT_FILENO, "%lu\n", (unsigned long)sampled);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*round)(void), (*run)(void);
    } modes[] = {
        {"multiplies", multiplies, report},
        {"scans", scans, report},
        {"copies", copies, report},
        {"phases", changes_phases, report},
        {"recurses", recurses, report},
        {"waits", waits, report},
        {"timer", multiplies, sample_by_timer},
        {"urgent", multiplies, sample_urgently},
        {"mutex", holds_mutex, report_under_mutex},
        {"spinlock", holds_spinlock, report_under_spinlock},
        {"polled-lock", holds_spinlock, report_after_polling},
#ifdef __x86_64__
        {"faults", faults, report},
        {"handles", stays_in_handler, report},
        {"moves", moves, report},
        {"generates", generates_code, report},
        {"in-place", loops_in_place, report},
        {"repeats", NULL, repeats_slowly},
        {"repeats-out-of-sight", NULL, repeats_out_of_sight},
        {"repeats-in-huge", NULL, repeats_in_huge},
        {"random", keeps_random_number, report},
#endif
    };
    sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = pointer_repair, .sa_flags = SA_SIGINFO}, NULL);
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        if (argc != 2 || strcmp(argv[1], modes[i].name) != 0)
            continue;
        round_of_work = modes[i].round;
        modes[i].run();
        return 0;
    }
    return 2;
}
