/* For LD_PRELOAD: DISTURB="WAY N" disturbs a process and its forks from their Nth call of a kind.
 * Programs that the process executes are not affected. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static char way[16];
static long calls_left;

[[gnu::constructor]] static void begin(void)
{
    const char *text = getenv("DISTURB") ?: "";
    const size_t length = strcspn(text, " ");
    snprintf(way, sizeof way, "%.*s", (int)length, text);
    calls_left = strtol(text + length, NULL, 10);
    unsetenv("LD_PRELOAD");
    unsetenv("DISTURB");
}

static bool is_due(const char *wanted)
{
    return !strcmp(way, wanted) && --calls_left <= 0;
}

static bool fails(const char *wanted, int error)
{
    if (!is_due(wanted))
        return false;
    errno = error;
    return true;
}

static bool is_run(int fd)
{
    char link[32];
    char path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "run.drd");
}

static bool ptrace_fails(void)
{
    if (is_due("interrupt") && !calls_left)
        kill(getpid(), SIGINT);
    return fails("ptrace", EPERM);
}

static bool write_fails(long fd)
{
    if (!is_run((int)fd))
        return false;
    if (is_due("kill"))
        kill(getpid(), SIGKILL);
    return fails("disk", ENOSPC);
}

/* All these functions take at most six integers or pointers, and fail with -1. */
#define DISTURB(name, condition)                                                                                       \
    long disturbed_##name(long a, long b, long c, long d, long e, long f) __asm__(#name);                              \
    long disturbed_##name(long a, long b, long c, long d, long e, long f)                                              \
    {                                                                                                                  \
        static long (*real)(long, long, long, long, long, long);                                                       \
        real = real ?: dlsym(RTLD_NEXT, #name);                                                                        \
        return (condition) ? -1 : real(a, b, c, d, e, f);                                                              \
    }

DISTURB(ptrace, ptrace_fails())
DISTURB(pwrite64, write_fails(a))
DISTURB(mmap, fails("mmap", ENOMEM))
DISTURB(fork, fails("fork", EAGAIN))
