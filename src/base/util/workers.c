#include "util/workers.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/io_error.h"
#include "util/monotonic.h"

#define STOP_SECONDS 20 /* from SIGTERM to SIGKILL */

/* A worker holds the only writing end of a pipe: its death, however it comes, wakes the one who waits. waitpid is asked
 * for workers alone, because the caller may have other children. */
struct worker {
    pid_t pid; /* 0: nobody works here */
    int pipe;
    time_t until;
    bool is_stopped;
};

struct workers {
    unsigned jobs, running;
    size_t size; /* of a result */
    char *results;
    struct worker worker[WORKERS_MOST];
};

static time_t now(void)
{
    return (time_t)monotonic_seconds();
}

struct workers *workers_create(unsigned jobs, size_t result, struct drd_error *e)
{
    struct workers *w = xcalloc(1, sizeof *w);
    w->jobs = jobs < 1 ? 1 : jobs;
    if (w->jobs > WORKERS_MOST)
        w->jobs = WORKERS_MOST;
    w->size = (result + 63) & ~(size_t)63;
    w->results = mmap(NULL, w->jobs * w->size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (w->results != MAP_FAILED)
        return w;
    error_set_errno(e, DRD_EXIT_FATAL, "no memory for the results");
    free(w);
    return NULL;
}

unsigned workers_jobs(const struct workers *w)
{
    return w->jobs;
}

unsigned workers_running(const struct workers *w)
{
    return w->running;
}

void *workers_result(struct workers *w, int place)
{
    return w->results + (size_t)place * w->size;
}

int workers_place(const struct workers *w)
{
    for (unsigned i = 0; i < w->jobs; i++)
        if (!w->worker[i].pid)
            return (int)i;
    return -1;
}

/* The pages at both ends may hold other data. A failure only costs time. */
void workers_withhold(void *memory, size_t size, bool is_withheld)
{
    const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    const uintptr_t first = ((uintptr_t)memory + page - 1) / page * page,
                    end = ((uintptr_t)memory + size) / page * page;
    if (first < end)
        madvise((void *)first, end - first, is_withheld ? MADV_DONTFORK : MADV_DOFORK);
}

bool workers_start(struct workers *w, int place, unsigned seconds, void (*job)(void *context, int place, void *result),
                   void *context, struct drd_error *e)
{
    struct worker *one = &w->worker[place];
    int end[2];
    if (pipe2(end, O_CLOEXEC))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot start a worker");
    memset(workers_result(w, place), 0, w->size);
    fflush(NULL); /* what is buffered is written once */
    pid_t caller = getpid(), pid = fork();
    if (pid == 0) {
        close(end[0]);
        setpgid(0, 0);
        signal(SIGINT, SIG_DFL);
        signal(SIGTERM, SIG_DFL);
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        io_error_check(NULL);    /* The caller answers for its own errors. */
        if (getppid() == caller) /* else it is gone already */
            job(context, place, workers_result(w, place));
        _exit(0);
    }
    close(end[1]);
    if (pid < 0) {
        close(end[0]);
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot start a worker");
    }
    setpgid(pid, pid); /* whoever is first */
    *one = (struct worker){.pid = pid, .pipe = end[0], .until = now() + seconds};
    w->running++;
    return true;
}

static void reap(struct workers *w, struct worker *one, struct worker_end *end)
{
    *end = (struct worker_end){.is_stopped = one->is_stopped};
    while (waitpid(one->pid, &end->status, 0) < 0 && errno == EINTR)
        ;
    close(one->pipe);
    one->pid = 0;
    w->running--;
}

static void check_time(struct workers *w, int place)
{
    const struct worker *one = &w->worker[place];
    if (now() <= one->until)
        return;
    if (one->is_stopped)
        kill(-one->pid, SIGKILL);
    else
        workers_stop(w, place);
}

int workers_wait(struct workers *w, int ms, struct worker_end *end)
{
    struct pollfd fd[WORKERS_MOST];
    if (!w->running)
        return -1;
    for (unsigned i = 0; i < w->jobs; i++)
        fd[i] = (struct pollfd){.fd = w->worker[i].pid ? w->worker[i].pipe : -1, .events = POLLIN};
    if (poll(fd, w->jobs, ms) < 0)
        return -1;
    for (unsigned i = 0; i < w->jobs; i++) {
        if (!w->worker[i].pid)
            continue;
        if (fd[i].revents & (POLLHUP | POLLERR)) {
            reap(w, &w->worker[i], end);
            return (int)i;
        }
        check_time(w, (int)i);
    }
    return -1;
}

void workers_stop(struct workers *w, int place)
{
    struct worker *one = &w->worker[place];
    if (!one->pid || one->is_stopped)
        return;
    one->is_stopped = true;
    one->until = now() + STOP_SECONDS;
    kill(-one->pid, SIGTERM);
}

void workers_kill(struct workers *w, int place)
{
    const struct worker *one = &w->worker[place];
    if (one->pid)
        kill(-one->pid, SIGKILL);
}

void workers_destroy(struct workers *w)
{
    struct worker_end end;
    if (!w)
        return;
    for (unsigned i = 0; i < w->jobs; i++)
        workers_stop(w, (int)i);
    while (w->running)
        workers_wait(w, 500, &end);
    munmap(w->results, w->jobs * w->size);
    free(w);
}
