#include "record/plain.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "util/error.h"
#include "util/monotonic.h"
#include "util/units.h"

#define LEAST (256 << 10) /* bytes: of a run that holds nothing, with its journal */
#define STOP_TIME 5000    /* ms from SIGTERM to SIGKILL */

/* Neither space nor rights that a user would mend by another name. */
static bool is_of_machine(int error)
{
    return error == ENOSPC || error == EDQUOT || error == ENOLCK || error == EROFS || error == EIO || error == ESTALE;
}

/* A run is guarded by flock(2), and SQLite locks it by fcntl(2). NFS makes one kind of both, and they shut each other
 * out. */
static int try_locks(const char *path, int fd)
{
    struct flock one = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = 1 << 30, .l_len = 1};
    if (flock(fd, LOCK_EX | LOCK_NB))
        return errno;
    int second = open(path, O_RDWR | O_CLOEXEC);
    int error = second < 0 || fcntl(second, F_SETLK, &one) ? errno : 0;
    if (second >= 0)
        close(second);
    return error;
}

bool plain_is_needed(const char *path, char *why, size_t size)
{
    char copy[PATH_MAX], trial[PATH_MAX + 16];
    snprintf(copy, sizeof copy, "%s", path);
    const char *directory = dirname(copy);
    snprintf(trial, sizeof trial, "%s/.drd-XXXXXX", directory);
    int fd = mkostemp(trial, O_CLOEXEC), error = fd < 0 ? errno : posix_fallocate(fd, 0, LEAST);
    if (fd < 0) {
        snprintf(why, size, "%s: %s", directory, strerror(error));
        return is_of_machine(error);
    }
    int locked = error ? 0 : try_locks(trial, fd);
    close(fd);
    unlink(trial);
    if (error)
        snprintf(why, size, "%s: %s", directory, strerror(error));
    else if (locked)
        snprintf(why, size, "%s: files cannot be locked there (%s); choose another place with -o or DRD_STORE",
                 directory, strerror(locked));
    return locked || is_of_machine(error);
}

static int status_of(int status)
{
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static void become(char *const *command)
{
    execvp(command[0], command);
    fprintf(stderr, "drd: %s: %s\n", command[0], errno == ENOENT ? "command not found" : strerror(errno));
    _exit(errno == ENOENT ? 127 : 126);
}

static int64_t clock_ms(void)
{
    return (int64_t)(monotonic_ns() / MILLISECOND);
}

/* Until the child has ended, or so many ms are over. */
static bool ends_within(pid_t pid, uint64_t ms, int *status)
{
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    const int64_t end = clock_ms() + (int64_t)ms;
    while (waitpid(pid, status, WNOHANG) != pid) {
        const int64_t rest = end - clock_ms();
        const struct timespec left = {.tv_sec = rest / 1000, .tv_nsec = rest % 1000 * 1000000};
        if (rest <= 0)
            return false;
        sigtimedwait(&child, NULL, &left);
    }
    return true;
}

int plain_run(char *const *command, uint64_t timeout)
{
    sigset_t child, before;
    int status = 0;
    fflush(NULL);
    if (!timeout)
        become(command);
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    sigprocmask(SIG_BLOCK, &child, &before);
    pid_t pid = fork();
    if (pid == 0) {
        sigprocmask(SIG_SETMASK, &before, NULL);
        become(command);
    }
    if (pid < 0)
        return DRD_EXIT_CANNOT;
    if (ends_within(pid, timeout, &status))
        return status_of(status);
    kill(pid, SIGTERM); /* our own child, not yet waited for: nobody else has its number */
    if (!ends_within(pid, STOP_TIME, &status)) {
        kill(pid, SIGKILL);
        waitpid(pid, &status, 0);
    }
    return DRD_EXIT_TIMEOUT;
}
