#include "record/identity.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "util/file.h"
#include "util/monotonic.h"
#include "util/units.h"

static bool read_file(pid_t pid, const char *name, char *out, size_t size)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    return file_head_read(path, out, size) > 0;
}

uint64_t identity_began(pid_t pid)
{
    char text[1024];
    unsigned long long ticks = 0;
    if (!read_file(pid, "stat", text, sizeof text))
        return 0;
    /* proc_pid_stat(5): the name, in parentheses, may hold anything; field 22 counts from the machine's start, sleep
     * included */
    const char *behind = strrchr(text, ')');
    if (!behind ||
        sscanf(behind + 1, " %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d %*d %*d %llu",
               &ticks) != 1)
        return 0;
    return ticks * (SECOND / (uint64_t)sysconf(_SC_CLK_TCK)) + 1; /* never 0 */
}

/* proc_pid_stat(5). The main thread alone is a zombie too, after pthread_exit. */
int identity_zombie_status(pid_t pid)
{
    enum { FIELD_STATE = 3, FIELD_THREADS = 20, FIELD_STATUS = 52 };
    char text[2048];
    const char *field = pid && read_file(pid, "stat", text, sizeof text) ? strrchr(text, ')') : NULL;
    for (int number = FIELD_STATE; field && (field = strchr(field + 1, ' ')); number++) {
        if ((number == FIELD_STATE && field[1] != 'Z') || (number == FIELD_THREADS && atoi(field) > 1))
            return -1;
        if (number == FIELD_STATUS)
            return atoi(field);
    }
    return -1;
}

bool identity_is_traced(pid_t pid)
{
    static const char label[] = "\nTracerPid:";
    char text[4096];
    const char *line = read_file(pid, "status", text, sizeof text) ? strstr(text, label) : NULL;
    return line && atol(line + strlen(label)) != 0;
}

uint64_t identity_namespace(const char *process)
{
    char path[300];
    struct stat st;
    snprintf(path, sizeof path, "/proc/%s/ns/pid", process);
    return stat(path, &st) ? 0 : st.st_ino;
}

/* "NSpid: 4711 12 1": what it is called here, and in each namespace on the way to its own. */
static pid_t innermost_number(pid_t pid)
{
    char text[4096];
    if (!read_file(pid, "status", text, sizeof text))
        return 0;
    const char *line = strstr(text, "\nNSpid:");
    if (!line)
        return pid;
    size_t end = strcspn(line + 1, "\n") + 1;
    while (end && !isspace((unsigned char)line[end - 1]))
        end--;
    return atoi(line + end);
}

static pid_t find_in_namespace(const struct spool_process *slot)
{
    DIR *processes = opendir("/proc");
    struct dirent *entry;
    pid_t found = 0;
    while (processes && !found && (entry = readdir(processes))) {
        pid_t pid = atoi(entry->d_name);
        if (pid > 0 && innermost_number(pid) == (pid_t)slot->pid &&
            identity_namespace(entry->d_name) == slot->pid_namespace)
            found = pid;
    }
    if (processes)
        closedir(processes);
    return found;
}

/* Two processes have one number only after each other: who had it before the report, and has it, is who reported. */
static bool was_there(pid_t pid, const struct spool_process *slot)
{
    uint64_t began = identity_began(pid);

    /* The clocks are read in this order so that a delay between them makes the process older, never younger. The
     * difference is negative in some time namespaces. */
    uint64_t monotonic = clock_ns(CLOCK_MONOTONIC);
    int64_t asleep = (int64_t)(clock_ns(CLOCK_BOOTTIME) - monotonic);
    return began && (int64_t)began - asleep <= (int64_t)slot->reported;
}

pid_t identity_find(const struct spool_process *slot)
{
    static uint64_t own;
    if (!own)
        own = identity_namespace("self");
    if (!slot->pid || !slot->pid_namespace)
        return 0;
    pid_t pid = slot->pid_namespace == own ? (pid_t)slot->pid : find_in_namespace(slot);
    return pid && was_there(pid, slot) ? pid : 0;
}

int identity_open(const struct spool_process *slot, pid_t *pid)
{
    *pid = identity_find(slot);
    int fd = *pid ? (int)syscall(SYS_pidfd_open, *pid, 0) : -1;
    if (fd >= 0 && !was_there(*pid, slot)) { /* it ended in between, and the descriptor is another's */
        close(fd);
        *pid = 0;
        return -1;
    }
    return fd;
}

bool identity_signal(const struct spool_process *slot, int signo, int value)
{
    pid_t pid;
    siginfo_t info = {.si_signo = signo, .si_code = SI_QUEUE};
    info.si_pid = getpid();
    info.si_uid = getuid();
    info.si_value.sival_int = value;
    int fd = identity_open(slot, &pid);
    if (fd >= 0) {
        bool sent = !syscall(SYS_pidfd_send_signal, fd, signo, value ? &info : NULL, 0);
        close(fd);
        return sent;
    }
    if (!pid) /* else an old kernel: its number was looked at just now */
        return false;
    return value ? !sigqueue(pid, signo, info.si_value) : !kill(pid, signo);
}
