#include "views/diff_changes.h"

#include <stdlib.h>
#include <sys/param.h>

#include "doc/fold.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/diff_screen.h"

#define NAME_COLUMNS 28 /* A longer name loses its namespaces, except with -v. */

char *changes_problem_text(const struct changed_code *c)
{
    if (c->state == REPOSITORY_READ)
        return NULL;
    if (c->is_redacted)
        return xstrdup("the failed run is redacted, so it cannot be replayed");
    if (c->state == REPOSITORY_MISSING)
        return xstrdup("git found no repository here; run drd diff in a checkout of the project");

    char name[COMMIT_SIZE];
    const char *commit = c->commit[c->state == REPOSITORY_LACKS_BAD ? COMMIT_BAD : COMMIT_GOOD];
    return xasprintf("git lacks commit %s; fetch it, or run 'git fetch --unshallow' in a shallow clone",
                     commit_short(commit, name));
}

/* ---- the list ---- */

enum { CELL_FUNCTION, CELL_PLACE, CELL_NODE, CELL_COMMIT, CELLS };

static const char *name_shorten(const char *name)
{
    for (const char *scope; strlen(name) > NAME_COLUMNS && (scope = strstr(name, "::"));)
        name = scope + strlen("::");
    return name;
}

static void cells_make(const struct ran_function *f, bool is_verbose, char *cell[CELLS])
{
    const struct traced_line *line = f->line;
    const char *name = line->function->name;
    char commit[COMMIT_SIZE];
    commit_short(f->commit, commit);
    cell[CELL_FUNCTION] = xstrdup(is_verbose ? name : name_shorten(name));
    cell[CELL_PLACE] = xasprintf("%s:%u", line->function->file->path, line->line);
    cell[CELL_NODE] = xstrdup(line->first.process->node);
    if (line->deleted_line)
        cell[CELL_COMMIT] = xasprintf("deleted%s%s", *commit ? " in " : "", commit);
    else
        cell[CELL_COMMIT] = xasprintf("%s%s", *commit ? "commit " : "", commit);

    for (size_t i = 0; i < CELLS; i++) {
        char *visible = text_visible(cell[i], strlen(cell[i]), 0);
        free(cell[i]);
        cell[i] = visible;
    }
}

static void rows_print(const struct changed_code *c, size_t rows, bool is_verbose, FILE *out)
{
    char *(*cell)[CELLS] = xcalloc(rows + 1, sizeof *cell);
    size_t width[CELLS] = {0};
    for (size_t row = 0; row < rows; row++) {
        cells_make(&c->ran[row], is_verbose, cell[row]);
        for (size_t i = 0; i < CELLS; i++)
            width[i] = MAX(width[i], text_columns(cell[row][i]));
    }
    for (size_t row = 0; row < rows; row++) {
        for (size_t i = 0, blanks = 0; i < CELLS; i++) {
            if (*cell[row][i])
                fprintf(out, "%*s%s", (int)(blanks + DIFF_SCREEN_GAP), "", cell[row][i]);
            blanks = width[i] - text_columns(cell[row][i]);
            free(cell[row][i]);
        }
        fputc('\n', out);
    }
    free(cell);
}

static const char *test_name(const struct changed_code *c)
{
    if (c->span.is_one_test && c->span.item && *c->span.item->test)
        return c->span.item->test;
    return c->span.test ? c->span.test->name : NULL;
}

static void list_print(const struct changed_code *c, bool is_verbose, FILE *out)
{
    char good[COMMIT_SIZE];
    char bad[COMMIT_SIZE];
    const size_t changed = c->executions.functions.count;
    commit_short(c->commit[COMMIT_GOOD], good);
    commit_short(c->commit[COMMIT_BAD], bad);
    if (!changed) {
        fold_printf(out, DIFF_SCREEN_COLUMNS,
                    "In the programs that ran, DRD found no function of C, C++, Go or Rust that changed between %s "
                    "and %s.",
                    good, bad);
        return;
    }

    const char *when = c->span.is_one_test ? "In the failed test" : "Before the failure";
    const char *seen = c->executions.unreplayed ? "at least " : "";
    if (c->rans)
        fold_printf(out, DIFF_SCREEN_COLUMNS,
                    "%zu function%s changed between %s and %s. %s, changed lines of %s%zu ran.%s", changed,
                    text_plural(changed), good, bad, when, seen, c->rans,
                    c->rans > 1 ? " Those that first ran last:" : "");
    else
        fold_printf(out, DIFF_SCREEN_COLUMNS, "%zu function%s changed between %s and %s. %s, %s.", changed,
                    text_plural(changed), good, bad, when,
                    *seen ? "DRD saw no changed line run" : "no changed line ran");

    const size_t rows = is_verbose ? c->rans : MIN(c->rans, CHANGES_SHOWN);
    rows_print(c, rows, is_verbose, out);
    if (rows < c->rans)
        fprintf(out, "%*sand %zu more (-v lists all)\n", DIFF_SCREEN_GAP, "", c->rans - rows);
}

/* ---- what is left out ---- */

static void paths_print(const char *before, const struct path_list *all, const char *after, bool is_verbose, FILE *out)
{
    if (!all->count)
        return;
    char *text = NULL;
    size_t size;
    FILE *names = xopen_memstream(&text, &size);
    const size_t shown = is_verbose ? all->count : 1;
    for (size_t i = 0; i < shown; i++)
        fprintf(names, "%s%s", i ? ", " : "", all->path[i]);
    if (shown < all->count)
        fprintf(names, " and %zu more", all->count - shown);
    fclose(names);
    fold_printf(out, DIFF_SCREEN_COLUMNS, "%s %s%s", before, text, after);
    free(text);
}

static void omissions_print(const struct changed_code *c, bool is_verbose, FILE *out)
{
    const struct executions *x = &c->executions;
    paths_print("The failed run had uncommitted or unbuilt edits in", &c->edited[COMMIT_BAD],
                ". DRD lists no functions of edited files.", is_verbose, out);
    paths_print("The other run had uncommitted or unbuilt edits in", &c->edited[COMMIT_GOOD], ".", is_verbose, out);
    paths_print("DRD left out the changed submodule", &c->submodules, ".", is_verbose, out);
    if (x->bare_object && c->untraced.count)
        fold_printf(out, DIFF_SCREEN_COLUMNS, "%s has no debug information: build it with -g.",
                    text_base_name(x->bare_object));
    else
        paths_print("DRD found no code for some changes in", &c->untraced, ".", is_verbose, out);
    if (x->unreplayed)
        fold_printf(out, DIFF_SCREEN_COLUMNS, "DRD could not replay %zu process%s: %s", x->unreplayed,
                    x->unreplayed == 1 ? "" : "es", x->error.message);
    if (c->rans && c->span.has_late_end)
        fold_printf(out, DIFF_SCREEN_COLUMNS,
                    "The test printed its failure late, so the list may include its tear-down.");
}

void changes_print(const struct changed_code *c, bool is_verbose, FILE *out)
{
    char *problem = changes_problem_text(c);
    if (problem && !changes_have_one_commit(c))
        fold_printf(out, DIFF_SCREEN_COLUMNS, "DRD cannot list the changed code: %s.", problem);
    if (!problem && !changes_have_one_commit(c))
        list_print(c, is_verbose, out);
    omissions_print(c, is_verbose, out);
    free(problem);
}

/* ---- JSON ---- */

static void paths_json(const char *key, const struct path_list *all, struct json_writer *j)
{
    jw_put_array(j, key);
    for (size_t i = 0; i < all->count; i++)
        jw_string(j, all->path[i]);
    jw_end(j);
}

static void function_json(const struct ran_function *f, struct json_writer *j)
{
    const struct traced_line *line = f->line;
    char event[PATH_MAX];
    event_name(line->first.process, line->first.event, event, sizeof event);
    jw_object(j);
    jw_put_string(j, "function", line->function->name);
    jw_put_string(j, "file", line->function->file->path);
    jw_put_uint(j, "line", line->line);
    jw_put_bool(j, "deleted", line->deleted_line != 0);
    jw_put_string(j, "node", line->first.process->node);
    jw_put_string(j, "before_event", event);
    jw_put_string(j, "commit", *f->commit ? f->commit : NULL);
    jw_end(j);
}

void changes_json(const struct changed_code *c, struct json_writer *j)
{
    const struct executions *x = &c->executions;
    char *problem = changes_problem_text(c);
    jw_object(j);
    jw_put_string(j, "schema", "drd.diff.changes/1");
    jw_put_string(j, "good_commit", c->commit[COMMIT_GOOD]);
    jw_put_string(j, "bad_commit", c->commit[COMMIT_BAD]);
    jw_put_string(j, "not_listed", problem);
    jw_put_string(j, "test", test_name(c));
    jw_put_bool(j, "only_failed_test", c->span.is_one_test);
    jw_put_bool(j, "may_include_teardown", c->span.has_late_end);
    jw_put_uint(j, "changed_functions", x->functions.count);
    jw_put_array(j, "ran");
    for (size_t i = 0; i < c->rans; i++)
        function_json(&c->ran[i], j);
    jw_end(j);
    paths_json("edited_in_good_run", &c->edited[COMMIT_GOOD], j);
    paths_json("edited_in_bad_run", &c->edited[COMMIT_BAD], j);
    paths_json("files_with_untraced_changes", &c->untraced, j);
    paths_json("submodules_left_out", &c->submodules, j);
    jw_put_string(j, "without_debug_information", x->bare_object);
    jw_put_uint(j, "processes_not_replayed", x->unreplayed);
    jw_end(j);
    free(problem);
}
