/* Does what the simulator treats differently in a JVM.
 *   like_jvm LIBRARY send|zeros|wake|compile|wheel|count|status
 * It first opens LIBRARY, so it counts as a JVM if that is named libjvm.so. */
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define CHECK(x) ((x) ? (void)0 : (fprintf(stderr, "line %d: %s\n", __LINE__, #x), exit(3)))
#define MEGABYTE (1 << 20)

static char block[MEGABYTE];
static int ends[2];
static unsigned word;

static long milliseconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void *sender(void *unused)
{
    CHECK(write(ends[0], block, sizeof block) == sizeof block && write(ends[0], "!", 1) == 1);
    return unused;
}

static void send_time_print(void)
{
    pthread_t thread;
    char part[4096];
    long total = 0, size = 0;
    const long began = milliseconds();
    CHECK(!socketpair(AF_UNIX, SOCK_STREAM, 0, ends) && !pthread_create(&thread, NULL, sender, NULL));
    for (; total <= MEGABYTE; total += size)
        CHECK((size = read(ends[1], part, sizeof part)) > 0);
    CHECK(part[size - 1] == '!');
    printf("%ld\n", milliseconds() - began);
}

/* 24 MB of zeros, then blocks that only begin with zeros, then zeros over data. */
static void zeros_write(void)
{
    const int fd = open("log", O_RDWR | O_CREAT, 0600);
    char byte = 1;
    for (int i = 0; i < 24; i++)
        CHECK((i % 2 ? pwrite(fd, block, MEGABYTE, lseek(fd, 0, SEEK_END)) : write(fd, block, MEGABYTE)) == MEGABYTE &&
              lseek(fd, 0, SEEK_END) == (i + 1L) * MEGABYTE);
    CHECK(pread(fd, &byte, 1, 5 * MEGABYTE) == 1 && !byte);

    block[100000] = 'x';
    CHECK(pwrite(fd, block, 100001, 0) == 100001 && pwrite(fd, block, 100001, MEGABYTE) == 100001);
    CHECK(pwrite(fd, block, 100000, 1) == 100000);
    CHECK(pread(fd, &byte, 1, 100000) == 1 && !byte);
    CHECK(pread(fd, &byte, 1, MEGABYTE + 100000) == 1 && byte == 'x');
}

static void *waiter(void *unused)
{
    CHECK(syscall(SYS_gettid) != getpid());
    CHECK(!syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, NULL));
    return unused;
}

static void waiters_wake(void)
{
    pthread_t thread[4];
    unsigned other = 7;
    for (int i = 0; i < 4; i++)
        CHECK(!pthread_create(&thread[i], NULL, waiter, NULL));
    sleep(1);
    CHECK(syscall(SYS_gettid) == getpid());
    CHECK(!syscall(SYS_getcpu, &other, NULL) && !other && syscall(SYS_getcpu, 8, NULL) < 0);
    CHECK(syscall(SYS_futex, &other, FUTEX_WAKE_PRIVATE, 9) == 0);
    CHECK(syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, 1) == 1);
    CHECK(syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, 9) == 3);
    CHECK(syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, 9) == 0);
    for (int i = 0; i < 4; i++)
        CHECK(!pthread_join(thread[i], NULL));
}

static void millisecond_sleep(void)
{
    syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, &(struct timespec){0, 1000000});
}

/* Prints how often it has slept, and how long 2,000 ticks took. A wheel does not sleep for a tick that is past. */
static void ticks_print(int is_wheel)
{
    const long began = milliseconds();
    int sleeps = 0;
    for (int tick = 1; tick <= 2000; tick++)
        if (milliseconds() < began + tick || !is_wheel) {
            millisecond_sleep();
            sleeps++;
        }
    printf("%d %ld\n", sleeps, milliseconds() - began);
}

static sem_t requested, compiled, started;

static void *compiler(void *unused)
{
    prctl(PR_SET_NAME, "C1 CompilerThread0");
    while (!sem_wait(&requested))
        sem_post(&compiled);
    return unused;
}

static void *bystander(void *unused)
{
    while (!sem_wait(&started))
        word++;
    return unused;
}

/* Prints how often a thread that is ready has run while this one waited for the compiler. */
static void overtakings_print(void)
{
    pthread_t thread;
    unsigned count = 0;
    CHECK(!sem_init(&requested, 0, 0) && !sem_init(&compiled, 0, 0) && !sem_init(&started, 0, 0));
    CHECK(!pthread_create(&thread, NULL, compiler, NULL) && !pthread_create(&thread, NULL, bystander, NULL));
    for (int i = 0; i < 20; i++) {
        sleep(1);
        word = 0;
        CHECK(!sem_post(&started) && !sem_post(&requested) && !sem_wait(&compiled));
        count += word;
    }
    printf("%u\n", count);
}

/* As a JDK does before it attaches to a JVM. */
static void status_print(void)
{
    char path[40];
    signal(SIGQUIT, _exit);
    snprintf(path, sizeof path, "/proc/%d", getpid());
    CHECK(!access(path, F_OK) && access("/proc/99999", F_OK));
    CHECK(read(open(strcat(path, "/status"), O_RDONLY), block, sizeof block) > 0);
    fputs(block, stdout);
}

int main(int argc, char **argv)
{
    CHECK(argc == 3 && open(argv[1], O_RDONLY) >= 0);
    if (!strcmp(argv[2], "send"))
        send_time_print();
    else if (!strcmp(argv[2], "zeros"))
        zeros_write();
    else if (!strcmp(argv[2], "compile"))
        overtakings_print();
    else if (!strcmp(argv[2], "wheel") || !strcmp(argv[2], "count"))
        ticks_print(!strcmp(argv[2], "wheel"));
    else if (!strcmp(argv[2], "status"))
        status_print();
    else
        waiters_wake();
    return 0;
}
