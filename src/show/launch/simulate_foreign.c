#include "launch/simulate_foreign.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "replay/confine.h"
#include "util/alloc.h"
#include "util/temporary.h"

/* The child and its parent share this memory. */
struct report {
    bool is_run;
    struct recorder_result result;
    struct drd_error error;
};

static void child_run(struct recorder_options *o, const struct simulate_options *s, const char *directory,
                      struct report *out)
{
    char *spool = xasprintf("%s/spool", directory);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (mkdir(spool, 0700) || !confine_command(directory, spool))
        error_set(&out->error, DRD_EXIT_CANNOT, "this machine cannot sandbox a run that was recorded elsewhere");
    else
        out->is_run = simulate_run(o, s, &out->result, &out->error);
    fflush(NULL);
    _exit(0);
}

/* The simulated programs could have put a link in the run's place. */
static bool run_move(const char *from, const char *to, char aside[PATH_MAX], struct drd_error *e)
{
    struct stat st;
    if (lstat(from, &st) || !S_ISREG(st.st_mode))
        return error_set(e, DRD_EXIT_CANNOT, "the confined simulation has left no run");
    return store_step_aside(to, aside, e) &&
           (!rename(from, to) || error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", to));
}

bool simulate_foreign_run(const struct recorder_options *o, const struct simulate_options *s, const char *search_path,
                          struct recorder_result *result, struct drd_error *e)
{
    char directory[PATH_MAX];
    assert(o->parent);
    confine_warn_if_lacking();
    if (!temporary_tree_create_locked(o->output, directory, e)) /* It is beside the run, for rename(2). */
        return false;
    struct report *report = mmap(NULL, sizeof *report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (report == MAP_FAILED)
        out_of_memory(sizeof *report);

    char *run = xasprintf("%s/run", directory);
    struct recorder_options inside = *o;
    inside.output = run;
    fflush(NULL);
    const pid_t child = fork();
    if (!child) {
        if (search_path)
            setenv("PATH", search_path, 1);
        child_run(&inside, s, directory, report);
    }
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;

    *result = report->result;
    if (report->error.exit_code)
        *e = report->error;
    else if (!report->is_run)
        error_set(e, DRD_EXIT_CANNOT, "the confined simulation did not start, or died");
    const bool is_kept = report->is_run && run_move(run, o->output, result->aside, e);
    temporary_tree_remove(directory);
    munmap(report, sizeof *report);
    free(run);
    return is_kept;
}
