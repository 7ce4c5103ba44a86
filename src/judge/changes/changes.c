#include "changes/changes.h"

#include <assert.h>
#include <stdlib.h>

#include "source/files.h"
#include "store/origin.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

/* A run from elsewhere can name any directory, so git is not started there. */
static void repository_choose(struct changed_code *c, struct store *s)
{
    char directory[PATH_MAX];
    c->state = repository_read(&c->repository, ".", c->commit[COMMIT_GOOD], c->commit[COMMIT_BAD]);
    source_directory(s, 1, directory);
    if (c->state == REPOSITORY_READ || !*directory || !origin_is_local(s))
        return;

    repository_fini(&c->repository);
    const enum repository_state state =
        repository_read(&c->repository, directory, c->commit[COMMIT_GOOD], c->commit[COMMIT_BAD]);
    c->state = state > c->state ? state : c->state;
}

static void path_add(struct path_list *all, const char *path)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->path[i] == path)
            return;
    }
    *ARRAY_ADD(all->path, all->count) = path;
}

static void good_edit_note(void *changes, struct tracked_file *f)
{
    struct changed_code *c = changes;
    path_add(&c->edited[COMMIT_GOOD], f->path);
}

static void bad_edit_note(void *changes, struct tracked_file *f)
{
    struct changed_code *c = changes;
    f->is_edited = true;
    path_add(&c->edited[COMMIT_BAD], f->path);
}

static bool has_untraced_change(const struct tracked_file *f)
{
    const bool is_source = source_is_native(f->path) || source_is_of_jvm(f->path) || source_is_script(f->path);
    bool is_traced = f->text != NULL;
    for (size_t i = 0; i < f->hunks; i++)
        is_traced &= f->hunk[i].has_code;
    return f->old_path && is_source && !f->is_edited && !is_traced;
}

/* The files that the programs were built from come first. Only those have been read. */
static void omissions_list(struct changed_code *c)
{
    const struct repository *r = &c->repository;
    for (int is_read = 1; is_read >= 0; is_read--) {
        for (const struct tracked_file *f = r->file; f < r->file + r->files; f++) {
            if ((f->text != NULL) == is_read && has_untraced_change(f))
                *ARRAY_ADD(c->untraced.path, c->untraced.count) = f->path;
        }
    }
    for (size_t i = 0; i < r->submodules; i++) {
        if (r->submodule[i].has_changed)
            path_add(&c->submodules, r->submodule[i].path);
    }
}

static int latest_first(const void *a, const void *b)
{
    const struct execution *x = &((const struct ran_function *)a)->line->first;
    const struct execution *y = &((const struct ran_function *)b)->line->first;
    return execution_precedes(x, y) - execution_precedes(y, x);
}

static void functions_rank(struct changed_code *c, size_t blamed)
{
    const struct map *lines = &c->executions.lines;
    for (size_t i = 0; i < lines->capacity; i++) {
        const struct traced_line *line = lines->slot[i].value;
        if (line && line->first.process)
            *ARRAY_ADD(c->ran, c->rans) = (struct ran_function){.line = line};
    }
    if (c->rans)
        qsort(c->ran, c->rans, sizeof *c->ran, latest_first);

    struct map listed = {0};
    for (size_t i = 0; i < c->rans; i++) {
        struct traced_function *function = c->ran[i].line->function;
        if (map_get(&listed, (uintptr_t)function))
            continue;
        c->ran[listed.count] = c->ran[i];
        map_put(&listed, (uintptr_t)function, function);
    }
    c->rans = listed.count;
    map_fini(&listed);
    assert(c->rans <= c->executions.functions.count);

    for (size_t i = 0; i < c->rans && i < blamed; i++) {
        const struct traced_line *line = c->ran[i].line;
        repository_blame(&c->repository, line->function->file, line->deleted_line ? COMMIT_GOOD : COMMIT_BAD,
                         line->deleted_line ?: line->line, c->ran[i].commit);
    }
}

static bool has_native_change(const struct repository *r)
{
    for (const struct tracked_file *f = r->file; f < r->file + r->files; f++) {
        if (f->old_path && source_is_native(f->path))
            return true;
    }
    return false;
}

void changed_code_read(struct changed_code *c, const struct changes_request *request)
{
    struct store *s = request->run->store;
    *c = (struct changed_code){0};
    text_copy(request->good_commit, c->commit[COMMIT_GOOD], COMMIT_SIZE);
    commit_of_run(s, c->commit[COMMIT_BAD]);
    c->is_redacted = !store_has(s, STORE_STREAMS);
    if (!c->is_redacted)
        repository_choose(c, s);
    if (c->state != REPOSITORY_READ)
        return;

    const struct run_files files = run_files_make(&c->repository, s, COMMIT_BAD);
    for (size_t side = 0; side < COMMIT_SIDES; side++)
        text_copy(c->repository.commit[side], c->commit[side], COMMIT_SIZE);
    run_files_visit_edited(&files, bad_edit_note, c);
    if (request->good_run) {
        const struct run_files good = run_files_make(&c->repository, request->good_run, COMMIT_GOOD);
        run_files_visit_edited(&good, good_edit_note, c);
    }
    if (changes_have_one_commit(c))
        return;

    if (has_native_change(&c->repository)) {
        c->span = failed_span_find(request->conclusion, request->run);
        executions_find(&c->executions, &files, request->run, &c->span);
        functions_rank(c, request->blamed);
    }
    omissions_list(c);
}

void changed_code_fini(struct changed_code *c)
{
    free(c->ran);
    free(c->edited[COMMIT_GOOD].path);
    free(c->edited[COMMIT_BAD].path);
    free(c->untraced.path);
    free(c->submodules.path);
    failed_span_fini(&c->span);
    executions_fini(&c->executions);
    repository_fini(&c->repository);
}

bool changes_have_one_commit(const struct changed_code *c)
{
    return text_is(c->commit[COMMIT_GOOD], c->commit[COMMIT_BAD]);
}
