#include "views/diff_bisect.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "explore/again.h"
#include "patch/go_recipe.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"
#include "verify/relocation.h"
#include "verify/target.h"
#include "views/diff_twin.h"

#define SKIP " || exit 125; "
#define SEEDS 70 /* as in docs/drd-explain.md: enough for a test that fails in 10% of its runs */
#define SCRATCH ".bisect"
#define STEP_RUN "bisect.run" /* drd triage would read a .drd file */

struct side {
    struct shrink_origin origin;
    struct typed_command typed;
    char *program;      /* that a build has to replace; may be "" */
    char *directory;    /* in which the command was typed; not owned */
    char top[PATH_MAX]; /* of the repository around that directory; without one, the directory itself */
};

/* The script that git runs for each commit. */
struct script {
    struct side own, other; /* The script repeats the first. */
    const char *folder;     /* of the command, below the top; may be "" */
    char home[PATH_MAX];    /* the same as an absolute path */
    char built[PATH_MAX];   /* the Go test program that the script builds; may be "" */
    char seed[TEXT_MAX];
    bool has_own_store;
    FILE *out;
};

/* The rest of a path inside the directory, or NULL. */
static const char *path_below(const char *path, const char *directory)
{
    return text_is(path, directory) ? "" : text_below(path, directory);
}

static bool side_read(struct side *s, const struct run_view *run, const char *program)
{
    const bool is_read = again_facts_read(&s->origin, run->path, &(struct drd_error){0});
    const bool was_replaced = !program || store_fact(run->store, TWIN_REPLACED_FACT, NULL, 0);
    s->program = was_replaced ? store_fact_text(run->store, TWIN_REPLACED_FACT) : xstrdup(program);
    s->directory = typed_read(&s->typed, run->store) ? s->typed.directory : s->origin.directory;
    checkout_top_find(s->directory, s->top);
    return is_read && !s->origin.is_recorded && *s->directory == '/';
}

static void side_fini(struct side *s)
{
    shrink_origin_fini(&s->origin);
    typed_fini(&s->typed);
    free(s->program);
}

static bool names_program(const struct side *s, const char *word)
{
    return *s->program && text_is(text_base_name(word), text_base_name(s->program));
}

/* If another test, a pause or a fault made the difference, a bisection would blame an innocent commit. The folders of
 * files may differ, since each build may have its own checkout. */
static bool is_same_test(const struct side *a, const struct side *b)
{
    char **x = a->origin.command + 1;
    char **y = b->origin.command + 1;
    for (; *x && *y; x++, y++) {
        const bool are_programs = names_program(a, *x) && names_program(b, *y);
        if (!are_programs && !text_is(text_base_name(*x), text_base_name(*y)))
            return false;
    }
    const struct plan *p = &a->origin.plan;
    const struct plan *q = &b->origin.plan;
    const bool has_like_plan = plan_count(p, plan_is_scheduling) == plan_count(q, plan_is_scheduling) &&
                               plan_has_faults(p) == plan_has_faults(q);
    return !*x && !*y && has_like_plan;
}

/* ---- words ---- */

/* Double quotes stay readable inside the single quotes of the script. A secret is masked before quotes can split it. */
static void word_print(const char *text, FILE *out)
{
    char *word = xstrdup(text);
    secret_hide(word, strlen(word));
    bool is_plain = *word;
    for (const char *at = word; *at; at++)
        is_plain &= isalnum((unsigned char)*at) || strchr("_-./:,@%+=", *at);

    fputs(is_plain ? "" : "\"", out);
    for (const char *at = word; *at; at++) {
        if (strchr("\"\\`", *at) || (*at == '$' && at[1]))
            fputc('\\', out);
        fputc(*at, out);
    }
    fputs(is_plain ? "" : "\"", out);
    free(word);
}

static bool finds_store(const struct script *s)
{
    char store[PATH_MAX];
    if (s->has_own_store || getenv("DRD_STORE") || refs_directory(store, NULL) < 1)
        return false;
    const char *name = path_below(store, s->home);
    return name && text_is(name, ".drd");
}

/* A user who is outside the run's checkout may bisect in any other, where only an absolute path finds the run. */
static void run_print(const struct script *s, const char *before, const struct side *run, FILE *out)
{
    char here[PATH_MAX];
    const bool is_inside = getcwd(here, sizeof here) && path_below(here, s->own.top);
    char id[REFS_ID + 1];
    const char *path = is_inside && finds_store(s) ? refs_name(run->origin.path, id) : run->origin.path;
    char *name = is_inside && path_below(path, s->own.top) ? path_from(s->home, path) : xstrdup(path);
    fputs(before, out);
    word_print(name, out);
    free(name);
}

/* Paths into the run's checkout become relative, so that they name the files of the commit under test. */
static void command_print(const struct script *s)
{
    char **command = s->own.typed.command.count ? s->own.typed.command.word : s->own.origin.command;
    fputs(" --", s->out);
    for (char **word = command; *word; word++) {
        const bool is_built = *s->built && word == command;
        char *relative = !is_built && path_below(*word, s->own.top) ? path_from(s->home, *word) : NULL;
        fputs(relative ? " ./" : " ", s->out);
        word_print(is_built ? s->built : relative ? relative : *word, s->out);
        free(relative);
    }
}

/* ---- the parts of the script ---- */

/* A Go test program knows its package and its build flags. It keeps its name, on which its random numbers depend. */
static bool go_build_print(struct script *s)
{
    char *program[] = {access(s->own.program, F_OK) ? s->other.program : s->own.program, NULL};
    if (!names_program(&s->own, *s->own.origin.command) || !runner_is_go_test(program))
        return false;

    const struct runner_test test = {.suite = "", .directory = "/", .command.word = program};
    struct go_recipe recipe = {0};
    struct words build = {0};
    const bool is_known = go_recipe_read(&recipe, &test, program, "", NULL) && *recipe.package.word[0];
    if (is_known) {
        snprintf(s->built, sizeof s->built, SCRATCH "/%s", text_base_name(s->own.program));
        go_recipe_words(&recipe, (char *[]){"test", "-c", "-o", s->built, NULL}, &build);
    }
    for (size_t i = 0; i < build.count; i++) {
        word_print(build.word[i], s->out);
        fputs(i + 1 < build.count ? " " : SKIP, s->out);
    }
    words_fini(&build);
    go_recipe_fini(&recipe);
    return is_known;
}

/* Returns whether the script builds the test. Runs in different folders of a repository were made in copies of it. */
static bool build_print(struct script *s)
{
    s->folder = path_below(s->own.directory, s->own.top);
    if (!text_is(s->folder, path_below(s->other.directory, s->other.top)))
        s->folder = "";
    text_copy(*s->folder ? s->own.directory : s->own.top, s->home, sizeof s->home);
    if (*s->folder) {
        fputs("cd ", s->out);
        word_print(s->folder, s->out);
        fputs(SKIP, s->out);
    }
    return (s->own.typed.command.count && runner_compiles(s->own.typed.command.word)) || go_build_print(s);
}

static bool has_other_environment(const struct shrink_origin *o)
{
    struct words changed = {0};
    char **environment = environment_of(o->path, &(struct drd_error){0});
    words_add_all(&changed, environment);
    target_compare_environment(&changed);
    const bool has_changed = changed.count > 0;
    words_fini(&changed);
    words_free(environment);
    return has_changed;
}

/* The stored plan has the faults that a model drew. */
static void simulation_print(const struct script *s, const char *seed)
{
    const struct shrink_origin *o = &s->own.origin;
    const uint64_t limit = MAX(o->limit, s->other.origin.limit);
    fprintf(s->out, "rm -f " STEP_RUN "; drd simulate --seed %s", seed);
    if (o->plan.count)
        run_print(s, " --plan ", &s->own, s->out);
    if (has_other_environment(o))
        run_print(s, " --environment ", &s->own, s->out);
    if (limit)
        fprintf(s->out, " --limit %" PRIu64, limit);
    if (o->recovery)
        fprintf(s->out, " --recover-within %" PRIu64, o->recovery);
    fputs(" -o " STEP_RUN, s->out);
    command_print(s);
}

/* drd verify moves the pauses to each commit's lines, and tries many seeds. It keeps a run of each failure, so it gets
 * a store of its own. Its status 1 means any failure, and 2 that no run failed. */
static void seeds_check_print(const struct script *s, FILE *note)
{
    run_print(s, "DRD_STORE=$PWD/" SCRATCH " drd verify ", &s->own, s->out);
    command_print(s);
    run_print(s, "; s=$?; if [ $s = 1 ]; then DRD_STORE=$PWD/" SCRATCH " drd explain --exit-code --same ", &s->own,
              s->out);
    fputs(" @; [ $? = 1 ] || s=125; fi; exit $((s > 2 ? 125 : s == 1))", s->out);
    fputs("To find a fix, change == to !=.", note);
    if (has_other_environment(&s->own.origin))
        fputs(" Export the test's variables.", note);
}

/* Any change can move a flaky failure to other seeds. So a commit is good only after SEEDS runs without it. */
static void failure_check_print(const struct script *s, FILE *note)
{
    fprintf(s->out, "for n in %s $(seq %d); do ", s->seed, SEEDS - 1);
    simulation_print(s, "$n");
    run_print(s, "; drd explain --exit-code --same ", &s->own, s->out);
    fputs(" " STEP_RUN "; s=$?; [ $s = 0 ] || break; done; exit $((s > 1 ? s : s == 1))", s->out);
    fputs("To find a fix, change == to !=.", note);
}

/* Neither run failed, but only one was stopped. */
static void outcome_check_print(const struct script *s, FILE *note)
{
    simulation_print(s, s->seed);
    run_print(s, "; drd explain --exit-code --same ", &s->own, s->out);
    fputs(" " STEP_RUN, s->out);
    run_print(s, "To find a fix, use --same ", &s->other, note);
    fputc('.', note);
}

static void steps_check_print(const struct script *s, FILE *note)
{
    simulation_print(s, s->seed);
    run_print(s, "; drd diff --no-pager ", &s->own, s->out);
    fputs(" " STEP_RUN "; exit $(($? > 1 ? 125 : $?))", s->out);
    fputs("If B is OLD, swap A and B.", note);
}

/* The user's shell expands BUILD, and so stops before git starts if it is not set. NULL: the script has no one line. */
static char *command_make(const char *script, bool builds)
{
    for (const char *at = script; *at; at++)
        if (iscntrl((unsigned char)*at))
            return NULL;

    char *whole = xasprintf("%s%s", builds ? "" : SKIP, script);
    char *quoted = words_shell((char *[]){whole, NULL});
    char *command = xasprintf("git bisect run sh -c %s%s", builds ? "" : "\"(${BUILD:?})\"", quoted);
    free(quoted);
    free(whole);
    return command;
}

static void bisection_fill(struct bisection *b, struct script *s, void (*check_print)(const struct script *, FILE *))
{
    char *script = NULL;
    size_t size[2];
    FILE *note = xopen_memstream(&b->note, &size[0]);
    s->out = xopen_memstream(&script, &size[1]);
    const bool builds = build_print(s);
    const char *program = path_below(s->own.program, *s->folder ? s->own.top : s->own.directory);
    fputs("To bisect, first: ", note);
    if (!builds)
        fprintf(note, "BUILD='command that builds %s'; ", program ? program : s->own.program);
    fputs(*s->folder ? "git bisect start NEW OLD, in the top folder. " : "git bisect start NEW OLD. ", note);
    check_print(s, note);
    fclose(s->out);
    if (secret_placeholder_find(script))
        fputs(" Replace the masked secret.", note);
    fclose(note);
    b->command = command_make(script, builds);
    free(script);
}

struct bisection bisection_make(const struct run_view *const run[2], const struct run_end *const end[2],
                                const struct diff_setup *setup)
{
    struct bisection b = {.label = "find the commit"};
    const bool has_unknown_end = end[0]->kind == RUN_END_UNKNOWN || end[1]->kind == RUN_END_UNKNOWN;
    if (!setup->are_twins || setup->builds != DIFF_BUILDS_DIFFER || has_unknown_end)
        return b;

    const bool ends_differ = end[0]->kind != end[1]->kind;
    const int own = end[1]->kind > end[0]->kind; /* the worse end, or A */
    struct script s = {0};
    const bool is_read =
        side_read(&s.own, run[own], setup->program[own]) && side_read(&s.other, run[!own], setup->program[!own]);
    if (is_read && is_same_test(&s.own, &s.other)) {
        const bool has_pauses = plan_count(&s.own.origin.plan, plan_is_scheduling) > 0;
        const bool is_of_search =
            plan_find(&s.own.origin.plan, PLAN_FILES) || plan_find(&s.own.origin.plan, PLAN_BUILT);
        s.has_own_store = ends_differ && (has_pauses || is_of_search);
        snprintf(s.seed, sizeof s.seed, "%" PRId64, (int64_t)s.own.origin.seed);
        if (s.has_own_store)
            bisection_fill(&b, &s, seeds_check_print);
        else if (ends_differ)
            bisection_fill(&b, &s, end[own]->kind == RUN_END_FAILED ? failure_check_print : outcome_check_print);
        else if (!has_pauses && !*s.own.typed.test) /* Only drd verify moves pauses, and selects one test. */
            bisection_fill(&b, &s, steps_check_print);
    }
    side_fini(&s.own);
    side_fini(&s.other);
    return b;
}

void bisection_fini(struct bisection *b)
{
    free(b->command);
    free(b->note);
    *b = (struct bisection){0};
}
