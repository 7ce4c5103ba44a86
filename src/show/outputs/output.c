#include "outputs/output.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/guard.h"
#include "util/secret.h"

static char unfinished[PATH_MAX]; /* "" while there is none */

static void remove_unfinished(int signal_number)
{
    if (*unfinished)
        unlink(unfinished);
    signal(signal_number, SIG_DFL);
    raise(signal_number);
}

static bool failed(const struct output *o, struct drd_error *e)
{
    return error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", o->path);
}

static bool open_beside(struct output *o, mode_t mode, struct drd_error *e)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    char name[PATH_MAX];
    if (snprintf(name, sizeof name, "%s.%d.tmp", o->path, (int)getpid()) >= (int)sizeof name)
        return error_set(e, DRD_EXIT_FATAL, "cannot write %.100s...: the name is too long", o->path);
    int fd = open(name, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, mode);
    if (fd < 0)
        return failed(o, e);
    snprintf(unfinished, sizeof unfinished, "%s", name);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        if (signal(signals[i], remove_unfinished) == SIG_IGN)
            signal(signals[i], SIG_IGN);
    o->out = secret_stream(fdopen(fd, "w"));
    return o->out || failed(o, e);
}

bool output_open(struct output *o, const char *path, mode_t mode, struct drd_error *e)
{
    struct stat st;
    *o = (struct output){path, path ? NULL : stdout};
    if (!path) {
        guard_pass_data();
        return true;
    }
    /* A rename would replace a link itself, and /dev/stdout is one. */
    if (lstat(path, &st) || S_ISREG(st.st_mode))
        return open_beside(o, mode, e);
    const int fd = open(path, O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, mode);
    if (fd < 0)
        return failed(o, e);
    o->out = secret_stream(fdopen(fd, "w"));
    return o->out || failed(o, e);
}

static bool unfinished_sync(void)
{
    int fd = open(unfinished, O_RDONLY | O_CLOEXEC);
    bool is_synced = fd >= 0 && !fsync(fd);
    if (fd >= 0)
        close(fd);
    return is_synced;
}

bool output_close(struct output *o, bool is_whole, struct drd_error *e)
{
    if (o->out == stdout)
        return is_whole; /* flushed and looked at by the dispatcher */
    bool is_written = o->out && !fflush(o->out) && !ferror(o->out);
    int error = errno;
    if (o->out && fclose(o->out) && is_written) {
        is_written = false;
        error = errno;
    }
    errno = error;
    is_written = is_written && (!*unfinished || unfinished_sync());
    if (is_whole && !is_written)
        is_whole = failed(o, e);
    if (is_whole && *unfinished && rename(unfinished, o->path))
        is_whole = failed(o, e);
    if (!is_whole && *unfinished)
        unlink(unfinished);
    *unfinished = '\0';
    return is_whole;
}
