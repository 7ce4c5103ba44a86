#include "catch/repetition.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "program/hold_lines.h"
#include "store/passed.h"

#define HANG_FACTOR 10

struct schedule_options repetition_holds(uint64_t seed)
{
    return (struct schedule_options){.kind = schedule_kind_of(seed),
                                     .seed = seed,
                                     .list_lines = hold_lines_write,
                                     .has_all_lines = true,
                                     .has_delays = seed % 2 == 0,
                                     .delay_seed = seed / 2};
}

uint64_t repetition_timeout(double slowest, unsigned margin)
{
    return 1000 * (margin + (uint64_t)(HANG_FACTOR * slowest));
}

static bool stream_redirect(int stream, const char *path, int flags)
{
    const int file = open(path, flags, 0600);
    const bool is_open = file >= 0 && dup2(file, stream) >= 0;
    if (file >= 0 && file != stream)
        close(file);
    return is_open;
}

bool repetition_record(const struct recorder_options *o, const char *log, struct recorder_result *result,
                       struct drd_error *e)
{
    const char *output = log ? log : "/dev/null";
    const int flags = log ? O_WRONLY | O_CREAT | O_TRUNC | O_APPEND : O_WRONLY;
    if (!stream_redirect(STDIN_FILENO, "/dev/null", O_RDONLY) || !stream_redirect(STDOUT_FILENO, output, flags) ||
        dup2(STDOUT_FILENO, STDERR_FILENO) < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", output);
    return recorder_run(o, result, e);
}

void repetition_note_passing(const char *path)
{
    struct drd_error e = {0};
    struct store *run = store_open(path, STORE_READ, NULL);
    if (run && passed_needs_receipt(run) && !passed_receipt_write(run, &e))
        fprintf(stderr, "drd: warning: drd triage will not count this pass: %s\n", e.message);
    store_close(run);
}

bool repetition_keep_passing(const char *path, char kept[PATH_MAX])
{
    char command[256] = "";
    repetition_note_passing(path);
    struct store *run = store_open(path, STORE_READ, NULL);
    if (run)
        store_fact(run, "command", command, sizeof command);
    store_close(run);
    return *command && passed_keep(path, command, kept, NULL);
}
