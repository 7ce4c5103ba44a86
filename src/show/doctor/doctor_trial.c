/* drd doctor records, replays and simulates a trivial command in a temporary directory. */
#include "doctor/doctor.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "replay/stage.h"
#include "util/text.h"

#define TRIAL_SECONDS 120

/* The first line of the trial's output: an error of drd is one line. */
static void first_line_read(FILE *output, char *line, int size)
{
    rewind(output);
    if (!fgets(line, size, output))
        *line = '\0';
    line[strcspn(line, "\n")] = '\0';
}

static void __attribute__((noreturn)) trial_exec(const char *directory, int output, const char *const *words)
{
    int nothing = open("/dev/null", O_RDONLY);
    dup2(nothing, STDIN_FILENO);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    setenv("XDG_CACHE_HOME", directory, 1);
    setenv("DRD_STORE", directory, 1);
    alarm(TRIAL_SECONDS);
    execv(words[0], (char *const *)words);
    perror(words[0]);
    _exit(127);
}

/* Runs the command `words`. If it fails, `f` gets its message. */
static bool trial_run(const struct stage *stage, const char *const *words, struct doctor_finding *f)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/%s.log", stage->path, words[1]);
    FILE *output = fopen(path, "w+e");
    if (!output) {
        doctor_report(f, DOCTOR_WARN, "not tried: %.400s: %s", path, strerror(errno));
        return false;
    }

    fflush(NULL);
    int status = -1;
    pid_t child = fork();
    if (child == 0)
        trial_exec(stage->path, fileno(output), words);
    if (child > 0)
        waitpid(child, &status, 0);

    char message[500];
    first_line_read(output, message, sizeof message);
    fclose(output);
    const bool is_inexact = !strcmp(words[1], "replay") && WIFEXITED(status) && WEXITSTATUS(status) == DRD_EXIT_UNKNOWN;
    if (status == 0 || is_inexact) /* On arm64, no preemption is exact. */
        return true;

    if (!*message)
        text_end(status, message, sizeof message);
    doctor_report(f, DOCTOR_FAIL, "drd %s fails here: %s", words[1], message);
    return false;
}

/* Makes a run with the command `maker` and its option, and replays it. */
static bool trial_make_and_replay(const char *maker, const char *option, struct doctor_finding *f)
{
    char self[PATH_MAX];
    struct stage stage;
    struct drd_error e = {0};
    if (!realpath("/proc/self/exe", self)) {
        doctor_report(f, DOCTOR_WARN, "not tried: /proc/self/exe: %s", strerror(errno));
        return false;
    }
    if (!stage_init(&stage, &e)) {
        doctor_report(f, DOCTOR_WARN, "not tried: %s", e.message);
        return false;
    }

    char run[PATH_MAX + 16];
    snprintf(run, sizeof run, "%s/trial.drd", stage.path);
    const char *make_shell[] = {self, maker, option, "-o", run, "--", "/bin/sh", "-c", ":", NULL};
    const char *make_self[] = {self, maker, option, "-o", run, "--", self, "--version", NULL};
    const char *replay[] = {self, "replay", run, NULL};
    bool has_shell = access("/bin/sh", X_OK) == 0;

    bool works = trial_run(&stage, has_shell ? make_shell : make_self, f) && trial_run(&stage, replay, f);
    stage_fini(&stage);
    return works;
}

void doctor_try_recording(struct doctor_finding *f)
{
    if (trial_make_and_replay("record", "--strict", f))
        doctor_report(f, DOCTOR_OK, "a command was recorded and replayed");
}

void doctor_try_simulator(struct doctor_finding *f)
{
    if (trial_make_and_replay("simulate", "--no-rows", f))
        doctor_report(f, DOCTOR_OK, "a command was simulated and replayed");
    else
        f->level = DOCTOR_WARN; /* Recording still works. */
}
