#include "runner/native.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "runner/build_sandbox.h"
#include "util/buffer.h"
#include "util/monotonic.h"

#define OUTPUT_MOST (128u << 20)
#define POLL_MS 50
#define GRACE_SECONDS 20

enum { PIPE_OUTPUT, PIPE_ERRORS, PIPE_START, PIPES };

struct child {
    pid_t pid;
    struct pollfd pipe[PIPES];
    struct buffer data[PIPES]; /* PIPE_START receives errno if the program cannot be started */
};

bool native_enter(const char *directory, char *const *environment)
{
    for (; environment && *environment; environment++)
        putenv(*environment);
    return !directory || !chdir(directory);
}

static void child_become(const struct native_command *c, const int write_end[PIPES])
{
    setpgid(0, 0);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    signal(SIGPIPE, SIG_DFL);
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    const bool is_connected = nothing >= 0 && dup2(nothing, STDIN_FILENO) >= 0 &&
                              dup2(write_end[PIPE_OUTPUT], STDOUT_FILENO) >= 0 &&
                              dup2(write_end[c->is_merged ? PIPE_OUTPUT : PIPE_ERRORS], STDERR_FILENO) >= 0;
    if (is_connected && build_sandbox_enter() && native_enter(c->directory, c->environment))
        execvp(c->word[0], c->word);
    const int error = errno;
    _exit(write(write_end[PIPE_START], &error, sizeof error) < 0 ? 126 : 127);
}

static void pipe_close(struct pollfd *p)
{
    if (p->fd >= 0)
        close(p->fd);
    p->fd = -1;
}

static bool child_start(struct child *child, const struct native_command *c)
{
    int write_end[PIPES];
    bool has_pipes = true;
    for (size_t i = 0; i < PIPES; i++) {
        int end[2] = {-1, -1};
        has_pipes = has_pipes && !pipe2(end, O_CLOEXEC);
        child->pipe[i] = (struct pollfd){.fd = end[0], .events = POLLIN};
        write_end[i] = end[1];
    }

    child->pid = has_pipes ? fork() : -1;
    if (child->pid == 0)
        child_become(c, write_end);
    const int error = errno;
    if (child->pid > 0)
        setpgid(child->pid, child->pid);
    for (size_t i = 0; i < PIPES; i++)
        if (write_end[i] >= 0)
            close(write_end[i]);
    errno = error;
    return child->pid > 0;
}

/* Returns whether there was anything to read. */
static bool child_read(struct child *child, int ms)
{
    const bool is_closed = child->pipe[PIPE_OUTPUT].fd < 0 && child->pipe[PIPE_ERRORS].fd < 0;
    if (poll(child->pipe, PIPES, is_closed && ms ? 2 : ms) <= 0)
        return false;

    for (size_t i = 0; i < PIPES; i++) {
        char bytes[65536];
        struct buffer *data = &child->data[i];
        if (!child->pipe[i].revents)
            continue;
        const ssize_t n = read(child->pipe[i].fd, bytes, sizeof bytes);
        if (n <= 0) {
            pipe_close(&child->pipe[i]);
            continue;
        }
        if (data->length > OUTPUT_MOST) {
            memmove(data->data, data->data + OUTPUT_MOST / 2, data->length - OUTPUT_MOST / 2);
            data->length -= OUTPUT_MOST / 2;
        }
        buffer_add(data, bytes, (size_t)n);
    }
    return true;
}

/* The child is not reaped here, so that its process group cannot become somebody else's. */
static bool child_has_ended(const struct child *child)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)child->pid, &info, WEXITED | WNOHANG | WNOWAIT) ? errno != EINTR : info.si_pid != 0;
}

static void child_await(struct child *child, const struct native_command *c, struct native_result *r)
{
    const double began = monotonic_seconds();
    double stopped_at = 0;
    while (!child_has_ended(child)) {
        child_read(child, POLL_MS);
        const double now = monotonic_seconds();
        const bool is_over = (c->stop && *c->stop) || (c->seconds > 0 && now - began > c->seconds);
        if (is_over && !r->is_stopped) {
            r->is_stopped = true;
            stopped_at = now;
            kill(-child->pid, c->signal && !(c->stop && *c->stop) ? c->signal : SIGTERM);
        }
        if (r->is_stopped && now - stopped_at > (c->grace > 0 ? c->grace : GRACE_SECONDS))
            kill(-child->pid, SIGKILL);
    }
    r->seconds = monotonic_seconds() - began;

    int status = 0;
    kill(-child->pid, SIGKILL);
    while (waitpid(child->pid, &status, 0) < 0 && errno == EINTR)
        ;
    r->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    /* The count is a limit for a daemon that has left the process group and still writes. */
    for (int i = 0; i < 64 && child_read(child, 0); i++)
        ;
}

static char *text_of(struct buffer *data)
{
    for (size_t i = 0; i < data->length; i++)
        data->data[i] = data->data[i] ? data->data[i] : ' ';
    buffer_add(data, "", 1);
    return (char *)data->data;
}

bool native_run(const struct native_command *c, struct native_result *r, struct drd_error *e)
{
    struct child child = {0};
    *r = (struct native_result){0};
    int error = child_start(&child, c) ? 0 : errno;
    if (!error)
        child_await(&child, c, r);
    for (size_t i = 0; i < PIPES; i++)
        pipe_close(&child.pipe[i]);
    if (child.data[PIPE_START].length == sizeof error)
        memcpy(&error, child.data[PIPE_START].data, sizeof error);
    free(child.data[PIPE_START].data);

    r->output = text_of(&child.data[PIPE_OUTPUT]);
    r->errors = text_of(&child.data[PIPE_ERRORS]);
    if (!error)
        return true;
    native_result_fini(r);
    errno = error;
    return error_set_errno(e, DRD_EXIT_CANNOT, "cannot start %.200s", c->word[0]);
}

void native_result_fini(struct native_result *r)
{
    free(r->output);
    free(r->errors);
    *r = (struct native_result){0};
}
