#!/bin/sh
# The simulated /proc describes processes, threads and descriptors as Linux does, and shows nothing of DRD or the machine.
. "$(dirname "$0")/../lib.sh"

cat >look.c <<'END'
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? 0 : printf("line %d: %s\n", __LINE__, #condition))

static const char *path(const char *format, int number)
{
    static char text[64];
    sprintf(text, format, number);
    return text;
}

static const char *content(const char *name)
{
    static char text[8192];
    const int fd = open(name, O_RDONLY);
    const ssize_t n = read(fd, text, sizeof text - 1);
    close(fd);
    text[n < 0 ? 0 : n] = 0;
    return text;
}

static const char *target(const char *name)
{
    static char text[4096];
    const ssize_t n = readlink(name, text, sizeof text - 1);
    text[n < 0 ? 0 : n] = 0;
    return text;
}

static int field(const char *name, const char *label)
{
    const char *found = strstr(content(name), label);
    return found ? atoi(found + strlen(label)) : -1;
}

/* Counts the numbers in a directory that are equal to `wanted`, or all of them if that is -1. */
static int listed(const char *name, int wanted)
{
    int count = 0;
    DIR *d = opendir(name);
    for (struct dirent *e; d && (e = readdir(d));)
        count += *e->d_name != '.' && (wanted < 0 || atoi(e->d_name) == wanted);
    closedir(d);
    return count;
}

static pthread_barrier_t barrier;
static int tid;

static void *worker(void *unused)
{
    tid = gettid();
    CHECK(field("/proc/thread-self/status", "\nPid:") == tid);
    CHECK(field("/proc/self/status", "\nPid:") == getpid());
    pthread_setname_np(pthread_self(), "first");
    pthread_barrier_wait(&barrier);
    pthread_barrier_wait(&barrier);
    CHECK(!strcmp(content("/proc/thread-self/comm"), "second\n"));
    return unused;
}

static void threads(void)
{
    pthread_t thread;
    char name[16];
    pthread_barrier_init(&barrier, NULL, 2);
    pthread_create(&thread, NULL, worker, NULL);
    pthread_barrier_wait(&barrier);
    CHECK(listed("/proc/self/task", -1) == 2 && listed("/proc/self/task", tid));
    CHECK(field("/proc/self/status", "Threads:") == 2);
    CHECK(field(path("/proc/%d/status", tid), "Tgid:") == getpid() && !listed("/proc", tid));
    CHECK(!pthread_getname_np(thread, name, sizeof name) && !strcmp(name, "first"));
    CHECK(!pthread_setname_np(thread, "second"));
    CHECK(!strcmp(content("/proc/self/comm"), "look\n"));
    pthread_barrier_wait(&barrier);
    pthread_join(thread, NULL);
    while (!access(path("/proc/self/task/%d", tid), F_OK))
        usleep(1000);
    CHECK(listed("/proc/self/task", -1) == 1);
}

static void descriptors(void)
{
    const int file = open("kept", O_RDWR | O_CREAT, 0600), peer = socket(AF_UNIX, SOCK_STREAM, 0);
    CHECK(!strcmp(strrchr(target(path("/proc/self/fd/%d", file)), '/'), "/kept"));
    CHECK(!strncmp(target(path("/dev/fd/%d", peer)), "socket:[", 8));
    CHECK(write(file, "text", 4) == 4 && !unlink("kept"));
    CHECK(!strcmp(content(path("/proc/thread-self/fd/%d", file)), "text"));
    dup2(file, 77);
    CHECK(listed("/proc/self/fd", 77) && listed("/dev/fd", 77));
    close(77);
    CHECK(!listed("/proc/self/fd", 77) && !*target("/proc/self/fd/77"));
}

static void child(void)
{
    siginfo_t info;
    const pid_t pid = fork();
    if (!pid)
        execlp("sleep", "sleep", "1000", NULL);
    while (strcmp(content(path("/proc/%d/cmdline", pid)), "sleep"))
        usleep(1000);
    CHECK(!strcmp(content(path("/proc/%d/cmdline", pid)) + sizeof "sleep", "1000"));
    CHECK(listed("/proc", pid) && field(path("/proc/%d/status", pid), "PPid:") == getpid());
    const int status = open(path("/proc/%d/status", pid), O_RDONLY);

    kill(pid, SIGKILL);
    waitid(P_PID, pid, &info, WEXITED | WNOWAIT);
    CHECK(strstr(content(path("/proc/%d/stat", pid)), "(sleep) Z "));
    CHECK(!strcmp(content(path("/proc/%d/statm", pid)), "0 0 0 0 0 0 0\n"));
    CHECK(!*content(path("/proc/%d/maps", pid)) && !*target(path("/proc/%d/exe", pid)));

    wait(NULL);
    CHECK(access(path("/proc/%d", pid), F_OK) && !listed("/proc", pid));
    CHECK(read(status, &info, 1) == -1 && errno == ESRCH);
}

static void own(void)
{
    struct stat st;
    int blanks = 0;
    CHECK(atoi(target("/proc/self")) == getpid());
    CHECK(!strcmp(target("/proc/self/cwd"), getcwd(NULL, 0)) && !access("/proc/self/cwd/look.c", R_OK));
    CHECK(!stat("/proc/self/maps", &st) && S_ISREG(st.st_mode) && !st.st_size);
    CHECK(openat(open("/proc/self", O_RDONLY | O_DIRECTORY), "statm", O_RDONLY) >= 0);
    for (const char *at = content("/proc/self/stat"); *at; at++)
        blanks += *at == ' ';
    CHECK(blanks >= 51);
    CHECK(field("/proc/self/limits", "Max open files") == sysconf(_SC_OPEN_MAX));
    CHECK(open("/proc/self/new", O_WRONLY | O_CREAT, 0600) == -1 && errno == ENOENT);
    CHECK(unlink("/proc/self/maps") && access("/proc/0", F_OK) && access("/proc/self/task/0", F_OK));
}

int main(void)
{
    threads();
    descriptors();
    child();
    own();
    puts("checked");
    return 0;
}
END
cc -o look look.c -pthread

expect 0 ./look
[ "$(cat out)" = checked ] || wrong "the checks fail on Linux"
expect 0 "$drd" simulate -o look.drd -- ./look
[ "$(cat out)" = checked ] || wrong "the checks fail in the simulator"
expect 0 "$drd" replay look.drd

# The text does not depend on DRD's fast paths, on breakpoints, or on where the kernel puts its own mappings.
cat >show.c <<'END'
#include <stdio.h>

int main(int count, char **path)
{
    for (int i = 1; i < count; i++) {
        FILE *file = fopen(path[i], "r");
        for (int c; (c = getc(file)) != EOF;)
            putchar(c);
    }
    return 0;
}
END
cc -g -o show show.c
show() {
    name=$1
    shift
    expect 0 "$drd" simulate "$@" -o "$name.drd" -- env -i ./show /proc/self/maps /proc/self/statm /proc/self/status
    cp out "$name.txt"
    cmp -s plain.txt out || wrong "$name: $(diff plain.txt out)"
}
show plain
has ' r-xp .*/show$'
has ' \[stack\]$'
lacks 'drd_loader|memfd|/spool/|deleted'
DRD_SLOW=all show slow
printf 'sleep show.c:8 3 0.001\n' >sleep.plan
show sleep --plan sleep.plan
leave
