/* drd triage: a hundred red runs are usually three bugs. */
#include "cli/cmd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "doc/draw.h"
#include "doc/fold.h"
#include "outputs/ci_output.h"
#include "store/refs.h"
#include "store/result_cache.h"
#include "triage/known.h"
#include "triage/triage.h"
#include "util/processors.h"
#include "util/term.h"
#include "verdict/verdict.h"
#include "views/run_view.h"

static const char *known, *junit, *markdown, *cache, *fingerprint;
static bool github, strict, no_cache, no_source;
static int64_t jobs;

static const struct args_option rows[] = {
    { ARGS_STRING, 0, "known", "FILE", "read known fingerprints from FILE, one per line", &known },
    { ARGS_STRING, 0, "fingerprint", "VALUE", "show only this group, with all its runs", &fingerprint },
    { ARGS_FLAG, 0, "strict", NULL, "also fail on a broken rule that did no harm", &strict },
    { ARGS_STRING, 0, "junit", "FILE", "write JUnit XML, for GitLab and Jenkins", &junit },
    { ARGS_STRING, 0, "markdown", "FILE", "append a summary, for $GITHUB_STEP_SUMMARY", &markdown },
    { ARGS_FLAG, 0, "github", NULL, "print one GitHub Actions annotation per group", &github },
    { ARGS_INT, 'j', "jobs", "N", "explain N runs at a time (default: one per processor)", &jobs },
    { ARGS_STRING, 0, "cache", "DIR", "keep results in DIR (default: ~/.cache/drd/triage)", &cache },
    { ARGS_FLAG, 0, "no-cache", NULL, "neither read nor write the cache", &no_cache },
    { ARGS_FLAG, 0, "no-source", NULL, "do not replay nodes to find source lines", &no_source },
    { 0 },
};

/* Everybody but the group that was asked for. */
static bool select_group(struct triage *t, const char *value, struct drd_error *e)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->groups; i++) {
        struct triage_group group = t->group[i];
        if (strcasecmp(group.least->result.fingerprint, value) != 0 &&
            !known_is_alias(value, group.least->result.aliases)) {
            free(group.run);
            free(group.warning);
            free(group.similar);
        } else {
            t->group[kept++] = group;
        }
    }
    t->groups = kept;
    t->all_runs = true;
    return kept || error_set(e, DRD_EXIT_NOTHING, "no run has the fingerprint %s", value);
}

static bool judge(struct triage *t, struct drd_error *e)
{
    struct progress bar = { .what = "explaining" };
    const char *kept = no_cache ? NULL : cache ?: result_cache_directory();
    unsigned workers = jobs > 0 ? (unsigned)(jobs < 64 ? jobs : 64) : processors_usable();
    /* If a copy fails, the run is reported as unreadable. */
    for (size_t i = 0; i < t->runs; i++)
        run_view_snapshot(t->run[i].path, &(struct drd_error){0});
    bool good = triage_judge_all(t, workers, kept, progress_report, &bar, e);
    progress_finish(&bar);
    if (good)
        triage_group_all(t);
    return good && (!known || triage_known(t, known, e)) &&
           (!fingerprint || select_group(t, fingerprint, e)) && (no_source || triage_locate(t, workers, kept, e));
}

static void print(const struct cmd_context *c, const struct triage *t)
{
    struct verdict_style style = cmd_style(c);
    if (c->json)
        triage_json(t, stdout);
    if (c->json)
        return;
    if (github)
        ci_commands_suspend();
    style.width = fold_summary_width();
    triage_text(t, &style, stdout);
    if (github) {
        ci_commands_resume();
        triage_github(t, stdout);
    }
}

/* The runs below this directory; where there are none, those of the store that all commands use. */
static bool collect_here(struct triage *t, char *here, char *store, struct drd_error *e)
{
    if (triage_collect(t, &here, 1, e))
        return true;
    if (e->exit_code != DRD_EXIT_CANNOT || refs_directory(store, NULL) <= 0)
        return false;
    struct drd_error nothing = *e;
    *e = (struct drd_error){0};
    if (triage_collect(t, &store, 1, e))
        return true;
    *e = nothing;
    return false;
}

static int run_triage(struct cmd_context *c)
{
    struct triage t = { .strict = strict };
    FILE *xml = NULL, *summary = NULL;
    char store[PATH_MAX], *here = ".";
    if (jobs < 0)
        return error_set(&c->error, DRD_EXIT_USAGE, "--jobs expects a number of at least 1"), cmd_failed(c);
    bool good = (!known || !access(known, R_OK) || error_set_errno(&c->error, DRD_EXIT_FATAL, "cannot read %s", known)) &&
                (c->argc ? triage_collect(&t, c->argv, (size_t)c->argc, &c->error) : collect_here(&t, here, store, &c->error)) &&
                ci_file_open(junit, "w", &xml, &c->error) && ci_file_open(markdown, "a", &summary, &c->error) &&
                judge(&t, &c->error);
    if (good) {
        print(c, &t);
        if (xml)
            triage_junit(&t, xml);
        if (summary && !no_source)
            triage_screens_read(&t);
        if (summary)
            triage_markdown(&t, summary);
    }
    good = ci_file_close(xml, junit, good ? &c->error : NULL) && good;
    good = ci_file_close(summary, markdown, good ? &c->error : NULL) && good;
    int code = good ? triage_exit(&t) : cmd_failed(c);
    triage_fini(&t);
    return code;
}

const struct drd_command cmd_triage = {
    .name = "triage",
    .summary = "group failed runs by fingerprint, and report which are new",
    .positional = "[PATH...]",
    .max = -1,
    .flags = CMD_PAGER | CMD_JSON | CMD_PROBES | CMD_FOLDS,
    .options = rows,
    .help = "Explains runs in parallel and groups those that failed in the same way.\n"
            "PATH is a run file, a run id, or a directory of .drd files (default: the\n"
            "current directory). Results are cached by run content and drd version.\n"
            "\n"
            "Exit status: 0 no new failure, 1 a new or more frequent failure, 125 a run\n"
            "could not be checked.\n",
    .run = run_triage,
};
