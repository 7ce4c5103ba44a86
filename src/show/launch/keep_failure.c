#include "launch/keep_failure.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "answer/answer.h"
#include "cli/cmd.h"
#include "conclude/aliases.h"
#include "conclude/conclude.h"
#include "conclude/failed_tests.h"
#include "replay/packing.h"
#include "runner/output.h"
#include "stall/link.h"
#include "store/origin.h"
#include "store/pack.h"
#include "store/passed.h"
#include "views/show.h"

bool keep_failure_note(struct store *store)
{
    const struct run *run = run_of(store, NULL);
    struct workload_log log = {0};
    if (run)
        workload_log_read(&log, run, NULL);
    const bool is_broken = log.broken;
    workload_log_fini(&log);
    return is_broken ? store_fact_set(store, PASSED_WITH_FAILED_TEST, "1", NULL) : output_note_failed_test(store);
}

bool keep_stacks(struct store *run, char *names, struct drd_error *e)
{
    struct conclusion c;
    struct explanation x;
    const struct run *judged = run_of(run, e);
    const struct conclusion_request request = {FOR_ANSWER, .omits_passing_run = true};
    const bool is_read = judged && explanation_read(&x, &c, judged, &request, e);
    if (is_read) /* The run has stored its source lines now. */
        explanation_fini(&x);
    if (is_read && names) {
        struct conclusion unprobed;
        aliases_find(&c, judged);
        if (aliases_read_unprobed(&unprobed, &c, judged))
            conclusion_fini(&unprobed);
        failed_tests_names(&c, names);
        links_store(&c, run);
    }
    const bool has_shutdown = is_read && names && c.failure.stopped.time; /* Nothing has stored that of a merged run. */
    const bool is_kept = is_read && (!has_shutdown || failure_pin(&c.failure, run, e));
    if (is_read)
        conclusion_fini(&c);
    return is_kept;
}

static void left_out(void *context, const char *line)
{
    (void)context;
    cmd_warn("not stored in the run: %s", line);
}

static bool pack_to(struct store *run, const char *part, struct drd_error *e)
{
    const struct packing_options how = {.symbols = true, .force = true, .notice = left_out};
    struct packing_totals totals;
    struct store *pack = pack_copy(run, part, e);
    bool is_packed = pack && store_begin(pack, e) && packing_fill(run, pack, &how, &totals, e) &&
                     origin_inherit(pack, run, e) && store_commit(pack, e);
    if (is_packed)
        pack_withheld_report(pack, cmd_warn_text);
    store_close(pack);
    return is_packed;
}

static bool pack_in_place(const char *path, const char *part, bool needs_stacks, struct drd_error *e)
{
    struct store *run = store_open(path, STORE_READ, e);
    if (!run)
        return false;

    struct drd_error no_stacks = {0};
    if (needs_stacks && !keep_stacks(run, NULL, &no_stacks))
        cmd_warn("source lines are not stored in the run: %s", no_stacks.message);
    bool is_packed = pack_to(run, part, e);
    store_close(run);
    return is_packed && (!rename(part, path) || error_set_errno(e, DRD_EXIT_FATAL, "%s", path));
}

static uint64_t pack_in_child(const char *path, bool needs_stacks)
{
    char part[PATH_MAX + 32];
    char journal[sizeof part + 16];
    snprintf(part, sizeof part, "%s.part-%d", path, (int)getpid());
    snprintf(journal, sizeof journal, "%s-journal", part);

    /* In a child, so that drd exits with the test's status whatever happens here. */
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        struct drd_error e = {0};
        if (!pack_in_place(path, part, needs_stacks, &e))
            cmd_warn("the programs are not stored in the run: %s", e.message);
        _exit(0);
    }
    int status = 0;
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        ;
    if (pid < 0 || status)
        cmd_warn("the programs are not stored in the run; try drd pack");
    unlink(part);
    unlink(journal);
    return show_file_size(path);
}

uint64_t keep_self_contained(const char *path)
{
    return pack_in_child(path, true);
}

uint64_t keep_programs(const char *path)
{
    return pack_in_child(path, false);
}
